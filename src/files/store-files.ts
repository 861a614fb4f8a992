/** The files of one tab's store. They use a second connection, so that no update waits behind a piece. */

import { HearsayError } from '../base/errors.js';
import type { FileReference, ScopeKey } from '../base/file-reference.js';
import { makeProxySafe } from '../base/proxy-safe.js';
import { errorOf } from '../client/link.js';
import type { Readable, StoreOptions } from '../offline/api.js';
import { isConnected, type TabContext } from '../offline/context.js';
import { StoreLink } from '../offline/link.js';
import { Readables } from '../offline/readables.js';
import type { ClientComponents } from '../client/frontend-connection.js';
import type { TimerHandle } from '../platform/ports/scheduler.js';
import type { MessageOf } from '../wire/messages.js';
import type { FilesStatus, FileState, ScopedFile, WithFiles } from './api.js';
import type { FilesContext } from './context.js';
import { HeldFiles, isErasable, nameOf, type OpenFileStorage } from './held-files.js';
import { scopedFile } from './pieces.js';
import { describeFile } from './transfer.js';
import { type Queues, Uploads } from './uploads.js';
import { Views } from './views.js';

/** A burst of changes shares one look at the files. Waiting transfers and cached files get regular looks. */
const SOON_MS = 50;
const WAITING_MS = 500;
const IDLE_MS = 10_000;

export interface FilesHost {
  readonly components: ClientComponents;
  readonly addresses: readonly string[];
  readonly context: TabContext;
  readonly options: StoreOptions;
  readonly queues: Queues;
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
  readonly #readables = new Readables();
  readonly #timers = new Map<number, TimerHandle>();
  #link: StoreLink | null = null;
  #isClosed = false;

  constructor(host: FilesHost, openStorage: OpenFileStorage) {
    const { scheduler, options } = host.context;
    const onChange = (): void => this.#onChange();
    const storage = openStorage(host.options.storage, options.user, () => {
      if (!this.#isClosed) this.#held.refresh().catch(() => {});
    });
    this.#host = host;
    this.#held = new HeldFiles(storage, onChange);
    const context: FilesContext = {
      ...{ scheduler, onChange, user: options.user, held: this.#held },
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
    this.uploads = new Uploads(context, host.queues);
    this.#views = new Views(context);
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
    );
    return file;
  }

  watch(given: ScopedFile): Readable<FileState> {
    const source = scopedFile(given);
    const name = nameOf(source);
    return this.#readables.of(
      () => this.#views.stateOf(name, source, this.uploads.attemptsAt(name)),
      () => this.#views.subscribe(source),
    );
  }

  discard(given: ScopedFile): Promise<void> {
    this.#expectOpen();
    const name = nameOf(scopedFile(given));
    return this.#held.delete((each) => each.name === name);
  }

  async erase(unsentToo = false): Promise<void> {
    await this.#held.refresh();
    await this.#held.delete((held) => isErasable(held, unsentToo));
  }

  advance(afterMs = SOON_MS): void {
    if (this.#isClosed || this.#timers.has(afterMs)) return;
    const timer = this.#host.context.scheduler.after(afterMs, () => {
      this.#timers.delete(afterMs);
      void this.uploads.advance();
      this.#views.advance();
      this.#readables.notify();
      const isSending = this.#held.unsent.length > 0 && isConnected(this.#host.context);
      if (isSending || this.#views.isWaiting) this.advance(WAITING_MS);
      else if (this.#held.all.length > 0) this.advance(IDLE_MS);
    });
    this.#timers.set(afterMs, timer);
  }

  async close(isErased: boolean): Promise<void> {
    this.#isClosed = true;
    for (const timer of this.#timers.values()) timer.cancel();
    this.#views.close();
    this.#readables.notify();
    await this.#link?.close();
    try {
      if (isErased) await this.erase();
    } finally {
      await this.#held.close();
    }
  }

  #expectOpen(): void {
    if (this.#isClosed) throw new HearsayError('UNAVAILABLE', 'the store is closed: open it again');
  }

  #onChange(): void {
    const { status } = this.uploads;
    const isSame = (one: readonly Listed[], other: readonly Listed[]): boolean =>
      one.length === other.length &&
      one.every(
        ({ file, error }, at) =>
          file === other[at]?.file && error?.message === other[at].error?.message,
      );
    if (
      !isSame(status.unsent, this.status.unsent) ||
      !isSame(status.unattached, this.status.unattached)
    ) {
      this.status = status;
      this.#host.onStatus();
    }
    this.#readables.notify();
    this.advance();
  }

  #connect(): boolean {
    const { context, options } = this.#host;
    if (this.#isClosed || !isConnected(context)) return false;
    if (this.#link === null) {
      this.#link = new StoreLink({
        ...this.#host,
        options: { ...options, user: context.options.user, timeoutMs: context.options.timeoutMs },
        ownClusterId: () => context.journal.state.clusterId,
        onHello: () => this.#views.onConnection(),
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
