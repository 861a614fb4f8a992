/** The table of all warnings about a cluster. `hearsay status`, the page and the terminal client each show every row. */

import { describeBytes } from '../../base/bytes.js';
import type { ClusterStatus, MemberStatus } from '../api.js';
import {
  branchesOfConcern,
  branchRemedies,
  concernsOf,
  heldVersionNotes,
  ownBranchNotes,
} from './branch-notes.js';
import { jobFindings, jobRemedies } from './job-notes.js';
import { lagNotes } from './lag-notes.js';
import {
  absenceNotes,
  clockWarnings,
  connectionNotes,
  divergences,
  majorityNotes,
  replicasOf,
} from './member-notes.js';
import { orphanRemedy, SAME_TABLES } from '../../base/text/table-remedies.js';
import { SECOND_BODY_REMEDY, secondBodyText } from '../../base/text/second-bodies.js';

/** The most branches that a screen names, unless the user asks for all. */
export const BRANCHES_NAMED = 10;

interface Row {
  /** A fault needs an operator. A notice describes a condition that often ends by itself. */
  readonly severity: 'fault' | 'notice';
  /** Returns one sentence for each finding, and none if the warning does not apply. */
  readonly find: (status: ClusterStatus) => readonly string[];
  /** Omitted if the findings name their own remedies, or need none. */
  readonly remedies?: (status: ClusterStatus) => readonly string[];
}

const eachReplica =
  (describe: (replica: MemberStatus) => string | readonly string[]): Row['find'] =>
  (status) =>
    replicasOf(status).flatMap(describe);

/** The rows have the order of `hearsay status`. Programs parse its sentences, so keep their words. */
const WARNINGS = {
  branches: {
    severity: 'fault',
    find: ({ branches = [] }) =>
      branchesOfConcern(branches)
        .slice(0, BRANCHES_NAMED)
        .map((branch) => `${branch.name} ${concernsOf(branch)}`),
    remedies: ({ branches = [] }) => branchRemedies(branches),
  },
  heldVersion: { severity: 'notice', find: heldVersionNotes },
  ownBranch: { severity: 'notice', find: ownBranchNotes },
  lag: { severity: 'notice', find: ({ members }) => lagNotes(members) },
  waits: {
    severity: 'notice',
    find: eachReplica(({ name, waitsFor }) =>
      waitsFor === null ? [] : `${name} waits for ${waitsFor}`,
    ),
  },
  connections: {
    severity: 'notice',
    find: connectionNotes,
    remedies: () => [
      'voting members must reach each other: if this lasts, check firewalls and --advertise; a site behind NAT needs "hearsay serve --branch" (docs/operating/branches.md)',
    ],
  },
  majority: {
    severity: 'fault',
    find: (status) => majorityNotes(status).slice(0, 1),
    remedies: (status) => majorityNotes(status).slice(1),
  },
  failedUpdates: { severity: 'fault', find: failedUpdates },
  jobs: { severity: 'fault', find: jobFindings, remedies: jobRemedies },
  secondBodies: { severity: 'notice', find: secondBodies, remedies: () => [SECOND_BODY_REMEDY] },
  duplicates: {
    severity: 'notice',
    find: (status) =>
      duplicatesIn(status).map(
        ({ table, columns, values }) =>
          `DUPLICATES: rows of ${table} share ${values} ${values === 1 ? 'value' : 'values'} of the unique ${columns.join(' and ')}`,
      ),
    remedies: (status) =>
      duplicatesIn(status).map(({ table, columns }) => {
        const list = columns.map((column) => `[${column}]`).join(', ');
        const shared = `SELECT ${list} FROM [${table}] GROUP BY ${list} HAVING count(*) > 1`;
        return `change or remove those rows with your updates; to list them: hearsay sql "SELECT * FROM [${table}] WHERE (${list}) IN (${shared})"`;
      }),
  },
  orphans: {
    severity: 'notice',
    find: (status) =>
      orphansIn(status).map(
        ({ table, parent, rows }) =>
          `ORPHANS: ${rows} ${rows === 1 ? 'row' : 'rows'} of ${table} without a row of ${parent}`,
      ),
    remedies: (status) => orphansIn(status).map(({ sql }) => orphanRemedy(sql)),
  },
  spare: {
    severity: 'notice',
    find: eachReplica(({ name, spare }) =>
      spare
        ? `${name} keeps ${spare.names.join(', ')} for another build, in ${spare.hasMore ? 'at least ' : ''}${spare.rows} ${spare.rows === 1 ? 'row' : 'rows'}`
        : [],
    ),
    remedies: () => [
      'a build that declares these names shows their values; a migration that drops them deletes the values',
    ],
  },
  builds: {
    severity: 'notice',
    find: differingBuilds,
    remedies: () => ['finish the rollout, or give every member the same files'],
  },
  missingFiles: {
    severity: 'notice',
    find: eachReplica(({ name, files }) =>
      files?.missing ? `${name} lacks ${files.missing} of the files that rows name` : [],
    ),
    remedies: () => [
      'members copy files from each other; a file that all lack is still on its device, or needs a backup',
      'a reference that an update copies to another scope brings its bytes only if its column has acceptsCopies: true',
    ],
  },
  files: {
    severity: 'fault',
    find: ({ members }) =>
      members.flatMap(({ name, files }) => {
        if (files?.error) return `${name} cannot keep its files: ${files.error}`;
        if (files === undefined || files.bytes < 0.9 * files.quotaBytes) return [];
        return `the files of ${name} take ${describeBytes(files.bytes)} of ${describeBytes(files.quotaBytes)}: raise --file-quota`;
      }),
  },
  disk: {
    severity: 'fault',
    find: eachReplica(diskShortage),
    remedies: () => ['delete data, free space or enlarge the disk'],
  },
  limits: {
    severity: 'fault',
    find: (status) =>
      [...replicasOf(status), ...status.frontends].flatMap(({ name, limitsOff = null }) =>
        limitsOff === null ? [] : `LIMITS OFF: ${name} cannot stop service code: ${limitsOff}`,
      ),
  },
  math: {
    severity: 'fault',
    find: eachReplica(({ name, mathWarnings = [] }) =>
      mathWarnings.map((warning) => `MATH DIFFERS at ${name}: ${warning}`),
    ),
  },
  tables: {
    severity: 'fault',
    find: eachReplica(({ name, tableConflicts = [] }) =>
      tableConflicts.map((conflict) => `TABLES DIFFER at ${name}: ${conflict}`),
    ),
    remedies: () => [SAME_TABLES],
  },
  absences: {
    severity: 'fault',
    find: (status) => absenceNotes(replicasOf(status), status.branches),
  },
  clocks: { severity: 'fault', find: (status) => clockWarnings(replicasOf(status)) },
  divergence: {
    severity: 'fault',
    find: ({ members }) => divergences(members).map((sentence) => `DIVERGED: ${sentence}`),
    remedies: () => [
      'Make every update of the service deterministic and every causal update commute. To replace the state of NAME, run: hearsay rebuild NAME --from PEER',
    ],
  },
  rebuilds: {
    severity: 'notice',
    find: ({ members }) =>
      members.flatMap(({ name, rebuildsFrom = null }) =>
        rebuildsFrom === null ? [] : `${name} is leaving to be rebuilt from ${rebuildsFrom}`,
      ),
  },
} satisfies Record<string, Row>;

