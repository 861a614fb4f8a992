/**
 * Lets SQLite read and write page files: it asks its host for files through a table of functions
 * (https://sqlite.org/vfs.html). Each file has one connection, so nothing is locked; whatever else SQLite would
 * put into files, such as journals and sorting, it keeps in memory.
 */

import type { Sqlite3Result, Sqlite3Static } from '@sqlite.org/sqlite-wasm';
import { awaitingStorage } from '../../environment/signals.js';
import type { PageFile } from './page-file.js';

export const VFS_NAME = 'hearsay-pages';

/** Bytes of C's `sqlite3_file`, which is one pointer to the functions of the file. */
const FILE_STRUCT_BYTES = 4;
const NAME_BYTES_MAX = 64;
/** What SQLite asks usually, also for the time. */
const USUAL = 'unix';

/** A 64-bit number: it comes as a bigint, whatever the package's types say. */
const numberOf = (value: number | bigint): number => Number(value);

export class SqliteFiles {
  readonly #named = new Map<string, PageFile>();
  readonly #open = new Map<number, PageFile>();
  #names = 0;
  /** What a store threw last: SQLite itself only tells that reading failed. */
  fault: unknown = null;

  constructor(sqlite: Sqlite3Static) {
    const { capi, wasm } = sqlite;
    const functions = new capi.sqlite3_io_methods();
    const vfs = new capi.sqlite3_vfs();
    const system = new capi.sqlite3_vfs(capi.sqlite3_vfs_find(USUAL));
    vfs.$iVersion = 2;
    vfs.$szOsFile = FILE_STRUCT_BYTES;
    vfs.$mxPathname = NAME_BYTES_MAX;
    for (const name of [
      '$xRandomness',
      '$xSleep',
      '$xCurrentTime',
      '$xCurrentTimeInt64',
    ] as const) {
      Object.assign(vfs, { [name]: (system as never as Record<string, number>)[name] });
    }
    system.dispose();
    const OK = capi.SQLITE_OK;
    sqlite.vfs.installVfs({
      io: {
        struct: functions,
        methods: {
          xClose: (file) => {
            this.#open.delete(file);
            return OK;
          },
          xRead: (file, target, length, offset) =>
            this.#trying(capi.SQLITE_IOERR_READ, () => {
              const bytes = wasm.heap8u().subarray(target, target + length);
              // A store that was stopped halfway could answer the next read with these pages.
              const got = awaitingStorage(() => this.#fileOf(file).read(numberOf(offset), bytes));
              if (got === length) return OK;
              bytes.fill(0, got);
              return capi.SQLITE_IOERR_SHORT_READ;
            }),
          xWrite: (file, source, length, offset) =>
            this.#trying(capi.SQLITE_IOERR_WRITE, () => {
              const bytes = wasm.heap8u().subarray(source, source + length);
              this.#fileOf(file).write(numberOf(offset), bytes);
              return OK;
            }),
          xTruncate: (file, size) => {
            this.#fileOf(file).truncate(numberOf(size));
            return OK;
          },
          xSync: () => OK,
          xFileSize: (file, target) => {
            wasm.poke64(target, BigInt(this.#fileOf(file).size));
            return OK;
          },
          xLock: () => OK,
          xUnlock: () => OK,
          xCheckReservedLock: (_, target) => {
            wasm.poke32(target, 0);
            return OK;
          },
          xFileControl: () => capi.SQLITE_NOTFOUND,
          xSectorSize: () => 0,
          xDeviceCharacteristics: () => 0,
        },
      },
      vfs: {
        struct: vfs,
        name: VFS_NAME,
        methods: {
          xOpen: (_, name, pointer, flags, givenFlags) => {
            const file = this.#named.get(wasm.cstrToJs(name) ?? '');
            if (file === undefined) return capi.SQLITE_CANTOPEN;
            const struct = new capi.sqlite3_file(pointer);
            struct.$pMethods = functions.pointer;
            struct.dispose();
            this.#open.set(pointer, file);
            if (givenFlags !== 0) wasm.poke32(givenFlags, flags);
            return OK;
          },
          xDelete: () => OK,
          xAccess: (_, name, __, target) => {
            wasm.poke32(target, this.#named.has(wasm.cstrToJs(name) ?? '') ? 1 : 0);
            return OK;
          },
          xFullPathname: (_, name, length, target) =>
            wasm.cstrncpy(target, name, length) < length ? OK : capi.SQLITE_CANTOPEN,
          xGetLastError: () => OK,
        },
      },
    });
  }

  /** The name by which SQLite opens the file; `forget` it once it is open. */
  name(file: PageFile): string {
    this.#names += 1;
    const name = `pages-${this.#names}`;
    this.#named.set(name, file);
    return name;
  }

  forget(name: string): void {
    this.#named.delete(name);
  }

  #fileOf(pointer: number): PageFile {
    const file = this.#open.get(pointer);
    if (file === undefined) throw new Error('the file is closed');
    return file;
  }

  /** Nothing may be thrown through SQLite. */
  #trying(failure: Sqlite3Result, act: () => Sqlite3Result): Sqlite3Result {
    try {
      return act();
    } catch (error) {
      this.fault ??= error;
      return failure;
    }
  }
}
