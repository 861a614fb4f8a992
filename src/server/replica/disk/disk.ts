/** Connects a replica's journal writer, snapshot saver and snapshot donor, and the care for its disk space. */

import { HearsayError } from '../../../base/errors.js';
import type { Name } from '../../../base/ids.js';
import { RECENT_WRITES } from '../../../engine/merged/index.js';
import {
  awaitsRoom,
  fullnessBetween,
  isListed,
  isLogNearlyFull,
  isWriteAwaited,
  linksAmongMembers,
} from '../../../replica/questions.js';
import type { LinkId } from '../../../replica/interface/events.js';
import {
  snapshotForBackup,
  snapshotForJoiner,
  type Reflected,
  reflectedBy,
  reflectedBytes,
  snapshotOf,
} from '../../../replica/snapshots.js';
import { EMPTY_SNAPSHOT } from '../../../replica/state.js';
import type { Selection } from '../../shared/selected-rows.js';
import type { ByteSource } from '../../../base/byte-source.js';
import type { GetBackup, GetSnapshot } from '../../../wire/messages/membership.js';
import type { Message } from '../../../wire/messages.js';
import { declined } from '../state/service-state.js';
import type { ReplicaContext } from '../components.js';
import { Backlog, type StoredBacklog } from '../backlog/backlog.js';
import type { History } from '../history/history.js';
import { DiskReserve } from './disk-reserve.js';
import { JournalWriter } from './journal-writer.js';
import type { RecoveredReplica } from './recovery.js';
import { type Donation, SnapshotDonor } from './snapshot-donor.js';
import { SnapshotSaver, type TakenSnapshot } from './snapshot-saver.js';
import { SelectedSnapshot } from './selected-snapshot.js';
import { SnapshotLock } from './snapshot-lock.js';
import { packSnapshot } from './snapshot.js';
import { SpaceReclaimer } from './space-reclaimer.js';
import { WordIndexer } from './word-indexer.js';
import type { DriverPart } from '../parts.js';

/** A failed `apply` causes a snapshot, but no sooner than this after the previous snapshot. */
const FAILURE_SNAPSHOT_MS = 60_000;

/** A logged call of a recorded update causes one sooner: after this time for each MiB of the state, and after twice this time at least. */
const CALL_SNAPSHOT_MS = 1000;

/** A smaller state is copied within milliseconds, so it needs neither the lock nor a hold on the log. */
const SMALL_STATE_BYTES = 1024 * 1024;

/** After its last request, a joiner has this long to load the snapshot: a fixed time plus that of a slow disk. */
const LOADING_MS = 30_000;
const LOADED_BYTES_A_MS = 2000;

const KINDS = ['snapshot-turn', 'hold-log', 'get-snapshot', 'get-backup'] as const;

export class ReplicaDisk implements DriverPart {
  readonly kinds = KINDS;
  readonly #context: ReplicaContext;
  readonly lock: SnapshotLock;
  readonly #joiners = new Map<LinkId, Name>();
  /** Requests for a new snapshot that wait for the lock. */
  readonly #queued = new Map<LinkId, GetSnapshot | GetBackup>();
  readonly writer: JournalWriter;
  readonly donor: SnapshotDonor;
  readonly reserve: DiskReserve;
  readonly backlog: Backlog;
  readonly #snapshots: SnapshotSaver;
  readonly #reclaimer: SpaceReclaimer;
  readonly #indexer: WordIndexer;
  readonly #history: History | null;
  #isSnapshotRequested = false;
  #lastTaken: Reflected;
  #saved = { failures: 0, calls: 0, atMs: Number.NEGATIVE_INFINITY };

