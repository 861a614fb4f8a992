/**
 * Checks that a message reports only what its sender's disk holds (rule A2, I12). Receivers rely on these reports, so
 * a crash must not undo them.
 */

import { isReservedOrigin } from '../../src/base/ids.js';
import type { ForcedEntry, ForcedLog } from '../../src/log/forced-log.js';
import { FORCED_ORIGIN } from '../../src/log/forced-log.js';
import type { ForcedOutcome } from '../../src/log/results-table.js';
import { isSameBallot } from '../../src/timestamp/ballot.js';
import { TimestampBuilder, VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Tip } from '../../src/wire/messages/forced.js';
import { isSameEntry } from '../invariants/names.js';
import type { Disk } from './disk.js';
import type { Travelling } from './greeting.js';
import type { ReplicaState } from '../../src/replica/state.js';

/** Returns the violations in a message. */
export function faultsOfMessage({ self }: ReplicaState, disk: Disk, message: Travelling): string[] {
  const faults: string[] = [];
  if (!shownBy(message, self.origin).every((timestamp) => isHeld(disk, message, timestamp))) {
    faults.push(`${self.name} sends ${message.kind}, which reports records that its disk lacks`);
  }
  if (!tellsLog(disk.forced, message)) {
    faults.push(`${self.name} sends ${message.kind}, and its disk has another forced log`);
  }
  return faults;
}

/** Lists the timestamps that a message reports as held by its sender. */
function shownBy(message: Travelling, own: ReplicaState['self']['origin']): VectorTimestamp[] {
  switch (message.kind) {
    case 'greeting': {
      const { counterpart } = message;
      return counterpart.role === 'replica' ? [counterpart.replicaTimestamp] : [];
    }
    case 'gossip':
    case 'fetched': {
      const shown = new TimestampBuilder(message.replicaTimestamp);
      for (const { origin, seq } of message.records) shown.advance(origin, seq);
      return [shown.value()];
    }
    case 'gossip-acknowledged':
    case 'frozen':
    case 'heartbeat':
    case 'collected':
    case 'recover-halted':
      return [message.replicaTimestamp];
    case 'answer': {
      const shown = message.valueTimestamp.get(own);
      return [message.replicaTimestamp, VectorTimestamp.of([[own, shown]])];
    }
    case 'acknowledged':
      return [message.timestamp];
    default:
      return [];
  }
}

function isHeld({ held, records }: Disk, message: Travelling, timestamp: VectorTimestamp): boolean {
  const missing = timestamp.missingFrom(held);
  if (missing.every(({ origin }) => origin !== FORCED_ORIGIN && isReservedOrigin(origin))) {
    return true;
  }
  // The dependencies of an acknowledged record may be durable only at other replicas.
  return (
    message.kind === 'acknowledged' &&
    records.some(
      ({ origin, seq, prev }) =>
        timestamp.get(origin) === seq && prev.with(origin, seq).equals(timestamp),
    )
  );
}

function tellsLog(disk: ForcedLog, message: Travelling): boolean {
  const isView = (view: typeof disk.view): boolean => isSameBallot(view, disk.view);
  const isNormalView = (view: typeof disk.view): boolean => isSameBallot(view, disk.lnv);
  switch (message.kind) {
    case 'pre-vote':
      return isNormalView(message.lnv) && message.op === disk.op;
    case 'vote':
      return isView(message.view) && isNormalView(message.lnv) && message.op === disk.op;
    case 'vote-answered':
      return message.to === 'pre-vote' || !message.granted || isView(message.view);
    case 'prepare':
      return (
        isView(message.view) &&
        isNormalView(message.view) &&
        message.op === disk.op &&
        hasAll(disk, message.entries)
      );
    case 'prepare-ok': {
      if (message.op === null) return true;
      return isView(message.view) && isNormalView(message.view) && message.op <= disk.op;
    }
    case 'state':
      return isNormalView(message.lnv) && message.op === disk.op && hasAll(disk, message.entries);
    case 'fetched':
      return (
        hasAll(disk, message.entries) && message.entries.every(({ seq }) => seq <= disk.commit)
      );
    case 'heartbeat': {
      const { view, lnv, op, mayVote } = message.standing;
      return isView(view) && isNormalView(lnv) && op === disk.op && mayVote === disk.mayVote;
    }
    case 'answer':
    case 'collected':
      return isTipOf(disk, message.tip);
    default:
      return true;
  }
}

const hasAll = (disk: ForcedLog, entries: readonly ForcedEntry[]): boolean =>
  entries.every((entry) => isSameEntry(entry, disk.at(entry.seq)));

const isTipOf = ({ lnv, lastUpdate }: ForcedLog, { view, seq }: Tip): boolean =>
  isSameBallot(view, lnv) && seq === lastUpdate;

/** The result of a forced update, as a message reports it. */
export interface ToldResult {
  /** `session:n`. */
  readonly update: string;
  readonly seq: number;
  readonly result: string;
}

/** Extracts a forced result, or returns null. All replicas must report the same result (I16, I20). */
export function resultToldBy(
  message: Travelling,
  updateOf: (requestId: number) => string,
): ToldResult | null {
  if (message.kind === 'forced-answered') {
    return told(updateOf(message.requestId), message.timestamp, message.outcome);
  }
  if (message.kind !== 'forwarded' || !('of' in message.outcome)) return null;
  const { session, n, outcome } = message;
  return told(`${session}:${n}`, outcome.timestamp, outcome.of);
}

/** A freed result cannot differ, because the message omits it. */
function told(
  update: string,
  timestamp: VectorTimestamp,
  outcome: ForcedOutcome,
): ToldResult | null {
  if (outcome.kind !== 'value' && outcome.kind !== 'refused') return null;
  const seq = timestamp.get(FORCED_ORIGIN);
  const result = outcome.kind === 'value' ? String(outcome.value) : `refused: ${outcome.message}`;
  return { update, seq, result };
}
