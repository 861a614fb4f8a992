/** A service whose updates make any writes that a test asks for. */

import { z } from 'zod';
import type { Random } from '../../../src/base/random.js';
import type { Json, Schemas, ServiceInput } from '../../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import {
  defineTable,
  type TableDefinitions,
} from '../../../src/engine/contract/table-definition.js';

export const NOTES = defineTable({
  key: { id: z.string() },
  columns: { title: z.string(), done: z.boolean().default(false) },
  indexes: [['done']],
});
export const TASKS = defineTable({ ...NOTES, counters: ['likes'] });

export type Write = [
  method: 'put' | 'ensure' | 'patch' | 'add' | 'remove' | 'removeAll',
  table: string,
  key: Row,
  values?: Row,
];
export type Row = Record<string, Json>;
export type Changes = Partial<ServiceInput<Schemas, Schemas, TableDefinitions>>;

/** `translate` lets a later version execute the writes of an earlier one. */
export function tasksService(
  changes: Changes = {},
  translate = (write: Write): Write[] => [write],
): Service {
  const common = { about: '', anonymous: true };
  const args = z.object({ writes: z.array(z.any()) });
  const sql = z.object({ sql: z.string() });
  const apply = (db: object, { writes }: { writes: Write[] }): null => {
    const methods = db as Record<Write[0], (...given: unknown[]) => void>;
    for (const [method, table, key, values] of writes.flatMap(translate)) {
      methods[method](
        table,
        method === 'put' || method === 'ensure' ? { ...key, ...values } : key,
        values,
      );
    }
    return null;
  };
  return defineService({
    name: 'tasks',
    version: 1,
    tables: { tasks: TASKS, notes: NOTES },
    ...(changes as object),
    queries: { select: { ...common, args: sql, run: (db, given) => db.all<Row>(given.sql) } },
    updates: {
      write: { ...common, ordering: 'causal', args, apply },
      writeForced: { ...common, ordering: 'forced', args, apply },
      sql: { ...common, ordering: 'causal', args: sql, apply: (db, given) => db.all(given.sql) },
      sqlForced: {
        ...common,
        ordering: 'forced',
        args: sql,
        apply: (db, given) => db.all<Row>(given.sql),
      },
    },
  });
}

export function randomWrites(random: Random): Write[] {
  return Array.from({ length: 1 + random.below(3) }, () => {
    const table = random.pick(['tasks', 'tasks', 'notes']);
    const key = { id: random.pick(['a', 'a', 'b']) };
    const title = `title ${random.below(100)}`;
    return random.pick<Write>([
      ['put', table, key, { title }],
      ['ensure', table, key, { title }],
      ['ensure', table, key, { title, done: true }],
      ['patch', table, key, { title }],
      ['patch', table, key, { done: random.chance(2, 3) }],
      ['add', 'tasks', key, { likes: random.below(100) - 20 }],
      ['remove', table, key],
    ]);
  });
}

export function randomOrder(random: Random, length: number): number[] {
  const order: number[] = [];
  for (let number = 0; number < length; number++) order.splice(random.below(number + 1), 0, number);
  return order;
}
