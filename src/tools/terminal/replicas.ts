/**
 * Updates and draws the list of replicas, in which the user can break a replica or set its status. The open list polls
 * the cluster. Each opening has an id, so late answers for an earlier list are ignored.
 */

import { epochName, sourceName } from '../../base/text/screen-names.js';
import type { ClusterStatus, MemberStatus } from '../../client/api.js';
import { branchSummary, isUnlinked } from '../../client/status/branch-notes.js';
import { roleOf, STATUS_MEANINGS, statusOf } from '../../client/status/member-notes.js';
import { faultsFirst, warningsOf } from '../../client/status/warnings.js';
import { GONE_MEANING } from '../cluster/gone.js';
import { withMembers } from './fault-keys.js';
import { type Condition, conditionOf, goneIn } from './faults.js';
import { openInside } from './inside.js';
import { lagLines } from './lag-lines.js';
import { clip, type Line, pad, type Role, span, wrap } from './line.js';
import { andThen, only, type Step } from './request.js';
import { around, clamp, type Move, scrolled } from './scroll.js';
import {
  type ClusterFaults,
  type Replicas,
  type SettableStatus,
  type Size,
  type State,
  STATUSES,
} from './state.js';

/** The pause between status requests. */
const ASK_AGAIN_MS = 1000;

export function openReplicas(state: State, leadsInside: boolean): Step {
  const id = state.nextId;
  const replicas: Replicas = {
    ...{ id, status: null, failure: null, leadsInside },
    ...{ chosen: null, value: 'ACTIVE', note: null },
  };
  return {
    state: { ...state, nextId: id + 1, replicas },
    requests: [{ kind: 'get-status', id, afterMs: 0 }],
  };
}

/** Stores the cluster's status or the error, and schedules the next request. */
export function statusReceived(state: State, id: number, answer: ClusterStatus | Error): Step {
  const { replicas } = state;
  if (replicas === null || replicas.id !== id) return only(state);
  const requests = [{ kind: 'get-status', id, afterMs: ASK_AGAIN_MS }] as const;
  if (answer instanceof Error) {
    return { state: { ...state, replicas: { ...replicas, failure: answer.message } }, requests };
  }
  const names = answer.members.map(({ name }) => name);
  const stays = replicas.chosen !== null && names.includes(replicas.chosen);
  const chosen = stays ? replicas.chosen : (names[0] ?? null);
  const known = { ...replicas, status: answer, failure: null, chosen, leadsInside: false };
  const listed = { state: { ...withMembers(state, answer), replicas: known }, requests };
  return replicas.leadsInside ? andThen(listed, (next) => openInside(next, 0)) : listed;
}

export function moveChosen(state: State, replicas: Replicas, action: Move): State {
  const names = replicas.status?.members.map(({ name }) => name) ?? [];
  const present = Math.max(0, names.indexOf(replicas.chosen ?? ''));
  const index = scrolled(present, action, state.size.rows, names.length - 1);
  return { ...state, replicas: { ...replicas, chosen: names[index] ?? null, note: null } };
}

export function chooseStatus(state: State, replicas: Replicas, by: 1 | -1): State {
  const index = clamp(STATUSES.indexOf(replicas.value) + by, 0, STATUSES.length - 1);
  const value = STATUSES[index] ?? replicas.value;
  return { ...state, replicas: { ...replicas, value, note: null } };
}

export function setStatus(state: State, replicas: Replicas): Step {
  const { id, chosen: name, value } = replicas;
  if (name === null) return only(state);
  const note = { text: `setting ${name} to ${value} …`, role: 'faint' } as const;
  return {
    state: { ...state, replicas: { ...replicas, note } },
    requests: [{ kind: 'set-status', id, name, value }],
  };
}

/** Shows the result of setting a replica's status. */
export function statusSet(
  state: State,
  id: number,
  done: { readonly name: string; readonly value: SettableStatus; readonly error: string | null },
): State {
  const { replicas } = state;
  if (replicas === null || replicas.id !== id) return state;
  const { name, value, error } = done;
  const note =
    error === null
      ? ({ text: `${name} is set to ${value}`, role: 'good' } as const)
      : ({ text: `cannot set ${name} to ${value}: ${error}`, role: 'bad' } as const);
  return { ...state, replicas: { ...replicas, note } };
}

/** The widths of all columns except the last. */
const WIDTHS = { name: 9, role: 10, status: 23, lag: 6, counted: 9 } as const;