export type WarningKind = keyof typeof WARNINGS;

export interface Warning {
  readonly kind: WarningKind;
  readonly severity: Row['severity'];
  readonly findings: readonly string[];
  readonly remedies: readonly string[];
}

/** Returns the warnings that apply, in the order of the table. */
export function warningsOf(status: ClusterStatus): Warning[] {
  const rows = Object.entries(WARNINGS) as [WarningKind, Row][];
  return rows.flatMap(([kind, { severity, find, remedies }]) => {
    const findings = find(status);
    if (findings.length === 0) return [];
    return { kind, severity, findings, remedies: remedies?.(status) ?? [] };
  });
}

/** Sorts warnings for a screen, whose end may be out of sight. */
export const faultsFirst = (warnings: readonly Warning[]): Warning[] =>
  warnings.toSorted(
    (one, other) => Number(other.severity === 'fault') - Number(one.severity === 'fault'),
  );

function failedUpdates(status: ClusterStatus): string[] {
  const counts = replicasOf(status).flatMap(({ name, failedUpdates: count }) =>
    (count ?? 0) > 0 ? `${count} at ${name}` : [],
  );
  return counts.length === 0
    ? []
    : [`failed updates: ${counts.join(', ')}; "hearsay failed" lists them`];
}

/** `status --json` has the others. */
const SECOND_BODIES_NAMED = 5;

/** The lines of versions show every other difference, but not a changed function. */
function differingBuilds({ members }: ClusterStatus): string[] {
  const known = members.filter(({ serviceBuild }) => serviceBuild != null);
  const builds = [...new Set(known.map(({ serviceBuild }) => serviceBuild))];
  if (builds.length < 2 || new Set(known.map(({ serviceDigest }) => serviceDigest)).size > 1)
    return [];
  const groups = builds.map((build) =>
    known.flatMap(({ name, serviceBuild }) => (serviceBuild === build ? name : [])).join(', '),
  );
  return [`the service's code differs between ${groups.join(' and ')}`];
}

/** Members find the same duplicates, so each list counts once. */
function duplicatesIn(status: ClusterStatus): NonNullable<MemberStatus['duplicates']> {
  const all = replicasOf(status).flatMap((each) => each.duplicates ?? []);
  return [...new Map(all.map((each) => [[each.table, ...each.columns].join(), each])).values()];
}

function orphansIn(status: ClusterStatus): NonNullable<MemberStatus['orphans']> {
  const all = replicasOf(status).flatMap((each) => each.orphans ?? []);
  return [...new Map(all.map((each) => [each.sql, each])).values()];
}

function secondBodies(status: ClusterStatus): string[] {
  const all = replicasOf(status).flatMap((each) => each.secondBodies?.latest ?? []);
  const texts = [...new Set(all.map(secondBodyText))];
  const further = texts.splice(SECOND_BODIES_NAMED).length;
  return further === 0 ? texts : [...texts, `"hearsay status --json" lists ${further} more`];
}

function diskShortage({ name, disk }: MemberStatus): string[] {
  if (disk == null || disk.level === 'ok') return [];
  const free = describeBytes(disk.freeBytes);
  const reserve = describeBytes(disk.reserveBytes);
  return disk.level === 'low'
    ? [`DISK LOW: ${name} has ${free} free, and will refuse updates that add data at ${reserve}`]
    : [`DISK FULL: ${name} has ${free} free, and refuses updates that add data below ${reserve}`];
}
