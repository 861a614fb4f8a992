/** A branch with a credential gets only records that two members hold (rule M4). */

import { expect } from 'chai';
import { BranchScene, VISIT } from './branch-scene.js';
import { between, cut } from '../crowd.js';

describe('the relay of a branch with a credential', () => {
  let scene: BranchScene;

  beforeEach(async () => {
    scene = new BranchScene({ hasKey: true });
    await scene.world.start();
    await scene.world.run(5000);
  });

  afterEach(() => scene.world.close());

  const awaitVisits = async (site: string, count: number, withinMs: number): Promise<void> => {
    const untilMs = scene.world.scheduler.monotonicMs() + withinMs;
    while ((await scene.visitsAt(site)) !== count) {
      expect(scene.world.scheduler.monotonicMs(), `${count} visits at ${site}`).to.be.below(
        untilMs,
      );
      await scene.world.run(100);
    }
  };

  it('dies with a record that no other member holds, and the later updates of the branch reach the office', async () => {
    const { world } = scene;
    const [till, otherTill] = [await scene.clientAt('br-1'), await scene.clientAt('br-2')];
    cut(world, between(['rm-1'], ['rm-2', 'rm-3']), null);
    await scene.cutOff('br-2', ['rm-2', 'rm-3']);
    await scene.visit(otherTill);
    await world.run(300);
    expect(scene.originsAt('rm-1').join()).to.include('br-2');
    await world.until(world.replica('br-2').shutDown());
    await world.until(world.replica('rm-1').crash());

    await world.until(till.query('count', { key: VISIT.key }, { consistency: 'causal' }));
    await scene.visit(till);
    await awaitVisits('rm-2', 1, 10_000);
    await scene.expectVisits(2);
  });

  it('passes a record on within a second', async () => {
    await scene.visit(await scene.clientAt('br-2'));
    await awaitVisits('br-1', 1, 1000);
  });

  it('passes records on if it is the last member', async () => {
    for (const name of ['rm-2', 'rm-3']) await scene.world.until(scene.world.replica(name).crash());
    const till = await scene.clientAt('br-2');
    await scene.visit(till);
    await awaitVisits('br-1', 1, 15_000);
    await scene.visit(till);
    await awaitVisits('br-1', 2, 500);
  });
});
