/**
 * A service's state that need not fit into memory: SQLite on pages that a store keeps. What a statement means
 * is up to SQLite here too, so a replica has the same state and gives the same answers wherever it keeps them.
 */

import type { Sqlite3Static } from '@sqlite.org/sqlite-wasm';
import type { KeptState, StateDatabase } from '../../ports/database.js';
import { SqlDatabase } from '../sql-database.js';
import type { SqlEngine } from '../sql-engine.js';
import { PAGE_BYTES, PageFile, type PageStore } from './page-file.js';
import { PagedConnection } from './sqlite-connection.js';
import { SqliteFiles } from './sqlite-files.js';

/** One module for all databases of the process, as each takes memory. */
let loading: Promise<{ readonly sqlite: Sqlite3Static; readonly files: SqliteFiles }> | null = null;

async function load(): Promise<{ readonly sqlite: Sqlite3Static; readonly files: SqliteFiles }> {
  const { default: init } = await import('@sqlite.org/sqlite-wasm');
  const sqlite = await init();
  return { sqlite, files: new SqliteFiles(sqlite) };
}

/** Opens the state that `store` has, or an empty one. It closes the store with itself. */
export async function openPagedDatabase(store: PageStore, limits = LIMITS): Promise<StateDatabase> {
  loading ??= load();
  const { sqlite, files } = await loading;
  try {
    return new PagedDatabase(new PageEngine(sqlite, files, store), store, limits);
  } catch (error) {
    store.close();
    throw error;
  }
}

/** How much of a state may be in memory and nowhere else. */
export interface UnsavedLimits {
  /** Written since the last save: it is time for the next one. */
  readonly dueBytes: number;
  /** Nothing more is written until the store has taken some. */
  readonly mostBytes: number;
}

const LIMITS: UnsavedLimits = { dueBytes: 32 * 1024 * 1024, mostBytes: 96 * 1024 * 1024 };

class PageEngine implements SqlEngine {
  readonly #sqlite: Sqlite3Static;
  readonly #files: SqliteFiles;
  readonly #store: PageStore;
  /** The one that was opened last: first what the store has, then what takes its place. */
  file: PageFile | null = null;

  constructor(sqlite: Sqlite3Static, files: SqliteFiles, store: PageStore) {
    this.#sqlite = sqlite;
    this.#files = files;
    this.#store = store;
  }

  open(bytes: Uint8Array | null): PagedConnection {
    const file = new PageFile(this.#store, this.file === null ? this.#store.pageCount : 0);
    this.file = file;
    if (bytes !== null) file.write(0, bytes);
    const connection = new PagedConnection(this.#sqlite, this.#files, file);
    connection.exec(`PRAGMA page_size = ${PAGE_BYTES}`);
    return connection;
  }
}

class PagedDatabase extends SqlDatabase {
  readonly #engine: PageEngine;
  readonly #store: PageStore;
  readonly #limits: UnsavedLimits;
  #file: PageFile;
  readonly kept: KeptState;

  constructor(engine: PageEngine, store: PageStore, limits: UnsavedLimits) {
    super(engine);
    this.#limits = limits;
    this.#engine = engine;
    this.#store = store;
    this.#file = engine.file as PageFile;
    const fileNow = (): PageFile => this.#file;
    this.kept = {
      where: store.where,
      head: store.head,
      get bytes() {
        return fileNow().size;
      },
      get isDue() {
        const { writtenBytes, frozenBytes } = fileNow();
        return frozenBytes === 0 && writtenBytes >= limits.dueBytes;
      },
      freeze: () => this.#freeze(),
    };
  }

  override begin(): void {
    const { writtenBytes, frozenBytes } = this.#file;
    if (writtenBytes + frozenBytes >= this.#limits.mostBytes) this.#store.wait();
    super.begin();
  }

  override load(bytes: Uint8Array): void {
    super.load(bytes);
    this.#file = this.#engine.file as PageFile;
  }

  override close(): void {
    super.close();
    this.#store.close();
  }

  #freeze(): (head: Uint8Array) => Promise<void> {
    this.commit();
    const file = this.#file;
    const frozen = file.freeze();
    return async (head) => {
      await this.#store.save({ head, ...frozen });
      file.onSaved(frozen);
    };
  }
}
