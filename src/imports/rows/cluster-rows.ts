/** Asks a running cluster about its rows, and sends it new ones. */

import { HearsayError } from '../../base/errors.js';
import { IMPORT, type ImportArguments, type ImportResult } from '../../base/import-update.js';
import { LIMITS } from '../../base/limits.js';
import { runSql } from '../../client/admin/sql.js';
import type { PageClient } from '../../client/api.js';
import type { MergedTable } from '../../engine/merged/index.js';
import type { SqlValue } from '../../platform/ports/database.js';

export type ImportClient = Pick<PageClient, 'query' | 'update' | 'service'>;

/** The values in one statement. Each quote in them is doubled. */
const VALUES_LENGTH = LIMITS.argumentBytes / 4;

/** Later updates wait longer, so that an import outlasts a failover or a restart. */
const FIRST_ANSWER_MS = 10_000;

const SAME_BUILD = 'give --service the build that the cluster runs';

export class ClusterRows {
  readonly #client: ImportClient;
  readonly #isEmpty = new Map<MergedTable, boolean>();

  constructor(client: ImportClient) {
    this.#client = client;
  }

  /** Throws HearsayError INVALID if the cluster runs another service. */
  expectService(name: string): void {
    const { service } = this.#client;
    if (service !== name)
      throw new HearsayError('INVALID', `the cluster runs ${service}, not ${name}: ${SAME_BUILD}`);
  }

  /** Throws HearsayError INVALID unless the cluster has these tables, with their keys and columns. */
  async expectTables(tables: readonly MergedTable[]): Promise<void> {
    const { rows } = await runSql(this.#client);
    for (const { name, key, description } of tables) {
      const [, itsKey, itsColumns] = rows.find(([table]) => table === name) ?? [];
      const columns = typeof itsColumns === 'string' ? itsColumns.split(', ') : [];
      const isSame =
        itsKey === key.map((column) => column.name).join(', ') &&
        description.columns.every((column) => columns.includes(column.name));
      if (isSame) continue;
      const what = itsKey === undefined ? `no table ${name}` : `other columns in ${name}`;
      throw new HearsayError('INVALID', `the cluster has ${what}: ${SAME_BUILD}`);
    }
  }

  async isEmpty(table: MergedTable): Promise<boolean> {
    if (!this.#isEmpty.has(table)) {
      const { rows } = await runSql(this.#client, `SELECT 1 FROM "${table.name}" LIMIT 1`);
      this.#isEmpty.set(table, rows.length === 0);
    }
    return this.#isEmpty.get(table) === true;
  }

  /** Returns the candidates whose values some row of the table has in these columns. */
  async find<Candidate extends { readonly values: readonly SqlValue[] }>(
    table: MergedTable,
    columns: readonly string[],
    candidates: readonly Candidate[],
  ): Promise<Set<Candidate>> {
    if (candidates.length === 0 || (await this.isEmpty(table))) return new Set();
    const texts = candidates.map(({ values }) => JSON.stringify(values));
    const terms = columns.map((name, at) => `own."${name}" = wanted.value ->> ${at}`).join(' AND ');
    const found = new Set<string | undefined>();
    for (const part of partsOf(new Set(texts))) {
      const { rows } = await runSql(
        this.#client,
        `SELECT wanted.key FROM json_each('[${part.join().replaceAll("'", "''")}]') wanted
          WHERE EXISTS (SELECT 1 FROM "${table.name}" own WHERE ${terms})`,
      );
      for (const [at] of rows) found.add(part[at as number]);
    }
    return new Set(candidates.filter((_, at) => found.has(texts[at])));
  }

  /** Sends an update without rows. It fails soon if the user may not import, or the cluster cannot. */
  async expectWritable(): Promise<void> {
    await this.add([], FIRST_ANSWER_MS);
  }

  /** Returns how many rows of each table were new. The client retries the update until its timeout. */
  async add(
    tables: ImportArguments['tables'],
    timeoutMs: number = LIMITS.timeoutMs,
  ): Promise<readonly number[]> {
    const { result } = await this.#client.update(IMPORT.name, { tables }, { timeoutMs });
    return (result as ImportResult).added;
  }
}

function* partsOf(texts: Iterable<string>): Generator<string[]> {
  let part: string[] = [];
  let length = 0;
  for (const text of texts) {
    if (part.length > 0 && length + text.length > VALUES_LENGTH) {
      yield part;
      [part, length] = [[], 0];
    }
    part.push(text);
    length += text.length + 1;
  }
  yield part;
}
