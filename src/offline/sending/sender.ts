/**
 * Decides when a tab sends which updates (rule A29). One sender works through the queue. Another sender retries the
 * updates that wait, so that their attempts delay no other update. Any tab may send. A claim only makes other tabs wait
 * for a moment, and safety never depends on it.
 */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { asksOutside, type OperationDescription } from '../../base/operation-description.js';
import { isLackOfRoom } from '../../compat/wording.js';
import type { TimerHandle } from '../../platform/ports/scheduler.js';
import { Backoff } from '../../platform/runtime/retry.js';
import type { StoreOptions } from '../api.js';
import { nextBatch, type Passing } from './batches.js';
import { BEHIND_RIVAL } from './call-order.js';
import { isConnected, operationOf, type TabContext } from '../context.js';
import { AWAITS_UPGRADE, BEHIND_FORCED, Delivery, type Setback } from './delivery.js';
import { inDoubt, type Pending } from '../log/state.js';
import type { UpdateJudge } from './update-judge.js';

/** A tab sends updates that another tab has claimed after this long. That tab may be frozen or closed. */
export const TAKE_OVER_MS = 5000;

const RETRY_FIRST_MS = 50;
const RETRY_LONGEST_MS = 2000;

/** The least time between two moves to another front end. A move restarts all watches. */
const MOVE_PAUSE_MS = { queue: 5000, waiting: 30_000 };

export class Sender {
  readonly #context: TabContext;
  readonly #role: 'queue' | 'waiting';
  readonly #order: StoreOptions['order'];
  readonly #judge: UpdateJudge | undefined;
  readonly #pauses = new Backoff(RETRY_FIRST_MS, RETRY_LONGEST_MS);
  /** The kinds of waiting updates that have had their attempt in this round. */
  readonly #tried = new Set<string>();
  /** The number of the last update that a probe has tried: in this pass over the queue, and in any pass. */
  readonly #probed = { last: 0, ever: 0 };
  #batchSize: number = LIMITS.outboxBatch;
  #sending: Promise<void> | null = null;
  /** The number of the open batch's last update. */
  #sendsUpTo = 0;
  #timer: TimerHandle | null = null;
  #notBeforeMs = 0;
  #mayMoveAtMs = 0;
  /** The latest unreported claim, and when this tab first saw it. */
  #noticed = { claim: 0, atMs: 0 };
  #error: HearsayError | null = null;

  constructor(
    context: TabContext,
    role: 'queue' | 'waiting',
    order: StoreOptions['order'],
    judge: UpdateJudge | undefined,
  ) {
    this.#judge = judge;
    this.#context = context;
    this.#role = role;
    this.#order = order;
  }

