/**
 * One scope with one prefix in a tab (rule A42). The store watches `!rows` like any query, and caches only the digest.
 * This class makes sure that the rows of each cached digest are at hand, and shows them.
 */

import { HearsayError, thrownText } from '../base/errors.js';
import { ROWS, type RowsAnswer, type ScopePrefix } from '../base/rows-query.js';
import type { Scope } from '../engine/merged/scope.js';
import { keyOf } from '../offline/answers.js';
import { ownAnswer } from '../offline/context.js';
import { type CachedAnswer, settledOf } from '../offline/state.js';
import type { DeviceHost } from '../offline/stored-rows.js';
import type { Completion, Watch } from '../offline/watch.js';
import type { Answered, Failed } from '../wire/messages.js';
import { Basis, type Predictor, predictorFor } from './basis.js';
import type { SqlJs } from '../engine/sqlite/sql-js.js';
import type { Copy } from './copy.js';
import type { LocalService } from './local-service.js';
import { RowLog } from './row-log.js';
import { nameText, type RowStorage } from './row-storage.js';
import { ScopeCopies } from './scope-copies.js';

/** A scope's answer is renewed after so many acknowledged updates, long before the store forgets them. */
export const RENEWAL_UPDATES = 32;

/** The pause before the storage is tried again. */
const RETRY_MS = 4000;

export interface Device extends DeviceHost {
  readonly service: LocalService;
  readonly storage: RowStorage;
  readonly sqlite: () => Promise<SqlJs>;
}

/** The rows that queries may read now, with the predictions applied. */
export interface View {
  readonly copy: Copy;
  readonly answer: CachedAnswer;
  readonly isLive: boolean;
}

const digestIn = (answer: unknown): string | null =>
  (answer as RowsAnswer | undefined)?.kind === 'rows'
    ? (answer as { digest: string }).digest
    : null;

export class HeldScope {
  readonly name: string;
  /** False while the scope is only checked for its right and its changes, which needs no rows in memory. */
  isRead = false;
  readonly #device: Device;
  readonly #key: string;
  readonly #log: RowLog;
  readonly #copies: ScopeCopies;
  readonly #predict: Predictor;
  readonly #unsubscribe: () => void;
  #basis: Basis | null = null;
  #tasks = 0;
  #queue: Promise<unknown> = Promise.resolve();
  /** The digest for which the storage was searched last. Another tab may store its rows later. */
  #searched = { digest: '', atMs: 0 };
  /** The value of `settledOf` at the latest renewal. */
  #renewedAt = 0;
  /** A refusal deletes the rows from this time on. Infinite once they are deleted. */
  #dropsAtMs = 0;
  #failure: HearsayError | null = null;
  #isClosed = false;

  constructor(device: Device, scope: Scope, prefix: ScopePrefix) {
    const { context, watches, cacheVersion: version, service, storage, sqlite } = device;
    const args = { scope: scope.name, prefix, shape: scope.shape };
    this.name = nameText(args);
    this.#device = device;
    this.#key = keyOf(ROWS.name, args, version);
    // A stored image has the indexes of the page that wrote it.
    const indexes = scope.tables.map(({ table }) => table.indexes);
    this.#log = new RowLog(storage, this.name, JSON.stringify([scope.shape, indexes]));
    this.#predict = predictorFor(service, scope, prefix, context.options.user);
    this.#copies = new ScopeCopies({
      ...{ scope, prefix, sqlite, log: this.#log, onProgress: context.onChange },
      pause: () => new Promise((resolve) => void context.scheduler.after(0, resolve)),
    });
    const query = { key: this.#key, operation: ROWS.name, args, version, isKept: true } as const;
    this.#unsubscribe = watches.subscribe(query, (head, ask) => this.#complete(head, ask));
  }

  /** Whether the cluster cannot serve these rows, as after a migration. The scope's queries then go to the cluster. */
  get isForeign(): boolean {
    const value = this.#answer?.value as RowsAnswer | undefined;
    return value?.kind === 'foreign' || this.#watch?.error?.code === 'INVALID';
  }

  /** Whether the cluster has answered, and no work is left. */
  get isSettled(): boolean {
    return this.#watch?.hasEnded === true && this.#tasks === 0;
  }

  /** Whether neither the storage nor the cluster can supply further rows at present. */
  get isStranded(): boolean {
    const { frontend, trouble } = this.#device.context.link;
    return this.#tasks === 0 && frontend === null && trouble !== null;
  }

  get progress(): number {
    return this.#copies.progress ?? 0;
  }

  get error(): HearsayError | null {
    return this.#watch?.error ?? this.#failure;
  }

