/**
 * Applies the entries that concern cached answers (rule A29). A cached answer reflects every acknowledged update:
 * either the replica had executed the update, or its optimistic function has been applied.
 */

import { LIMITS } from '../../base/limits.js';
import { learn } from '../../timestamp/past.js';
import type { Arguments } from '../../wire/messages.js';
import type { QueuedUpdate } from '../api.js';
import { doneAfter } from './done.js';
import { aheadIn } from '../inclusion.js';
import { readValue } from './logged-values.js';
import {
  type CachedAnswer,
  type Done,
  type EntryOf,
  frozen,
  type LoggedValue,
  see,
  serialOf,
  settledOf,
  type StoreState,
  timestampOf,
} from './state.js';

/** Returns a query's value after an update. It is the same object if the update has no optimistic function. */
export type Predict = (
  query: Pick<CachedAnswer, 'operation' | 'args' | 'version'>,
  value: unknown,
  update: QueuedUpdate,
) => unknown;

/** Equal queries have equal keys, whatever the order of their arguments. Each version of a page has its own keys. */
export const keyOf = (
  operation: string,
  args: Arguments,
  version: CachedAnswer['version'],
): string =>
  JSON.stringify(
    version === undefined ? [operation, args] : [operation, args, version],
    (_, value: unknown) =>
      typeof value !== 'object' || value === null || Array.isArray(value)
        ? value
        : Object.fromEntries(
            Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)),
          ),
  );

/** Returns false if the answer cannot be used, so that the tab has to ask again. */
export function cacheAnswer(
  state: StoreState,
  entry: EntryOf<'answer'>,
  position: number,
  predict: Predict,
): boolean {
  const { key, seen } = entry;
  const ahead = entry.era === state.era ? aheadIn(state, entry) : null;
  if (ahead === null) return false;
  // Later queries also depend on an ignored answer, because another tab may have used that answer.
  see(state, seen);
  const cached = state.answers.get(key);
  const given = readValue(entry, cached);
  if (given === null) return false;
  const isStored = position > 0;
  if (mayBeOlder(entry, given.digest, cached)) {
    // A tab with an unstored answer may judge the entry differently, but all tabs need the same base.
    if (cached !== undefined && isStored)
      state.answers.set(key, { ...cached, logged: { ...given, isReadByAll: false } });
    return false;
  }
  const logged = isStored ? given : (cached?.logged ?? null);
  replaceAnswer(state, key, { ...answerOf(entry, given, ahead, position), logged }, predict);
  return true;
}

export function answerOf(
  entry: EntryOf<'answer'>,
  { digest, value }: LoggedValue,
  ahead: readonly number[],
  position: number,
): CachedAnswer {
  const { operation, args, guarantee, answeredAtMs, version, isKept, seen } = entry;
  return {
    operation,
    args: frozen(args),
    digest,
    length: 'text' in entry ? entry.text.length : entry.length,
    value,
    isOptimistic: false,
    includes: entry.settled,
    ahead,
    version,
    isKept,
    timestamp: seen.prev,
    guarantee,
    answeredAtMs,
    claimsDigest: entry.claimsDigest,
    position,
    logged: null,
  };
}

/**
 * Another tab may have cached a later answer while this query was under way. The log decides that, because timestamps
 * omit dropped origins (rule D9), so an older answer's timestamp can cover a later answer's.
 */
function mayBeOlder(
  { after, readUpTo, seen }: EntryOf<'answer'>,
  digest: string,
  cached: CachedAnswer | undefined,
): boolean {
  if (after === (cached?.position ?? 0)) return false;
  if (cached === undefined) return true;
  // An unstored answer has no position in the log.
  if (cached.position < 0) return !timestampOf(cached.timestamp).leq(timestampOf(seen.prev));
  return cached.position > readUpTo && cached.digest !== digest;
}

/** Carries the answers that a tab could not store over to another tab's summary, unless that has later answers. */
export function keepUnstored(earlier: StoreState, state: StoreState, predict: Predict): void {
  if (earlier.era !== state.era) return;
  for (const [key, own] of earlier.answers) {
    const stored = state.answers.get(key);
    if (own.position > 0 || stored === undefined || own.includes < state.forgotten) continue;
    const timestamp = timestampOf(own.timestamp);
    if (timestamp.leq(timestampOf(stored.timestamp))) continue;
    learn(state.past, timestamp);
    replaceAnswer(state, key, { ...own, logged: stored.logged }, predict);
  }
}

