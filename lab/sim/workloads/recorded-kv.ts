/** A twin of kv on declared tables. So the checkers of kv judge recorded writes too. */

import { z } from 'zod';
import { STANDARD_LIMITS } from '../../../src/base/service-limits.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import { add, remove, set } from '../../../src/services/kv/causal.js';
import { cas, FORCED_SCHEMA, put, stock, take } from '../../../src/services/kv/forced.js';
import { jsonOf } from '../../../src/services/kv/forms.js';
import { kv } from '../../../src/services/kv/kv.js';
import type { WrittenKey } from '../../../src/wire/history/change.js';

const CAUSAL = { ordering: 'causal', anonymous: true } as const;

/** The query `count` reads a sum as two halves. */
const LOW = 2 ** 32;

export function recordedKv(): Service {
  return defineService({
    name: kv.name,
    limits: STANDARD_LIMITS,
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
