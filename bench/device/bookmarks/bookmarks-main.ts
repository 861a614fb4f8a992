/** Measures a page in Chromium, beside PouchDB and another build of hearsay. bench/README.md gives the method. */

import { resolve } from 'node:path';
import { flag, readValues } from '../../../src/platform/flags/options.js';
import { splitWords } from '../../../src/platform/flags/split.js';
import { listOf, wholeNumber } from '../../../src/platform/flags/values.js';
import { PACKAGE } from '../../../src/tools/cli/package.js';
import { spreadOf } from '../../compare-report.js';
import { markdownOf, rounded } from '../../table.js';
import { hasCouchdb, withServers } from '../../beside/with-servers.js';
import type { Figures } from '../tab-turn.js';
import { type Side, startHearsay, startPouchdb } from './sides.js';
import { playTurn } from './turn.js';

const FLAGS = {
  sizes: flag('--rows N,…', 'the sizes', listOf(wholeNumber(100, 100_000))).default([
    1000, 10_000, 100_000,
  ]),
  turns: flag('--turns N', 'the turns of each side', wholeNumber(1, 100)).default(3),
  pouchdb: flag('--pouchdb DIR', 'the folder in which PouchDB is installed').default(null),
  previous: flag('--previous DIR', 'another build of hearsay').default(null),
};

const given = splitWords('bookmarks-main', FLAGS, process.argv.slice(2));
const { sizes, turns, pouchdb, previous } = readValues(FLAGS, given);

async function compare(folder: string, sides: readonly Side[], rows: number): Promise<void> {
  const results = sides.map((): Figures[] => []);
  for (let turn = 0; turn < turns; turn++)
    for (const [at, side] of sides.entries()) results[at]?.push(await playTurn(folder, side, rows));
  const medianOf = (all: Figures[], title: string): string =>
    rounded(spreadOf(all.map((figures) => figures[title] ?? Number.NaN)).median);
  const table = markdownOf([
    [`${rounded(rows)} rows`, ...sides.map(({ title }) => title)],
    ...Object.keys(results[0]?.[0] ?? {}).map((title) => [
      title,
      ...results.map((all) => medianOf(all, title)),
    ]),
  ]);
  process.stdout.write(`${table.join('\n')}\n\n`);
}

if (pouchdb !== null && !hasCouchdb()) process.exit(2);
await withServers(async (init) => {
  const sides = [await startHearsay(init, 'hearsay', PACKAGE, sizes)];
  if (previous !== null) sides.push(await startHearsay(init, 'previous', resolve(previous), sizes));
  if (pouchdb !== null) sides.push(await startPouchdb(init, resolve(pouchdb), sizes));
  for (const rows of sizes) await compare(init.folder, sides, rows);
});
// The sites and CouchDB's port mapper would keep the process alive.
process.exit();
