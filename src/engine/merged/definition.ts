/** Merged tables as a service's author declares and writes them. */

import type { z } from 'zod';
import type { Database } from '../../platform/ports/database.js';

type Columns = Readonly<Record<string, z.ZodType>>;

/**
 * A table whose concurrent writes merge by themselves. Every replica ends with the rows that one database would have
 * after running all writes in the order of their write times.
 */
export interface TableDefinition {
  /** The columns that identify a row: text, numbers or booleans. */
  readonly key: Columns;
  /** The other columns. In each of them, the last writer wins. */
  readonly columns?: Columns;
  /** Names of integer columns that start at 0 and change by `add`. Concurrent additions all count. */
  readonly counters?: readonly string[];
  /** The columns of each index. */
  readonly indexes?: readonly (readonly string[])[];
  /** The leading key columns by which `removeAll` may select rows, as in `[['tenant'], ['tenant', 'ticket']]`. */
  readonly removeBy?: readonly (readonly string[])[];
  /** With `'forced'`, only forced updates and `seed` write the table, so its writes never race. Needs edition 3. @default 'causal' */
  readonly ordering?: 'causal' | 'forced';
  /** Lists of columns whose values no two rows may share, as in `[['email']]`. Null equals nothing. Needs `ordering: 'forced'`. */
  readonly unique?: readonly (readonly string[])[];
}

export type TableDefinitions = Readonly<Record<string, TableDefinition>>;

/** Infers the types of a merged table that is defined outside `defineService`. */
export const defineTable = <const Table extends TableDefinition>(table: Table): Table => table;

/** zod's type for an empty shape forbids every field, even those of the key. */
type Input<Shape> = Shape extends Columns
  ? [keyof Shape] extends [never]
    ? unknown
    : z.input<z.ZodObject<Shape>>
  : unknown;
type Key<Table extends TableDefinition> = Input<Table['key']>;
type Row<Table extends TableDefinition> = Key<Table> & Input<Table['columns']>;

type Changes<Table> = Table extends { readonly columns: infer Shape }
  ? { readonly [Name in keyof Shape]?: z.input<Shape[Name]> | undefined }
  : never;

type Amounts<Table> = Table extends { readonly counters: readonly (infer Name extends string)[] }
  ? { readonly [Counter in Name]?: number | undefined }
  : never;

type Prefix<Table extends TableDefinition> = Table extends {
  readonly removeBy: readonly (infer Names extends readonly string[])[];
}
  ? PrefixBy<Key<Table>, Names>
  : 'declare removeBy in this table';

/** Forbids the other key columns, so that a value that may be undefined cannot select a shorter prefix. */
type PrefixBy<Whole, Names extends readonly string[]> = Names extends unknown
  ? Pick<Whole, Names[number] & keyof Whole> & {
      readonly [Name in Exclude<keyof Whole, Names[number]>]?: never;
    }
  : never;

export interface EditOptions {
  /** In edition 3, a missing row refuses the whole update. With `'skip'`, only this write has no effect, as in earlier editions. */
  readonly ifMissing?: 'refuse' | 'skip';
}

/** The database of `apply` and of `seed`, in a service with merged tables. */
export interface MergedDatabase<Tables extends TableDefinitions> extends Database {
  /** Creates a row, or replaces all its columns. An omitted column gets its default. Counters keep their values. */
  put<Name extends keyof Tables>(table: Name, row: Row<Tables[Name]>): void;
  /** Creates a row like `put`, but only if the row is missing. An existing row stays as it is. */
  ensure<Name extends keyof Tables>(table: Name, row: Row<Tables[Name]>): void;
  /** Changes the given columns of an existing row. Undefined values are skipped. */
  patch<Name extends keyof Tables>(
    table: Name,
    key: Key<Tables[Name]>,
    changes: Changes<Tables[Name]>,
    options?: EditOptions,
  ): void;
  /** Adds whole numbers to the counters of an existing row. */
  add<Name extends keyof Tables>(
    table: Name,
    key: Key<Tables[Name]>,
    amounts: Amounts<Tables[Name]>,
    options?: EditOptions,
  ): void;
  /** Deletes a row. This wins over a concurrent `patch` or `add`. Only a later `put` or `ensure` creates the row again. */
  remove<Name extends keyof Tables>(table: Name, key: Key<Tables[Name]>): void;
  /** Deletes all rows whose key begins with these columns, each like `remove`. The table lists the columns in `removeBy`. */
  removeAll<Name extends keyof Tables>(table: Name, prefix: Prefix<Tables[Name]>): void;
}

type ForcedNames<Tables> = {
  [Name in keyof Tables]: Tables[Name] extends { readonly ordering: 'forced' } ? Name : never;
}[keyof Tables];

/** The database of the update `Name`. A causal `apply` cannot write forced tables. */
export type DatabaseOf<
  Tables extends TableDefinitions,
  Orderings,
  Name,
> = Name extends keyof Orderings
  ? 'forced' extends Orderings[Name]
    ? DatabaseWith<Tables>
    : CausalDatabase<Tables>
  : DatabaseWith<Tables>;

type CausalDatabase<Tables extends TableDefinitions> = [ForcedNames<Tables>] extends [never]
  ? DatabaseWith<Tables>
  : MergedDatabase<{
      [Name in keyof Tables]: Tables[Name] extends { readonly ordering: 'forced' }
        ? Unwritable
        : Tables[Name];
    }>;

/** Stands in for a forced table. Omitting the table would make `db` uncallable beside a table of a generic type. */
type Unwritable = { readonly key: { 'only a forced update may write this table': z.ZodNever } };

export type DatabaseWith<Tables extends TableDefinitions> = [keyof Tables] extends [never]
  ? Database
  : MergedDatabase<Tables>;
