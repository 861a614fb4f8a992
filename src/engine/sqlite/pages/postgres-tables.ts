/**
 * One replica's state in PostgreSQL: a schema with the tables `pages` and `head`. The replica holds a lock, which
 * the server releases when the connection ends.
 */

import type { Client } from 'pg';
import { PAGE_BYTES, type PageChanges } from './page-file.js';
import {
  ForeignStateError,
  type PostgresAccess,
  PostgresConnection,
} from './postgres-connection.js';
import { pg } from './postgres-driver.js';
import type { PostgresPlace } from './postgres-messages.js';

/** Pages a statement: 4 MB. */
const PAGES_A_STATEMENT = 1024;

/** Leaves room in PostgreSQL's `integer` for earlier releases, which add 1 at each save. */
const SAVE_ID_MAX = 2 ** 30;

const OTHER_SAVE =
  'the server does not hold the pages that this replica saved last. The cause is a failover to a standby that ' +
  'lagged, a restored database, or a second process; restart the replica, and it recovers from its data directory ' +
  'or reports what to do';

interface HeadRow {
  readonly head: Uint8Array;
  readonly page_count: number;
  /** Identifies the latest save. It is random, because two servers can count to the same number with different pages. */
  readonly saves: number;
}

export class PostgresTables {
  readonly #place: PostgresPlace;
  /** Reads do not wait for a save that is under way. The writer has the lock. */
  readonly #reader: PostgresConnection;
  readonly #writer: PostgresConnection;
  /** The id of the latest save that is known to be committed; 0 before the first. */
  #savedId = 0;
  /** The id of the latest save that was begun. The server may have committed it before its answer arrives. */
  #begunId = 0;

  constructor(access: PostgresAccess) {
    this.#place = access;
    this.#reader = new PostgresConnection({ ...access, locks: false });
    this.#writer = new PostgresConnection({ ...access, locks: true });
  }

  /** Returns the latest save, or null. Creates the schema if it is missing. */
  async open(): Promise<Pick<HeadRow, 'head' | 'page_count'> | null> {
    await this.#writer.open();
    const row = await this.#writer.run(async (writer) => {
      await this.#createTables(writer);
      return this.#head(writer);
    });
    this.#savedId = row?.saves ?? 0;
    this.#begunId = this.#savedId;
    return row;
  }

  async #createTables(writer: Client): Promise<void> {
    const name = pg.escapeIdentifier(this.#place.schema);
    // PostgreSQL asks for the right to make a schema even where there is one.
    const there = 'SELECT 1 FROM pg_namespace WHERE nspname = $1';
    if ((await writer.query(there, [this.#place.schema])).rowCount === 0) {
      await writer.query(`CREATE SCHEMA ${name}`);
    }
    await writer.query(`
      CREATE TABLE IF NOT EXISTS ${name}.pages (number integer PRIMARY KEY, bytes bytea NOT NULL);
      CREATE TABLE IF NOT EXISTS ${name}.head (
        id integer PRIMARY KEY CHECK (id = 1),
        head bytea NOT NULL, page_count integer NOT NULL, saves integer NOT NULL)`);
  }

  /** Reads pages in ascending order. The same statement reads the id of their save, since any connection may reach a standby. */
  async read(numbers: readonly number[]): Promise<Uint8Array> {
    return this.#reader.run(async (client) => {
      const savedBefore = this.#savedId;
      const { rows } = await client.query<{ bytes: Uint8Array | null; saves: number | null }>({
        name: 'read',
        text: `SELECT string_agg(bytes, '' ORDER BY number) AS bytes, (SELECT saves FROM ${this.#table('head')})
          FROM ${this.#table('pages')} WHERE number = ANY($1::integer[])`,
        values: [numbers],
      });
      expectSave(rows[0]?.saves ?? 0, [savedBefore, this.#begunId]);
      return rows[0]?.bytes ?? new Uint8Array();
    });
  }

  async save({ head, pages, pageCount }: PageChanges): Promise<void> {
    const next = 1 + Math.floor(Math.random() * SAVE_ID_MAX);
    this.#begunId = next;
    await this.#writer.run(async (client) => {
      await client.query('BEGIN');
      expectSave((await this.#head(client))?.saves ?? 0, [this.#savedId, next]);
      for (const some of inParts([...pages])) {
        await client.query({
          name: 'write',
          text: `INSERT INTO ${this.#table('pages')}
            SELECT number, substr($2::bytea, (place::integer - 1) * ${PAGE_BYTES} + 1, ${PAGE_BYTES})
            FROM unnest($1::integer[]) WITH ORDINALITY AS given (number, place)
            ON CONFLICT (number) DO UPDATE SET bytes = excluded.bytes`,
          values: [some.map(([number]) => number), Buffer.concat(some.map(([, bytes]) => bytes))],
        });
      }
      await client.query(`DELETE FROM ${this.#table('pages')} WHERE number >= $1`, [pageCount]);
      await client.query(
        `INSERT INTO ${this.#table('head')} VALUES (1, $1, $2, $3) ON CONFLICT (id) DO UPDATE
         SET head = excluded.head, page_count = excluded.page_count, saves = excluded.saves`,
        [Buffer.from(head), pageCount, next],
      );
      await client.query('COMMIT');
    });
    this.#savedId = next;
  }

  async close(): Promise<void> {
    await Promise.all([this.#reader.close(), this.#writer.close()]);
  }

  #table(name: string): string {
    return `${pg.escapeIdentifier(this.#place.schema)}.${name}`;
  }

  async #head(client: Client): Promise<HeadRow | null> {
    const { rows } = await client.query<HeadRow>(`SELECT * FROM ${this.#table('head')}`);
    return rows[0] ?? null;
  }
}

/** Pages of two different saves would combine into values that no client wrote. */
function expectSave(found: number, expected: readonly number[]): void {
  if (!expected.includes(found)) throw new ForeignStateError(OTHER_SAVE);
}

function* inParts<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  for (let at = 0; at < items.length; at += PAGES_A_STATEMENT) {
    yield items.slice(at, at + PAGES_A_STATEMENT);
  }
}
