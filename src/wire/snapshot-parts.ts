/** Encodes the protocol's state in a snapshot. Each of the last two parts begins with the tables of a frame. */

import type { ExecutedEntries } from '../log/executed-table.js';
import type { KeptOrder } from '../log/forced-log.js';
import type { KeptMembership } from '../log/membership.js';
import type { KeptResults } from '../log/results-table.js';
import type { KeptLog } from '../log/update-log.js';
import type { Stamp } from '../timestamp/stamp.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import {
  ballot,
  digest,
  type Field,
  fields,
  flag,
  list,
  memberId,
  nullable,
  optional,
  origin,
  originText,
  session,
  since,
  stamp,
  text,
  timestamp,
  tuple,
  whole,
} from './fields.js';
import { type FrameReader, FrameWriter } from './frame.js';
import {
  configuration,
  CREDENTIAL,
  entry,
  final,
  forcedOutcome,
  memberNote,
  recordBody,
  SEALS,
} from './log-fields.js';
import { malformed } from './unpack.js';

export interface Kept {
  readonly membership: KeptMembership | null;
  readonly forced: KeptOrder | null;
  readonly log: KeptLog;
}

const flatSettlement = tuple(origin, whole(), timestamp);

const settlement: Field<KeptMembership['settled'][number]> = {
  encode: ([of, { final: end, cut }], to) => flatSettlement.encode([of, end, cut], to),
  read: (from) => {
    const [of, end, cut] = flatSettlement.read(from);
    return [of, { final: end, cut }];
  },
};

const MEMBERSHIP = {
  configuration,
  previous: nullable(configuration),
  isActivated: flag,
  cut: timestamp,
  settled: list(settlement),
  dropped: list(final),
  retired: list(tuple(memberId, timestamp)),
  generations: list(whole(1)),
  plan: text(),
};
const SEALED_MEMBERSHIP = {
  ...MEMBERSHIP,
  seals: since(7, optional(fields(SEALS))),
  droppedAt: since(7, optional(list(tuple(origin, whole(1))))),
};
const withoutSeals =
  fields<Omit<KeptMembership, 'seals' | 'droppedAt' | 'credentials'>>(MEMBERSHIP);
const withSeals = fields<Omit<KeptMembership, 'credentials'>>(SEALED_MEMBERSHIP);
const withCredentials = fields<KeptMembership>({
  ...SEALED_MEMBERSHIP,
  credentials: since(8, optional(list(fields(CREDENTIAL)))),
});

/** Omits empty `seals`, `droppedAt` and `credentials`. */
const membership = nullable<KeptMembership>({
  encode(value, to) {
    if (value.credentials !== undefined) return withCredentials.encode(value, to);
    return ((value.seals ?? value.droppedAt) === undefined ? withoutSeals : withSeals).encode(
      value,
      to,
    );
  },
  read: (from) => withCredentials.read(from),
});

const forced = nullable(
  fields<KeptOrder>({
    base: whole(),
    baseUpdate: whole(),
    baseBorn: ballot,
    entries: list(entry),
    view: ballot,
    lnv: ballot,
    commit: whole(),
    mayVote: flag,
    promises: whole(),
    notes: list(memberNote),
    floorMs: whole(),
    halted: text(),
    executed: whole(),
    executedView: ballot,
  }),
);

const log = fields<KeptLog>({ base: whole(), collected: timestamp, bodies: list(recordBody) });

/** `[origins, timestamps, membership, forced log, update log]` */
export function encodeKept(kept: Kept): Uint8Array {
  const to = new FrameWriter();
  return to.pack(
    membership.encode(kept.membership, to),
    forced.encode(kept.forced, to),
    log.encode(kept.log, to),
  );
}

/** Reads the output of {@link encodeKept}. Throws HearsayError INVALID on anything else. */
export function decodeKept(from: FrameReader): Kept {
  from.fields(5);
  from.tables();
  const kept = {
    membership: membership.read(from),
    forced: forced.read(from),
    log: log.read(from),
  };
  if (kept.forced !== null) checkForcedLog(kept.forced);
  return kept;
}

function checkForcedLog({ base, entries, commit, executed }: KeptOrder): void {
  const op = base + entries.length;
  const isContiguous = entries.every(({ seq }, index) => seq === base + index + 1);
  if (!isContiguous || base > executed || executed > commit || commit > op) {
    throw malformed(`a forced log from ${base} to ${op}, executed to ${executed} of ${commit}`);
  }
}

const interval = tuple(whole(1), whole(1));
type KeptResult = KeptResults['sessions'][number][3][number];
const plainResult = tuple(whole(1), digest, forcedOutcome, timestamp) as Field<KeptResult>;
const resultWithSent = tuple(
  whole(1),
  digest,
  forcedOutcome,
  timestamp,
  digest,
) as Field<KeptResult>;
const resultOfLength = (length: number): Field<KeptResult> =>
  length === 5 ? resultWithSent : plainResult;
const result: Field<KeptResult> = {
  encode: (value, to) => resultOfLength(value.length).encode(value, to),
  read: (from) => resultOfLength(from.peekList('expected a result')).read(from),
};
const sessions = list(tuple(session, stamp, list(interval), list(result)));

/** The results of forced updates: `[origins, timestamps, latest, sessions]`. */
export function encodeResults(results: KeptResults): Uint8Array {
  const to = new FrameWriter();
  return to.pack(stamp.encode(results.latest, to), sessions.encode(results.sessions, to));
}

/** Reads the output of {@link encodeResults}. Throws HearsayError INVALID on anything else. */
export function decodeResults(from: FrameReader): KeptResults {
  from.fields(4);
  from.tables();
  return { latest: stamp.read(from), sessions: sessions.read(from) };
}

/** What the database reflects. */
export type Executed = Readonly<{
  valueTimestamp: VectorTimestamp;
  executed: ExecutedEntries;
  latest: Stamp;
}>;

const counts = list(tuple(originText, whole()));
const executedIds = list(tuple(session, list(tuple(whole(), whole())), stamp));

/** Returns the three parts before the database. They use no tables. */
export function encodeExecuted({ valueTimestamp, executed, latest }: Executed): unknown[] {
  const to = new FrameWriter();
  return [
    [...valueTimestamp.entries()],
    executedIds.encode(executed, to),
    stamp.encode(latest, to),
  ];
}

export function decodeExecuted(from: FrameReader): Executed {
  const valueTimestamp = VectorTimestamp.of(counts.read(from));
  return { valueTimestamp, executed: executedIds.read(from), latest: stamp.read(from) };
}
