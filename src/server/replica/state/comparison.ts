/**
 * Detects divergence (rule A17): replicas that have executed the same updates compare their state hashes.
 * A hash reads the whole state, so a replica first announces its position, and reads only if a peer is at the same one.
 */

import { digestOf } from '../../../base/digest.js';
import { compareNames, type MemberId, type Name } from '../../../base/ids.js';
import type { EventSink } from '../../../ports/event-sink.js';
import type { Scheduler, TimerHandle } from '../../../ports/scheduler.js';
import { isMember, isMemberIn } from '../../../replica/gossip/label.js';
import type { GossipState, Peer } from '../../../replica/gossip/state.js';
import type { LinkId } from '../../../runtime/links.js';
import type { StateCheck } from '../../../wire/messages.js';
import { pack } from '../../../wire/msgpack.js';
import type { ServiceState } from './service-state.js';

/** The length of one slice of hashing, and of the pause after it. */
const SLICE_MS = 5;
/** Each millisecond of hashing is followed by this much rest: hashing takes 1% of the time at most. */
const REST_FACTOR = 100;
/** A process that has just started has more urgent work. */
const START_REST_MS = 3000;

/** Begins the log line that reports a divergence. */
export const DIVERGED = 'DIVERGED';

export interface StateComparisonInit {
  readonly state: GossipState;
  readonly service: Pick<ServiceState, 'hash' | 'hashRestarts' | 'readForHash'>;
  /** Identifies what a hash is computed from. Hashes of different definitions are never compared. */
  readonly definition: string;
  readonly scheduler: Scheduler;
  readonly sink: Pick<EventSink, 'say'>;
  readonly links: { send(link: LinkId, message: StateCheck): void };
  readonly loop: { fail(error: unknown): void };
}

/** The result of the latest comparison with one member. */
export interface MemberComparison {
  readonly name: Name;
  readonly differs: boolean;
  /** How long the two states have gone uncompared; 0 while the latest comparison is still current. */
  readonly uncomparedMs: number;
}

/** The latest messages on one connection. */
interface Exchange {
  sent?: StateCheck;
  received?: StateCheck;
}

interface Verdict {
  /** A new identity under the same name has another state. */
  readonly memberId: MemberId | null;
  readonly differs: boolean;
  /** Null before the first comparison. */
  readonly position: string | null;
  /** When this replica was last seen at that position. */
  currentAtMs: number;
}

export class StateComparison {
  readonly #init: StateComparisonInit;
  readonly #exchanges = new Map<LinkId, Exchange>();
  readonly #verdicts = new WeakMap<Peer, Verdict>();
  /** The latest own hash. A peer's hash may arrive after the state has moved on. */
  #hashed: StateCheck | null = null;
  /** The position at which reading last ended, so that a `visibleState` that throws is not run each second. */
  #readAt: string | null = null;
  #nextSlice: TimerHandle | null = null;
  /** When the rest for all hashing so far ends, and this replica may begin a comparison. */
  #restedAtMs: number;
  /**
   * When it may join a peer's comparison: one hash earlier. Otherwise two groups of replicas could rest
   * in turns and never compare with each other.
   */
  #joinsAtMs = Number.NEGATIVE_INFINITY;

  constructor(init: StateComparisonInit) {
    this.#init = init;
    this.#restedAtMs = init.scheduler.monotonicMs() + START_REST_MS;
  }

  /** A digest of all that determines the state: replicas at equal positions must have equal hashes. */
  get position(): string {
    const { state, definition } = this.#init;
    const { generation, dropped } = state.membership;
    const counts = [...state.value.value()].sort(([one], [other]) => (one < other ? -1 : 1));
    // valueTS omits dropped origins (D9). All replicas drop them in one order, so their number identifies them.
    return digestOf(pack([definition, generation, dropped.size, counts]));
  }

  get isHashing(): boolean {
    return this.#nextSlice !== null;
  }

  get members(): MemberComparison[] {
    const { position } = this;
    const nowMs = this.#init.scheduler.monotonicMs();
    return this.#otherMembers()
      .map((peer) => {
        const verdict = this.#verdictOn(peer);
        const uncomparedMs = verdict.position === position ? 0 : nowMs - verdict.currentAtMs;
        return { name: peer.name, differs: verdict.differs, uncomparedMs };
      })
      .sort((one, other) => compareNames(one.name, other.name));
  }

