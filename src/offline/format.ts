/** The stored form of a store's log. Each text is JSON: the format's number, then an entry or a summary of all earlier entries. */

import { HearsayError } from '../base/errors.js';
import { orElse } from '../base/or-else.js';
import { keepAnswer } from './answers.js';
import {
  type CachedAnswer,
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
  readonly answers: readonly (readonly [key: string, answer: Omit<CachedAnswer, 'value'>])[];
}

/** Readers ignore `writer`. It lets a tab recognize its own text among equal entries of other tabs. */
export const entryText = (entry: Entry | Summary, writer = 0): string =>
  JSON.stringify([FORMAT, entry, writer]);

export function summaryText(state: StoreState): string {
  const { answerBytes: _, ...rest } = state;
  const answers = [...state.answers].flatMap(([key, { value, ...answer }]) => {
    const text = answer.isOptimistic ? jsonOf(value) : answer.text;
    return text === undefined ? [] : [[key, { ...answer, text }] as const];
  });
  return entryText({ ...rest, kind: 'summary', past: plainPast(state.past), answers });
}

/** An optimistic function may return a value that is not JSON. Only that answer is then lost. */
const jsonOf = (value: unknown): string | undefined =>
  orElse(() => JSON.stringify(value), undefined);

/** Throws HearsayError VERSION for a newer format, and UNAVAILABLE for damaged text. */
export function readEntry(text: string): Entry | Summary {
  let format: unknown;
  let entry: Entry | Summary;
  try {
    [format, entry] = JSON.parse(text) as [unknown, Entry | Summary];
  } catch (cause) {
    const message = 'the offline storage is damaged: save a copy, then delete the storage';
    throw new HearsayError('UNAVAILABLE', message, { cause, retriable: false });
  }
  if (format === FORMAT) return entry;
  const message = `the offline storage has format ${String(format)}, and this release of hearsay reads format ${FORMAT}: reload or upgrade the application`;
  throw new HearsayError('VERSION', message, { definite: false });
}

export function stateOf(summary: Summary): StoreState {
  const { kind: _, past, answers, ...rest } = summary;
  const state: StoreState = { ...rest, past: pastOf(past), answers: new Map(), answerBytes: 0 };
  for (const { update } of state.pending) frozen(update);
  for (const settled of [...state.failed, ...state.done]) frozen(settled);
  for (const [key, answer] of answers)
    keepAnswer(state, key, frozen({ ...answer, value: JSON.parse(answer.text) as unknown }));
  return state;
}
