/** The types that `defineService` accepts and infers. The compiler checks most of this file. */

import { expect } from 'chai';
import { z } from 'zod';
import type { TableDefinition } from '../../src/engine/contract/table-definition.js';
import { refuse } from '../../src/base/refusal.js';
import {
  type Attempt,
  defineQuery,
  defineUpdate,
  type Json,
  type Query,
  type Schemas,
  type ServiceInput,
  type Update,
} from '../../src/engine/contract/contract.js';
import { defineService, type Service, type TypedService } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { Database } from '../../src/platform/ports/database.js';
import { sameType } from './same-type.js';

interface Issue {
  readonly id: string;
  readonly owner?: string;
  readonly parts: readonly Issue[];
}
interface Dated {
  readonly at: Date;
}

const header = { name: 'own', version: 1, tables: { issues: { key: { id: z.string() } } } };
const [about, args, ordering] = ['A test', z.object({}), 'forced'] as const;
const issuesIn = (db: Database): Issue[] => db.all<Issue>('SELECT id FROM issues');

const service = defineService({
  ...header,
  authorize(_, { call, user }) {
    if (call.operation === 'rename') {
      sameType<typeof call.args, { title: string }>(true);
      return call.args.title.startsWith(user) ? undefined : refuse(`no ${call.kind}`);
    }
    // @ts-expect-error only `rename` has a title
    return call.args.title === undefined ? undefined : refuse('a title');
  },
  queries: {
    list: { about, args, run: (db) => issuesIn(db) },
    one: {
      about,
      args: z.object({ at: z.int() }),
      run: (db, { at }) => issuesIn(db)[at] ?? refuse('none'),
    },
    owner: { about, args, run: (db) => ({ owner: issuesIn(db)[0]?.owner, ok: true }) },
    apart: defineQuery({ about, args, run: (db) => issuesIn(db)[0] ?? refuse('none') }),
  },
  updates: {
    rename: { about, args: z.object({ title: z.string() }), ordering, apply: (db) => issuesIn(db) },
    outside: defineUpdate({ about, args, ordering, apply: (db) => issuesIn(db) }),
    silent: defineUpdate({ about, args, ordering, apply: (db) => void issuesIn(db) }),
    returnless: defineUpdate({
      about,
      args: z.object({ title: z.string() }),
      ordering,
      apply(db, { title }): void {
        db.run('DELETE FROM issues WHERE id = ?', [title]);
      },
    }),
    ignored: { about, args, ordering: 'causal', apply: () => new Date() },
  },
});

type Calls = typeof service extends TypedService<infer Known> ? Known : never;
sameType<Calls['queries']['list']['value'], Issue[]>(true);
sameType<Calls['queries']['one']['value'], Issue>(true);
sameType<Calls['queries']['apart']['value'], Issue>(true);
sameType<Calls['queries']['owner']['value'], { owner: string | undefined; ok: true }>(true);
sameType<Calls['updates']['rename']['result'], Issue[]>(true);

defineService({
  ...header,
  queries: {
    // @ts-expect-error a Date inside an interface
    dated: { about, args, run: (db) => db.all<Dated>('') },
    // @ts-expect-error a Map
    map: { about, args, run: () => ({ byId: new Map<string, string>() }) },
    // @ts-expect-error a promise
    late: { about, args, run: async () => 1 },
    // @ts-expect-error undefined in a list
    gaps: { about, args, run: () => [undefined] },
  },
  updates: {
    // @ts-expect-error an undefined field fails a forced update
    owner: { about, args, ordering, apply: (db) => ({ owner: issuesIn(db)[0]?.owner }) },
  },
});
// @ts-expect-error a Date
defineQuery({ about, args, run: () => ({ at: new Date() }) });
// @ts-expect-error a Date
defineUpdate({ about, args, ordering, apply: () => ({ at: new Date() }) });

defineService({
  ...header,
  tables: { posts: { key: { id: z.string() }, columns: {}, counters: ['likes'] } },
  seed: (db) => db.ensure('posts', { id: 'without columns' }),
  queries: {},
  updates: {},
});

/** These forms compile with 0.2.0. */
const releasedWith = <Value extends Json>(value: Value): Service =>
  defineService({
    ...header,
    authorize(_, attempt) {
      attempt satisfies Attempt;
      switch (attempt.operation) {
        case 'read':
        case 'apart':
        case 'write':
          return attempt.args['id'] === undefined ? undefined : refuse('an id');
        default:
          return refuse(`not for ${attempt.user}`);
      }
    },
    queries: {
      read: { about, args, run: () => ({ value }) },
      apart: defineQuery({ about, args, run: () => value }),
    },
    updates: { write: { about, args, ordering, apply: () => value } },
  });
releasedWith(1);

const renamed = <Queries extends Schemas, Updates extends Schemas>(
  input: ServiceInput<Queries, Updates>,
): Service => defineService<Queries, Updates>({ ...input, name: 'other' });
renamed({ ...header, queries: {}, updates: {} });

const anonymous = <Args extends z.ZodObject, Value extends Json>(
  query: Query<Args, Value>,
  update: Update<Args, z.ZodObject, Value>,
): unknown => [
  defineQuery({ ...query, anonymous: true }),
  defineUpdate({ ...update, anonymous: true }),
];
anonymous({ about, args, run: () => 1 }, { about, args, ordering, apply: () => 1 });

describe('authorize', () => {
  it('gets the operation with its arguments as `call`', async () => {
    const db = await openSqlDatabase();
    expect(service.check(db, 'rename', { title: 'ann 1' }, 'ann', {})).to.equal(undefined);
    expect(() => service.check(db, 'rename', { title: 'bob 1' }, 'ann', {})).to.throw('no update');
    db.close();
  });
});

/** Compiles only if a table of a generic type leaves the other tables writable. */
void (<Table extends TableDefinition>(table: Table) =>
  defineService({
    name: 'generic',
    tables: { table, notes: { key: { id: z.string() } } },
    queries: {},
    updates: {
      note: {
        ordering: 'causal',
        args: z.object({ id: z.string() }),
        apply: (db, row) => db.put('notes', row),
      },
    },
  }));
