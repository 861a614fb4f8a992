/**
 * Remembers which files the latest updates have brought into a row, and from which scopes they may have come (rule P3).
 * This is no part of the state. The front end asks directly after the update, with the caller's claims.
 */

import { LIMITS } from '../../base/limits.js';
import type { UpdateBody } from '../../log/record.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { type FileColumn, type Place, placesNaming, referenceIn } from './file-columns.js';
import { listOf } from './table.js';

/** A file that many scopes name has so many of them as its sources. */
const SOURCES = 16;

export interface Move {
  readonly file: { readonly hash: string; readonly bytes: number };
  readonly target: Place;
  readonly sources: readonly Place[];
}

type Key = Readonly<Record<string, string | number>>;

/** A file column of a row that the running update writes. */
interface Cell {
  readonly column: FileColumn;
  readonly key: Key;
  readonly before: Move['file'] | null;
}

const nameOf = ({ scope, prefix }: Place): string => JSON.stringify([scope.name, prefix]);

const placeOf = ({ column: { scope }, key }: Cell): Place => ({
  scope,
  prefix: scope.by.map((name) => key[name] ?? null),
});

export class FileMoves {
  readonly #db: StateDatabase;
  readonly #columns: readonly FileColumn[];
  /** By the id of an update, oldest first. */
  readonly #latest = new Map<string, { readonly user: string; readonly moves: Move[] }>();
  #count = 0;
  /** The places that each hash has lately left, oldest hash first. An offline copy may arrive after that. */
  readonly #left = new Map<string, readonly Place[]>();
  /** Null between updates, so that trials leave nothing. */
  #cells: Map<string, Cell> | null = null;

  constructor(db: StateDatabase, columns: readonly FileColumn[]) {
    this.#db = db;
    this.#columns = columns;
    const { onMergedWrite } = db;
    db.onMergedWrite = (table, key) => {
      onMergedWrite?.(table, key);
      this.#beforeWrite(table, key);
    };
  }

  /** Only an update's own user learns its moves. */
  of(updateId: unknown, user: string): readonly Move[] {
    const found = this.#latest.get(String(updateId));
    return found?.user === user ? found.moves : [];
  }

  beforeUpdate(): void {
    this.#cells = new Map();
  }

  afterUpdate({ session, n, user }: UpdateBody): void {
    const cells = [...(this.#cells?.values() ?? [])];
    this.#cells = null;
    const moves = this.#movesIn(cells);
    if (moves.length === 0) return;
    const id = `${session}:${n}`;
    this.#count += moves.length;
    this.#latest.set(id, { user, moves: [...this.of(id, user), ...moves] });
    for (const [oldest, { moves: dropped }] of this.#latest) {
      if (this.#count <= LIMITS.recentFileMoves || oldest === id) break;
      this.#latest.delete(oldest);
      this.#count -= dropped.length;
    }
  }

  #beforeWrite(table: string, key: Key): void {
    for (const column of this.#columns) {
      if (this.#cells === null || column.table !== table) continue;
      // `removeAll` may span scopes.
      if (!column.scope.by.every((name) => name in key)) continue;
      const name = JSON.stringify([table, column.column, key]);
      if (!this.#cells.has(name))
        this.#cells.set(name, { column, key, before: this.#fileIn(column, key) });
    }
  }

  #fileIn({ scope, table, column }: FileColumn, key: Key): Move['file'] | null {
    const names = Object.keys(key);
    const { keys = [] } = scope.tables.find((each) => each.table.name === table) ?? {};
    if (names.length < scope.by.length + keys.length) return null;
    const row = this.#db.get(
      `SELECT "${column}" FROM "${table}" WHERE (${listOf(names)}) = (${names.map(() => '?').join()})`,
      Object.values(key),
    );
    return referenceIn(row?.[column]);
  }

  #noteLeft(hash: string, place: Place): void {
    const others = (this.#left.get(hash) ?? []).filter((each) => nameOf(each) !== nameOf(place));
    this.#left.delete(hash);
    this.#left.set(hash, [place, ...others].slice(0, SOURCES / 2));
    const [oldest = ''] = this.#left.keys();
    if (this.#left.size > LIMITS.recentFileMoves) this.#left.delete(oldest);
  }

  #movesIn(cells: readonly Cell[]): Move[] {
    const written = cells.map((cell) => ({ cell, after: this.#fileIn(cell.column, cell.key) }));
    // A concurrent update may have removed the source's row first, or may bring its file later.
    const emptied = new Map<string, Place>();
    const taken = new Map<string, Place[]>();
    for (const { cell, after } of written) {
      const { hash } = cell.before ?? {};
      if (hash !== undefined && hash !== after?.hash) {
        this.#noteLeft(hash, placeOf(cell));
        taken.set(hash, [...(taken.get(hash) ?? []), placeOf(cell)].slice(0, SOURCES));
      }
      if (after === null && emptied.size < SOURCES)
        emptied.set(nameOf(placeOf(cell)), placeOf(cell));
    }
    return written.flatMap(({ cell, after }) => {
      // An edit of a row that a stranger has planted must fetch nothing.
      if (after === null || after.hash === cell.before?.hash) return [];
      const [target, file] = [placeOf(cell), { hash: after.hash, bytes: after.bytes }];
      // A moved row takes only its own scope's bytes along, so a planted row brings none.
      const all = taken.get(file.hash) ?? [
        ...(this.#left.get(file.hash) ?? []),
        ...placesNaming(this.#db, this.#columns, file.hash),
        ...emptied.values(),
      ];
      const sources = new Map(all.map((place) => [nameOf(place), place]));
      sources.delete(nameOf(target));
      return sources.size === 0
        ? []
        : { file, target, sources: [...sources.values()].slice(0, SOURCES) };
    });
  }
}
