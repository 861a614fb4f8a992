/** The wrong writes that the compiler rejects, and the right ones that it keeps accepting. The compiler checks this file. */

import { expect } from 'chai';
import { z } from 'zod';
import type { FileReference } from '../../../src/base/file-reference.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import type { NoTables } from '../../../src/engine/contract/contract.js';
import { defineService } from '../../../src/engine/service/define.js';
import { addFile } from '../../../src/files/of-store.js';
import type { Operations, OperationsOf, Store } from '../../../src/offline/api.js';
import { createHooks } from '../../../src/react.js';

const id = z.string();
const tables = {
  lists: { key: { list: id } },
  labels: { key: { label: id } },
  tasks: {
    key: { list: id, id },
    columns: { remark: id.default(''), label: id.optional() },
    counters: ['likes'],
    references: [
      { columns: ['list'], table: 'lists', onRemove: 'cascade' },
      { columns: ['label'], table: 'labels', onRemove: 'refuse' },
    ],
  },
} as const;

type Db = MergedDatabase<typeof tables>;
type Key = { list: string; id: string };

function saveAny<Row extends Key>(db: Db, row: Row): void {
  db.put('tasks', row);
  db.remove('tasks', row);
}

const service = defineService({
  ...{ name: 'lists', tables },
  scopes: { ofList: { by: ['list'], tables: ['tasks'], queries: [], allow: () => true } },
  queries: {},
  updates: {
    wrong: {
      ordering: 'causal',
      args: z.object({ list: id, id, note: id }),
      apply(db, args) {
        const { note, ...key } = args;
        // @ts-expect-error -- note is no column
        db.put('tasks', args);
        // @ts-expect-error -- nor in a spread
        db.ensure('tasks', { ...args, label: note });
        // @ts-expect-error -- nor a part of the key
        db.remove('tasks', args);
        // @ts-expect-error -- nor in the key of a patch
        db.patch('tasks', args, { remark: note });
        const changes = { remark: note, note };
        // @ts-expect-error -- nor among its changes
        db.patch('tasks', key, changes);
        // @ts-expect-error -- only a whole row has counters
        db.put('tasks', { ...key, likes: 1 });
        // @ts-expect-error -- a removal of a label must read the tasks
        db.remove('labels', { label: note });
      },
    },
    right: {
      ordering: 'causal',
      args: z.object({ list: id, id, note: id.optional() }),
      apply(db, args) {
        db.put('tasks', args);
        const changes: Partial<Key & { remark: string }> = { remark: '' };
        db.patch('tasks', args, changes);
        db.patch('tasks', args, { label: null });
        db.put('tasks', args.note ? { ...args, remark: '' } : { ...args, label: '' });
        const open: Key & Record<string, unknown> = args;
        db.put<'tasks'>('tasks', open);
        db.remove('lists', { list: args.list });
        saveAny(db, args);
        db[args.note ? 'put' : 'ensure']('tasks', args);
        const anyChanges: Record<string, unknown> = {};
        db.patch('tasks', args, anyChanges);
      },
    },
    forced: {
      ordering: 'forced',
      args: z.object({ label: id }),
      apply(db, key) {
        db.remove('labels', key);
        db.put('tasks', { list: '', id: '', remark: '', label: null, likes: 1 });
      },
    },
  },
});

const misspelt = () => [
  defineService({
    ...{ name: 'a', queries: {}, updates: {} },
    tables: {
      // @ts-expect-error -- there is no table list
      tasks: { key: { id }, references: [{ columns: ['id'], table: 'list', onRemove: 'refuse' }] },
    },
  }),
  defineService({
    ...{ name: 'a', queries: {}, updates: {} },
    tables: {
      // @ts-expect-error -- there is no column up
      tasks: { key: { id }, references: [{ columns: ['up'], table: 'tasks', onRemove: 'refuse' }] },
    },
  }),
];

/** A program may declare its tables on a condition. */
const conditional = (tables: NoTables | { tasks: { key: { id: typeof id } } }) =>
  defineService({ name: 'a', tables, queries: {}, updates: {} });

function scopeNames<Known extends Operations>(
  store: Store<OperationsOf<typeof service>>,
  any: Store<Known>,
  file: FileReference,
  name: string,
) {
  const [blob, key] = [new Blob([]), { list: 'a' }];
  const { useFile } = createHooks(async () => store);
  return [
    [
      addFile(store, blob, 'ofList', key),
      addFile(store, blob, name, key),
      addFile(any, blob, 'other', key),
    ],
    // @ts-expect-error -- there is no such scope
    addFile(store, blob, 'ofLists', key),
    [
      useFile(file, 'ofList', key),
      useFile(file, name, key),
      createHooks(async () => any).useFile(file, 'other', key),
    ],
    // @ts-expect-error -- there is no such scope
    useFile(file, 'ofLists', key),
  ];
}

describe('the types of writes', () => {
  it('reject names that a service rejects at run time too', () => {
    expect(misspelt).to.throw('refers to "list"');
    expect(scopeNames).to.have.length(4);
    expect(conditional({ tasks: { key: { id } } }).name).to.equal('a');
  });
});

describe("the types of a scope's arguments", () => {
  it('follow from a column or from the argument of a query', () => {
    const week = z.object({ nurse: z.string(), first: z.int() });
    const { scopes } = defineService({
      name: 'visits',
      tables: {
        visits: { key: { id: z.int() }, columns: { nurse: z.string().nullable(), day: z.int() } },
      },
      scopes: {
        week: {
          by: ['nurse', 'first'],
          tables: ['SELECT * FROM visits WHERE nurse = :nurse AND day >= :first'],
          queries: ['round'],
          allow: (_db, { nurse, first }) => nurse.startsWith('a') && first.toFixed() === '1',
        },
      },
      queries: {
        round: { args: week, run: () => null },
        wrong: {
          args: z.object({}),
          // @ts-expect-error -- first is a number
          needs: () => [{ week: { nurse: 'ann', first: '1' } }],
          run: () => null,
        },
      },
      updates: {},
    });
    expect(scopes?.byName.get('week')?.selection.isText).to.deep.equal([true, false]);
  });
});
