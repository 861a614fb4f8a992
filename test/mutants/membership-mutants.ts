/** Bugs in changes of the members (rules C and D; numbers in `//` are those of their part J). */

import type * as frontendState from '../../src/frontend/state.js';
import { isMember } from '../../src/frontend/state.js';
import type * as membership from '../../src/log/membership.js';
import { majorityIn, Membership } from '../../src/log/membership.js';
import type * as closedOrigins from '../../src/replica/gossip/membership/closed-origins.js';
import type * as horizon from '../../src/replica/gossip/retention/horizon.js';
import type * as label from '../../src/replica/gossip/membership/label.js';
import type * as waiting from '../../src/replica/gossip/waiting.js';
import type * as absence from '../../src/replica/members/absence.js';
import type * as activate from '../../src/replica/members/activate.js';
import type * as advance from '../../src/replica/members/advance.js';
import type * as ending from '../../src/replica/members/ending.js';
import type * as followLog from '../../src/replica/members/follow-log.js';
import type * as propose from '../../src/replica/members/propose.js';
import type * as order from '../../src/replica/order/order.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { beforeSync } from './forced-mutants.js';
import type { Mutant, Wrapper } from './mutant.js';
import { aroundFrontend, aroundReplica, override, pretending, wrap } from './wrappers.js';

type Normalise = membership.Membership['normalise'];

/** Lets timestamps from outside mean something else. */
const normalising = (
  other: (
    real: Normalise,
    members: membership.Membership,
    told: VectorTimestamp,
  ) => ReturnType<Normalise>,
): Wrapper =>
  wrap<typeof membership>('src/log/membership.ts', {
    Membership: (Membership) => {
      const normalise = Reflect.get(Membership.prototype, 'normalise');
      return override(Membership, {
        normalise(told) {
          return other(normalise.bind(this), this, told);
        },
      });
    },
  });

/** A timestamp as far as its records count. */
const clipped = (members: membership.Membership, told: VectorTimestamp): VectorTimestamp =>
  VectorTimestamp.of(
    [...told]
      .filter(([origin]) => !members.dropped.has(origin))
      .map(([origin, count]) => [origin, Math.min(count, members.finalOf(origin) ?? count)]),
  );

