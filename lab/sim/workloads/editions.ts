/** The built-in services ship in edition 1, for their released data. The simulator also runs them in later editions. */

import { z } from 'zod';
import { STANDARD_LIMITS } from '../../../src/base/service-limits.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import { add, remove, set } from '../../../src/services/kv/causal.js';
import { cas, FORCED_SCHEMA, put, stock, take } from '../../../src/services/kv/forced.js';
import { jsonOf } from '../../../src/services/kv/forms.js';
import { kv } from '../../../src/services/kv/kv.js';
import type { WrittenKey } from '../../../src/wire/history/change.js';

export const inEdition2 = (service: Service): Service =>
  defineService({ ...inputOfService(service), edition: 2 });

/** Returns a service of edition 3 whose causal updates keep their SQL. Only its forced updates are recorded. */
export function withLoggedCalls(service: Service): Service {
  const base = inputOfService(service);
  const updates = Object.entries(base.updates).map(
    ([name, update]) =>
      [name, update.ordering === 'causal' ? { ...update, logs: 'call' as const } : update] as const,
  );
  return defineService({ ...base, edition: 3, updates: Object.fromEntries(updates) });
}

const CAUSAL = { ordering: 'causal', anonymous: true } as const;

/** The query `count` reads a sum as two halves. */
const LOW = 2 ** 32;

/** Returns kv in edition 3, with its queries on merged tables. So the checkers of kv judge recorded writes. */
export function recordedKv(): Service {
  return defineService({
    name: kv.name,
    limits: STANDARD_LIMITS,
    edition: 3,
    schema: { forced: FORCED_SCHEMA },
    tables: {
      entries: { key: { key: z.string() }, columns: { value: z.string() } },
      counters: { key: { key: z.string() }, counters: ['high', 'low'] },
    },
    queries: inputOfService(kv).queries,
    updates: {
      ...{ put, cas, stock, take },
      set: {
        ...CAUSAL,
        args: set.args,
        apply: (db, { key, value }) => db.put('entries', { key, value: jsonOf(value) }),
      },
      delete: {
        ...CAUSAL,
        args: remove.args,
        apply: (db, { key }) => db.remove('entries', { key }),
      },
      add: {
        ...CAUSAL,
        args: add.args,
        apply(db, { key, amount }) {
          db.ensure('counters', { key });
          db.add('counters', { key }, { high: Math.trunc(amount / LOW), low: amount % LOW });
        },
      },
    },
  });
}

/** Returns the keys that the change feed must list for an update of `recordedKv`. */
export function keysInKv(operation: string, key: string): WrittenKey[] {
  if (operation === 'add') return [{ table: 'counters', key: { key } }];
  return operation === 'set' || operation === 'delete' ? [{ table: 'entries', key: { key } }] : [];
}
