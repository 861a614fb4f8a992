/**
 * Describes the members for `status`, the terminal and the page: their roles, wrong clocks (rules A31, H) and
 * diverged states (rule A17).
 */

import { doubtedClockNote } from '../../base/text/doubted-clock.js';
import { span } from '../../base/text/phrases.js';
import { LIMITS } from '../../base/limits.js';
import { recoveryCommand } from '../../base/text/recovery-command.js';
import type { ClusterStatus, MemberStatus } from '../api.js';

/** A clock that is further than this from the others' is wrong. */
const CLOCK_WRONG_MS = 10_000;

/** Lists the members, and the branch whose front end has answered. */
export const replicasOf = ({ members, branch }: ClusterStatus): readonly MemberStatus[] =>
  branch == null ? members : [...members, branch];

/** Lists the replicas that the asked front end can operate: its own branch, or else the members (rule M1). */
export const operableIn = ({ members, branch }: ClusterStatus): readonly MemberStatus[] =>
  branch === undefined ? members : branch === null ? [] : [branch];

/** Describes awaited replicas, returning sites, unsettled or lost updates, and long timestamps (rules D10 to D13, L3). */
export const absenceNotes = (
  members: readonly MemberStatus[],
  branches: ClusterStatus['branches'] = [],
): string[] => [
  ...[...new Set(members.flatMap(({ awaited = [] }) => awaited))].map((name) =>
    [...members, ...branches].some((replica) => replica.name === name)
      ? `${name} has returned, and its updates are being merged`
      : members.some(({ refillsForMs }) => refillsForMs !== undefined)
        ? `${name} has yet to refill the restored cluster; to give up its updates, run: hearsay retire ${name} --force`
        : awaitedNote(name),
  ),
  ...refillNotes(members),
  ...members.flatMap(({ name, standsIn }) =>
    standsIn === true
      ? `${name} was retired in its absence, and serves its site alone until it has rejoined; its log shows the progress`
      : [],
  ),
  ...members.flatMap(({ name, unsettledUpdates: count = 0 }) =>
    count > 0 ? `unsettled updates: ${count} at ${name}; "hearsay unsettled" lists them` : [],
  ),
  ...members.flatMap(({ name, lostUpdates: count = 0 }) =>
    count > 0
      ? `updates lost to damage: an estimated ${count} at ${name}; check its disk, and keep its archived directory`
      : [],
  ),
  ...originNotes(members),
];

export const awaitedNote = (name: string): string =>
  `${name} was retired in its absence, and the cluster keeps its tombstones until ${name} returns with its updates; to give those updates up, run: hearsay retire ${name} --force`;

function refillNotes(members: readonly MemberStatus[]): string[] {
  const forMs = Math.max(0, ...members.map(({ refillsForMs = 0 }) => refillsForMs));
  if (forMs === 0) return [];
  return [
    `the cluster keeps its tombstones for ${span(forMs)} or more, for branches that opened after its backup; if there are none, run: hearsay retire other-branches --force`,
  ];
}

function originNotes(members: readonly MemberStatus[]): string[] {
  const count = Math.max(0, ...members.map(({ valueTS }) => Object.keys(valueTS ?? {}).length));
  if (count <= LIMITS.openOrigins / 5) return [];
  return [
    `timestamps name ${count} starts, and at ${LIMITS.openOrigins} a restarted replica accepts no updates; upgrade and connect every member, or retire it`,
  ];
}

/** Names the remedies while too few members answer. If all missing members have new disks, `waitsFor` does that. */
export function majorityNotes({ members, branch }: ClusterStatus): string[] {
  // A branch cannot tell a lost majority from a fault of its own link.
  if (branch !== undefined) return [];
  const silent = members.filter(({ status }) => status.value === 'UNREACHABLE');
  const lost = members.filter((member) => silent.includes(member) || member.isMember === false);
  const survivors = members.filter((member) => !lost.includes(member));
  if (silent.length === 0 || survivors.length === 0 || survivors.length > lost.length) return [];
  // The front end of a returning site ignores the other members, which may well have a majority.
  if (members.some(({ standsIn }) => standsIn === true)) return [];
  // A member that its peers hear is not lost.
  const heard = silent.filter(({ connectedTo }) => connectedTo !== undefined);
  if (survivors.length + heard.length > lost.length - heard.length) return [];
  return [
    `no majority answers: start or reconnect ${namesOf(silent).join(', ')}`,
    `only if the missing disks are gone for good, with the updates that only they held, run: ${recoveryCommand(namesOf(survivors), namesOf(lost))}`,
  ];
}

const namesOf = (members: readonly MemberStatus[]): string[] => members.map(({ name }) => name);

