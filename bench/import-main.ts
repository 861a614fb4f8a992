/**
 * Measures updates of many rows on a merged table, beside PostgreSQL's statement for many rows.
 * Usage: `node dist/bench/import-main.js [TURNS] [ROWS_AN_UPDATE] [IN_FLIGHT]`. bench/README.md gives the method.
 */

import { fileURLToPath } from 'node:url';
import { connect } from '../src/client/connect.js';
import { wholeNumber } from '../src/platform/flags/values.js';
import type { Pair } from './beside/peer.js';
import { openPostgres, putAll } from './beside/postgres-client.js';
import { withPostgres } from './beside/with-postgres.js';
import { showSpread, spreadOf } from './compare-report.js';

const SERVICE = fileURLToPath(new URL('./merged-service.js', import.meta.url));
const TURN_ROWS = 50_000;
const VALUE = 'x'.repeat(55);

const turns = wholeNumber(1, 100).parse(process.argv[2] ?? '5', 'TURNS');
const size = wholeNumber(1, 1000).parse(process.argv[3] ?? '500', 'ROWS_AN_UPDATE');
const inFlight = wholeNumber(1, 64).parse(process.argv[4] ?? '4', 'IN_FLIGHT');

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Sends one turn's new rows, and returns the rows a second. */
async function importRows(turn: number, send: (rows: Pair[]) => Promise<unknown>): Promise<number> {
  const [open, beganMs] = [[] as Promise<unknown>[], performance.now()];
  for (let first = 0; first < TURN_ROWS; first += size) {
    const length = Math.min(size, TURN_ROWS - first);
    const keyOf = (at: number): string => String(turn * TURN_ROWS + first + at).padStart(9, '0');
    open.push(send(Array.from({ length }, (_, at) => ({ key: keyOf(at), value: VALUE }))));
    if (open.length === inFlight) await open.shift();
  }
  await Promise.all(open);
  return (TURN_ROWS * 1000) / (performance.now() - beganMs);
}

await withPostgres(SERVICE, async ({ frontends, nodes, closers }) => {
  const client = await connect(frontends, { minCopies: 2 });
  closers.push(() => client.close());
  const writer = await openPostgres(nodes.primary, nodes.password, 'pipelined');
  closers.push(() => writer.end());
  const ratios: number[] = [];
  // Turn 0 warms both stores up.
  for (let turn = 0; turn <= turns; turn++) {
    const ours = await importRows(turn, (rows) => client.update('setAll', { rows }));
    const theirs = await importRows(turn, (rows) => putAll(writer, rows));
    if (turn > 0) ratios.push(ours / theirs);
    print(
      `turn ${turn}, rows a second: hearsay ${ours.toFixed(0)}, PostgreSQL ${theirs.toFixed(0)}`,
    );
  }
  print(`relative to PostgreSQL (quartiles): ${showSpread(spreadOf(ratios), 2)}`);
});
