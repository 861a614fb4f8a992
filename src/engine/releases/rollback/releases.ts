/** Takes the declared tables forward and back between the versions of a service (rules N14, N15). */

import { InvariantError } from '../../../base/assert.js';
import { FatalError } from '../../../base/errors.js';
import type { Database, StateDatabase } from '../../../platform/ports/database.js';
import { isMerged } from '../merged-migration.js';
import { RECENT_WRITES_SCHEMA } from '../../merged/recent-writes.js';
import type { MergedTables } from '../../merged/tables.js';
import type { NameHistory } from '../../merged/name-history.js';
import { progressIn } from '../forced/progress.js';
import { convertedVersionIn } from '../unconverted-data.js';
import { readNote, writeNote } from '../../sql/schema-notes.js';
import { catalogOf } from '../../sql/statement-effects.js';
import { hideSurplus } from './hide.js';
import { showDeclared } from './show.js';
import { SPARE_SCHEMA } from '../../spare/storage.js';

const FLOOR_NOTE = 'hearsay_lowest_version';

/** The earliest version that can open some data. */
export interface VersionFloor {
  readonly version: number;
  readonly reason: string;
}

interface NotedFloor extends VersionFloor {
  /** The version that has noted the floor. Release 0.6.0 migrates without renewing the note. */
  readonly notedBy: number;
}

const highestOf = (...floors: readonly (VersionFloor | null)[]): VersionFloor =>
  floors
    .filter((each) => each !== null)
    .reduce((one, other) => (other.version > one.version ? other : one));

/** `written` is the version of the data. */
export function floorIn(db: Database, written: number): VersionFloor {
  const noted = readNote(db, FLOOR_NOTE) as NotedFloor | null;
  if (noted?.notedBy !== written)
    return {
      version: written,
      reason: `an earlier release of hearsay has written version ${written}`,
    };
  const since = Math.max(progressIn(db)?.since ?? written, convertedVersionIn(db) + 1);
  return highestOf(noted, {
    version: since,
    reason: `version ${since} has created or converted these data`,
  });
}

interface ReleasesInit {
  readonly service: string;
  readonly version: number;
  /** The oldest version that can be migrated. */
  readonly oldest: number;
  /** The statements of each migration. */
  readonly steps: ReadonlyMap<number, readonly string[]>;
  readonly tables: MergedTables;
  readonly history: NameHistory;
}

export class Releases {
  readonly #init: ReleasesInit;

  constructor(init: ReleasesInit) {
    this.#init = init;
  }

  /** Readies new data. */
  found(db: StateDatabase): void {
    db.exec(`${RECENT_WRITES_SCHEMA}; ${SPARE_SCHEMA}`);
    this.#noteFloor(db, null);
  }

  /**
   * Begins to take data of the version `written` to this version, in the caller's transaction. Call the returned function
   * once the tables are this version's. Both throw FatalError.
   */
  begin(db: StateDatabase, written: number): () => void {
    const { version, tables, history } = this.#init;
    // The redo list cannot repeat a script, so no update can create these tables.
    db.exec(`${RECENT_WRITES_SCHEMA}; ${SPARE_SCHEMA}`);
    if (written > version) this.#rollBack(db, written);
    const required = columnsWith(db, 1);
    return () => {
      showDeclared(db, tables, history);
      const loosened = columnsWith(db, 0).find((column) => required.includes(column));
      this.#noteFloor(
        db,
        loosened ? { version, reason: `version ${version} has made ${loosened} optional` } : null,
      );
    };
  }

  /** Throws FatalError if this version is too early for data of the version `written`. */
  expectUndoable(db: Database, written: number): void {
    const floor = floorIn(db, written);
    if (this.#init.version < Math.min(written, floor.version)) throw this.#refusal(written, floor);
  }

  #rollBack(db: StateDatabase, written: number): void {
    try {
      hideSurplus(db, this.#init.tables, this.#init.history);
    } catch (error) {
      if (!(error instanceof InvariantError)) throw error;
      throw this.#refusal(written, { version: written, reason: error.message });
    }
  }

  #refusal(written: number, floor: VersionFloor): FatalError {
    const { service, version } = this.#init;
    return new FatalError(
      `these data are of version ${written} of the service ${service}, and this is version ${version}: ` +
        `use version ${floor.version} or a later one, because ${floor.reason}; to undo the code, release it as version ${written + 1} with today's tables`,
    );
  }

  #noteFloor(db: StateDatabase, loosened: VersionFloor | null): void {
    const { version, oldest, steps } = this.#init;
    const floor = highestOf(
      readNote(db, FLOOR_NOTE) as NotedFloor | null,
      { version: oldest, reason: `the migrations begin at version ${oldest}` },
      ...[...steps].map(([to, { length }]) =>
        length === 0 ? null : { version: to, reason: `migration ${to} has SQL` },
      ),
      loosened,
    );
    writeNote(db, FLOOR_NOTE, { ...floor, notedBy: version });
  }
}

const columnsWith = (db: Database, isNotNull: 0 | 1): string[] =>
  [...catalogOf(db).values()]
    .filter(isMerged)
    .flatMap(({ name, columns }) =>
      columns.flatMap((column) =>
        column.isNotNull === isNotNull ? `${name.toLowerCase()}.${column.name}` : [],
      ),
    );
