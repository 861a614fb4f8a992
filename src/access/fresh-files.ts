/**
 * What some files say now. They are looked at each time somebody asks, and read when one has changed, so that
 * writing them is all it takes to change a running process. Files that are gone or wrong change nothing.
 */

import { readFileSync, statSync } from 'node:fs';
import { thrownText } from '../base/errors.js';

export interface FreshFilesInit<Value> {
  readonly paths: readonly string[];
  /** Takes the text of each. */
  readonly read: (...texts: readonly string[]) => Value;
  /** A file changed to something that cannot be read. */
  readonly onTrouble: (words: string) => void;
}

/** Gives what they say, the same value until one changes. Throws what `read` throws, and what the system does. */
export function freshFiles<Value>({ paths, read, onTrouble }: FreshFilesInit<Value>): () => Value {
  const readAll = (): Value => read(...paths.map((path) => readFileSync(path, 'utf8')));
  let stamp = stampOf(paths);
  let value = readAll();
  return () => {
    const present = stampOf(paths);
    if (present === stamp) return value;
    stamp = present;
    try {
      value = readAll();
    } catch (error) {
      onTrouble(`${paths.join(', ')}: what was read before still counts: ${thrownText(error)}`);
    }
    return value;
  };
}

/** Changes whenever a file does. */
function stampOf(paths: readonly string[]): string {
  const stamps = paths.map((path) => {
    try {
      const stats = statSync(path);
      // A second read of a pipe would block the process.
      return stats.isFIFO() ? 'pipe' : [stats.ino, stats.size, stats.mtimeMs].join(' ');
    } catch {
      // Reading the file fails too, and reports why.
      return 'unreadable';
    }
  });
  return stamps.join();
}
