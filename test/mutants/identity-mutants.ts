/**
 * Bugs in who a replica is, and in what it begins with or lets go of (rules A13, A14, A31, A32, C1, E and F; numbers
 * in `//` are those of their part J).
 */

import type { Origin } from '../../src/base/ids.js';
import type * as dns from '../../src/platform/discovery/dns-name.js';
import { FirstLook } from '../../src/platform/discovery/polling.js';
import type * as membership from '../../src/log/membership.js';
import type * as whichCluster from '../../src/server/shared/which-cluster.js';
import type * as probe from '../../src/server/replica/lifecycle/cluster-probe.js';
import type * as ask from '../../src/server/shared/ask.js';
import type * as clocks from '../../src/replica/gossip/retention/clocks.js';
import type * as collect from '../../src/replica/gossip/compaction.js';
import type * as horizon from '../../src/replica/gossip/retention/horizon.js';
import type { GossipState } from '../../src/replica/gossip/state.js';
import type * as table from '../../src/replica/gossip/timestamp-table.js';
import type * as claim from '../../src/replica/members/fence.js';
import type * as recover from '../../src/replica/members/recover.js';
import type * as propose from '../../src/replica/members/propose.js';
import { mayOrderChange, orderChange } from '../../src/replica/order/order.js';
import type * as log from '../../src/replica/order/write-log.js';
import type * as snapshots from '../../src/replica/snapshots.js';
import type { ReplicaState, SnapshotState } from '../../src/replica/state.js';
import { PeerRefusal } from '../../src/server/shared/ask.js';
import type { Mutant, Wrapper } from './mutant.js';
import { override, pretending, wrap } from './wrappers.js';

/** Looks at the members that are connected as if there were no others. */
function withoutAbsent<Result>({ membership, peers }: GossipState, act: () => Result): Result {
  const electorates = membership.electorates.map((each) => ({
    ...each,
    members: each.members.filter(({ name }) => peers.get(name)?.link != null),
  }));
  return pretending(membership, { electorates }, act);
}

/** Gives a joiner something else to begin with. */
const donating = (
  change: (
    donation: SnapshotState,
    state: ReplicaState,
    real: typeof snapshots.snapshotForJoiner,
  ) => SnapshotState,
): Wrapper =>
  wrap<typeof snapshots>('src/replica/snapshots.ts', {
    snapshotForJoiner: (snapshotForJoiner) => (state) =>
      change(snapshotForJoiner(state), state, snapshotForJoiner),
  });

type Objection = ReturnType<typeof claim.objectionTo>;

/** Takes some objections to the start of another process for none. */
const granting = (isIgnored: (reason: NonNullable<Objection>['reason']) => boolean): Wrapper =>
  wrap<typeof claim>('src/replica/members/fence.ts', {
    objectionTo:
      (objectionTo) =>
      (...start) => {
        const objection = objectionTo(...start);
        return objection === null || isIgnored(objection.reason) ? null : objection;
      },
  });

const ownClock = ({ wallOffsetMs }: GossipState, nowMs: number): number =>
  wallOffsetMs === null ? 0 : Math.floor(nowMs + wallOffsetMs);

