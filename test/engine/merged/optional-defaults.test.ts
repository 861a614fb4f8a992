import { expect } from 'chai';
import { z } from 'zod';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { openService } from '../support.js';

const id = z.string();
const columns = { title: z.string(), note: z.string().default('') };

type Db = Record<'put' | 'patch' | 'get' | 'run', (...given: unknown[]) => unknown>;
type Apply = (db: Db, args: Record<string, unknown>) => unknown;

const KEY = { id: 'a' };
const patching: Apply = (db, changes) => db.patch('tasks', KEY, changes);

const updateOf = (args: z.ZodObject, apply: Apply, fields: object = {}): never =>
  ({ ordering: 'causal', anonymous: true, args, apply, ...fields }) as never;

const adding: Apply = (db) => db.put('tasks', { ...KEY, title: 'Tea', note: 'green' });

const todoOf = (args: z.ZodObject, apply: Apply, fields: object = {}): Service =>
  defineService({
    ...{ name: 'todo', queries: {} },
    tables: { tasks: { key: { id }, columns } },
    updates: { add: updateOf(z.object({}), adding), edit: updateOf(args, apply, fields) },
  });

async function noteAfterEdit(service: Service): Promise<unknown> {
  const open = await openService(service);
  open.update('add', {});
  open.update('edit', { title: 'Jam' });
  return open.db.get("SELECT note FROM tasks WHERE title = 'Jam'")?.['note'];
}

describe('an optional argument with a default', () => {
  const partial = z.object(columns).partial();
  const RESETS = 'so a call that omits it resets tasks.note to ""';

  it('is refused if it resets a column', () => {
    expect(() => todoOf(partial, patching)).to.throw(RESETS);
    expect(() => todoOf(z.object({ note: columns.note.optional() }), patching)).to.throw(RESETS);
  });

  it('is refused inside an object, and in a branch of a forced update', () => {
    const nested: Apply = (db, { changes }) => db.patch('tasks', KEY, changes);
    expect(() => todoOf(z.object({ changes: partial }), nested)).to.throw('changes.note of edit');
    const guarded: Apply = (db, { note }) => {
      if (db.get('SELECT 1') && note !== undefined) db.patch('tasks', KEY, { note });
    };
    expect(() => todoOf(partial, guarded, { ordering: 'forced' })).to.throw(RESETS);
  });

  it('keeps the column once the default is removed', async () => {
    const service = todoOf(partial.extend({ note: columns.note.unwrap().optional() }), patching);
    expect(service.warnings).to.deep.equal([]);
    expect(await noteAfterEdit(service)).to.equal('green');
  });

  it('runs if apply writes the column anyway', async () => {
    const putting: Apply = (db, row) => db.put('tasks', { ...KEY, ...row });
    const clearing: Apply = (db, { title, note }) => patching(db, { title, note: note ?? '' });
    for (const apply of [putting, clearing])
      expect(await noteAfterEdit(todoOf(partial, apply))).to.equal('');
  });

  it('is refused in a logged call', () => {
    expect(() => todoOf(partial, patching, { logs: 'call' })).to.throw(RESETS);
  });

  it('is refused if the samples cannot show its effect', () => {
    const inSql: Apply = (db, { note }) =>
      db.run('UPDATE notes SET note = coalesce(?, note)', [note]);
    const rarely: Apply = (db, changes) => changes['title'] === 'Rare' && patching(db, changes);
    for (const apply of [inSql, rarely])
      expect(() => todoOf(partial, apply, { ordering: 'forced' })).to.throw('may reset a column');
  });
});
