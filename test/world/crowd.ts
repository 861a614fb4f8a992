/** Shared by directed tests: clients that make load and record a history, cut links, and the final checks. */

import { expect } from 'chai';
import type { MemberId } from '../../src/base/ids.js';
import { type Random, SeededRandom } from '../../src/base/random.js';
import { checkHistory } from '../../lab/check/check-history.js';
import type { HistoryOperation, HistoryOutcome } from '../../lab/check/history.js';
import { converge } from '../../lab/sim/checks/liveness.js';
import { withLosses } from '../../lab/sim/checks/losses.js';
import type { ClientHost } from '../../lab/sim/hosts/client-host.js';
import { HistoryRecorder, type RecordingClient } from '../../lab/sim/checks/recorder.js';
import { WORKLOADS } from '../../lab/sim/workloads/all.js';
import type { Play, Player } from '../../lab/sim/workloads/workload.js';
import type { World } from './world.js';

/** One direction between two machines. */
export type Link = readonly [from: string, to: string];

/** The links between two groups of machines, both ways. */
export const between = (ones: readonly string[], others: readonly string[]): Link[] =>
  ones.flatMap((one) =>
    others.flatMap((other): Link[] => [
      [one, other],
      [other, one],
    ]),
  );

/** Cuts links. Their connections break after `breakAfterMs`, or never if it is null. */
export function cut(world: World, links: readonly Link[], breakAfterMs: number | null): void {
  for (const [from, to] of links) world.network.cut(from, to, { breakAfterMs });
}

export function mend(world: World, links: readonly Link[]): void {
  for (const [from, to] of links) world.network.mend(from, to);
}

/** Expects all replicas to become idle, with equal states. */
export async function expectRest(world: World, withinMs: number): Promise<void> {
  const { problem, tookMs } = await world.until(
    converge(world, world.replicas, { isWhole: false }),
  );
  expect(problem).to.equal(null);
  expect(tookMs, 'virtual ms until all replicas were idle').to.be.at.most(withinMs);
  expect(new Set(Object.values(world.stateHashes()))).to.have.property('size', 1);
}

/** Expects an outcome of this kind, and returns it. */
export function ended<Kind extends HistoryOutcome['kind']>(
  outcome: HistoryOutcome,
  kind: Kind,
): Extract<HistoryOutcome, { kind: Kind }> {
  expect(outcome, JSON.stringify(outcome)).to.have.property('kind', kind);
  return outcome as Extract<HistoryOutcome, { kind: Kind }>;
}

/** The longest pause between a worker's requests. */
const THINK_MS = 60;

/** The longest timeout of a worker's request. */
const TIMEOUT_MS = 2000;

export interface Caller extends RecordingClient {
  readonly host: ClientHost;
}

interface Worker {
  readonly host: ClientHost;
  readonly player: Player;
}

export class Crowd {
  readonly recorder: HistoryRecorder;
  /** The identities whose disks the test has deleted or rolled back. */
  readonly lostDisks = new Set<MemberId | null>();
  readonly #isCareful: boolean;
  readonly #world: World;
  readonly #random: Random;
  readonly #plays: readonly Play[];
  readonly #workers: Worker[] = [];

  /** A careful crowd requires two copies of most updates. */
  constructor(world: World, seed: number, { isCareful = false, workers = 0 } = {}) {
    this.#world = world;
    this.#isCareful = isCareful;
    this.#random = new SeededRandom(seed).child('crowd');
    this.recorder = new HistoryRecorder('kv', () => world.scheduler.monotonicMs());
    this.recorder.clockSkewMs = () => world.clockSkewMs;
    // A paused primary would delay forced updates, so `ForcedScene` tests those.
    const causal = WORKLOADS.filter(({ service, isForced }) => service === 'kv' && !isForced);
    this.#plays = causal.map((workload) => workload.begin(this.#random));
    for (let number = 1; number <= workers; number++) this.add();
  }

  /** Creates a client for the test's own requests, which the history records too. */
  newCaller(frontends: readonly string[] = []): Caller {
    const host = this.#world.newClient(frontends);
    return { ...this.recorder.recording(host.client, host.name), host };
  }

  /** Like `newCaller`, but waits until the client is connected. */
  async caller(frontends: readonly string[] = []): Promise<Caller> {
    const caller = this.newCaller(frontends);
    await this.#world.until(caller.host.client.ready());
    return caller;
  }

  /** Adds a worker that starts at these front ends, or at any. */
  add(frontends: readonly string[] = []): ClientHost {
    const worker = this.#newWorker(frontends);
    this.#workers.push(worker);
    return worker.host;
  }

  /** Runs all workers, which sometimes change front ends. The caller lets virtual time pass. */
  async work(forMs: number): Promise<void> {
    const world = this.#world;
    const endMs = world.scheduler.monotonicMs() + forMs;
    const steps = this.#plays.flatMap((play) => play.steps);
    const work = async ({ host, player }: Worker): Promise<void> => {
      while (world.scheduler.monotonicMs() < endMs) {
        await world.pause(player.random.below(THINK_MS));
        if (player.random.chance(1, 10)) host.breakConnection();
        await player.random.pick(steps)(player);
      }
    };
    await Promise.all(this.#workers.map(work));
  }

  /** Returns the requests sent since `fromMs`. */
  operations(fromMs: number): readonly HistoryOperation[] {
    return this.recorder.operations.filter(({ calledMs }) => calledMs >= fromMs);
  }

  /** Reads all keys and checks the history. With fewer updates than `leastAcknowledged`, the run proves nothing. */
  async expectPromisesKept(leastAcknowledged: number): Promise<void> {
    this.recorder.markFinal();
    const before = this.recorder.operations.length;
    const { host, player } = this.#newWorker([]);
    await this.#world.until(host.client.ready());
    for (const { readAll } of this.#plays) await this.#world.until(readAll(player));
    for (const { outcome } of this.recorder.operations.slice(before)) {
      expect(ended(outcome, 'answered').guarantee).to.equal('fresh');
    }
    const recorded = this.recorder.history({ finalHashes: this.#world.stateHashes() });
    const history = withLosses(recorded, this.#world, this.lostDisks);
    expect(checkHistory(history).violations).to.deep.equal([]);
    expect(this.#world.brokenRules()).to.deep.equal([]);
    expect(this.#world.halted).to.deep.equal([]);
    expect(this.recorder.progress.acknowledged).to.be.at.least(leastAcknowledged);
  }

  #newWorker(frontends: readonly string[]): Worker {
    const number = this.#workers.length + 1;
    const host = this.#world.newClient(frontends, {}, `worker-${number}`);
    let values = 0;
    const player = {
      number,
      caller: this.recorder.recording(host.client, host.name),
      random: this.#random.child(host.name),
      timeoutMs: TIMEOUT_MS,
      isCareful: this.#isCareful,
      newValue: () => `${number}-${++values}`,
    };
    return { host, player };
  }
}
