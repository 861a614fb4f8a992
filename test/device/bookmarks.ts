/** A bookmark manager whose updates find a row or create one, and Ann's two devices. */

import { z } from 'zod';
import { refuse } from '../../src/base/refusal.js';
import { defineService } from '../../src/engine/service/define.js';
import type { Database } from '../../src/platform/ports/database.js';
import { openCounter } from './counter-service.js';
import { RowScene } from './scene.js';

const [ws, id, text, int] = [z.string(), z.string(), z.string(), z.int()];
const causal = { ordering: 'causal' } as const;
const predicted = { ordering: 'forced', predict: true } as const;
const SAVE = z.object({ ws, url: text, title: text.default('') });

const all = (table: string, order: string) => ({
  args: z.object({ ws }),
  run: (db: Database, args: { ws: string }) =>
    db.all<Record<string, string | number>>(
      `SELECT * FROM ${table} WHERE ws = ? ORDER BY ${order}`,
      [args.ws],
    ),
});

const idOf = (db: Database, args: { ws: string; url: string }, user: string): string | undefined =>
  db.get<{ id: string }>('SELECT id FROM marks WHERE ws = ? AND user = ? AND url = ?', [
    args.ws,
    user,
    args.url,
  ])?.id;

export const BOOKMARKS = defineService({
  name: 'bookmarks',
  tables: {
    marks: {
      key: { ws, user: text, id },
      columns: { url: text, title: text.default(''), tag: text.default('') },
    },
    stars: { key: { ws, user: text, id, star: int } },
    notes: { key: { ws, id }, columns: { about: text } },
    folders: { key: { ws, user: text, name: text }, columns: { colour: text.default('') } },
    boards: { key: { ws, name: text }, columns: { owner: text, colour: text.default('') } },
    receipts: { key: { ws, id }, columns: { number: int, user: text, cents: int.default(5) } },
  },
  scopes: {
    ofWs: {
      by: ['ws'],
      tables: ['marks', 'notes', 'folders', 'boards', 'receipts'],
      queries: ['marks'],
      allow: () => true,
    },
  },
  queries: {
    marks: all('marks', 'url'),
    notes: all('notes', 'about'),
    stars: all('stars', 'id'),
    folders: all('folders', 'name'),
    boards: all('boards', 'name'),
    receipts: all('receipts', 'number'),
  },
  updates: {
    upsert: {
      ...predicted,
      args: z.object({ ws, url: text, title: text.optional(), id: id.optional() }),
      apply: (db, args, context) =>
        db.upsert(
          'marks',
          { ...args, user: context.user, id: args.id ?? context.id },
          { by: ['ws', 'user', 'url'] },
        ).id,
    },
    upsertBy: {
      ...predicted,
      args: z.object({ ws, by: z.array(text) }),
      apply: (db, args, { user, id }) =>
        db.upsert('marks', { ws: args.ws, user, id, url: '' }, { by: args.by as [] }).id,
    },
    upsertCausally: {
      ...causal,
      args: SAVE,
      apply: (db, args, { user, id }) =>
        void db.upsert('marks', { ...args, user, id }, { by: ['url'] }),
    },
    save: {
      ...predicted,
      args: SAVE.extend({ id: id.optional(), isQuiet: z.boolean().optional() }),
      apply(db, { isQuiet, ...args }, { user, id }) {
        const known = idOf(db, args, user);
        if (known === undefined) db.put('marks', { ...args, user, id: args.id ?? id });
        else if (!isQuiet)
          db.patch('marks', { ws: args.ws, user, id: known }, { title: args.title });
      },
    },
    saveOnce: {
      ...predicted,
      args: SAVE.extend({ id }),
      apply: (db, args, { user }) =>
        idOf(db, args, user) === undefined ? db.put('marks', { ...args, user }) : refuse('known'),
    },
    tag: {
      ...causal,
      args: z.object({ ws, ids: z.array(id), tag: text }),
      apply(db, { ws: name, ids, tag }, { user }) {
        for (const each of ids)
          db.patch('marks', { ws: name, user, id: each }, { tag }, { ifMissing: 'skip' });
      },
    },
    remove: {
      ...causal,
      args: z.object({ ws, id }),
      apply: (db, key, { user }) => db.remove('marks', { ...key, user }),
    },
    star: {
      ...causal,
      args: z.object({ ws, id }),
      apply: (db, key, { user }) => db.put('stars', { ...key, user, star: 1 }),
    },
    removeCall: {
      ...causal,
      logs: 'call',
      args: z.object({ ws, id }),
      apply: (db, key, { user }) => db.remove('marks', { ...key, user }),
    },
    removeLink: {
      ...causal,
      args: z.object({ ws, link: text }),
      apply: (db, args, { user }) =>
        db.remove('marks', { ws: args.ws, user, id: args.link.slice(1) }),
    },
    note: {
      ...causal,
      args: z.object({ ws, about: text }),
      apply: (db, row, { id }) => db.put('notes', { ...row, id }),
    },
    setUp: {
      ...predicted,
      args: z.object({ ws, names: z.array(text).default(['inbox', 'archive']) }),
      apply(db, { names, ...key }, { user }) {
        const sql = "SELECT 1 FROM folders WHERE ws = ? AND user = ? AND name = 'inbox'";
        if (db.get(sql, [key.ws, user]) !== undefined) return;
        for (const name of names) db.put('folders', { ...key, user, name });
      },
    },
    paintFolder: {
      ...causal,
      args: z.object({ ws, name: text }),
      apply: (db, key, { user }) => db.patch('folders', { ...key, user }, { colour: 'red' }),
    },
    claim: {
      ...causal,
      args: z.object({ ws, name: text }),
      check: (db, key) =>
        db.get('SELECT 1 FROM boards WHERE ws = ? AND name = ?', [key.ws, key.name])
          ? refuse('taken')
          : undefined,
      apply: (db, key, { user }) => db.put('boards', { ...key, owner: user }),
    },
    paintBoard: {
      ...causal,
      args: z.object({ ws, name: text }),
      apply: (db, key) => db.patch('boards', key, { colour: 'red' }),
    },
    sell: {
      ...predicted,
      args: z.object({ ws, count: int.default(1), isSilent: z.boolean().optional() }),
      apply(db, args, { user, id }) {
        const sql = 'SELECT coalesce(max(number), 0) + 1 AS next FROM receipts WHERE ws = ?';
        const number = db.get<{ next: number }>(sql, [args.ws])?.next ?? 1;
        db.put('receipts', { ws: args.ws, id, number, user });
        return args.isSilent ? null : { number, count: 1 };
      },
    },
    cancel: {
      ordering: 'forced',
      args: z.object({ ws, number: int, isNoted: z.boolean().optional() }),
      apply(db, args, context) {
        const sql = 'SELECT id FROM receipts WHERE ws = ? AND number = ?';
        const receipt = db.get<{ id: string }>(sql, [args.ws, args.number]);
        if (receipt === undefined) return refuse('no such receipt');
        if (args.isNoted)
          return db.put('notes', { ws: args.ws, id: context.id, about: receipt.id });
        return db.patch('receipts', { ws: args.ws, id: receipt.id }, { cents: 0 });
      },
    },
  },
});

type Phone = Awaited<ReturnType<typeof openCounter>>;
type Laptop = (operation: string, args?: object) => Promise<unknown>;

/** The phone has its rows, and is offline. */
export const withPhone =
  (test: (phone: Phone, laptop: Laptop, rows: RowScene) => Promise<void>) => (): Promise<void> =>
    RowScene.playIn({ service: BOOKMARKS }, async (rows) => {
      const client = await rows.scene.client('ann');
      const laptop: Laptop = async (operation, args) =>
        (await client.update(operation, { ws: 'w', ...args })).result;
      await test(await openCounter(rows, ['marks'], { order: 'dependencies' }), laptop, rows);
    });
