/** What comparing states costs, and which states are never compared (rule A17). */

import { expect } from 'chai';
import type { Origin } from '../../../src/base/ids.js';
import { StateComparison } from '../../../src/server/replica/state/comparison.js';
import type { StateCopy } from '../../../src/engine/state-copy.js';
import type { ReplicaState } from '../../../src/replica/state.js';
import { TimestampBuilder } from '../../../src/timestamp/vector-timestamp.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';

const ORIGIN = 'rm-0.a~1' as Origin;
const SLICE_MS = 5;

/** A replica whose state takes `readMs` to hash, and differs from every other replica's state. */
class SlowReplica {
  readonly value = new TimestampBuilder();
  readonly dropped = new Map<Origin, number>();
  readonly comparison: StateComparison;
  hash: string | null = null;
  hashRestarts = 0;
  busyMs = 0;
  sent = 0;
  copies = 0;
  readonly usedBytes = 0;
  isHeld = false;
  readMs: number;
  #progressMs = 0;
  readonly #name: string;

  constructor(cluster: Cluster, number: number, definitions: readonly string[]) {
    const { scheduler } = cluster;
    this.readMs = cluster.readMs;
    this.#name = `rm-${number}`;
    const members = definitions.map((_, link) => ({
      name: `rm-${link}`,
      id: null,
      memberId: null,
      link,
    }));
    const peers = members.filter(({ link }) => link !== number);
    const state = {
      self: members[number],
      value: this.value,
      peers: new Map(peers.map((peer) => [peer.name, peer])),
      peerByLink: new Map(peers.map((peer) => [peer.link, peer])),
      membersAndLearners: new Map(peers.map((peer) => [peer.name, peer])),
      log: { base: 0, firstUncovered: () => 0 },
      forced: { executed: 0, executing: 0, log: { base: 0 } },
      branches: { standsIn: false },
      membership: {
        generation: 0,
        dropped: this.dropped,
        configuration: { members },
        isBranch: () => false,
      },
    };
    this.comparison = new StateComparison({
      builds: { causesAt: () => [] },
      state: state as unknown as ReplicaState,
      service: this,
      definition: definitions[number] ?? '',
      scheduler: {
        wallMs: () => 0,
        monotonicMs: () => scheduler.monotonicMs() + this.busyMs,
        after: (delayMs, run) => scheduler.after(delayMs, run),
        soon: (run) => scheduler.soon(run),
      },
      sink: { say: () => {} },
      links: {
        send: (link, message) => {
          this.sent++;
          const peer = cluster.replicas[link];
          scheduler.after(1, () => peer?.comparison.onMessage(number, message));
        },
      },
      loop: { fail: (error) => expect.fail(String(error)) },
    });
  }

  get differing(): string[] {
    return this.comparison.members.filter(({ differs }) => differs).map(({ name }) => name);
  }

  update(): void {
    this.value.advance(ORIGIN, this.value.get(ORIGIN) + 1);
    this.hash = null;
    this.#progressMs = 0;
  }

  refuseAtQuota(): void {
    this.hashRestarts++;
    this.#progressMs = 0;
  }

  settle(): boolean {
    return !this.isHeld;
  }

  copy(): StateCopy {
    this.copies++;
    let leftMs = this.readMs;
    const readForHash = (): string | null => {
      this.busyMs += SLICE_MS;
      leftMs -= SLICE_MS;
      return leftMs > 0 ? null : this.#name;
    };
    return { readForHash, select: () => {}, close: () => {} } as Partial<StateCopy> as StateCopy;
  }

  readForHash(): boolean {
    this.busyMs += SLICE_MS;
    this.#progressMs += SLICE_MS;
    if (this.#progressMs >= this.readMs) this.hash = this.#name;
    return this.hash !== null;
  }
}

class Cluster {
  readonly scheduler = new VirtualScheduler();
  readonly readMs: number;
  readonly replicas: readonly SlowReplica[];

  constructor(readMs: number, definitions = ['v1', 'v1', 'v1']) {
    this.readMs = readMs;
    this.replicas = definitions.map((_, number) => new SlowReplica(this, number, definitions));
  }

