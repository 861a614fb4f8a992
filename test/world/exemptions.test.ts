/** The simulator exempts only the updates that a fault has really taken. */

import { expect } from 'chai';
import { unreturned, withLosses } from '../../lab/sim/checks/losses.js';
import type { MemberId } from '../../src/base/ids.js';
import { kv } from '../../src/services/kv/kv.js';
import { between, type Caller, Crowd, cut, ended } from './crowd.js';
import { World } from './world.js';

describe('the exemptions of the simulator', function () {
  this.timeout(60_000);
  let world: World;
  let crowd: Crowd;
  let caller: Caller;

  async function write(copies: number): Promise<void> {
    const outcome = await world.until(caller.update('set', { key: 'k', value: 1 }));
    expect(ended(outcome, 'updated').copies).to.equal(copies);
    await world.run(2000);
  }

  /** Writes twice through fe-1, which reaches only `site`. Gossip spreads the first update, but not the second. */
  async function writeAt(replicas: number, site: readonly string[]): Promise<void> {
    world = new World({ seed: 1, service: kv, replicas, frontends: 2 });
    await world.start();
    crowd = new Crowd(world, 1);
    caller = await crowd.caller(['fe-1']);
    const others = world.replicas.map(({ name }) => name).filter((name) => !site.includes(name));
    cut(world, between(['fe-1'], others), 0);
    await write(site.length);
    cut(world, between(site, others), 0);
    await write(site.length);
  }

  async function retire(names: readonly string[], force = false): Promise<void> {
    const operator = await world.client(['fe-2']);
    await world.run(8000);
    for (const name of names) await world.until(operator.retire(name, { force }));
  }

  function losses(...lostDisks: MemberId[]): unknown[] {
    const history = crowd.recorder.history({ finalHashes: {} });
    return withLosses(history, world, new Set(lostDisks)).operations.map((each) => each.mayBeLost);
  }

  afterEach(() => world.close());

  it('cover the update that only an unreachable replica held, until it returns', async () => {
    await writeAt(3, ['rm-3']);
    const id = world.replica('rm-3').memberId ?? expect.fail('rm-3 has no identity');
    await retire(['rm-3']);
    expect(losses()).to.deep.equal([undefined, 'retired unreachable']);
    expect(losses(id)).to.deep.equal([undefined, 'lost disk']);
    expect(unreturned(world, new Set())).to.have.length(1);
    world.network.mendAll();
    await world.run(10_000);
    expect(unreturned(world, new Set())).to.deep.equal([]);
  });

  it('cover nothing of a replica that answers while it is retired', async () => {
    await writeAt(3, ['rm-3']);
    const id = world.replica('rm-3').memberId ?? expect.fail('rm-3 has no identity');
    world.network.mendAll();
    await retire(['rm-3']);
    expect(world.leftUnheard(id)).to.equal(false);
  });

  it('cover the update that only the replicas declared lost held', async () => {
    await writeAt(5, ['rm-4', 'rm-5']);
    world.acceptLoss(world.replicas.slice(3));
    await retire(['rm-4', 'rm-5'], true);
    expect([world.updatesDeclaredLost, world.brokenRules()]).to.deep.equal([1, []]);
  });
});
