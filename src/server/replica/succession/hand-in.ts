/** Logs a predecessor's updates at its running successor, each once, and only while that is safe (rule L2). */

import { isReservedOrigin, type MemberId, memberOf, type Origin } from '../../../base/ids.js';
import { keyOf, type LogRecord, type UpdateBody, updatesIn } from '../../../log/record.js';
import { isRefilling } from '../../../log/refill.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import { pause } from '../../../platform/runtime/retry.js';
import { awaitsRoom } from '../../../replica/gossip/compaction.js';
import { isListed } from '../../../replica/gossip/label.js';
import { isInCluster, resubmissionWaitsFor } from '../../../replica/gossip/resubmit.js';
import type { ReplicaContext } from '../components.js';
import type { JournalWriter } from '../disk/journal-writer.js';
import { LostForced } from './lost-forced.js';
import { isContested, isDoubted, type MisfitNote } from './misfit-note.js';

/** One turn of the event loop logs this many updates at most, so that the predecessor's clients get their turns. */
const UPDATES_A_TURN = 500;
/** A branch logs this many records ahead of the members at most. Meanwhile, another branch may supply the next ones. */
const AHEAD = 5000;
/** A branch that lacks more records than this first catches up, because they may be the ones that it would send. */
const BEHIND = 1000;
const POLL_MS = 50;

/** The identity whose records are handed in. */
export interface Testator {
  readonly memberId: MemberId;
  readonly clusterId: string;
  readonly note: MisfitNote;
}

/** The successor has stopped, or is no longer listed. The next successor starts again. */
export class Interrupted extends Error {}

type Pass = 'history' | 'unshared' | 'last';

export class HandIn {
  readonly lostForced: LostForced;
  logged = 0;
  #obstacle: string | null = null;
  readonly #tooOld = new Map<string, UpdateBody>();
  readonly #tooOldToList = new Set<string>();
  /** Whether the cluster provably lacked an update whose id an original may have used. */
  readonly #contested = new Map<string, boolean>();
  readonly #context: ReplicaContext;
  readonly #writer: JournalWriter;
  readonly #from: Testator;
  readonly #rememberedAt: (link: LinkId) => number | undefined;

  constructor(
    context: ReplicaContext,
    writer: JournalWriter,
    from: Testator,
    rememberedAt: (link: LinkId) => number | undefined,
  ) {
    this.#context = context;
    this.#writer = writer;
    this.#from = from;
    this.#rememberedAt = rememberedAt;
    this.lostForced = new LostForced(context.state, from);
  }

  get isRefill(): boolean {
    return this.#from.clusterId !== this.#context.init.cluster.clusterId;
  }

  get waitsFor(): string {
    return this.#obstacle ?? `the members to take its updates (${this.logged} so far)`;
  }

  /** The final counts of the origins that the cluster has dropped, or that its backup has. */
  get dropped(): ReadonlyMap<Origin, number> {
    return this.#context.state.membership.dropped;
  }

