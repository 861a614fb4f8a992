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

const storedIn = (db: StateDatabase): readonly ScopeOfTable[] =>
  (readNote(db, STORED_SCOPES) ?? []) as readonly ScopeOfTable[];

export class FileScopes {
  readonly #byTable = new Map<string, ScopeOfTable>();

  constructor(columns: readonly FileColumn[], history: NameHistory) {
    for (const { table, scope } of columns)
      this.#byTable.set(table, [history.identityOf(table), scope.name, scope.by.length]);
  }

  get all(): readonly ScopeOfTable[] {
    return [...this.#byTable.values()];
  }

  /** Throws FatalError if an earlier build has had a table's files under another scope. */
  expectSame(earlier: readonly ScopeOfTable[]): void {
    for (const [table, [identity, scope, length]] of this.#byTable) {
      const [, oldScope, oldLength] = earlier.find(([each]) => each === identity) ?? [];
      if (oldScope === undefined || (oldScope === scope && oldLength === length)) continue;
      throw new FatalError(
        `the files of ${table} are stored under the scope ${oldScope}: keep that scope's name and its \`by\``,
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
