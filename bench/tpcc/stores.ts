/** Connects the terminals, the managers and the auditor of TPC-C to hearsay or to PostgreSQL. */

import type pg from 'pg';
import { runSql } from '../../src/client/admin/sql.js';
import type { Client } from '../../src/client/api.js';
import { connect } from '../../src/client/connect.js';
import { openPostgres } from '../beside/postgres-client.js';
import type { Stores } from '../beside/with-postgres.js';
import { REPORT } from './statements.js';
import { type Input, isRead, type Transaction } from './terminal.js';

const TIMEOUT_MS = 120_000;

export interface Session {
  call(name: Transaction, input: Input): Promise<unknown>;
  report(): Promise<unknown>;
  /** Returns the only value of a statement. */
  count(sql: string): Promise<number>;
}

/** The sessions prefer the three front ends in turn. */
export async function hearsayClient({ cluster, closers }: Stores, number: number): Promise<Client> {
  const { allFrontends: urls } = cluster;
  const order = urls.map((_, step) => urls[(number + step) % urls.length] as string);
  const client = await connect(order, { user: `user${number}`, timeoutMs: TIMEOUT_MS });
  closers.push(() => client.close());
  return client;
}

export async function hearsaySession(stores: Stores, number: number): Promise<Session> {
  const client = await hearsayClient(stores, number);
  return {
    call: (name, input) => (isRead(name) ? client.query(name, input) : client.update(name, input)),
    report: () => client.query('report'),
    count: async (sql) => Number((await runSql(client, sql, { queryMs: TIMEOUT_MS })).rows[0]?.[0]),
  };
}

export async function postgresClient({ nodes, closers }: Stores): Promise<pg.Client> {
  const client = await openPostgres(nodes.primary, nodes.password, 'single');
  closers.push(() => client.end());
  return client;
}

export async function postgresSession(stores: Stores): Promise<Session> {
  const client = await postgresClient(stores);
  return {
    call: (name, input) => client.query({ name, text: `SELECT ${name}($1)`, values: [input] }),
    report: () => client.query(REPORT),
    count: async (sql) => Number((await client.query<{ n: string }>(sql)).rows[0]?.n),
  };
}
