/** `hearsay try` gives the verdict of a release's first start, while the cluster runs on. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type Cluster, connect, startCluster } from '../../../src/index.js';
import { loadService } from '../../../src/tools/service-file/own-service.js';
import { runCommand } from './run-command.js';

const FIRST = {
  name: "'shop'",
  version: '1',
  migrations: '{}',
  price: 'price: z.string()',
  note: "note: z.string().default('')",
  stock: 'key: { shop: z.string(), item: z.string() }',
  till: "key: { shop: z.string() }, ordering: 'forced', home: 'shop'",
  forced: 'CREATE TABLE codes (id INTEGER PRIMARY KEY, code TEXT) WITHOUT ROWID',
};

const sourceOf = (parts: typeof FIRST): string => `
  import { defineService } from 'hearsay';
  import { z } from '${import.meta.resolve('zod')}';
  export default defineService({
    name: ${parts.name}, version: ${parts.version}, migrations: ${parts.migrations},
    tables: {
      items: { key: { id: z.int() }, columns: { ${parts.price}, ${parts.note} } },
      stock: { ${parts.stock} },
      till: { ${parts.till} },
    },
    schema: { forced: '${parts.forced}' },
    queries: {},
    updates: {
      fill: { anonymous: true, ordering: 'forced', args: z.object({}), apply(db) {
        for (let id = 1; id <= 2000; id++) db.put('items', { id, price: id === 1234 ? '12,50' : '7', note: 'n' });
        db.run("INSERT INTO codes VALUES (1, 'a'), (2, NULL)");
      } },
    },
  });`;

describe('hearsay try', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-try-'));
  let cluster: Cluster;
  let files = 0;

  function fileOf(changes: Partial<typeof FIRST>): string {
    const file = join(folder, `release-${++files}.mjs`);
    writeFileSync(file, sourceOf({ ...FIRST, ...changes }));
    return file;
  }

  const run = (...words: string[]) => runCommand(...words, '--frontend', cluster.frontends.join());

  async function expectVerdict(
    changes: Partial<typeof FIRST>,
    status: number,
    words: string,
    ...flags: string[]
  ): Promise<void> {
    const ended = await run('try', '--service', fileOf(changes), ...flags);
    expect(ended.stdout + ended.stderr).to.include(words);
    expect(ended.status, ended.stdout).to.equal(status);
  }

  const next = (sql: string) => ({ version: '2', migrations: `{ 2: ${JSON.stringify(sql)} }` });

  before(async () => {
    cluster = await startCluster({ service: await loadService(fileOf({})), replicas: 1 });
    const client = await connect(cluster.frontends);
    await client.update('fill');
    await client.close();
  });

  after(async () => {
    await cluster.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('says whether a release that would start can be undone', async () => {
    await expectVerdict({}, 0, 'the release can be undone');
    const note = `${FIRST.note}, size: z.int().optional()`;
    await expectVerdict({ ...next(''), note }, 0, 'the release can be undone');
    const renamed = {
      ...next('ALTER TABLE items RENAME COLUMN price TO cost'),
      price: 'cost: z.string()',
    };
    await expectVerdict(renamed, 0, 'cannot be undone, because migration 2 has SQL');
    await expectVerdict(
      { ...next(''), stock: `${FIRST.stock}, ordering: 'forced', home: 'shop'` },
      0,
      'gives the table stock a home',
    );
  });

  it('refuses what the tables, the rows or the homes would refuse', async () => {
    await expectVerdict({ note: `${FIRST.note}, size: z.int().optional()` }, 1, '`version: 2`');
    await expectVerdict({ note: "note: z.string().default('none')" }, 1, 'firstDefaults');
    const convert = 'ALTER TABLE items CONVERT price FROM TEXT TO REAL ELSE 0';
    await expectVerdict({ ...next(convert), price: 'price: z.number()' }, 1, '12,50');
    await expectVerdict(
      { till: "key: { shop: z.string() }, ordering: 'forced'" },
      1,
      'has a home in this cluster',
    );
  });

  it('runs the migration of the forced tables', async () => {
    const sql = 'UPDATE codes SET id = 1';
    await expectVerdict(next(sql), 1, 'UNIQUE constraint failed');
    await expectVerdict(next("UPDATE codes SET code = 'b'"), 0, 'cannot be undone');
  });

  it('refuses a drop that skips a version, unless --drop names it', async () => {
    const migrations = "{ 2: '', 3: 'ALTER TABLE items DROP COLUMN note' }";
    await expectVerdict({ version: '3', migrations, note: '' }, 1, '--drop items.note');
    await expectVerdict(
      { version: '3', migrations, note: '' },
      0,
      'would start',
      '--drop',
      'items.note',
    );
  });

  it('rejects another service, and gives a script its verdict as JSON', async () => {
    await expectVerdict({ name: "'other'" }, 2, 'this cluster runs the service shop, not other');
    const { stdout } = await run('try', '--service', fileOf(next('')), '--json');
    expect(JSON.parse(stdout)).to.deep.equal({
      service: 'shop',
      version: 2,
      replica: 'rm-1',
      runningVersion: 1,
      refusal: null,
      warnings: [],
      whyNotUndoable: null,
    });
  });

  it('has changed nothing', async () => {
    const sql =
      "SELECT count(note), (SELECT group_concat(code) FROM codes) FROM items WHERE price = '7'";
    expect((await run('sql', sql, '--json')).stdout).to.include('"rows":[[1999,"a"]]');
  });
});
