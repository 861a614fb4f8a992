/** Asks the destination of an import about its rows. */

import { LIMITS } from '../../base/limits.js';
import type { SqlCell } from '../../base/sql-query.js';
import { collationOf, datetimesOf, listOf, type MergedTable } from '../../engine/merged/index.js';
import { noteIn } from '../../engine/sql/index.js';
import type { SqlValue } from '../../platform/ports/database.js';
import type { Destination } from './destination.js';

/** The values in one statement. Each quote in them is doubled. */
const VALUES_LENGTH = LIMITS.argumentBytes / 4;

interface Candidate {
  readonly values: readonly SqlValue[];
}

export class ClusterRows {
  readonly #destination: Pick<Destination, 'select'>;
  readonly #isEmpty = new Map<MergedTable, boolean>();

  constructor(destination: Pick<Destination, 'select'>) {
    this.#destination = destination;
  }

  async isEmpty(table: MergedTable): Promise<boolean> {
    if (!this.#isEmpty.has(table)) {
      const { rows } = await this.#destination.select(`SELECT 1 FROM "${table.name}" LIMIT 1`);
      this.#isEmpty.set(table, rows.length === 0);
    }
    return this.#isEmpty.get(table) === true;
  }

  /** Returns the JSON of a note in the state, or null. It takes one statement, because not every replica may have the note. */
  async note(name: string): Promise<unknown> {
    const { rows } = await this.#destination.select(
      `SELECT sql FROM sqlite_schema WHERE name = '${name}'`,
    );
    return rows.length === 0 ? null : noteIn(rows[0]?.[0] as string);
  }

  /**
   * Finds the row that has a candidate's first values in `columns`, which are a key or unique. Returns that row's values in `wanted`,
   * or none of them if the row exceeds an answer.
   */
  async find<Row extends Candidate>(
    table: MergedTable,
    columns: readonly string[],
    candidates: readonly Row[],
    wanted: readonly string[] = [],
  ): Promise<Map<Row, readonly SqlCell[]>> {
    const found = new Map<Row, readonly SqlCell[]>();
    if (candidates.length === 0 || (await this.isEmpty(table))) return found;
    const texts = candidates.map(({ values }) => JSON.stringify(values.slice(0, columns.length)));
    // A unique list has an index in the order of instants (rule N11).
    const datetimes = table.unique.includes(columns) ? datetimesOf(table.description) : [];
    const terms = columns
      .map((name, at) => `own."${name}"${collationOf(name, datetimes)} = sought.value ->> ${at}`)
      .join(' AND ');
    const selected = ['sought.key', ...wanted.map((name, at) => `own."${name}" AS c${at}`)].join();
    for (let first = 0; first < texts.length;) {
      const part = partFrom(texts, first);
      const { rows, truncated } = await this.#destination.select(
        `SELECT ${selected} FROM json_each(${literalOf(`[${part.join()}]`)}) sought
          CROSS JOIN "${table.name}" own ON ${terms} ORDER BY sought.key`,
      );
      for (const [at, ...values] of rows)
        found.set(candidates[first + (at as number)] as Row, values);
      if (truncated && rows.length === 0) {
        const existing = await this.find(
          table,
          columns,
          candidates.slice(first, first + part.length),
        );
        const [large] = existing.keys();
        found.set(large as Row, []);
        first = candidates.indexOf(large as Row) + 1;
      } else first += truncated ? (rows.at(-1)?.[0] as number) + 1 : part.length;
    }
    return found;
  }

  /** Yields all keys of a table, in pages. */
  async *keysOf(table: MergedTable): AsyncGenerator<readonly (readonly SqlValue[])[]> {
    const list = listOf(table.key.map(({ name }) => name));
    for (let after = ''; ;) {
      const { rows, truncated } = await this.#destination.select(
        `SELECT ${list} FROM "${table.name}" ${after} ORDER BY ${list}`,
      );
      yield rows as readonly SqlValue[][];
      const last = rows.at(-1);
      if (!truncated || last === undefined) return;
      const values = last.map((value) => `${literalOf(JSON.stringify(value))} ->> '$'`);
      after = `WHERE (${list}) > (${values.join()})`;
    }
  }
}

const literalOf = (text: string): string => `'${text.replaceAll("'", "''")}'`;

function partFrom(texts: readonly string[], first: number): readonly string[] {
  let [end, length] = [first + 1, texts[first]?.length ?? 0];
  while (end < texts.length && (length += (texts[end] as string).length + 1) <= VALUES_LENGTH)
    end++;
  return texts.slice(first, end);
}
