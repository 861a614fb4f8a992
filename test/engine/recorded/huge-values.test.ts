/** A result or a write that is far too long is refused before it is encoded (rule A25). */

import { expect } from 'chai';
import { z } from 'zod';
import { expectResult } from '../../../src/engine/contract/returned-values.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { type Apply, OneReplica, serviceOf } from '../references/one-replica.js';

/** As JSON, each of these would exceed the longest string of V8. */
const ESCAPED = '\u0001'.repeat(100_000_000);
const PIECE = 'x'.repeat(400_000);
const MANY = Array.from({ length: 2000 }, (_, id) => id);

const APPLIES: Record<string, Apply> = {
  'one value': (db) => db.put('notes', { id: 1, text: ESCAPED }),
  'a repeated value': (db) => {
    for (const id of MANY) db.put('notes', { id, text: PIECE });
  },
};

describe('a huge value', () => {
  const service = serviceOf({ notes: { key: { id: z.int() }, columns: { text: z.string() } } });

  for (const [name, apply] of Object.entries(APPLIES))
    it(`refuses an update that writes ${name}`, async () => {
      const replica = new OneReplica(await openSqlDatabase(), service);
      expect(() => replica.causal(apply)).to.throw('writes far more than the 440 KiB');
      expect(JSON.stringify(replica.forced(apply))).to.contain('writes far more than the 440 KiB');
      replica.db.close();
    });

  it('is no result', () => {
    for (const result of [ESCAPED, MANY.map(() => PIECE)])
      expect(() => expectResult('shop', 'sell', result)).to.throw('far more than 262144');
  });
});
