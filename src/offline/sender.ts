/**
 * Sends the oldest pending updates (rule A29). The tab stamps a batch, stores its claim, sends each update once, and
 * stores the replies. Any tab may do so. A claim only makes other tabs wait for a moment, and safety never depends on it.
 */

import { HearsayError, mayRetryRequest } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { OperationDescription } from '../base/operation-description.js';
import { errorOf } from '../client/link.js';
import type { TimerHandle } from '../platform/ports/scheduler.js';
import { Backoff } from '../platform/runtime/retry.js';
import { stampAfter } from '../platform/runtime/update-issuer.js';
import { ZERO_STAMP } from '../timestamp/stamp.js';
import { durabilityOf, updateMessage } from '../wire/client-update.js';
import type { Failed, LookedUp, MessageOf, Updated } from '../wire/messages.js';
import { isConnected, seenIn, type TabContext } from './context.js';
import { sizeOf } from './outbox.js';
import { type Attempt, type Body, type Pending, plainPast, settledOf } from './state.js';

/** A tab sends updates that another tab has claimed after this long. That tab may be frozen or closed. */
export const TAKE_OVER_MS = 5000;

const RETRY_FIRST_MS = 50;
const RETRY_LONGEST_MS = 2000;
const MOVE_PAUSE_MS = 5000;

/** A batch ends once its arguments are this large. */
const BATCH_BYTES = 256 * 1024;

export class Sender {
  readonly #context: TabContext;
  readonly #pauses = new Backoff(RETRY_FIRST_MS, RETRY_LONGEST_MS);
  #batchSize: number = LIMITS.outboxBatch;
  #sending: Promise<void> | null = null;
  #timer: TimerHandle | null = null;
  #notBeforeMs = 0;
  #mayMoveAtMs = 0;
  /** The latest unreported claim, and when this tab first saw it. */
  #noticed = { claim: 0, atMs: 0 };
  #error: HearsayError | null = null;

  constructor(context: TabContext) {
    this.#context = context;
  }

