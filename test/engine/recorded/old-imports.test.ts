/** Imported rows get a time at the horizon, and leave no recent writes (rule N21). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { IMPORT } from '../../../src/base/import-update.js';
import { Engine } from '../../../src/engine/engine.js';
import { recordCall } from '../../../src/engine/execution/record-call.js';
import { RECENT_WRITES } from '../../../src/engine/merged/recent-writes.js';
import { IMPORTS_NOTE } from '../../../src/engine/recorded/import-update.js';
import { readNote } from '../../../src/engine/sql/schema-notes.js';
import { defineService } from '../../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { UpdateBody } from '../../../src/log/record.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { stampTextFrom } from '../../../src/timestamp/stamp.js';
import type { Arguments } from '../../../src/wire/arguments.js';
import { bodyFrom } from '../../../src/wire/digest.js';

const METHODS = ['put', 'ensure', 'patch', 'add', 'remove', 'removeAll'] as const;
type Method = (typeof METHODS)[number];

const service = defineService({
  name: 'stock',
  tables: {
    stock: {
      key: { shelf: z.int(), item: z.int() },
      columns: { label: z.string() },
      counters: ['pieces'],
      removeBy: [['shelf']],
    },
  },
  queries: {},
  updates: {
    edit: {
      ordering: 'causal',
      args: z.object({ method: z.enum(METHODS), item: z.int(), label: z.string() }),
      apply(db, { method, item, label }) {
        const key = { shelf: 1, item };
        if (method === 'removeAll') db.removeAll('stock', { shelf: 1 });
        else if (method === 'remove') db.remove('stock', key);
        else if (method === 'add') db.add('stock', key, { pieces: 1 });
        else if (method === 'patch') db.patch('stock', key, { label });
        else db[method]('stock', { label, ...key });
      },
    },
  },
});

const [IMPORT_MS, NOW_MS] = [1000, 5000];

const callAt = (physicalMs: number, operation: string) => ({
  ...{ session: 's' as SessionId, n: physicalMs, user: 'ann', operation },
  stamp: { physicalMs, logical: 0 },
});

function editAt(physicalMs: number, method: Method, item: number): UpdateBody {
  const args: Arguments = { method, item, label: `${method} ${physicalMs}` };
  const call = callAt(physicalMs, 'edit');
  return bodyFrom(call, args, recordCall(service.recording, call, args).writes);
}

describe('an imported row', () => {
  let databases: SqlDatabase[];
  before(async () => void (databases = await Promise.all([1, 2, 3].map(() => openSqlDatabase()))));
  after(() => {
    for (const database of databases) database.close();
  });

  const newEngines = () =>
    databases.map((database) => {
      database.load(new Uint8Array());
      service.createTables(database);
      return new Engine<StateDatabase>({ service, database });
    }) as [Engine, Engine, Engine];

  function decided(primary: Engine, importMs: number | undefined): UpdateBody {
    const rows = [0, 1, 2].map((item) => ({ shelf: 1, item, label: 'imported', pieces: 5 }));
    const body = bodyFrom(callAt(NOW_MS, IMPORT.name), {
      tables: [{ name: 'stock', rows }],
      done: { stock: 3 },
    });
    const call = { ...body, trial: { isAfterRead: true } };
    const latest = { physicalMs: NOW_MS - 1, logical: 0 };
    const [tried] = primary.tryForced([call], latest, () => false, [], { importMs });
    return { ...body, decision: tried?.kind === 'done' ? tried.decision : expect.fail() };
  }

  const rowsAt = ({ database }: Engine) => database.all('SELECT * FROM stock ORDER BY item');
  const entriesAt = ({ database }: Engine) =>
    database.all(`SELECT 1 FROM ${RECENT_WRITES} WHERE table_name != 'hearsay_forced'`).length;

  it('leaves no recent writes, unless the primary has no time for it', () => {
    const [old, recent] = newEngines();
    old.applyForced(decided(old, IMPORT_MS));
    recent.applyForced(decided(recent, undefined));
    expect(rowsAt(old)).to.have.length(3).and.to.deep.equal(rowsAt(recent));
    expect([entriesAt(old), entriesAt(recent)]).to.deep.equal([0, 13]);
  });

  it('is neither written nor counted as done when the quota measures its update', () => {
    const [primary] = newEngines();
    const imported = decided(primary, IMPORT_MS);
    expect(primary.growthBy(imported).rows).to.be.at.least(3);
    expect([rowsAt(primary), readNote(primary.database, IMPORTS_NOTE)]).to.deep.equal([[], null]);
    primary.applyForced(imported);
    expect(readNote(primary.database, IMPORTS_NOTE)).to.deep.equal({ stock: 3 });
  });

  it('cannot come from a causal update, which fails as a whole', () => {
    const [engine] = newEngines();
    const body = { ...editAt(NOW_MS, 'put', 0), writes: '[1,1000,[0,"stock",[1,0],{"label":""}]]' };
    engine.apply(body);
    expect(engine.failed.errorOf(body)).to.contain('only a decision can backdate');
    expect(rowsAt(engine)).to.deep.equal([]);
  });

  it('keeps its recent writes for the retry of an older failed update', () => {
    const [primary, failing] = newEngines();
    const removal = editAt(IMPORT_MS - 1, 'remove', 0);
    failing.keepFailure(removal, 'another build');
    failing.applyForced(decided(primary, IMPORT_MS));
    failing.apply(removal);
    expect(rowsAt(failing)).to.have.length(3);
  });

  it('ends alike at all replicas, whatever they have forgotten or seen before the import', async () => {
    const edits = (fromMs: number) =>
      fc
        .array(fc.tuple(fc.constantFrom(...METHODS), fc.nat(2)), { maxLength: 4 })
        .map((all) => all.map(([method, item], at) => editAt(fromMs + at, method, item)));
    const unseenFrom = fc.constantFrom(IMPORT_MS + 1, NOW_MS + 1).chain(edits);
    await fc.assert(
      fc.property(edits(500), edits(3000), unseenFrom, (expired, seen, unseen) => {
        const [primary, early, late] = newEngines();
        for (const engine of [primary, early, late])
          for (const body of [...expired, ...seen]) engine.apply(body);
        primary.forget(stampTextFrom(IMPORT_MS));
        const before = rowsAt(primary);
        const imported = decided(primary, IMPORT_MS);
        for (const body of unseen) early.apply(body);
        for (const engine of [primary, early, late]) engine.applyForced(imported);
        expect(rowsAt(primary)).to.have.length(3).and.to.deep.include.members(before);
        for (const body of unseen) for (const engine of [primary, late]) engine.apply(body);
        expect([rowsAt(early), rowsAt(late)]).to.deep.equal([rowsAt(primary), rowsAt(primary)]);
      }),
      { numRuns: 200 },
    );
  }).timeout(60_000);
});
