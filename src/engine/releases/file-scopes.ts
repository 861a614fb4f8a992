/** Keeps the scope of each table with files. A file's id includes its scope, so another scope would find none of the stored files. */

import { FatalError } from '../../base/errors.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { FileColumn } from '../merged/file-columns.js';
import type { NameHistory } from '../merged/name-history.js';
import { readSpareNames } from '../spare/storage.js';
import { readNote, writeNote } from '../sql/schema-notes.js';

/** The note is part of the state, so it also guards a joiner and a restore. */
const STORED_SCOPES = 'hearsay_file_scopes';

/** A table's identity, which survives a rename, the name of its scope, and the length of that scope's `by`. */
export type ScopeOfTable = readonly [identity: string, scope: string, length: number];

/** Stands for the scope if each row owns its files. */
const ROWS = '!';

const storedIn = (db: StateDatabase): readonly ScopeOfTable[] =>
  (readNote(db, STORED_SCOPES) ?? []) as readonly ScopeOfTable[];

export class FileScopes {
  readonly #byTable = new Map<string, ScopeOfTable>();

  constructor(columns: readonly FileColumn[], history: NameHistory) {
    for (const { table, owner, isOwnedByRow } of columns) {
      const identity = history.identityOf(table);
      this.#byTable.set(
        table,
        isOwnedByRow ? [identity, ROWS, 0] : [identity, owner.name, owner.by.length],
      );
    }
  }

  get all(): readonly ScopeOfTable[] {
    return [...this.#byTable.values()];
  }

  /** Throws FatalError if an earlier build has had a table's files under another scope. */
  expectSame(earlier: readonly ScopeOfTable[]): void {
    for (const [table, [identity, scope, length]] of this.#byTable) {
      const [, oldScope, oldLength] = earlier.find(([each]) => each === identity) ?? [];
      if (oldScope === undefined || (oldScope === scope && oldLength === length)) continue;
      const remedy =
        scope === ROWS
          ? 'keep that scope, list the table there by its name, and leave the file columns out of other scopes'
          : "keep that scope's name and its `by`";
      throw new FatalError(
        oldScope === ROWS
          ? `the files of ${table} are stored under their rows: keep a second scope with those files, or a condition beside the key's prefix`
          : `the files of ${table} are stored under the scope ${oldScope}: ${remedy}`,
      );
    }
  }

  expectKept(db: StateDatabase): void {
    this.expectSame(storedIn(db));
  }

  note(db: StateDatabase): void {
    const [own, spare] = [this.all, readSpareNames(db)];
    const hidden = storedIn(db).filter(
      ([table]) => spare.has(table) && !own.some(([each]) => each === table),
    );
    writeNote(db, STORED_SCOPES, [...own, ...hidden]);
  }
}
