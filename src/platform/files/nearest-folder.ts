/** Finds a place for temporary files on the disk of a path that may not exist yet. */

import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

export function nearestFolder(given: string): string {
  const path = resolve(given);
  const isFolder = existsSync(path) && statSync(path).isDirectory();
  return isFolder || path === dirname(path) ? path : nearestFolder(dirname(path));
}
