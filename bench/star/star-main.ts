/**
 * Counts what the links of shops that dial one office carry, while idle and for a sale, beside CouchDB if that is installed.
 * Usage: `node dist/bench/star/star-main.js [--only hearsay|couchdb] [--seconds 60] [SITES…]`.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { oneOf, wholeNumber } from '../../src/platform/flags/values.js';
import { couchdb } from '../beside/couchdb.js';
import type { Pair } from '../beside/peer.js';
import { markdownOf, rounded } from '../table.js';
import { hasCouchdb } from '../beside/with-servers.js';
import { overLink } from '../thin-link/over-link.js';
import { type StartStar, startCouchdbStar, startHearsayStar } from './stores.js';

const DAY_SECONDS = 86_400;

/** The shops share one relay, so its bandwidth must delay none of them. */
const SHAPE = { kilobits: 1_000_000, roundTripMs: 40 };

/** CouchDB writes a checkpoint up to 30 s after a change, which is not idle traffic. */
const SETTLING_MS = 35_000;

const { values: flags, positionals } = parseArgs({
  options: { only: { type: 'string' }, seconds: { type: 'string', default: '60' } },
  allowPositionals: true,
});
const only =
  flags.only === undefined ? null : oneOf(['hearsay', 'couchdb']).parse(flags.only, '--only');
const seconds = wholeNumber(1, 3600).parse(flags.seconds, '--seconds');
const given = positionals.map((text) => wholeNumber(2, 50).parse(text, 'SITES'));

/** A key of 10 bytes and a random value of 70. */
const saleOf = (serial: number): Pair => ({
  key: `sale-${String(serial).padStart(5, '0')}`,
  value: randomBytes(70).toString('base64').slice(0, 70),
});

const measure = (title: string, start: StartStar, count: number): Promise<string[]> =>
  overLink(SHAPE, async (init, link) => {
    const sites = await start(init, link, count);
    let sold = 0;
    const sellAt = async (index: number): Promise<unknown> => sites[index]?.sell(saleOf(sold++));
    const untilEverywhere = (): Promise<void> =>
      init.servers.untilReady(`${title}'s replication`, async () =>
        (await Promise.all(sites.map((site) => site.count()))).every((sales) => sales >= sold),
      );
    async function during(phase: () => Promise<unknown>): Promise<[bytes: number, ms: number]> {
      const [bytesBefore, startMs] = [link.bytes, performance.now()];
      await phase();
      return [link.bytes - bytesBefore, performance.now() - startMs];
    }

    // A site enters hearsay's timestamps with its first update.
    for (let index = 0; index < count; index++) await sellAt(index);
    await untilEverywhere();
    await sleep(SETTLING_MS);
    const [idleBytes, idleMs] = await during(() => sleep(seconds * 1000));
    const [busyBytes, busyMs] = await during(async () => {
      for (let second = 0; second < seconds; second++) await Promise.all([sellAt(1), sleep(1000)]);
      await untilEverywhere();
    });
    const shopDayBytes = ((idleBytes / idleMs) * 1000 * DAY_SECONDS) / (count - 1);
    const saleBytes = (busyBytes - (idleBytes / idleMs) * busyMs) / seconds;
    return [
      ...[title, `${count}`, `${rounded(shopDayBytes / 1e6)} MB`],
      ...[saleBytes, saleBytes / count].map((bytes) => `${rounded(bytes / 1000)} kB`),
    ];
  });

const withCouchdb = only !== 'hearsay' && hasCouchdb();
const rows = [['Store', 'Sites', 'Idle shop, a day', 'One sale, all links', 'For each site']];
for (const count of given.length > 0 ? given : [3, 12]) {
  if (only !== 'couchdb') rows.push(await measure('hearsay', startHearsayStar, count));
  if (withCouchdb) rows.push(await measure(couchdb.title, startCouchdbStar, count));
}
process.stdout.write(`${markdownOf(rows).join('\n')}\n`);
