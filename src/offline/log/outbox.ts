/** Applies the entries that queue and send updates (rule A29). */

import { assert } from '../../base/assert.js';
import { laterStamp } from '../../timestamp/stamp.js';
import type { QueuedUpdate } from '../api.js';
import { noteDone } from '../sending/call-order.js';
import { exclude } from './answers.js';
import { takeCallTime } from './call-times.js';
import { remember } from './done.js';
import { describeIfFailed, fail, failureOfDependant, list } from './failures.js';
import { noteShared } from './lone-copies.js';
import {
  type Attempt,
  type Authorship,
  type Body,
  callIn,
  claimedOf,
  type Done,
  type EntryOf,
  frozen,
  noPast,
  type Pending,
  pendingWith,
  see,
  sizeOf,
  type StoreState,
} from './state.js';
import { isFromOutdatedTab } from './format.js';
import { reasonOf } from '../../base/errors.js';
import { dropIfReplaced, successorOf, supersedeEarlier } from './replacements.js';

/** Returns the id of the new update. */
export function queue(state: StoreState, entry: EntryOf<'queue'> & Authorship): string {
  if (entry.isFixed !== true) return queueAtItsTime(state, entry);
  const id = `${state.session}:${state.n + 1}`;
  const newKeys = entry.newKeys?.map((key) =>
    (key.assumedId ?? id) === id ? key : { ...key, isUncertain: true as const },
  );
  return queueAtItsTime(state, { ...entry, newKeys, timeMs: takeCallTime(state, entry) });
}

export function queueAtItsTime(state: StoreState, entry: EntryOf<'queue'> & Authorship): string {
  const { mayOvertake, edits, replaces, newKeys } = entry;
  const dependsOn = entry.dependsOn && successorOf(state, entry.dependsOn);
  const isOrphan = isFromOutdatedTab(state, entry) || undefined;
  const { session } = state;
  assert(session !== null, 'an update was queued before its store was opened');
  const n = ++state.n;
  const update: QueuedUpdate = frozen({ id: `${session}:${n}`, ...callIn(entry) });
  const revision =
    replaces === undefined ? undefined : { of: JSON.stringify([replaces, edits]), n };
  state.bytes += sizeOf(update);
  state.changes++;
  const cause = describeIfFailed(state, dependsOn, entry.dependsOnFailure);
  if (cause !== null)
    list(state, update, failureOfDependant(cause), {
      dependsOn,
      edits,
      revision,
      newKeys,
      keepsId: true,
    });
  else {
    const pending: Pending = {
      update,
      session,
      n,
      dependsOn,
      mayOvertake,
      edits,
      replaces,
      revision,
      newKeys,
      isOrphan,
      ...UNSENT,
    };
    if (entry.keepsLast !== true) dropIfReplaced(state, pending);
    state.pending.push(pending);
  }
  return update.id;
}

export const UNSENT = { body: null, attempts: 0, doubts: 0 } as const;

/** Returns whether the claim holds. A claim that another claim has overtaken changes nothing. */
export function claim(
  state: StoreState,
  { era, claim: serial, updates, passes }: EntryOf<'claim'>,
): boolean {
  if (era !== state.era || serial !== state.claims + 1) return false;
  const claimed = updates.flatMap(({ n, body }, index) => {
    const pending = pendingWith(state, n);
    if (pending === undefined || (pending.body ?? body) === null) return [];
    return (passes ?? pending.mayOvertake) === true || pending === state.pending[index]
      ? [pending]
      : [];
  });
  const last = claimed.at(-1);
  if (last === undefined || claimed.length < updates.length) return false;
  state.claims = serial;
  if (last.n > (state.lastClaimed?.n ?? 0))
    state.lastClaimed = { session: last.session, n: last.n };
  const takenOver = claimed[0]?.claim;
  const batch = new Set(claimed);
  for (const other of claimedOf(state)) {
    if (other.claim === takenOver) other.claim = undefined;
    if (other.n < last.n && !batch.has(other)) other.isOvertaken = true;
  }
  for (const [index, pending] of claimed.entries()) {
    if (pending.body === null) setBody(pending, updates[index]?.body as Body);
    pending.claim = serial;
    pending.attempts++;
    pending.doubts += pending.wasDone === true ? 2 : 1;
    pending.wasDone = undefined;
    state.stamp = laterStamp(state.stamp, (pending.body as Body).stamp);
  }
  return true;
}

