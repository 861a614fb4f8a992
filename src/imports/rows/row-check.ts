/** Checks a row as the primary will, and measures what it adds to an update. */

import { describeBytes } from '../../base/bytes.js';
import { thrownText } from '../../base/errors.js';
import { isSame } from '../../base/json/same-values.js';
import { jsonIn } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';
import {
  type Column,
  type Fields,
  JSON_TEXT,
  type MergedTable,
} from '../../engine/merged/index.js';
import { importedColumnsOf, isStorable } from '../../engine/recorded/index.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { checkArguments } from '../../wire/arguments.js';
import { Unreadable } from '../cells/faults.js';
import { fitsOneUpdate, fixedBytesOf, repeatedBytesOf, type SentRow, split } from './batches.js';
import { hasDefault } from './values.js';

export interface CheckedRow extends SentRow {
  /** The value that each column of a new row will have. Undefined if the value is wrong or missing. */
  readonly stored: readonly (SqlValue | undefined)[];
  /** For `--replace`: the stored values of the columns that the input has, as JSON. */
  readonly given: string | null;
  /** For `--replace`: the required columns that the input lacks, which only a new row needs. */
  readonly lacking: string | null;
  readonly faults: readonly string[];
}

export interface RowRules {
  /**
   * `input` passes the schemas, as in `db.put`, and `stored` does not. `unclear` is an export that was changed, or that another
   * version has written. Its values must pass the schemas unchanged.
   */
  readonly values: 'input' | 'stored' | 'unclear';
  readonly replaces: boolean;
  /** A new row of a causal table then takes a second write with its values. */
  readonly overwrites: boolean;
  readonly hasFiles: boolean;
}

export class RowCheck {
  readonly #columns: readonly Column[];
  readonly #table: MergedTable;
  readonly #rules: RowRules;
  readonly #onChange: (column: Column, what: string) => void;
  readonly #fixedBytes: number;

  /** `onChange` gets each value that a schema converts. */
  constructor(
    table: MergedTable,
    rules: RowRules,
    onChange: (column: Column, what: string) => void,
  ) {
    this.#columns = importedColumnsOf(table);
    this.#table = table;
    this.#rules = rules;
    this.#onChange = onChange;
    this.#fixedBytes = fixedBytesOf(table);
  }

  check(read: Fields): CheckedRow {
    const { values, replaces, overwrites } = this.#rules;
    const fields = values === 'unclear' ? this.#withNulls(read) : read;
    const [faults, lacking]: [string[], string[]] = [[], []];
    let bytes = this.#fixedBytes;
    const stored = this.#columns.map((column) => {
      if (replaces && column.kind !== 'key' && !(column.name in fields) && !hasDefault(column))
        return void lacking.push(column.name);
      const given = fields[column.name];
      const value = this.#storedOf(column, given);
      if (value instanceof Unreadable) return void faults.push(value.why);
      if (typeof value === 'string' && value !== given) bytes += repeatedBytesOf(value);
      return column.kind === 'counter' ? (value ?? 0) : value;
    });
    const storedJson = (isWanted: (name: string) => boolean): string =>
      JSON.stringify(
        Object.fromEntries(
          this.#columns.flatMap(({ name }, at) => (isWanted(name) ? [[name, stored[at]]] : [])),
        ),
      );
    const json =
      faults.length > 0
        ? '{}'
        : values === 'stored'
          ? storedJson(() => true)
          : JSON.stringify(fields);
    const row = {
      table: this.#table,
      kind: values === 'stored' ? 'stored' : 'rows',
      json,
      length: json.length,
      bytes: (overwrites && !this.#table.isForced ? 2 : 1) * bytes + Buffer.byteLength(json),
      stored,
      given: replaces && faults.length === 0 ? storedJson((name) => name in fields) : null,
      lacking: lacking.join(', ') || null,
      faults,
    } as const;
    const { first, pieces } = split(row);
    if (!fitsOneUpdate(first) || !pieces.every(fitsOneUpdate))
      faults.push(
        `the row has ${describeBytes(Buffer.byteLength(json))}, and fits into no update: shorten its longest value`,
      );
    return row;
  }

  /** An export leaves a cell empty for null, and never for a default. */
  #withNulls(fields: Fields): Fields {
    const empty = this.#columns.filter(
      ({ name, isNullable }) => isNullable && name in fields && fields[name] === undefined,
    );
    return { ...fields, ...Object.fromEntries(empty.map(({ name }) => [name, null])) };
  }

  #storedOf(column: Column, given: unknown): SqlValue | Unreadable {
    const { name } = column;
    const { values, hasFiles } = this.#rules;
    if (column.isFile && given != null && !hasFiles)
      return new Unreadable(
        `${name} is a file: name the folder of "hearsay export --files" in --files, or leave the column empty`,
      );
    if (given instanceof Unreadable) return given;
    if (given === undefined && !hasDefault(column))
      return new Unreadable(`${name} is missing, and has no default`);
    if (values === 'stored' && given !== undefined) {
      const isRight =
        isStorable(column, given) &&
        (column.type !== JSON_TEXT || given === null || jsonIn(given as string) !== undefined);
      return isRight
        ? given
        : new Unreadable(`${name} has the type ${column.type}, and cannot store ${show(given)}`);
    }
    const hint =
      values === 'unclear'
        ? '; the file comes from an export that was changed, or from another version: pass --values stored or --values input'
        : '';
    try {
      const value = column.parseRead(given);
      if (given === undefined || value === given) return value;
      if (typeof given === 'boolean' && value === Number(given)) return value;
      expectSendable(name, given);
      const made: unknown =
        column.type === JSON_TEXT && typeof value === 'string' ? JSON.parse(value) : value;
      if (isSame(made, given)) return value;
      const change = `${name} is ${show(given)}, which its schema makes ${show(made)}`;
      if (values === 'unclear') return new Unreadable(change + hint);
      this.#onChange(column, change);
      return value;
    } catch (error) {
      const why = thrownText(error).replace(`${this.#table.name}.${name} `, `${name} `);
      const path = Reflect.get(Object(error) as object, 'hint') as unknown;
      if (typeof path === 'string') return new Unreadable(`${why}, ${path}${hint}`);
      return new Unreadable(
        (why.startsWith(name) ? why : `${name} cannot be stored: ${why}`) + hint,
      );
    }
  }
}

/** Throws unless the value is JSON, at the depth that it has in the update. */
function expectSendable(name: string, value: unknown): void {
  checkArguments({ tables: [{ rows: [{ [name]: value }] }] });
}
