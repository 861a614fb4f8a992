/** Follows which row of its files a `seed` is reading, for warnings about its writes. */

import type { Source, SourceRow } from '../../platform/ports/source.js';

export class ReadPosition {
  /** The readers that stand at a row, in the order of their start. */
  readonly #readers = new Set<() => string>();
  /** Replaces the methods of the source that read rows. */
  readonly methods: Partial<Source> = {};

  constructor(source: Source) {
    // A test's own source may return arrays, which its seed may rely on.
    if (source.shareRead === undefined) return;
    const byLine = (file: string) => (row: SourceRow) => `line ${row.line} of ${file}`;
    const { plainRows, sqliteRows } = source;
    this.methods = {
      rows: (file, ...rest) => this.#follow(source.rows(file, ...rest), byLine(file)),
      ...(plainRows && {
        plainRows: (file, ...rest) =>
          this.#follow(plainRows.call(source, file, ...rest), byLine(file)),
      }),
      ...(sqliteRows && {
        sqliteRows: (file, table, options) =>
          this.#follow(
            sqliteRows.call(source, file, table, options),
            (_, count) => `row ${count} of ${table} in ${file}`,
          ),
      }),
    };
  }

  /** Returns undefined if the seed has read its files before it writes. */
  readonly current = (): string | undefined => [...this.#readers].at(-1)?.();

  *#follow<Row>(
    rows: Iterable<Row>,
    describe: (row: Row, count: number) => string,
  ): Generator<Row, void, undefined> {
    let count = 0;
    let latest: Row;
    const position = (): string => describe(latest, count);
    try {
      for (latest of rows) {
        if (count++ === 0) this.#readers.add(position);
        yield latest;
      }
    } finally {
      this.#readers.delete(position);
    }
  }
}
