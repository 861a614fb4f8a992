/** The files that a crash leaves, and their way to and from a real folder. */

import { createHash } from 'node:crypto';
import {
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

/** Contents by path, parents first. A folder has null, and the hard links of a file share one Buffer. */
export type Image = ReadonlyMap<string, Buffer | null>;

/** recorder.c leaves these files of LevelDB out. */
const UNRECORDED = /(^|\/)(LOG|LOG\.old|LOCK)$/;

/** Replaces the contents of `root`. Returns the inode of each path, with `''` for the root. */
export function writeImage(image: Image, root: string): Map<string, number> {
  rmSync(root, { recursive: true, force: true });
  mkdirSync(root);
  const written = new Map<Buffer, string>();
  for (const [name, bytes] of image) {
    const [path, twin] = [join(root, name), bytes && written.get(bytes)];
    if (bytes === null) mkdirSync(path);
    else if (twin) linkSync(twin, path);
    else {
      writeFileSync(path, bytes);
      written.set(bytes, path);
    }
  }
  return new Map(['', ...image.keys()].map((name) => [name, statSync(join(root, name)).ino]));
}

export function readImage(root: string): Image {
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();
  const contentOf = (path: string) => (statSync(path).isDirectory() ? null : readFileSync(path));
  return new Map(
    names
      .filter((name) => !UNRECORDED.test(name))
      .map((name) => [name, contentOf(join(root, name))]),
  );
}

export function digestOf(image: Image): string {
  const hash = createHash('sha1');
  for (const name of [...image.keys()].sort()) {
    const bytes = image.get(name);
    hash.update(`${name}\n${bytes?.length}\n`).update(bytes ?? '');
  }
  return hash.digest('hex');
}
