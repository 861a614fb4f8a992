/** Aborts unfinished recoveries (rule F1), after which no replica may stay paused. */

import { expect } from 'chai';
import type { Name } from '../../src/base/ids.js';
import { FRONTEND_LINK } from '../../lab/cores/network.js';
import { FoundedCluster } from '../../lab/cores/founded-cluster.js';

const ALL = ['rm-1', 'rm-2', 'rm-3', 'rm-4', 'rm-5'];
const LOST = ['rm-3', 'rm-4', 'rm-5'];

describe('aborting a recovery', () => {
  let cluster: FoundedCluster;

  /** Only `rm-1` and `rm-2` of five members survive, and their disks are slow. */
  beforeEach(() => {
    cluster = new FoundedCluster({ diskMs: () => 40 });
    cluster.found('rm-1');
    for (const [index, name] of ALL.entries()) {
      if (index > 0) cluster.join(name);
      cluster.settleAt(...ALL.slice(0, index + 1));
    }
    for (const name of LOST) cluster.crash(name);
    cluster.run(4000);
  });

  const names = (of: readonly string[]): Name[] => of as Name[];
  function ask(at: string, plan: string, requestId: number, abort: boolean): void {
    const lists = { survivors: names(['rm-1', 'rm-2']), lost: names(abort ? [] : LOST) };
    const message = { kind: 'recover', requestId, plan, abort, ...lists } as const;
    cluster.step(cluster.node(at), { kind: 'message', link: FRONTEND_LINK, message });
  }
  const halted = (): string[] => cluster.running.map(({ state }) => state?.forced.log.halted ?? '');
  const bothStandStill = (plan: string): void =>
    cluster.until('both survivors are paused', () => halted().every((each) => each === plan), 100);

  /** Restarts the lost replicas, and expects the whole cluster to serve. */
  function goesOn(): void {
    for (const name of LOST) cluster.start(name);
    cluster.until('a primary', () => cluster.primary !== null);
    cluster.answer(cluster.ask('rm-2', { operation: 'put' }), 'forced-answered');
    cluster.until('all members are in sync', () =>
      ALL.every((name) => cluster.core(name).toldEpoch === cluster.epoch),
    );
    expect(cluster.ends).to.deep.equal([]);
  }

  it('resumes a survivor that was disconnected at the time', () => {
    ask('rm-1', 'plan', 900, false);
    bothStandStill('plan');
    cluster.links.sever('rm-1', 'rm-2');
    cluster.run(32_000);
    expect(cluster.answer(900, 'declined').code).to.equal('UNAVAILABLE');
    expect(halted()).to.deep.equal(['', 'plan']);
    cluster.links.heal();
    cluster.run(1000);
    expect(halted()).to.deep.equal(['', '']);
    goesOn();
  });

  for (const at of ['rm-1', 'rm-2']) {
    it(`works at ${at} if the coordinator has forgotten the plan`, () => {
      ask('rm-1', 'plan', 900, false);
      cluster.until('rm-2 is paused', () => halted()[1] === 'plan', 100);
      // The crash loses the unsynced writes of rm-1.
      cluster.crash('rm-1');
      cluster.start('rm-1');
      cluster.run(60_000);
      expect(halted()).to.deep.equal(['', 'plan']);
      ask(at, 'plan', 901, true);
      const { message } = cluster.answer(901, 'members-changed');
      expect(message).to.equal(
        at === 'rm-2'
          ? 'rm-2 and the replicas it reaches are no longer paused for plan'
          : 'rm-1 is not paused for plan; rm-2 may be, and will resume',
      );
      cluster.run(1000);
      expect(halted()).to.deep.equal(['', '']);
      goesOn();
    });
  }

  it('works at the other survivor if the coordinator has restarted while paused', () => {
    ask('rm-1', 'plan', 900, false);
    bothStandStill('plan');
    cluster.crash('rm-1', (unwritten) => unwritten);
    cluster.start('rm-1');
    cluster.run(60_000);
    expect(halted()).to.deep.equal(['plan', 'plan']);
    ask('rm-2', 'plan', 901, true);
    cluster.run(1000);
    expect(halted()).to.deep.equal(['', '']);
    goesOn();
  });

  it('fails the original request, and the same plan cannot start again', () => {
    ask('rm-1', 'plan', 900, false);
    bothStandStill('plan');
    ask('rm-2', 'plan', 901, true);
    cluster.run(1000);
    expect(cluster.answer(900, 'declined').message).to.match(/plan was ended meanwhile/);
    expect(halted()).to.deep.equal(['', '']);
    ask('rm-1', 'plan', 902, false);
    expect(cluster.answer(902, 'declined')).to.include({ code: 'INVALID' });
    ask('rm-1', 'other', 903, false);
    cluster.answer(903, 'members-changed');
  });

  it('fails if no replica is paused for the plan', () => {
    ask('rm-1', 'unknown', 900, true);
    expect(cluster.answer(900, 'declined')).to.include({
      code: 'INVALID',
      message: 'no replica that rm-1 reaches is paused for unknown',
    });
  });
});