function setBody(pending: Pending, body: Body): void {
  pending.body = body;
  if (body.calledAtMs === undefined) return;
  pending.update = frozen({ ...pending.update, timeMs: body.calledAtMs, isFixed: true });
  // The new keys of an update with a fixed time would count as its bases.
  pending.newKeys = undefined;
}

/** Applies the attempts of one claim, and passes each acknowledged update to `onDone`. */
export function report(
  state: StoreState,
  { era, claim: serial, attempts, passes, areUnrelated, isAtBranch, sharedUpTo }: EntryOf<'report'>,
  onDone: (done: Done) => void,
): void {
  for (const pending of claimedOf(state)) if (pending.claim === serial) pending.claim = undefined;
  if (era !== state.era) return;
  if (sharedUpTo !== undefined) noteShared(state, sharedUpTo);
  let isBehind = false;
  const done: Pending[] = [];
  for (const attempt of attempts) {
    const pending = pendingWith(state, attempt.n);
    if (attempt.seen !== undefined) see(state, attempt.seen);
    if (pending === undefined || serial <= (pending.renewedAt ?? 0)) continue;
    if (attempt.kind === 'void') {
      Object.assign(pending, UNSENT, { claim: undefined, renewedAt: state.claims });
      // The stored answers of earlier releases count a forgotten update as included.
      exclude(state, attempt.n);
      isBehind = true;
      continue;
    }
    if (attempt.kind === 'unsent' || ('hadNoEffect' in attempt && attempt.hadNoEffect))
      pending.doubts--;
    // No replica can have this stamp, and the stamp would expire.
    if (attempt.kind === 'unsent' && --pending.attempts === 0) pending.body = null;
    // An update behind an unsettled update is sent again. The replicas then repeat their answer.
    const isInTurn =
      (passes ?? pending.mayOvertake) === true ? !isBehind : pending === state.pending[0];
    if (!isInTurn || attempt.kind === 'unsent' || attempt.kind === 'interrupted') isBehind = true;
    else if (attempt.kind === 'done') {
      state.hasUsedBranch ||= isAtBranch === true && attempt.copies < 2;
      done.push(pending);
      supersedeEarlier(state, pending);
      onDone(remember(state, pending, attempt));
    } else refuse(state, pending, attempt);
  }
  noteDone(state, done, passes === true && areUnrelated !== true);
}

function refuse(
  state: StoreState,
  pending: Pending,
  attempt: Extract<Attempt, { message: string }>,
): void {
  const { kind } = attempt;
  const isRefused = kind === 'ordered-refusal' || pending.doubts === 0;
  const failure = { outcome: isRefused ? 'refused' : 'unknown', ...reasonOf(attempt) } as const;
  // The id of a forced update keeps its refusal as its result.
  fail(state, pending, failure, kind !== 'ordered-refusal' && isRefused);
}

/** Another tab's lookup may have succeeded meanwhile. That tab's attempt then decides. */
export function refuseLookup(state: StoreState, entry: EntryOf<'lookup-refused'>): void {
  const pending = pendingWith(state, entry.n);
  if (pending?.body === null && (pending.mayOvertake === true || pending === state.pending[0]))
    fail(state, pending, { outcome: 'refused', ...reasonOf(entry) }, true);
}

/** Lets later updates overtake these updates. */
export function setAside(state: StoreState, { updates }: EntryOf<'wait'>): void {
  for (const { n, code, message } of updates)
    if (pendingWith(state, n) !== undefined) state.waiting.set(n, { code, message });
  state.changes++;
}

export function eraseUpdates(state: StoreState): void {
  state.pending = [];
  state.waiting.clear();
  state.failed = [];
  state.doneRuns = [];
  state.past = noPast();
  state.repeats.clear();
  state.bytes = 0;
  state.changes++;
  state.rollbacks++;
}
