/** Crashes at exact moments of an election or a commit, which random faults hit once in a thousand runs. */

import { expect } from 'chai';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import type { Message } from '../../../src/wire/messages.js';
import { type Caller, ended } from '../crowd.js';
import { FAILOVER_MS, type ForcedScene, inScenes, ofKind } from './forced-scene.js';

/** The seed decides whether a crash loses the write in progress. */
const SEEDS = [1, 2, 3];

/** This disk has written nothing by the time that the other replicas answer. */
const SLOW_DISK = { leastMs: 60, spreadMs: 1 };

/** The round trip of a vote. */
const VOTE_MS = 30;

const STOCK = 100;

const take = (caller: Caller, timeoutMs = 20_000) =>
  caller.update('take', { key: 'units', amount: 1 }, { timeoutMs });

const isVote = (messages: readonly Message[]): boolean =>
  ofKind(messages, 'vote-answered').some(({ to, granted }) => to === 'vote' && granted);

interface Stage {
  readonly scene: ForcedScene;
  readonly primary: ReplicaHost;
  readonly backups: readonly [ReplicaHost, ReplicaHost, ...ReplicaHost[]];
  /** Takes a unit in a new session, and returns the result. */
  readonly takeOne: () => Promise<unknown>;
}

/** Runs `test` on a stock of units. The history must then show each acknowledged `take` exactly once. */
const onStages = (test: (stage: Stage) => Promise<void>, init = {}): Promise<void> =>
  inScenes(SEEDS, { replicas: 3, ...init }, async (scene) => {
    const { world, primary } = scene;
    const stocking = (await scene.caller()).update('stock', { key: 'units', amount: STOCK });
    ended(await world.until(stocking), 'updated');
    await world.run(1000);
    const takeOne = async (): Promise<unknown> =>
      ended(await world.until(take(await scene.caller())), 'updated').result;
    const backups = scene.without(primary) as [ReplicaHost, ReplicaHost];
    await test({ scene, primary, backups, takeOne });
    await scene.expectPromisesKept((reader) =>
      reader.query('left', { key: 'units' }, { consistency: 'fresh' }),
    );
  });

/** Cuts the primary off, and lets it order more entries than the next view will have. */
async function isolateWithEntries({ scene, primary, backups }: Stage): Promise<void> {
  const callers: Caller[] = [];
  for (let n = 0; n < 6; n++) callers.push(await scene.caller());
  scene.cut([primary], backups);
  await scene.world.until(Promise.all(callers.map((caller) => take(caller, 1000))));
}

const waitForSuccessor = ({ scene, backups }: Stage): Promise<void> =>
  scene.waitFor('a successor', FAILOVER_MS, () =>
    backups.some((host) => scene.primaries.includes(host)),
  );

/** Kills the backup that grants the first vote, as that vote reaches the candidate. */
function killFirstVoter({ scene, backups }: Stage, onVote?: (candidate: ReplicaHost) => void) {
  const killed: ReplicaHost[] = [];
  scene.onReceive = (name, messages) => {
    if (!isVote(messages) || killed.length > 0) return true;
    killed.push(...backups.filter((host) => host.name !== name));
    onVote?.(scene.world.replica(name));
    for (const voter of killed) scene.crashSoon(voter);
    return true;
  };
  return killed;
}