  constructor(
    context: ReplicaContext,
    recovered: RecoveredReplica,
    stored: StoredBacklog,
    isHashing: () => boolean,
    history: History | null = null,
    maySave: () => boolean = () => true,
  ) {
    const {
      journal,
      scheduler,
      meter,
      state,
      service,
      loop,
      links,
      onWriteFailure: onFailure,
    } = context;
    const { place, end, lastGroup, marks } = recovered;
    this.#context = context;
    this.#history = history;
    this.lock = new SnapshotLock({
      ...{ name: state.self.name, scheduler, links },
      peers: () => linksAmongMembers(state),
      onAcquired: () => loop.flushSoon(),
    });
    this.backlog = new Backlog(context, stored, {
      disk: () => this.reserve.reading,
      requestSnapshot: () => void this.requestSnapshot(),
    });
    this.#lastTaken = { length: state.compaction.savedLength, forced: state.forced.savedUpTo };
    this.writer = new JournalWriter({
      journal,
      scheduler,
      place: end,
      lastGroup,
      marks,
      onFailure,
      meter,
      isAwaited: () => isWriteAwaited(state, scheduler.monotonicMs()),
      onDurable: (length, transitions) => {
        loop.handle({ kind: 'durable', length, transitions, nowMs: loop.nowMs() });
        this.donor.serve();
        if (this.#isSnapshotRequested) loop.flushSoon();
      },
    });
    const { writer } = this;
    this.#snapshots = new SnapshotSaver({
      journal,
      marks,
      place,
      onFailure,
      onSaved: (reflected) => {
        this.lock.release();
        this.backlog.onSnapshotSaved();
        loop.handle({ kind: 'snapshot-saved', ...reflected, nowMs: loop.nowMs() });
      },
      mayTake: () => maySave() && this.#mayCopy(),
      take: () => {
        this.#saved = {
          failures: service.failures,
          calls: service.unrecordedCalls,
          atMs: scheduler.monotonicMs(),
        };
        this.#isSnapshotRequested = false;
        this.#lastTaken = reflectedBy(state);
        this.backlog.onSnapshotTaken();
        history?.cut();
        const historySaved = history === null ? undefined : () => history.closed.saved();
        return { ...takeOwn(context, writer), historySaved };
      },
      isFull: () =>
        service.isFull ||
        this.#holdsUpFetches(context) ||
        this.#hasUnsavedOutcome(context) ||
        (this.#isSnapshotRequested && !writer.isGroupDue),
      bytesApartMost: () => this.reserve.snapshotAfterBytes,
      every: context.init.snapshotEvery,
      logLimit: state.tuning.logLimit,
      logBytesLimit: state.tuning.logBytesLimit,
      reflectedBytes: () => reflectedBytes(state),
      durable: () => ({ items: writer.durable, group: writer.lastGroup }),
    });
    this.donor = new SnapshotDonor({
      scheduler,
      origin: state.self.origin,
      take: (request) =>
        'rows' in request && request.rows
          ? takeRows(context, this, request.rows)
          : takeForOthers(context, this, request.kind === 'get-backup'),
      onFailure: (error) => loop.fail(error),
      durable: () => writer.durable,
      links,
    });
    this.reserve = new DiskReserve({
      ...context,
      name: state.self.name,
      measure: context.measureDisk ?? (() => null),
      onFullChange: (isFull) => {
        history?.setDiskFull(isFull);
        if (isFull) this.#reclaimer.renewSnapshots();
      },
    });
    const inSteps = {
      service,
      scheduler,
      isDiskLow: (): boolean => (this.reserve.reading?.level ?? 'ok') !== 'ok',
      onStep: (): void => loop.flushSoon(),
      onFailure: (error: unknown): void => loop.fail(error),
    };
    this.#reclaimer = new SpaceReclaimer({
      isHashing,
      requestSnapshot: () => this.requestSnapshot(),
      ...inSteps,
    });
    this.#indexer = new WordIndexer(inSteps);
  }

  requestSnapshot(): boolean {
    if (this.#isSnapshotRequested || this.#snapshots.isBusy) return false;
    this.#isSnapshotRequested = true;
    this.writer.writeGroup();
    return true;
  }

  /** Second records and retries fill the logs too, but the regular interval counts only executed updates. */
  #holdsUpFetches({ state }: ReplicaContext): boolean {
    return awaitsRoom(state) && fullnessBetween(state, this.#lastTaken, reflectedBy(state)) >= 1;
  }

  /** After a crash, a changed service would replay a failed update or a call with another outcome (rules A19, N5). */
  #hasUnsavedOutcome({ service, scheduler }: ReplicaContext): boolean {
    const { failures, calls, atMs } = this.#saved;
    const hasCalls = service.unrecordedCalls > calls;
    if (!hasCalls && service.failures <= failures) return false;
    const pauseMs = hasCalls
      ? CALL_SNAPSHOT_MS * Math.max(2, service.fileBytes / 2 ** 20)
      : Infinity;
    return scheduler.monotonicMs() - atMs >= Math.min(pauseMs, FAILURE_SNAPSHOT_MS);
  }

  /** Whether the state may be captured now. Only a state in memory is written whole, which loads its replica. */
  #mayCopy(): boolean {
    const { service, state } = this.#context;
    if (!service.settle()) return false;
    if (!service.isInMemory || service.usedBytes < SMALL_STATE_BYTES) return true;
    return this.lock.acquire() || isLogNearlyFull(state);
  }

  onJoiner(link: LinkId, name: Name): void {
    this.#joiners.set(link, name);
  }

  onMessage(link: LinkId, message: Extract<Message, { kind: (typeof KINDS)[number] }>): void {
    const { state, service, links } = this.#context;
    if (message.kind === 'snapshot-turn') return this.lock.onMessage(link, message);
    if (message.kind === 'hold-log') return this.backlog.hold.extend(message.name, message.forMs);
    if (isListed(state) && service.settle()) return this.#onRequest(link, message);
    const why = isListed(state) ? 'has updates left to execute' : 'is not a member yet';
    const error = new HearsayError('UNAVAILABLE', `${state.self.name} ${why}`);
    if (message.kind === 'get-snapshot') links.reject(link, error);
    else links.send(link, declined(message.requestId, error));
  }

  #onRequest(link: LinkId, message: GetSnapshot | GetBackup): void {
    const { service, state, links, init } = this.#context;
    const name = this.#joiners.get(link);
    if (name !== undefined && service.usedBytes >= (init.holdsLogFromBytes ?? SMALL_STATE_BYTES)) {
      const forMs = LOADING_MS + Math.round(service.usedBytes / LOADED_BYTES_A_MS);
      this.backlog.hold.extend(name, forMs);
      for (const peer of linksAmongMembers(state))
        links.send(peer, { kind: 'hold-log', name, forMs });
    }
    if (message.resume !== null || this.#mayCopy()) this.donor.onRequest(link, message);
    else if (message.kind === 'get-snapshot' || !this.#queued.has(link))
      this.#queued.set(link, message);
    else this.donor.declineSecondBackup(link, message.requestId);
  }

  onLinkDown(link: LinkId): void {
    this.#joiners.delete(link);
    this.#queued.delete(link);
    this.donor.forget(link);
    this.lock.onLinkDown(link);
  }

  eachSecond(): void {
    this.lock.askAwaited();
    this.donor.serve();
    try {
      this.reserve.eachSecond();
      this.#history?.free(this.reserve.shortfallBytes);
      this.backlog.eachSecond();
      this.#reclaimer.eachSecond();
      this.#indexer.eachSecond();
    } catch (error) {
      this.#context.loop.fail(error);
    }
  }

  /** `executed` counts the updates executed since the start. */
  flush(executed: number): void {
    this.writer.flush();
    this.backlog.flush();
    this.#snapshots.saveWhenDue(executed, this.writer.appended);
    if (this.#queued.size > 0) {
      if (!this.#mayCopy()) return;
      for (const [link, message] of this.#queued) this.donor.onRequest(link, message);
      this.#queued.clear();
    }
    if (!this.#snapshots.isBusy) this.lock.release();
  }

  stop(): void {
    this.lock.release();
    this.#reclaimer.stop();
    this.#indexer.stop();
    this.donor.stop();
    this.writer.stop();
  }

  /** Saves a last snapshot; all that was written must be durable. */
  async finish(executed: number): Promise<void> {
    await this.#snapshots.finish(executed);
    await this.backlog.progress.save().catch(this.#context.onWriteFailure);
  }
}

/** The state as it is now, for a later start of this replica. */
function takeOwn({ state, service }: ReplicaContext, writer: JournalWriter): TakenSnapshot {
  const { transitions, appended: items } = writer;
  const kept = snapshotOf(state);
  const { image, save, close } = service.freeze();
  return {
    bytes: { ...packSnapshot(kept, image, transitions), close },
    ...(save === undefined ? {} : { save }),
    items,
    place: { records: kept.log.base, transitions },
    reflected: reflectedBy(state),
  };
}

/** The state as it is now, for a joining replica or a backup. */
function takeForOthers(
  { state, service }: ReplicaContext,
  { writer, backlog }: ReplicaDisk,
  isBackup: boolean,
): Donation {
  const view = service.view();
  const bytes = packSnapshot(isBackup ? snapshotForBackup(state) : snapshotForJoiner(state), view);
  const isKept = backlog.hold.watch(reflectedBy(state));
  const isOutdated = (): boolean => !isKept();
  return { bytes, isOutdated, items: writer.appended, close: () => view.close() };
}

/** The tables as they are now, for an export. Of the rest it has only what makes its cursor, so a reader gets no results or removed values. */
function takeRows(
  { state, service, scheduler, openScratch }: ReplicaContext,
  { writer, donor }: ReplicaDisk,
  selection: Selection,
): Donation {
  const { valueTimestamp, membership } = snapshotForBackup(state);
  const view = service.view([RECENT_WRITES]);
  const selected =
    selection.column === '' || openScratch === undefined
      ? null
      : new SelectedSnapshot(service.frozen(), selection, openScratch(), scheduler, () =>
          donor.serve(),
        );
  let bytes: ByteSource | undefined;
  return {
    get bytes() {
      return (bytes ??= packSnapshot(
        { ...EMPTY_SNAPSHOT, valueTimestamp, membership },
        selected?.rows ?? view,
      ));
    },
    isReady: () => selected?.isReady !== false,
    isOutdated: () => false,
    items: writer.appended,
    close() {
      selected?.close();
      view.close();
    },
  };
}
