/** Derives Kysely's types of tables from zod schemas and from CREATE TABLE. `declared-columns.ts` must agree. */

import type { Generated, GeneratedAlways } from 'kysely';
import type { z } from 'zod';
import type { Json } from '../contract/contract.js';

/** All tables of a service, as the type argument that Kysely calls `DB`. */
export type KyselyTables<Tables, Sql> = Flat<
  { [Name in keyof Tables]: MergedColumns<Tables[Name]> } & {
    [Table in CreatedIn<Sql[keyof Sql]> as Table[0]]: CreatedColumns<Table[1]>;
  }
>;

type Flat<Parts> = { -readonly [Name in keyof Parts]: Parts[Name] };

/** SQL may only read a merged table. */
type MergedColumns<Table> = Flat<
  ZodColumns<Table, 'key'> &
    ZodColumns<Table, 'columns'> &
    Record<CountersOf<Table>, GeneratedAlways<number>>
>;

type ZodColumns<Table, Field> = Field extends keyof Table
  ? { [Name in keyof Table[Field]]: GeneratedAlways<Stored<z.output<Table[Field][Name]>>> }
  : unknown;

type Stored<Value> = Value extends undefined ? null : Value;

/** Without `as const` or `defineTable`, the names are only `string`, and every misspelt column would pass for a counter. */
type CountersOf<Table> = Table extends { readonly counters: readonly (infer Name extends string)[] }
  ? string extends Name
    ? 'declare this table inside withKysely or defineTable'
    : Name
  : never;

// The compiler allows 1,000 steps in a loop. So each of these types jumps to the next sign that matters.

type Before<Text, Sign extends string> = Text extends `${infer Head}${Sign}${string}` ? Head : Text;
type After<Text, Sign extends string> = Text extends `${string}${Sign}${infer Rest}` ? Rest : '';

/** Removes comments and texts in single quotes, eight at each step. */
type WithoutText<State> = State extends [infer Done, '']
  ? Done
  : WithoutText<SkipFour<SkipFour<State>>>;

type SkipFour<State> = SkipOne<SkipOne<SkipOne<SkipOne<State>>>>;

/** The state is the finished code, and the rest of the SQL. */
type SkipOne<State> = State extends [infer Done extends string, infer Sql]
  ? Before<Before<Before<Sql, "'">, '--'>, '/*'> extends infer Code extends string
    ? [`${Done}${Code} `, Sql extends `${Code}${infer Rest}` ? AfterText<Rest> : '']
    : never
  : never;

type AfterText<Sql> = Sql extends `'${infer Rest}`
  ? After<Rest, "'">
  : After<Sql, Sql extends `--${string}` ? '\n' : '*/'>;

/** The union of the parts between the signs. */
type Split<
  Text,
  Sign extends string,
  Done = never,
> = Text extends `${infer Head}${Sign}${infer Rest}` ? Split<Rest, Sign, Done | Head> : Done | Text;

type Blanked<
  Text,
  Sign extends string,
  Done extends string = '',
> = Text extends `${infer Head}${Sign}${infer Rest}`
  ? Blanked<Rest, Sign, `${Done}${Head} `>
  : `${Done}${Text & string}`;

type SingleSpaced<Text> = Text extends `${string}  ${string}`
  ? SingleSpaced<Blanked<Text, '  '>>
  : Text;

type OneLine<Text> = SingleSpaced<
  Blanked<Blanked<Blanked<Blanked<Text, '\n'>, '\r'>, '\t'>, '    '>
>;

type Trimmed<Text> = Text extends ` ${infer Rest}`
  ? Trimmed<Rest>
  : Text extends `${infer Rest} `
    ? Trimmed<Rest>
    : Text;

type LastWord<Text> = Text extends `${string} ${infer Rest}` ? LastWord<Rest> : Text;

/** The first name of a text without its quotes, and the rest in lower case. */
type Named<Text> = Text extends
  | `"${infer Name}"${infer Rest}`
  | `\`${infer Name}\`${infer Rest}`
  | `[${infer Name}]${infer Rest}`
  ? [Name, `${Lowercase<Rest>} `]
  : [Before<Text, ' '> & string, ` ${Lowercase<After<Text, ' '>>} `];

/** For each CREATE TABLE, the name and the text after the first parenthesis. */
type CreatedIn<Sql> = Sql extends string
  ? Created<OneLine<Split<WithoutText<['', Sql]>, ';'>>>
  : never;

type Created<Statement> = Statement extends `${infer Head}(${infer Body}`
  ? Trimmed<Lowercase<Head>> extends `create table ${string}`
    ? [Named<LastWord<Trimmed<Head>>>[0], Body]
    : never
  : never;

/** Removes the groups in parentheses from a table's body, and all that follows the body. */
type WithoutGroups<Body> = Body extends `${infer Head})${infer Rest}`
  ? Head extends `${string}(${string}`
    ? WithoutGroups<`${BeforeLastGroup<Head>} ${Rest}`>
    : Head
  : Body;

type BeforeLastGroup<Text> = Text extends `${infer Head}(${infer Rest}`
  ? Rest extends `${string}(${string}`
    ? `${Head}(${BeforeLastGroup<Rest>}`
    : Head
  : '';

type ColumnOf<Part> = Part extends string
  ? Before<Lowercase<Part>, ' '> extends 'constraint' | 'primary' | 'unique' | 'check' | 'foreign'
    ? never
    : Named<Part>
  : never;

/** The columns of a PRIMARY KEY (…), in lower case. */
type KeyOf<Body extends string> =
  Trimmed<After<Lowercase<Body>, 'primary key'>> extends `(${infer List})${string}`
    ? Named<Trimmed<Split<List, ','>>>[0]
    : never;

type CreatedColumns<Body extends string> = {
  [Column in ColumnOf<Trimmed<Split<WithoutGroups<Body>, ','>>> as Column[0]]: Constrained<
    | ValueOf<Before<Trimmed<Column[1]>, ' '>>
    | (Lowercase<Column[0]> extends KeyOf<Body> ? never : NullUnlessForbidden<Column[1]>),
    Column[1]
  >;
};

type Having<Part extends string> = `${string}${Part}${string}`;

type NullUnlessForbidden<Rest> = Rest extends Having<' not null ' | ' primary key '> ? never : null;

type Constrained<Value, Rest> =
  Rest extends Having<' as '>
    ? GeneratedAlways<Value>
    : Rest extends Having<' default '>
      ? Generated<Value>
      : Value;

/** Follows SQLite's rules of affinity (https://sqlite.org/datatype3.html), and adds BOOLEAN and JSON. */
type ValueOf<Type> = Type extends 'bool' | 'boolean'
  ? boolean
  : Type extends 'json'
    ? Json[] | { [key: string]: Json }
    : Type extends 'constraint'
      ? string | number
      : Type extends Having<'int' | 'real' | 'floa' | 'doub'> | 'numeric' | 'decimal'
        ? number
        : Type extends Having<'char' | 'clob' | 'text'>
          ? string
          : Type extends 'blob'
            ? Uint8Array
            : string | number;