export const MEMBERSHIP_MUTANTS: readonly Mutant[] = [
  // 9
  {
    id: 'labels-counted-together',
    rule: 'C3',
    about: 'a front end counts acknowledgements of two epochs together',
    wrappers: [
      wrap<typeof frontendState>('src/frontend/state.ts', {
        isOfEpoch:
          () =>
          (state, replica, { epoch }) =>
            epoch > 0 && isMember(state, replica),
      }),
    ],
    test: {
      file: 'test/frontend/configuration.test.ts',
      title: 'count together only within one epoch, and an older one is requested again',
    },
  },
  // 9
  {
    id: 'label-before-sync',
    rule: 'C3',
    about: 'a member speaks, and reports, under an epoch before its disk knows of it',
    wrappers: [wrap<typeof advance>('src/replica/members/advance.ts', { raiseLabel: beforeSync })],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'a member remembers after a crash the epoch that it has sent',
    },
  },
  {
    id: 'counted-while-pending',
    rule: 'C3',
    about: 'a member is counted for fresh queries while its log has a newer configuration',
    wrappers: [
      wrap<typeof label>('src/replica/gossip/membership/label.ts', {
        isCountedNow: (isCountedNow) => (state) =>
          isCountedNow({ ...state, membership: state.membership.proposing(null) }),
      }),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'a replica counts for no fresh query while its log has an undecided configuration',
    },
  },
  // 10
  {
    id: 'new-majority-alone',
    rule: 'C2',
    about: 'a majority of the next members commits a configuration without the present ones',
    wrappers: [
      wrap<typeof membership>('src/log/membership.ts', {
        Membership: (Membership) =>
          override(Membership, {
            get electorates() {
              return [this.proposed ?? this.configuration];
            },
          }),
      }),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'a majority of the new members alone does not commit a configuration',
    },
  },
  {
    id: 'old-majority-alone',
    rule: 'C2',
    about: 'a majority of the present members commits a configuration without the next ones',
    wrappers: [
      wrap<typeof membership>('src/log/membership.ts', {
        Membership: (Membership) =>
          override(Membership, {
            get electorates() {
              return [this.configuration];
            },
          }),
      }),
    ],
    test: { file: 'test/log/membership.test.ts', title: 'decides besides the committed one' },
  },
  {
    id: 'claimed-without-grants',
    rule: 'E',
    about: 'a start acts as a member before a majority has granted its claim',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        state.label = { ...state.label, isStartGranted: true };
        return step(state, event);
      }),
    ],
    test: {
      file: 'test/replica/membership-scenes.test.ts',
      title: 'an unclaimed start counts for no quorum',
    },
  },
  {
    id: 'next-before-in-force',
    rule: 'C2',
    about: 'a primary orders the next configuration before the one before is in force',
    wrappers: [
      wrap<typeof propose>('src/replica/members/propose.ts', {
        propose: (propose) => (turn) =>
          pretending(turn.state.membership, { isActivated: true }, () => propose(turn)),
      }),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'a second change waits until',
    },
  },
  // 11
  {
    id: 'activated-without-cut',
    rule: 'C4',
    about: 'an epoch comes into force without the cut of what was acknowledged before it',
    wrappers: [
      wrap<typeof order>(
        'src/replica/order/order.ts',
        {
          orderChange: (orderChange) => (turn, change, prev) =>
            orderChange(
              turn,
              change.kind === 'activate' ? { ...change, cut: VectorTimestamp.zero } : change,
              prev,
            ),
        },
        'src/replica/members/activate.ts',
      ),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'becomes no member while it lacks compacted records',
    },
  },
  // 11
  {
    id: 'activated-by-majority',
    rule: 'C4',
    about: 'reports of a majority are enough to settle what a leaving member made',
    wrappers: [
      wrap<typeof membership>(
        'src/log/membership.ts',
        { readQuorumIn: () => majorityIn },
        'src/replica/members/activate.ts',
      ),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'reports of a bare majority do not settle the records of a retired member',
    },
  },
  {
    id: 'fresh-before-in-force',
    rule: 'C4',
    about: 'a fresh query is answered in an epoch that is not in force yet',
    wrappers: [
      aroundFrontend((step) => (state, event) => {
        if (event.kind !== 'configuration') return step(state, event);
        return step(state, { ...event, cut: event.cut ?? VectorTimestamp.zero });
      }),
    ],
    test: {
      file: 'test/frontend/fresh-epochs.test.ts',
      title: 'waits until the epoch is in force',
    },
  },
  {
    id: 'leaver-turned-away',
    rule: 'C5',
    about:
      'who waits to leave is told to go when it dials, though a member may still need its records',
    wrappers: [
      wrap<typeof ending>(
        'src/replica/members/ending.ts',
        { isDispensable: () => () => true },
        'src/replica/members/newcomers.ts',
      ),
    ],
    test: {
      file: 'test/replica/membership-scenes.test.ts',
      title: 'a retired member stays until an absent member has its records, which a joiner lacks',
    },
  },
  // †
  {
    id: 'cut-without-the-one-before',
    rule: 'D',
    about: 'a cut has only what was reported, and not the cut of the epoch before',
    wrappers: [
      wrap<typeof activate>('src/replica/members/activate.ts', {
        activateWhenReported: (activateWhenReported) => (turn) =>
          pretending(turn.state.membership, { cut: VectorTimestamp.zero }, () =>
            activateWhenReported(turn),
          ),
      }),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'contain the previous cut, even if no reporting member holds all of it',
    },
  },
  // †
  {
    id: 'reports-of-before',
    rule: 'D',
    about: 'reports that were made for an earlier epoch settle the next one',
    wrappers: [
      wrap<typeof followLog>('src/replica/members/follow-log.ts', {
        followLog: (followLog) => (turn) => {
          const { reports } = turn.state.activation;
          const before = [...reports];
          followLog(turn);
          for (const [member, held] of before) reports.set(member, held);
        },
      }),
    ],
    test: {
      file: 'test/replica/membership-scenes.test.ts',
      title: 'settling waits while too few report',
    },
  },
  // †
  {
    id: 'cut-not-in-the-record',
    rule: 'D',
    about: 'an update that names void records waits for the cut, and its record does not name it',
    wrappers: [
      wrap<typeof waiting>(
        'src/replica/gossip/waiting.ts',
        {
          coveredPast: (coveredPast) => (turn, request) => {
            const { membership } = turn.state;
            const past = coveredPast(turn, request);
            const { isVoided } = membership.normalise(request.prev);
            return past !== null && isVoided ? clipped(membership, request.prev) : past;
          },
        },
        'src/replica/gossip/updates.ts',
      ),
    ],
    test: {
      file: 'test/replica/membership-mutants.test.ts',
      title: 'become dependencies of an update whose client has seen void records',
    },
  },
  // 12
  {
    id: 'no-freeze',
    rule: 'D',
    about: 'records of a member that leaves are taken from everybody while the reports are made',
    wrappers: [
      wrap<typeof closedOrigins>('src/replica/gossip/membership/closed-origins.ts', {
        mayStore: (mayStore) => (state, from, origin, seq) =>
          pretending(from, { epoch: Number.POSITIVE_INFINITY }, () =>
            mayStore(state, from, origin, seq),
          ),
      }),
    ],
    test: {
      file: 'test/replica/membership-claim.test.ts',
      title: 'are accepted only from peers that froze the origin, until the origin is settled',
    },
  },
  // 12
  {
    id: 'frozen-against-everybody',
    rule: 'D',
    about: 'records of a member that leaves are taken from nobody until it is settled',
    wrappers: [
      wrap<typeof closedOrigins>('src/replica/gossip/membership/closed-origins.ts', {
        mayStore: (mayStore) => (state, from, origin, seq) =>
          pretending(from, { epoch: 0 }, () => mayStore(state, from, origin, seq)),
      }),
    ],
    test: {
      file: 'test/replica/membership-claim.test.ts',
      title: 'are accepted only from peers that froze the origin, until the origin is settled',
    },
  },
  // 13
  {
    id: 'nothing-clipped',
    rule: 'D',
    about:
      'a timestamp that names void records means them still: whoever has seen one waits for ever',
    wrappers: [
      normalising((normalise, _, told) => {
        const { timestamp, isVoided } = normalise(told);
        return { timestamp: isVoided ? told : timestamp, isVoided };
      }),
    ],
    test: {
      file: 'test/replica/membership-scenes.test.ts',
      title: 'a session that saw records of a lost disk is served once they are void',
    },
  },
  // 13
  {
    id: 'clipped-too-early',
    rule: 'D',
    about: 'what a leaving member made counts for nothing before it is settled',
    wrappers: [
      normalising((normalise, members, told) => {
        const open = [...told].filter(([origin]) => !members.isFrozen(origin));
        return normalise(VectorTimestamp.of(open));
      }),
    ],
    test: {
      file: 'test/log/membership.test.ts',
      title: 'a member that leaves is frozen first',
    },
  },
  {
    id: 'overtakes-dropped-origin',
    rule: 'D',
    about: 'a record executes before the dropped origins that its dependencies omit',
    wrappers: [
      wrap<typeof closedOrigins>('src/replica/gossip/membership/closed-origins.ts', {
        omittedPast: () => () => 0,
      }),
    ],
    test: {
      file: 'test/world/members/dropped-order.test.ts',
      title: 'when a replica replays its log',
    },
  },
  {
    id: 'absence-not-noted',
    rule: 'D',
    about: 'a member that is retired at the limit of the log counts as lost',
    wrappers: [
      wrap<typeof absence>('src/replica/members/absence.ts', {
        absencesWith: () => () => [],
        nextAbsences: () => () => null,
      }),
    ],
    test: {
      file: 'test/world/network/cut-off-site.test.ts',
      title: 'their own writes throughout the merge',
    },
  },
  {
    id: 'forgets-during-absence',
    rule: 'D',
    about: 'members forget sessions and tombstones that the updates of an absent member need',
    wrappers: [
      wrap<typeof horizon>('src/replica/gossip/retention/horizon.ts', {
        forgetOld: (forgetOld) => (turn) => {
          const kept = turn.state.membership.kept();
          const { absent: _, ...configuration } = kept.configuration;
          const state = { ...turn.state, membership: new Membership({ ...kept, configuration }) };
          forgetOld({ ...turn, state });
        },
      }),
    ],
    test: { file: 'test/world/network/cut-off-site.test.ts', title: 'revives no deleted key' },
  },
  {
    id: 'clipped-without-cut',
    rule: 'D',
    about: 'who was shown void records does not wait for the cut, where they may live on',
    wrappers: [
      normalising((normalise, members, told) => {
        const { isVoided } = normalise(told);
        return { timestamp: clipped(members, told), isVoided };
      }),
    ],
    test: {
      file: 'test/log/membership.test.ts',
      title: 'who was shown more waits for the cut',
    },
  },
];
