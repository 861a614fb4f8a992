/** Bugs in branches (rules K). */

import type * as same from '../../src/base/json/same-values.js';
import type * as branch from '../../src/frontend/branch.js';
import type * as membership from '../../src/log/membership.js';
import type * as done from '../../src/offline/log/done.js';
import type * as losses from '../../src/offline/sending/loss-check.js';
import type * as links from '../../src/replica/branch-links.js';
import type * as summary from '../../src/replica/gossip/branches/branch-summary.js';
import type * as branches from '../../src/replica/gossip/branches/dropped-origins.js';
import type * as clocks from '../../src/replica/gossip/retention/clocks.js';
import type * as repair from '../../src/replica/gossip/links/repair.js';
import type * as absence from '../../src/replica/members/absence.js';
import type * as order from '../../src/replica/order/order.js';
import type * as questions from '../../src/server/replica/branches/branch-questions.js';
import type * as reports from '../../src/server/replica/branches/branch-reports.js';
import type * as quiet from '../../src/server/replica/quiet-links.js';
import type * as rollout from '../../src/server/replica/rollout.js';
import type { Mutant } from './mutant.js';
import { aroundReplica, override, pretending, wrap } from './wrappers.js';

const SERVING = 'test/world/branches/branches.test.ts';
const CHANGES = 'test/world/branches/branch-changes.test.ts';
const CLOCKS = 'test/world/branches/branch-clocks.test.ts';
const DEAD_DISK = 'test/offline/dead-disk.test.ts';
const PROBLEMS = 'test/world/branches/branch-problems.test.ts';
const UPGRADES = 'test/world/branches/branch-upgrades.test.ts';

