/** Finds the row on which a `seed` fails. Tracing is slow, so it belongs to a second run after the failure. */

import { orElse } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';
import type { SqlRow } from '../../platform/ports/database.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';

/** A row's position in words, and its values. `count` is 1 for the first row. */
type Describe<Row> = (
  row: Row,
  count: number,
) => readonly [position: string, values: readonly unknown[]];

/** The latest use of a row by `seed`. */
interface Use {
  readonly position: string;
  /** The number of writes before the use. */
  readonly writes: number;
  /** False if `seed` used another row since its last write. Then a failing write may stem from either row. */
  readonly isAlone: boolean;
  /** The number of writes that followed the use of the row before. */
  readonly writesOfPrevious: number;
}

export class RowTracer {
  /** The source to pass to `seed`. */
  readonly source: Source;
  readonly #countWrites: () => number;
  readonly #files = new Set<string>();
  /** Each function reads a table again, and yields the positions of the rows that have a wanted value. */
  readonly #searches: ((isWanted: (value: unknown) => boolean) => Iterable<string>)[] = [];
  /** The positions of the rows at which the readers of files stand. */
  readonly #current = new Set<string>();
  #use: Use | undefined;

  constructor(
    source: Required<Source>,
    folderOf: (file: string) => string,
    countWrites: () => number,
  ) {
    this.#countWrites = countWrites;
    const { label } = source;
    const byLine =
      (file: string): Describe<SourceRow> =>
      ({ line, fields }) => [`${file} in ${label}, line ${line}`, fields];
    const byCount =
      (file: string, table: string): Describe<SqlRow> =>
      (row, count) => [
        `${file} in ${folderOf(file)}, row ${count} of ${table}`,
        Object.values(row),
      ];
    this.source = {
      ...source,
      rows: (file, ...rest) => this.#trace(file, () => source.rows(file, ...rest), byLine(file), 1),
      plainRows: (file, ...rest) =>
        this.#trace(file, () => source.plainRows(file, ...rest), byLine(file)),
      sqliteRows: (file, table, options) =>
        this.#trace(file, () => source.sqliteRows(file, table, options), byCount(file, table)),
    };
  }

  /** Adds the row, or at least the files, to the message of the failure. */
  located(message: string): string {
    const position = orElse(() => this.#positionOf(message), undefined);
    if (position !== undefined) return `${message}; seed was reading ${position}`;
    if (this.#files.size === 0) return message;
    const files = `${[...this.#files].join(', ')} in ${this.source.label}`;
    return `${message}; seed had read ${files}: to see the position of a bad row, write each row as you read it`;
  }

  /** Naming no row is better than naming a wrong one, so the row in use and the quoted value must agree. */
  #positionOf(message: string): string | undefined {
    const isQuoted = (value: unknown): boolean =>
      [show(value), String(value)].some((text) => message.includes(` cannot be ${text}:`));
    // The search fails on a malformed row that `seed` has not reached.
    const search = () => this.#searches.flatMap((each) => [...each(isQuoted)]);
    const quoted = new Set(orElse(search, []));
    const used = this.#rowInUse();
    if (used !== undefined) return quoted.size === 0 || quoted.has(used) ? used : undefined;
    return quoted.size === 1 ? [...quoted][0] : undefined;
  }

  /** A row that has caused a write counts as done, unless its reader stands at it and it may need further writes. */
  #rowInUse(): string | undefined {
    if (this.#use === undefined || !this.#use.isAlone) return undefined;
    const { position, writes, writesOfPrevious } = this.#use;
    const made = this.#countWrites() - writes;
    const mayNeedMore = this.#current.has(position) && made !== writesOfPrevious;
    return made === 0 || mayNeedMore ? position : undefined;
  }

  #noteUse(position: string): void {
    const [last, writes] = [this.#use, this.#countWrites()];
    const made = writes - (last?.writes ?? writes);
    if (last?.position === position && made === 0) return;
    this.#use = {
      position,
      writes,
      isAlone: last === undefined || made > 0,
      writesOfPrevious: made,
    };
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
    let count = 0;
    for (const row of read()) {
      const [position] = describe(row, ++count);
      // The seed may use the header to name the fields of another row, and `line` to skip a row.
      const isHeader = count <= headers;
      const get = (target: Row, name: string | symbol): unknown => {
        if (!isHeader && name !== 'line') this.#noteUse(position);
        return Reflect.get(target, name);
      };
      this.#current.add(position);
      yield new Proxy(row, { get });
      this.#current.delete(position);
    }
  }
}
