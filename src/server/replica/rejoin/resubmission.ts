/**
 * Logs the updates that a running identity inherits, each once, and only while that is safe (rules D7, L2). Every
 * inherited update passes `offer`, whether it comes from a predecessor's files or from the stored list.
 */

import { isReservedOrigin, type MemberId, memberOf, type Origin } from '../../../base/ids.js';
import { span } from '../../../base/text/phrases.js';
import { keyOf, type LogRecord, type UpdateBody, updatesIn } from '../../../log/record.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import { pause } from '../../../platform/runtime/retry.js';
import {
  awaitsRoom,
  hasExecuted,
  hasOtherBody,
  type InheritedUpdate,
  isInCluster,
  isInStep,
  isListed,
  mayKeepStamp,
  resubmissionWaitsFor,
  unsentRecords,
} from '../../../replica/questions.js';
import type { ReplicaContext } from '../components.js';
import type { JournalWriter } from '../disk/journal-writer.js';
import { type Losses, type LossNote, warnOfRepeats, withLosses } from './loss-note.js';
import { LostForced } from './lost-forced.js';
import { isContested, isDoubted, type RejoinNote } from './rejoin-note.js';
import type { Parts } from './stored-updates.js';

/** One turn of the event loop logs this many updates at most, so that clients get their turns. */
const UPDATES_A_TURN = 500;
const POLL_MS = 50;

/** The identity whose records a successor reads. */
export interface FormerIdentity {
  readonly memberId: MemberId;
  readonly clusterId: string;
  readonly note: RejoinNote;
}

export interface ResubmissionInit {
  readonly context: ReplicaContext;
  readonly writer: JournalWriter;
  readonly losses: Losses;
  /** The time from which the member at this link has forgotten nothing, by its hello. */
  readonly rememberedAt: (link: LinkId) => number | undefined;
}

/** What only the source of the records knows about their end. */
interface Conclusion {
  readonly earlierNote: LossNote | null;
  readonly unreadable: number;
  readonly historyFromMs: number | null;
  /** Durably adds updates to the list of the directory that will serve. */
  readonly keepUnsettled: (updates: readonly UpdateBody[]) => Promise<void>;
}

/** The identity has stopped, or is not listed. The next identity or start repeats the resubmission. */
export class Interrupted extends Error {}

export class Resubmission {
  /** Null unless the records refill a restored cluster (rule L6). */
  readonly lostForced: LostForced | null;
  #logged = 0;
  #obstacle: string | null = null;
  readonly #tooOld = new Map<string, UpdateBody>();
  /** For each update whose id an original may have used, whether the cluster provably lacked it. */
  readonly #contested = new Map<string, boolean>();
  readonly #init: ResubmissionInit;
  readonly #context: ReplicaContext;
  /** Null for the stored list, which names no identity. */
  readonly #from: FormerIdentity | null;

  constructor(init: ResubmissionInit, from: FormerIdentity | null) {
    const { context } = init;
    this.#init = init;
    this.#context = context;
    this.#from = from;
    const isRefill = from !== null && from.clusterId !== context.init.cluster.clusterId;
    this.lostForced = isRefill
      ? new LostForced(context.state, from, context.service.engine.service.recording.homes)
      : null;
  }

  get isRefill(): boolean {
    return this.lostForced !== null;
  }

