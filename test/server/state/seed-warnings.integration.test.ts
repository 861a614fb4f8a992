/** A seed's writes that lose data, and a seed that outgrows memory. */

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { z } from 'zod';
import { wholeOf } from '../../../src/base/byte-source.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { SeedSource } from '../../../src/imports/cells/records.js';
import type { TableWriter } from '../../../src/engine/merged/table-writer.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { prepareInitialState } from '../../../src/server/process/initial-state.js';

const [id, mail] = [z.string(), z.string().toLowerCase()];
const tables = {
  people: {
    ordering: 'forced',
    key: { id },
    columns: { mail },
    counters: ['visits'],
    unique: [['mail']],
  },
} as const;
type Seed = (db: Database & TableWriter, source: SeedSource) => void;

describe('a seed', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-seed-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  async function run(csv: string, seed: Seed, data: string | null = null) {
    writeFileSync(join(folder, 'people.csv'), `id,mail\n${csv}`);
    const service = defineService({
      name: 'club',
      tables,
      seed: seed as never,
      queries: {},
      updates: {},
    });
    const notices: string[] = [];
    const state = await prepareInitialState({
      ...{ service, data, importFrom: folder, onProgress() {} },
      onNotice: (notice) => notices.push(notice),
    });
    return { state, warnings: notices.filter((notice) => /^(?:in|after) seed/.test(notice)) };
  }
  const warningsOf = async (csv: string, seed: Seed) => (await run(csv, seed)).warnings;
  const faultOf = (csv: string, seed: Seed) =>
    run(csv, seed).then(
      () => expect.fail('the seed has passed'),
      (error: Error) => error.message,
    );
  const rowsIn = (source: Parameters<Seed>[1]) =>
    source.records('people.csv', z.object({ id, mail }));
  const putting: Seed = (db, source) => {
    for (const row of rowsIn(source)) db.put('people', row);
  };

  it('fails with the lines whose put replaces another row', async () => {
    expect(await faultOf('1,a\n2,b\n1,c\n1,d', putting)).to.include(
      'in seed, 2 writes to people have replaced an earlier row with the same key and other values: ' +
        '{"id":"1"} (line 4 of people.csv), {"id":"1"} (line 5 of people.csv); give each row its own key',
    );
    const many = await faultOf('7,a\n7,b\n'.repeat(1000), putting);
    expect(many).to.match(/^in seed, 1999 writes .*\(line 7 of people.csv\), and more;/);
  });

  it('may repeat an equal row, and replace a row that it has removed', async () => {
    expect(await warningsOf('1,a\n1,A', putting)).to.deep.equal([]);
    const replacing: Seed = (db, source) => {
      for (const row of rowsIn(source)) {
        db.remove('people', { id: row.id });
        db.put('people', row);
      }
    };
    expect(await warningsOf('1,a\n1,b', replacing)).to.deep.equal([]);
  });

  it('names no line if it has read all rows before it writes', async () => {
    const fault = await faultOf('1,a\n1,b\n2,c', (db, source) => {
      for (const row of Array.from(rowsIn(source))) db.put('people', row);
    });
    expect(fault).to.include('other values: {"id":"1"}; give');
  });

  it('reports an ensure only if its values are lost', async () => {
    const warnings = await warningsOf('1,a\n1,a\n1,b', (db, source) => {
      for (const row of rowsIn(source)) db.ensure('people', row);
    });
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.match(/1 write .* other values: {"id":"1"} \(line 4 of people.csv\);/);
  });

  it('fails for an edit of a missing row, unless the edit may be skipped', async () => {
    const fault = await faultOf('1,a', (db, source) => {
      putting(db, source);
      db.add('people', { id: '1' }, { visits: 1 });
      db.add('people', { id: '7' }, { visits: 1 }, { ifMissing: 'skip' });
      db.patch('people', { id: '8' }, { mail: 'b' });
      db.add('people', { id: '9' }, { visits: 1 });
    });
    expect(fault).to.match(/2 writes .* the row was missing: {"id":"8"}, {"id":"9"};/);
  });

  it('fails for the duplicates of a unique column that remain, also those of its SQL', async () => {
    expect(await faultOf('1,ann\n2,bob\n3,Ann', putting)).to.include(
      'share {"mail":"ann"}, although mail is unique: {"id":"3"} (line 4 of people.csv);',
    );
    const thenRunning =
      (sql: string): Seed =>
      (db, ...rest) => {
        putting(db, ...rest);
        db.run(sql);
      };
    expect(await warningsOf('1,a\n2,a', thenRunning('UPDATE people SET mail = id'))).to.deep.equal(
      [],
    );
    expect(await faultOf('1,a\n2,b', thenRunning("UPDATE people SET mail = 'x'"))).to.include(
      'share {"mail":"x"}',
    );
  });

  it('builds a state beyond its caches in a temporary file, which leaves nothing behind', async () => {
    const large: Seed = (db, ...rest) => {
      putting(db, ...rest);
      db.run(`WITH RECURSIVE n(i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < 600)
        INSERT INTO people (id, mail) SELECT i * 7919 % 10007, printf('%d%.60000c', i, 'x') FROM n`);
      db.run("UPDATE people SET mail = 'z' || mail WHERE id LIKE '%3'");
    };
    const inMemory = (await run('1,a', large)).state;
    const { state } = await run('1,a', large, join(folder, 'new/data'));
    expect(state.database.length).to.be.above(64 * 1024 * 1024);
    expect(state.stateHash).to.equal(inMemory.stateHash);
    const database = await openSqlDatabase();
    database.load(wholeOf(state.database));
    expect(database.all('PRAGMA integrity_check')).to.deep.equal([{ integrity_check: 'ok' }]);
    expect(database.get('SELECT count(*) AS n FROM people')).to.deep.equal({ n: 600 });
    database.close();
    expect(readdirSync(folder, { recursive: true })).to.have.members([
      'people.csv',
      'new',
      join('new', 'data'),
      join('new', 'data', 'initial-state'),
    ]);
  });
});
