/** Where a service's initial data comes from: the CSV and SQLite files of a folder. */

import type { SqlRow } from './database.js';

export interface SourceRow {
  /** 1-based line in the file where the row begins, for messages. */
  readonly line: number;
  readonly fields: readonly string[];
  /** With the option `nulls`: the fields, with null for each empty field that has no quotes. */
  readonly values?: readonly (string | null)[];
}

/** Recognises a table's header by its column names. */
export type IsHeader = (fields: readonly string[]) => boolean;

export interface RowOptions {
  /** Whether to skip rows whose fields are all blank, such as `,,`. @default they are returned, with a notice */
  readonly skipEmpty?: boolean;
  /** Whether rows have `values`, in which an export's NULL differs from empty text. @default false */
  readonly nulls?: boolean;
  /** Whether a field such as `="+44 20"` stays as an export has written it. @default its text is returned */
  readonly keepFormulas?: boolean;
}

export interface Source {
  /** The name of this source in messages: a folder's path, or "the shipped data". */
  readonly label: string;
  /**
   * Returns the rows of one file, header first. With `isHeader`, a source may skip lines above the header and
   * detect the separator. Throws HearsayError INVALID, with file and line, if the file is missing or is not CSV.
   */
  rows(file: string, isHeader?: IsHeader, options?: RowOptions): Iterable<SourceRow>;
  /** Reports an assumption or an omission to the user. @default nothing is reported */
  readonly notice?: (sentence: string) => void;
  /** Whether a file of this name exists, ignoring case. @default unknown until the file is read */
  readonly has?: (file: string) => boolean;
  /**
   * The rows of a text file without header and quotes, as older data sets are: UTF-8 or Latin-1, with
   * `separator` between the fields. @default there are no such files
   */
  readonly plainRows?: (file: string, separator: string) => Iterable<SourceRow>;
  /**
   * The rows of a table in an SQLite file, with their stored values. An integer beyond 2^53 comes as text.
   * @default there are no such files
   */
  readonly sqliteRows?: (file: string, table: string) => Iterable<SqlRow>;
  /** The fraction of the opened files that has been read, 0 to 1. @default unknown */
  readonly shareRead?: () => number;
}
