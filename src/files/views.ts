/**
 * Loads the files that have subscribers, from the device or else from the cluster. A gallery has thousands, so the work for
 * one file never depends on their number.
 */

import type { HearsayError } from '../base/errors.js';
import { inertType } from '../base/file-reference.js';
import type { TimerHandle } from '../platform/ports/scheduler.js';
import type { FileState, ScopedFile } from './api.js';
import { Attempts, type FilesContext } from './context.js';
import { failureOf, type HeldFile, nameOf, scopeOf } from './held-files.js';
import { Pace } from './pace.js';
import { hashOf, isErased, receiveFile } from './pieces.js';

const READS = 4;
const DOWNLOADS = 8;
const AWAITED_PAUSE_MS = 10_000;
/** Subscribers hear of changes once a frame, so that a page renders many files together. */
const FRAME_MS = 16;
/** A download is stored in parts of this size, and continues after the last part. */
const PART_BYTES = 4 * 1024 * 1024;

interface View {
  readonly source: ScopedFile;
  readonly attempts: Attempts;
  readonly pieces: Blob[];
  readonly subscribers: Set<() => void>;
  isAwaited: boolean;
  shown: Pick<FileState, 'blob' | 'url'> | null;
}

/** The views that wait for one kind of load, oldest first. */
class Lane {
  readonly waiting = new Set<View>();
  running = 0;
}

export class Views {
  readonly #context: FilesContext;
  /** By hash, and then by name. */
  readonly #views = new Map<string, Map<string, View>>();
  /** The views that show nothing, and wait for their next attempt. */
  readonly #resting = new Set<View>();
  readonly #reads = new Lane();
  /** Slow downloads must not delay a photo that the device has. */
  readonly #downloads = new Lane();
  readonly #pace = new Pace();
  readonly #changed = new Set<View>();
  #frame: TimerHandle | null = null;

  constructor(context: FilesContext) {
    this.#context = context;
  }

  get isWaiting(): boolean {
    return this.#resting.size + this.#downloads.waiting.size > 0;
  }

  /** `upload` is absent unless the file is unsent. */
  stateOf(name: string, hash: string, upload: Partial<Attempts> | undefined): FileState {
    const { held, isOnline } = this.#context;
    const { shown, attempts, isAwaited } = this.#views.get(hash)?.get(name) ?? {};
    const { progress = null, error = null } = (upload && shown ? upload : attempts) ?? {};
    if (shown) return { state: upload ? 'unsent' : 'ready', ...shown, progress, error };
    const remote = isOnline() ? (isAwaited === true ? 'awaited' : 'loading') : 'offline';
    return {
      state: error === null ? (held.copiesOf(hash).length > 0 ? 'loading' : remote) : 'failed',
      blob: undefined,
      url: undefined,
      progress,
      error,
    };
  }

