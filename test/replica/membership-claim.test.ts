import { expect } from 'chai';
import type { Name } from '../../src/base/ids.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import type { Counterpart } from '../../src/replica/interface/events.js';
import { step } from '../../src/replica/step.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Gossip } from '../../src/wire/messages.js';
import { FoundedCluster } from '../../lab/cores/founded-cluster.js';
import { body } from './support.js';

type ReplicaCounterpart = Extract<Counterpart, { role: 'replica' }>;

function three(): FoundedCluster {
  const cluster = new FoundedCluster();
  cluster.found('rm-1');
  cluster.join('rm-2');
  cluster.settleAt('rm-1', 'rm-2');
  cluster.join('rm-3');
  cluster.settleAt('rm-1', 'rm-2', 'rm-3');
  return cluster;
}

/** Returns the current hello of `rm-1`, with some fields replaced. */
function helloOf(
  cluster: FoundedCluster,
  other: Partial<ReplicaCounterpart> = {},
): ReplicaCounterpart {
  const { self, durable, forced, label } = cluster.core('rm-1');
  const { name, memberId, origin, address, boot, versions } = self;
  return {
    ...{ role: 'replica', name, memberId, origin, address, boot, versions, joins: null },
    epoch: label.epoch,
    promises: forced.durable.promises,
    replicaTimestamp: durable.value(),
    ...other,
  };
}

/** Returns the effects of this hello at `rm-2`. */
function greet(cluster: FoundedCluster, counterpart: ReplicaCounterpart): ReplicaEffect[] {
  const event = { kind: 'link-up', link: 100_000, counterpart } as const;
  return step(cluster.core('rm-2'), { ...event, nowMs: cluster.time.nowMs });
}

const reasonIn = (effects: readonly ReplicaEffect[]): string | null => {
  for (const effect of effects) {
    if (effect.kind === 'send' && effect.message.kind === 'claim-refused')
      return effect.message.reason;
  }
  return null;
};

/** Returns a cluster in which `rm-1` has created five records. */
function withoutFirst(): FoundedCluster {
  const cluster = three();
  for (let n = 1; n <= 5; n++) cluster.ask('rm-1', { operation: 'set', n });
  cluster.run(3000);
  return cluster;
}

/** The next start on the directory of `rm-1`. */
const restarted = { boot: { number: 2, nonce: 'other' }, origin: 'rm-1.d1~s99' as never };

describe('a replica that receives a claim', () => {
  it('grants it to the same process on another connection', () => {
    const cluster = withoutFirst();
    expect(reasonIn(greet(cluster, helloOf(cluster)))).to.equal(null);
  });

  it('grants it to the same process if gossip has overtaken the hello', () => {
    const cluster = withoutFirst();
    const { origin } = cluster.core('rm-1').self;
    expect(cluster.core('rm-2').received.get(origin)).to.equal(5);
    const replicaTimestamp = VectorTimestamp.of([[origin, 2]]);
    expect(reasonIn(greet(cluster, helloOf(cluster, { replicaTimestamp })))).to.equal(null);
  });

  it('grants it to another process only after the first has fallen silent', () => {
    const cluster = withoutFirst();
    const hello = helloOf(cluster, restarted);
    expect(reasonIn(greet(cluster, hello))).to.equal('duplicate');
    cluster.crash('rm-1');
    cluster.run(100);
    expect(reasonIn(greet(cluster, hello))).to.equal(null);
  });

  it('refuses it if the disk has lost records, promises or its latest start', () => {
    const cluster = withoutFirst();
    const { origin } = cluster.core('rm-1').self;
    const hello = helloOf(cluster, restarted);
    const fewer = VectorTimestamp.of([[origin, 4]]);
    cluster.crash('rm-1');
    cluster.run(100);
    const { promises, boot } = hello;
    expect(reasonIn(greet(cluster, { ...hello, replicaTimestamp: fewer }))).to.equal('rolled-back');
    expect(reasonIn(greet(cluster, { ...hello, promises: promises - 1 }))).to.equal('rolled-back');
    const again = { ...boot, number: 1 };
    expect(reasonIn(greet(cluster, { ...hello, boot: again }))).not.to.equal(null);
  });

  it('keeps running if its own granted claim is later refused as a duplicate', () => {
    const cluster = three();
    const refusal = { kind: 'claim-refused', reason: 'duplicate', detail: '' } as const;
    const event = {
      kind: 'message',
      link: 2,
      message: refusal,
      nowMs: cluster.time.nowMs,
    } as const;
    const kinds = step(cluster.core('rm-1'), event).map(({ kind }) => kind);
    expect(kinds).not.to.include('halt');
    expect(kinds).not.to.include('end');
  });
});

describe('the records of a leaving member', () => {
  it('are accepted only from peers that froze the origin, until the origin is settled', () => {
    const cluster = three();
    // Three of four members must report, so the primary waits for the restarted member.
    cluster.join('rm-4');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3', 'rm-4');
    const place = cluster.primary?.place ?? '';
    const [gone = '', silent = ''] = ['rm-1', 'rm-2', 'rm-3', 'rm-4'].filter(
      (each) => each !== place,
    );
    const { origin } = cluster.core(gone).self;
    cluster.ask(gone, { operation: 'set' });
    cluster.run(500);
    // The leaving member creates two more records, which no peer has received.
    const late = [2, 3].map((seq) => ({
      ...{ origin, seq, prev: VectorTimestamp.zero, body: body(seq) },
    }));
    for (const record of late) cluster.audit.made(cluster.node(gone), record);
    cluster.crash(gone);
    cluster.crash(silent);
    cluster.run(100);
    cluster.start(silent);
    cluster.retire(gone);
    const core = cluster.core(place);
    cluster.until('the origin is frozen', () => core.membership.isFrozen(origin));
    const other = [...core.peers.values()].find(({ name }) => name !== gone && name !== silent);
    expect(other).not.to.equal(undefined);
    if (other === undefined) return;
    /** Whether `to` accepts the leaving member's record `seq` from `from` in this epoch. */
    const isTaken = (to: string, from: string, epoch: number, seq: number): boolean => {
      const { peers, received } = cluster.core(to);
      const { link = null, timestamp = VectorTimestamp.zero } = peers.get(from as Name) ?? {};
      const records = late.filter((record) => record.seq === seq);
      const message: Gossip = {
        ...{ kind: 'gossip', serial: 0, replicaTimestamp: timestamp },
        ...{ epoch, records },
      };
      if (link === null) throw new Error(`${to} is not connected to ${from}`);
      cluster.step(cluster.node(to), { kind: 'message', link, message });
      return received.get(origin) >= seq;
    };
    const { epoch } = core.membership.configuration;
    const taken = [0, epoch - 1, epoch].map((label) => isTaken(place, other.name, label, 2));
    expect(taken).to.deep.equal([false, false, true]);
    cluster.until('the origin is settled', () => core.membership.isActivated);
    expect(core.membership.finalOf(origin), 'the accepted record is valid').to.equal(2);
    expect(isTaken(place, other.name, epoch, 3), 'a void record is never accepted').to.equal(false);
    const last = cluster.core(other.name);
    cluster.until('the peer knows the final', () => last.membership.finalOf(origin) === 2);
    expect(last.received.get(origin), 'the peer lacks the last record').to.equal(1);
    expect(isTaken(other.name, place, 0, 2), 'a valid record is accepted in any epoch').to.equal(
      true,
    );
  });
});
