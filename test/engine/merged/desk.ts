/** Tables whose rows can be removed by prefix, and their specification: a list that gets all writes in stamp order. */

import { z } from 'zod';
import type { Random } from '../../../src/base/random.js';
import type { Service } from '../../../src/engine/service/define.js';
import { defineTable } from '../../../src/engine/contract/table-definition.js';
import { type Changes, NOTES, type Row, tasksService, type Write } from './tasks.js';

export const PLAIN_COMMENTS = defineTable({
  ...NOTES,
  key: { tenant: z.string(), ticket: z.int(), id: z.string() },
});
export const COMMENTS = defineTable({
  ...PLAIN_COMMENTS,
  removeBy: [[], ['tenant'], ['tenant', 'ticket']],
});
export const VOTES = defineTable({ ...COMMENTS, counters: ['likes'] });

export const deskService = (
  changes: Changes = {},
  translate?: (write: Write) => Write[],
): Service => tasksService({ tables: { votes: VOTES, comments: COMMENTS }, ...changes }, translate);

/** In the order of the table. The JSON of one tenant or ticket begins like that of the next. */
const KEYS = [
  { tenant: 'a', ticket: 1, id: 'x' },
  { tenant: 'a', ticket: 1, id: 'y' },
  { tenant: 'a', ticket: 10, id: 'x' },
  { tenant: 'ab', ticket: 1, id: 'x' },
] as const;

export function randomDeskWrites(random: Random): Write[] {
  return Array.from({ length: 1 + random.below(4) }, () => {
    const table = random.pick(['votes', 'votes', 'comments']);
    const key = random.pick([...KEYS, KEYS[0], KEYS[0]]);
    const { tenant, ticket } = key;
    const title = `title ${random.below(100)}`;
    return random.pick<Write>([
      ['put', table, key, { title }],
      ['ensure', table, key, { title }],
      ['ensure', table, key, { title, done: true }],
      ['patch', table, key, { title }],
      ['patch', table, key, { done: random.chance(2, 3) }],
      ['add', 'votes', key, { likes: random.below(100) - 20 }],
      ['remove', table, key],
      [
        'removeAll',
        table,
        random.pick<Row>([{}, { tenant }, { tenant, ticket }, { tenant, ticket }]),
      ],
    ]);
  });
}

/** Returns the rows of `votes` and of `comments`. */
export const specifiedDesk = (writes: readonly Write[]): Row[][] =>
  ['votes', 'comments'].map((table) =>
    KEYS.flatMap((key) => {
      const own = writes.filter(
        ([, name, prefix]) =>
          name === table &&
          Object.entries(prefix).every(([column, value]) => (key as Row)[column] === value),
      );
      const row = own.reduce(rowAfter, undefined);
      return row === undefined ? [] : [{ ...row, done: Number(row.done) }];
    }),
  );

function rowAfter(row: Row | undefined, [method, table, key, values]: Write): Row | undefined {
  const counters = table === 'votes' ? { likes: row?.likes ?? 0 } : {};
  if (method === 'remove' || method === 'removeAll') return undefined;
  if (method === 'put' || (method === 'ensure' && row === undefined))
    return { ...key, done: false, ...values, ...counters };
  if (row === undefined || method === 'ensure') return row;
  if (method === 'patch') return { ...row, ...values };
  return { ...row, likes: Number(row.likes) + Number(values?.likes) };
}
