/** Keeps a tab's state equal to the shared log. The entries that arrive during one write share the next write. */

import { HearsayError } from '../../base/errors.js';
import type { LogEntry, SharedLog } from '../../platform/ports/shared-log.js';
import { keepUnstored, type Predict } from './answers.js';
import { appendOnce, asDefinite } from './append-once.js';
import { Drafts } from '../drafts.js';
import { entryText, readEntry, stateOf, summaryText } from './format.js';
import { emptyStore, type Entry, type EntryOf, pendingWithId, type StoreState } from './state.js';
import { type Applied, stepStore } from './step.js';
import { successorOf } from './replacements.js';

/** The log is summarized once it has grown by the size of its last summary, and at least by this much. */
const GROWTH_LENGTH = 256 * 1024;

interface Write {
  /** Null for a caller that only reads. */
  readonly entry: Entry | null;
  /** The write ends only once a summary has replaced all earlier entries. */
  readonly summarizes: boolean;
  /** The tab can do without this write, so it must not keep other entries out of a nearly full storage. */
  readonly isDispensable: boolean;
  readonly resolve: (applied: Applied) => void;
  readonly reject: (error: unknown) => void;
}

export class StoreLog {
  readonly drafts = new Drafts();
  /** Deletes data that can be fetched again, if the storage is full. */
  makeRoom: (() => Promise<void>) | undefined;
  readonly #log: SharedLog;
  readonly #predict: Predict;
  readonly #onChange: () => void;
  #state = emptyStore();
  #position = 0;
  #waiting: Write[] = [];
  #running: Promise<void> | null = null;
  #summaryLength = 0;
  #grownLength = 0;
  /** The position of an entry of this tab, which no other tab has. */
  #ownPosition = 0;
  #unstored = 0;
  #error: HearsayError | null = null;

  constructor(log: SharedLog, predict: Predict, onChange: () => void) {
    this.#log = log;
    this.#predict = predict;
    this.#onChange = onChange;
  }

  /** A summary replaces this object, so callers must read the property again after each `await`. */
  get state(): StoreState {
    return this.#state;
  }

  /** The position of the last entry that this tab has applied. */
  get position(): number {
    return this.#position;
  }

  /** The latest failure of the storage, until a write succeeds. */
  get error(): HearsayError | null {
    return this.#error;
  }

  /** Resolves once the entry is durable and applied. After a definite error, the log does not have the entry. */
  append(entry: Entry): Promise<Applied> {
    if (entry.kind === 'queue') this.drafts.add(entry);
    return this.#write(entry);
  }

