/** Updates that share a record (rule A22) keep their own outcomes. */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { between, cut } from '../crowd.js';
import {
  type FinalAnswer,
  type RawFrontend,
  sessionNumber,
  timestampOf,
  valueOf,
} from '../raw-frontend.js';
import { inWorlds, type World } from '../world.js';

const stamp = { physicalMs: 1_700_000_000_000, logical: 0 };

/** The first update of a session, which adds to one counter. */
const add = (session: number, amount: unknown = 10 ** session) => ({
  ...{ session: sessionNumber(session), n: 1, stamp },
  ...{ operation: 'add', args: { key: 'sum', amount }, user: '1' },
});

type Offer = ReturnType<typeof add>;

const send = (
  world: World,
  to: RawFrontend,
  first: Offer,
  ...more: Offer[]
): Promise<FinalAnswer> =>
  world.until(
    to.update(first.operation, first.args, {
      ...first,
      ...(more.length > 0 && { more }),
    }),
  );

async function sums(world: World): Promise<unknown[]> {
  await world.until(world.pause(3000));
  const found = [];
  for (const { name } of world.replicas) {
    const frontend = await world.rawFrontend(name);
    found.push(valueOf(await world.until(frontend.query('count', { key: 'sum' }))));
  }
  return found;
}

describe('a group of updates in a cluster (A22)', function () {
  this.timeout(60_000);

  it('executes an update once, although its retries arrive in other groups', () =>
    inWorlds([1], {}, async (world) => {
      const [one, two] = [await world.rawFrontend('rm-1'), await world.rawFrontend('rm-2')];
      cut(world, between(['rm-2'], ['rm-1', 'rm-3']), null);
      const first = timestampOf(await send(world, one, add(0), add(1)));
      await send(world, two, add(1), add(2));
      const retried = await send(world, one, add(3), add(0));
      expect(retried).to.not.have.property('except');
      expect(first.leq(timestampOf(retried))).to.equal(true);
      world.network.mendAll();
      expect(await sums(world)).to.deep.equal([1111, 1111, 1111]);
      await world.crash('rm-3');
      await world.until(world.startReplica('rm-3'));
      expect(await sums(world)).to.deep.equal([1111, 1111, 1111]);
    }));

  it('excepts an invalid update, a repeated number and another body, and executes the rest', () =>
    inWorlds([1], {}, async (world) => {
      const frontend = await world.rawFrontend('rm-1');
      await send(world, frontend, add(0));
      const answer = await send(
        world,
        frontend,
        add(4, 'ten'),
        add(1),
        add(1, 7),
        add(0, 7),
        add(2),
      );
      expect(answer).to.have.deep.property('except', [0, 2, 3]);
      expect(await sums(world)).to.deep.equal([111, 111, 111]);
    }));

  it('executes both bodies of one id everywhere, if they arrive in groups at two replicas (A6)', () =>
    inWorlds([1], {}, async (world) => {
      const [one, two] = [await world.rawFrontend('rm-1'), await world.rawFrontend('rm-2')];
      await Promise.all([send(world, one, add(0), add(1)), send(world, two, add(1, 20), add(0))]);
      expect(await sums(world)).to.deep.equal([31, 31, 31]);
    }));

  it('takes one record at each replica of the pair, and counts its updates towards the limit of the log', () =>
    inWorlds([1], {}, async (world) => {
      const client = await world.client([], { pipeline: true });
      const calls = Array.from({ length: LIMITS.groupUpdates }, () =>
        client.update('add', { key: 'sum', amount: 1 }),
      );
      const results = await world.until(Promise.all(calls));
      expect(await sums(world)).to.deep.equal([256, 256, 256]);
      expect(new Set(results.map(({ timestamp }) => JSON.stringify(timestamp))).size).to.equal(1);
      expect(world.replica('rm-1').driver?.report(false)).to.include({ logRecords: 512 });
    }));
});
