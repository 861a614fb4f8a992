import { expect } from 'chai';
import { MembershipClient } from './membership-client.js';
import { FoundedCluster } from '../../lab/cores/founded-cluster.js';
import { atRest } from './membership-rest.js';

/** Members `rm-1` to `rm-3` with traffic, on disks and a network that take a few milliseconds. */
function busy(): {
  readonly cluster: FoundedCluster;
  readonly clients: readonly MembershipClient[];
} {
  const cluster = new FoundedCluster({ networkMs: () => 3, diskMs: () => 4 });
  cluster.found('rm-1');
  for (const name of ['rm-2', 'rm-3']) {
    cluster.join(name);
    cluster.settleAt('rm-1', ...['rm-2', 'rm-3'].filter((each) => each <= name));
  }
  const clients = [1, 2].map((i) => new MembershipClient(cluster, `session-${i}`));
  cluster.run(700);
  return { cluster, clients };
}

/** Crashes the primary `ms` after the change began, and restarts it. */
function crashAfter(ms: number, change: (cluster: FoundedCluster) => void): FoundedCluster {
  const { cluster, clients } = busy();
  change(cluster);
  cluster.run(ms);
  const place = cluster.primary?.place;
  if (place !== undefined) {
    cluster.crash(place, (unwritten) => cluster.random.below(unwritten + 1));
    cluster.run(6000);
    cluster.start(place);
  }
  cluster.run(3000);
  for (const client of clients) client.isStopped = true;
  atRest(cluster, 60_000);
  for (const id of cluster.audit.book.durable.keys()) {
    expect(cluster.running[0]?.service.applied.has(id), `${id} after ${ms} ms`).to.equal(true);
  }
  return cluster;
}

describe('if the primary crashes at any point of a membership change', () => {
  it('a joining replica still becomes a member', () => {
    for (let ms = 60; ms <= 1200; ms += 19) {
      const cluster = crashAfter(ms, (each) => each.join('rm-4'));
      expect(cluster.members).to.deep.equal(['rm-1', 'rm-2', 'rm-3', 'rm-4']);
    }
  }).timeout(300_000);

  it('a retirement either completes or has no effect', () => {
    let gone = 0;
    for (let ms = 0; ms <= 60; ms += 2) {
      const retired = (each: FoundedCluster): string =>
        each.primary?.place === 'rm-3' ? 'rm-2' : 'rm-3';
      const cluster = crashAfter(ms, (each) => each.retire(retired(each)));
      const { members } = cluster;
      if (members.length === 3) continue;
      gone++;
      expect(members).to.have.length(2);
    }
    expect(gone).to.be.within(5, 30);
  }).timeout(300_000);

  it('a dead member is still replaced', () => {
    for (let ms = 60; ms <= 800; ms += 31) {
      const cluster = crashAfter(ms, (each) => {
        const place = each.primary?.place === 'rm-3' ? 'rm-2' : 'rm-3';
        each.crash(place);
        each.run(200);
        each.loseDisk(place);
        each.join(place, 'replace');
      });
      expect(cluster.members).to.have.length(3);
    }
  }).timeout(300_000);
});
