/** The files on a device. Unsent and cached files have separate names, so no eviction in any tab can delete an unsent file. */

import { digestOf } from '../base/digest.js';
import { HearsayError, thrownText } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { ScopedFile } from './api.js';

export interface HeldFile extends ScopedFile {
  readonly name: string;
  /** The cluster has the file, so this is only a cached copy. */
  readonly isSent: boolean;
  readonly atMs: number;
  /** Since when the cluster has had no row that names the file. */
  readonly unnamedAtMs?: number | undefined;
  /** The cluster that is known to have this cached file. A restored cluster has another id. */
  readonly clusterId?: string | null;
}

/** Each change is atomic and durable. */
export interface FileStorage {
  list(): Promise<HeldFile[]>;
  read(name: string): Promise<Blob | undefined>;
  /** Without a blob, this changes only the record of a file that is still stored. */
  put(held: HeldFile, blob?: Blob): Promise<void>;
  delete(name: string): Promise<void>;
  /** Runs `work`, unless another tab is working on this name. */
  alone(name: string, work: () => Promise<void>): Promise<void>;
  close(): void;
}

/** `onChange` reports a change by another tab. */
export type OpenFileStorage = (storage: string, user: string, onChange: () => void) => FileStorage;

export const scopeOf = ({ scope, key }: ScopedFile): string => JSON.stringify([scope, key]);

export const nameOf = (each: ScopedFile, isSent = false): string =>
  `${isSent ? 'cached' : 'unsent'}-${each.file.hash}-${digestOf(scopeOf(each))}`;

/** Counts what `status.files.unsent` would list, and closes the storage. */
export async function countUnsentIn(storage: FileStorage): Promise<number> {
  try {
    return (await storage.list()).filter((each) => !each.isSent && each.unnamedAtMs === undefined)
      .length;
  } catch (error) {
    throw failureOf(error);
  } finally {
    storage.close();
  }
}

/** `erase` deletes the cached files, and the unsent files only on request. */
export const isErasable = ({ isSent }: HeldFile, unsentToo: boolean): boolean =>
  isSent || unsentToo;

/** Erases for a store that is open without its files, and closes the storage. */
export async function eraseIn(storage: FileStorage, unsentToo: boolean): Promise<void> {
  try {
    for (const held of await storage.list())
      if (isErasable(held, unsentToo)) await storage.delete(held.name);
  } catch (error) {
    throw failureOf(error);
  } finally {
    storage.close();
  }
}

export class HeldFiles {
  /** Oldest first. */
  all: readonly HeldFile[] = [];
  readonly storage: FileStorage;
  readonly #onChange: () => void;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(storage: FileStorage, onChange: () => void) {
    this.storage = storage;
    this.#onChange = onChange;
  }

  get unsent(): HeldFile[] {
    return this.all.filter(({ isSent }) => !isSent);
  }

  refresh(): Promise<void> {
    return this.#inTurn(async () => {
      this.all = (await this.storage.list()).sort((one, other) => one.atMs - other.atMs);
    });
  }

  /** If the device is full, only cached files make room. */
  async add(each: ScopedFile, blob: Blob, atMs: number): Promise<void> {
    const held = { ...each, name: nameOf(each), isSent: false, atMs };
    try {
      await this.#put(held, blob);
    } catch (error) {
      if ((error as HearsayError).code !== 'TOO_LARGE') throw error;
      await this.delete(({ isSent }) => isSent);
      await this.#put(held, blob);
    }
  }

  /** Never rejects, because the cluster has the file. */
  async cache(
    { file, scope, key }: ScopedFile,
    blob: Blob,
    atMs: number,
    clusterId: string | null,
  ): Promise<void> {
    let room = LIMITS.cachedFileBytes - file.bytes;
    if (room < 0) return;
    const surplus = new Set(
      this.all.toReversed().filter((each) => each.isSent && (room -= each.file.bytes) < 0),
    );
    const name = nameOf({ file, scope, key }, true);
    const held = { file, scope, key, name, isSent: true, atMs, clusterId };
    await Promise.allSettled([this.delete((each) => surplus.has(each)), this.#put(held, blob)]);
  }

  mark(held: HeldFile, change: Pick<HeldFile, 'unnamedAtMs' | 'clusterId'>): Promise<void> {
    const marked = { ...held, ...change };
    return this.#inTurn(async () => {
      if (!this.all.some(({ name }) => name === held.name)) return;
      await this.storage.put(marked);
      this.all = this.all.map((each) => (each.name === held.name ? marked : each));
    });
  }

  delete(isUnwanted: (held: HeldFile) => boolean): Promise<void> {
    return this.#inTurn(async () => {
      for (const held of this.all.filter(isUnwanted)) {
        await this.storage.delete(held.name);
        this.all = this.all.filter((each) => each !== held);
      }
    });
  }

  async close(): Promise<void> {
    await this.#turn;
    this.storage.close();
  }

  #put(held: HeldFile, blob: Blob): Promise<void> {
    return this.#inTurn(async () => {
      await this.storage.put(held, blob);
      this.all = [...this.all.filter(({ name }) => name !== held.name), held];
    });
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(change).then(this.#onChange, (error: unknown) => {
      throw failureOf(error);
    });
    this.#turn = done.catch(() => {});
    return done;
  }
}

export function failureOf(cause: unknown): HearsayError {
  if (cause instanceof HearsayError) return cause;
  const { name, code } = Object(cause) as { name?: unknown; code?: unknown };
  if (name === 'QuotaExceededError' || code === 'ENOSPC' || code === 'EDQUOT')
    return new HearsayError(
      'TOO_LARGE',
      'this device is full, so the file was not stored: free space, or connect to send the earlier files',
      { cause },
    );
  return new HearsayError('UNAVAILABLE', `the storage of files has failed: ${thrownText(cause)}`, {
    cause,
  });
}
