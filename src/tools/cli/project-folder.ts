/** Finds the project that a command runs in, so that the command does not take another project's cluster. */

import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns the nearest folder with a package.json, from this existing path upwards, or null. */
export function projectFolderOf(path: string): string | null {
  for (let folder = realpathSync(path); ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'package.json'))) return folder;
    if (dirname(folder) === folder) return null;
  }
}
