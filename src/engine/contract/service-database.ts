/** The database that a service's functions get. */

import type { Database, SqlRow } from '../../platform/ports/database.js';

export interface SearchOptions {
  /** The values that these columns must have. */
  readonly where?: Readonly<Record<string, string | number | boolean | null>>;
  /** @default all rows */
  readonly limit?: number | undefined;
}

export interface ServiceDatabase extends Database {
  /**
   * Returns the rows that have all `words` in the table's `search` columns, best first. A word matches the beginning of a
   * word, whatever the case and the accents are. In SQL, write `FROM search(table, ?) ORDER BY search_rank`.
   */
  search<Row = SqlRow>(table: string, words: string, options?: SearchOptions): Row[];
}

/** The name by which services import it. */
export type { ServiceDatabase as Database };
