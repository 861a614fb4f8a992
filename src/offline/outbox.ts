/** Applies the entries that concern the queue of updates. Updates leave the queue in order (rule A29). */

import { assert } from '../base/assert.js';
import { bytesOf } from '../base/bytes.js';
import { laterStamp } from '../timestamp/stamp.js';
import type { Failure, QueuedUpdate } from './api.js';
import { numberIn } from './outcomes.js';
import {
  type Attempt,
  type Body,
  type Done,
  type Entry,
  frozen,
  type Pending,
  see,
  type StoreState,
} from './state.js';

type EntryOf<Kind> = Extract<Entry, { kind: Kind }>;

/** Acknowledged updates are remembered within these bounds. An answer that lacks a forgotten update is ignored. */
const DONE_UPDATES = 256;
const DONE_BYTES = 4 * 1024 * 1024;

export const sizeOf = ({ args }: Pick<QueuedUpdate, 'args'>): number => JSON.stringify(args).length;

/** Returns the id of the new update. */
export function queue(state: StoreState, entry: EntryOf<'queue'>): string {
  const { operation, args, timeMs, dependsOn } = entry;
  const { session } = state;
  assert(session !== null, 'an update was queued before its store was opened');
  const n = ++state.n;
  const update = frozen({ id: `${session}:${n}`, operation, args, timeMs });
  state.bytes += sizeOf(update);
  state.changes++;
  const cause = dependsOn === null ? null : describeIfFailed(state, dependsOn);
  if (cause === null)
    state.pending.push({ update, session, n, dependsOn, body: null, attempts: 0, doubts: 0 });
  else state.failed.push(frozen({ ...update, ...failureOfDependant(cause) }));
  return update.id;
}

/** An update that is neither pending nor done has failed, even if it was dismissed since. */
function describeIfFailed(
  { pending, failed, done, forgotten }: StoreState,
  id: string,
): string | null {
  const isNamed = ({ update }: Pending | Done): boolean => update.id === id;
  if (pending.findLast(isNamed) ?? done.findLast(isNamed)) return null;
  const listed = failed.find((update) => update.id === id);
  if (listed !== undefined) return describe(listed);
  return numberIn(id) > forgotten ? id : null;
}

const describe = ({ operation, id }: QueuedUpdate): string => `${operation} (${id})`;

/** Returns whether the claim holds. A claim that another tab has overtaken changes nothing. */
export function claim(
  state: StoreState,
  { era, claim: serial, updates }: EntryOf<'claim'>,
): boolean {
  if (era !== state.era || serial !== state.claims + 1) return false;
  const fits = ({ n, body }: (typeof updates)[number], index: number): boolean =>
    state.pending[index]?.n === n && (state.pending[index].body ?? body) !== null;
  if (!updates.every(fits)) return false;
  state.claims = serial;
  state.isClaimed = true;
  for (const [index, { body }] of updates.entries()) {
    const pending = state.pending[index] as Pending;
    pending.body ??= body as Body;
    pending.attempts++;
    pending.doubts++;
    state.stamp = laterStamp(state.stamp, pending.body.stamp);
    if (pending.n > (state.lastClaimed?.n ?? 0))
      state.lastClaimed = { session: pending.session, n: pending.n };
  }
  return true;
}

/** Applies the attempts of one claim, and passes each acknowledged update to `onDone`. */
export function report(
  state: StoreState,
  { era, claim: serial, attempts }: EntryOf<'report'>,
  onDone: (done: Done) => void,
): void {
  if (serial === state.claims) state.isClaimed = false;
  if (era !== state.era) return;
  for (const attempt of attempts) {
    if (attempt.seen !== undefined) see(state, attempt.seen);
    const pending = state.pending.find(({ n }) => n >= attempt.n);
    if (pending?.n !== attempt.n) continue;
    if (attempt.kind === 'unsent') {
      pending.doubts--;
      // No replica can have this stamp, and the stamp would expire.
      if (--pending.attempts === 0) pending.body = null;
      continue;
    }
    if ('hadNoEffect' in attempt && attempt.hadNoEffect) pending.doubts--;
    // An update behind an unsettled update is sent again. The replicas then repeat their answer.
    if (pending === state.pending[0]) settle(state, pending, attempt, onDone);
  }
}

function settle(
  state: StoreState,
  pending: Pending,
  attempt: Exclude<Attempt, { kind: 'unsent' }>,
  onDone: (done: Done) => void,
): void {
  if (attempt.kind === 'interrupted') return;
  if (attempt.kind === 'done') {
    const { update, n } = pending;
    const done = frozen({ update, n, result: attempt.result, copies: attempt.copies });
    state.pending.shift();
    state.bytes -= sizeOf(update);
    state.changes++;
    remember(state, done);
    return onDone(done);
  }
  const { code, message } = attempt;
  const hadNoEffect = attempt.kind === 'ordered-refusal' || pending.doubts === 0;
  fail(state, pending, { outcome: hadNoEffect ? 'refused' : 'unknown', code, message });
}

function remember(state: StoreState, done: Done): void {
  state.done.push(done);
  state.doneBytes += bytesOf(done);
  while (state.done.length > DONE_UPDATES || state.doneBytes > DONE_BYTES) {
    const oldest = state.done.shift() as Done;
    state.doneBytes -= bytesOf(oldest);
    state.forgotten = oldest.n;
  }
}

export function forgetDone(state: StoreState): void {
  state.forgotten = state.done.at(-1)?.n ?? state.forgotten;
  state.done = [];
  state.doneBytes = 0;
}

/** Another tab's lookup may have succeeded meanwhile. That tab's attempt then decides. */
export function refuseLookup(
  state: StoreState,
  { n, code, message }: EntryOf<'lookup-refused'>,
): void {
  const [first] = state.pending;
  if (first?.n === n && first.body === null)
    fail(state, first, { outcome: 'refused', code, message });
}

/** Moves an update to the failed updates, with all updates that depend on it. Those were never sent. */
function fail(state: StoreState, failed: Pending, failure: Failure): void {
  const causes = new Map<string | null, string>();
  state.pending = state.pending.filter((pending) => {
    const cause = causes.get(pending.dependsOn);
    if (pending !== failed && cause === undefined) return true;
    const { update } = pending;
    causes.set(update.id, describe(update));
    state.failed.push(frozen({ ...update, ...(cause ? failureOfDependant(cause) : failure) }));
    return false;
  });
  state.changes++;
  state.rollbacks++;
}

const failureOfDependant = (cause: string): Failure => ({
  outcome: 'refused',
  code: 'REFUSED',
  message: `the update was not sent, because it depends on the failed update ${cause}`,
});

/** Lists all pending updates as failed. They depend on a state that the new cluster never had. */
export function failAll(state: StoreState, message: string): void {
  for (const { update, doubts } of state.pending.splice(0)) {
    const outcome = doubts === 0 ? 'refused' : 'unknown';
    state.failed.push(frozen({ ...update, outcome, code: 'UNAVAILABLE', message }));
  }
  state.changes++;
  state.rollbacks++;
}

export function dismiss(state: StoreState, id: string): void {
  const at = state.failed.findIndex((update) => update.id === id);
  if (at === -1) return;
  for (const update of state.failed.splice(at, 1)) state.bytes -= sizeOf(update);
  state.changes++;
}

export function eraseUpdates(state: StoreState): void {
  state.pending = [];
  state.failed = [];
  state.bytes = 0;
  state.changes++;
  state.rollbacks++;
}