  /** Whether the cluster may lack a record of another site. */
  mayLack = ({ origin, seq }: LogRecord): boolean =>
    this.isRefill || seq > (this.dropped.get(origin) ?? this.#context.state.received.get(origin));

  /** How many records of an ended origin the cluster has. */
  finalOf = (origin: Origin): number => this.#context.state.membership.finalOf(origin) ?? 0;

  /**
   * Resolves once the updates that the cluster lacks are durable here. No identity serves during the `last` pass, so
   * that pass does not wait for the link. Rejects with Interrupted.
   */
  async offer(records: readonly LogRecord[], pass: Pass): Promise<void> {
    const { loop, scheduler, state } = this.#context;
    if (pass !== 'last') await this.#untilDependenciesOf(records);
    const updates = records.flatMap((record) =>
      updatesIn(record.body).map((body) => ({ ...record, body })),
    );
    for (let at = 0; at < updates.length; at += UPDATES_A_TURN) {
      const lacking = updates
        .slice(at, at + UPDATES_A_TURN)
        .filter((each) => this.#isLacking(each));
      if (lacking.length === 0) continue;
      await this.#until(() => !awaitsRoom(state) && (pass === 'last' || this.#isInStep));
      const due = lacking.filter((each) => this.#isLacking(each) && this.#mayLog(each, pass));
      const event = { kind: 'resubmit', records: due, hasMore: true, isRemembered: true } as const;
      loop.handle({ ...event, wallMs: scheduler.wallMs(), nowMs: loop.nowMs() });
      this.logged += due.length;
      await this.#writer.drained();
    }
    await this.#until(() => true);
    await new Promise<void>((resolve) => scheduler.soon(resolve));
  }

  /** Resolves once a member holds all that was logged so far. */
  async shared(): Promise<void> {
    if (this.#context.state.self.branch !== undefined) await this.#until(() => this.#unsent === 0);
  }

  /** The updates for an operator, without those that another branch has supplied in the meantime. */
  get unsettled(): UpdateBody[] {
    const { executed } = this.#context.state;
    return [...this.#tooOld.values()].filter(({ session, n }) => !executed.has(session, n));
  }

  /** Counts own updates that the cluster may lack, and that might take effect twice if they were logged. */
  get unprovable(): number {
    const forgotten = [...this.#tooOldToList].filter((key) => !this.#tooOld.has(key));
    return forgotten.length + [...this.#contested.values()].filter((lacked) => !lacked).length;
  }

  #isLacking({ origin, seq, body }: LogRecord & { readonly body: UpdateBody }): boolean {
    if (isReservedOrigin(origin)) {
      if (this.isRefill) this.lostForced.check(seq, body);
      return false;
    }
    const { state } = this.#context;
    const isLacking = !isInCluster(state, origin, seq, body);
    // A client that was copied with the branch repeats the original's ids, so a known id proves nothing here.
    const isSuspect =
      state.executed.hasOtherBody(body) ||
      isContested(this.#from.note, origin, seq, this.finalOf(origin));
    if (isSuspect)
      this.#contested.set(keyOf(body), isLacking || this.#contested.get(keyOf(body)) === true);
    return isLacking;
  }

  #mayLog({ origin, seq, body }: LogRecord & { readonly body: UpdateBody }, pass: Pass): boolean {
    if (this.#isRemembered(origin, seq, body.stamp.physicalMs)) return true;
    // Other branches may have handed in their copies long ago, so an operator must not be invited to repeat those.
    if (this.isRefill && memberOf(origin) !== this.#from.memberId) return false;
    if (this.isRefill && pass === 'history') this.#tooOldToList.add(keyOf(body));
    else this.#tooOld.set(keyOf(body), body);
    return false;
  }

  /** Whether every replica still has the sessions and tombstones that this update can meet. */
  #isRemembered(origin: Origin, seq: number, stampMs: number): boolean {
    const { forced, membership } = this.#context.state;
    if (stampMs >= forced.log.floorMs) return true;
    const creator = memberOf(origin);
    const isAwaited = this.isRefill
      ? isRefilling(membership) && creator !== null && !membership.isRetired(creator)
      : membership.awaits(origin, seq);
    if (!isAwaited) return false;
    return !isDoubted(this.#from.note, origin) || stampMs >= this.#rememberedFromMs;
  }

  get #rememberedFromMs(): number {
    const { membership, peers } = this.#context.state;
    const reports = membership.configuration.members.map(({ name, id }) => {
      const peer = peers.get(name);
      const link = peer?.memberId === id ? peer.link : null;
      return (link === null ? undefined : this.#rememberedAt(link)) ?? Number.POSITIVE_INFINITY;
    });
    return Math.max(...reports);
  }

  get #unsent(): number {
    const { self, received, peerByLink } = this.#context.state;
    const held = [...peerByLink.values()].map(({ timestamp }) => timestamp.get(self.origin));
    return received.get(self.origin) - Math.max(0, ...held);
  }

  get #isInStep(): boolean {
    const { self, received, peerByLink } = this.#context.state;
    if (self.branch === undefined) return true;
    const isNear = [...peerByLink.values()].every(({ timestamp }) => {
      const missing = timestamp.missingFrom(received);
      return missing.reduce((sum, { from, to }) => sum + to - from + 1, 0) <= BEHIND;
    });
    return peerByLink.size > 0 && isNear && this.#unsent < AHEAD;
  }

  #untilDependenciesOf(records: readonly LogRecord[]): Promise<void> {
    return this.#until(() => {
      this.#obstacle = resubmissionWaitsFor(this.#context.state, records);
      return this.#obstacle === null;
    });
  }

  async #until(isReady: () => boolean): Promise<void> {
    const { loop, state, scheduler } = this.#context;
    for (;;) {
      if (loop.isStopped || !isListed(state)) throw new Interrupted();
      if (state.forced.log.halted === '' && isReady()) return;
      await pause(scheduler, POLL_MS);
    }
  }
}
