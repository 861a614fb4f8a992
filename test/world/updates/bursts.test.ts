/** Updates that a program does not await, over a slow link (rule A27). */

import { expect } from 'chai';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, inputOfService } from '../../../src/engine/service/define.js';
import { withMarks } from '../../../lab/sim/clients/marks.js';
import { kv } from '../../../src/services/kv/kv.js';
import { inWorlds } from '../world.js';

const ROUND_TRIP_MS = 80;

describe('a burst over a slow link', () => {
  it('takes a few round trips, although one update is invalid and another session writes', () =>
    inWorlds([1], {}, async (world) => {
      const other = await world.client();
      world.network.distanceMs = (from, to) => ([from, to].includes('far') ? ROUND_TRIP_MS / 2 : 0);
      const { client } = world.newClient([], {}, 'far');
      await world.until(client.ready());
      const beganMs = world.scheduler.monotonicMs();
      const ended: (number | string)[] = [];
      const numbers = Array.from({ length: 200 }, (_, number) => number);
      const calls = numbers.map((value) =>
        client.update('set', { key: value === 150 ? null : 'k', value }).then(
          () => ended.push(value),
          ({ code, definite }) => ended.push(`${code} ${definite}`),
        ),
      );
      const writing = async (): Promise<void> => {
        while (ended.length < numbers.length) await other.update('set', { key: 'other', value: 1 });
      };
      await world.until(Promise.all([...calls, writing()]));
      expect(ended).to.deep.equal([
        ...numbers.slice(0, 150),
        'INVALID true',
        ...numbers.slice(151),
      ]);
      expect(world.scheduler.monotonicMs() - beganMs).to.be.below(12 * ROUND_TRIP_MS);
      expect((await world.until(client.query('get', { key: 'k' }))).value).to.equal(199);
    }));

  it('takes a few round trips under a rule, which sees each earlier update', () => {
    const service = defineService({
      ...inputOfService(kv),
      authorize(db, { args: { key } }) {
        const marks = db.all('SELECT 1 FROM causal_marks').length;
        return key === undefined || key === 'other' || key === `${marks}`
          ? undefined
          : refuse('out of order');
      },
    });
    return inWorlds([1], { service: withMarks(service) }, async (world) => {
      const other = await world.client();
      world.network.distanceMs = (from, to) => ([from, to].includes('far') ? ROUND_TRIP_MS / 2 : 0);
      const { client } = world.newClient([], { user: 'ann', timeoutMs: 30_000 }, 'far');
      await world.until(client.ready());
      const beganMs = world.scheduler.monotonicMs();
      const keys = Array.from({ length: 100 }, (_, number) => `${number}`);
      keys.splice(60, 0, 'forbidden');
      const ended: string[] = [];
      const calls = keys.map((key) =>
        client.update('mark', { key, ms: 0 }).then(
          () => ended.push(key),
          ({ code, definite }) => ended.push(`${code} ${definite}`),
        ),
      );
      const writing = async (): Promise<void> => {
        while (ended.length < keys.length) await other.update('set', { key: 'other', value: 1 });
      };
      await world.until(Promise.all([...calls, writing()]));
      expect(ended).to.deep.equal(
        keys.map((key) => (key === 'forbidden' ? 'UNAUTHORIZED true' : key)),
      );
      expect(world.scheduler.monotonicMs() - beganMs).to.be.below(30 * ROUND_TRIP_MS);
    });
  });
});
