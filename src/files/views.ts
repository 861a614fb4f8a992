/** Loads the files that have subscribers, from the device or else from the cluster. */

import type { HearsayError } from '../base/errors.js';
import { inertType } from '../base/file-reference.js';
import type { FileState, ScopedFile } from './api.js';
import { Attempts, type FilesContext } from './context.js';
import { failureOf, nameOf, scopeOf } from './held-files.js';
import { hashOf, receiveFile, requestFor } from './pieces.js';

const LOADS = 3;
const AWAITED_PAUSE_MS = 10_000;
/** How often a connected device asks whether it may still hold its cached files. */
const REVIEW_MS = 600_000;

interface View {
  readonly source: ScopedFile;
  readonly attempts: Attempts;
  readonly pieces: Blob[];
  subscribers: number;
  isAwaited: boolean;
  shown: Pick<FileState, 'blob' | 'url'> | null;
}

export class Views {
  readonly #context: FilesContext;
  readonly #views = new Map<string, View>();
  readonly #reading = new Set<View>();
  readonly #downloading = new Set<View>();
  #reviewAtMs = 0;

  constructor(context: FilesContext) {
    this.#context = context;
  }

  get isWaiting(): boolean {
    return [...this.#views.values()].some(({ shown }) => shown === null);
  }

  stateOf(name: string, { file }: ScopedFile, upload: Attempts | undefined): FileState {
    const { held, isOnline } = this.#context;
    const { shown, attempts, isAwaited } = this.#views.get(name) ?? {};
    const isUnsent = held.all.some((each) => each.name === name);
    const { progress = null, error = null } = (isUnsent && shown ? upload : attempts) ?? {};
    if (shown) return { state: isUnsent ? 'unsent' : 'ready', ...shown, progress, error };
    const isHeld = held.all.some((each) => each.file.hash === file.hash);
    const remote = isOnline() ? (isAwaited === true ? 'awaited' : 'loading') : 'offline';
    return {
      state: error === null ? (isHeld ? 'loading' : remote) : 'failed',
      blob: undefined,
      url: undefined,
      progress,
      error,
    };
  }

  subscribe(source: ScopedFile): () => void {
    const name = nameOf(source);
    const view = this.#views.get(name) ?? {
      source,
      attempts: new Attempts(),
      pieces: [],
      subscribers: 0,
      isAwaited: false,
      shown: null,
    };
    this.#views.set(name, view);
    view.subscribers++;
    queueMicrotask(() => this.#start(view));
    return () => {
      if (--view.subscribers > 0) return;
      this.#views.delete(name);
      hide(view);
    };
  }

  advance(): void {
    for (const view of this.#views.values()) this.#start(view);
    void this.#review();
  }

  /** The rights may have changed while the device was away. */
  onConnection(): void {
    this.#reviewAtMs = 0;
  }

  close(): void {
    for (const view of this.#views.values()) hide(view);
  }

  #start(view: View): void {
    const { held, scheduler, connect, onChange, isClosed } = this.#context;
    const { attempts, source } = view;
    if (view.shown !== null || view.subscribers === 0 || isClosed()) return;
    if (
      this.#reading.has(view) ||
      this.#downloading.has(view) ||
      attempts.dueMs > scheduler.monotonicMs()
    )
      return;
    const own = held.all.find(({ file }) => file.hash === source.file.hash);
    // Slow downloads must not delay a photo that the device has.
    const running = own === undefined ? this.#downloading : this.#reading;
    if (running.size >= LOADS || (own === undefined && !connect())) return;
    running.add(view);
    void this.#load(view, own?.name).then(() => {
      running.delete(view);
      attempts.postpone(scheduler.monotonicMs(), AWAITED_PAUSE_MS);
      onChange();
      this.advance();
    });
  }

  async #load(view: View, own: string | undefined): Promise<void> {
    const { attempts, source } = view;
    try {
      const found = await (own === undefined ? this.#download(view) : this.#read(own, source));
      attempts.error = null;
      if (found === undefined || view.subscribers === 0 || this.#context.isClosed()) return;
      const blob = new Blob([found], { type: inertType(source.file.type) });
      view.shown = { blob, url: URL.createObjectURL(blob) };
    } catch (error) {
      attempts.error = own !== undefined || this.#context.connect() ? failureOf(error) : null;
      await this.#onFailure(source, failureOf(error));
    }
  }

  async #read(name: string, { file }: ScopedFile): Promise<Blob | undefined> {
    const { held } = this.#context;
    const blob = await held.storage.read(name);
    if (blob === undefined) await held.refresh();
    else if ((await hashOf(blob).catch(() => '')) === file.hash) return blob;
    else if (held.unsent.some((each) => each.name === name))
      throw new Error('an unsent file is damaged, so add it again');
    else await held.delete((each) => each.isSent && each.name === name);
    return undefined;
  }

  async #download(view: View): Promise<Blob | undefined> {
    const { held, scheduler, onChange, isClosed } = this.#context;
    const onProgress = (share: number): void => {
      if (view.subscribers === 0) throw new Error('the file has lost its subscribers');
      view.isAwaited = false;
      view.attempts.progress = share;
      onChange();
    };
    const clusterId = this.#context.clusterId();
    const result = await receiveFile({ ...this.#context, onProgress }, view.source, view.pieces);
    view.isAwaited = typeof result === 'string';
    if (typeof result === 'string' || isClosed()) return undefined;
    await held.cache(view.source, result, scheduler.wallMs(), clusterId);
    // A stored blob needs no memory.
    return (await held.storage.read(nameOf(view.source, true))) ?? result;
  }

  /** Asks for an empty piece in each cached scope. */
  async #review(): Promise<void> {
    const { held, scheduler, connect, ask, user } = this.#context;
    if (scheduler.monotonicMs() < this.#reviewAtMs) return;
    const cached = held.all.filter(({ isSent }) => isSent);
    if (cached.length === 0 || !connect()) return;
    this.#reviewAtMs = scheduler.monotonicMs() + REVIEW_MS;
    for (const each of new Map(cached.map((one) => [scopeOf(one), one])).values())
      await ask(requestFor(user, each)).catch((error: HearsayError) => {
        if (error.retriable) this.#reviewAtMs = scheduler.monotonicMs() + AWAITED_PAUSE_MS;
        return this.#onFailure(each, error);
      });
  }

  /** A refused scope loses its downloads. */
  async #onFailure(source: ScopedFile, error: HearsayError): Promise<void> {
    const { held, isClosed } = this.#context;
    if (error.code !== 'UNAUTHORIZED' || isClosed()) return;
    const isRefused = (each: ScopedFile): boolean => scopeOf(each) === scopeOf(source);
    await held.delete((each) => each.isSent && isRefused(each)).catch(() => {});
    for (const [name, view] of this.#views) {
      if (!isRefused(view.source) || held.all.some((each) => each.name === name)) continue;
      hide(view);
      view.attempts.error = error;
    }
    this.#context.onChange();
  }
}

function hide(view: View): void {
  if (view.shown?.url !== undefined) URL.revokeObjectURL(view.shown.url);
  view.shown = null;
}
