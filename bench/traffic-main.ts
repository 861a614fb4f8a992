/**
 * Counts what the links among distant sites carry: while idle, for an update and for a read.
 * Usage: `node dist/bench/traffic-main.js [--star] [SITES…]`. bench/README.md gives the method.
 */

import { measureSiteTraffic } from './site-traffic.js';
import { wholeNumber } from '../src/platform/flags/values.js';
import { markdownOf, rounded } from './table.js';

const DAY_SECONDS = 86_400;

const words = process.argv.slice(2);
const isStar = words.includes('--star');
const given = words
  .filter((text) => text !== '--star')
  .map((text) => wholeNumber(2, 51).parse(text, 'SITES'));
const rows = [['Sites', 'Idle site, a day', 'Its frames a second', 'One update', 'One read']];
for (const sites of given.length > 0 ? given : [3, 6, 12]) {
  const traffic = await measureSiteTraffic({ sites, isStar, roundTripMs: 40, seconds: 120 });
  // Each frame passes the links of two sites, or the link of one branch.
  const share = isStar ? 1 / (sites - 1) : 2 / sites;
  rows.push([
    `${sites}`,
    `${rounded((traffic.idleSecond.bytes * share * DAY_SECONDS) / 1e6)} MB`,
    rounded(traffic.idleSecond.frames * share),
    `${rounded(traffic.update.bytes / 1000)} kB`,
    `${rounded(traffic.read.bytes / 1000)} kB`,
  ]);
}
process.stdout.write(`${markdownOf(rows).join('\n')}\n`);