  /** Why the sender pauses although the tab is connected. */
  get error(): HearsayError | null {
    return isConnected(this.#context) ? this.#error : null;
  }

  /** Whether the open batch has the store's latest update. Replacing that update would restart the batch, perhaps for ever. */
  get sendsLatest(): boolean {
    return this.#sending !== null && this.#sendsUpTo === this.#context.journal.state.n;
  }

  /** Sends the next batch if it is due. */
  advance(): void {
    const { scheduler, onChange } = this.#context;
    this.#timer?.cancel();
    if (this.#sending !== null) return;
    const batch = this.#nextBatch();
    const [first] = batch;
    if (first === undefined) return void (this.#error = null);
    const { claim } = first;
    const nowMs = scheduler.monotonicMs();
    if (claim !== undefined && this.#noticed.claim !== claim)
      this.#noticed = { claim, atMs: nowMs };
    if (!isConnected(this.#context) || this.#context.awaitsLossCheck()) return;
    const freeAtMs = claim === undefined ? 0 : this.#noticed.atMs + TAKE_OVER_MS;
    const dueMs = Math.max(this.#notBeforeMs, freeAtMs);
    if (nowMs < dueMs) this.#timer = scheduler.after(dueMs - nowMs, onChange);
    else this.#sending = this.#send(batch);
  }

  /** Resolves once the open batch is reported. Call it after the link has closed. */
  async close(): Promise<void> {
    this.#timer?.cancel();
    await this.#sending;
  }

  #nextBatch(): Pending[] {
    const { state } = this.#context.journal;
    const isForWaiting = this.#role === 'waiting';
    if ((isForWaiting ? state.waiting.size : state.pending.length) === 0) return [];
    const isDue = (pending: Pending): boolean =>
      !isForWaiting || !this.#tried.has(this.#kindOf(pending));
    const batch = this.#batchOf(isDue, this.#batchSize, 'none');
    if (batch.length > 0 || this.#tried.size === 0) return batch;
    this.#tried.clear();
    return this.#nextBatch();
  }

  #batchOf(isDue: (pending: Pending) => boolean, size: number, passes: Passing): Pending[] {
    const { state } = this.#context.journal;
    // A query must be able to seek all updates in doubt, also if both senders stamp a batch.
    const mayStamp = inDoubt(state).length + 2 * LIMITS.outboxBatch <= LIMITS.soughtUpdates;
    return nextBatch(state, {
      accepts: (pending) =>
        state.waiting.has(pending.n) === (this.#role === 'waiting') &&
        (mayStamp || pending.body !== null) &&
        isDue(pending),
      mayFollow: (pending) => mayFollow(operationOf(this.#context, pending)),
      size,
      passes,
      judge: this.#judge,
    });
  }

  /** Updates of one operation with one error mostly wait together, so the oldest goes first. A lookup may fail alone. */
  #kindOf(pending: Pending): string {
    const { id, operation } = pending.update;
    if (asksOutside(operationOf(this.#context, pending))) return id;
    return `${operation} ${this.#context.journal.state.waiting.get(pending.n)?.code}`;
  }

  /**
   * Tries some of the updates behind an update that has just met its obstacle again. That obstacle may not concern them,
   * and one of them may free space. Returns whether more is to be gained at once.
   */
  async #probeBehind({ error, isSetAside, triedUpTo }: Setback): Promise<boolean> {
    const isForQueue = this.#role === 'queue';
    const passes = !isForQueue ? 'none' : awaitsUpgrade(error) ? 'other-rows' : 'all';
    const isStalled = isForQueue
      ? !isSetAside && (isLackOfRoom(error) || error.code === 'EXPIRED' || awaitsUpgrade(error))
      : isSetAside && error.code !== 'OVERLOADED' && error.code !== 'TIMEOUT';
    if (!isStalled || this.#context.awaitsLossCheck()) return false;
    const probed = this.#probed;
    const mayProbe = this.#candidatesAfter(error);
    const after = (number: number, size: number): Pending[] =>
      this.#batchOf(
        (pending) => pending.n > Math.max(number, triedUpTo) && mayProbe(pending),
        size,
        passes,
      );
    const untried = after(probed.ever, LIMITS.outboxBatch);
    const batch = untried.length > 0 ? untried : after(probed.last, 1);
    if (batch.length === 0) {
      probed.last = 0;
      return false;
    }
    const setback = await setbackOf(new Delivery(this.#context, batch, passes, this.#judge));
    if (setback === null) return true;
    if (setback.triedUpTo === 0 || setback.error.code === 'OVERLOADED') return false;
    probed[untried.length > 0 ? 'ever' : 'last'] = setback.triedUpTo;
    return isForQueue && untried.length > 0;
  }

  /** Returns the test of which updates a probe may send after this obstacle. */
  #candidatesAfter(obstacle: HearsayError): (pending: Pending) => boolean {
    // The first update needs the outcome of a later update in doubt, so that update passes in every order.
    if (obstacle.message === BEHIND_RIVAL.message) return ({ doubts }) => doubts > 0;
    if (this.#role === 'waiting') return () => true;
    if (!isLackOfRoom(obstacle)) return () => this.#order !== 'queue';
    const { pending } = this.#context.journal.state;
    const describe = (each: Pending): OperationDescription | undefined =>
      operationOf(this.#context, each);
    // The application relies on the order, so only updates that give the same state in any order may pass each other.
    if (this.#order === 'queue') {
      const barrier = pending.find((each) => each.edits === undefined || !commutes(describe(each)));
      const firstEdits = new Map(pending.toReversed().map(({ edits, n }) => [edits, n]));
      return ({ n, edits }) => n < (barrier?.n ?? Infinity) && firstEdits.get(edits) === n;
    }
    // A passed forced update would expire, unless `edits` shows that the two updates are unrelated.
    const forced = pending.filter((each) => describe(each)?.ordering === 'forced');
    const unnamed = forced.find(({ edits }) => edits === undefined);
    return ({ n, edits }) => n <= ((edits === undefined ? forced[0] : unnamed)?.n ?? n);
  }

  async #send(batch: readonly Pending[]): Promise<void> {
    this.#sendsUpTo = batch.at(-1)?.n ?? 0;
    const delivery = new Delivery(this.#context, batch, 'none', this.#judge);
    const setback = await setbackOf(delivery);
    if (setback === null) {
      this.#error = null;
      this.#pauses.reset();
      this.#batchSize = Math.min(LIMITS.outboxBatch, 4 * this.#batchSize);
    } else {
      if (this.#role === 'waiting') this.#tried.add(this.#kindOf(batch[0] as Pending));
      if (delivery.isConnected) this.#onRejected(setback);
      if (delivery.isConnected && (await this.#probeBehind(setback))) this.#pauses.reset();
      this.#slowDown(setback);
    }
    this.#sending = null;
    this.#context.onChange();
  }

  #onRejected({ error, isSetAside }: Setback): void {
    const { scheduler, journal, link } = this.#context;
    const nowMs = scheduler.monotonicMs();
    this.#error = isSetAside ? null : error;
    const isEverywhere =
      error === journal.error ||
      ['OVERLOADED', 'TOO_LARGE', 'EXPIRED'].includes(error.code) ||
      awaitsUpgrade(error) ||
      error.message === BEHIND_FORCED.message;
    if (isEverywhere || nowMs < this.#mayMoveAtMs) return;
    // Another front end may reach more replicas.
    this.#mayMoveAtMs = nowMs + MOVE_PAUSE_MS[this.#role];
    link.leaveIfPossible();
  }

  #slowDown({ error, isSetAside }: Setback): void {
    if (this.#role === 'queue' && isSetAside && error.code !== 'OVERLOADED') return;
    this.#notBeforeMs = this.#context.scheduler.monotonicMs() + this.#pauses.nextDoubling();
    // The batch may be too large for a slow link or an overloaded cluster.
    this.#batchSize = 1;
  }
}

const awaitsUpgrade = ({ message }: HearsayError): boolean => message.startsWith(AWAITS_UPGRADE);

/** A causal update's stamp decides its effect. A forced update, a check and a lookup may read what an earlier update writes. */
const commutes = (operation: OperationDescription | undefined): boolean =>
  operation?.ordering === 'causal' && !operation.hasCheck && !asksOutside(operation);

const setbackOf = (delivery: Delivery): Promise<Setback | null> =>
  delivery.run().catch((error: unknown) => {
    if (error instanceof HearsayError) return { error, isSetAside: false, triedUpTo: 0 };
    throw error;
  });

/** A lookup that asks an outside service travels alone, because a front end runs few of those at once. */
const mayFollow = (operation: OperationDescription | undefined): boolean =>
  operation?.ordering === 'causal' && !asksOutside(operation);