  get #watch(): Watch | undefined {
    return this.#device.watches.get(this.#key);
  }

  get #answer(): CachedAnswer | undefined {
    return ownAnswer(this.#device.context, this.#key);
  }

  view(): View | null {
    const { state, drafts } = this.#device.context.journal;
    const [basis, copy] = [this.#basis, this.#copies.shown];
    const isValid = basis?.era === state.era && digestIn(this.#answer?.value) !== null;
    if (!isValid || copy === null || !basis.follow(state)) return null;
    try {
      copy.db.expectSound();
      copy.predict(basis.predictions(state, drafts));
      return { copy, answer: basis.answer, isLive: this.#watch?.isLive === true };
    } catch (error) {
      // An error must not reach the store, which calls this while it writes updates.
      this.#discardSoon(error);
      return null;
    }
  }

  /** Follows the store's state. */
  advance(): void {
    if (this.#isClosed) return;
    const { state } = this.#device.context.journal;
    const answer = this.#answer;
    const digest = digestIn(answer?.value);
    const code = this.#watch?.error?.code;
    if (code !== 'UNAUTHORIZED' && code !== 'REFUSED') this.#dropsAtMs = 0;
    else if (answer === undefined) this.#drop();
    if (answer === undefined || digest === null) this.#basis = null;
    else if (this.#tasks === 0) this.#show(answer, digest);
    const settled = settledOf(state);
    const isUsable = this.#basis?.follow(state) ?? true;
    const behind = settled - Math.max(answer?.includes ?? settled, this.#renewedAt);
    // An update that has lost to a later write changes no row, so no notice would end its prediction.
    if (behind < (isUsable && this.#basis?.lacksDone !== true ? RENEWAL_UPDATES : 1)) return;
    this.#renewedAt = settled;
    this.#watch?.onAnswerChanged();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#basis = null;
    this.#unsubscribe();
    await this.#queue;
    this.#copies.close();
  }

  #show(answer: CachedAnswer, digest: string): void {
    const copies = this.#copies;
    try {
      if (!copies.moveTo(digest)) return this.#load(digest);
    } catch (error) {
      return this.#discardSoon(error);
    }
    const { era } = this.#device.context.journal.state;
    // A summary of the store's log makes a new object of the same answer.
    const known = this.#basis?.answer;
    if (known?.position !== answer.position || known.ahead.length !== answer.ahead.length)
      this.#basis = new Basis(answer, era, this.#predict);
    const copy = copies.shown as Copy;
    if (this.#log.isImageDue(digest)) void this.#run(() => this.#log.summarize(copy));
  }

  #load(digest: string): void {
    const atMs = this.#device.context.scheduler.monotonicMs();
    const isRecent = this.#searched.digest === digest && atMs < this.#searched.atMs + RETRY_MS;
    if (!this.isRead || isRecent) return;
    this.#searched = { digest, atMs };
    void this.#run(async () => {
      await this.#copies.load(digest).catch((error: unknown) => this.#discard(error));
      // Only the cluster can supply rows that the storage lacks.
      if (!this.#log.has(digest)) this.#watch?.onAnswerChanged();
    });
  }

  readonly #complete: Completion = (head, ask) =>
    this.#run(async (): Promise<Answered | Failed> => {
      const stored = digestIn(this.#answer?.value);
      const isKnown = !this.isRead && stored !== null && stored === digestIn(head.value);
      const needsRows = !isKnown && (head.value as RowsAnswer).kind !== 'foreign';
      const askUnlessClosed: typeof ask = async (holdings) =>
        this.#isClosed ? failed('the scope is closed') : ask(holdings);
      try {
        const reply = needsRows ? await this.#copies.fetch(head, askUnlessClosed, stored) : head;
        if (reply.kind === 'failed') return reply;
        this.#failure = null;
        // The front end announces only changes of the watched answer.
        if (digestIn(reply.value) !== digestIn(head.value)) this.#watch?.onAnswerChanged();
        const digest = digestIn(reply.value);
        return { ...reply, value: digest === null ? reply.value : { kind: 'rows', digest } };
      } catch (error) {
        await this.#discard(error);
        return failed(this.#failure?.message ?? '');
      }
    });

  /** The user may not hold these rows. */
  #drop(): void {
    const { scheduler } = this.#device.context;
    if (scheduler.monotonicMs() < this.#dropsAtMs) return;
    this.#dropsAtMs = Infinity;
    void this.#run(async () => {
      this.#copies.close();
      if (!(await this.#log.drop())) this.#dropsAtMs = scheduler.monotonicMs() + RETRY_MS;
    });
  }

  #discardSoon(cause: unknown): void {
    this.#basis = null;
    void this.#run(() => this.#discard(cause));
  }

  /** Rows that SQLite rejects are damaged, so the device downloads them again. */
  async #discard(cause: unknown): Promise<void> {
    const message = `the rows on this device cannot be used, so it downloads them again: ${thrownText(cause)}`;
    this.#failure = new HearsayError('UNAVAILABLE', message, { cause });
    this.#basis = null;
    this.#copies.close();
    await this.#log.drop();
  }

  /** Runs one task at a time. No task rejects. */
  #run<Result>(task: () => Promise<Result>): Promise<Result> {
    this.#tasks++;
    const result = this.#queue.then(task).finally(() => {
      this.#tasks--;
      this.#device.context.onChange();
    });
    this.#queue = result;
    return result;
  }
}

const failed = (message: string): Failed => ({
  kind: 'failed',
  requestId: 0,
  code: 'UNAVAILABLE',
  message,
  definite: true,
});