describe('the forced log survives a crash', function () {
  this.timeout(60_000);

  it('of a voter right after its vote', () =>
    onStages(async (stage) => {
      const { scene, primary, backups, takeOne } = stage;
      for (const host of backups) host.diskSpeed = SLOW_DISK;
      // The new primary must learn nothing of what its peers do afterwards.
      killFirstVoter(stage, (candidate) => scene.cut([candidate], scene.without(candidate)));
      primary.freeze();
      await waitForSuccessor(stage);
      for (const host of backups) host.setNormalSpeed();
      await scene.bringUp(...backups);
      primary.thaw();
      await takeOne();
    }));

  it('of a backup between a view and its log', () =>
    onStages(async (stage) => {
      const { scene, primary, backups, takeOne } = stage;
      await isolateWithEntries(stage);
      // Without its only voter, the successor needs the first primary.
      const killed = killFirstVoter(stage);
      await waitForSuccessor(stage);
      primary.diskSpeed = SLOW_DISK;
      scene.mend([primary], backups);
      await takeOne();
      for (const host of [primary, scene.primary]) await host.crash();
      primary.setNormalSpeed();
      await scene.bringUp(primary, ...killed);
      await takeOne();
    }));

  for (const when of ['while the primary writes', 'while the backup writes']) {
    it(`after an answer, ${when}`, () =>
      onStages(async ({ scene, primary, backups: [backup, absent], takeOne }) => {
        await absent.crash();
        const forgetful = when.includes('primary') ? primary : backup;
        forgetful.diskSpeed = SLOW_DISK;
        await takeOne();
        for (const host of [primary, backup]) await host.crash();
        forgetful.setNormalSpeed();
        await scene.bringUp(forgetful, absent);
        await takeOne();
      }));
  }

  it('of the primary before it knows that a backup has the entry', () =>
    onStages(async ({ scene, primary, backups: [holder, other], takeOne }) => {
      // The retry must reach the next primary before that view's first entry is committed.
      other.diskSpeed = SLOW_DISK;
      scene.cut([primary], [other]);
      const { op } = scene.diskLog(primary);
      scene.onSend = (name, messages) => {
        const isHeld = ofKind(messages, 'prepare-ok').some((answer) => (answer.op ?? 0) > op);
        if (name !== holder.name || !isHeld) return true;
        scene.onSend = () => true;
        scene.crashSoon(primary);
        return false;
      };
      expect(await takeOne()).to.deep.equal({ taken: 1, left: STOCK - 1 });
      expect(primary.isUp).to.equal(false);
    }));

  it('of a candidate that one member has voted for', () =>
    onStages(
      async ({ scene, primary, backups, takeOne }) => {
        const { world } = scene;
        let candidate: ReplicaHost | null = null;
        scene.onSend = (name, messages) => {
          if (ofKind(messages, 'vote').length === 0 || candidate !== null) return true;
          const asking = world.replica(name);
          const [, ...unreached] = scene.without(asking, primary);
          scene.cut([asking], [primary, ...unreached]);
          world.scheduler.after(VOTE_MS, () => void asking.crash());
          candidate = asking;
          return true;
        };
        primary.freeze();
        await scene.waitFor('a candidate', FAILOVER_MS, () => candidate?.isUp === false);
        world.network.mendAll();
        primary.thaw();
        await takeOne();
        await scene.bringUp(...backups);
        await world.run(FAILOVER_MS);
        const logs = world.replicas.map((host) => scene.diskLog(host));
        expect(new Set(logs.map(({ view }) => view.n))).to.have.property('size', 1);
        for (const { isNormal } of logs) expect(isNormal).to.equal(true);
      },
      { replicas: 5 },
    ));

  it('of the successor, if the first primary returns with a longer log of an older view', () =>
    onStages(async (stage) => {
      const { scene, primary, backups, takeOne } = stage;
      await isolateWithEntries(stage);
      await waitForSuccessor(stage);
      for (let n = 0; n < 2; n++) await takeOne();
      for (const host of scene.primaries) if (host !== primary) await host.crash();
      // Fetched entries would truncate the first primary's log before the election.
      scene.onReceive = (name, messages) =>
        name !== primary.name || ofKind(messages, 'fetched').length === 0;
      scene.mend([primary], backups);
      await takeOne();
      scene.onReceive = () => true;
    }));

  it('of both holders of an entry, one of which has a damaged journal', () =>
    onStages(async ({ scene, primary, backups: [damaged, absent], takeOne }) => {
      await absent.crash();
      const groups = damaged.disk?.groups.length ?? 0;
      for (let n = 0; n < 2; n++) await takeOne();
      for (const host of [primary, damaged]) await host.crash();
      damaged.damageGroup(groups + 1);
      await scene.bringUp(damaged, absent);
      await scene.world.run(2 * FAILOVER_MS);
      expect(scene.primaries.map(({ name }) => name)).to.deep.equal([]);
      await scene.bringUp(primary);
      await takeOne();
    }));
});
