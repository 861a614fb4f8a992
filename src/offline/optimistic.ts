/** Applies an application's optimistic functions to answers. */

import { isPromise } from '../base/any-realm.js';
import { HearsayError, thrownText } from '../base/errors.js';
import type { OperationDescription } from '../base/operation-description.js';
import { show } from '../base/text/phrases.js';
import { withoutMark } from '../wire/random-mark.js';
import type { Predict } from './log/answers.js';
import type { Optimistic, StoreOptions } from './api.js';
import type { Drafts } from './drafts.js';
import { type CachedAnswer, pendingAfter, type StoreState } from './log/state.js';

/** The returned function throws HearsayError INVALID if an optimistic function fails. */
export function predictorOf(
  { optimistic = {}, cacheVersion }: StoreOptions,
  user: string,
): Predict {
  const functions = new Map(
    Object.entries(optimistic).map(([query, updates]) => [query, functionsOf(query, updates)]),
  );
  return (query, value, { operation, args, id, timeMs }) => {
    const apply = functions.get(query.operation)?.get(operation);
    if (apply === undefined || query.version !== cacheVersion) return value;
    try {
      const next = apply(value, withoutMark(args), { query: query.args, id, user, timeMs });
      if (next === undefined) throw new Error('it returned nothing');
      if (isPromise(next)) throw new Error('it returned a promise');
      return next;
    } catch (cause) {
      const name = `optimistic.${query.operation}.${operation}`;
      const remedy = 'it must return a new value at once, and leave its arguments unchanged';
      throw new HearsayError('INVALID', `${name} failed: ${thrownText(cause)}; ${remedy}`, {
        cause,
      });
    }
  };
}

type Functions = Optimistic[string];

function functionsOf(
  query: string,
  updates: Functions,
): Map<string, NonNullable<Functions>[string]> {
  const isTable = typeof updates === 'object' && (updates as unknown) !== null;
  const entries = isTable ? Object.entries(updates) : [];
  if (isTable && entries.every(([, apply]) => typeof apply === 'function')) return new Map(entries);
  const message = `optimistic needs a function for each query and update, as in { ${query}: { UPDATE: (value, args) => … } }, not ${show(updates)}`;
  throw new HearsayError('INVALID', message);
}

/** Returns an error if an option has no effect, because the service lacks the query or update that it names. */
export function misnamedIn(
  { optimistic = {}, keep = [], convert = {} }: StoreOptions,
  operations: readonly OperationDescription[],
): HearsayError | null {
  const has = (kind: string, name: string): boolean =>
    operations.some((each) => each.kind === kind && each.name === name);
  for (const [query, updates = {}] of Object.entries(optimistic)) {
    const update = Object.keys(updates).find((name) => !has('update', name));
    if (has('query', query) && update === undefined) continue;
    const missing = has('query', query) ? `update ${show(update)}` : `query ${show(query)}`;
    return new HearsayError(
      'INVALID',
      `the service has no ${missing}: name each function optimistic.QUERY.UPDATE`,
    );
  }
  const query = [...keep, ...Object.keys(convert)].find((name) => !has('query', name));
  if (query === undefined) return null;
  return new HearsayError(
    'INVALID',
    `the service has no query ${show(query)}: correct the option ${keep.includes(query) ? 'keep' : 'convert'}`,
  );
}

/** A cached answer with the pending updates and the drafts applied. */
interface Applied {
  readonly position: number;
  readonly rollbacks: number;
  /** What the ids of the applied drafts rest on. Null without a draft. */
  readonly assumption: string | null;
  /** The highest number that was queued or drafted. */
  readonly n: number;
  readonly value: unknown;
  readonly isOptimistic: boolean;
  readonly error: HearsayError | null;
}

export interface Projection extends Applied {
  /** The id of the latest update that has replaced another. */
  readonly replacer: string | undefined;
  /** Has only updates that no later update can replace. */
  readonly firm: Applied | null;
}

type Queue = { readonly state: StoreState; readonly drafts: Drafts };

/** Continues from `earlier` if it can, so that a further update costs few calls however long the queue is. */
export function project(
  queue: Queue,
  answer: CachedAnswer,
  earlier: Projection | null,
  predict: Predict,
): Projection {
  const { replaced, n } = queue.state;
  const replacer = replaced.at(-1)?.by;
  if (earlier === null || earlier.replacer === replacer)
    return {
      replacer,
      firm: earlier?.firm ?? null,
      ...applyUpTo(Infinity, queue, answer, earlier, predict),
    };
  const firm = applyUpTo(n - 1, queue, answer, earlier.firm, predict);
  return { replacer, firm, ...applyUpTo(Infinity, queue, answer, firm, predict) };
}

function applyUpTo(
  last: number,
  { state, drafts }: Queue,
  answer: CachedAnswer,
  earlier: Applied | null,
  predict: Predict,
): Applied {
  const { rollbacks } = state;
  const { position, ahead } = answer;
  const assumed = drafts.assumption(state);
  const isUsable =
    earlier?.position === position &&
    earlier.rollbacks === rollbacks &&
    earlier.n >= (state.done.at(-1)?.n ?? state.forgotten) &&
    (earlier.assumption ?? assumed) === assumed;
  const start = isUsable ? earlier : { ...answer, n: 0, error: null };
  let { value, error } = start;
  const stored = pendingAfter(state, start.n);
  const drafted = drafts.after(start.n, state);
  const included = new Set(ahead);
  for (const next of [...stored, ...drafted]) {
    if (included.has(next.n) || next.n > last) continue;
    try {
      value = predict(answer, value, next.update);
    } catch (thrown) {
      if (!(thrown instanceof HearsayError)) throw thrown;
      error ??= thrown;
    }
  }
  const isOptimistic = start.isOptimistic || value !== start.value;
  const n = Math.min(last, drafted.at(-1)?.n ?? Math.max(start.n, state.n));
  const assumption = n > state.n ? assumed : null;
  return { position, rollbacks, assumption, n, value, isOptimistic, error };
}
