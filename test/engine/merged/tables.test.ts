import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { z } from 'zod';
import { tablesIn } from '../../../src/tools/cli/backups.js';
import type { UpdateBody } from '../../../src/log/record.js';
import { Quota } from '../../../src/server/replica/state/quota.js';
import { defineUpdate } from '../../../src/engine/contract/contract.js';
import { defineService } from '../../../src/engine/service/define.js';
import type {
  MergedDatabase,
  TableDefinition,
} from '../../../src/engine/contract/table-definition.js';
import { atWriteTime } from '../../../src/engine/execution/timed-service.js';
import { stampTextFrom } from '../../../src/timestamp/stamp.js';
import { OpenService, openService, sourceOf } from '../support.js';
import { type Changes, NOTES, TASKS, tasksService, type Write } from './tasks.js';

const A = { id: 'a' };
const PUT: Write = ['put', 'tasks', A, { title: 'Plan' }];

const rowsOf = (open: OpenService): unknown => open.query('select', { sql: 'SELECT * FROM tasks' });
const withTasks = (changes: object): Changes => ({
  tables: { tasks: { ...TASKS, ...changes }, notes: NOTES },
});
const withColumns = (columns: TableDefinition['columns']): Changes =>
  withTasks({ columns: { ...TASKS.columns, ...columns } });

