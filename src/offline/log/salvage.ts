/**
 * Rebuilds a store's state from a log that has lost records (rule A29). A lost update is listed in `lost`. An update stays
 * in the queue only if the log proves that nothing has happened to it since the first loss. Otherwise it is listed as failed.
 */

import { LIMITS } from '../../base/limits.js';
import { laterStamp } from '../../timestamp/stamp.js';
import { dropAnswers } from './answers.js';
import type { Failure, QueuedUpdate } from '../api.js';
import { remember } from './done.js';
import { dismiss, list, removeWithDependants } from './failures.js';
import {
  EMPTY_OUTLINE,
  type FolderRecord,
  type Outline,
  outlineAfter,
} from '../storage/folder-records.js';
import { readEntry, stateOf } from './format.js';
import { queue } from './outbox.js';
import {
  emptyStore,
  type Entry,
  type EntryOf,
  numberIn,
  type Pending,
  pendingWith,
  see,
  sizeOf,
  type StoreState,
} from './state.js';
import { stepStore } from './step.js';

const IN_DOUBT: Failure = {
  outcome: 'unknown',
  code: 'UNAVAILABLE',
  message:
    "the store's files were damaged, and do not show whether this update was sent: check the data before you retry",
};

/** Holds the number of a lost update during the replay. No operation has this name. */
const STAND_IN = '';
const isStandIn = ({ operation }: QueuedUpdate): boolean => operation === STAND_IN;

/** `records` ascend by position, and only the first may be a summary. The state has no cached answers. */
export function salvageState(records: readonly FolderRecord[], nowMs: number): StoreState {
  const replay = new Replay(nowMs);
  let before = EMPTY_OUTLINE;
  for (const record of records) {
    const { role, outline, text } = record;
    if (role === 'entry' || role === 'end') replay.skip(before, outlineBefore(record));
    if (role !== 'end') replay.apply(text, outline.position);
    before = outline;
  }
  return replay.finish();
}

/** Returns the outline at the previous position. The session of an `open` replaces the earlier session at once anyway. */
function outlineBefore({ role, outline, text }: FolderRecord): Outline {
  if (role === 'end') return outline;
  const own = outlineAfter(EMPTY_OUTLINE, 0, text);
  return {
    position: outline.position - 1,
    session: outline.session,
    updates: outline.updates - own.updates,
    decisions: outline.decisions - own.decisions,
    renumberings: outline.renumberings - own.renumberings,
  };
}

class Replay {
  #state = emptyStore();
  readonly #doubted = new Set<Pending>();
  /** Only harmless entries were lost so far, so each entry has its original effect. */
  #isExact = true;
  /** The updates have their original numbers. */
  #hasNumbers = true;
  /** The time of the latest readable update. */
  #timeMs: number;

  constructor(nowMs: number) {
    this.#timeMs = nowMs;
  }

  /** Accounts for the lost entries between two outlines. */
  skip(from: Outline, to: Outline): void {
    if (to.position <= from.position) return;
    const state = this.#state;
    state.session = to.session;
    for (let count = from.updates; count < to.updates; count++) {
      const call = { operation: STAND_IN, args: {}, timeMs: this.#timeMs, dependsOn: null };
      queue(state, { kind: 'queue', reads: state.format, ...call });
    }
    this.#hasNumbers &&= to.renumberings === from.renumberings;
    this.#isExact &&=
      this.#hasNumbers && to.updates === from.updates && to.decisions === from.decisions;
    if (to.decisions !== from.decisions)
      for (const pending of state.pending) this.#doubted.add(pending);
  }

  apply(text: string, position: number): void {
    const entry = readEntry(text);
    if (entry.kind === 'summary') this.#state = stateOf({ ...entry, answers: [] });
    else if (this.#isExact || !this.#applyInDoubt(entry))
      stepStore(this.#state, entry, position, (_, value) => value);
    if (entry.kind === 'queue') this.#timeMs = entry.timeMs;
  }

  /** Handles the entries whose effect depends on the exact queue, and returns false for the others. */
  #applyInDoubt(entry: Entry): boolean {
    if (entry.kind === 'claim') this.#noteClaim(entry);
    else if (entry.kind === 'report') this.#noteReport(entry);
    else if (entry.kind === 'retry') this.#hasNumbers = false;
    else if (entry.kind === 'withdraw') {
      const pending = pendingWith(this.#state, numberIn(entry.id));
      return pending !== undefined && this.#doubted.has(pending);
    } else if (entry.kind === 'lookup-refused') {
      const pending = pendingWith(this.#state, entry.n);
      if (pending !== undefined) this.#doubted.add(pending);
    } else return false;
    return true;
  }

  #noteClaim({ updates }: EntryOf<'claim'>): void {
    const state = this.#state;
    for (const { n, body } of updates) {
      if (body !== null) state.stamp = laterStamp(state.stamp, body.stamp);
      const pending = pendingWith(state, n);
      if (pending === undefined) continue;
      pending.body ??= body;
      this.#doubted.add(pending);
      if (n > (state.lastClaimed?.n ?? 0)) state.lastClaimed = { session: pending.session, n };
    }
  }

  #noteReport({ era, attempts }: EntryOf<'report'>): void {
    const state = this.#state;
    for (const attempt of attempts) {
      if (attempt.seen !== undefined && era === state.era) see(state, attempt.seen);
      const pending = pendingWith(state, attempt.n);
      if (pending === undefined) continue;
      this.#doubted.add(pending);
      if (attempt.kind !== 'done' || !this.#hasNumbers) continue;
      if (isStandIn(pending.update)) this.#remove(pending);
      else remember(state, pending, attempt);
    }
  }

  /** Removes an update without failing its dependants. */
  #remove(pending: Pending): void {
    const state = this.#state;
    state.pending = state.pending.filter((each) => each !== pending);
    state.waiting.delete(pending.n);
  }

  finish(): StoreState {
    const state = this.#state;
    if (!this.#hasNumbers) {
      // A retry may have sent any of these updates.
      state.failed = state.failed.map((each) => ({ ...each, ...IN_DOUBT }));
      for (const [id, repeat] of state.repeats)
        state.repeats.set(id, { ...repeat, keepsId: false });
    }
    const isOver = (pending: Pending): boolean =>
      !this.#hasNumbers || this.#doubted.has(pending) || isStandIn(pending.update);
    const over = state.pending.filter(isOver);
    for (const pending of over) {
      const { update, dependsOn, edits, newKeys } = pending;
      this.#remove(pending);
      list(state, update, IN_DOUBT, { dependsOn, edits, newKeys, keepsId: false });
    }
    removeWithDependants(
      state,
      over.map(({ update }) =>
        isStandIn(update) ? { ...update, operation: 'in a damaged file' } : update,
      ),
    );
    this.#listStandIns();
    dropAnswers(state);
    return state;
  }

  /** Moves the stand-ins from `failed` to `lost`, as runs of consecutive numbers. */
  #listStandIns(): void {
    const state = this.#state;
    const runs: { id: string; count: number; timeMs: number }[] = [];
    for (const { id, timeMs } of state.failed.filter(isStandIn)) {
      dismiss(state, id);
      const run = runs.at(-1);
      if (run !== undefined && numberIn(run.id) + run.count === numberIn(id)) run.count++;
      else runs.push({ id, count: 1, timeMs });
    }
    state.lost = [...state.lost, ...runs].slice(-LIMITS.doneRuns);
    state.bytes = [...state.pending.map(({ update }) => update), ...state.failed].reduce(
      (sum, each) => sum + sizeOf(each),
      0,
    );
  }
}
