/** Merged tables as a service's author declares and writes them. */

import type { z } from 'zod';
import type { ServiceDatabase } from './service-database.js';

type Columns = Readonly<Record<string, z.ZodType>>;

/** Columns that hold the key of a row in `table`. If one of them is null, the row refers to nothing. */
export interface ReferenceDefinition {
  /** One column for each column of the parent's key, in that order. */
  readonly columns: readonly string[];
  readonly table: string;
  /** Whether the removal of a parent also removes its children, or is refused while it has any. */
  readonly onRemove: 'cascade' | 'refuse';
}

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
  /** The text columns in which `db.search` looks. Earlier ones weigh more. A change needs no new version. */
  readonly search?: readonly string[];
  /** The leading key columns by which `removeAll` may select rows, as in `[['tenant'], ['tenant', 'ticket']]`. */
  readonly removeBy?: readonly (readonly string[])[];
  /** With `'forced'`, only forced updates and `seed` write the table, so its writes never race. @default 'causal' */
  readonly ordering?: 'causal' | 'forced';
  /** The first key column, if its text names a row's home. Only updates with that home write the row. Needs `ordering: 'forced'`. */
  readonly home?: string;
  /** Lists of columns whose values no two rows may share, as in `[['email']]`. Null equals nothing. Needs `ordering: 'forced'`. */
  readonly unique?: readonly (readonly string[])[];
  /** The rows that must exist for a row of this table. */
  readonly references?: readonly ReferenceDefinition[];
  /** What older rows have in a column whose default has changed, or that is new and required. Undefined if it was required. */
  readonly firstDefaults?: Readonly<Record<string, unknown>>;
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
type Row<Table extends TableDefinition> = Key<Table> & Values<Table['columns']>;

/** A read returns null for an empty optional column, so a write accepts null there. */
type NullIfOptional<Schema> = undefined extends z.output<Schema> ? null : never;

type Values<Shape, Given = Input<Shape>> = unknown extends Given
  ? unknown
  : { [Name in keyof Given]: Given[Name] | NullIfOptional<Shape[Name & keyof Shape]> };

type KeyNames<Table> = Table extends { readonly key: infer Shape } ? keyof Shape : never;
type ValueNames<Table> = Table extends { readonly columns?: infer Shape }
  ? keyof NonNullable<Shape>
  : never;
type CounterNames<Table> = Table extends { readonly counters?: readonly (infer Name)[] }
  ? Name
  : never;

type ColumnNames<Table> = KeyNames<Table> | ValueNames<Table>;

/** A whole row, as a read returns it, may have its counters. */
type RowNames<Table, Seen> =
  | ColumnNames<Table>
  | (ColumnNames<Table> | CounterNames<Table> extends keyof Seen ? CounterNames<Table> : never);

/**
 * Rejects an object with a required field beyond `Names`, which fails at each call. TypeScript itself checks only literals. The first
 * mapped type lets it infer `Seen` even from a value of a generic type.
 */
type Only<Seen, Names> = ({ [Name in keyof Seen]: unknown } | object) &
  NoInfer<{
    [Name in keyof Seen as Name extends Names | symbol
      ? never
      : Record<string, never> extends Pick<Seen, Name>
        ? never
        : Name]?: 'is not among the columns of this write';
  }>;

type ReferenceIn<Table> = Table extends { readonly references: readonly (infer Reference)[] }
  ? Reference
  : never;

/** Any name passes if the compiler knows only that it is a string. */
type Among<Given, Names> = string extends Given ? string : Names;

/** Lets TypeScript infer each table's `references`, and checks their names. */
export interface CheckedReferences<Tables, References> {
  readonly tables?: {
    readonly [Name in keyof References]?: {
      readonly key?: unknown;
      readonly references?: References[Name];
    };
  } & NoInfer<{
    readonly [Name in keyof References]?: References[Name] extends readonly {
      readonly table: infer Parent;
      readonly columns: readonly (infer Column)[];
    }[]
      ? {
          readonly references?: readonly {
            readonly table: Among<Parent, keyof Tables>;
            readonly columns: readonly Among<Column, ColumnNames<Tables[Name & keyof Tables]>>[];
            readonly onRemove: unknown;
          }[];
        }
      : unknown;
  }>;
}

type Changes<Table> = Table extends { readonly columns: infer Shape }
  ? {
      readonly [Name in keyof Shape]?:
        | z.input<Shape[Name]>
        | NullIfOptional<Shape[Name]>
        | undefined;
    }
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
  /** A missing row refuses the whole update. With `'skip'`, only this write has no effect. */
  readonly ifMissing?: 'refuse' | 'skip';
}

