/**
 * Measures the bytes and the time in which a backlog crosses a thin link, beside CouchDB if that is installed.
 * Usage: `node dist/bench/thin-link/thin-link-main.js [KBIT] [UPDATES] [VALUE_BYTES]`.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { wholeNumber } from '../../src/platform/flags/values.js';
import { couchdb } from '../beside/couchdb.js';
import { hasCouchdb } from '../beside/with-servers.js';
import { markdownOf } from '../table.js';
import { overLink } from './over-link.js';
import { type Prepare, prepareCouchdb, prepareHearsay } from './stores.js';

const ROUND_TRIP_MS = 600;

/** Bytes count for this long after the backlog has arrived, because repeats may still be under way. */
const AFTERMATH_MS = 3000;

const [kbit = '256', updates = '5000', size = '240'] = process.argv.slice(2);
const kilobits = wholeNumber(32, 1_000_000).parse(kbit, 'KBIT');
const valueBytes = wholeNumber(1, 65_000).parse(size, 'VALUE_BYTES');
const length = wholeNumber(1, 100_000).parse(updates, 'UPDATES');

/** Random text is the worst case for compression. */
const backlog = Array.from({ length }, (_, index) => ({
  key: `sale-${index}`,
  value: randomBytes(valueBytes).toString('base64').slice(0, valueBytes),
}));
const backlogBytes = backlog.reduce((sum, { key, value }) => sum + key.length + value.length, 0);

const measure = (title: string, prepare: Prepare): Promise<string[]> =>
  overLink({ kilobits, roundTripMs: ROUND_TRIP_MS }, async (init, link) => {
    const catchUp = await prepare(init, link, backlog);
    const [bytesBefore, startMs] = [link.bytes, performance.now()];
    link.isCut = false;
    await catchUp();
    const seconds = (performance.now() - startMs) / 1000;
    await sleep(AFTERMATH_MS);
    const bytes = link.bytes - bytesBefore;
    return [
      title,
      (bytes / 1000).toFixed(0),
      (bytes / backlogBytes).toFixed(2),
      seconds.toFixed(0),
    ];
  });

const rows = [await measure('hearsay', prepareHearsay)];
if (hasCouchdb()) rows.push(await measure(couchdb.title, prepareCouchdb));
const titles = [
  `${Math.round(backlogBytes / 1000)} kB at ${kilobits} kbit/s`,
  'kB on the link',
  'for each byte',
  'seconds',
];
process.stdout.write(`${markdownOf([titles, ...rows]).join('\n')}\n`);