export const BRANCH_MUTANTS: readonly Mutant[] = [
  {
    id: 'branches-count-in-quorum',
    rule: 'K1',
    about: 'a fresh query waits for the branches too',
    wrappers: [
      wrap<typeof membership>(
        'src/log/membership.ts',
        {
          readQuorumIn: (real) => (configuration) =>
            real(configuration) + (configuration.branches?.length ?? 0),
        },
        'src/frontend/state.ts',
      ),
    ],
    test: { file: SERVING, title: 'hold up no forced update' },
  },
  {
    id: 'branch-beats-often',
    rule: 'K2',
    about: 'a branch and a member exchange heartbeats as often as two members',
    wrappers: [
      wrap<typeof links>('src/replica/branch-links.ts', { isHeartbeatDue: () => () => true }),
    ],
    test: { file: 'test/world/network/site-traffic.test.ts', title: 'however many there are' },
  },
  {
    id: 'branch-link-stays-quiet',
    rule: 'K2',
    about: 'the link of a branch is not probed while records wait for it',
    wrappers: [
      wrap<typeof quiet>('src/server/replica/quiet-links.ts', {
        QuietLinks: (real) => override(real, { quietMsOf: () => 30_000 }),
      }),
    ],
    test: { file: 'test/world/branches/quiet-links.test.ts', title: 'after an update at br-1' },
  },
  {
    id: 'branch-keeps-relay',
    rule: 'K3',
    about: 'a branch keeps a relay that is cut off from the other members',
    wrappers: [
      wrap<typeof links>('src/replica/branch-links.ts', {
        chooseRelay: (real) => (turn) =>
          [...turn.state.peerByLink.values()].some(({ branchLink }) => branchLink.isRelay)
            ? []
            : real(turn),
      }),
    ],
    test: { file: SERVING, title: 'leaves a relay that is cut off' },
  },
  {
    id: 'branch-repairs-nothing',
    rule: 'K3',
    about: 'a branch does not pull what a heartbeat has named',
    wrappers: [
      wrap<typeof repair>('src/replica/gossip/links/repair.ts', {
        repairAfterHeartbeat: () => () => {},
      }),
    ],
    test: { file: SERVING, title: 'gets lost gossip' },
  },
  {
    id: 'branch-is-two-copies',
    rule: 'K4',
    about: 'a branch alone acknowledges an update with minCopies 2',
    wrappers: [wrap<typeof branch>('src/frontend/branch.ts', { wantsMembers: () => () => false })],
    test: { file: SERVING, title: 'updates with two copies' },
  },
  {
    id: 'summary-omits-branches',
    rule: 'K5',
    about: 'a branch compacts what the members hold, whatever the other branches hold',
    wrappers: [
      wrap<typeof summary>('src/replica/gossip/branches/branch-summary.ts', {
        summariseBranches: (real) => (state) => {
          real(state);
          state.branches.summary = { ...state.branches.summary, held: state.durable.value() };
        },
      }),
    ],
    test: { file: SERVING, title: 'keeps the body of an update' },
  },
  {
    id: 'drop-is-not-counted',
    rule: 'K6',
    about: 'a dropped origin leaves no trace in timestamps, although a branch lacks its records',
    wrappers: [
      wrap<typeof order>('src/replica/order/order.ts', {
        orderChange: (real) => (turn, change, past) =>
          real(
            turn,
            change.kind === 'drop' ? { kind: 'drop', origins: change.origins } : change,
            past,
          ),
      }),
    ],
    test: { file: SERVING, title: 'origins that have left the timestamps' },
  },
  {
    id: 'pull-omits-dropped',
    rule: 'K6',
    about: 'a member answers the pull of a branch without the origins that were dropped meanwhile',
    wrappers: [
      wrap<typeof branches>('src/replica/gossip/branches/dropped-origins.ts', {
        withDroppedOrigins: () => (_, fetch) => fetch,
      }),
    ],
    test: { file: SERVING, title: 'many origins' },
  },
  {
    id: 'branch-leaves-at-once',
    rule: 'K7',
    about: 'a branch is retired while a member does not answer',
    wrappers: [
      wrap<typeof absence>(
        'src/replica/members/absence.ts',
        { isGivenUp: () => () => true },
        'src/replica/members/propose.ts',
      ),
    ],
    test: { file: CHANGES, title: 'retire a branch only once' },
  },
  {
    id: 'outdated-branch-goes-on',
    rule: 'K8',
    about: 'a branch with an older service keeps asking for records that it cannot execute',
    wrappers: [
      aroundReplica(
        (real) => (state, event) => (event.kind === 'outdated' ? [] : real(state, event)),
      ),
    ],
    test: { file: CHANGES, title: 'use a new version of the service' },
  },
  {
    id: 'version-omits-branches',
    rule: 'K8',
    about: 'the cluster version rises once the members can run it, whatever the branches run',
    wrappers: [
      aroundReplica(
        (real) => (state, event) =>
          real(
            state,
            event.kind === 'common-version' ? { ...event, version: state.self.versions[1] } : event,
          ),
      ),
    ],
    test: { file: UPGRADES, title: 'waits for each branch' },
  },
  {
    id: 'obsolete-update-blocks',
    rule: 'K9',
    about: 'a member rejects the gossip of a branch for one update that the service has lost',
    wrappers: [
      wrap<typeof rollout>('src/server/replica/rollout.ts', {
        Rollout: (real) => override(real, { isObsolete: () => false }),
      }),
    ],
    test: { file: UPGRADES, title: 'fails alone' },
  },
  {
    id: 'branch-front-end-doubts-members',
    rule: 'K10',
    about: "the front end of a branch sets its own clock against the members' time",
    wrappers: [
      wrap<typeof branch>(
        'src/frontend/branch.ts',
        { isOwnBranch: () => () => false },
        'src/frontend/step.ts',
      ),
    ],
    test: { file: CLOCKS, title: 'continues from its data' },
  },
  {
    id: 'branch-believes-early-clock',
    rule: 'K10',
    about: 'a branch without a link believes a clock that is earlier than its data',
    wrappers: [
      wrap<typeof clocks>('src/replica/gossip/retention/clocks.ts', {
        trustedTime:
          (real) =>
          (state, ...times) =>
            pretending(state.self, { branch: undefined }, () => real(state, ...times)),
      }),
    ],
    test: { file: CLOCKS, title: 'continues from its data while its link is down' },
  },
  {
    id: 'branch-gets-raw-clock',
    rule: 'K10',
    about: 'a member reports its own clock to a branch, however wrong',
    wrappers: [
      wrap<typeof clocks>('src/replica/gossip/retention/clocks.ts', {
        timeForBranch:
          () =>
          ({ wallOffsetMs }, nowMs) =>
            Math.floor(nowMs + (wallOffsetMs ?? 0)),
      }),
    ],
    test: { file: CLOCKS, title: 'only member that it reaches' },
  },
  {
    id: 'branch-reports-always',
    rule: 'K11',
    about: 'a branch repeats its report although nothing has changed',
    wrappers: [
      wrap<typeof same>(
        'src/base/json/same-values.ts',
        { isSame: () => () => false },
        'src/server/replica/branches/own-report.ts',
      ),
    ],
    test: { file: PROBLEMS, title: 'costs an idle link nothing' },
  },
  {
    id: 'member-forgets-reports',
    rule: 'K11',
    about: 'a member that restarts forgets the problems of an absent branch',
    wrappers: [
      wrap<typeof reports>('src/server/replica/branches/branch-reports.ts', {
        readBranchReports: () => async () => [],
      }),
    ],
    test: { file: PROBLEMS, title: 'outlasts a restart' },
  },
  {
    id: 'member-keeps-request',
    rule: 'K12',
    about: "a member answers a request for a branch's updates with its own updates",
    wrappers: [
      wrap<typeof questions>('src/server/replica/branches/branch-questions.ts', {
        BranchQuestions: (real) => override(real, { take: () => false }),
      }),
    ],
    test: { file: PROBLEMS, title: 'settles its updates' },
  },
  {
    id: 'store-trusts-branch',
    rule: 'K13',
    about: 'a store never asks whether a branch still has its done updates',
    wrappers: [
      wrap<typeof losses>('src/offline/sending/loss-check.ts', {
        LossCheck: (real) => override(real, { isDue: false, advance() {} }),
      }),
    ],
    test: { file: DEAD_DISK, title: 'in their order' },
  },
  {
    id: 'store-stamps-lost-update',
    rule: 'K13',
    about: 'a store gives a lost update a new stamp, although the old disk may return',
    wrappers: [
      wrap<typeof done>('src/offline/log/done.ts', {
        requeueLost: (real) => (state, entry) => {
          real(state, entry);
          for (const pending of state.pending) pending.body = null;
        },
      }),
    ],
    test: { file: DEAD_DISK, title: 'old disk returns' },
  },
];
