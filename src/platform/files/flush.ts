/** Flushes open files by their descriptors. Under Yarn's Plug'n'Play, a FileHandle's `sync` and `datasync` throw. */

import { fdatasync, fsync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';

export const flush = ({ fd }: FileHandle): Promise<void> => promisify(fsync)(fd);

/** Omits metadata that no read needs, such as the file's times. */
export const flushData = ({ fd }: FileHandle): Promise<void> => promisify(fdatasync)(fd);
