/**
 * Adds rooms to a service, whose rows devices may hold. Each update also leaves a deed in its room, so an answer lists
 * the updates that must have made its items. The next version gives items a shade.
 */

import { z } from 'zod';
import { type Refusal, refuse } from '../../../src/base/refusal.js';
import {
  type ApplyContext,
  type Attempt,
  defineQuery,
} from '../../../src/engine/contract/contract.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { WrittenKey } from '../../../src/wire/history/change.js';
import { NO_BOARD, notePayment } from '../workloads/boards-service.js';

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

/** Removes an item from one room, and puts the item into another. */
const MOVE = ACT.omit({ method: true }).extend({ to: z.string() });
export type Move = z.output<typeof MOVE>;

export const PLAIN_SHADE = 'plain';

export type Deed = Pick<Act, 'tag' | 'item'> & {
  readonly method: Act['method'] | 'paint';
  readonly id: string;
  readonly stamp: string;
  readonly runs: number;
};
export type Item = {
  readonly item: string;
  readonly tag: string;
  readonly likes: number;
  readonly shade?: string;
};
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

const shadedItems = {
  ...tables.items,
  columns: { shade: text.default(PLAIN_SHADE), ...tables.items.columns },
  indexes: [['shade']],
} as const;

/** The next version's scope also lists a new table. */
const nextTables = { ...tables, items: shadedItems, paints: { key: { room: text, tag: text } } };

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
  else if (method === 'add') db.add('items', key, { likes: 1 }, { ifMissing: 'skip' });
  else if (method === 'remove') db.remove('items', key);
  else if (method === 'removeAll') db.removeAll('items', { room });
  return null;
}

function move(db: Database, { to, ...rest }: Move, context: ApplyContext): void {
  act(db, { ...rest, method: 'remove' }, context);
  act(db, { ...rest, room: to, method: 'put' }, context);
}

function paint(given: Database, { room, tag, item }: Act, { id, stamp }: ApplyContext): void {
  const db = given as MergedDatabase<typeof nextTables>;
  db.ensure('deeds', { room, tag, method: 'paint', item, id, stamp });
  db.add('deeds', { room, tag }, { runs: 1 });
  db.patch('items', { room, item }, { shade: tag });
  db.put('paints', { room, tag });
}

/** Returns the keys that the change feed must list for an update of a room. */
export function keysInRooms(operation: string, args: object): WrittenKey[] {
  const { room, tag, method, item } = args as Act;
  if (operation === 'ban') return [{ table: 'bans', key: { room } }];
  const inRoom = (each: string): WrittenKey[] => keysInRooms('act', { room: each, tag, item });
  if (operation === 'moveItem') return [room, (args as Move).to].flatMap(inRoom);
  if (operation === 'paint') return [...inRoom(room), { table: 'paints', key: { room, tag } }];
  if (operation !== 'act' && operation !== 'forcedAct') return [];
  const deed = { table: 'deeds', key: { room, tag } };
  if (method === 'none') return [deed];
  return [deed, { table: 'items', key: method === 'removeAll' ? { room } : { room, item } }];
}

const forcedAct: typeof act = (db, args, context) => {
  notePayment(db, NO_BOARD, args.tag, context);
  return act(db, args, context);
};

/** `hasShades` needs the next version's tables. */
export const roomIn = (db: Database, room: string, hasShades: boolean): Room => ({
  items: db.all(
    `SELECT item, tag, likes${hasShades ? ', shade' : ''} FROM items WHERE room = ? ORDER BY item`,
    [room],
  ),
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

export function withRooms(plain: Service, isNext = false): Service {
  const base = inputOfService(plain);
  const about = 'Writes an item of a room';
  const args = z.object({ room: text });
  return defineService({
    ...base,
    tables: { ...base.tables, ...(isNext ? nextTables : tables) },
    scopes: {
      roomRows: {
        ...{ by: ['room'], tables: ['items', 'deeds', ...(isNext ? ['paints'] : [])], queries: [] },
        allow: (_db, { room }, { user }) => user !== HOLDER || room !== SECRET_ROOM,
      },
    },
    queries: {
      ...base.queries,
      rooms: defineQuery({
        about: 'Some rooms',
        args: z.object({ rooms: z.array(text) }),
        needs: ({ rooms }) => rooms.map((room) => ({ roomRows: { room } })),
        run: (db, { rooms }) => rooms.map((room) => roomIn(db, room, isNext)),
      }),
    },
    updates: {
      ...base.updates,
      act: { about, ordering: 'causal', args: ACT, apply: act },
      forcedAct: { about, ordering: 'forced', args: ACT, apply: forcedAct },
      moveItem: { about, ordering: 'causal', args: MOVE, apply: move },
      ...(isNext && { paint: { about, ordering: 'causal', args: ACT, apply: paint } as const }),
      ban: {
        about: "Ends the holder's right to a room",
        ordering: 'causal',
        args,
        apply: (db, ban) => db.put('bans', ban),
      },
    },
  });
}
