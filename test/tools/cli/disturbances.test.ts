/** What the page has done to parts of a local cluster. */

import { expect } from 'chai';
import type { ControlAction } from '../../../src/wire/messages.js';
import { settle } from './fake-parts.js';
import { KILLED, PARTS, startedWorld, World } from './supervisor-world.js';

describe('the supervisor does to a part what somebody who watches wants', () => {
  const wish = async (world: World, action: ControlAction, name = 'rm-1') => {
    const from = world.parts.newest('fe-1');
    from.observer.onMessage({ kind: 'control', id: 7, name, action });
    await settle();
    const answer = from.told.findLast((message) => message.kind === 'controlled');
    expect(answer?.id).to.equal(7);
    return { problem: answer?.problem, ...answer?.disturbed };
  };
  const toldLast = (world: World, name: string) => {
    const told = world.parts.newest(name).told.findLast(({ kind }) => kind === 'disturbance');
    return told?.kind === 'disturbance' ? { gossip: told.gossip, cutOff: told.cutOff } : null;
  };

  it('lets it stand still and go on', async () => {
    const world = await startedWorld();
    const paused = await wish(world, 'pause');
    expect(paused).to.deep.equal({
      ...{ problem: null, held: { 'rm-1': 'pause' }, silent: [], cutOff: [] },
      ...{ processes: ['rm-1', 'fe-1'], starting: [], freeNames: [] },
    });
    expect((await wish(world, 'resume')).held).to.deep.equal({});
    expect(world.parts.newest('rm-1').asked).to.deep.equal(['pause', 'resume']);
  });

  it('stops it, and starts it only when that is wished, too', async () => {
    const world = await startedWorld();
    expect((await wish(world, 'stop')).held).to.deep.equal({ 'rm-1': 'stop' });
    const before = world.starts;
    await world.pass(100_000);
    expect(world.starts).to.equal(before);
    expect((await wish(world, 'start')).held).to.deep.equal({});
    expect(world.starts).to.equal(before + 1);
  });

  it('kills it, which is started again as after any crash', async () => {
    const world = await startedWorld();
    const before = world.starts;
    expect((await wish(world, 'kill')).problem).to.equal(null);
    await world.pass(1000);
    expect(world.starts).to.equal(before + 1);
  });

  it('switches its gossip off, also for its next process, and on', async () => {
    const world = await startedWorld();
    expect((await wish(world, 'gossip-off')).silent).to.deep.equal(['rm-1']);
    expect(toldLast(world, 'rm-1')).to.deep.equal({ gossip: 'off', cutOff: [] });
    expect(toldLast(world, 'fe-1')?.gossip).to.equal('on');
    world.parts.newest('rm-1').end(KILLED);
    await world.pass(1000);
    expect(toldLast(world, 'rm-1')?.gossip).to.equal('off');
    expect((await wish(world, 'gossip-on')).silent).to.deep.equal([]);
    expect(toldLast(world, 'rm-1')?.gossip).to.equal('on');
  });

  it('cuts parts off from those on the other side, and from nobody on theirs', async () => {
    const world = new World();
    const second = {
      name: 'rm-2',
      address: '127.0.0.1:7201',
      role: 'replica' as const,
      flags: () => ({}),
    };
    await world.supervisor.start([...PARTS, second]);
    expect((await wish(world, 'cut-off')).cutOff).to.deep.equal(['rm-1']);
    const others = ['127.0.0.1:7100', '127.0.0.1:7201'];
    expect(toldLast(world, 'rm-1')?.cutOff).to.deep.equal(others);
    expect(toldLast(world, 'rm-2')?.cutOff).to.deep.equal(['127.0.0.1:7200']);
    await wish(world, 'cut-off', 'fe-1');
    expect(toldLast(world, 'rm-1')?.cutOff).to.deep.equal(['127.0.0.1:7201']);
    expect(toldLast(world, 'fe-1')?.cutOff).to.deep.equal(['127.0.0.1:7201']);
    await wish(world, 'connect', 'fe-1');
    expect((await wish(world, 'connect')).cutOff).to.deep.equal([]);
    for (const name of ['rm-1', 'rm-2', 'fe-1']) {
      expect(toldLast(world, name)?.cutOff).to.deep.equal([]);
    }
  });

  it('keeps it down after a crash', async () => {
    const world = await startedWorld();
    const before = world.starts;
    expect((await wish(world, 'crash')).held).to.deep.equal({ 'rm-1': 'stop' });
    await world.pass(100_000);
    expect(world.starts).to.equal(before);
  });

  it('pauses gossip for a stale replica, until it is connected or its client has gone', async () => {
    const world = await startedWorld();
    for (const resume of [() => wish(world, 'connect'), () => world.pass(15_000)]) {
      await wish(world, 'cut-off');
      expect(await wish(world, 'connect-stale')).to.deep.include({ cutOff: [], silent: [] });
      expect(toldLast(world, 'rm-1')).to.deep.equal({ gossip: 'off', cutOff: [] });
      await resume();
      expect(toldLast(world, 'rm-1')).to.deep.equal({ gossip: 'on', cutOff: [] });
    }
  });

  it('says what cannot be done', async () => {
    const world = await startedWorld();
    expect((await wish(world, 'resume')).problem).to.equal('rm-1 is not paused');
    expect((await wish(world, 'start')).problem).to.equal('rm-1 is not stopped');
    expect((await wish(world, 'kill', 'fe-1')).problem).to.equal('there is no replica fe-1');
    expect((await wish(world, 'gossip-off', 'fe-1')).problem).to.contain('no replica fe-1');
    expect((await wish(world, 'cut-off', 'fe-9')).problem).to.equal('there is no process fe-9');
    expect((await wish(world, 'look')).problem).to.equal(null);
  });

  it('wakes one that stands still when all are to end', async () => {
    const world = await startedWorld();
    await wish(world, 'pause');
    await world.supervisor.stop();
    expect(world.parts.newest('rm-1').asked).to.deep.equal(['pause', 'resume', 'terminate']);
  });
});