  /** Why the queue pauses although the tab is connected. */
  get error(): HearsayError | null {
    return isConnected(this.#context) ? this.#error : null;
  }

  /** Sends the next batch if it is due. */
  advance(): void {
    const { scheduler, journal, onChange } = this.#context;
    const { pending, claims, isClaimed } = journal.state;
    const nowMs = scheduler.monotonicMs();
    if (isClaimed && this.#noticed.claim !== claims) this.#noticed = { claim: claims, atMs: nowMs };
    this.#timer?.cancel();
    if (pending.length === 0) this.#error = null;
    else if (this.#sending === null && isConnected(this.#context)) {
      const dueMs = Math.max(this.#notBeforeMs, isClaimed ? this.#noticed.atMs + TAKE_OVER_MS : 0);
      if (nowMs < dueMs) this.#timer = scheduler.after(dueMs - nowMs, onChange);
      else this.#sending = this.#sendBatch();
    }
  }

  /** Resolves once the open batch is reported. Call it after the link has closed. */
  async close(): Promise<void> {
    this.#timer?.cancel();
    await this.#sending;
  }

  async #sendBatch(): Promise<void> {
    const { scheduler, journal, link, onChange } = this.#context;
    const { connections } = link;
    try {
      await this.#claimAndSend(this.#nextBatch());
      this.#error = null;
      this.#pauses.reset();
      this.#batchSize = Math.min(LIMITS.outboxBatch, 4 * this.#batchSize);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (link.frontend !== null && link.connections === connections) {
        this.#error = error;
        // Another front end may reach more replicas. A move is rare, because it restarts all watches.
        if (
          error !== journal.error &&
          error.code !== 'OVERLOADED' &&
          scheduler.monotonicMs() >= this.#mayMoveAtMs
        ) {
          this.#mayMoveAtMs = scheduler.monotonicMs() + MOVE_PAUSE_MS;
          link.leaveIfPossible();
        }
      }
      this.#notBeforeMs = scheduler.monotonicMs() + this.#pauses.nextDoubling();
      // The batch may be too large for a slow link or an overloaded cluster.
      this.#batchSize = 1;
    }
    this.#sending = null;
    onChange();
  }

  /** Returns the oldest update with its followers (rule A27). */
  #nextBatch(): Pending[] {
    const { pending } = this.#context.journal.state;
    const batch = pending.slice(0, 1);
    const first = batch[0] as Pending;
    if (!mayFollow(this.#describe(first))) return batch;
    let bytes = sizeOf(first.update);
    for (const next of pending.slice(1, this.#batchSize)) {
      bytes += sizeOf(next.update);
      // A stamp starts an update's last day, so a retry stamps no further update.
      const isLike =
        next.session === first.session && (next.body === null) === (first.body === null);
      const mustWait = batch.some(({ update }) => update.id === next.dependsOn);
      if (!isLike || mustWait || bytes > BATCH_BYTES || !mayFollow(this.#describe(next))) break;
      batch.push(next);
    }
    return batch;
  }

  #describe({ update }: Pending): OperationDescription | undefined {
    return this.#context.link.frontend?.operations.find(({ name }) => name === update.operation);
  }

  /** Throws HearsayError if the oldest update has to be sent again later. */
  async #claimAndSend(batch: readonly Pending[]): Promise<void> {
    const { journal, link } = this.#context;
    const { era, claims } = journal.state;
    const { connections } = link;
    const bodies = await this.#bodiesOf(batch);
    const updates = bodies.map((body, index) => ({ n: (batch[index] as Pending).n, body }));
    const claim = claims + 1;
    if (updates.length === 0 || claims !== journal.state.claims) return;
    if (!(await journal.append({ kind: 'claim', era, claim, updates }))) return;
    const claimed = journal.state.pending.slice(0, updates.length);
    // During the write, the connection may have ended, or another tab may have settled an update.
    const isUnchanged =
      link.frontend !== null &&
      link.connections === connections &&
      journal.state.era === era &&
      updates.every(({ n }, index) => claimed[index]?.n === n);
    const attempts = isUnchanged
      ? await Promise.all(
          claimed.map((pending, index) => this.#attempt(pending, claimed[index - 1])),
        )
      : updates.map(({ n }) => ({ kind: 'unsent', n }) as const);
    await journal.append({ kind: 'report', era, claim, attempts });
    const [first] = attempts;
    if (first?.kind === 'interrupted') throw new HearsayError(first.code, first.message);
  }

  /** Returns the bodies of the batch's first updates, or null for each update that has one. */
  async #bodiesOf(batch: readonly Pending[]): Promise<(Body | null)[]> {
    const { journal } = this.#context;
    const isRetry = batch[0]?.body !== null;
    const found = isRetry ? [] : await this.#lookUp(batch);
    const time = await this.#askTime();
    if (isRetry) return batch.map(() => null);
    const bodies: Body[] = [];
    let { stamp } = journal.state;
    for (const lookup of found) {
      if (lookup?.kind === 'failed') {
        if (bodies.length === 0) await this.#onLookupFailed(batch[0] as Pending, lookup);
        break;
      }
      stamp = stampAfter(stamp, time);
      bodies.push(lookup === null ? { stamp } : { stamp, args: lookup.args });
    }
    return bodies;
  }

  /** A reply also shows that an update could get through now, and that the token is this user's. */
  async #askTime(): Promise<MessageOf<'time'>> {
    const { scheduler, link, options } = this.#context;
    const { user, timeoutMs } = options;
    const askedAtMs = scheduler.wallMs();
    const reply = await link.ask<MessageOf<'time'>>((requestId) => ({
      kind: 'get-time',
      requestId,
      user,
    }));
    if (reply.kind === 'failed') throw errorOf(reply);
    // Timers stand still while a machine sleeps, so the reply may be days old.
    if (scheduler.wallMs() - askedAtMs <= timeoutMs) return reply;
    throw new HearsayError('TIMEOUT', `no answer within ${timeoutMs} ms`);
  }

  #lookUp(batch: readonly Pending[]): Promise<(LookedUp | Failed | null)[]> {
    const { link, options } = this.#context;
    const { user, timeoutMs } = options;
    return Promise.all(
      batch.map(async (pending) => {
        if (this.#describe(pending)?.hasLookup !== true) return null;
        const { operation, args } = pending.update;
        const lookup = { kind: 'client-lookup', operation, args, user, timeoutMs } as const;
        return link.ask<LookedUp>((requestId) => ({ ...lookup, requestId }));
      }),
    );
  }

  async #onLookupFailed({ n }: Pending, failed: Failed): Promise<void> {
    const { code, message } = failed;
    if (mayRetryRequest(code)) throw errorOf(failed);
    await this.#context.journal.append({ kind: 'lookup-refused', n, code, message });
  }

  async #attempt(pending: Pending, predecessor: Pending | undefined): Promise<Attempt> {
    const { journal, link, options } = this.#context;
    const { session, n, update, doubts } = pending;
    const { stamp, args = update.args } = pending.body as Body;
    const past = { ...journal.state.past };
    const { user, minCopies, timeoutMs } = options;
    const body = { session, n, stamp, operation: update.operation, args, user };
    const copies = { minCopies, durability: durabilityOf(options) };
    const how = {
      attempt: Math.max(1, doubts),
      timeoutMs,
      follows: predecessor?.n,
      isStored: true,
    };
    const reply = await link.ask<Updated>((requestId) =>
      updateMessage(body, past, copies, { requestId, answered: settledOf(journal.state), ...how }),
    );
    if (reply.kind === 'failed') return failedAttempt(n, reply);
    const seen = seenIn(reply, doubts === 1 && reply.repeated !== true ? past : null);
    return { kind: 'done', n, result: reply.result ?? null, copies: reply.copies, seen };
  }
}

/** A lookup that asks an outside service travels alone, because a front end runs few of those at once. */
const mayFollow = (operation: OperationDescription | undefined): boolean =>
  operation?.ordering === 'causal' &&
  !operation.hasCheck &&
  (!operation.hasLookup || operation.onlyGenerates === true);

function failedAttempt(n: number, { code, message, definite, timestamp }: Failed): Attempt {
  if (timestamp === undefined) {
    const kind = mayRetryRequest(code) ? 'interrupted' : 'rejected';
    return { kind, n, code, message, hadNoEffect: definite };
  }
  const seen = { ...plainPast({ prev: timestamp, alternative: timestamp }), latest: ZERO_STAMP };
  return { kind: 'ordered-refusal', n, code, message, seen };
}
