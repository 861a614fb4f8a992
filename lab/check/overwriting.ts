/**
 * Checks that a write wins over the writes that were acknowledged before it was sent (rule A8). Causality does not
 * imply this, because the two sessions may never have heard of each other.
 */

import { type Exemption, excuseToLose } from './exemptions.js';
import { type Finding, finding } from './finding.js';
import type { History, HistoryOperation } from './history.js';
import type { Meaning } from './meaning.js';
import type { ReadsFrom } from './reads-from.js';
import { isCopied, isFresh, mayBeTakenBack } from './relations.js';

export function overwriting(
  history: History,
  { registers }: Meaning,
  { readsOf }: ReadsFrom,
): { readonly findings: readonly Finding[]; readonly exemptions: readonly Exemption[] } {
  const { operations, clocksHold } = history;
  const findings: Finding[] = [];
  const excused = new Map<number, Exemption>();
  readsOf.forEach((reads, index) => {
    const reader = operations[index];
    for (const { register, writer } of clocksHold === true ? (reads ?? []) : []) {
      const shown = operations[writer];
      if (reader === undefined || shown?.outcome.kind !== 'updated') continue;
      const writes = registers[register]?.writes ?? [];
      for (let at = firstAfter(writes, writer); at < writes.length; at++) {
        const missed = writes[at]?.operation ?? index;
        const later = operations[missed];
        if (later === undefined || missed >= index) break;
        if (!isBefore(shown, later) || !mustKnow(history, reader, later)) continue;
        const excuse = excuseToLose(later, shown);
        if (excuse !== null) {
          excused.set(missed, excuse);
          continue;
        }
        findings.push(finding(operations, 'overwriting', [index, writer, missed], wordsOf));
        break;
      }
    }
  });
  return { findings, exemptions: [...excused.values()] };
}

const wordsOf = (read?: string, old?: string, later?: string): string =>
  `${read} showed what ${old} wrote, though that was done before ${later} was sent, which is done too`;

/** Whether a session guarantee or `fresh` obliges the reader to reflect a write. */
function mustKnow(history: History, reader: HistoryOperation, write: HistoryOperation): boolean {
  if (write.outcome.kind !== 'updated' || !isBefore(write, reader)) return false;
  if (mayBeTakenBack(history, write)) return false;
  return write.session === reader.session || (isFresh(reader) && isCopied(write.outcome));
}

/** Finds the first of a register's writes that was sent after `operation`, by binary search. */
function firstAfter(writes: readonly { readonly operation: number }[], operation: number): number {
  let [low, high] = [0, writes.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((writes[middle]?.operation ?? 0) > operation) high = middle;
    else low = middle + 1;
  }
  return low;
}

const isBefore = (one: HistoryOperation, other: HistoryOperation): boolean =>
  one.returned !== null && one.returned < other.called;
