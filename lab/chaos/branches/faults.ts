/** The faults of `npm run chaos:branches`. Faults that pick any replica strike members and branches alike. */

import {
  between,
  drawCutMs,
  isolatedReplica,
  oneWayCut,
  partition,
} from '../../faults/partitions.js';
import { clientMoves, killAndStart, pause, pauseOfPrimary } from '../../faults/processes.js';
import { drawMs, type Fault, type Link } from '../../faults/scene.js';
import { end, killPrimary } from '../faults.js';
import { ProcessScene, type ProcessSceneInit } from '../process-scene.js';
import { type BranchCluster, PATIENCE_MS } from './cluster.js';
import { BRANCHES, MEMBERS } from './network.js';
import type { Till } from './till.js';

interface BranchSceneInit extends ProcessSceneInit {
  readonly cluster: BranchCluster;
  readonly tills: readonly Till[];
}

/** A night alone needs up to six. */
const RESTARTS_PER_MINUTE = 12;

export class BranchScene extends ProcessScene {
  readonly cluster: BranchCluster;
  readonly tills: readonly Till[];

  constructor(init: BranchSceneInit) {
    super(init, RESTARTS_PER_MINUTE);
    this.cluster = init.cluster;
    this.tills = init.tills;
  }

  /** Waits until the site is ready, so that a slow machine does not end up with all sites starting. */
  async start(name: string): Promise<void> {
    const part = this.process(name);
    this.cluster.start(part);
    await part.ready(PATIENCE_MS);
  }

  /** A branch's lost disk loses acknowledged updates, which the ledger does not allow. */
  async loseDisk(): Promise<boolean> {
    return false;
  }

  async cut(links: readonly Link[], forMs: number): Promise<void> {
    const repair = await this.cluster.network.cut(links);
    this.note(`packets are dropped for ${forMs} ms`);
    await this.pause(forMs);
    await repair();
  }

  disconnectClient(): boolean {
    return this.random.pick(this.tills).move();
  }

  /** A till keeps its session to the end, because a new session would be promised less. */
  killClient(): void {
    this.disconnectClient();
  }
}

const killOneOf = (name: string, sites: readonly string[]): Fault => ({
  name,
  replicasAtLeast: 1,
  strike: (scene) => killAndStart(scene, scene.random.pick(sites), 1600),
});

const night: Fault = {
  name: 'night',
  replicasAtLeast: 1,
  strike(scene) {
    const { random } = scene;
    const closed = random.chance(1, 3) ? BRANCHES : BRANCHES.filter(() => random.chance(1, 2));
    return scene.withProcesses(closed, closed.length, async () => {
      scene.note(`night at ${closed.join(' ')}`);
      await Promise.all(
        closed.map((name) => (random.chance(1, 2) ? scene.kill(name) : scene.shutDown(name))),
      );
      await scene.pause(drawMs(random, 5000, 15_000));
      await Promise.all(closed.map((name) => scene.start(name)));
      return closed.length > 0;
    });
  },
};

const startWithoutLink: Fault<BranchScene> = {
  name: 'start-without-link',
  replicasAtLeast: 1,
  async strike(scene) {
    const name = scene.random.pick(BRANCHES);
    return scene.withProcesses([name], 1, async () => {
      scene.note(`${name} loses its link, and is killed and started meanwhile`);
      const repair = await scene.cluster.network.cut(between([name], MEMBERS));
      await scene.pause(3000);
      await scene.kill(name);
      await scene.start(name);
      await scene.pause(drawCutMs(scene));
      await repair();
      return true;
    });
  },
};

const officeOffline: Fault = {
  name: 'office-offline',
  replicasAtLeast: 1,
  async strike(scene) {
    scene.note('no branch reaches a member');
    await scene.cut(between(BRANCHES, MEMBERS), drawCutMs(scene));
    return true;
  },
};

/** The site runs the update, but the till must retry it at another site. */
const lostAnswer: Fault<BranchScene> = {
  name: 'lost-answer',
  replicasAtLeast: 1,
  async strike(scene) {
    const till = scene.random.pick(scene.tills);
    scene.note(`no answer gets to ${till.name}`);
    till.setAnswers('swallowed');
    await scene.pause(drawMs(scene.random, 1000, 3000));
    till.setAnswers('open');
    return true;
  },
};

export const BRANCH_FAULTS: readonly Fault<BranchScene>[] = [
  killOneOf('kill-member', MEMBERS),
  killOneOf('kill-branch', BRANCHES),
  killPrimary,
  end,
  { ...pause, name: 'freeze' },
  { ...pauseOfPrimary, name: 'freeze-primary' },
  night,
  startWithoutLink,
  officeOffline,
  partition,
  { ...isolatedReplica, name: 'isolation' },
  { ...oneWayCut, name: 'one-way' },
  lostAnswer,
  { ...clientMoves, name: 'move' },
];
