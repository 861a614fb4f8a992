/** Finds the tests that belong to a path on the command line. */

import { readFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { ROOT, sourceOf } from './levels.mjs';

const TESTS = join(ROOT, 'test');

const isWithin = (path, folder) => `${path}${sep}`.startsWith(join(folder, sep));

function importsOf(file) {
  const found = readFileSync(file, 'utf8').matchAll(/^import (?!type )[^']*'(\.[^']*)\.js'/gm);
  return [...found].map(([, path]) => resolve(dirname(file), `${path}.ts`));
}

export const testsWithin = (tests, path) =>
  tests.filter(({ name }) => isWithin(sourceOf(name), path));

/** Returns the tests that import from `path`, and the tests of the nearest folder of test/ that mirrors it. */
export function testsOfSource(tests, path) {
  let mirror = join(TESTS, relative(ROOT, path).replace(/^(src|lab|test)\b/, ''));
  const isBelowTests = () => mirror.startsWith(join(TESTS, sep));
  while (isBelowTests() && testsWithin(tests, mirror).length === 0) mirror = dirname(mirror);
  const mirrored = isBelowTests() ? testsWithin(tests, mirror) : [];
  return tests.filter(
    (test) =>
      mirrored.includes(test) ||
      importsOf(sourceOf(test.name)).some((file) => isWithin(file, path)),
  );
}
