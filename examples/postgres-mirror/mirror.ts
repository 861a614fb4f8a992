/**
 * Mirrors the merged table `products` into PostgreSQL. Kill it at any time: it continues at its stored cursor.
 *
 *     hearsay up --service examples/postgres-mirror/service.js --keep-history 7d
 *     node dist/examples/postgres-mirror/mirror.js ws://127.0.0.1:7100 postgres://localhost/shop [--follow]
 */

import { connect, type WrittenKey } from 'hearsay';
import pg from 'pg';

const [frontends = '', url, option] = process.argv.slice(2);
const client = await connect(frontends.split(','));
const postgres = new pg.Client(url);
await postgres.connect();
await postgres.query(`
  CREATE TABLE IF NOT EXISTS products (id text PRIMARY KEY, price bigint NOT NULL, sold bigint NOT NULL);
  CREATE TABLE IF NOT EXISTS feed (name text PRIMARY KEY, cursor text NOT NULL)`);

/** Copies the present row, or all rows if `key` is null. The update's arguments may have lost against a later write. */
async function copy(key: WrittenKey['key']): Promise<void> {
  const { value: rows } = await client.query('products', key ?? {}, { consistency: 'fresh' });
  await postgres.query('DELETE FROM products WHERE $1::text IS NULL OR id = $1', [key?.['id']]);
  for (const { id, price, sold } of rows as Record<string, unknown>[])
    await postgres.query('INSERT INTO products VALUES ($1, $2, $3)', [id, price, sold]);
}

const stored = await postgres.query<{ cursor: string }>(
  "SELECT cursor FROM feed WHERE name = 'products'",
);
const changes = client.changes({ after: stored.rows[0]?.cursor, follow: option === '--follow' });
for await (const { keys, cursor } of changes) {
  // The rows and the cursor change together, so a crash neither skips nor repeats a change.
  await postgres.query('BEGIN');
  for (const { table, key } of keys) if (table === 'products') await copy(key);
  await postgres.query(
    "INSERT INTO feed VALUES ('products', $1) ON CONFLICT (name) DO UPDATE SET cursor = $1",
    [cursor],
  );
  await postgres.query('COMMIT');
}
await Promise.all([client.close(), postgres.end()]);
