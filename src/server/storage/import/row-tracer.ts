/** Finds the row on which a `seed` fails. Tracing is slow, so it belongs to a second run after the failure. */

import { orElse } from '../../../base/or-else.js';
import { show } from '../../../base/phrases.js';
import type { SqlRow } from '../../../platform/ports/database.js';
import type { Source, SourceRow } from '../../../platform/ports/source.js';

/** A row's position in words, and its values. `count` is 1 for the first row. */
type Describe<Row> = (
  row: Row,
  count: number,
) => readonly [position: string, values: readonly unknown[]];

export class RowTracer {
  /** The source to pass to `seed`. */
  readonly source: Source;
  readonly #countWrites: () => number;
  readonly #files = new Set<string>();
  /** Each function reads a table again, and yields the positions of the rows that have a wanted value. */
  readonly #searches: ((isWanted: (value: unknown) => boolean) => Iterable<string>)[] = [];
  /** The position of the row that `seed` is using, if that is known. */
  #position: string | undefined;

  constructor(source: Required<Source>, countWrites: () => number) {
    this.#countWrites = countWrites;
    const { label } = source;
    const byLine =
      (file: string): Describe<SourceRow> =>
      ({ line, fields }) => [`${file} in ${label}, line ${line}`, fields];
    const byCount =
      (file: string, table: string): Describe<SqlRow> =>
      (row, count) => [`${file} in ${label}, row ${count} of ${table}`, Object.values(row)];
    this.source = {
      ...source,
      rows: (file, ...rest) => this.#trace(file, () => source.rows(file, ...rest), byLine(file), 1),
      plainRows: (file, separator) =>
        this.#trace(file, () => source.plainRows(file, separator), byLine(file)),
      sqliteRows: (file, table) =>
        this.#trace(file, () => source.sqliteRows(file, table), byCount(file, table)),
    };
  }

  /** Adds the row, or at least the files, to the message of the failure. */
  located(message: string): string {
    const position = this.#position ?? orElse(() => this.#onlyRowQuotedIn(message), undefined);
    if (position !== undefined) return `${message}; seed was reading ${position}`;
    if (this.#files.size === 0) return message;
    const files = `${[...this.#files].join(', ')} in ${this.source.label}`;
    return `${message}; seed had read ${files}: to see the position of a bad row, write each row as you read it`;
  }

  #onlyRowQuotedIn(message: string): string | undefined {
    const isQuoted = (value: unknown): boolean =>
      [show(value), String(value)].some((text) => message.includes(` cannot be ${text}:`));
    const [only, another] = new Set(this.#searches.flatMap((search) => [...search(isQuoted)]));
    return another === undefined ? only : undefined;
  }

  /** A seed may collect all rows before it writes one, so each use of a row counts as reading it. */
  *#trace<Row extends object>(
    file: string,
    read: () => Iterable<Row>,
    describe: Describe<Row>,
    headers = 0,
  ): Generator<Row> {
    this.#files.add(file);
    this.#searches.push(function* (isWanted) {
      let count = 0;
      for (const row of read()) {
        const [position, values] = describe(row, ++count);
        if (values.some(isWanted)) yield position;
      }
    });
    let total = 0;
    let writesAtEnd: number | null = null;
    for (const row of read()) {
      const count = ++total;
      const [position] = describe(row, count);
      const get = (target: Row, name: string | symbol): unknown => {
        // The seed may be using the header to name the fields of another row.
        if (count <= headers) return Reflect.get(target, name);
        // A seed that reaches the last row without a write has converted all rows first, and any of them may fail.
        const isConverting =
          count === total &&
          count > headers + 1 &&
          writesAtEnd !== null &&
          writesAtEnd === this.#countWrites();
        this.#position = isConverting ? undefined : position;
        return Reflect.get(target, name);
      };
      this.#position = position;
      yield new Proxy(row, { get });
    }
    this.#position = undefined;
    writesAtEnd = this.#countWrites();
  }
}
