/** Shows the answer that another `cacheVersion` has cached, until the query has an answer of its own. */

import { isPromise } from '../base/any-realm.js';
import { HearsayError, thrownText } from '../base/errors.js';
import { keyOf, type Predict, withLaterDone } from './log/answers.js';
import type { StoreOptions } from './api.js';
import { ownAnswer, type TabContext } from './context.js';
import type { CachedAnswer, StoreState } from './log/state.js';

type Query = Pick<CachedAnswer, 'operation' | 'args' | 'version'>;

/** Returns the keys of a query's cached answers in all versions, oldest first. */
export function keysInAllVersions({ answers }: StoreState, { operation, args }: Query): string[] {
  const versions = new Set(Array.from(answers.values(), ({ version }) => version));
  const keys = new Set(Array.from(versions, (version) => keyOf(operation, args, version)));
  return [...answers.keys()].filter((key) => keys.has(key));
}

/** Returns the function that reads the converted answer. The log keeps the original, for the tabs of its version. */
export function converterOf(
  context: TabContext,
  query: Query,
  { convert = {} }: StoreOptions,
  predict: Predict,
): () => CachedAnswer | HearsayError | undefined {
  const { operation, args, version } = query;
  const toCurrent = Object.hasOwn(convert, operation) ? convert[operation] : undefined;
  if (toCurrent === undefined) return () => undefined;
  const converted = (source: CachedAnswer): CachedAnswer | HearsayError | undefined => {
    try {
      const value = toCurrent(source.value, { cacheVersion: source.version, query: args });
      if (isPromise(value)) throw new Error('it returned a promise');
      return value === undefined ? undefined : { ...source, version, value };
    } catch (cause) {
      const remedy =
        'it must return a new value or undefined at once, and leave its arguments unchanged';
      return new HearsayError(
        'INVALID',
        `convert.${operation} failed: ${thrownText(cause)}; ${remedy}`,
        { cause },
      );
    }
  };
  let source: CachedAnswer | undefined;
  let result: ReturnType<typeof converted>;
  return () => {
    const { state } = context.journal;
    const newest = ownAnswer(context, keysInAllVersions(state, query).at(-1) ?? '');
    if (newest !== source) result = newest && converted(newest);
    source = newest;
    if (result !== undefined && !(result instanceof HearsayError))
      result = withLaterDone(state, result, predict);
    return result;
  };
}
