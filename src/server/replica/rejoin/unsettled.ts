/**
 * Keeps the updates that were too old to resubmit, until an operator resubmits or discards them (rule D13). The
 * cluster has forgotten the sessions and tombstones of their time, so they can only run with a new write time.
 */

import { HearsayError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import { keyOf, numberOf, type UpdateBody } from '../../../log/record.js';
import { weightOf } from '../../../log/update-log.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import { hasExecuted, isListed, stampToExceed, trustedTime } from '../../../replica/questions.js';
import { compareStamps, nextStamp } from '../../../timestamp/stamp.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { bodyFrom } from '../../../wire/digest.js';
import type {
  UnsettledPage,
  UnsettledRequest,
  UnsettledUpdate,
} from '../../../wire/messages/membership.js';
import type { ReplicaContext } from '../components.js';
import type { JournalWriter } from '../disk/journal-writer.js';
import type { DriverPart } from '../parts.js';
import { declined } from '../state/service-state.js';
import { withoutMark } from '../../../wire/random-mark.js';

const PAGE_BYTES = LIMITS.messageBytes / 8;

/** Far less than the day for which replicas remember an executed id. */
const REVIEW_MS = 60_000;

export class UnsettledUpdates implements DriverPart {
  readonly kinds = ['unsettled'] as const;
  readonly #context: ReplicaContext;
  readonly #writer: JournalWriter;
  /** Oldest first. */
  #updates: readonly UpdateBody[];
  /** Why the stored list cannot be read, or null. */
  readonly #unreadable: string | null;
  #saving: Promise<void> = Promise.resolve();
  #reviewAtMs = 0;

  constructor(context: ReplicaContext, writer: JournalWriter) {
    this.#context = context;
    this.#writer = writer;
    const { unsettled = [] } = context.init;
    this.#unreadable = 'unreadable' in unsettled ? unsettled.unreadable : null;
    this.#updates = 'unreadable' in unsettled ? [] : inOrder(unsettled);
    // A crash may have interrupted a resubmission, and the first reading of the clock may forget its ids.
    this.#dropExecuted();
  }

  /** An unreadable list has at least one update, so it stops a retirement too. */
  get count(): number {
    return this.#unreadable === null ? this.#updates.length : 1;
  }

  /** Resolves once the list is durable. */
  add(updates: readonly UpdateBody[]): Promise<void> {
    this.#save(inOrder([...this.#updates, ...updates]));
    return this.#saving;
  }

  /** Another replica of the same site may resubmit the same updates. */
  eachSecond(): void {
    const nowMs = this.#context.loop.nowMs();
    if (nowMs < this.#reviewAtMs) return;
    this.#reviewAtMs = nowMs + REVIEW_MS;
    this.#dropExecuted();
  }

  onMessage(link: LinkId, { requestId, action, ids, from }: UnsettledRequest): void {
    const { links } = this.#context;
    if (this.#unreadable !== null)
      return links.send(link, declined(requestId, new HearsayError('REFUSED', this.#unreadable)));
    const answer = (report: UnsettledPage): void =>
      links.send(link, { kind: 'status-report', requestId, report });
    if (action === 'list' && from === 0) this.#dropExecuted();
    if (action === 'list') return answer(this.#page(from));
    const wanted = new Set(ids);
    const chosen = this.#updates.filter((update) => wanted.has(numberOf(update)));
    const refusal = action === 'resubmit' ? this.#resubmit(chosen) : null;
    if (refusal !== null) return links.send(link, declined(requestId, refusal));
    this.#save(this.#updates.filter((update) => !wanted.has(numberOf(update))));
    // A failed write stops the replica, which fails the request.
    this.#saving.then(
      () => answer({ updates: [], next: null }),
      () => {},
    );
  }

  #page(from: number): UnsettledPage {
    const updates: UnsettledUpdate[] = [];
    let bytes = 0;
    for (const update of this.#updates.slice(from, from + LIMITS.unsettledBatch)) {
      if (bytes > PAGE_BYTES) break;
      bytes += weightOf(update);
      const { operation, user, stamp } = update;
      const args = withoutMark(update.args);
      const listed = { id: numberOf(update), operation, args, user, timeMs: stamp.physicalMs };
      updates.push({ ...listed, ...this.#verdictOn(update) });
    }
    const next = from + updates.length;
    return { updates, next: next < this.count ? next : null };
  }

  /** A stand-in has not heard what the cluster has executed since, so it can prove nothing (rule D14). */
  #verdictOn(update: UpdateBody): Pick<UnsettledUpdate, 'isForced' | 'effect'> {
    if (this.#isForced(update)) return { isForced: true };
    const { archive, ending } = this.#context.state;
    const isProven = ending.standsIn === null && archive.isComplete(update.stamp);
    return { effect: isProven ? 'none' : 'unknown' };
  }

  #isForced({ operation }: UpdateBody): boolean {
    const { operations } = this.#context.service.engine.service;
    return operations.some(({ name, ordering }) => name === operation && ordering === 'forced');
  }

  /** Logs the updates under their old ids, so that a repeated request has no second effect. */
  #resubmit(chosen: readonly UpdateBody[]): HearsayError | null {
    const { state, loop, service } = this.#context;
    const { self, log, forced, compaction } = state;
    const nowMs = loop.nowMs();
    let stamp = nextStamp(stampToExceed(state), trustedTime(state, nowMs));
    const isJoining = !isListed(state) || !compaction.hasResubmitted;
    if (isJoining || forced.log.halted !== '' || stamp.physicalMs < forced.log.floorMs)
      return new HearsayError('UNAVAILABLE', `${self.name} accepts no updates; see hearsay status`);
    for (const update of chosen) {
      const why = service.engine.bodies.objectionTo(update, 'causal', false);
      if (why !== null)
        return new HearsayError('INVALID', `${numberOf(update)} cannot be resubmitted: ${why}`);
    }
    const records = chosen
      .filter(
        (update) =>
          !hasExecuted(state, update) && log.withNumber(update.session, update.n).length === 0,
      )
      .map((update, index) => {
        stamp = nextStamp(stamp, stamp.physicalMs);
        const body = bodyFrom({ ...update, stamp }, update.args, update.writes);
        const seq = state.received.get(self.origin) + index + 1;
        return { origin: self.origin, seq, prev: VectorTimestamp.zero, body };
      });
    loop.handle({ kind: 'resubmit', records, nowMs });
    return null;
  }

  #dropExecuted(): void {
    const left = this.#updates.filter((update) => !hasExecuted(this.#context.state, update));
    if (left.length < this.#updates.length) this.#save(left);
  }

  /** An update leaves the stored list only after its new record is durable. */
  #save(updates: readonly UpdateBody[]): void {
    const { init, loop, onWriteFailure } = this.#context;
    this.#updates = updates;
    this.#saving = this.#saving.then(async () => {
      await this.#writer.drained();
      if (loop.isStopped) throw new Error('the replica has stopped');
      await init.saveUnsettled?.(updates);
    });
    this.#saving.catch((error: unknown) => {
      if (!loop.isStopped) onWriteFailure(error);
    });
  }
}

const inOrder = (updates: readonly UpdateBody[]): UpdateBody[] =>
  [...new Map(updates.map((update) => [keyOf(update), update])).values()].sort((one, other) =>
    compareStamps(one.stamp, other.stamp),
  );
