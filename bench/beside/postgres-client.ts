/** PostgreSQL as a user's program has it: prepared statements over a few connections. */

import pg from 'pg';
import type { Shape } from '../plan.js';
import { GroupWriter } from './group-writer.js';
import { HOST, type Pair, type PeerClient, type PeerSession } from './peer.js';

export const USER = 'bench';
export const TABLE = 'pairs';

const ON_CONFLICT = 'ON CONFLICT (key) DO UPDATE SET value = excluded.value';
const PUT = { name: 'put', text: `INSERT INTO ${TABLE} VALUES ($1, $2) ${ON_CONFLICT}` };
const PUT_ALL = {
  name: 'put-all',
  text: `INSERT INTO ${TABLE} SELECT * FROM unnest($1::text[], $2::text[]) ${ON_CONFLICT}`,
};
const GET = { name: 'get', text: `SELECT value FROM ${TABLE} WHERE key = $1` };

export async function openPostgres(
  port: number,
  password: string,
  shape: Shape,
): Promise<pg.Client> {
  const account = { user: USER, password, database: 'postgres' };
  const client = new pg.Client({ host: HOST, port, ...account, pipeline: shape !== 'single' });
  // Queries reject with the same.
  client.on('error', () => {});
  await client.connect();
  return client;
}

/** Of several values for one key the last: a statement may change a row only once. */
export function lastOfEach(pairs: readonly Pair[]): [string[], string[]] {
  const last = new Map(pairs.map(({ key, value }) => [key, value]));
  return [[...last.keys()], [...last.values()]];
}

export async function putAll(client: pg.Client, pairs: readonly Pair[]): Promise<void> {
  await client.query({ ...PUT_ALL, values: lastOfEach(pairs) });
}

async function read(client: pg.Client, key: string): Promise<string | null> {
  const { rows } = await client.query<{ value: string }>({ ...GET, values: [key] });
  return rows[0]?.value ?? null;
}

export const postgresClient: PeerClient = {
  mostSessions: 32,
  connect: async ({ primary, password }, replica, shape): Promise<PeerSession> => {
    const [writer, reader] = await Promise.all([
      openPostgres(primary, password, shape),
      openPostgres(replica, password, shape),
    ]);
    const groups = new GroupWriter<Pair>((pairs) => putAll(writer, pairs));
    return {
      update: (_, { key, value }) =>
        shape === 'single'
          ? writer.query({ ...PUT, values: [key, value] })
          : groups.add({ key, value }),
      query: async (_, { key }, { consistency }) =>
        consistency === 'causal'
          ? { value: await read(reader, key), guarantee: 'causal' }
          : { value: await read(writer, key), guarantee: 'fresh' },
      close: async () => {
        await Promise.all([writer.end(), reader.end()]);
      },
    };
  },
};
