/** Checks a row as the primary will, and measures what it adds to an update. */

import { describeBytes } from '../../base/bytes.js';
import { thrownText } from '../../base/errors.js';
import { isSame } from '../../base/json/same-values.js';
import { show } from '../../base/text/phrases.js';
import { type Column, JSON_TEXT, type MergedTable } from '../../engine/merged/index.js';
import { importedColumnsOf } from '../../engine/recorded/index.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { checkArguments } from '../../wire/arguments.js';
import { fitsOneUpdate, type Size } from './batches.js';
import { Unreadable } from '../cells/faults.js';
import { hasDefault } from './values.js';

export interface CheckedRow extends Size {
  /** The fields as the update takes them. */
  readonly json: string;
  /** The value that each column will have. Undefined if the value is wrong. */
  readonly stored: readonly (SqlValue | undefined)[];
  readonly faults: readonly string[];
}

/** What a logged value takes at most, beside its name: a number, a short text, or the path to a long text in the arguments. */
const VALUE_BYTES = 100;

export class RowCheck {
  readonly columns: readonly Column[];
  readonly #table: MergedTable;
  readonly #onChange: (column: Column, what: string) => void;
  readonly #fixedBytes: number;
  readonly #hasFiles: boolean;

  /** `onChange` gets each value that a schema converts. */
  constructor(
    table: MergedTable,
    hasFiles: boolean,
    onChange: (column: Column, what: string) => void,
  ) {
    this.#hasFiles = hasFiles;
    this.columns = importedColumnsOf(table);
    this.#table = table;
    this.#onChange = onChange;
    // Counters need a second write, with the table and the key.
    const named = [table.description, ...this.columns];
    const again = table.mayCount ? [table.description, ...table.key] : [];
    this.#fixedBytes = [...named, ...again].reduce(
      (sum, { identity }) => sum + identity.length + VALUE_BYTES,
      0,
    );
  }

  check(fields: Readonly<Record<string, unknown>>): CheckedRow {
    const faults: string[] = [];
    let bytes = this.#fixedBytes;
    const stored = this.columns.map((column) => {
      const given = fields[column.name];
      const value = this.#storedOf(column, given);
      if (value instanceof Unreadable) return void faults.push(value.why);
      // The writes are JSON within JSON, and repeat each text that is no argument.
      if (typeof value === 'string' && value !== given)
        bytes += Buffer.byteLength(JSON.stringify(JSON.stringify(value)));
      return value;
    });
    const json = faults.length > 0 ? '' : JSON.stringify(fields);
    bytes += Buffer.byteLength(json);
    if (!fitsOneUpdate({ length: json.length, bytes }))
      faults.push(
        `the row has ${describeBytes(Buffer.byteLength(json))}, and fits into no update: shorten its longest value`,
      );
    return { json, stored, faults, length: json.length, bytes };
  }

  #storedOf(column: Column, given: unknown): SqlValue | Unreadable {
    const { name } = column;
    if (column.isFile && given != null && !this.#hasFiles)
      return new Unreadable(
        `${name} is a file: name the folder of "hearsay export --files" in --files, or leave the column empty`,
      );
    if (given instanceof Unreadable) return given;
    if (given === undefined && !hasDefault(column))
      return new Unreadable(`${name} is missing, and has no default`);
    try {
      const value = column.parseRead(given);
      if (given === undefined || value === given) return value;
      if (typeof given === 'boolean' && value === Number(given)) return value;
      expectSendable(name, given);
      const made: unknown =
        column.type === JSON_TEXT && typeof value === 'string' ? JSON.parse(value) : value;
      if (!isSame(made, given))
        this.#onChange(column, `${name} is ${show(given)}, which its schema makes ${show(made)}`);
      return value;
    } catch (error) {
      const why = thrownText(error).replace(`${this.#table.name}.${name} `, `${name} `);
      const hint = Reflect.get(Object(error) as object, 'hint') as unknown;
      if (typeof hint === 'string') return new Unreadable(`${why}, ${hint}`);
      return new Unreadable(why.startsWith(name) ? why : `${name} cannot be stored: ${why}`);
    }
  }
}

/** Throws unless the value is JSON, at the depth that it has in the update. */
function expectSendable(name: string, value: unknown): void {
  checkArguments({ tables: [{ rows: [{ [name]: value }] }] });
}
