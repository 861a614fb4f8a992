/** Connects a replica's history to its driver, its front ends and its peers (rule A30). */

import { HearsayError } from '../../../base/errors.js';
import type { Origin } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import { causalPart } from '../../../timestamp/vector-timestamp.js';
import { isBranch, isListed } from '../../../replica/questions.js';
import { positionOfSnapshot } from '../../../wire/history/cursor.js';
import { encodeBatch } from '../../../wire/history/batch.js';
import { Positions } from '../../../wire/history/position.js';
import type { Segment } from '../../../wire/history/segment.js';
import type { ReplicaState, SnapshotState } from '../../../replica/state.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import { type GetChanges, type GetSegment, splitReply } from '../../../wire/messages/history.js';
import type { MessageOf } from '../../../wire/messages.js';
import type { ReplicaComponents, ReplicaContext, ReplicaInit } from '../components.js';
import type { DriverPart } from '../parts.js';
import { declined } from '../state/service-state.js';
import { HistoryCopier, segmentFor } from './copier.js';
import { History, type HistoryInit } from './history.js';
import { readBatch, START_AGAIN } from './batches.js';
import { recoverSegments } from './segments.js';
import { type HistoryEntry, RECORDED_FIELDS, withoutFields } from '../../../wire/history/entry.js';

const KINDS = ['get-changes', 'get-segment', 'segment'] as const;

export type RecoveredHistory = Omit<HistoryInit, 'onShortened'> | null;

/** A branch with a disk always keeps a history, because a restored office may need it (rule L6). */
export const historyMsOf = ({ keepHistoryMs, branch, tuning }: ReplicaInit): number | undefined =>
  keepHistoryMs ?? (branch === true && tuning.keepsBacklog ? LIMITS.branchHistoryMs : undefined);

/** Opens the stored history. If the replica keeps none, removes what an earlier start has kept. */
export async function recoverHistory(
  { history: store }: ReplicaComponents,
  init: ReplicaInit,
  { membership }: ReplicaState,
  state: SnapshotState,
): Promise<RecoveredHistory> {
  if (store === undefined) return null;
  const keepMs = historyMsOf(init);
  const snapshot = positionOfSnapshot(state);
  const positions = new Positions(membership.dropped);
  const recovered = await recoverSegments(store, positions, keepMs === undefined ? null : snapshot);
  return keepMs === undefined ? null : { keepMs, store, snapshot, recovered };
}

export class ChangeFeed implements DriverPart {
  readonly kinds = KINDS;
  readonly history: History | null;
  /** The history, if `--keep-history` offers it to clients and peers. */
  readonly #offered: History | null;
  readonly #copier: HistoryCopier | null;
  readonly #context: ReplicaContext;

  constructor(context: ReplicaContext, recovered: RecoveredHistory) {
    this.#context = context;
    const onShortened = (): void => this.#copier?.restart();
    this.history = recovered && new History(context, { ...recovered, onShortened });
    this.#offered = context.init.keepHistoryMs === undefined ? null : this.history;
    this.#copier = this.#offered && new HistoryCopier(context, this.#offered);
  }

