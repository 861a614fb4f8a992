/** The files on a device. Unsent and cached files have separate names, so no eviction in any tab can delete an unsent file. */

import { digestOf } from '../base/digest.js';
import { HearsayError, thrownText } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { FileCounts } from '../offline/storage/unsent.js';
import type { ScopedFile } from './api.js';

export interface HeldFile extends ScopedFile {
  readonly name: string;
  /** The cluster has the file, so this is only a cached copy. */
  readonly isSent: boolean;
  /** When an unsent file was added, or a cached file was last used. */
  readonly atMs: number;
  /** Since when the cluster has had no row that names the file. */
  readonly unnamedAtMs?: number | undefined;
  /** The cluster that is known to have this cached file. A restored cluster has another id. */
  readonly clusterId?: string | null;
  /** How many of the store's updates have named this unsent file, and may have taken effect. Absent if that is unknown. */
  readonly uses?: number | undefined;
  /** An update has named this unsent file, even if that update has had no effect. */
  readonly wasUsed?: true | undefined;
  /** No file column and no update names this unsent file (rule P8). */
  readonly isReleased?: true | undefined;
  /** The page wants the file for offline use. */
  readonly isKept?: true | undefined;
  /** Present for a part of an unfinished download. */
  readonly part?: { readonly offset: number; readonly bytes: number };
}

/** Each change is atomic and durable. */
export interface FileStorage {
  list(): Promise<HeldFile[]>;
  read(name: string): Promise<Blob | undefined>;
  /** Without a blob, this changes only the record of a file that is still stored. */
  put(held: HeldFile, blob?: Blob): Promise<void>;
  /** Stores the `atMs` of these records. A crash may undo that. */
  touch(all: readonly HeldFile[]): Promise<void>;
  delete(name: string): Promise<void>;
  /** Runs `work`, unless another tab is working on this name. */
  alone(name: string, work: () => Promise<void>): Promise<void>;
  close(): void;
}

/** `onChange` reports a change by another tab. */
export type OpenFileStorage = (storage: string, user: string, onChange: () => void) => FileStorage;

export const scopeOf = ({ scope, key }: Omit<ScopedFile, 'file'>): string =>
  JSON.stringify([scope, key]);

export const nameOf = (each: ScopedFile, isSent = false): string =>
  `${isSent ? 'cached' : 'unsent'}-${each.file.hash}-${digestOf(scopeOf(each))}`;

/** Closes the storage. */
export async function countUnsentIn(storage: FileStorage): Promise<FileCounts> {
  try {
    const held = (await storage.list()).filter(({ isSent }) => !isSent);
    const unattached = held.filter(({ unnamedAtMs }) => unnamedAtMs !== undefined);
    return {
      unsent: held.length - unattached.length,
      unattached: unattached.filter(({ wasUsed }) => wasUsed).length,
    };
  } catch (error) {
    throw failureOf(error);
  } finally {
    storage.close();
  }
}

export interface Erasure {
  /** All files go. */
  readonly updates?: boolean;
  /** Present if released files go. A crash or another tab may have left that mark on the file of a queued update. */
  readonly isUnqueued?: ((hash: string) => boolean) | undefined;
}

/** `erase` deletes the cached files. Any other file may be the only copy, and goes only on request. */
export const isErasable = (
  { isSent, isReleased, file }: HeldFile,
  { updates = false, isUnqueued }: Erasure,
): boolean => isSent || updates || (isReleased === true && isUnqueued?.(file.hash) === true);

/** Erases for a store that is open without its files, and closes the storage. */
export async function eraseIn(storage: FileStorage, erasure: Erasure): Promise<void> {
  try {
    for (const held of await storage.list())
      if (isErasable(held, erasure)) await storage.delete(held.name);
  } catch (error) {
    throw failureOf(error);
  } finally {
    storage.close();
  }
}

export type Change = Pick<
  HeldFile,
  'unnamedAtMs' | 'clusterId' | 'uses' | 'wasUsed' | 'isReleased' | 'isKept'
>;

/** An eviction frees this share of the cache beyond the need, so that most downloads cause none. */
const SPARE_SHARE = 0.02;

const bytesOf = ({ file, part }: HeldFile): number => (part ?? file).bytes;
const isInCache = ({ isSent, isKept }: HeldFile): boolean => isSent && isKept !== true;

interface HeldFilesInit {
  readonly storage: FileStorage;
  readonly wallMs: () => number;
  /** Without a hash, any file may have changed. */
  readonly onChange: (hash?: string) => void;
}