describe('a merged table', () => {
  it('keeps the edits of two users to different columns, and both likes', async () => {
    const open = await openService(tasksService());
    const like: Write = ['add', 'tasks', A, { likes: 1 }];
    open.update('write', { writes: [PUT] }, '', '1');
    open.update('write', { writes: [['patch', 'tasks', A, { done: true }], like] }, '', '3');
    open.update('write', { writes: [['patch', 'tasks', A, { title: 'Ship' }], like] }, '', '2');
    expect(rowsOf(open)).to.deep.equal([{ id: 'a', title: 'Ship', done: 1, likes: 2 }]);
  });

  it('stores every kind of column, also under the names of SQL keywords', async () => {
    const columns = {
      order: z.number().default(-0.5),
      group: z.enum(['x', 'y']).nullable().default('x'),
      due: z.int().optional(),
      tags: z.array(z.string()).default([]),
    };
    const service = tasksService({
      tables: { values: { key: { n: z.int(), on: z.boolean() }, columns } },
    });
    const open = await openService(service);
    const key = { n: 2 ** 53 - 1, on: true };
    open.update(
      'write',
      { writes: [['patch', 'values', key, { group: null, tags: ['é'] }]] },
      '',
      '2',
    );
    open.update('write', { writes: [['put', 'values', key]] }, '', '1');
    service.bringForward(open.db);
    expect(service.visibleState(open.db)).to.deep.equal([
      [{ n: key.n, on: 1, order: -0.5, group: null, due: null, tags: '["é"]' }],
    ]);
  });

  it('stores malformed text alike in both orders', async () => {
    const writes: Write[] = [PUT, ['patch', 'tasks', A, { title: 'a\0\ud800' }]];
    for (const order of [
      [0, 1],
      [1, 0],
    ]) {
      const open = await openService(tasksService());
      for (const n of order) open.update('write', { writes: [writes[n]] }, '', String(n));
      expect(rowsOf(open)).to.have.nested.property('0.title', 'a\0\ufffd');
    }
  });

  it('counts exactly, even through an overflow', async () => {
    const open = await openService(tasksService());
    const add = (likes: number, length: number): Write[] =>
      Array.from({ length }, () => ['add', 'tasks', A, { likes }]);
    open.update('write', {
      writes: [PUT, ...add(2 ** 53 - 1, 1030), ...add(7, 1), ...add(1 - 2 ** 53, 1030)],
    });
    expect(rowsOf(open)).to.have.nested.property('0.likes', 7);
  });

  it('takes initial data without bookkeeping, which exports leave out too', async () => {
    const service = tasksService({
      seed(db) {
        db.run("INSERT INTO tasks (id, title, likes) VALUES ('a', 'SQL', 5)");
        db.put('tasks', { id: 'b', title: 'put' });
        db.add('tasks', { id: 'b' }, { likes: 2 } as never);
      },
    });
    const open = await openService(service, sourceOf({}));
    expect(open.db.all('SELECT * FROM hearsay_writes')).to.deep.equal([]);
    expect(tablesIn(open.db)).to.deep.equal(['notes', 'tasks']);
    open.update('write', { writes: [PUT, ['add', 'tasks', A, { likes: 1 }]] });
    expect(rowsOf(open)).to.deep.equal([
      { id: 'a', title: 'Plan', done: 0, likes: 6 },
      { id: 'b', title: 'put', done: 0, likes: 2 },
    ]);
  });

  it('rejects wrong writes before it changes anything', async () => {
    const open = await openService(tasksService());
    const mistakes: Record<string, unknown[]> = {
      'did you mean tasks?': ['put', 'task', A],
      'tasks.title cannot be undefined': ['put', 'tasks', A],
      'takes { id, title, done }, not { id, likes }': ['put', 'tasks', A, { likes: 1 }],
      'tasks.done cannot be "yes"': ['patch', 'tasks', A, { title: 'x', done: 'yes' }],
      'takes { title, done }, not { id }': ['patch', 'tasks', A, A],
      'only whole numbers, not 0.5': ['add', 'tasks', A, { likes: 0.5 }],
      'the key of tasks takes { id }, not "a"': ['remove', 'tasks', 'a'],
    };
    for (const [message, write] of Object.entries(mistakes)) {
      expect(() => open.update('write', { writes: [write] })).to.throw(message);
    }
    expect(open.db.all('SELECT * FROM hearsay_writes')).to.deep.equal([]);
  });

  it('lets one update remove many small rows at the quota', async () => {
    const open = await openService(tasksService());
    const keys = ['a', 'b', 'c', 'd'].map((id) => ({ id }));
    open.update('write', { writes: keys.map((key) => ['put', 'tasks', key, { title: '' }]) });
    open.service.forget(open.db, '~');
    const refusalOf = (writes: Write[]): string | undefined => {
      const growthBy = () =>
        open.db.growthBy(() => open.update('write', { writes }, '', 'z'.repeat(69)));
      const service = { usedBytes: 100_000, growthBy };
      const quota = new Quota({ name: 'rm-1', bytes: 1, service, sink: { say() {} } });
      return quota.objectionTo({ operation: 'write' } as UpdateBody)?.message;
    };
    expect(refusalOf(keys.map((key) => ['remove', 'tasks', key]))).to.equal(undefined);
    expect(refusalOf([['remove', 'tasks', { id: 'missing' }]])).to.include('would add data');
  });

  it('is closed to SQL in updates', async () => {
    const open = await openService(tasksService());
    for (const sql of [
      'DELETE FROM tasks',
      'UPDATE tasks SET likes = 1',
      'SELECT done FROM tasks',
    ]) {
      expect(() => open.update('sql', { sql })).to.throw('the merged table tasks with SQL');
      expect(() => open.update('sqlForced', { sql })).to.throw('the merged table tasks with SQL');
    }
    expect(() => open.update('sql', { sql: 'DELETE FROM hearsay_writes' })).to.throw(
      'not a table of the service',
    );
  });

  it('refuses constraints that need ordering, and points to forced updates', () => {
    for (const changes of [
      withTasks({ unique: [['title']] }),
      withTasks({ check: 'likes >= 0' }),
      withTasks({ counters: { likes: z.int().min(0) } }),
      withTasks({ indexes: [{ columns: ['title'], unique: true }] }),
      { schema: { causal: 'CREATE UNIQUE INDEX titles ON Tasks(title)' } },
      { schema: { forced: 'CREATE TABLE pins (id TEXT PRIMARY KEY REFERENCES tasks)' } },
    ]) {
      expect(() => tasksService(changes)).to.throw("its updates `ordering: 'forced'`");
    }
  });

  it('refuses a malformed definition', () => {
    const mistakes: Record<string, Changes> = {
      'did you mean counters?': withTasks({ counter: [] }),
      'needs a `key`': withTasks({ key: 'id' }),
      'without null or a default': withTasks({ key: { id: z.string().nullable() } }),
      'must be a zod schema': withTasks({ key: { id: 'text' } }),
      'repeats a name': withColumns({ likes: z.int() }),
      'use z.iso.date()': withColumns({ due: z.date() }),
      'would differ between replicas': withColumns({ rank: z.string().default(randomUUID) }),
      'cannot name a table or column': withColumns({ 'a"b': z.int() }),
      'unknown column "titel"': withTasks({ indexes: [['titel']] }),
      'is reserved': { tables: { hearsay_writes: NOTES } },
      twice: { schema: { forced: 'CREATE TABLE Tasks (id)' } },
      'needs a `visibleState`': { forget() {} },
    };
    for (const [message, changes] of Object.entries(mistakes))
      expect(() => tasksService(changes)).to.throw(message);
  });

  it('refuses a default that another process would compute differently', () => {
    for (const column of [
      z.int().default(Date.now()),
      z.string().default(() => randomUUID()),
      z.string().catch(() => randomUUID()),
      z.array(z.object({ id: z.string().default(randomUUID) })),
      z.object({ at: z.number().default(() => performance.now()) }),
    ]) {
      expect(() => tasksService(withColumns({ column }))).to.throw('write () => Date.now()');
    }
    tasksService(withColumns({ since: z.string().default('2020-01-01T00:00:00Z') }));
  });

  it('computes a default from the write time of each put, and keeps it out of the schema', async () => {
    const columns = {
      year: z.int().default(() => new Date().getUTCFullYear()),
      rank: z.number().default(() => Math.random()),
      meta: z.object({ atMs: z.int().default(() => Date.now()) }).prefault({}),
    };
    const [one, other] = [tasksService(withColumns(columns)), tasksService(withColumns(columns))];
    expect(one.schemaHash).to.equal(other.schemaHash);
    const timeMs = Date.UTC(2001, 5);
    const rows = [];
    for (const service of [one, other]) {
      const open = await openService(atWriteTime(service));
      open.update('write', { writes: [PUT] }, '', stampTextFrom(timeMs));
      rows.push(open.db.get('SELECT * FROM tasks'));
    }
    expect(rows[0]).to.include({ year: 2001, meta: `{"atMs":${timeMs}}` });
    expect(rows[1]).to.deep.equal(rows[0]);
  });

  it('computes a default from the write time, whichever clock it reads', async () => {
    const { now } = Date;
    const years = new Intl.DateTimeFormat('en', { year: 'numeric', timeZone: 'UTC' });
    const columns = {
      instant: z.iso.datetime().default(() => Temporal.Now.instant().toString()),
      day: z.iso.date().default(() => Temporal.Now.plainDateISO('UTC').toString()),
      year: z.string().default(() => years.format()),
      part: z.string().default(() => years.formatToParts()[0]?.value ?? ''),
      ms: z.int().default(Date.now),
      hours: z.int().default(() => Math.floor(now() / 3_600_000)),
    };
    const ms = Date.UTC(2001, 5);
    const open = await openService(atWriteTime(tasksService(withColumns(columns))));
    open.update('write', { writes: [PUT] }, '', stampTextFrom(ms));
    expect(open.db.get('SELECT * FROM tasks')).to.include({
      instant: '2001-06-01T00:00:00Z',
      day: '2001-06-01',
      year: '2001',
      part: '2001',
      ms,
      hours: ms / 3_600_000,
    });
  });

  it('opens a table in which an earlier build stored one reading of a computed default', async () => {
    const frozen = { year: z.int().default(2001), day: z.string().default("it's, Monday") };
    const open = await openService(tasksService(withColumns(frozen)));
    open.update('write', { writes: [PUT] });
    const before = rowsOf(open);
    const year = z.int().default(() => new Date().getUTCFullYear());
    tasksService(withColumns({ year, day: z.string().default(() => Date()) })).bringForward(
      open.db,
    );
    expect(rowsOf(open)).to.deep.equal(before);
  });

  it('opens such a table if it is stored in another case', async () => {
    const earlier = { ...TASKS, columns: { ...TASKS.columns, Year: z.int().default(2001) } };
    const open = await openService(tasksService({ tables: { Tasks: earlier, notes: NOTES } }));
    const year = z.int().default(() => new Date().getUTCFullYear());
    expect(() => tasksService(withColumns({ year })).bringForward(open.db)).not.to.throw();
  });

  it('is in the visible state, with all other tables by default', () => {
    const forced = `CREATE TABLE pins (a DEFAULT ',', "check" DECIMAL(4, 2), /* , */ PRIMARY KEY (a, "check")) WITHOUT ROWID`;
    const merged = ['tasks', 'notes'].map((table) => `SELECT * FROM "${table}" ORDER BY "id"`);
    expect(tasksService({ schema: { forced } }).visibleStatements).to.deep.equal([
      'SELECT * FROM pins ORDER BY 1, 2',
      ...merged,
    ]);
    expect(tasksService({ schema: { forced }, visibleState: [] }).visibleStatements).to.deep.equal(
      merged,
    );
  });

  it('has typed writes', async () => {
    const common = { about: '', anonymous: true, args: z.object({ id: z.string() }) };
    const service = defineService({
      name: 'typed',
      version: 1,
      tables: { tasks: { key: { id: z.string() }, columns: TASKS.columns, counters: ['likes'] } },
      queries: {},
      updates: {
        apart: defineUpdate({
          ...common,
          ordering: 'causal',
          apply: (db: MergedDatabase<{ tasks: typeof TASKS }>, { id }) =>
            db.put('tasks', { id, title: '' }),
        }),
        wrong: {
          ...common,
          ordering: 'causal',
          apply(db, key) {
            // @ts-expect-error: there is no such table
            expect(() => db.remove('task', key)).to.throw();
            // @ts-expect-error: the title is missing
            expect(() => db.put('tasks', key)).to.throw();
            // @ts-expect-error: done is a boolean
            expect(() => db.patch('tasks', key, { done: 1 })).to.throw();
            // @ts-expect-error: title is no counter
            expect(() => db.add('tasks', key, { title: 1 })).to.throw();
            db.add('tasks', key, { likes: 1 });
          },
        },
      },
    });
    const open = await openService(service);
    for (const update of ['apart', 'wrong']) open.update(update, A);
    expect(service.visibleState(open.db)).to.have.nested.property('0.0.likes', 1);
  });
});

