/** A build of edition 2 executes recorded writes (rule N5). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService, inputOfService } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { bodyFrom } from '../../../src/wire/digest.js';
import { bodyOf, build, Replica } from '../spare/builds.js';

const row = { id: 1 };
const OFFICE = build({ totals: { key: { id: z.int() }, counters: ['sold'] } });
const branch = () => defineService({ ...inputOfService(OFFICE), edition: 2 });

describe('a call that a branch of edition 2 has logged, and that the office has recorded', () => {
  const recorded = bodyOf(
    OFFICE,
    1,
    ['ensure', 'totals', row],
    ['add', 'totals', row, { sold: 1 }],
  );
  const logged = bodyFrom(recorded, recorded.args);
  for (const [order, first, second, restarts] of [
    ['the call', logged, recorded, false],
    ['the writes', recorded, logged, false],
    ['the writes, and a restart', recorded, logged, true],
  ] as const) {
    it(`counts once after ${order}`, async () => {
      const replica = new Replica(await openSqlDatabase({ edition: 2 }), branch());
      replica.engine.apply(first);
      if (restarts) replica.start(branch());
      replica.engine.apply(second);
      expect([replica.rows, replica.engine.failures]).to.deep.equal([[[{ id: 1, sold: 1 }]], 0]);
      replica.database.close();
    });
  }
});
