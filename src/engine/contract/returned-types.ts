/** Lets the compiler check that operations return JSON. The type `Json` alone rejects interfaces and read-only lists. */

import type { Refusal } from '../../base/refusal.js';

/** A value that an operation may return. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** What an operation may return before the check. `Json` keeps the inference of literals such as `true`. */
export type Returned = Json | object;

type NeverJson =
  | Date
  | Uint8Array
  | PromiseLike<unknown>
  | ReadonlySet<unknown>
  | ReadonlyMap<unknown, unknown>
  | ((...args: never) => unknown);

/** A type that accepts `Value` only if it is JSON. `Absent` is `undefined` if a field may have that value. */
export type AsJson<Value, Absent = never> =
  | Json
  | (Value extends Json | NeverJson
      ? never
      : Value extends readonly (infer Item)[]
        ? readonly AsJson<Item, Absent>[]
        : Value extends object
          ? { [Field in keyof Value]: AsJson<Value[Field], Absent> | Absent }
          : never);

export interface JsonQuery<Value> {
  run(db: never, args: never, context: never): AsJson<Value, undefined> | Refusal;
}

/** `Other` is what the update may return besides. */
export interface JsonUpdate<Result, Other = never> {
  apply(db: never, args: never, context: never): AsJson<Result> | Refusal | Other;
}

/** The result of a causal `apply` is ignored. */
type Ignored<Name, Orderings> = Name extends keyof Orderings
  ? 'causal' extends Orderings[Name]
    ? unknown
    : never
  : unknown;

export interface JsonOperations<Values, Orderings, Results> {
  readonly queries: { readonly [Name in keyof Values]: JsonQuery<Values[Name]> };
  readonly updates: {
    readonly [Name in keyof Results]: JsonUpdate<Results[Name], void | Ignored<Name, Orderings>>;
  };
}