describe('the migration of a merged table', () => {
  const HAND_WRITTEN: Changes = {
    tables: {},
    schema: { causal: 'CREATE TABLE old (id PRIMARY KEY) WITHOUT ROWID' },
  };

  async function migrating(changes: Changes, earlier: Changes = {}): Promise<() => OpenService> {
    const { db } = await openService(tasksService(earlier));
    const service = tasksService({ version: 2, migrations: { 2: '' }, ...changes });
    return () => {
      service.bringForward(db);
      return new OpenService(service, db);
    };
  }

  it('gives a hand-written service its first merged table, but converts no table', async () => {
    const open = (await migrating({ ...HAND_WRITTEN, tables: { tasks: TASKS } }, HAND_WRITTEN))();
    open.update('write', { writes: [PUT] });
    expect(rowsOf(open)).to.have.length(1);
    expect(await migrating({ tables: { old: NOTES } }, HAND_WRITTEN)).to.throw(
      'cannot become a merged table',
    );
  });

  it('skips a version whose additions a later version renames or drops', async () => {
    const migrations = { 2: '', 3: 'ALTER TABLE tasks RENAME due TO day; DROP TABLE tags' };
    const open = (
      await migrating({ ...withColumns({ day: z.int().default(3) }), version: 3, migrations })
    )();
    open.update('write', { writes: [PUT] });
    expect(rowsOf(open)).to.have.nested.property('0.day', 3);
  });

  it('refuses to reuse a name, because only writes after the migration would stay', async () => {
    for (const changes of [
      { migrations: { 2: 'ALTER TABLE tasks DROP COLUMN done' } },
      { migrations: { 2: 'DROP TABLE Notes' } },
      {
        ...withColumns({ wasDone: TASKS.columns.done }),
        migrations: { 2: 'ALTER TABLE tasks RENAME done TO wasDone' },
      },
    ]) {
      expect(await migrating(changes)).to.throw('is still in the definition');
    }
  });

  it('skips the version in which a table had both its old and its new counter', async () => {
    const migrations = {
      2: '',
      3: 'ALTER TABLE tasks DROP COLUMN likes; ALTER TABLE tasks RENAME TO cards',
    };
    const tables = { cards: { ...TASKS, counters: ['votes'] }, notes: NOTES };
    const open = (await migrating({ tables, version: 3, migrations }))();
    open.update('write', { writes: [['put', 'cards', A, { title: 'Plan' }]] });
    expect(open.db.all('SELECT votes FROM cards')).to.deep.equal([{ votes: 0 }]);
  });

  it('refuses changes that would lose data or let replicas diverge', async () => {
    const mistakes: Record<string, Changes> = {
      'requires `version: 2`\n': {
        ...withColumns({ due: z.int().optional() }),
        version: 1,
        migrations: {},
      },
      'needs .default(…)': withColumns({ due: z.int() }),
      'needs a constant default': withColumns({
        due: z
          .int()
          .nullable()
          .default(() => Date.now()),
      }),
      'title changes its type, or becomes required': withColumns({ title: z.int() }),
      'firstDefaults: { done: false }': withColumns({ done: z.boolean().default(true) }),
      'DROP COLUMN title': withTasks({ columns: { done: TASKS.columns.done } }),
      'there:  create table notes': { tables: { tasks: TASKS } },
      'the key of tasks cannot change': withTasks({ key: { ...TASKS.key, board: z.string() } }),
      'ALTER TABLE notes COUNT likes': { tables: { tasks: TASKS, notes: TASKS } },
      'may only rename or drop': { migrations: { 2: 'UPDATE "Tasks" SET title = upper(title)' } },
    };
    for (const [message, changes] of Object.entries(mistakes))
      expect(await migrating(changes)).to.throw(message);
  });
});
