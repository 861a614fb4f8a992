/**
 * Adds rooms to a service, whose rows devices may hold. Each update also leaves a deed in its room, so an answer lists
 * the updates that must have made its items.
 */

import { z } from 'zod';
import { type Refusal, refuse } from '../../../src/base/refusal.js';
import type { ApplyContext, Attempt } from '../../../src/engine/contract/contract.js';
import {
  defineService,
  inputOfService,
  type Service,
} from '../../../src/engine/contract/define.js';
import type { MergedDatabase } from '../../../src/engine/merged/definition.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { WrittenKey } from '../../../src/wire/history/change.js';

export const HOLDER = 'holder';
/** The holder may never have the rows of this room. */
export const SECRET_ROOM = 'secret';

export const METHODS = ['put', 'ensure', 'patch', 'add', 'remove', 'removeAll', 'none'] as const;

const ACT = z.object({
  room: z.string(),
  tag: z.string(),
  method: z.enum(METHODS),
  item: z.string(),
  /** Makes the item so large that a download takes several answers. */
  padding: z.int(),
});
export type Act = z.output<typeof ACT>;

export type Deed = Pick<Act, 'tag' | 'method' | 'item'> & {
  readonly id: string;
  readonly stamp: string;
  readonly runs: number;
};
export type Item = { readonly item: string; readonly tag: string; readonly likes: number };
export type Room = { readonly items: Item[]; readonly deeds: Deed[] };

const text = z.string();

const tables = {
  items: {
    key: { room: text, item: text },
    columns: { tag: text, padding: text },
    counters: ['likes'],
    removeBy: [['room']],
  },
  deeds: {
    key: { room: text, tag: text },
    columns: { method: text, item: text, id: text, stamp: text },
    counters: ['runs'],
  },
  bans: { key: { room: text } },
} as const;

function act(given: Database, args: Act, { id, stamp }: ApplyContext): null {
  const db = given as MergedDatabase<typeof tables>;
  const { room, tag, method, item } = args;
  const [key, values] = [
    { room, item },
    { tag, padding: 'x'.repeat(args.padding) },
  ];
  db.ensure('deeds', { room, tag, method, item, id, stamp });
  db.add('deeds', { room, tag }, { runs: 1 });
  if (method === 'put' || method === 'ensure') db[method]('items', { ...key, ...values });
  else if (method === 'patch') db.patch('items', key, values);
  else if (method === 'add') db.add('items', key, { likes: 1 });
  else if (method === 'remove') db.remove('items', key);
  else if (method === 'removeAll') db.removeAll('items', { room });
  return null;
}

/** Returns the keys that the change feed must list for an update of a room. */
export function keysInRooms(operation: string, args: object): WrittenKey[] {
  const { room, tag, method, item } = args as Act;
  if (operation === 'ban') return [{ table: 'bans', key: { room } }];
  if (operation !== 'act' && operation !== 'forcedAct') return [];
  const deed = { table: 'deeds', key: { room, tag } };
  if (method === 'none') return [deed];
  return [deed, { table: 'items', key: method === 'removeAll' ? { room } : { room, item } }];
}

export const roomIn = (db: Database, room: string): Room => ({
  items: db.all('SELECT item, tag, likes FROM items WHERE room = ? ORDER BY item', [room]),
  deeds: db.all(
    'SELECT tag, method, item, id, stamp, runs FROM deeds WHERE room = ? ORDER BY tag',
    [room],
  ),
});

/** The part of the rule that judges the scope. It leaves the secret room to the scope's `allow`. */
export function judgeRoom(db: Database, { user, args }: Attempt<unknown>): Refusal | undefined {
  const isBanned = db.get('SELECT 1 FROM bans WHERE room = ?', [String(args['room'])]);
  return user === HOLDER && isBanned ? refuse('not your room') : undefined;
}

export function withRooms(plain: Service): Service {
  const base = inputOfService(plain);
  const about = 'Writes an item of a room';
  const args = z.object({ room: text });
  return defineService({
    ...base,
    tables: { ...base.tables, ...tables },
    scopes: {
      roomRows: {
        ...{ by: ['room'], tables: ['items', 'deeds'], queries: ['room'] },
        allow: (_db, { room }, { user }) => user !== HOLDER || room !== SECRET_ROOM,
      },
    },
    queries: {
      ...base.queries,
      room: { about: 'A room', args, run: (db, { room }) => roomIn(db, room) },
    },
    updates: {
      ...base.updates,
      act: { about, ordering: 'causal', args: ACT, apply: act },
      forcedAct: { about, ordering: 'forced', args: ACT, apply: act },
      ban: {
        about: "Ends the holder's right to a room",
        ordering: 'causal',
        args,
        apply: (db, ban) => db.put('bans', ban),
      },
    },
  });
}
