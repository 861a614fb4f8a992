/** Where a service's initial data comes from: named tables of text rows (the files of a folder). */

export interface SourceRow {
  /** 1-based line in the file where the row begins, for messages. */
  readonly line: number;
  readonly fields: readonly string[];
}

/** Recognises a table's header by its column names. */
export type IsHeader = (fields: readonly string[]) => boolean;

interface RowOptions {
  /** Whether to skip rows whose fields are all blank, such as `,,`. @default they are returned, with a notice */
  readonly skipEmpty?: boolean;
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
  /** The fraction of the opened files that has been read, 0 to 1. @default unknown */
  readonly shareRead?: () => number;
}
