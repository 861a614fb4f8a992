/** The stored form of a store's log. Each text is JSON: the format's number, then an entry or a summary of all earlier entries. */

import { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { keepAnswer } from './answers.js';
import { withTimesOfOlderTabs } from './call-times.js';
import { restored, summarized, type SummarizedAnswer } from './logged-values.js';
import { loneCopiesOf, noteAcknowledged, setOlderLone } from './lone-copies.js';
import {
  type Authorship,
  type CachedAnswer,
  claimedOf,
  type Done,
  emptyStore,
  type Entry,
  type EntryOf,
  frozen,
  pastOf,
  type PlainPast,
  plainPast,
  type Reason,
  type Repeat,
  settledOf,
  type StoreState,
} from './state.js';

export const NEWEST_FORMAT = 8;

/** Release 3ff2e899 reads format 1, 0.2.0 format 2, 0.3.0 format 3, 0.4.0 format 4, 0.5.0 format 5, and 0.6.0 format 6. Their tabs work until an entry needs more, and then ask for a reload. */
function formatOf(entry: Entry | Summary): StoreState['format'] {
  if (entry.kind === 'summary') return entry.format ?? 1;
  if ('hasOlder' in entry) return 8;
  if ('rewinds' in entry || 'replacedBy' in entry) return 7;
  if (entry.kind === 'queue' && (entry.replaces ?? entry.isFixed) !== undefined) return 6;
  if (entry.kind === 'retry' && entry.goesLast === true) return 5;
  if (entry.kind === 'resend') return 4;
  if ('passes' in entry || (entry.kind === 'lost' && entry.runs?.[0] !== undefined)) return 3;
  if (entry.kind === 'report') return entry.attempts.some(({ kind }) => kind === 'void') ? 3 : 1;
  if (entry.kind === 'queue' && entry.dependsOnFailure === true) return 4;
  if (entry.kind === 'queue') return entry.mayOvertake === true ? 2 : 1;
  return ['wait', 'withdraw', 'retry', 'lost'].includes(entry.kind) ? 2 : 1;
}

/** Raises the store's format to that of an entry. */
export function noteFormat(state: StoreState, entry: Entry): void {
  const format = formatOf(entry);
  if (format > state.format) state.format = format;
}

/** Whether the tab that queued an update cannot read the store, so that its call has rejected. */
export function isFromOutdatedTab(
  state: StoreState,
  entry: EntryOf<'queue'> & Authorship,
): boolean {
  const { reads = entry.isFromOlderTab === true ? 1 : 2 } = entry;
  return reads < state.format;
}

/** The fields that an earlier release omits. */
type LaterField =
  | 'format'
  | 'isRestored'
  | 'hasUsedBranch'
  | 'withdrawn'
  | 'calledAtMs'
  | 'usedTimes'
  | 'replaced'
  | 'settled'
  | 'doneRuns'
  | 'sharedUpTo'
  | 'olderLone'
  | 'scopeLostAt'
  | 'lost';

type DerivedField = 'answerBytes' | 'scopeAnswers' | 'lastLone' | 'olderLoneBytes';

interface Summary
  extends Omit<StoreState, 'past' | 'answers' | 'waiting' | 'repeats' | DerivedField | LaterField>,
    Partial<Pick<StoreState, LaterField>> {
  readonly kind: 'summary';
  readonly waiting?: readonly (readonly [n: number, reason: Reason])[];
  readonly repeats?: readonly (readonly [id: string, repeat: Repeat])[];
  /** The first update has an unreported claim. An earlier release knows no other claims. */
  readonly isClaimed: boolean;
  readonly past: PlainPast;
  readonly answers: readonly (readonly [key: string, answer: SummarizedAnswer])[];
}

type StoredItems = [
  format: unknown,
  entry: Entry | Summary,
  writer?: number,
  difference?: Entry | null,
  olderLone?: Done[],
];

/**
 * `writer` lets a tab recognize its own text among equal entries of other tabs. An earlier release writes and reads only
 * the first two items, so a difference follows as the fourth.
 */
export function entryText(entry: Entry | Summary, writer = 0): string {
  if (entry.kind === 'summary') {
    // A tab that does not know this list would copy it into its own summaries, even after a logout.
    const { olderLone = [], ...summary } = entry;
    const rest = olderLone.length === 0 ? [] : [null, olderLone];
    return JSON.stringify([formatOf(entry), summary, writer, ...rest]);
  }
  if (entry.kind !== 'answer' || 'text' in entry)
    return JSON.stringify([formatOf(entry), entry, writer]);
  // This report concerns no claim and no update. It only adds the answer's timestamp to the older tab's session.
  const attempts = [{ kind: 'unsent', n: 0, seen: entry.seen }];
  const standIn = { kind: 'report', era: entry.era, claim: -1, attempts };
  return JSON.stringify([1, standIn, writer, entry]);
}

export function summaryText(state: StoreState): string {
  const { answerBytes: _, scopeAnswers: __, lastLone: ___, olderLoneBytes: ____, ...rest } = state;
  const answers = [...state.answers].flatMap(([key, answer]) => {
    const text = jsonOf(answer.value);
    return text === undefined ? [] : [[key, summarized(inFormat(state, answer), text)] as const];
  });
  return entryText({
    ...{ ...rest, kind: 'summary', past: plainPast(state.past), answers },
    ...{ waiting: [...state.waiting], repeats: [...state.repeats] },
    isClaimed: state.pending[0]?.claim !== undefined,
  });
}

/** In format 1, updates keep their order, and `includes` alone names the last update that an answer reflects. */
const inFormat = ({ format }: StoreState, answer: CachedAnswer): CachedAnswer =>
  format === 1
    ? { ...answer, includes: Math.max(answer.includes, ...answer.ahead), ahead: [] }
    : answer;

function fromFormat(state: StoreState, answer: CachedAnswer): CachedAnswer {
  if (state.format !== 1) return answer;
  const ahead = claimedOf(state).flatMap(({ n }) => (n <= answer.includes ? [n] : []));
  return { ...answer, includes: Math.min(answer.includes, settledOf(state)), ahead };
}

/** An optimistic function may return a value that is not JSON. Only that answer is then lost. */
const jsonOf = (value: unknown): string | undefined =>
  orElse(() => JSON.stringify(value), undefined);

/** Throws HearsayError VERSION for a newer format, and UNAVAILABLE for damaged text. */
export function readEntry(text: string): (Entry | Summary) & Authorship {
  let format: unknown;
  let entry: Entry | Summary;
  let writer: number | undefined;
  let difference: StoredItems[3];
  let olderLone: StoredItems[4];
  try {
    [format, entry, writer, difference, olderLone] = JSON.parse(text) as StoredItems;
  } catch (cause) {
    const message =
      'the offline storage is damaged: save a copy, then delete the storage, which loses its unsent updates';
    throw new HearsayError('UNAVAILABLE', message, { cause, retriable: false });
  }
  if ([1, 2, 3, 4, 5, 6, 7, NEWEST_FORMAT].includes(format as number)) {
    if (entry.kind === 'summary' && olderLone !== undefined) return { ...entry, olderLone };
    const isFromOlderTab = writer === undefined && entry.kind !== 'summary';
    return isFromOlderTab ? { ...entry, isFromOlderTab } : (difference ?? entry);
  }
  const message = `the offline storage has format ${String(format)}, and this release of hearsay reads formats up to ${NEWEST_FORMAT}: reload or upgrade the application`;
  throw new HearsayError('VERSION', message, { definite: false });
}

export function stateOf(summary: Summary): StoreState {
  const { kind: _, past, answers, waiting, repeats, isClaimed, ...rest } = summary;
  const maps = { waiting: new Map(waiting), repeats: new Map(repeats) };
  const state: StoreState = { ...emptyStore(), ...rest, ...maps, past: pastOf(past) };
  state.usedTimes = withTimesOfOlderTabs(state);
  if (state.format === 1)
    for (const pending of claimedOf(state)) pending.claim = isClaimed ? state.claims : undefined;
  for (const { update } of state.pending) frozen(update);
  for (const settled of [...state.failed, ...state.olderLone, ...state.done]) frozen(settled);
  setOlderLone(state, state.olderLone);
  for (const done of loneCopiesOf(state)) noteAcknowledged(state, done);
  for (const [key, answer] of answers) keepAnswer(state, key, fromFormat(state, restored(answer)));
  return state;
}
