/**
 * Measures a bank transaction beside PostgreSQL, as single statements and as a stored function.
 * Usage: `node dist/bench/bank-main.js [TURNS] [SECONDS]`. bench/README.md gives the method.
 */

import { randomInt } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import type pg from 'pg';
import { assert } from '../src/base/assert.js';
import { connect } from '../src/client/connect.js';
import { wholeNumber } from '../src/platform/flags/values.js';
import { BALANCES, type Booking, SIZES } from './bank-service.js';
import { openPostgres } from './beside/postgres-client.js';
import { withPostgres } from './beside/with-postgres.js';
import { showSpread, spreadOf } from './compare-report.js';
import { markdownOf, rounded } from './table.js';

const SERVICE = fileURLToPath(new URL('./bank-service.js', import.meta.url));
const CLIENTS = 64;
const WARM_UP_TURNS = 4;

const turns = wholeNumber(1, 100).parse(process.argv[2] ?? '7', 'TURNS');
const seconds = wholeNumber(1, 100).parse(process.argv[3] ?? '2', 'SECONDS');

type Book = (booking: Booking) => Promise<unknown>;

const SCHEMA = `${BALANCES.map(
  (table) => `CREATE TABLE ${table} (id INT PRIMARY KEY, cents BIGINT);
    INSERT INTO ${table} SELECT generate_series(1, ${SIZES[table]}), 0;`,
).join('')}
  CREATE TABLE history (id BIGSERIAL PRIMARY KEY, account INT, teller INT, branch INT, cents INT, at TIMESTAMP);
  CREATE FUNCTION book(a INT, t INT, b INT, c INT) RETURNS BIGINT LANGUAGE plpgsql AS $$
  DECLARE balance BIGINT;
  BEGIN
    UPDATE accounts SET cents = cents + c WHERE id = a RETURNING cents INTO balance;
    UPDATE tellers SET cents = cents + c WHERE id = t;
    UPDATE branches SET cents = cents + c WHERE id = b;
    INSERT INTO history VALUES (DEFAULT, a, t, b, c, now());
    RETURN balance;
  END $$;
  ANALYZE`;

const prepared = (client: pg.Client, text: string, ...values: number[]): Promise<unknown> =>
  client.query({ name: text.slice(0, 20), text, values });

const byStatements =
  (client: pg.Client): Book =>
  async ({ account, teller, branch, cents }) => {
    const add = (table: string, id: number): Promise<unknown> =>
      prepared(
        client,
        `UPDATE ${table} SET cents = cents + $1 WHERE id = $2 RETURNING cents`,
        cents,
        id,
      );
    await client.query('BEGIN');
    await add('accounts', account);
    await add('tellers', teller);
    await add('branches', branch);
    const insert = 'INSERT INTO history VALUES (DEFAULT, $1, $2, $3, $4, now())';
    await prepared(client, insert, account, teller, branch, cents);
    await client.query('COMMIT');
  };

const byFunction =
  (client: pg.Client): Book =>
  ({ account, teller, branch, cents }) =>
    prepared(client, 'SELECT book($1, $2, $3, $4)', account, teller, branch, cents);

const draw = (most: number): number => randomInt(most) + 1;

/** Lets each client book for one turn, and returns the transactions a second. */
async function rateOf(clients: readonly Book[]): Promise<number> {
  const beganMs = performance.now();
  let count = 0;
  async function keepBooking(book: Book): Promise<void> {
    for (; performance.now() < beganMs + seconds * 1000; count++)
      await book({
        account: draw(SIZES.accounts),
        teller: draw(SIZES.tellers),
        branch: draw(SIZES.branches),
        cents: draw(5000),
      });
  }
  await Promise.all(clients.map(keepBooking));
  return (count * 1000) / (performance.now() - beganMs);
}

/** The first side is hearsay. */
async function rowOf(sides: readonly (readonly Book[])[], inFlight: number): Promise<string[]> {
  const rates = sides.map((): number[] => []);
  // Turn 0 does not count.
  for (let turn = 0; turn <= turns; turn++)
    for (const [at, clients] of sides.entries()) {
      const rate = await rateOf(clients.slice(0, inFlight));
      if (turn > 0) rates[at]?.push(rate);
    }
  const [ours = [], ...peers] = rates;
  const ratios = peers.map((theirs) => ours.map((rate, turn) => rate / (theirs[turn] ?? NaN)));
  return [
    String(inFlight),
    ...rates.map((each) => rounded(spreadOf(each).median)),
    ...ratios.map((each) => showSpread(spreadOf(each), 2)),
  ];
}

await withPostgres(SERVICE, async ({ frontends, nodes, closers }) => {
  const ours: Book[] = [];
  const connections: pg.Client[] = [];
  let booked = 0;
  for (let n = 0; n < CLIENTS; n++) {
    const client = await connect(frontends, { user: `teller${n}`, timeoutMs: 60_000 });
    const connection = await openPostgres(nodes.primary, nodes.password, 'single');
    closers.push(
      () => client.close(),
      () => connection.end(),
    );
    ours.push((booking) => ((booked += booking.cents), client.update('book', booking)));
    connections.push(connection);
  }
  await connections[0]?.query(SCHEMA);
  for (let turn = 0; turn < WARM_UP_TURNS; turn++) await rateOf(ours);
  const sides = [ours, connections.map(byStatements), connections.map(byFunction)];
  const titles = ['In flight', 'hearsay', 'Statements', 'Function', 'To statements', 'To function'];
  const table = [titles, await rowOf(sides, CLIENTS), await rowOf(sides, 1)];
  const auditor = await connect(frontends, { user: 'auditor', timeoutMs: 60_000 });
  closers.push(() => auditor.close());
  const { value } = await auditor.query('sums', {}, { consistency: 'fresh' });
  assert(
    Array.isArray(value) && value.every((sum) => sum === booked),
    `the tables do not add up to ${booked} cents`,
  );
  process.stdout.write(`${markdownOf(table).join('\n')}\n`);
});
