/** What the readers of CSV, JSON Lines and SQLite have in common. */

import type { Column } from '../../engine/merged/column.js';

/** Stands in for a cell or a row that has no value. `why` names the cause and the remedy. */
export class Unreadable {
  readonly why: string;

  constructor(why: string) {
    this.why = why;
  }
}

export interface InputRow {
  /** The line in a text file, or the position in an SQLite table, from 1. */
  readonly number: number;
  /** By the names of the table's columns. A value may be Unreadable, and is undefined if the column gets its default. */
  readonly fields: Readonly<Record<string, unknown>> | Unreadable;
}

/** The table that an input fills. */
export interface Target {
  readonly columns: readonly Column[];
  /** Returns the column that each heading fills. SQLite's `rowid` counts as one more heading. Throws HearsayError INVALID. */
  match(headings: readonly string[], hasRowid?: boolean): readonly (Column | undefined)[];
  /** Whether a line of a CSV file names the table's columns. */
  isHeader(fields: readonly string[]): boolean;
  /** Throws HearsayError INVALID if a required column is not among these, and reports the other absent columns. */
  expectRequired(filled: readonly (Column | undefined)[], headings: readonly string[]): void;
  /** Reports an assumption to the user, once. */
  notice(sentence: string): void;
}

/** A text file, or one table of an SQLite file. */
export interface Input {
  /** The name that finds its table. */
  readonly name: string;
  /** Begins its messages. */
  readonly label: string;
  readonly unit: 'line' | 'row';
  /** Its share in the progress, roughly in bytes. */
  readonly size: number;
  /** `onRead` gets how much of `size` is read. Throws HearsayError INVALID if the rest cannot be read. */
  rows(target: Target, onRead: (size: number) => void): Iterable<InputRow>;
}

export const placeIn = ({ label, unit }: Input, number: number): string =>
  `${label}, ${unit} ${number}`;
