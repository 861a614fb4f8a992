/** What the readers of CSV, JSON Lines and SQLite have in common. */

import type { Column } from '../../engine/merged/index.js';
import type { Unreadable } from '../cells/faults.js';
import type { ExportMark, ExportSource } from '../formats/export-mark.js';
import type { TypedTable } from '../cells/typed-rows.js';

export interface InputRow {
  /** The line in a text file, or the position in an SQLite table, from 1. */
  readonly number: number;
  /** By the names of the table's columns. A value may be Unreadable, and is undefined if the column gets its default. */
  readonly fields: Readonly<Record<string, unknown>> | Unreadable;
}

/** The table that an input fills. */
export interface Target extends Omit<TypedTable<Column>, 'onHeader'> {
  readonly columns: readonly Column[];
  /** The input has values as SQLite stores them, and its rows keep those. */
  readonly isStored: boolean;
  /** Returns the column that SQLite's hidden key fills. `name` is the key's name in that table. */
  columnOfRowid(name: string, filled: readonly (Column | undefined)[]): Column | undefined;
  /** Throws HearsayError INVALID if a required column is not among these, and reports the other absent columns. */
  expectRequired(filled: readonly (Column | undefined)[], headings: readonly string[]): void;
  /** Reports a fault after which the input can still be read. */
  readonly fault: (sentence: string) => void;
  /** Reports an omission to the user, once. */
  readonly notice: (sentence: string) => void;
}

/** A text file, or one table of an SQLite file. */
export interface Input {
  /** The name that finds its table. */
  readonly name: string;
  /** Begins its messages. */
  readonly label: string;
  readonly path: string;
  /** Present if hearsay has written the input. `mark` is missing if the input was changed since, or has none. */
  readonly exported?: {
    readonly mark?: ExportMark | undefined;
    /** Also holds for a changed input. */
    readonly source?: ExportSource | undefined;
  };
  readonly unit: 'line' | 'row';
  readonly isCsv: boolean;
  /** Its share in the progress, roughly in bytes. */
  readonly size: number;
  /** `onRead` gets how much of `size` is read. Throws HearsayError INVALID if the rest cannot be read. */
  rows(target: Target, onRead: (size: number) => void): Iterable<InputRow>;
}

export const placeIn = ({ label, unit }: Input, number: number): string =>
  `${label}, ${unit} ${number}`;
