/**
 * What a reference adds to a put, and how long the removal of a large tenant takes (docs/reference/sql.md).
 *
 *     node dist/bench/references.js
 */

import { z } from 'zod';
import { connect, defineService, startCluster } from '../src/index.js';

const [TURNS, PUTS_A_TURN, WRITERS] = [12, 1000, 20];
const [PROJECTS, ROWS_A_TABLE, ROWS_AN_UPDATE] = [20, 10_000, 2000];
const CHILDREN = ['tasks', 'notes', 'files', 'hours', 'links'] as const;

const tenant = 'acme';
const PROJECT = { tenant: z.string(), project: z.int() };
const plain = { key: { ...PROJECT, id: z.int() }, columns: { text: z.string() } };
const child = {
  ...plain,
  references: [{ columns: ['tenant', 'project'], table: 'projects', onRemove: 'cascade' }],
} as const;

const service = defineService({
  name: 'projects',
  tables: {
    tenants: { key: { tenant: PROJECT.tenant } },
    projects: {
      key: PROJECT,
      references: [{ columns: ['tenant'], table: 'tenants', onRemove: 'cascade' }],
    },
    ...{ plain, tasks: child, notes: child, files: child, hours: child, links: child },
  },
  queries: {
    hasRows: {
      args: z.object({}),
      run: (db) => CHILDREN.some((table) => db.get(`SELECT 1 FROM ${table} LIMIT 1`) !== undefined),
    },
  },
  updates: {
    open: {
      ordering: 'causal',
      args: z.object(PROJECT),
      apply(db, key) {
        db.ensure('tenants', { tenant });
        db.put('projects', key);
      },
    },
    fill: {
      ordering: 'causal',
      args: z.object({
        table: z.enum(['plain', ...CHILDREN]),
        project: z.int(),
        from: z.int(),
        rows: z.int(),
      }),
      apply(db, { table, project, from, rows }) {
        for (let id = from; id < from + rows; id++)
          db.put(table, { tenant, project, id, text: 'x'.repeat(50) });
      },
    },
    close: {
      ordering: 'causal',
      args: z.object(PROJECT),
      apply: (db, key) => db.remove('projects', key),
    },
    leave: {
      ordering: 'causal',
      args: z.object({}),
      apply: (db) => db.remove('tenants', { tenant }),
    },
  },
});

const print = (line: string): unknown => process.stdout.write(`${line}\n`);

/** Alternates between the tables, so that both see the same machine. The first two turns only warm up. */
async function printPuts(): Promise<void> {
  const cluster = await startCluster({ service, replicas: 3 });
  const writers = await Promise.all(
    Array.from({ length: WRITERS }, () => connect(cluster.frontends, { user: 'ann' })),
  );
  await writers[0]?.update('open', { tenant, project: 0 });
  const micros = { plain: 0, tasks: 0 };
  for (let turn = -2, from = 0; turn < TURNS; turn++) {
    for (const table of ['plain', 'tasks'] as const) {
      const before = process.cpuUsage();
      await Promise.all(
        writers.map(async (writer) => {
          for (let left = PUTS_A_TURN / WRITERS; left > 0; left--)
            await writer.update('fill', { table, project: 0, from: from++, rows: 1 });
        }),
      );
      const { user, system } = process.cpuUsage(before);
      if (turn >= 0) micros[table] += (user + system) / TURNS / PUTS_A_TURN;
    }
  }
  const ratio = (micros.tasks / micros.plain).toFixed(2);
  print(`a put: ${micros.plain.toFixed(0)} µs without a reference, ${ratio} times that with one`);
  await Promise.all([...writers.map((writer) => writer.close()), cluster.close()]);
}

async function printRemoval(): Promise<void> {
  const cluster = await startCluster({ service, replicas: 1 });
  const client = await connect(cluster.frontends, { user: 'ann' });
  for (let project = 0; project < PROJECTS; project++) {
    await client.update('open', { tenant, project });
    for (const table of CHILDREN)
      for (let from = 0; from < ROWS_A_TABLE; from += ROWS_AN_UPDATE)
        await client.update('fill', { table, project, from, rows: ROWS_AN_UPDATE });
  }
  const stepsMs: number[] = [];
  let hasRows = (await client.query('hasRows')).value;
  for (let project = 0; hasRows; project++) {
    const startMs = performance.now();
    await client.update('close', { tenant, project });
    hasRows = (await client.query('hasRows')).value;
    stepsMs.push(performance.now() - startMs);
  }
  await client.update('leave');
  const [totalMs, longestMs] = [stepsMs.reduce((sum, ms) => sum + ms), Math.max(...stepsMs)];
  const rows = PROJECTS * CHILDREN.length * ROWS_A_TABLE;
  print(
    `removing ${rows} rows in ${stepsMs.length} steps: ${totalMs.toFixed(0)} ms, the longest step ${longestMs.toFixed(0)} ms`,
  );
  await Promise.all([client.close(), cluster.close()]);
}

await printPuts();
await printRemoval();
