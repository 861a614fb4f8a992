/** The stored form of a store's log. Each text is JSON: the format's number, then an entry or a summary of all earlier entries. */

import { HearsayError } from '../base/errors.js';
import { orElse } from '../base/or-else.js';
import { keepAnswer } from './answers.js';
import { restored, summarized, type SummarizedAnswer } from './logged-values.js';
import {
  type Authorship,
  type Entry,
  frozen,
  pastOf,
  type PlainPast,
  plainPast,
  type StoreState,
} from './state.js';

const FORMAT = 1;

interface Summary extends Omit<StoreState, 'past' | 'answers' | 'answerBytes'> {
  readonly kind: 'summary';
  readonly past: PlainPast;
  readonly answers: readonly (readonly [key: string, answer: SummarizedAnswer])[];
}

type StoredItems = [format: unknown, entry: Entry | Summary, writer?: number, difference?: Entry];

/**
 * `writer` lets a tab recognize its own text among equal entries of other tabs. An earlier release writes and reads only
 * the first two items, so a difference follows as the fourth.
 */
export function entryText(entry: Entry | Summary, writer = 0): string {
  if (entry.kind !== 'answer' || 'text' in entry) return JSON.stringify([FORMAT, entry, writer]);
  // This report concerns no claim and no update. It only adds the answer's timestamp to the older tab's session.
  const attempts = [{ kind: 'unsent', n: 0, seen: entry.seen }];
  const standIn = { kind: 'report', era: entry.era, claim: -1, attempts };
  return JSON.stringify([FORMAT, standIn, writer, entry]);
}

export function summaryText(state: StoreState): string {
  const { answerBytes: _, ...rest } = state;
  const answers = [...state.answers].flatMap(([key, answer]) => {
    const text = jsonOf(answer.value);
    return text === undefined ? [] : [[key, summarized(answer, text)] as const];
  });
  return entryText({ ...rest, kind: 'summary', past: plainPast(state.past), answers });
}

/** An optimistic function may return a value that is not JSON. Only that answer is then lost. */
const jsonOf = (value: unknown): string | undefined =>
  orElse(() => JSON.stringify(value), undefined);

/** Throws HearsayError VERSION for a newer format, and UNAVAILABLE for damaged text. */
export function readEntry(text: string): (Entry | Summary) & Authorship {
  let format: unknown;
  let entry: Entry | Summary;
  let writer: number | undefined;
  let difference: Entry | undefined;
  try {
    [format, entry, writer, difference] = JSON.parse(text) as StoredItems;
  } catch (cause) {
    const message = 'the offline storage is damaged: save a copy, then delete the storage';
    throw new HearsayError('UNAVAILABLE', message, { cause, retriable: false });
  }
  if (format === FORMAT) {
    const isFromOlderTab = writer === undefined && entry.kind !== 'summary';
    return isFromOlderTab ? { ...entry, isFromOlderTab } : (difference ?? entry);
  }
  const message = `the offline storage has format ${String(format)}, and this release of hearsay reads format ${FORMAT}: reload or upgrade the application`;
  throw new HearsayError('VERSION', message, { definite: false });
}

export function stateOf(summary: Summary): StoreState {
  const { kind: _, past, answers, ...rest } = summary;
  const state: StoreState = { ...rest, past: pastOf(past), answers: new Map(), answerBytes: 0 };
  for (const { update } of state.pending) frozen(update);
  for (const settled of [...state.failed, ...state.done]) frozen(settled);
  for (const [key, answer] of answers) keepAnswer(state, key, restored(answer));
  return state;
}
