/**
 * The first membership of a cluster that its branches refill (rule L6). The backup's origins count as dropped, so a
 * branch can tell which of its records the backup has. The backup's branches count as absent, so the horizon waits.
 */

import {
  isReservedOrigin,
  markOfCluster,
  type MemberId,
  memberIdOf,
  memberOf,
  type Name,
  nameOf,
  type Origin,
  originOf,
} from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { causalPart, VectorTimestamp } from '../timestamp/vector-timestamp.js';
import {
  type Absence,
  founded,
  type KeptMembership,
  type Membership,
  SESSIONS_CONTINUE,
} from './membership.js';

const RESTORED = 'restored';

/** The absence that stands for the branches which joined after the backup. The horizon has stood still while it lasts. */
export const OTHER_BRANCHES = memberIdOf('other-branches' as Name, RESTORED);

const isOfBackup = (id: MemberId): boolean => id.endsWith(`.${RESTORED}`);

/** Counts the forced updates of an earlier cluster, because `!0` starts again in the new cluster. */
export const forcedOriginOf = (clusterId: string): Origin =>
  originOf(OTHER_BRANCHES, markOfCluster(clusterId));

export const isRefilling = (membership: Membership): boolean => membership.isAbsent(OTHER_BRANCHES);

/** Whether the horizon is still the backup's, and has waited for this branch of the earlier cluster. */
export const hasWaitedFor = (membership: Membership, branch: Name): boolean =>
  isRefilling(membership) && membership.isRetired(memberIdOf(branch, RESTORED));

/**
 * Returns the absences whose branches may still bring back decisions of the office's own homes. If the backup lists no
 * branch, any branch may.
 */
export function awaitedForHomes(membership: Membership): MemberId[] {
  const absent = (membership.absent ?? []).map(({ id }) => id).filter(isOfBackup);
  if (absent.length === 0) return absent;
  const named = absent.filter((id) => id !== OTHER_BRANCHES);
  return membership.retiredIds.some((id) => id !== OTHER_BRANCHES && isOfBackup(id))
    ? named
    : absent;
}

/** Whether the office's homes wait for this branch of the earlier cluster. */
export const suppliesHomes = (membership: Membership, branch: Name): boolean =>
  awaitedForHomes(membership).some((id) => id === OTHER_BRANCHES || nameOf(id) === branch);

/** The absences of real replicas. */
export const absentReplicas = ({ absent = [] }: Membership): Absence[] =>
  absent.filter(({ id }) => id !== OTHER_BRANCHES);

interface BackedUp {
  readonly clusterId: string;
  readonly valueTimestamp: VectorTimestamp;
  readonly membership: KeptMembership;
  /** The last entry of the forced log that the backup reflects. */
  readonly ordered: number;
  readonly branches: readonly Name[];
  /** The retired replicas whose updates the cluster awaited (rule D10). */
  readonly awaited: readonly Name[];
}

/** Returns the part of the first membership that describes the backup. */
export function membershipAfter(backup: BackedUp): KeptMembership {
  const { clusterId, valueTimestamp, membership, ordered } = backup;
  // A recovery drops the forced log's origin, which the new cluster uses again.
  const dropped = membership.dropped.filter(({ origin }) => !isReservedOrigin(origin));
  const counts = new Map(dropped.map(({ origin, final }) => [origin, final]));
  for (const [origin, count] of causalPart(valueTimestamp)) counts.set(origin, count);
  counts.set(forcedOriginOf(clusterId), ordered);
  const awaited = backup.branches.map((name) => memberIdOf(name, RESTORED));
  const retired = [...completeIdentities(backup), ...awaited, OTHER_BRANCHES];
  const first = founded([], membership.configuration.version);
  const absent = awaited.map((id) => ({ id, untilMs: SESSIONS_CONTINUE }));
  return {
    ...first,
    configuration: { ...first.configuration, absent },
    dropped: [...counts].map(([origin, final]) => ({ origin, final })),
    retired: retired.map((id) => [id, VectorTimestamp.zero]),
  };
}

/** The retired identities whose updates the backup has. It may have forgotten them, so a stale disk must not repeat them. */
function completeIdentities({ membership, valueTimestamp, awaited }: BackedUp): MemberId[] {
  const ids = membership.retired.map(([id]) => id).filter((id) => !isOfBackup(id));
  const open = new Set<MemberId | null>(
    membership.isActivated ? [] : membership.configuration.leaving,
  );
  for (const [origin, { final }] of membership.settled)
    if (valueTimestamp.get(origin) < final) open.add(memberOf(origin));
  for (const name of awaited) open.add(ids.findLast((id) => nameOf(id) === name) ?? null);
  return ids.filter((id) => !open.has(id));
}

/** Gives a new cluster's first membership the description of its backup. */
export function refilled(
  first: KeptMembership,
  after: KeptMembership,
  wallMs: number,
): KeptMembership {
  const others = { id: OTHER_BRANCHES, untilMs: Math.floor(wallMs) + LIMITS.refillMs };
  const absent = [...(after.configuration.absent ?? []), others];
  // The branches may run nothing newer than the backup's version.
  const version = Math.min(first.configuration.version, after.configuration.version);
  return { ...after, configuration: { ...first.configuration, version, absent } };
}
