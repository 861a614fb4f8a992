/** A device's SQLite database in memory. Statements run through the same code as at a replica. */

import { thrownText } from '../base/errors.js';
import {
  type BareConnection,
  connectionTo,
  type MergedTable,
  pragmasWith,
  type Prepared,
  type Returned,
  returnedIn,
  RoundedIntegers,
  SideReader,
  type SqlJs,
  SqlRunner,
} from '../engine/for-devices.js';
import type { SqlValue } from '../platform/ports/database.js';

const CACHE_KIBIBYTES = 32_768;

/** An automatic index would scan a whole table, and a stored image must not keep deleted values. */
const PRAGMAS = `${pragmasWith(CACHE_KIBIBYTES)}
  PRAGMA automatic_index = OFF;
  PRAGMA secure_delete = ON`;

const DAMAGE =
  /^(?:database disk image is malformed|malformed database schema|file is not a database)/;

export interface ReadListener {
  onRead(sql: string, params: readonly SqlValue[], returned: Returned | undefined): void;
  onFailure(): void;
}

export class DeviceDatabase extends SqlRunner {
  /** Is called before each predicted write. `key` may have only its leading values. */
  beforePrediction: (table: MergedTable, key: readonly SqlValue[]) => void = () => {};
  /** Only queries can read such an integer, because a prediction reads counters as text. */
  readonly rounded = new RoundedIntegers(this, () => {});
  readonly #connection: BareConnection;
  #reader: SideReader | null = null;
  #listener: ReadListener | null = null;
  #damage: string | null = null;
  #hasWholeKeys: boolean | null = null;

  constructor(sqlite: SqlJs, image: Uint8Array | null) {
    super();
    this.#connection = connectionTo(sqlite, new sqlite.Database(image));
    this.exec(PRAGMAS);
  }

  /** Runs the statements that analyse a query's statement. */
  get reader(): SideReader {
    return (this.#reader ??= new SideReader(this.#connection));
  }

  /** Whether some row has come with a key that does not omit its scope's prefix. An image keeps this mark. */
  get hasWholeKeys(): boolean {
    return (this.#hasWholeKeys ??= this.arrays('PRAGMA user_version', [])[0]?.[0] === 1);
  }

  noteWholeKeys(): void {
    if (!this.hasWholeKeys) this.exec('PRAGMA user_version = 1');
    this.#hasWholeKeys = true;
  }

  /** Throws if a statement has met damage, even if a query has caught that error. */
  expectSound(): void {
    if (this.#damage !== null) throw new Error(this.#damage);
  }

  recordReads<Result>(listener: ReadListener, work: () => Result): Result {
    this.#listener = listener;
    try {
      return work();
    } finally {
      this.#listener = null;
    }
  }

  exec(sql: string): void {
    this.#connection.exec(sql);
  }

  /** No transaction may be open. */
  export(): Uint8Array {
    // sql.js frees all statements and opens the file again.
    const image = this.#connection.export();
    this.forgetStatements();
    this.#reader = null;
    this.exec(PRAGMAS);
    return image;
  }

  close(): void {
    this.forgetStatements();
    this.#connection.close();
  }

  protected connection(): BareConnection {
    return this.#connection;
  }

  protected override execute<Result>(
    sql: string,
    params: readonly SqlValue[],
    use: (prepared: Prepared) => Result,
    needsChanges?: boolean,
  ): Result {
    const result = super.execute(sql, params, use, needsChanges);
    // The guard explains each new statement.
    if (this.#listener !== null && !sql.startsWith('EXPLAIN '))
      this.#listener.onRead(sql, params, returnedIn(this.prepared(sql).statement, result));
    return result;
  }

  protected onFailure(cause: unknown): void {
    this.#listener?.onFailure();
    if (DAMAGE.test(thrownText(cause))) this.#damage = thrownText(cause);
  }
}
