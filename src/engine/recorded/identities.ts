/**
 * Gives each table and column one identity through all migrations (rule N4). The identity is the first name, in lower case.
 * A name that is used again gets an apostrophe for each earlier use.
 */

import { FatalError } from '../../base/errors.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { NameMove } from '../merged/moved-names.js';
import { SPARE_NAMES } from '../spare/storage.js';
import { literalOf, readNote, writeComputedNote } from '../sql/schema-notes.js';

/** This note has the moves that the logged identities follow from. */
const STORED_MOVES = 'hearsay_moves';

/** The note ends with this while the data have spare values. Release 0.6.0 would ignore those, and refuses an unknown move. */
const HAS_SPARE = 'a hearsay after 0.6.0 keeps values of another build (so upgrade hearsay)';

/** The names of all tables, or of one table's columns. */
class Names {
  readonly #renamed = new Map<string, string>();
  readonly #earlierUses = new Map<string, number>();

  identityOf(name: string): string {
    return this.#renamed.get(name) ?? name + "'".repeat(this.#earlierUses.get(name) ?? 0);
  }

  /** Returns the identity that has left the name `from`. */
  move(from: string, to: string | null): string {
    const identity = this.identityOf(from);
    this.#renamed.delete(from);
    this.#earlierUses.set(from, (this.#earlierUses.get(from) ?? 0) + 1);
    if (to !== null) this.#renamed.set(to, identity);
    return identity;
  }
}

export class Identities {
  /** The identities that migrations have dropped: `table` or `table.column`. */
  readonly dropped: string[] = [];
  readonly #moves: readonly string[];
  readonly #tables = new Names();
  readonly #columns = new Map<string, Names>();

  constructor(moves: readonly NameMove[]) {
    this.#moves = moves.map(describe);
    for (const { table, column, to } of moves) {
      const identity =
        column === undefined
          ? this.#tables.move(table, to)
          : `${this.ofTable(table)}.${this.#columnsOf(table).move(column, to)}`;
      if (to === null) this.dropped.push(identity);
    }
  }

  ofTable(table: string): string {
    return this.#tables.identityOf(table.toLowerCase());
  }

  ofColumn(table: string, column: string): string {
    return this.#columnsOf(table).identityOf(column.toLowerCase());
  }

  /** Throws FatalError if the migrations have lost a rename or drop that these data have seen. */
  expectKept(db: StateDatabase): void {
    const stored = ((readNote(db, STORED_MOVES) ?? []) as string[]).filter(
      (move) => move !== HAS_SPARE,
    );
    const lost = stored.find((move, at) => move !== this.#moves[at]);
    if (lost === undefined) return;
    throw new FatalError(
      `in these data, ${lost}, and logged writes depend on that: put that migration back unchanged`,
    );
  }

  /** Records the moves in the data. */
  note(db: StateDatabase): void {
    const [withSpare, plain] = [literalOf([...this.#moves, HAS_SPARE]), literalOf(this.#moves)];
    writeComputedNote(
      db,
      STORED_MOVES,
      `iif(EXISTS (SELECT 1 FROM ${SPARE_NAMES}), ${withSpare}, ${plain})`,
    );
  }

  #columnsOf(table: string): Names {
    const identity = this.ofTable(table);
    const names = this.#columns.get(identity) ?? new Names();
    this.#columns.set(identity, names);
    return names;
  }
}

/** Data store these words, so they must never change. */
function describe({ version, table, column, to }: NameMove): string {
  const name = column === undefined ? table : `${table}.${column}`;
  return `migration ${version} ${to === null ? `drops ${name}` : `renames ${name} to ${to}`}`;
}
