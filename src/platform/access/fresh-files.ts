/**
 * Rereads files when they change, so that writing a file reconfigures a running process. A missing or invalid file
 * leaves the last good value in force.
 */

import { readFileSync, statSync } from 'node:fs';
import { thrownText } from '../../base/errors.js';
import { secretText } from './secret-text.js';

export interface FreshFilesInit<Value> {
  readonly paths: readonly string[];
  /** Takes the text of each. */
  readonly read: (...texts: readonly string[]) => Value;
  /** A file changed to something that cannot be read. */
  readonly onProblem: (words: string) => void;
}

/** Returns a getter, whose value stays the same object until a file changes. Throws if the first read fails. */
export function freshFiles<Value>({ paths, read, onProblem }: FreshFilesInit<Value>): () => Value {
  const readTexts = (): string[] => paths.map((path) => secretText(readFileSync(path)));
  let stamp = stampOf(paths);
  let value = read(...readTexts());
  let reportedStamp: string | null = null;
  return () => {
    const present = stampOf(paths);
    if (present === stamp) return value;
    try {
      const texts = readTexts();
      // A failed read keeps the old stamp and is retried: its cause, such as EMFILE, may pass by itself.
      stamp = present;
      value = read(...texts);
      reportedStamp = null;
    } catch (error) {
      if (present === reportedStamp) return value;
      reportedStamp = present;
      onProblem(`${paths.join(', ')}: keeping the previous contents: ${thrownText(error)}`);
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
      return stats.isFIFO()
        ? 'pipe'
        : [stats.ino, stats.size, stats.mtimeMs, stats.ctimeMs].join(' ');
    } catch {
      // Reading the file fails too, and reports why.
      return 'unreadable';
    }
  });
  return stamps.join();
}