  subscribe(source: ScopedFile, onChange: () => void): () => void {
    const [name, { hash }] = [nameOf(source), source.file];
    const siblings = this.#views.get(hash) ?? new Map<string, View>();
    const view = siblings.get(name) ?? this.#newView(source);
    this.#views.set(hash, siblings.set(name, view));
    view.subscribers.add(onChange);
    const close = this.#context.held.open(hash);
    return () => {
      close();
      view.subscribers.delete(onChange);
      if (view.subscribers.size > 0) return;
      siblings.delete(name);
      if (siblings.size === 0) this.#views.delete(hash);
      for (const set of [this.#resting, this.#reads.waiting, this.#downloads.waiting])
        set.delete(view);
      hide(view);
    };
  }

  /** Starts the attempts that are due. */
  advance(): void {
    const nowMs = this.#context.scheduler.monotonicMs();
    for (const view of this.#resting) if (view.attempts.dueMs <= nowMs) this.#enqueue(view);
    this.#startLoads();
  }

  /** Without a hash, any file may have changed. */
  onChange(hash?: string): void {
    const groups = hash === undefined ? this.#views.values() : [this.#views.get(hash)];
    for (const siblings of groups)
      for (const view of siblings?.values() ?? []) {
        this.#changed.add(view);
        // The device may have got the file meanwhile.
        if (this.#downloads.waiting.has(view) && this.#copyOf(view)) this.#enqueue(view);
      }
    if (this.#changed.size > 0 && !this.#context.isClosed())
      this.#frame ??= this.#context.scheduler.after(FRAME_MS, () => this.#notify());
  }

  close(): void {
    for (const siblings of this.#views.values()) for (const view of siblings.values()) hide(view);
    this.onChange();
    this.#frame?.cancel();
    this.#notify();
  }

  /** A refused scope loses its downloads, and an erased file all its copies. */
  async onFailure(source: ScopedFile, error: HearsayError): Promise<void> {
    const { held, isClosed } = this.#context;
    if ((error.code !== 'UNAUTHORIZED' && !isErased(error)) || isClosed()) return;
    const isGone = (each: ScopedFile): boolean =>
      isErased(error) ? each.file.hash === source.file.hash : scopeOf(each) === scopeOf(source);
    await held.delete((each) => (each.isSent || isErased(error)) && isGone(each)).catch(() => {});
    for (const siblings of this.#views.values())
      for (const [name, view] of siblings) {
        if (view.shown === null || !isGone(view.source) || held.get(name)) continue;
        hide(view);
        view.attempts.error = error;
        this.#resting.add(view);
        this.onChange(view.source.file.hash);
      }
  }

  #newView(source: ScopedFile): View {
    const view: View = {
      ...{ source, attempts: new Attempts(), pieces: [], subscribers: new Set() },
      ...{ isAwaited: false, shown: null },
    };
    this.#enqueue(view);
    queueMicrotask(() => this.#startLoads());
    return view;
  }

  #notify(): void {
    const views = [...this.#changed];
    this.#frame = null;
    this.#changed.clear();
    for (const { subscribers } of views) for (const onChange of subscribers) onChange();
  }

  #copyOf({ source }: View): HeldFile | undefined {
    return this.#context.held.copiesOf(source.file.hash)[0];
  }

  #enqueue(view: View): void {
    this.#resting.delete(view);
    this.#downloads.waiting.delete(view);
    (this.#copyOf(view) ? this.#reads : this.#downloads).waiting.add(view);
  }

  #startLoads(): void {
    const { connect, isClosed } = this.#context;
    if (isClosed()) return;
    for (const view of this.#reads.waiting) {
      if (this.#reads.running >= READS) break;
      void this.#load(view, this.#reads);
    }
    for (const view of this.#downloads.waiting) {
      if (this.#downloads.running >= DOWNLOADS || !connect()) break;
      void this.#load(view, this.#downloads);
    }
  }

  async #load(view: View, lane: Lane): Promise<void> {
    const { scheduler, connect, isClosed, onWaiting } = this.#context;
    const { attempts, source } = view;
    const isRead = lane === this.#reads;
    lane.waiting.delete(view);
    lane.running++;
    try {
      const found = await (isRead ? this.#read(view) : this.#download(view));
      attempts.error = null;
      if (found !== undefined && view.subscribers.size > 0 && !isClosed()) {
        const blob = new Blob([found], { type: inertType(source.file.type) });
        view.shown = { blob, url: URL.createObjectURL(blob) };
      }
    } catch (error) {
      attempts.error = isRead || connect() ? failureOf(error) : null;
      await this.onFailure(source, failureOf(error));
    }
    lane.running--;
    attempts.postpone(scheduler.monotonicMs(), AWAITED_PAUSE_MS);
    if (view.shown === null && view.subscribers.size > 0) {
      this.#resting.add(view);
      onWaiting();
    }
    this.onChange(source.file.hash);
    this.#startLoads();
  }

  async #read(view: View): Promise<Blob | undefined> {
    const { held } = this.#context;
    const copy = this.#copyOf(view);
    if (copy === undefined) return undefined;
    const blob = await held.storage.read(copy.name);
    if (blob === undefined) await held.refresh();
    else if ((await hashOf(blob).catch(() => '')) === copy.file.hash) return blob;
    else if (!copy.isSent) throw new Error('an unsent file is damaged, so add it again');
    else await held.delete(({ name }) => name === copy.name);
    return undefined;
  }

  async #download(view: View): Promise<Blob | undefined> {
    const { held, isClosed } = this.#context;
    const { source, pieces } = view;
    const clusterId = this.#context.clusterId();
    if (pieces.length === 0) pieces.push(...(await held.partsOf(source)));
    let storedBytes = held.partBytesOf(source);
    const onProgress = (share: number): void => {
      const isLeft = view.subscribers.size === 0;
      const bytes = Math.round(share * source.file.bytes);
      if (share < 1 && bytes - storedBytes >= PART_BYTES && !isClosed()) {
        void held.cachePart(source, storedBytes, new Blob(pieces).slice(storedBytes), clusterId);
        storedBytes = bytes;
      }
      if (isLeft) throw new Error('the file has lost its subscribers');
      view.isAwaited = false;
      view.attempts.progress = share;
      this.onChange(source.file.hash);
    };
    try {
      const result = await receiveFile(
        { ...this.#context, onProgress },
        source,
        pieces,
        this.#pace,
      );
      view.isAwaited = typeof result === 'string';
      if (typeof result === 'string' || isClosed()) return undefined;
      await held.cache(source, result, clusterId);
      // A stored blob needs no memory.
      return (await held.storage.read(nameOf(source, true))) ?? result;
    } finally {
      // The file is whole, or has failed its verification.
      if (storedBytes > 0 && pieces.length === 0 && !isClosed()) await held.deleteParts(source);
    }
  }
}

function hide(view: View): void {
  if (view.shown?.url !== undefined) URL.revokeObjectURL(view.shown.url);
  view.shown = null;
}
