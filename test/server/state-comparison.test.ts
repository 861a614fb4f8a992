/** What comparing states costs, and which states are never compared (rule A17). */

import { expect } from 'chai';
import type { Origin } from '../../src/base/ids.js';
import { StateComparison } from '../../src/server/replica/state/comparison.js';
import type { GossipState } from '../../src/replica/gossip/state.js';
import { TimestampBuilder } from '../../src/timestamp/vector-timestamp.js';
import { VirtualScheduler } from '../../lab/sim/virtual-scheduler.js';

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
  #progressMs = 0;
  readonly #cluster: Cluster;
  readonly #name: string;

  constructor(cluster: Cluster, number: number, definitions: readonly string[]) {
    const { scheduler } = cluster;
    this.#cluster = cluster;
    this.#name = `rm-${number}`;
    const members = definitions.map((_, link) => ({
      name: `rm-${link}`,
      id: null,
      memberId: null,
      link,
    }));
    const state = {
      self: members[number],
      value: this.value,
      peers: new Map(
        members.filter(({ link }) => link !== number).map((peer) => [peer.name, peer]),
      ),
      membership: { generation: 0, dropped: this.dropped, configuration: { members } },
    };
    this.comparison = new StateComparison({
      state: state as unknown as GossipState,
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
        send: (link, check) => {
          this.sent++;
          scheduler.after(1, () => cluster.replicas[link]?.comparison.onCheck(number, check));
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

  readForHash(): boolean {
    this.busyMs += SLICE_MS;
    this.#progressMs += SLICE_MS;
    if (this.#progressMs >= this.#cluster.readMs) this.hash = this.#name;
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
      for (const replica of this.replicas) {
        if (load === 'busy') replica.update();
        if (load === 'refused') replica.refuseAtQuota();
        replica.comparison.tick();
      }
      this.scheduler.runUntil(this.scheduler.monotonicMs() + 1000);
    }
  }
}

describe('comparing states', () => {
  for (const readMs of [200, 10_000]) {
    it(`takes 1% of the time under load, and ends in a lull, if a hash takes ${readMs} ms`, () => {
      const cluster = new Cluster(readMs);
      cluster.run(3000, 'busy');
      for (const { busyMs } of cluster.replicas) expect(busyMs).to.be.within(20_000, 33_000);
      cluster.run(300, 'idle');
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

  it('neither reads nor sends while nothing changes', () => {
    const cluster = new Cluster(200);
    const work = (): number[] => cluster.replicas.flatMap(({ busyMs, sent }) => [busyMs, sent]);
    cluster.run(10, 'idle');
    const before = work();
    cluster.run(600, 'idle');
    expect(work()).to.deep.equal(before);
  });

  it('leaves out a replica with another version of the service', () => {
    const cluster = new Cluster(200, ['v1', 'v1', 'v2']);
    cluster.run(10, 'idle');
    expect(cluster.replicas.map(({ differing }) => differing)).to.deep.equal([
      ['rm-1'],
      ['rm-0'],
      [],
    ]);
  });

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
