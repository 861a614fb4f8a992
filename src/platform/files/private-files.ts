/** Keeps other accounts out of the files and folders that hold a service's data. */

import { closeSync, fchmodSync, fstatSync, openSync } from 'node:fs';
import { orElse } from '../../base/or-else.js';

export const PRIVATE_FILE = 0o600;
export const PRIVATE_FOLDER = 0o700;

/** A mode that admits only owner and group is an operator's choice, and stays. Any wider mode becomes the owner's alone. */
export const privateMode = (mode: number): number => mode & (mode & 0o007 ? 0o7700 : 0o7770);

/** Does nothing if another account owns the open file, or its file system has no modes. */
export function keepOthersOut(fd: number): void {
  orElse(() => {
    const { mode } = fstatSync(fd);
    if (mode & 0o007) fchmodSync(fd, privateMode(mode));
  }, undefined);
}

/** Like `keepOthersOut`, for a path that belongs to hearsay alone. The path may be missing. */
export function keepOthersOutOf(path: string): void {
  const fd = orElse(() => openSync(path, 'r'), null);
  if (fd === null) return;
  keepOthersOut(fd);
  closeSync(fd);
}
