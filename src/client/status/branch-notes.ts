/** Describes the branches for `status`, the terminal and the page. A branch that is away for a few days is normal. */

import type { BranchStatus } from '../../base/peer-lag.js';
import { listed, span } from '../../base/text/phrases.js';
import { RENEW_BRANCH } from '../../base/text/recovery-command.js';
import type { ClusterStatus } from '../api.js';
import { describeLag } from './lag-notes.js';

/** Longer than a weekend with holidays. The alert HearsayBranchAway has the same limit. */
const LONG_ABSENCE_MS = 7 * 86_400_000;

interface Concern {
  /** Returns null if the concern does not apply to the branch. */
  readonly describe: (branch: BranchStatus) => string | null;
  readonly remedy: string | null;
}

const counted = (
  verb: string,
  count: number | undefined,
  noun: string,
  rest = '',
): string | null => (count ? `${verb} ${count} ${noun}${count === 1 ? '' : 's'}${rest}` : null);

/** The most urgent concern comes first. */
const CONCERNS: readonly Concern[] = [
  {
    describe: ({ health }) => (health?.disk === 'full' ? 'has a full disk' : null),
    remedy:
      'a branch with a full disk refuses updates that add data: free space there, and keep its data directory',
  },
  {
    describe: ({ rejection }) => (rejection == null ? null : `was rejected: ${rejection.reason}`),
    remedy:
      'the updates of a rejected branch may not arrive: remove the cause, and keep its data directory',
  },
  {
    describe: ({ health }) => counted('has lost', health?.lostUpdates, 'update', ' to damage'),
    remedy:
      'if a branch has lost updates, read its log, check its disk, and keep its data directory',
  },
  {
    describe: ({ health, name }) =>
      health?.mayRepeat
        ? `may have lost decisions, so the numbers of the home ${name} may repeat`
        : null,
    remedy:
      "if a home's numbers may repeat, compare its rows with the receipts that its tills have issued, and count its stock",
  },
  {
    describe: ({ health }) =>
      health?.historyFromMs === undefined
        ? null
        : `has refilled only the updates since ${new Date(health.historyFromMs).toISOString()}`,
    remedy:
      'if all branches have refilled only later updates, the updates between the backup and the earliest of those times are missing',
  },
  {
    describe: ({ health }) => counted('has', health?.unsettledUpdates, 'unsettled update'),
    remedy: '"hearsay unsettled" lists and resubmits the unsettled updates of connected branches',
  },
  {
    describe: ({ furtherFailures }) =>
      counted('has', furtherFailures, 'failed update', ' that the members lack'),
    remedy: '"hearsay failed" lists and retries the failed updates of connected branches',
  },
  {
    describe: ({ differs }) => (differs ? 'has another state after the same updates' : null),
    remedy: `if the state of a branch differs, fix the service and retry any failed updates; if it still differs, ${RENEW_BRANCH}`,
  },
  {
    describe: ({ isOutdated }) => (isOutdated ? 'is outdated' : null),
    remedy: 'upgrade an outdated branch: it sends its updates, but receives none',
  },
  {
    describe: ({ health }) => (health?.disk === 'low' ? 'is low on disk space' : null),
    remedy: 'free space at a branch before its disk is full',
  },
  {
    describe: ({ health }) => {
      const aheadMs = health?.clockAheadMs ?? 0;
      if (aheadMs === 0) return null;
      return `has a clock that is ${span(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}`;
    },
    remedy:
      'set the clock of a branch right: after a start without a link, it dates updates wrongly',
  },
  {
    describe: ({ absentMs }) =>
      absentMs >= LONG_ABSENCE_MS ? `is away for ${span(absentMs)}` : null,
    remedy:
      'the members keep all updates that an absent branch lacks; if the branch will not return, run: hearsay retire NAME',
  },
  {
    describe: ({ unreached }) =>
      unreached.length === 0 ? null : `does not reach ${unreached.join(', ')}`,
    remedy: 'a branch dials every voting member: add the missing addresses to its --join',
  },
  {
    describe: (branch) => (branch.catchUp === null ? null : `is ${describeLag(branch)}`),
    remedy: null,
  },
];

/** Describes what needs an operator's attention at a branch; empty if nothing does. */
export const concernsOf = (branch: BranchStatus): string =>
  CONCERNS.flatMap(({ describe }) => describe(branch) ?? []).join('; ');

/** Returns the branches that need attention, the most urgent first. */
export const branchesOfConcern = (branches: readonly BranchStatus[]): BranchStatus[] => [
  ...new Set(
    CONCERNS.flatMap(({ describe }) => branches.filter((each) => describe(each) !== null)),
  ),
];

export const branchRemedies = (branches: readonly BranchStatus[]): string[] =>
  CONCERNS.flatMap(({ describe, remedy }) =>
    remedy !== null && branches.some((each) => describe(each) !== null) ? [remedy] : [],
  );

/** Counts the branches, as in `50 branches: 38 connected, 12 away, 1 needs attention`. */
export function branchSummary(branches: readonly BranchStatus[]): string {
  const away = branches.filter(({ absentSinceMs }) => absentSinceMs !== null).length;
  const concerns = branchesOfConcern(branches).length;
  const counts = [
    `${branches.length - away} connected`,
    `${away} away`,
    ...(concerns === 0 ? [] : [`${concerns} need${concerns === 1 ? 's' : ''} attention`]),
  ];
  return `${branches.length} branch${branches.length === 1 ? '' : 'es'}: ${counts.join(', ')}`;
}

/** Names the branches that keep the cluster version from rising. Only the primary's knowledge decides (rule K8). */
export function heldVersionNotes({ members }: ClusterStatus): string[] {
  const names = members.find(({ role }) => role === 'primary')?.clusterVersionHeldBy ?? [];
  if (names.length === 0) return [];
  return [`the next cluster version waits for an upgrade of hearsay at ${listed(names)}`];
}

/** Whether the status comes from a branch that no voting member answers. */
export const isUnlinked = ({ branch, members }: ClusterStatus): boolean =>
  branch !== undefined && members.every(({ status }) => status.value === 'UNREACHABLE');

/** Describes the link of the branch whose front end has answered. */
export function ownBranchNotes(status: ClusterStatus): string[] {
  const { branch, members } = status;
  if (branch == null) return [];
  const { name, outdated = null, peerLags = [] } = branch;
  const upgrade =
    outdated === null ? [] : [`${name} receives no updates until it is upgraded: ${outdated}`];
  if (isUnlinked(status)) {
    const unsent = peerLags.length === 0 ? 0 : Math.min(...peerLags.map(({ records }) => records));
    return [
      `${name} is a branch without a link: no voting member answers`,
      `${name} serves causal updates, reads and the updates of its home alone; other forced updates and fresh reads need the link`,
      ...(unsent === 0 ? [] : [`records that ${name} sends when the link returns: ${unsent}`]),
      ...upgrade,
    ];
  }
  const silent = members.filter((member) => member.status.value === 'UNREACHABLE');
  if (silent.length === 0) return upgrade;
  const names = silent.map((member) => member.name).join(', ');
  return [
    `the branch ${name} does not reach ${names}; check its link, and run "hearsay status" at a voting member`,
    ...upgrade,
  ];
}
