/** Runs a service's `seed`. With a data folder, large states and files go to its disk, so memory does not grow with the rows. */

import { MemorySpool, type Spool } from '../../base/byte-source.js';
import { digestOf } from '../../base/digest.js';
import { FatalError, HearsayError } from '../../base/errors.js';
import { failureText } from '../../base/text/failure-text.js';
import { StatementWarnings } from '../../engine/execution/index.js';
import { plainTablesIn } from '../../engine/recorded/index.js';
import type { Service } from '../../engine/service/define.js';
import { fillTables } from '../../engine/service/index.js';
import { openScratchDatabase, openSqlDatabase } from '../../engine/sqlite/index.js';
import { FileSpool } from '../../platform/files/file-bytes.js';
import { nearestFolder } from '../../platform/files/nearest-folder.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { Source } from '../../platform/ports/source.js';
import type { FoundFiles } from '../../imports/formats/files.js';
import { RowTracer } from '../../imports/seed/row-tracer.js';
import type { InitialState } from '../storage/initial-state.js';

/** The share of an import's time that goes to reading the files. The rest is hashing. */
const SEED_SHARE = 0.8;

type Use<Result> = (database: StateDatabase) => Result | Promise<Result>;

export class Seeding {
  readonly #service: Service;
  /** For temporary files, which have no names. Null keeps everything in memory. */
  readonly #folder: string | null;
  readonly #releases: (() => void)[] = [];

  constructor(service: Service, data: string | null) {
    this.#service = service;
    // A failed import must not leave a new folder behind.
    this.#folder = data === null ? null : nearestFolder(data);
  }

  /** The state is readable until `release`. `addRows` runs after `seed`, and gets the folder for temporary files. */
  build(
    source: Source,
    onProgress: (done: number) => void = () => {},
    onNotice: (sentence: string) => void = () => {},
    addRows?: (database: StateDatabase, folder: string | null) => Promise<void>,
  ): Promise<InitialState> {
    const service = this.#service;
    return this.#inDatabase(async (database) => {
      new StatementWarnings((warning) => onNotice(warning)).observe(database);
      await fillTables(service, database, source, (done) => onProgress(done * SEED_SHARE));
      await addRows?.(database, this.#folder);
      return {
        service: service.name,
        schemaHash: service.schemaHash,
        stateHash: initialHashOf(service, database),
        database: this.#folder === null ? database.export() : database.fileView(),
      };
    });
  }

  /** Runs a failed `seed` again, and adds the row that it was reading to its error. */
  withFailedRow(
    failure: FatalError,
    source: Required<Source>,
    files: FoundFiles,
  ): Promise<FatalError> {
    return this.#inDatabase(async (database) => {
      const tracer = new RowTracer(
        source,
        (file) => files.folderOf(file),
        () => Number(database.get('SELECT total_changes() AS n')?.['n']),
      );
      const again = await fillTables(this.#service, database, tracer.source, () => {}).catch(
        (thrown: unknown) => thrown,
      );
      const { cause } = failure;
      const isSame = again instanceof FatalError && failureText(again.cause) === failureText(cause);
      return isSame ? new FatalError(tracer.located(failure.message), { cause }) : failure;
    });
  }

  /** False for a service that begins empty, whatever lies in the folder of an import. */
  async asksForFiles(): Promise<boolean> {
    let isAsked = false;
    const ask = (): never => {
      isAsked = true;
      throw new HearsayError('INVALID', 'there are no files yet');
    };
    const source = { label: 'no files', has: ask, rows: ask, plainRows: ask, sqliteRows: ask };
    try {
      await this.#inDatabase((database) => fillTables(this.#service, database, source, () => {}));
    } catch (error) {
      if (!isAsked) throw error;
    }
    return isAsked;
  }

  newSpool(): Spool {
    return this.#folder === null ? new MemorySpool() : new FileSpool(this.#folder);
  }

  release(): void {
    for (const release of this.#releases.splice(0)) release();
  }

  async #inDatabase<Result>(use: Use<Result>): Promise<Result> {
    if (this.#folder === null) return inDatabase(use);
    const { database, release } = await openScratchDatabase(this.#folder);
    this.#releases.push(release);
    return closing(database, use);
  }
}

/** Opens a database in memory while `use` runs. */
export const inDatabase = async <Result>(use: Use<Result>): Promise<Result> =>
  closing(await openSqlDatabase(), use);

async function closing<Result>(database: StateDatabase, use: Use<Result>): Promise<Result> {
  try {
    return await use(database);
  } finally {
    database.close();
  }
}

/** Covers the plain tables too, so that a start with another import is rejected (rule N17). */
export function initialHashOf(service: Service, database: StateDatabase): string {
  const [hash, plain] = [service.stateHash(database), plainTablesIn(database)];
  return plain.length === 0 ? hash : digestOf([hash, ...plain].join());
}