  /** The field `history` of this replica's status. */
  get report(): { sinceMs: number; bytes: number; isCopying: boolean } | null {
    if (this.#offered === null) return null;
    const { oldest, closed } = this.#offered;
    return {
      sinceMs: oldest.openedMs,
      bytes: closed.bytes,
      isCopying: this.#copier?.isCopying === true,
    };
  }

  /** A new replica is not ready before it has the history. Its peers may be replaced next. */
  get waitsFor(): string | null {
    return this.#copier?.isCopying === true ? 'the older history of its peers' : null;
  }

  /** Yields the segments that are readable, oldest first. */
  async *intactSegments(): AsyncGenerator<Segment> {
    for (const segment of this.history?.segments ?? []) {
      const entries = await segment.load().catch((error: unknown) => {
        if (error instanceof HearsayError) return null;
        throw error;
      });
      if (entries !== null) yield { head: segment.head, entries };
    }
  }

  /** Returns the time at which the history begins, unless these counts cover all that precedes the history. */
  gapAfter(counts: ReadonlyMap<Origin, number>): number | null {
    if (this.history === null) return null;
    const { before, openedMs } = this.history.oldest;
    const dropped = [...this.#context.state.membership.dropped].slice(0, before.dropped);
    const isCovered = [...dropped, ...causalPart(before.counts)].every(
      ([origin, count]) => count <= (counts.get(origin) ?? 0),
    );
    return isCovered ? null : openedMs;
  }

  onPeerUp(): void {
    const { scheduler, loop } = this.#context;
    // The handshake must end first.
    if (this.#copier !== null) scheduler.soon(() => loop.isStopped || this.#copier?.advance());
  }

  onMessage(link: LinkId, message: MessageOf<(typeof KINDS)[number]>): void {
    if (message.kind === 'segment') this.#copier?.onPiece(link, message);
    else if (message.kind === 'get-segment') void this.#sendSegment(link, message);
    else void this.#sendBatch(link, message);
  }

  eachSecond(): void {
    this.history?.expire();
    this.#copier?.advance();
  }

  async #sendBatch(link: LinkId, request: GetChanges): Promise<void> {
    const { links, loop } = this.#context;
    const { requestId } = request;
    loop.handle({ kind: 'reader', nowMs: loop.nowMs() });
    try {
      const batch = await this.#batchFor(link, request);
      const isIdle = batch.entries.length === 0 && !batch.isEnd;
      // An archiver never follows.
      const isFollower = request.until === null;
      const entries = isFollower ? batch.entries.map(forFollower) : batch.entries;
      for (const piece of splitReply(encodeBatch({ ...batch, entries })))
        links.send(link, { kind: 'changes', requestId, ...piece, isIdle });
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      links.send(link, declined(requestId, error));
    }
  }

  async #batchFor(link: LinkId, request: GetChanges) {
    const history = this.#offered;
    const { init, state, links } = this.#context;
    const { name } = init;
    if (history === null) throw new HearsayError('REFUSED', `${name} keeps no history`);
    if (!isListed(state)) throw new HearsayError('UNAVAILABLE', `${name} is not a member`);
    if (links.isCongested(link))
      throw new HearsayError('OVERLOADED', `${name} has too many answers waiting to be sent`);
    const isCopying = this.#copier?.isCopying === true;
    const batch =
      isCopying && request.after === null ? null : await readBatch(this.#context, history, request);
    if (batch !== null) return batch;
    if (isCopying) throw new HearsayError('UNAVAILABLE', `${name} is still copying older history`);
    // The front end of a branch asks no other replica, so it would report this replica's EXPIRED as final.
    if (isBranch(state) && this.#copier?.hasAskedAllMembers === false)
      throw new HearsayError('UNAVAILABLE', `${name} needs its link to copy older history`);
    const keptMs = Math.max(0, this.#context.scheduler.wallMs() - history.oldest.openedMs);
    throw new HearsayError(
      'EXPIRED',
      `this cursor is too old: ${name} has the history of the last ${Math.round(keptMs / 1000)} s; ${START_AGAIN}`,
    );
  }

  async #sendSegment(link: LinkId, request: GetSegment): Promise<void> {
    const found =
      this.#offered === null
        ? 'none'
        : await segmentFor(this.#context, this.#offered, request).catch((error: unknown) => {
            if (!(error instanceof HearsayError)) throw error;
            return error.retriable ? ('later' as const) : ('none' as const);
          });
    const [outcome, content] =
      typeof found === 'string' ? [found, new Uint8Array()] : ['found' as const, found];
    for (const piece of splitReply(content))
      this.#context.links.send(link, {
        kind: 'segment',
        requestId: request.requestId,
        ...piece,
        outcome,
      });
  }
}

/** A follower needs no writes. */
const forFollower = (entry: HistoryEntry): HistoryEntry => ({
  ...entry,
  record: withoutFields(entry.record, RECORDED_FIELDS),
});