export interface UpsertOptions<Name = string> {
  /** The columns by which a row counts as the same. Give them an index. */
  readonly by: readonly Name[];
}

/** The tables whose rows a removal cannot drop without reading their children. The compiler knows no order of a key. */
type ReadParents<Tables> = {
  [Name in keyof Tables]: ReadParent<ReferenceIn<Tables[Name]>, KeyNames<Tables[Name]>>;
}[keyof Tables];

type ReadParent<Reference, Keys> = Reference extends {
  readonly table: infer Parent;
  readonly columns: readonly (infer Column)[];
  readonly onRemove: infer OnRemove;
}
  ? string extends Parent | Column
    ? never
    : 'cascade' extends OnRemove
      ? [Column] extends [Keys]
        ? never
        : Parent
      : Parent
  : never;

type Removable<Name, Read> = [Read] extends [never]
  ? unknown
  : [Name] extends [Read]
    ? { 'other rows refer to this table, so only a forced update may remove its rows': never }
    : unknown;

/**
 * The database of `apply` and of `seed`, in a service with merged tables. Only a forced update can remove from the tables `Read`.
 * All methods have the same type parameters, so that a program can choose among them at run time.
 */
export interface MergedDatabase<Tables extends TableDefinitions, Read = never>
  extends ServiceDatabase {
  /** Creates a row, or replaces all its columns. An omitted column gets its default. Counters keep their values. */
  put<Name extends keyof Tables, _InKey = unknown, Seen = unknown>(
    table: Name,
    row: Row<Tables[Name]> & Only<Seen, RowNames<Tables[Name], Seen>>,
  ): void;
  /** Creates a row like `put`, but only if the row is missing. An existing row stays as it is. */
  ensure<Name extends keyof Tables, _InKey = unknown, Seen = unknown>(
    table: Name,
    row: Row<Tables[Name]> & Only<Seen, ColumnNames<Tables[Name]>>,
  ): void;
  /**
   * In a forced update, patches the row that equals `row` in the columns `by`, or else puts `row`. Returns the key of the
   * written row. If a device has shown the key of `row`, its edits reach the row that the cluster has found.
   */
  upsert<Name extends keyof Tables, _InKey = unknown, Seen = unknown>(
    table: Name,
    row: Row<Tables[Name]> & Only<Seen, ColumnNames<Tables[Name]>>,
    options: UpsertOptions<ColumnNames<Tables[Name]>>,
  ): Key<Tables[Name]>;
  /** Changes the given columns of an existing row. Undefined values are skipped. */
  patch<Name extends keyof Tables, InKey = unknown, Seen = unknown>(
    table: Name,
    key: Key<Tables[Name]> & Only<InKey, KeyNames<Tables[Name]>>,
    changes: Changes<Tables[Name]> & Only<Seen, ValueNames<Tables[Name]>>,
    options?: EditOptions,
  ): void;
  /** Adds whole numbers to the counters of an existing row. */
  add<Name extends keyof Tables, InKey = unknown, Seen = unknown>(
    table: Name,
    key: Key<Tables[Name]> & Only<InKey, KeyNames<Tables[Name]>>,
    amounts: Amounts<Tables[Name]> & Only<Seen, CounterNames<Tables[Name]>>,
    options?: EditOptions,
  ): void;
  /** Deletes a row. This wins over a concurrent `patch` or `add`. Only a later `put` or `ensure` creates the row again. */
  remove<Name extends keyof Tables, InKey = unknown, _Seen = unknown>(
    table: Name,
    key: Key<Tables[Name]> & Only<InKey, KeyNames<Tables[Name]>> & Removable<Name, Read>,
  ): void;
  /** Deletes all rows whose key begins with these columns, each like `remove`. The table lists the columns in `removeBy`. */
  removeAll<Name extends keyof Tables, _InKey = unknown, _Seen = unknown>(
    table: Name,
    prefix: Prefix<Tables[Name]>,
  ): void;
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

type CausalDatabase<Tables extends TableDefinitions> = [
  ForcedNames<Tables> | ReadParents<Tables>,
] extends [never]
  ? DatabaseWith<Tables>
  : MergedDatabase<
      {
        [Name in keyof Tables]: Tables[Name] extends { readonly ordering: 'forced' }
          ? Unwritable
          : Tables[Name];
      },
      ReadParents<Tables>
    >;

/** Stands in for a forced table. Omitting the table would make `db` uncallable beside a table of a generic type. */
type Unwritable = { readonly key: { 'only a forced update may write this table': z.ZodNever } };

export type DatabaseWith<Tables extends TableDefinitions> = [keyof Tables] extends [never]
  ? ServiceDatabase
  : MergedDatabase<Tables>;
