/** Lists what an import has read and what it has left unread, so that a missing table is noticed at once. */

import { type FoundFiles, listed } from '../formats/files.js';

interface Count {
  rows: number;
  /** False if `seed` has stopped before the last row. */
  isWhole: boolean;
}

export class ImportSummary {
  readonly #files: FoundFiles;
  /** By the name of a file, or of a table in an SQLite file. */
  readonly #counts = new Map<string, Count>();
  /** The tables of the SQLite files that were opened. */
  readonly #tables = new Set<string>();

  constructor(files: FoundFiles) {
    this.#files = files;
  }

  /** Yields the rows. A seed may read a file several times, so its longest pass counts. */
  *counted<Row>(name: string, rows: Iterable<Row>, headers = 0): Generator<Row, void, undefined> {
    const count = this.#counts.get(name) ?? { rows: 0, isWhole: false };
    let read = -headers;
    for (const row of rows) {
      if (read === -headers) this.#counts.set(name, count);
      if (++read > count.rows) count.rows = read;
      yield row;
    }
    count.isWhole = true;
    this.#counts.set(name, count);
  }

  noteTables(file: string, tables: readonly string[]): void {
    for (const table of tables) this.#tables.add(tableIn(file, table));
  }

  sentences(): readonly string[] {
    const { label, unread, missing } = this.#files;
    const read = [...this.#counts].map(([name, { rows, isWhole }]) => {
      const amount = `${rows.toLocaleString('en-US')} ${rows === 1 ? 'row' : 'rows'}`;
      return `read ${name}: ${isWhole ? amount : `${amount}, but not to its end`}`;
    });
    const used = new Set([...this.#counts.keys()].map((name) => name.toLowerCase()));
    const left = [...unread, ...[...this.#tables].filter((name) => !used.has(name.toLowerCase()))];
    const sought = missing.length === 0 ? '' : `; seed looked for ${listed(missing)}`;
    return [
      ...(read.length > 0 ? read : [`read no file of ${label}${sought}`]),
      ...(left.length > 0 ? [`left unread in ${label}: ${listed(left, UNREAD_SHOWN)}`] : []),
    ];
  }
}

const UNREAD_SHOWN = 40;

export const tableIn = (file: string, table: string): string => `table ${table} of ${file}`;