  get waitsFor(): string {
    return this.#obstacle ?? `the members to receive its updates (${this.#logged} so far)`;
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
   * Resolves once the updates that the cluster lacks are durable here. Rejects with Interrupted. With `isSwitching`, no
   * identity serves meanwhile, so nothing waits for the link.
   */
  async offer(parts: Parts, { isSwitching = false } = {}): Promise<void> {
    const { loop, scheduler, state, init } = this.#context;
    // Only a successor can afford to wait for its link, because its predecessor serves.
    const isPaced = init.hasStandIn === true && !isSwitching;
    for await (const records of parts) {
      if (!isSwitching) await this.#untilDependenciesOf(records);
      const updates = records.flatMap((record) => this.#causalUpdatesIn(record));
      for (let at = 0; at < updates.length; at += UPDATES_A_TURN) {
        const turn = updates.slice(at, at + UPDATES_A_TURN);
        const lacking = turn.filter((each) => this.#isLacking(each));
        if (lacking.length === 0) continue;
        await this.#until(() => !awaitsRoom(state) && (!isPaced || isInStep(state)));
        const due = lacking.filter((each) => this.#isLacking(each) && this.#mayLog(each));
        loop.handle({ kind: 'resubmit', records: due, hasMore: true, nowMs: loop.nowMs() });
        this.#logged += due.length;
        await this.#init.writer.drained();
      }
      await this.#until(() => true);
      await new Promise<void>((resolve) => scheduler.soon(resolve));
    }
  }

  /** Resolves once a member holds all that a branch has logged so far. */
  async shared(): Promise<void> {
    const { state } = this.#context;
    if (state.self.branch !== undefined) await this.#until(() => unsentRecords(state) === 0);
  }

  /** Stores what awaits an operator, and logs the outcome. */
  async conclude(conclusion: Conclusion): Promise<void> {
    const { earlierNote, unreadable, historyFromMs, keepUnsettled } = conclusion;
    const { state, scheduler, sink } = this.#context;
    // Another branch may have supplied some of these updates in the meantime.
    const tooOld = [...this.#tooOld.values()].filter((update) => !hasExecuted(state, update));
    const { updates: forced = [], unchecked = 0 } = this.lostForced ?? {};
    if (tooOld.length + forced.length > 0) await keepUnsettled([...tooOld, ...forced]);
    const lost = unreadable + [...this.#contested.values()].filter((lacked) => !lacked).length;
    const atMs = Math.floor(scheduler.wallMs());
    const doubt = this.#whyDecisionsMayRepeat(lost + tooOld.length);
    const repeats = doubt === null ? null : warnOfRepeats(this.#context, doubt);
    await this.#init.losses.store(
      withLosses(earlierNote, { atMs, lost, historyFromMs, ...repeats }),
    );
    // A successor's own stored list only repeats what it has already reported.
    if (this.#from !== null || this.#logged > 0)
      sink.say('info', `${this.#logged} updates of the previous identity have been taken over`);
    const report = (count: number, level: 'warn' | 'error', line: string): void =>
      void (count > 0 && sink.say(level, line));
    report(
      tooOld.length,
      'error',
      `${tooOld.length} updates are too old to be executed: "hearsay unsettled" lists and resubmits them`,
    );
    report(
      forced.length,
      'error',
      `${forced.length} forced updates are not in the backup, and cannot run again: "hearsay unsettled" lists them`,
    );
    report(
      unchecked,
      'warn',
      `${unchecked} older forced updates cannot be compared with the backup, which may lack them if the office has run on an older copy of its disk; the archived directory has their records`,
    );
    report(
      lost,
      'error',
      `an estimated ${lost} updates are lost, because their records are unreadable, or a copy of their client has used their ids; the archived directory has the files`,
    );
    if (historyFromMs !== null)
      sink.say(
        'warn',
        `the history of this branch begins ${span(atMs - historyFromMs)} ago, after the backup: only another branch can supply the updates in between`,
      );
  }

  #whyDecisionsMayRepeat(missing: number): string | null {
    const from = this.#from;
    if (missing > 0) return 'some of its updates are missing';
    if (from?.note.reason === 'rolled-back') return 'it ran on an older copy of its disk';
    const isAwaited = from !== null && this.#context.state.membership.isAbsent(from.memberId);
    return this.#logged > 0 && !isAwaited && !this.isRefill
      ? 'it went on after the office had given it up'
      : null;
  }

  #causalUpdatesIn(record: LogRecord): (LogRecord & InheritedUpdate)[] {
    return updatesIn(record.body).flatMap((body) => {
      const update = isReservedOrigin(record.origin)
        ? this.lostForced?.take(record.seq, body)
        : { body };
      return update == null ? [] : { ...record, ...update };
    });
  }

  #isLacking(update: InheritedUpdate): boolean {
    const { origin, seq, body } = update;
    const { state } = this.#context;
    const isLacking = !isInCluster(state, update);
    // A client that was copied with the replica repeats the original's ids, so a known id proves nothing here.
    const isSuspect =
      hasOtherBody(state, body) ||
      (this.#from !== null && isContested(this.#from.note, origin, seq, this.finalOf(origin)));
    if (isSuspect)
      this.#contested.set(keyOf(body), isLacking || this.#contested.get(keyOf(body)) === true);
    return isLacking;
  }

  #mayLog(update: InheritedUpdate): boolean {
    const { origin, body } = update;
    const [from, { isRefill }] = [this.#from, this];
    const isAwaitedDecision = this.lostForced?.mayLog(update) ?? null;
    if (isAwaitedDecision !== null) return isAwaitedDecision;
    const safeFromMs = from !== null && isDoubted(from.note, origin) ? this.#rememberedFromMs : 0;
    if (mayKeepStamp(this.#context.state, update, { isRefill, safeFromMs })) return true;
    // Each branch lists only its own updates of a refill, because its history has days of all sites' updates.
    if (!isRefill || memberOf(origin) === from?.memberId) this.#tooOld.set(keyOf(body), body);
    return false;
  }

  get #rememberedFromMs(): number {
    const { membership, peers } = this.#context.state;
    const reports = membership.configuration.members.map(({ name, id }) => {
      const peer = peers.get(name);
      const link = peer?.memberId === id ? peer.link : null;
      return (link === null ? undefined : this.#init.rememberedAt(link)) ?? Infinity;
    });
    return Math.max(...reports);
  }

  #untilDependenciesOf(records: readonly LogRecord[]): Promise<void> {
    const { state, sink, init } = this.#context;
    return this.#until(() => {
      const obstacle = resubmissionWaitsFor(state, records);
      // The progress line of a stand-in already names the obstacle.
      if (obstacle !== null && this.#obstacle === null && init.hasStandIn !== true)
        sink.say('info', `the updates of the previous identity wait for ${obstacle}`);
      this.#obstacle = obstacle;
      return obstacle === null;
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
