/** Checks that (origin, seq) names one record (I1) and (seq, born) one forced entry (I21), for ever. */

import type { ForcedEntry } from '../../src/log/forced-log.js';
import {
  idOf,
  isAlias,
  keyOf,
  type TravellingRecord,
  type UpdateId,
  updatesIn,
} from '../../src/log/record.js';
import type { Ballot } from '../../src/timestamp/ballot.js';
import type { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';

/** A broken invariant in words, starting with its number; null if the invariant holds. */
export type Violation = string | null;

export class Names {
  /** A key starts with its invariant, so that it can open the text of a violation. */
  readonly #meanings = new Map<string, string>();

  hasRecord(record: TravellingRecord): boolean {
    return this.#meanings.has(keyOfRecord(record));
  }

  addRecord(record: TravellingRecord): Violation {
    const meaning = `${keyOf(idOf(record))} after ${describeTimestamp(record.prev)}`;
    return this.#add(keyOfRecord(record), meaning);
  }

  addEntry(entry: ForcedEntry): Violation {
    return this.#add(`I21: entry ${nameOfEntry(entry)}`, describeEntry(entry));
  }

  #add(key: string, meaning: string): Violation {
    const known = this.#meanings.get(key) ?? meaning;
    this.#meanings.set(key, known);
    return known === meaning ? null : `${key} is ${known}, and ${meaning}`;
  }
}

/** The updates of a record, as its creator stores it. A creator stores a group with its body. */
export const idsIn = (record: TravellingRecord): readonly UpdateId[] =>
  isAlias(record) ? [record.id] : updatesIn(record.body);

const keyOfRecord = ({ origin, seq }: TravellingRecord): string => `I1: ${origin}:${seq}`;

export const nameOfView = ({ n, owner }: Ballot): string => `${n}.${owner}`;

export const nameOfEntry = ({ seq, born }: ForcedEntry): string =>
  `${seq} of view ${nameOfView(born)}`;

export const describeTimestamp = (timestamp: VectorTimestamp): string =>
  `[${[...timestamp.entries()]
    .map((part) => part.join(':'))
    .toSorted()
    .join(' ')}]`;

/** Every view and every replica compares the same entries again. */
const descriptions = new WeakMap<ForcedEntry, string>();

/** Describes every field, so equal descriptions mean equal entries. */
export function describeEntry(entry: ForcedEntry): string {
  let description = descriptions.get(entry);
  if (description === undefined) {
    const dependencies = `${describeTimestamp(entry.prev)} and commit ${entry.committed}`;
    description = `${describeContent(entry)} at ${nameOfEntry(entry)} after ${dependencies}`;
    descriptions.set(entry, description);
  }
  return description;
}

export const isSameEntry = (one: ForcedEntry, other: ForcedEntry | undefined): boolean =>
  other !== undefined && describeEntry(one) === describeEntry(other);

function describeContent(entry: ForcedEntry): string {
  if (entry.kind === 'no-op') return 'a no-op';
  if (entry.kind === 'update') return `${keyOf(entry.body)} (${entry.answered} answered)`;
  const { change } = entry;
  return JSON.stringify(
    'cut' in change ? { ...change, cut: describeTimestamp(change.cut) } : change,
  );
}
