/**
 * The copies of one scope in a tab (rules A41, A42). The **shown** copy changes only to a digest that the store's log
 * has accepted. Changes that take several answers collect in a **draft**, which no query sees.
 */

import type { Holdings, RowsAnswer, ScopePrefix, ScopeRows } from '../base/rows-query.js';
import type { Scope } from '../engine/merged/scope.js';
import type { Answered, Failed } from '../wire/messages.js';
import { CatchUp } from './catch-up.js';
import type { SqlJs } from '../engine/sqlite/sql-js.js';
import { Copy, type Step } from './copy.js';
import { lengthOf, type RowLog } from './row-log.js';

/** The shown copy takes steps of this length at once. Longer steps would freeze the page. */
const AT_ONCE_LENGTH = 512 * 1024;

export type Ask = (holdings: Holdings) => Promise<Answered | Failed>;

export interface ScopeCopiesInit {
  readonly scope: Scope;
  readonly prefix: ScopePrefix;
  readonly log: RowLog;
  readonly sqlite: () => Promise<SqlJs>;
  /** Lets the page handle its events. */
  readonly pause: () => Promise<void>;
  readonly onProgress: () => void;
}

const TOO_BUSY: Failed = {
  kind: 'failed',
  requestId: 0,
  code: 'UNAVAILABLE',
  message: 'the rows change faster than this device can fetch them, so it tries again',
  definite: true,
};

/** The caller runs one asynchronous method at a time, and calls `moveTo` only between them. */
export class ScopeCopies {
  shown: Copy | null = null;
  /** The share of the scope's rows that the draft has. Null unless a download is under way. */
  progress: number | null = null;
  readonly #init: ScopeCopiesInit;
  #draft: Copy | null = null;
  /** The step that this tab has fetched last. The storage may have failed to keep it. */
  #fetched: Step | null = null;

  constructor(init: ScopeCopiesInit) {
    this.#init = init;
  }

  /** Shows the rows with this digest, if that needs no storage and little time. */
  moveTo(digest: string): boolean {
    const { shown } = this;
    const [draft, fetched] = [this.#draft, this.#fetched];
    if (shown?.digest === digest) return true;
    if (draft?.digest === digest) {
      shown?.close();
      this.shown = draft;
    } else {
      if (shown === null) return false;
      const isFetched = fetched?.from === shown.digest && fetched.to === digest;
      const path = isFetched ? [fetched] : this.#init.log.path(shown.digest, digest);
      if (path === null || (!isFetched && lengthOf(path) > AT_ONCE_LENGTH)) return false;
      for (const step of path) shown.apply(step);
      draft?.close();
    }
    this.#draft = this.#fetched = this.progress = null;
    return true;
  }

  /** Reads from the storage what `moveTo` needs for this digest, if another tab or an earlier visit has stored it. */
  async load(digest: string): Promise<void> {
    const { log } = this.#init;
    if (this.shown === null && this.#draft === null) return this.#rebuild(digest);
    await log.read();
    const path = this.shown && log.path(this.shown.digest, digest);
    if ((path === null || lengthOf(path) > AT_ONCE_LENGTH) && log.has(digest))
      await this.#rebuild(digest);
  }

  /**
   * Asks until `moveTo` can show the state of an answer, and resolves with that answer. `stored` is the digest that the
   * store's log names.
   */
  async fetch(head: Answered, ask: Ask, stored: string | null): Promise<Answered | Failed> {
    if (this.shown === null && this.#draft === null) await this.#rebuild(stored);
    const plan = new CatchUp();
    let reply: Answered | Failed = head;
    while (reply.kind === 'answered') {
      const answer = reply.value as RowsAnswer;
      if (answer.kind === 'foreign') break;
      plan.onAnswer(answer);
      // The replica reads the next page while this tab writes the last.
      const early = plan.isInPass ? this.#askNext(plan, ask) : null;
      if (answer.kind === 'rows' && (await this.#take(answer, reply === head))) break;
      reply = await (early ?? this.#askNext(plan, ask));
    }
    return reply;
  }

  close(): void {
    this.shown?.close();
    this.#draft?.close();
    this.shown = this.#draft = this.#fetched = this.progress = null;
  }

  get #base(): Copy {
    return (this.#draft ?? this.shown) as Copy;
  }

  async #askNext(plan: CatchUp, ask: Ask): Promise<Answered | Failed> {
    const holdings = plan.next(this.#base.ids);
    return holdings === null ? TOO_BUSY : ask(holdings);
  }

  /** Returns whether the answer's state is reached. The latest changes of a scope may start from any other state. */
  async #take({ digest, count, changes }: ScopeRows, isLatest: boolean): Promise<boolean> {
    const { log, onProgress } = this.#init;
    if (this.shown?.digest === digest) {
      this.#draft?.close();
      this.#draft = this.progress = null;
    }
    if (this.#base.digest === digest || changes === undefined) return this.#base.digest === digest;
    if (this.#draft === null || isLatest) {
      const step = this.#base.stepOf(changes);
      if (step.to !== digest && isLatest) return false;
      if (step.to === digest && this.#draft === null) {
        this.#fetched = step;
        await log.append(step);
        return true;
      }
    }
    const draft = (this.#draft ??= this.#base.fork());
    const step = draft.add(changes);
    this.progress = Math.min(1, draft.ids.size / Math.max(1, count));
    onProgress();
    await log.append(step);
    return step.to === digest;
  }

  /** Makes a draft from the storage: the rows with this digest, or else as many as an earlier download has left. */
  async #rebuild(digest: string | null): Promise<void> {
    const { scope, prefix, log, sqlite, pause } = this.#init;
    const [module, image] = await Promise.all([sqlite(), log.readImage()]);
    this.#draft?.close();
    this.#draft = null;
    const draft = (this.#draft = new Copy(module, scope, prefix, image));
    let length = 0;
    const path = digest === null ? null : log.path(draft.digest, digest);
    for (const step of path ?? log.longestPath(draft.digest)) {
      draft.apply(step);
      length += lengthOf([step]);
      if (length < AT_ONCE_LENGTH) continue;
      length = 0;
      await pause();
    }
  }
}
