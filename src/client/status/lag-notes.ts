/** Describes absent and lagging members for `status`, the terminal and the page (rule A38). */

import { describeBytes } from '../../base/bytes.js';
import type { PeerLag } from '../../base/peer-lag.js';
import type { MemberStatus } from '../api.js';

type Reporter = Pick<MemberStatus, 'name' | 'peerLags' | 'backlog'> &
  Partial<Pick<MemberStatus, 'lagRecords'>>;

/** Returns a sentence for each absent or lagging member, and for the backlogs on disk. */
export const lagNotes = (members: readonly Reporter[]): string[] => [
  ...members.flatMap((member) => {
    const note = lagNote(members, member);
    return note === null ? [] : [`${member.name} is ${note}`];
  }),
  ...backlogNotes(members),
];

/** Describes one member as its peers see it; null if it is connected and up to date. */
function lagNote(members: readonly Reporter[], { name, lagRecords }: Reporter): string | null {
  const lags = members
    .flatMap(({ peerLags = [] }) => peerLags.filter((lag) => lag.name === name))
    .toSorted((one, other) => other.records - one.records);
  const connected = lags.filter(({ absentSinceMs }) => absentSinceMs === null);
  // The peer that has lost the member last has its newest report.
  const [last] = lags.toSorted((one, other) => sinceOf(other) - sinceOf(one));
  const lag = connected.length > 0 ? connected.find(({ catchUp }) => catchUp !== null) : last;
  if (lag === undefined) return null;
  // Each peer counts only the records that it holds itself. The column LAG counts the records of all peers.
  return describeLag({ ...lag, records: lagRecords ?? lag.records });
}

const sinceOf = ({ absentSinceMs }: PeerLag): number => absentSinceMs ?? 0;

/** Describes an absent or lagging replica; null if it is connected and up to date. */
export function describeLag(lag: PeerLag): string | null {
  if (lag.absentSinceMs !== null)
    return `absent since ${timeOf(lag.absentSinceMs)}, and ${lacks(lag)}`;
  if (lag.catchUp === null) return null;
  const { sinceMs, received } = lag.catchUp;
  const percent = lag.records === 0 ? 100 : Math.floor((100 * received) / (received + lag.records));
  return `catching up since ${timeOf(sinceMs)} (${percent}% done), and ${lacks(lag)}`;
}

function lacks({ records, oldestMs }: PeerLag): string {
  if (records === 0) return 'lacks nothing';
  const count = `lacks ${records.toLocaleString('en-US')} record${records === 1 ? '' : 's'}`;
  return oldestMs === null ? count : `${count} from ${timeOf(oldestMs)} on`;
}

export function timeOf(ms: number): string {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return 'an unknown time';
  return `${date.toISOString().slice(0, -':00.000Z'.length).replace('T', ' ')} UTC`;
}

function backlogNotes(members: readonly Reporter[]): string[] {
  const sizes = members.flatMap(({ name, backlog }) =>
    backlog === undefined || backlog.bytes === 0
      ? []
      : [`${describeBytes(backlog.bytes)} at ${name}`],
  );
  const damages = members
    .filter(({ backlog }) => backlog?.isDamaged === true)
    .map(
      ({ name }) =>
        `the backlog of ${name} is damaged: keep its data directory, and see "A backlog is damaged" in docs/operating/emergencies.md`,
    );
  return sizes.length === 0 ? damages : [`backlog on disk: ${sizes.join(', ')}`, ...damages];
}