  run(seconds: number, load: 'busy' | 'refused' | 'idle'): void {
    for (let second = 0; second < seconds; second++) {
      if (load === 'busy') for (const replica of this.replicas) replica.update();
      for (const replica of this.replicas) {
        if (load === 'refused') replica.refuseAtQuota();
        replica.comparison.eachSecond();
      }
      this.scheduler.runUntil(this.scheduler.monotonicMs() + 1000);
    }
  }
}

describe('comparing states', () => {
  for (const readMs of [200, 10_000]) {
    it(`takes 1% of the time under load, and comes to a result, if a hash takes ${readMs} ms`, () => {
      const cluster = new Cluster(readMs);
      cluster.run(3000, 'busy');
      for (const { busyMs } of cluster.replicas) expect(busyMs).to.be.within(20_000, 41_000);
      for (const { differing } of cluster.replicas) expect(differing).to.have.length(2);
    });
  }

  it('takes 1% of the time while updates that the quota refuses restart the hash', () => {
    const cluster = new Cluster(10_000);
    cluster.run(1000, 'refused');
    for (const { busyMs } of cluster.replicas) expect(busyMs).to.be.below(13_000);
    cluster.run(300, 'idle');
    for (const { differing } of cluster.replicas) expect(differing).to.have.length(2);
  });

  it('compares every pair of members at the pace of the slowest', () => {
    const cluster = new Cluster(200);
    for (const [index, replica] of cluster.replicas.entries()) replica.readMs *= 1 + 2 * index;
    cluster.run(300, 'busy');
    for (let second = 0; second < 1000; second++) {
      cluster.run(1, 'busy');
      const members = cluster.replicas.flatMap(({ comparison }) => comparison.members);
      for (const { uncomparedMs } of members) expect(uncomparedMs).to.be.below(125_000);
    }
  });

  it('takes a copy if the lulls are shorter than a hash', () => {
    const cluster = new Cluster(10_000);
    for (let lull = 0; lull < 200; lull++) {
      cluster.run(1, 'busy');
      cluster.run(4, 'idle');
    }
    for (const { differing } of cluster.replicas) expect(differing).to.have.length(2);
  });

  it('takes no copy in a lull', () => {
    const cluster = new Cluster(200);
    cluster.run(10, 'idle');
    expect(cluster.replicas.map(({ copies }) => copies)).to.deep.equal([0, 0, 0]);
    for (const { differing } of cluster.replicas) expect(differing).to.have.length(2);
  });

  for (const load of ['busy', 'idle'] as const) {
    it(`leaves out a replica whose database is behind its valueTS (${load})`, () => {
      const cluster = new Cluster(200);
      const [held, second] = cluster.replicas as [SlowReplica, SlowReplica];
      held.isHeld = true;
      cluster.run(60, load);
      expect(second.differing).to.deep.equal(['rm-2']);
    });
  }

  it('neither reads nor sends while nothing changes', () => {
    const cluster = new Cluster(200);
    const work = (): number[] => cluster.replicas.flatMap(({ busyMs, sent }) => [busyMs, sent]);
    cluster.run(10, 'idle');
    const before = work();
    cluster.run(600, 'idle');
    expect(work()).to.deep.equal(before);
  });

  for (const load of ['busy', 'idle'] as const) {
    it(`leaves out a replica with another version of the service (${load})`, () => {
      const cluster = new Cluster(200, ['v1', 'v1', 'v2']);
      cluster.run(60, load);
      expect(cluster.replicas.map(({ differing }) => differing)).to.deep.equal([
        ['rm-1'],
        ['rm-0'],
        [],
      ]);
    });
  }

  it('distinguishes a timestamp that has dropped an origin from one that never had it', () => {
    const cluster = new Cluster(200, ['v1', 'v1']);
    const [ahead] = cluster.replicas;
    ahead?.update();
    ahead?.value.close(ORIGIN, 1);
    ahead?.dropped.set(ORIGIN, 1);
    cluster.run(10, 'idle');
    expect(ahead?.differing).to.deep.equal([]);
  });
});