export class HeldFiles {
  readonly storage: FileStorage;
  readonly #init: HeldFilesInit;
  readonly #byName = new Map<string, HeldFile>();
  readonly #byHash = new Map<string, Map<string, HeldFile>>();
  /** The files that a status lists, oldest first. */
  readonly #listed = new Map<string, HeldFile>();
  /** How many subscribers each hash has. */
  readonly #open = new Map<string, number>();
  /** The times of use that are not stored yet, by hash. */
  readonly #usedAtMs = new Map<string, number>();
  #cachedBytes = 0;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(init: HeldFilesInit) {
    this.storage = init.storage;
    this.#init = init;
  }

  get all(): HeldFile[] {
    return [...this.#byName.values()];
  }

  /** Oldest first. */
  get unsent(): HeldFile[] {
    return [...this.#listed.values()].filter(({ isSent }) => !isSent);
  }

  get kept(): HeldFile[] {
    return [...this.#listed.values()].filter(({ isKept }) => isKept);
  }

  get isEmpty(): boolean {
    return this.#byName.size === 0;
  }

  get(name: string): HeldFile | undefined {
    return this.#byName.get(name);
  }

  /** Returns the whole files with this content, in any scope. */
  copiesOf(hash: string): HeldFile[] {
    return this.#withHash(hash).filter(({ part }) => part === undefined);
  }

  /** Protects a file from eviction, until the result is called. Both calls count as a use. */
  open(hash: string): () => void {
    const count = (change: number): void => {
      const subscribers = (this.#open.get(hash) ?? 0) + change;
      if (subscribers > 0) this.#open.set(hash, subscribers);
      else this.#open.delete(hash);
      if (this.#byHash.has(hash)) this.#usedAtMs.set(hash, this.#init.wallMs());
    };
    count(1);
    return () => count(-1);
  }

  isOpen(hash: string): boolean {
    return this.#open.has(hash);
  }

  /** Stores the times of use. With `ofOpen`, each open file counts as used now, which other tabs then see. Never rejects. */
  storeUses(ofOpen = false): Promise<void> {
    for (const hash of ofOpen ? this.#open.keys() : [])
      this.#usedAtMs.set(hash, this.#init.wallMs());
    if (this.#usedAtMs.size === 0) return Promise.resolve();
    return this.#inTurn(async () => {
      const touched = [...this.#usedAtMs].flatMap(([hash, atMs]) =>
        this.#withHash(hash).flatMap((each) => (isInCache(each) ? { ...each, atMs } : [])),
      );
      this.#usedAtMs.clear();
      for (const each of touched) this.#index(each);
      if (touched.length > 0) await this.storage.touch(touched);
    }).catch(() => {});
  }

  refresh(): Promise<void> {
    return this.#inTurn(async () => {
      const all = (await this.storage.list()).sort((one, other) => one.atMs - other.atMs);
      for (const each of this.all) this.#forget(each);
      for (const each of all) this.#index(each);
      this.#init.onChange();
    });
  }

  /** `isNew`: no update has named the file yet, unless the device holds it already. */
  add(each: ScopedFile, blob: Blob, atMs: number, isNew: boolean): Promise<void> {
    const name = nameOf(each);
    const { uses, wasUsed, isKept } = this.get(name) ?? { uses: isNew ? 0 : undefined };
    return this.#putMakingRoom({ ...each, name, isSent: false, atMs, uses, wasUsed, isKept }, blob);
  }

  /** Never rejects, because the cluster has the file. */
  async cache(each: ScopedFile, blob: Blob, clusterId: string | null): Promise<void> {
    const isKept = this.copiesOf(each.file.hash).some((copy) => copy.isKept);
    const held = this.#cached(each, clusterId);
    await (isKept ? this.#put({ ...held, isKept }, blob) : this.#cache(held, blob)).catch(() => {});
  }

  /** Keeps the device's copy of a file. Stores `blob` if there is none, as for a file that exceeds the cache. */
  async keep(each: ScopedFile, blob: Blob, clusterId: string | null): Promise<void> {
    const [copy] = this.copiesOf(each.file.hash);
    if (copy !== undefined) return this.mark(copy, { isKept: true });
    return this.#putMakingRoom({ ...this.#cached(each, clusterId), isKept: true }, blob);
  }

  /** Never rejects. */
  cachePart(each: ScopedFile, offset: number, blob: Blob, clusterId: string | null): Promise<void> {
    const held = this.#cached(each, clusterId);
    const name = held.name.replace('-', `-${offset}-`);
    return this.#cache({ ...held, name, part: { offset, bytes: blob.size } }, blob).catch(() => {});
  }

  /** Returns the beginning of an unfinished download. */
  async partsOf(each: ScopedFile): Promise<Blob[]> {
    const blobs: Blob[] = [];
    for (const { name } of this.#partsOf(each)) {
      const blob = await this.storage.read(name);
      if (blob === undefined) break;
      blobs.push(blob);
    }
    return blobs;
  }

  partBytesOf(each: ScopedFile): number {
    return this.#partsOf(each).reduce((sum, part) => sum + bytesOf(part), 0);
  }

  deleteParts({ file }: ScopedFile): Promise<void> {
    return this.delete((each) => each.part !== undefined && each.file.hash === file.hash);
  }

  /** `change` may be a function of the latest record. */
  mark({ name }: HeldFile, change: Change | ((held: HeldFile) => Change)): Promise<void> {
    return this.#inTurn(async () => {
      const held = this.get(name);
      if (held === undefined) return;
      const marked = { ...held, ...(typeof change === 'function' ? change(held) : change) };
      await this.storage.put(marked);
      this.#index(marked);
      this.#init.onChange(held.file.hash);
    });
  }

  delete(isUnwanted: (held: HeldFile) => boolean): Promise<void> {
    return this.#inTurn(() => this.#delete(this.all.filter(isUnwanted)));
  }

  /** For a full device. The kept files go only `atAnyCost`, and only if nothing else is left. */
  makeRoom(atAnyCost = false): Promise<void> {
    return this.#inTurn(() => {
      const cached = this.all.filter(({ isSent }) => isSent);
      const unkept = cached.filter(({ isKept }) => isKept !== true);
      return this.#delete(atAnyCost && unkept.length === 0 ? cached : unkept);
    });
  }

  async close(): Promise<void> {
    await this.#turn;
    this.storage.close();
  }

  #withHash(hash: string): HeldFile[] {
    return [...(this.#byHash.get(hash)?.values() ?? [])];
  }

  #partsOf({ file }: ScopedFile): HeldFile[] {
    const byOffset = new Map(this.#withHash(file.hash).map((each) => [each.part?.offset, each]));
    const parts: HeldFile[] = [];
    for (let at = 0, next = byOffset.get(at); next; next = byOffset.get((at += bytesOf(next))))
      parts.push(next);
    return parts;
  }

  #cached({ file, scope, key }: ScopedFile, clusterId: string | null): HeldFile {
    const name = nameOf({ file, scope, key }, true);
    return { file, scope, key, name, isSent: true, atMs: this.#init.wallMs(), clusterId };
  }

  async #cache(held: HeldFile, blob: Blob): Promise<void> {
    if (bytesOf(held) > LIMITS.cachedFileBytes) return;
    await Promise.allSettled([this.#inTurn(() => this.#evictFor(held)), this.#put(held, blob)]);
  }

  async #evictFor(added: HeldFile): Promise<void> {
    let surplus = this.#cachedBytes + bytesOf(added) - LIMITS.cachedFileBytes;
    if (surplus <= 0) return;
    surplus += SPARE_SHARE * LIMITS.cachedFileBytes;
    const usedAtMs = ({ file, atMs }: HeldFile): number => this.#usedAtMs.get(file.hash) ?? atMs;
    const evictable = this.all
      .filter((each) => isInCache(each) && !this.isOpen(each.file.hash))
      .sort((one, other) => usedAtMs(one) - usedAtMs(other));
    await this.#delete(evictable.filter((each) => (surplus -= bytesOf(each)) + bytesOf(each) > 0));
  }

  /** If the device is full, the cache makes room. */
  async #putMakingRoom(held: HeldFile, blob: Blob): Promise<void> {
    try {
      await this.#put(held, blob);
    } catch (error) {
      if ((error as HearsayError).code !== 'TOO_LARGE') throw error;
      await this.makeRoom();
      await this.#put(held, blob);
    }
  }

  #put(held: HeldFile, blob: Blob): Promise<void> {
    return this.#inTurn(async () => {
      await this.storage.put(held, blob);
      this.#listed.delete(held.name);
      this.#index(held);
      this.#init.onChange(held.file.hash);
    });
  }

  async #delete(all: readonly HeldFile[]): Promise<void> {
    for (const held of all) {
      await this.storage.delete(held.name);
      this.#forget(held);
      this.#init.onChange(held.file.hash);
    }
  }

  #index(held: HeldFile): void {
    const { name, file } = held;
    const earlier = this.get(name);
    if (earlier && isInCache(earlier)) this.#cachedBytes -= bytesOf(earlier);
    this.#byName.set(name, held);
    this.#byHash.set(
      file.hash,
      (this.#byHash.get(file.hash) ?? new Map<string, HeldFile>()).set(name, held),
    );
    if (!isInCache(held)) return void this.#listed.set(name, held);
    this.#listed.delete(name);
    this.#cachedBytes += bytesOf(held);
  }

  #forget(held: HeldFile): void {
    const { name, file } = held;
    if (isInCache(held)) this.#cachedBytes -= bytesOf(held);
    this.#byName.delete(name);
    this.#listed.delete(name);
    const siblings = this.#byHash.get(file.hash);
    if (siblings?.delete(name) === true && siblings.size === 0) this.#byHash.delete(file.hash);
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(change).catch((error: unknown) => {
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