/** Names the voting members that run but lack a connection, which is typical of sites behind NAT. */
export function connectionNotes({ members, branch }: ClusterStatus): string[] {
  const isSilent = ({ status }: MemberStatus): boolean => status.value === 'UNREACHABLE';
  const running = members.filter(
    (member) =>
      member.isMember !== false && (!isSilent(member) || member.connectedTo !== undefined),
  );
  const lacks = ({ peerLags = [] }: MemberStatus, peer: MemberStatus): boolean =>
    peerLags.some(({ name, absentSinceMs }) => name === peer.name && absentSinceMs !== null);
  const apart = running.flatMap((member, index) => {
    const peers = running
      .slice(index + 1)
      .filter((peer) => lacks(member, peer) || lacks(peer, member));
    return peers.length === 0
      ? []
      : [
          `${member.name} has no connection to ${namesOf(peers).join(', ')}, although all of them run`,
        ];
  });
  const hidden = (branch === undefined ? running.filter(isSilent) : []).map(
    ({ name, address, connectedTo = [] }) =>
      `${name} is connected to ${connectedTo.join(', ')}, but this front end cannot dial it at ${address}`,
  );
  return [...hidden, ...apart];
}

/** What a replica does with each status that an operator can set. */
export const STATUS_MEANINGS = {
  ACTIVE: 'takes requests, and reports ACTIVE under any load',
  OVERLOADED: 'still takes requests, but front ends prefer ACTIVE replicas',
  OFFLINE: 'drained; takes no requests, but still gossips and votes',
  random: 'switches among ACTIVE, OVERLOADED and OFFLINE every 3 to 10 s',
  auto: 'reports ACTIVE or OVERLOADED by its measured load, as after a start',
} as const;

/** A replica with a new disk serves nothing until it is a member, whatever its load. */
export const statusOf = ({ status, isMember }: MemberStatus): string =>
  isMember === false && status.value === 'ACTIVE' ? 'JOINING' : status.value;

export function clockWarnings(members: readonly MemberStatus[]): string[] {
  return [...members.flatMap(wrongClock), ...floorsAhead(members), ...stampsAhead(members)];
}

function wrongClock({ name, clockAheadMs, clockDoubtedMs = 0 }: MemberStatus): string[] {
  if (clockDoubtedMs !== 0) return [doubtedClockNote(name, clockDoubtedMs)];
  if (clockAheadMs === null || Math.abs(clockAheadMs) <= CLOCK_WRONG_MS) return [];
  const side = clockAheadMs > 0 ? 'ahead of' : 'behind';
  return [
    `the clock of ${name} is ${Math.round(Math.abs(clockAheadMs) / 1000)} s ${side} the others'`,
  ];
}

function floorsAhead(members: readonly MemberStatus[]): string[] {
  const lines = members.flatMap(({ name, floorAheadMs = 0 }) =>
    floorAheadMs === 0
      ? []
      : [
          `${name} rejects causal updates as EXPIRED for the next ${span(floorAheadMs)}, because a clock is or was wrong`,
        ],
  );
  const remedy =
    'set the clocks right, and upgrade and start (or retire) every member; the repair is then automatic';
  return lines.length === 0 ? [] : [...lines, remedy];
}

function stampsAhead(members: readonly MemberStatus[]): string[] {
  const aheadMs = Math.max(0, ...members.map(({ stampsAheadMs = 0 }) => stampsAheadMs));
  if (aheadMs === 0) return [];
  return [
    `write times are ${span(aheadMs)} ahead of the clocks; updates work, but check the clocks`,
  ];
}

export type StateReport = Pick<
  MemberStatus,
  'name' | 'stateHash' | 'statePosition' | 'differsFrom' | 'divergenceCauses'
>;

/** Returns one sentence for each member that stands out, beginning with the member that differs from most others. */
export function divergences(members: readonly StateReport[]): string[] {
  const [worst] = members
    .map((member) => ({ member, others: members.filter((other) => differ(member, other)) }))
    .toSorted((one, other) => other.others.length - one.others.length);
  if (worst === undefined || worst.others.length === 0) return [];
  const names = worst.others.map(({ name }) => name).join(', ');
  const causes = worst.others.flatMap(({ name }) => worst.member.divergenceCauses?.[name] ?? []);
  const explanation = [...new Set(causes)].map((cause) => `; ${cause}`).join('');
  return [
    `the state of ${worst.member.name} differs from ${names} after the same updates${explanation}`,
    ...divergences(members.filter((member) => member !== worst.member)),
  ];
}

/** Whether both reports have a hash, taken after the same updates. */
const areComparable = (one: StateReport, other: StateReport): boolean =>
  one.stateHash !== null &&
  other.stateHash !== null &&
  one.statePosition !== undefined &&
  one.statePosition === other.statePosition;

/** Hashes in the reports are newer than the replicas' own comparison. */
function differ(one: StateReport, other: StateReport): boolean {
  if (areComparable(one, other)) return one.stateHash !== other.stateHash;
  return (
    one.differsFrom?.includes(other.name) === true || other.differsFrom?.includes(one.name) === true
  );
}

/** A replica is a learner until the members have accepted its join or its restart. A branch serves without them. */
export function roleOf({ role, epoch }: Pick<MemberStatus, 'role' | 'epoch'>): string {
  if (role === null) return '-';
  return epoch === 0 && role !== 'branch' ? 'learner' : role;
}
