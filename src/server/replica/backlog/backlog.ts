/**
 * Keeps on disk what absent members and joiners lack (rule A38). Writes segments, reads them for fetches, and removes them once
 * all members have caught up. The core learns only the backlog's extent, and compacts the logs up to there.
 */

import { FatalError, thrownText } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import { FORCED_ORIGIN, orderedIn } from '../../../log/forced-log.js';
import { fullness } from '../../../replica/questions.js';
import type { LinkId } from '../../../replica/interface/events.js';
import type { ReplicaState, SnapshotState } from '../../../replica/state.js';
import type { MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { LastSeen } from '../../../wire/backlog.js';
import type { Fetch } from '../../../wire/messages.js';
import type { ReplicaComponents, ReplicaContext } from '../components.js';
import type { DiskReading } from '../disk/disk-reserve.js';
import { LogHold } from './log-hold.js';
import { MemberProgress, readLastSeen } from './member-progress.js';
import { nextSegment } from './next-segment.js';
import { searchBacklog } from './search.js';
import { BacklogSegments, listedAs, type Segment } from './segments.js';

/** This share of the log's limits may wait for peers in memory. */
const KEPT_SHARE = 0.5;
/** On a full disk the logs stay full, so that they decline updates. Only a returning member's records get beyond this. */
const KEPT_SHARE_ON_FULL_DISK = 2.5;

/** Segments that were read stay in memory until no peer has fetched for this long. */
const CACHED_MS = 30_000;

export interface StoredBacklog {
  readonly segments: BacklogSegments;
  readonly lastSeen: readonly LastSeen[];
}

/** Reads what a start needs of the backlog. Rejects with FatalError. */
export async function recoverBacklog(
  { backlog, journal }: Pick<ReplicaComponents, 'backlog' | 'journal'>,
  snapshot: SnapshotState,
): Promise<StoredBacklog> {
  const segments = await BacklogSegments.open(backlog, snapshot).catch((cause: unknown) => {
    throw unreadableBacklog(cause);
  });
  return { segments, lastSeen: await readLastSeen(journal) };
}

interface BacklogInit {
  readonly disk: () => DiskReading | null;
  readonly requestSnapshot: () => void;
}

export class Backlog {
  readonly #context: ReplicaContext;
  readonly #init: BacklogInit;
  readonly segments: BacklogSegments;
  readonly progress: MemberProgress;
  readonly hold: LogHold;
  #fetches: { readonly link: LinkId; readonly fetch: Fetch }[] = [];
  #isChanging = false;
  #isReading = false;
  #readAtMs = 0;
  /** The last segment that a start from the newest snapshot does not need, and the same for a saved snapshot. */
  #obsoleteOnceSaved = 0;
  #obsolete = 0;
  #hasLoggedDamage = false;

  constructor(context: ReplicaContext, { segments, lastSeen }: StoredBacklog, init: BacklogInit) {
    this.#context = context;
    this.#init = init;
    this.segments = segments;
    this.progress = new MemberProgress(context, segments, lastSeen);
    this.hold = new LogHold(context, () => this.#tellCore());
  }

  get report(): { readonly bytes: number; readonly isDamaged: boolean } {
    const { bytes, all } = this.segments;
    return { bytes, isDamaged: all.some(({ isDamaged }) => isDamaged) };
  }

  /** Starts the next write and the next read, if they are due. */
  flush(): void {
    const { loop, onWriteFailure } = this.#context;
    if (loop.isStopped) return;
    this.hold.releaseIfDue();
    const change = this.#isChanging ? null : this.#nextChange();
    if (change !== null) {
      this.#isChanging = true;
      change.then(() => {
        this.#isChanging = false;
        this.#tellCore();
        this.flush();
      }, onWriteFailure);
    }
    const read = this.#isReading ? null : this.#nextRead();
    if (read === null) return;
    this.#isReading = true;
    void read.then(() => {
      this.#isReading = false;
      this.#readAtMs = loop.nowMs();
      loop.flushSoon();
    });
  }

  eachSecond(): void {
    const { state, loop, sink } = this.#context;
    this.progress.eachSecond();
    if (state.backlog.isDiskFull !== this.#isDiskFull) this.#tellCore();
    if (loop.nowMs() - this.#readAtMs > CACHED_MS) this.segments.emptyCache();
    const { all } = this.segments;
    const middle = all[all.length >> 1]?.number ?? 0;
    // An idle replica would keep its segments until the next regular snapshot.
    if (middle > this.#obsoleteOnceSaved && middle <= this.#lastDelivered())
      this.#init.requestSnapshot();
    const damaged = all.find(({ isDamaged }) => isDamaged);
    if (damaged !== undefined && !this.#hasLoggedDamage) {
      const remedy =
        state.self.branch === undefined
          ? 'another member must supply its updates; see hearsay status'
          : 'if the members lack its updates, this branch rejoins and hands them in from its history';
      sink.say('error', `segment ${damaged.number} of the backlog is damaged: ${remedy}`);
    }
    this.#hasLoggedDamage = damaged !== undefined;
    this.flush();
  }

  /** A replay repeats the searches, so a delivered segment stays until a snapshot has replaced that replay. */
  onSnapshotTaken(): void {
    this.#obsoleteOnceSaved = this.#lastDelivered();
  }

  onSnapshotSaved(): void {
    this.#obsolete = this.#obsoleteOnceSaved;
  }

  /** Returns false if the core can answer the fetch from memory. */
  takeFetch(link: LinkId, fetch: Fetch): boolean {
    const { state, loop } = this.#context;
    const peer = state.peerByLink.get(link);
    if (peer === undefined) return false;
    const isOnDisk = fetch.ranges.some((range) => beginsInBacklog(state, range));
    const lacksDamaged = (each: Segment): boolean =>
      each.isDamaged && !this.#isHeld(each, peer.timestamp);
    // An answer without the lost records would make the peer give up its identity. A pull names all that
    // the peer lacks, so it can continue up to the damage.
    if (!(isOnDisk && fetch.isPull === true) && this.segments.all.some(lacksDamaged)) return true;
    if (!isOnDisk) return false;
    this.#fetches = this.#fetches.filter((old) => old.link !== link || !repeats(fetch, old.fetch));
    if (this.#fetches.length < LIMITS.backlogFetches) this.#fetches.push({ link, fetch });
    loop.flushSoon();
    return true;
  }

  get #isDiskFull(): boolean {
    return this.#init.disk()?.level === 'full';
  }

  get #keptShare(): number {
    const disk = this.#init.disk();
    if (disk?.level !== 'full') return KEPT_SHARE;
    const hasRoom = disk.freeBytes > disk.reserveBytes / 2;
    return hasRoom ? KEPT_SHARE_ON_FULL_DISK : Number.POSITIVE_INFINITY;
  }

  #tellCore(): void {
    const { loop } = this.#context;
    const [{ extent }, isDiskFull] = [this.segments, this.#isDiskFull];
    const { joiners } = this.hold;
    loop.handle({ kind: 'backlog-changed', extent, isDiskFull, joiners, nowMs: loop.nowMs() });
  }

  #nextChange(): Promise<void> | null {
    const { state, sink } = this.#context;
    const oldest = this.segments.all[0];
    const mayWrite = fullness(state) > KEPT_SHARE && state.tuning.keepsBacklog;
    const contents = mayWrite ? nextSegment(state, this.#keptShare) : null;
    if (contents !== null) {
      const lacking = this.hold.joiners.length > 0 ? 'a joiner' : 'members that lack them';
      if (oldest === undefined)
        sink.say('info', `keeps updates on disk for ${lacking}; see hearsay status`);
      return this.segments.append(contents);
    }
    const isObsolete = oldest !== undefined && oldest.number <= this.#obsolete;
    return isObsolete ? this.segments.removeOldest() : null;
  }

  #nextRead(): Promise<void> | null {
    if (this.#context.state.backlog.isSearchDue) return this.#search();
    const next = this.#fetches.shift();
    return next === undefined ? null : this.#readFor(next.link, next.fetch);
  }

  async #search(): Promise<void> {
    const { state, loop } = this.#context;
    const verdicts = await this.#orHalt(searchBacklog(state, this.segments));
    if (verdicts !== null) loop.handle({ kind: 'backlog-searched', verdicts, nowMs: loop.nowMs() });
  }

  async #readFor(link: LinkId, fetch: Fetch): Promise<void> {
    const { loop } = this.#context;
    const found = await this.#orHalt(this.segments.readFor(fetch.ranges));
    if (found !== null)
      loop.handle({ kind: 'backlog-read', link, fetch, nowMs: loop.nowMs(), ...found });
  }

  #orHalt<Result>(reading: Promise<Result>): Promise<Result | null> {
    return reading.catch((cause: unknown) => {
      this.#context.loop.fail(unreadableBacklog(cause));
      return null;
    });
  }

  /** Returns the number up to which all peers hold the segments, or 0. */
  #lastDelivered(): number {
    const { all } = this.segments;
    if (all.length === 0 || this.hold.joiners.length > 0) return 0;
    const reports = this.progress.coveredReports();
    const needed = all.findIndex((each) => !reports.every((held) => this.#isHeld(each, held)));
    return all[(needed < 0 ? all.length : needed) - 1]?.number ?? 0;
  }

  #isHeld({ ranges }: Segment, held: VectorTimestamp): boolean {
    const { membership } = this.#context.state;
    const ordered = orderedIn(held);
    return ranges.every(({ origin, to }) =>
      origin === FORCED_ORIGIN
        ? to <= ordered
        : to <= held.get(origin) ||
          (membership.dropped.has(origin) && !membership.mayLack(origin, ordered)),
    );
  }
}

/** Whether a range begins with a record or entry that has left the memory for the backlog. */
function beginsInBacklog(state: ReplicaState, { origin, from }: MissingRange): boolean {
  const { backlog, log, forced } = state;
  const listed = listedAs(origin);
  if (from <= backlog.after.get(listed) || from > backlog.upTo.get(listed)) return false;
  return listed === FORCED_ORIGIN ? from <= forced.log.base : !log.contains(origin, from);
}

function repeats(fetch: Fetch, earlier: Fetch): boolean {
  const origins = new Set(fetch.ranges.map(({ origin }) => origin));
  return (
    fetch.isPull === earlier.isPull && earlier.ranges.every(({ origin }) => origins.has(origin))
  );
}

export const unreadableBacklog = (cause: unknown): FatalError =>
  new FatalError(
    `the backlog in the data directory cannot be read: ${thrownText(cause)}; repair the disk, then restart`,
    { cause },
  );