export function withLaterDone(
  state: StoreState,
  given: CachedAnswer,
  predict: Predict,
): CachedAnswer {
  let answer = given;
  for (const done of doneAfter(state, given.includes)) answer = withDone(answer, done, predict);
  return answer;
}

function replaceAnswer(
  state: StoreState,
  key: string,
  given: CachedAnswer,
  predict: Predict,
): void {
  const answer = withLaterDone(state, given, predict);
  removeAnswer(state, key);
  // The cache holds the answers of one set of claims, so that an earlier tenant's data never show offline.
  const [oldest] = state.answers.values();
  if (oldest?.claimsDigest !== answer.claimsDigest) dropAnswers(state);
  keepAnswer(state, key, answer);
}

export function keepAnswer(state: StoreState, key: string, answer: CachedAnswer): void {
  const { answers } = state;
  answers.set(key, answer);
  state.answerBytes += key.length + answer.length;
  state.scopeAnswers += Number(isOfScope(answer));
  const isInTheWay = (other: CachedAnswer): boolean =>
    state.answerBytes > LIMITS.cachedBytes || isOfScope(other) === isOfScope(answer);
  const hasRoom = (): boolean =>
    answers.size - state.scopeAnswers <= LIMITS.cachedAnswers &&
    state.scopeAnswers <= LIMITS.cachedScopes &&
    state.answerBytes <= LIMITS.cachedBytes;
  if (hasRoom()) return;
  for (const sparesKept of [true, false]) {
    for (const [oldest, other] of answers) {
      if (hasRoom()) return;
      const isKept =
        other.isKept === true && (other.version === answer.version || isOfScope(other));
      const isSpared = sparesKept && (oldest === key || isKept);
      if (!isSpared && isInTheWay(other)) dropAnswer(state, oldest);
    }
  }
}

/** A store watches only one built-in query, which returns the digest of a scope's rows (rule A42). */
const isOfScope = ({ operation }: CachedAnswer): boolean => operation.startsWith('!');

export function dropAnswer(state: StoreState, key: string): void {
  const answer = state.answers.get(key);
  if (answer !== undefined && isOfScope(answer)) state.scopeLostAt = settledOf(state);
  removeAnswer(state, key);
}

function removeAnswer(state: StoreState, key: string): void {
  const answer = state.answers.get(key);
  if (answer === undefined) return;
  state.answers.delete(key);
  state.answerBytes -= key.length + answer.length;
  state.scopeAnswers -= Number(isOfScope(answer));
}

export function dropAnswers(state: StoreState): void {
  if (state.scopeAnswers > 0) state.scopeLostAt = settledOf(state);
  state.answers.clear();
  state.answerBytes = state.scopeAnswers = 0;
}

/** Applies an acknowledged update to the answers that lack it, because the update now leaves the queue. */
export function includeDone(state: StoreState, done: Done, predict: Predict): void {
  for (const [key, answer] of state.answers) {
    const next = withDone(answer, done, predict);
    if (next !== answer) state.answers.set(key, next);
  }
}

/** Notes that no answer includes an update that has failed or is void, because the store sends that update again. */
export function exclude(state: StoreState, n: number): void {
  for (const [key, answer] of state.answers) {
    if (!answer.ahead.includes(n)) continue;
    state.answers.set(key, { ...answer, ahead: answer.ahead.filter((each) => each !== n) });
    state.rollbacks++;
  }
}

function withDone(answer: CachedAnswer, done: Done, predict: Predict): CachedAnswer {
  const includes = serialOf(done);
  if (includes <= answer.includes || answer.ahead.includes(done.n)) return answer;
  let value: unknown;
  try {
    value = predict(answer, answer.value, done.update);
  } catch {
    // A live query has reported the error while the update was pending.
    return answer;
  }
  return value === answer.value ? answer : { ...answer, value, includes, isOptimistic: true };
}
