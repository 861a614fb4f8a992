/** Where a service's initial data comes from: the CSV and SQLite files of a folder. */

import type { SqlRow } from './database.js';

export interface SourceRow {
  /** 1-based line in the file where the row begins, for messages. */
  readonly line: number;
  readonly fields: readonly string[];
  /** With the option `nulls`: the fields, with null for each empty field that has no quotes. */
  readonly values?: readonly (string | null)[];
  /** True for each field that has quotes. @internal */
  readonly quotings?: readonly boolean[] | undefined;
}

/** Recognises a table's header by its column names. */
export type IsHeader = (fields: readonly string[]) => boolean;

/** States what the text of a table leaves open. An import refuses such a file until an option decides. */
export interface TextOptions {
  /** A name that `TextDecoder` knows, such as `windows-1252`. A byte order mark overrides it. @default 'utf-8' */
  readonly encoding?: string | undefined;
  /** @default the comma, semicolon, tab or `|` that fits all rows */
  readonly separator?: string | undefined;
  /** How a quoted cell writes a quote, or `none` if every quote is text. @default `double`, or `none` if no cell begins with a quote */
  readonly quotes?: 'double' | 'backslash' | 'none' | undefined;
  /** The line of the header, from 1. @default the line that names the columns */
  readonly header?: number | undefined;
  /** What to do with a row that looks like a row of totals. @default it is refused */
  readonly totals?: 'skip' | 'keep' | undefined;
}

export interface RecordOptions extends TextOptions {
  /** The decimal sign, which decides what `1,234` means. @default the sign that the column's other numbers prove */
  readonly decimal?: '.' | ',' | undefined;
  /** Decides what `03/04/2024` means. @default the order that the column's other dates prove */
  readonly dates?: 'day-first' | 'month-first' | undefined;
  /** The cell that stands for a missing value, such as `NULL`. @default such a word is refused in a column of text */
  readonly null?: string | undefined;
  /** The headings of the columns to leave out, or `*` for all that fill no field. @default such a column is refused */
  readonly ignore?: readonly string[] | undefined;
}

export interface RowOptions extends TextOptions {
  /** Whether to skip rows whose fields are all blank, such as `,,`. @default true, but false with `nulls` */
  readonly skipEmpty?: boolean;
  /** Whether rows have `values`, in which an export's NULL differs from empty text. @default false */
  readonly nulls?: boolean;
  /** Whether a field such as `="+44 20"` stays as an export has written it. @default its text is returned */
  readonly keepFormulas?: boolean;
  /** Whether rows with quotes have `quotings`. @internal */
  readonly quotings?: boolean;
}

export interface Source {
  /** The name of this source in messages: a folder's path, or "the shipped data". */
  readonly label: string;
  /**
   * Returns the rows of one file, header first. With `isHeader`, a source may skip lines above the header and
   * detect the separator. Throws HearsayError INVALID, with file and line, if the file is missing or is not CSV.
   */
  rows(file: string, isHeader?: IsHeader, options?: RowOptions): Iterable<SourceRow>;
  /** The options of the command, which override those of `seed`. */
  readonly options?: RecordOptions;
  /** Reports an omission to the user. @default nothing is reported */
  readonly notice?: (sentence: string) => void;
  /** Whether a file of this name exists, ignoring case. @default unknown until the file is read */
  readonly has?: (file: string) => boolean;
  /**
   * The rows of a text file without header and quotes, with `separator` between the fields.
   * @default there are no such files
   */
  readonly plainRows?: (
    file: string,
    separator: string,
    options?: Pick<TextOptions, 'encoding'>,
  ) => Iterable<SourceRow>;
  /**
   * The rows of a table in an SQLite file, with their stored values. An integer beyond 2^53 comes as text.
   * @default there are no such files
   */
  readonly sqliteRows?: (
    file: string,
    table: string,
    options?: Pick<TextOptions, 'encoding'>,
  ) => Iterable<SqlRow>;
  /** The fraction of the opened files that has been read, 0 to 1. @default unknown */
  readonly shareRead?: () => number;
}
