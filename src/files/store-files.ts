/** The files of one tab's store. They use a second connection, so that no update waits behind a piece. */

import { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import {
  FILE,
  type FileReference,
  type NamingScope,
  type ScopeKey,
} from '../base/file-reference.js';
import type { SessionId } from '../base/ids.js';
import { makeProxySafe } from '../base/proxy-safe.js';
import { errorOf } from '../client/link.js';
import type { QueuedUpdate, Readable, StoreOptions } from '../offline/api.js';
import { isConnected, type TabContext } from '../offline/context.js';
import { StoreLink } from '../offline/link.js';
import { Readables } from '../offline/readables.js';
import type { FileWrite } from '../offline/stored-rows.js';
import type { ClientComponents } from '../client/frontend-connection.js';
import type { TimerHandle } from '../platform/ports/scheduler.js';
import type { Answered, Arguments, MessageOf } from '../wire/messages.js';
import type {
  FilesStatus,
  FileState,
  FileUrlOptions,
  ScopedFile,
  TransferOptions,
  WithFiles,
} from './api.js';
import type { FilesContext } from './context.js';
import {
  type Erasure,
  HeldFiles,
  isErasable,
  nameOf,
  type OpenFileStorage,
  scopeOf,
} from './held-files.js';
import { scopedFile } from './pieces.js';
import { QueuedFiles, type Queues } from './queued-files.js';
import { Review } from './review.js';
import { describeFile, urlOf } from './transfer.js';
import { Uploads } from './uploads.js';
import { Views } from './views.js';

/** A burst of changes shares one look at the files. Waiting transfers and cached files get regular looks. */
const SOON_MS = 50;
const WAITING_MS = 500;
const IDLE_MS = 10_000;
/** A burst of changes in another tab shares one reading of the list. */
const REFRESH_MS = 100;
/** How often an open file counts as used again, for other tabs and after a crash. */
const OPEN_USE_MS = 600_000;

export interface FilesHost {
  readonly components: ClientComponents;
  readonly addresses: readonly string[];
  readonly context: TabContext;
  readonly options: StoreOptions;
  readonly queues: Queues;
  readonly fileWritesOf: (update: QueuedUpdate) => readonly FileWrite[];
  readonly onStatus: () => void;
}

export const filesIn = (openStorage: OpenFileStorage): WithFiles => ({
  open: (host: FilesHost) => new StoreFiles(host, openStorage).start(),
});

export class StoreFiles {
  status: FilesStatus = { unsent: [], unattached: [] };
  readonly uploads: Uploads;
  readonly #host: FilesHost;
  readonly #held: HeldFiles;
  readonly #views: Views;
  readonly #review: Review;
  readonly #context: FilesContext;
  /** The files that pending updates move, by name. */
  #moving = new Map<string, ScopedFile>();
  #wasOnline = false;
  #openUseAtMs: number;
  readonly #timers = new Map<number, TimerHandle>();
  #link: StoreLink | null = null;
  #isClosed = false;

  constructor(host: FilesHost, openStorage: OpenFileStorage) {
    const { scheduler, options } = host.context;
    const onChange = (hash?: string): void => this.#onChange(hash);
    const storage = openStorage(host.options.storage, options.user, () =>
      this.#later(REFRESH_MS, () => void this.#held.refresh().catch(() => {})),
    );
    this.#host = host;
    this.#held = new HeldFiles({ storage, onChange, wallMs: () => scheduler.wallMs() });
    this.#openUseAtMs = scheduler.monotonicMs();
    const context: FilesContext = {
      ...{ scheduler, onChange, user: options.user, held: this.#held },
      queued: new QueuedFiles(host.queues, host.fileWritesOf),
      unnamedOf: (unnamedOf) =>
        this.#askRows<string>({ unnamedOf, heldIn: this.#scopesWith(unnamedOf) }),
      scopesOf: (scopesOf) => this.#askRows<NamingScope>({ scopesOf }),
      onWaiting: () => this.advance(WAITING_MS),
      connect: () => this.#connect(),
      clusterId: () => host.context.journal.state.clusterId,
      isOnline: () => isConnected(host.context),
      isClosed: () => this.#isClosed,
      ask: async (request) => {
        if (!this.#connect() || this.#link === null)
          throw new HearsayError('UNAVAILABLE', 'no front end is connected');
        const reply = await this.#link.ask<MessageOf<'file-reply'>>((requestId) => ({
          ...request,
          requestId,
        }));
        if (reply.kind === 'failed') throw errorOf(reply);
        return reply;
      },
    };
    this.#context = context;
    this.uploads = new Uploads(context);
    this.#views = new Views(context);
    this.#review = new Review(context, this.#views);
    makeProxySafe(this);
  }

  async start(): Promise<this> {
    try {
      await this.#held.refresh();
      return this;
    } catch (error) {
      await this.#held.close();
      throw error;
    }
  }

  /** The first refusal that no retry will end. */
  get error(): HearsayError | null {
    return this.status.unsent.find(({ error }) => error?.retriable === false)?.error ?? null;
  }

  async add(blob: Blob, scope: string, key: ScopeKey): Promise<FileReference> {
    const file = await describeFile(blob);
    this.#expectOpen();
    await this.#held.add(
      scopedFile({ file, scope, key }),
      blob,
      this.#host.context.scheduler.wallMs(),
      true,
    );
    return file;
  }

  watch(given: ScopedFile): Readable<FileState> {
    const source = scopedFile(given);
    const name = nameOf(source);
    const readables = new Readables();
    const read = (): FileState => {
      const isUnsent = this.#held.get(name) !== undefined || this.#moving.has(name);
      const upload = isUnsent
        ? (this.uploads.attemptsAt(name) ?? {})
        : this.uploads.strandedAs(source);
      return this.#views.stateOf(name, source.file.hash, upload);
    };
    return readables.of(read, () => {
      this.advance();
      return this.#views.subscribe(source, () => readables.notify());
    });
  }

  async keep(given: ScopedFile, { onProgress, signal }: TransferOptions): Promise<void> {
    const source = scopedFile(given);
    const { get } = this.watch(source);
    let wake = (): void => {};
    const onChange = (): void => wake();
    const stop = this.#views.subscribe(source, onChange);
    signal?.addEventListener('abort', onChange);
    this.advance();
    try {
      for (; ; await new Promise<void>((resolve) => (wake = resolve))) {
        this.#expectOpen();
        signal?.throwIfAborted();
        const { blob, progress, error } = get();
        if (blob) return await this.#held.keep(source, blob, this.#context.clusterId());
        if (error?.retriable === false) throw error;
        if (progress !== null) onProgress?.(progress);
      }
    } finally {
      signal?.removeEventListener('abort', onChange);
      stop();
    }
  }

  async release(given: ScopedFile): Promise<void> {
    this.#expectOpen();
    for (const each of this.#held.copiesOf(scopedFile(given).file.hash))
      if (each.isKept) await this.#held.mark(each, { isKept: undefined });
  }

  url(source: ScopedFile, options: FileUrlOptions): Promise<string> {
    this.#expectOpen();
    return urlOf(this.#context, () => this.#link?.httpUrl ?? null, source, options);
  }

  async onUpdate(args: object): Promise<void> {
    if (this.#context.queued.hashesIn([{ args }]).size === 0) return;
    await this.uploads.onUpdate(args);
    this.#findMoves();
  }

  /** For an update that finds the device full. */
  async makeRoom(): Promise<void> {
    await this.#held.refresh();
    await this.#held.makeRoom(true);
  }

  discard(given: ScopedFile): Promise<void> {
    this.#expectOpen();
    const name = nameOf(scopedFile(given));
    return this.#held.delete((each) => each.name === name);
  }

  async erase(erasure: Erasure = {}): Promise<void> {
    await this.#held.refresh();
    await this.#held.delete((held) => isErasable(held, erasure));
  }

  advance(afterMs = SOON_MS): void {
    this.#later(afterMs, () => {
      const { scheduler, isOnline } = this.#context;
      void this.uploads.advance();
      this.#views.advance();
      this.#review.advance();
      this.#findMoves();
      if (this.#wasOnline !== isOnline()) this.#views.onChange();
      this.#wasOnline = isOnline();
      const countsOpen = scheduler.monotonicMs() - this.#openUseAtMs >= OPEN_USE_MS;
      if (countsOpen) this.#openUseAtMs = scheduler.monotonicMs();
      void this.#held.storeUses(countsOpen);
      const isSending = this.#held.unsent.length > 0 && isOnline();
      if (isSending || this.#views.isWaiting) this.advance(WAITING_MS);
      else if (!this.#held.isEmpty) this.advance(IDLE_MS);
    });
  }

  /** Each delay has one kind of work, and at most one timer. */
  #later(afterMs: number, work: () => void): void {
    if (this.#isClosed || this.#timers.has(afterMs)) return;
    const timer = this.#host.context.scheduler.after(afterMs, () => {
      this.#timers.delete(afterMs);
      work();
    });
    this.#timers.set(afterMs, timer);
  }

  async close(isErased: boolean): Promise<void> {
    this.#isClosed = true;
    for (const timer of this.#timers.values()) timer.cancel();
    this.#views.close();
    await this.#link?.close();
    try {
      await (isErased ? this.erase() : this.#held.storeUses(true));
    } finally {
      await this.#held.close();
    }
  }

  #expectOpen(): void {
    if (this.#isClosed) throw new HearsayError('UNAVAILABLE', 'the store is closed: open it again');
  }

  #onChange(hash?: string): void {
    this.#renewStatus();
    this.#views.onChange(hash);
    this.advance();
  }

  #findMoves(): void {
    const before = this.#moving;
    const moves = this.#context.queued.moving(this.#held);
    this.#moving = new Map(moves.map((each) => [nameOf(scopedFile(each)), each]));
    for (const [name, { file }] of [...before, ...this.#moving])
      if (before.has(name) !== this.#moving.has(name)) this.#views.onChange(file.hash);
    if (before.size + this.#moving.size > 0) this.#renewStatus();
  }

  #renewStatus(): void {
    const { unsent: held, kept } = this.#held;
    const plain = ({ file, scope, key }: ScopedFile): ScopedFile => ({ file, scope, key });
    const unsent = [
      ...held
        .filter(({ unnamedAtMs }) => unnamedAtMs === undefined)
        .map(({ file, scope, key, name }) => ({
          file,
          scope,
          key,
          error: this.uploads.attemptsAt(name)?.error ?? null,
        })),
      ...[...this.#moving.values()].map((each) => ({ ...each, error: null })),
    ];
    const unattached = held.filter(({ unnamedAtMs }) => unnamedAtMs !== undefined).map(plain);
    const status = { unsent, unattached, ...(kept.length > 0 && { kept: kept.map(plain) }) };
    const lists = ['unsent', 'unattached', 'kept'] as const;
    if (lists.every((list) => isSame(status[list], this.status[list]))) return;
    this.status = status;
    this.#host.onStatus();
  }

  /** A branch answers no fresh query by default, so its word counts. A service without file columns rejects the question. */
  async #askRows<Item>(args: Arguments): Promise<readonly Item[] | null> {
    const { journal, options, awaitsLossCheck } = this.#host.context;
    if (!this.#connect() || this.#link === null || awaitsLossCheck()) return null;
    const { past, session, clusterId } = journal.state;
    const isAtBranch = this.#link.frontend?.isAtBranch === true;
    const reply = await this.#link.ask<Answered>((requestId) => ({
      ...{ kind: 'client-query', requestId, session: session as SessionId, ...past },
      ...{ consistency: 'auto', operation: FILE.name, args },
      ...{ user: options.user, timeoutMs: options.timeoutMs },
    }));
    if (reply.kind === 'failed') return reply.code === 'INVALID' ? [] : null;
    const isSure =
      (isAtBranch || reply.guarantee === 'fresh') && clusterId === journal.state.clusterId;
    return isSure ? (reply.value as Item[]) : null;
  }

  #scopesWith(hashes: readonly string[]): Arguments[] {
    const copies = hashes.flatMap((hash) => this.#held.copiesOf(hash));
    const scopes = new Map(
      copies.map(({ scope, key }) => [scopeOf({ scope, key }), { scope, key }]),
    );
    return [...scopes.values()].slice(0, LIMITS.neededScopes);
  }

  #connect(): boolean {
    const { context, options } = this.#host;
    if (this.#isClosed || !isConnected(context)) return false;
    if (this.#link === null) {
      this.#link = new StoreLink({
        ...this.#host,
        options: { ...options, user: context.options.user, timeoutMs: context.options.timeoutMs },
        ownClusterId: () => context.journal.state.clusterId,
        onHello: () => this.#review.onConnection(),
        onChange: () => this.advance(),
        onAnswerChanged: () => {},
      });
      void this.#link.start();
    }
    if (isConnected({ ...context, link: this.#link })) return true;
    if (this.#link.frontend !== null) this.#link.leave('the store uses another cluster');
    return false;
  }
}

type Listed = ScopedFile & { readonly error?: HearsayError | null };

const isSame = (one: readonly Listed[] = [], other: readonly Listed[] = []): boolean =>
  one.length === other.length &&
  one.every(
    ({ file, error }, at) =>
      file === other[at]?.file && error?.message === other[at].error?.message,
  );
