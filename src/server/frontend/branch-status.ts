/** Merges the members' reports on the branches into one entry for each branch. */

import { compareNames } from '../../base/ids.js';
import type { BranchReport, BranchStatus } from '../../base/peer-lag.js';

export interface BranchReporter {
  readonly name: string;
  readonly branches?: readonly BranchReport[];
}

/** A branch dials its members one by one, so a member that has missed it for a shorter time is not reported. */
const UNREACHED_MS = 60_000;

type LastSeen = BranchReport & { readonly member: string };

export function mergeBranches(members: readonly BranchReporter[], wallMs: number): BranchStatus[] {
  const lastSeen = members.flatMap(({ name: member, branches = [] }) =>
    branches.map((branch) => ({ ...branch, member })),
  );
  const latest = new Map<string, LastSeen>();
  for (const seen of lastSeen.toSorted(byRecency)) latest.set(seen.name, seen);
  const absenceOf = ({ absentSinceMs }: LastSeen): number =>
    Math.max(0, Math.round(wallMs - (absentSinceMs ?? wallMs)));
  return [...latest.values()]
    .toSorted((one, other) => compareNames(one.name, other.name))
    .map((seen) => {
      const { member, isRelayed, ...report } = seen;
      const all = lastSeen.filter(({ name }) => name === report.name);
      const missing = all.filter((each) => absenceOf(each) >= UNREACHED_MS);
      return {
        ...report,
        absentMs: absenceOf(seen),
        relay: isRelayed ? member : null,
        unreached: report.absentSinceMs === null ? missing.map((each) => each.member) : [],
        isOutdated: all.some(({ isOutdated }) => isOutdated),
        differs: all.some(({ differs }) => differs),
        // A member that has just started lacks the branch's report.
        health: report.health ?? all.find(({ health }) => health != null)?.health ?? null,
        furtherFailures: Math.max(...all.map(({ furtherFailures = 0 }) => furtherFailures)),
        rejection:
          all
            .flatMap(({ rejection }) => rejection ?? [])
            .toSorted((one, other) => other.atMs - one.atMs)[0] ?? null,
      };
    });
}

/** The relay has the newest report, then any connected member, then the member that has lost the branch last. */
const byRecency = (one: LastSeen, other: LastSeen): number =>
  Number(one.isRelayed) - Number(other.isRelayed) ||
  (one.absentSinceMs ?? Number.MAX_SAFE_INTEGER) - (other.absentSinceMs ?? Number.MAX_SAFE_INTEGER);