export const IDENTITY_MUTANTS: readonly Mutant[] = [
  {
    id: 'own-clock-trusted',
    rule: 'A31',
    about:
      'a replica moves its floor and accepts stamps by its own clock alone, and repairs no floor',
    wrappers: [
      wrap<typeof clocks>('src/replica/gossip/retention/clocks.ts', {
        trustedTime: () => ownClock,
        provenTime: () => ownClock,
      }),
      wrap<typeof horizon>('src/replica/gossip/retention/horizon.ts', {
        repairedFloor: () => () => null,
      }),
    ],
    test: {
      file: 'test/replica/floor-repair.test.ts',
      title: 'once the clock has held for an hour',
    },
  },
  // †
  {
    id: 'floor-without-its-past',
    rule: 'A32',
    about: 'a floor counts at once, though records that its member made before are not here',
    wrappers: [
      wrap<typeof horizon>('src/replica/gossip/retention/horizon.ts', {
        noteFloor: (noteFloor) => (turn, peer, heartbeat) => {
          noteFloor(turn, peer, heartbeat);
          peer.floorMs = Math.max(peer.floorMs, heartbeat.floorMs);
        },
      }),
    ],
    test: {
      file: 'test/replica/collect.test.ts',
      title: 'counts a floor once all is here',
    },
  },
  // †
  {
    id: 'collected-without-the-absent',
    rule: 'A13',
    about: 'a member that is away holds nothing back: records that it lacks are collected',
    wrappers: [
      wrap<typeof collect>('src/replica/gossip/compaction.ts', {
        compactRecords: (compactRecords) => (turn) =>
          withoutAbsent(turn.state, () => compactRecords(turn)),
        compactableUpdates: (compactableUpdates) => (state) =>
          withoutAbsent(state, () => compactableUpdates(state)),
      }),
    ],
    test: {
      file: 'test/replica/collect.test.ts',
      title: 'takes a member of which nothing is known',
    },
  },
  {
    id: 'collected-when-told',
    rule: 'A13',
    about:
      'what all say that they hold is collected, though second records of it are still to come',
    wrappers: [
      wrap<typeof table>('src/replica/gossip/timestamp-table.ts', {
        noteCovered: () => (_, peer) => {
          peer.covered = peer.uncovered ?? peer.covered;
          peer.uncovered = null;
        },
      }),
    ],
    test: {
      file: 'test/replica/collect.test.ts',
      title: 'second records come first',
    },
  },
  // †
  {
    id: 'joins-above-the-logs',
    rule: 'A14',
    about: 'a learner becomes a member though what it lacks is collected everywhere',
    wrappers: [
      wrap<typeof propose>('src/replica/members/propose.ts', {
        propose: (propose) => (turn) => {
          const { peers, membership } = turn.state;
          const { epoch, members, version } = membership.configuration;
          for (const { name, memberId: id, address, joins, link } of peers.values()) {
            if (joins !== 'add' || link === null || members.some((each) => each.id === id))
              continue;
            if (id === null || !membership.isActivated || !mayOrderChange(turn)) continue;
            const next = {
              epoch: epoch + 1,
              members: [...members, { name, id, address }],
              version,
            };
            const configuration = { ...next, leaving: [], closing: [] };
            return orderChange(turn, { kind: 'configure', configuration });
          }
          propose(turn);
        },
      }),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'becomes no member while it lacks compacted records',
    },
  },
  // †
  {
    id: 'donation-above-its-state',
    rule: 'A14',
    about: 'a joiner’s logs begin above all that its donor has, not above what the state reflects',
    wrappers: [
      donating((donation, state, snapshotForJoiner) => {
        const executed = state.forced.log.commit;
        const ahead = pretending(state.forced, { executed }, () =>
          snapshotForJoiner({ ...state, value: state.received }),
        );
        const order = donation.forced && ahead.forced;
        return {
          ...donation,
          forced: order && { ...order, executed: state.forced.executed },
          log: ahead.log,
        };
      }),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'regards only the records that its donor executed as compacted',
    },
  },
  // 22
  {
    id: 'donation-without-table',
    rule: 'A14',
    about: 'a joiner begins without the table of what was executed',
    wrappers: [donating((donation) => ({ ...donation, executed: [] }))],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'does not execute the retry of a compacted update again',
    },
  },
  // 22
  {
    id: 'donation-with-promises',
    rule: 'A14',
    about: 'a joiner begins with the views, the promises and the uncommitted entries of its donor',
    wrappers: [
      donating((donation, { forced }) => {
        const { executed, executedView } = forced;
        return { ...donation, forced: { ...forced.log.kept(), executed, executedView } };
      }),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'inherits no promises from its donor',
    },
  },
  // 14
  {
    id: 'rolled-back-goes-on',
    rule: 'E',
    about: 'a disk that was put back goes on, and votes, under its identity',
    wrappers: [granting((reason) => reason !== 'duplicate')],
    test: {
      file: 'test/replica/membership-scenes.test.ts',
      title: 'a replica on a rolled-back disk rejoins with a new identity',
    },
  },
  // 14
  {
    id: 'records-not-compared',
    rule: 'E',
    about: 'a disk that has forgotten records is granted, if it has forgotten no promise',
    wrappers: [
      wrap<typeof claim>('src/replica/members/fence.ts', {
        objectionTo: (objectionTo) => (turn, known, counterpart) => {
          const held = counterpart.replicaTimestamp.merge(turn.state.received.value());
          const replicaTimestamp = known === undefined ? held : held.merge(known.timestamp);
          return objectionTo(turn, known, { ...counterpart, replicaTimestamp });
        },
      }),
    ],
    test: {
      file: 'test/replica/membership-claim.test.ts',
      title: 'refuses it if the disk has lost records, promises or its latest start',
    },
  },
  {
    id: 'promises-not-compared',
    rule: 'E',
    about: 'a disk that has forgotten promises is granted, if it has forgotten no record',
    wrappers: [
      wrap<typeof claim>('src/replica/members/fence.ts', {
        objectionTo: (objectionTo) => (turn, known, counterpart) =>
          objectionTo(turn, known, { ...counterpart, promises: Number.MAX_SAFE_INTEGER }),
      }),
    ],
    test: {
      file: 'test/replica/membership-claim.test.ts',
      title: 'refuses it if the disk has lost records, promises or its latest start',
    },
  },
  {
    id: 'two-of-one-identity',
    rule: 'E',
    about: 'a start is granted though another process of its identity is heard',
    wrappers: [granting((reason) => reason === 'duplicate')],
    test: {
      file: 'test/replica/membership-claim.test.ts',
      title: 'grants it to another process only after the first has fallen silent',
    },
  },
  // 19
  {
    id: 'generation-kept',
    rule: 'F',
    about: 'a recovery goes on counting the order under its old name',
    wrappers: [
      wrap<typeof membership>('src/log/membership.ts', {
        Membership: (Membership) =>
          override(Membership, { order: '!0' as Origin, orderAt: () => '!0' as Origin }),
      }),
    ],
    test: {
      file: 'test/replica/membership-recovery.test.ts',
      title: 'gives the forced order a new origin, so entries of lost replicas are void',
    },
  },
  // 19
  {
    id: 'tail-dropped',
    rule: 'F',
    about: 'a recovery drops what was ordered and is not known to be committed',
    wrappers: [
      wrap<typeof log>(
        'src/replica/order/write-log.ts',
        {
          writeLog: (writeLog) => (turn, transition) => {
            const { keep, entries } = transition;
            if (keep === undefined || entries === undefined) return writeLog(turn, transition);
            writeLog(turn, { ...transition, entries: entries.slice(0, 1), commit: keep + 1 });
          },
        },
        'src/replica/members/recover.ts',
      ),
    ],
    test: {
      file: 'test/replica/membership-recovery.test.ts',
      title: 'keeps the uncommitted entries, whose results clients may have received',
    },
  },
  // 19
  {
    id: 'survivor-not-halted',
    rule: 'F',
    about: 'a recovery does not wait until all survivors stand still and have told what they hold',
    wrappers: [
      wrap<typeof recover>('src/replica/members/recover.ts', {
        advanceRecovery: (advanceRecovery) => (turn) => {
          const { recoveries } = turn.state;
          const { recovery } = recoveries;
          if (recovery !== null) recoveries.recovery = { ...recovery, survivors: [] };
          advanceRecovery(turn);
        },
      }),
    ],
    test: {
      file: 'test/replica/membership-recovery.test.ts',
      title: 'begins once all survivors have paused and reported their logs',
    },
  },
  {
    id: 'founder-does-not-listen',
    rule: 'C1',
    about: 'a founder founds at once where it was told no address, though members miss it',
    wrappers: [
      wrap<typeof probe>('src/server/replica/lifecycle/cluster-probe.ts', {
        ClusterProbe: (ClusterProbe) =>
          class extends ClusterProbe {
            override readonly listenMs = 0;
          },
      }),
    ],
    test: {
      file: 'test/server/lifecycle/second-cluster.test.ts',
      title: 'founds nothing where members miss it',
    },
  },
  {
    id: 'failed-lookup-is-a-look',
    rule: 'C1',
    about: 'a founder takes a DNS without an answer for the answer that there is nobody',
    wrappers: [
      wrap<typeof dns>('src/platform/discovery/dns-name.ts', {
        DnsName: (DnsName) =>
          class extends DnsName {
            readonly #tried: FirstLook;
            constructor(...[name, components]: ConstructorParameters<typeof dns.DnsName>) {
              const tried = new FirstLook();
              const lookup: dns.Lookup = (host) => components.lookup(host).finally(tried.make);
              super(name, { ...components, lookup });
              this.#tried = tried;
            }
            override firstLook(): Promise<void> {
              return this.#tried.made;
            }
          },
      }),
    ],
    test: {
      file: 'test/platform/discovery/dns-name.test.ts',
      title: 'not where nobody could tell',
    },
  },
  {
    id: 'first-who-answers',
    rule: 'C1',
    about:
      'a front end serves the cluster of the first replica that answers, whatever is at the other addresses',
    wrappers: [
      wrap<typeof whichCluster>('src/server/shared/which-cluster.ts', {
        ClusterChoice: (ClusterChoice) => override(ClusterChoice, { isOpen: false }),
      }),
    ],
    test: {
      file: 'test/server/lifecycle/two-clusters.test.ts',
      title: 'serves neither, names both',
    },
  },
  {
    id: 'silent-peer-has-no-cluster',
    rule: 'C1',
    about: 'a founder takes the silence of a peer for the answer that the peer has no cluster',
    wrappers: [
      wrap<typeof ask>('src/server/shared/ask.ts', {
        helloAt: (helloAt) => async (asker, address) => {
          const answer = await helloAt(asker, address);
          if (!(answer instanceof Error) || answer instanceof PeerRefusal) return answer;
          const refusal = new PeerRefusal('UNAVAILABLE', answer.message);
          return Object.assign(refusal, { notServing: { hasNoCluster: true } });
        },
      }),
    ],
    seed: 9,
  },
];