  /** Called each second. Reads and sends nothing while the state stays the same. */
  tick(): void {
    this.#advance();
    if (this.#init.scheduler.monotonicMs() < this.#restedAtMs) return;
    const { position } = this;
    if (this.#hashed?.position === position) return;
    this.#announce({ kind: 'state-check', position, hash: null });
  }

  onCheck(link: LinkId, check: StateCheck): void {
    this.#exchangeOn(link).received = check;
    this.#advance();
  }

  onLinkDown(link: LinkId): void {
    this.#exchanges.delete(link);
  }

  stop(): void {
    this.#nextSlice?.cancel();
  }

  #advance(): void {
    const { scheduler, service } = this.#init;
    const { position } = this;
    this.#compare(position);
    const nowMs = scheduler.monotonicMs();
    if (service.hash !== null || this.#readAt === position) return;
    if (this.isHashing || nowMs < this.#joinsAtMs) return;
    const exchanges = [...this.#exchanges.values()];
    if (!exchanges.some(({ received }) => received?.position === position)) return;
    this.#restedAtMs = Math.max(this.#restedAtMs, nowMs);
    this.#joinsAtMs = this.#restedAtMs;
    // The peers read their states at the same time, so one lull in the updates serves all.
    this.#announce({ kind: 'state-check', position, hash: null });
    this.#nextSlice = scheduler.after(0, () => this.#hashSlice(position, service.hashRestarts));
  }

  #hashSlice(position: string, restarts: number): void {
    const { scheduler, service, loop } = this.#init;
    this.#nextSlice = null;
    if (this.position !== position || service.hashRestarts !== restarts) return;
    const beganMs = scheduler.monotonicMs();
    const spentMs = (): number => scheduler.monotonicMs() - beganMs;
    try {
      const isDone = service.readForHash(() => spentMs() >= SLICE_MS);
      this.#restedAtMs += spentMs() * REST_FACTOR;
      if (isDone) {
        this.#readAt = position;
        this.#compare(position);
      } else this.#nextSlice = scheduler.after(SLICE_MS, () => this.#hashSlice(position, restarts));
    } catch (error) {
      loop.fail(error);
    }
  }

  /** Sends the own hash, if it is known, and judges the hashes that members have sent. */
  #compare(position: string): void {
    const { service, scheduler } = this.#init;
    if (service.hash !== null) {
      this.#hashed = { kind: 'state-check', position, hash: service.hash };
      this.#announce(this.#hashed);
    }
    for (const peer of this.#otherMembers()) {
      this.#judge(peer);
      const verdict = this.#verdictOn(peer);
      if (verdict.position === position) verdict.currentAtMs = scheduler.monotonicMs();
    }
  }

  #judge(peer: Peer): void {
    const { state, scheduler, sink } = this.#init;
    const { name, link, memberId } = peer;
    const own = this.#hashed;
    const theirs = link === null ? undefined : this.#exchanges.get(link)?.received;
    if (own === null || theirs?.position !== own.position || theirs.hash === null) return;
    const { position } = own;
    const before = this.#verdictOn(peer);
    const differs = own.hash !== theirs.hash;
    if (before.position === position && before.differs === differs) return;
    this.#verdicts.set(peer, { memberId, differs, position, currentAtMs: scheduler.monotonicMs() });
    if (differs === before.differs) return;
    const both = `${state.self.name} and ${name}`;
    if (!differs) return sink.say('info', `${both} have the same state again`);
    sink.say(
      'error',
      `${DIVERGED}: ${both} executed the same updates and have different states (${own.hash}, ` +
        `${theirs.hash}); fix the service, then run: hearsay rebuild NAME --from PEER`,
    );
  }

  #announce(check: StateCheck): void {
    for (const { link } of this.#otherMembers()) {
      if (link === null) continue;
      const exchange = this.#exchangeOn(link);
      if (exchange.sent?.position === check.position && exchange.sent.hash === check.hash) continue;
      exchange.sent = check;
      this.#init.links.send(link, check);
    }
  }

  /** Learners and replicas that are leaving answer no client, so they take no part. */
  #otherMembers(): Peer[] {
    const { state } = this.#init;
    if (!isMember(state)) return [];
    const { configuration } = state.membership;
    return [...state.peers.values()].filter(({ name }) => isMemberIn(state, configuration, name));
  }

  #exchangeOn(link: LinkId): Exchange {
    const exchange = this.#exchanges.get(link) ?? {};
    this.#exchanges.set(link, exchange);
    return exchange;
  }

  #verdictOn(peer: Peer): Verdict {
    const known = this.#verdicts.get(peer);
    if (known?.memberId === peer.memberId) return known;
    const currentAtMs = this.#init.scheduler.monotonicMs();
    const none: Verdict = { memberId: peer.memberId, differs: false, position: null, currentAtMs };
    this.#verdicts.set(peer, none);
    return none;
  }
}
