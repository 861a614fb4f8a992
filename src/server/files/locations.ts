/** Finds the files in a data folder, without loading the code that serves them. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ReplicaOptions } from '../shared/options.js';
import { folderOfReplica } from './pieces.js';

export const restoredFolderIn = (data: string): string => join(data, 'initial-files');

export const hasStoredFiles = ({ data, name }: ReplicaOptions): boolean =>
  data !== null && (existsSync(folderOfReplica(data, name)) || existsSync(restoredFolderIn(data)));
