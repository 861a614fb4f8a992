/** Exports a tenant of random tables, imports it into a cluster with a stricter build, and compares the rows. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runSql } from '../../src/client/admin/sql.js';
import { type Client, connect, type Service, startCluster } from '../../src/index.js';
import { runCommand } from '../tools/cli/run-command.js';
import { randomTables } from './random-tables.js';

const FIRST_SEED = Number(process.env['PROPERTY_SEED'] ?? 1) * 1000;
const SEEDS = Number(process.env['IMPORT_SEEDS'] ?? 2);

const GENERATOR = new URL('./random-tables.js', import.meta.url).href;

async function inCluster<Result>(
  service: Service,
  use: (client: Client, frontends: string[]) => Promise<Result>,
): Promise<Result> {
  const cluster = await startCluster({ service, replicas: 1 });
  const client = await connect(cluster.frontends, { user: 'ann' });
  try {
    return await use(client, ['--frontend', cluster.frontends.join()]);
  } finally {
    await client.close();
    await cluster.close();
  }
}

async function succeed(...words: string[]): Promise<void> {
  const { status, stderr } = await runCommand(...words);
  expect(status, stderr).to.equal(0);
}

describe('an import of an export', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-round-trip-'));
  after(() => rmSync(folder, { recursive: true }));

  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    it(`gives a tenant equal rows in each format, for the tables of seed ${seed}`, async () => {
      const { service, rows } = await randomTables(seed);
      const pathOf = (ending: string): string => join(folder, `${seed}.${ending}`);
      for (const isLater of [false, true])
        writeFileSync(
          pathOf(`${isLater}.mjs`),
          `import { randomTables } from '${GENERATOR}'; export default (await randomTables(${seed}, ${isLater})).service;`,
        );
      const stateOf = (client: Client, where = '') =>
        Promise.all(
          Object.keys(rows).map((name) => runSql(client, `SELECT * FROM ${name} ${where}`)),
        );

      mkdirSync(pathOf('jsonl'));
      const [all, ofTenant] = await inCluster(service, async (client, frontends) => {
        for (const [name, own] of Object.entries(rows)) {
          await client.update('fill', { name, rows: own });
          const text = own.map((row) => JSON.stringify(row)).join('\n');
          writeFileSync(join(pathOf('jsonl'), `${name}.jsonl`), text);
        }
        for (const format of ['sqlite', 'csv'])
          await succeed(
            'export',
            pathOf(format),
            '--format',
            format,
            '--where',
            'tenant=acme',
            ...frontends,
          );
        return [await stateOf(client), await stateOf(client, "WHERE tenant = 'acme'")];
      });
      expect(all.flatMap((answer) => answer.rows)).to.have.length(
        Object.values(rows).flat().length,
      );

      for (const format of ['sqlite', 'csv', 'jsonl']) {
        // The lines of JSON have the values that `db.put` has got.
        const isExport = format !== 'jsonl';
        const copy = await inCluster(
          (await randomTables(seed, isExport)).service,
          async (client, frontends) => {
            await succeed(
              'import',
              pathOf(format),
              '--service',
              pathOf(`${isExport}.mjs`),
              ...frontends,
            );
            return stateOf(client);
          },
        );
        expect(copy, format).to.deep.equal(isExport ? ofTenant : all);
      }
    });
  }
});