  /**
   * Like `append`, but applies the entry in this tab alone if only writing fails, as on a full disk. Rejects if reading
   * fails too, because the answer may include updates that this tab does not know as sent.
   */
  async appendAnswer(entry: EntryOf<'answer' | 'query-refused'>): Promise<Applied> {
    try {
      // The text of a refused answer leaves the log with a summary.
      const summarizes = entry.kind === 'query-refused';
      return await this.#write(entry, { isDispensable: true, summarizes });
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (entry.kind === 'answer') await this.read();
      // Stored entries name this position, so no other tab may use it for an answer of its own.
      const position = -(this.#ownPosition + 1 / ++this.#unstored);
      const applied = stepStore(this.#state, entry, position, this.#predict);
      this.#onChange();
      return applied;
    }
  }

  /** Applies the entries of other tabs. */
  async read(): Promise<void> {
    await this.#write(null);
  }

  /** Like `read`, in the background. A failure shows in `error`. */
  refresh(): void {
    if (this.#waiting.length === 0) this.read().catch(() => {});
  }

  /** After an erasure, a last summary removes the answers that were still being written. */
  async close({ summarizes }: { readonly summarizes: boolean }): Promise<void> {
    // `erase` has reported its own failure.
    if (summarizes) await this.#write(null, { summarizes: true }).catch(() => {});
    while (this.#running !== null) await this.#running;
    await this.#log.close();
  }

  #write(
    entry: Entry | null,
    { summarizes = entry?.kind === 'erase', isDispensable = false } = {},
  ): Promise<Applied> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ entry, summarizes, isDispensable, resolve, reject });
      this.#running ??= this.#run();
    });
  }

  async #run(): Promise<void> {
    // The calls of one turn share the first write.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const writes = this.#waiting.splice(0);
      const exchanged = this.#exchange(writes);
      await (this.makeRoom ? this.#repeatWithRoom(exchanged, writes) : exchanged).then(
        () => this.#summarizeIfDue(writes),
        (error: unknown) => this.#onFailed(writes, error),
      );
    }
    this.#running = null;
  }

  /** Later writes wait meanwhile, so the updates keep their order. */
  async #repeatWithRoom(first: Promise<void>, writes: readonly Write[]): Promise<void> {
    try {
      await first;
    } catch (error) {
      if (!isFullStorage(error) || writes.every(({ isDispensable }) => isDispensable)) throw error;
      await this.makeRoom?.();
      await this.#exchange(writes);
    }
  }

  #onFailed(writes: readonly Write[], error: unknown): void {
    const mayFitAlone = isFullStorage(error) && writes.some(({ isDispensable }) => isDispensable);
    const retried = mayFitAlone ? writes.filter(({ isDispensable }) => !isDispensable) : [];
    this.#waiting = [...retried, ...this.#waiting];
    const failed = mayFitAlone ? writes.filter(({ isDispensable }) => isDispensable) : writes;
    this.drafts.remove(
      failed.map(({ entry }) => entry),
      0,
    );
    for (const { reject } of failed) reject(error);
    if (error instanceof HearsayError) this.#error = error;
    this.#onChange();
  }

  async #exchange(writes: readonly Write[]): Promise<void> {
    const added = writes.flatMap(({ entry }) =>
      entry === null ? [] : [entryText(entry, this.#ownPosition)],
    );
    if (added.length > 0 && this.#error !== null) await this.#catchUp();
    const entries = await appendOnce(this.#log, this.#position, added);
    const results = entries.map((entry) => this.#apply(entry));
    if (added.length > 0) {
      this.#error = null;
      this.#ownPosition ||= this.#position;
      const hasJoined = (id: Applied): boolean =>
        typeof id === 'string' &&
        pendingWithId(this.#state, successorOf(this.#state, id)) !== undefined;
      const own = results.slice(-added.length);
      const kinds = writes.flatMap(({ entry }) => entry?.kind ?? []);
      this.drafts.remove(
        writes.map(({ entry }) => entry),
        own.filter((id, at) => kinds[at] === 'queue' && hasJoined(id)).length,
      );
    }
    this.#onChange();
    let at = results.length - added.length;
    for (const { entry, summarizes, resolve } of writes) {
      const applied = entry === null || (results[at++] as Applied);
      if (!summarizes) resolve(applied);
    }
  }

  /** Reads before a write. A tab that cannot read the log would otherwise add entries whose effect it never learns. */
  async #catchUp(): Promise<void> {
    try {
      for (const entry of await this.#log.exchange(this.#position, [])) this.#apply(entry);
    } catch (error) {
      throw error instanceof HearsayError ? asDefinite(error) : error;
    }
  }

  #apply({ position, text }: LogEntry): Applied {
    const entry = readEntry(text);
    this.#position = position;
    this.#grownLength += text.length;
    if (entry.kind !== 'summary') return stepStore(this.#state, entry, position, this.#predict);
    const earlier = this.#state;
    this.#state = stateOf(entry);
    keepUnstored(earlier, this.#state, this.#predict);
    this.#summaryLength = text.length;
    this.#grownLength = 0;
    return true;
  }

  /** Replaces the applied entries with the state, if the log has grown or a write asks for that. */
  async #summarizeIfDue(writes: readonly Write[]): Promise<void> {
    const erasures = writes.filter(({ summarizes }) => summarizes);
    const hasGrown = this.#grownLength > Math.max(GROWTH_LENGTH, this.#summaryLength);
    if (erasures.length === 0 && !(hasGrown && writes.some(({ entry }) => entry !== null))) return;
    try {
      const text = summaryText(this.#state);
      this.#summaryLength = text.length;
      this.#grownLength = 0;
      await this.#log.replace({ position: this.#position, text });
      for (const { resolve } of erasures) resolve(true);
    } catch (error) {
      this.#onFailed(erasures, error);
    }
  }
}

const isFullStorage = (error: unknown): boolean =>
  error instanceof HearsayError && error.code === 'TOO_LARGE';
