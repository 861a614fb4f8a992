/** Lists the test files, each with the level that test/levels.txt gives it. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));
export const LEVELS = ['quick', 'ci', 'full', 'search'];

const TABLE = 'test/levels.txt';
const ENDING = '.test.ts';
const ROW = new RegExp(`^(${LEVELS.join('|')}) +(\\S+)( +alone)?(?: +slices=([1-9]\\d*))?$`);

/** A test's name is its path below test/, without the ending. */
export const sourceOf = (name) => join(ROOT, 'test', `${name}${ENDING}`);
export const isIntegration = (name) => name.endsWith('.integration');

/** An integration test is expensive, so it never inherits the level of its folder. */
const covers = ({ path }, name) =>
  path === name || (path.endsWith('/') && name.startsWith(path) && !isIntegration(name));

function readRows(problems) {
  return readFileSync(join(ROOT, TABLE), 'utf8')
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim())
    .filter((line) => line !== '')
    .flatMap((line) => {
      const [, level, path, alone, slices = 1] = ROW.exec(line) ?? [];
      if (level !== undefined)
        return { level, path, isAlone: alone !== undefined, slices: Number(slices) };
      problems.push(`${TABLE}: "${line}" must be LEVEL PATH [alone] [slices=N]`);
      return [];
    });
}

/** Returns the tests in alphabetical order, and the table's problems. Each slice of a file is a test with its own id. */
export function listTests() {
  const problems = [];
  const rows = readRows(problems).toSorted((a, b) => b.path.length - a.path.length);
  const names = readdirSync(join(ROOT, 'test'), { recursive: true })
    .filter((path) => path.endsWith(ENDING))
    .map((path) => path.replaceAll('\\', '/').slice(0, -ENDING.length))
    .toSorted();
  for (const row of rows) {
    if (!names.some((name) => covers(row, name)))
      problems.push(`${TABLE}: no test matches ${row.path}`);
  }
  const tests = names.flatMap((name) => {
    const {
      level = null,
      isAlone = false,
      slices = 1,
    } = rows.find((row) => covers(row, name)) ?? {};
    if (level === null) problems.push(`${name} belongs to no level: add it to ${TABLE}`);
    return Array.from({ length: slices }, (_, slice) => ({
      id: slices === 1 ? name : `${name}#${slice + 1}`,
      ...{ name, level, slice, slices },
      // A process can import a file only once.
      isAlone: isAlone || slices > 1,
    }));
  });
  return { tests, problems };
}