export function replicasLines(
  replicas: Replicas,
  faults: ClusterFaults,
  { columns, rows }: Size,
): Line[] {
  const { status, failure, note } = replicas;
  const lags = lagLines(faults);
  const below = [
    [],
    ...(lags.length === 0 ? [] : [...lags, []]),
    ...choiceLines(replicas, columns),
    ...(note === null ? [] : wrap(note.text, columns, note.role)),
    ...(failure === null ? [] : wrap(failure, columns, 'bad')),
  ];
  if (status === null) return [[span('Asking the replicas …', 'faint')], ...below];
  const above = [...headLines(status, columns), HEADING];
  const members = status.members.map((member) =>
    memberLine(member, replicas.chosen, conditionOf(faults, member.name)),
  );
  const chosen = status.members.findIndex(({ name }) => name === replicas.chosen);
  const processes = [
    ...members,
    ...goneIn(faults).map(goneLine),
    ...status.frontends.map(frontendLine),
  ];
  const warnings = warningLines(status, columns);
  const room = Math.max(1, rows - above.length - below.length);
  // A long list scrolls, and leaves up to half of the room to the warnings.
  const listRoom = room - Math.min(warnings.length, Math.floor(room / 2));
  const list = around(processes, Math.max(0, chosen), listRoom);
  return [...above, ...list, ...below, ...shortened(warnings, room - list.length)];
}

function warningLines(status: ClusterStatus, columns: number): Line[] {
  const lines = faultsFirst(warningsOf(status)).flatMap(({ severity, findings, remedies }) => [
    ...findings.flatMap((text) => wrap(text, columns, severity === 'fault' ? 'bad' : 'warning')),
    ...remedies.flatMap((text) => wrap(text, columns, 'plain')),
  ]);
  return lines.length === 0 ? [] : [[], ...lines];
}

function shortened(warnings: readonly Line[], rows: number): readonly Line[] {
  if (warnings.length <= rows) return warnings;
  const shown = warnings.slice(0, Math.max(0, rows - 1));
  const rest = `… ${warnings.length - shown.length} more lines; "hearsay status" prints all warnings`;
  return [...shown, [span(rest, 'strong')]];
}

const HEADING: Line = [
  span('   '),
  span(pad('replica', WIDTHS.name), 'faint'),
  span(pad('role', WIDTHS.role), 'faint'),
  span(pad('status', WIDTHS.status), 'faint'),
  span(pad('lag', WIDTHS.lag), 'faint'),
  span(pad('in sync', WIDTHS.counted), 'faint'),
  span('address', 'faint'),
];

/** Draws cluster, epoch and primary, and counts the branches. */
function headLines(status: ClusterStatus, columns: number): Line[] {
  const { clusterId, epoch, view, branches } = status;
  const [primary = ''] = view?.owner.split('.') ?? [];
  return [
    [
      span('cluster ', 'faint'),
      span(clip(clusterId, 24)),
      span(`   ${epochName(epoch)}`),
      ...(view === null
        ? [span(isUnlinked(status) ? '   no link' : '   no primary', 'warning')]
        : [span('   view ', 'faint'), span(`${view.n}`), span(' led by ', 'faint'), span(primary)]),
    ],
    ...(branches === undefined ? [] : wrap(branchSummary(branches), columns, 'plain')),
    [],
  ];
}

function memberLine(
  member: MemberStatus,
  chosen: string | null,
  condition: Condition | null,
): Line {
  const { name, status, lagRecords, counted, address } = member;
  const isChosen = name === chosen;
  const cause = condition ?? sourceName(status.source);
  const shown = cause === 'auto' ? statusOf(member) : `${status.value} (${cause})`;
  return [
    span(isChosen ? ' ▸ ' : '   ', 'strong'),
    span(pad(name, WIDTHS.name), isChosen ? 'selected' : 'plain'),
    span(pad(roleOf(member), WIDTHS.role), member.role === 'primary' ? 'strong' : 'plain'),
    span(pad(shown, WIDTHS.status), STATUS_ROLES[status.value]),
    span(pad(lagRecords === null ? '-' : String(lagRecords), WIDTHS.lag)),
    span(pad(counted === null ? '-' : counted ? 'yes' : 'no', WIDTHS.counted)),
    span(address, 'faint'),
  ];
}

const STATUS_ROLES: Readonly<Record<MemberStatus['status']['value'], Role>> = {
  ACTIVE: 'good',
  OVERLOADED: 'warning',
  OFFLINE: 'warning',
  UNREACHABLE: 'bad',
};

const goneLine = (name: string): Line => [
  span(`   ${pad(name, WIDTHS.name)}`),
  span(pad('gone', WIDTHS.role), 'bad'),
  span(GONE_MEANING, 'faint'),
];

function frontendLine({ name, address }: ClusterStatus['frontends'][number]): Line {
  const { role, status, lag, counted } = WIDTHS;
  return [
    span('   '),
    span(pad(name, WIDTHS.name)),
    span(pad('front end', role + status + lag + counted), 'faint'),
    span(address, 'faint'),
  ];
}

/** Draws the settable statuses, and explains the selected one. */
function choiceLines({ chosen, value }: Replicas, columns: number): Line[] {
  if (chosen === null) return [];
  const choices = STATUSES.map((each) => span(` ${each} `, each === value ? 'selected' : 'plain'));
  return [
    [span(`set ${chosen} to `, 'faint'), ...choices, span('  (Right, Enter)', 'faint')],
    ...wrap(`${value}: ${STATUS_MEANINGS[value]}`, columns, 'faint'),
  ];
}
