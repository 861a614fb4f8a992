/**
 * Tracks since when each other member is absent, what it lacks, and how it catches up. An absence can outlast many
 * starts, so the journal's metadata keep each member's last report.
 */

import { isReservedOrigin, type MemberId, type Name, nameOf } from '../../../base/ids.js';
import type { PeerLag } from '../../../base/peer-lag.js';
import { type Configuration, type Member, replicasIn } from '../../../log/membership.js';
import { oldestStampMs } from '../../../log/record.js';
import type { Journal } from '../../../platform/ports/journal.js';
import { lackingOfDropped } from '../../../replica/questions.js';
import { type MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { decodeLastSeen, encodeLastSeen, type LastSeen } from '../../../wire/backlog.js';
import type { ReplicaContext } from '../components.js';
import type { BacklogSegments } from './segments.js';
import { OTHER_KEYS } from '../metadata.js';

/** A shorter absence is not stored, and a member that takes less time to get a record does not lag. */
const NOTABLE_MS = 5000;
/** The oldest update that a branch lacks is sought in this many dropped origins. */
const OLDEST_DROPPED = 8;

/** The reports of connected members are stored this often, for the case of a crash. */
const SAVE_EVERY_MS = 10 * 60_000;

export async function readLastSeen(journal: Journal): Promise<readonly LastSeen[]> {
  // Without these reports, a replica only keeps its backlog longer.
  const bytes = await journal.readMeta(OTHER_KEYS.membersSeen).catch(() => null);
  return bytes === null ? [] : decodeLastSeen(bytes);
}

/** A connected member's way to `target`, which this replica held at `targetAtMs`. */
interface Pursuit {
  readonly sinceMs: number;
  readonly from: VectorTimestamp;
  readonly target: VectorTimestamp;
  readonly targetAtMs: number;
  readonly isLagging: boolean;
}

export class MemberProgress {
  readonly #context: ReplicaContext;
  readonly #segments: BacklogSegments;
  #lastSeen: Map<MemberId, LastSeen>;
  #pursuits = new Map<Name, Pursuit>();
  readonly #startedAtMs: number;
  #saved: { readonly atMs: number; readonly absent: string };

  constructor(context: ReplicaContext, segments: BacklogSegments, stored: readonly LastSeen[]) {
    this.#context = context;
    this.#segments = segments;
    this.#lastSeen = new Map(stored.map((seen) => [seen.id, seen]));
    this.#startedAtMs = context.scheduler.wallMs();
    this.#saved = { atMs: context.scheduler.monotonicMs(), absent: '' };
  }

  eachSecond(): void {
    const { scheduler, onWriteFailure } = this.#context;
    this.#look();
    const [atMs, wallMs] = [scheduler.monotonicMs(), scheduler.wallMs()];
    const absent = [...this.#lastSeen.values()]
      .flatMap((seen) => (wallMs - seen.atMs >= NOTABLE_MS ? [seen.id] : []))
      .join();
    if (absent === this.#saved.absent && atMs - this.#saved.atMs < SAVE_EVERY_MS) return;
    this.#saved = { atMs, absent };
    this.save().catch(onWriteFailure);
  }

  async save(): Promise<void> {
    if (this.#lastSeen.size === 0) return;
    const bytes = encodeLastSeen([...this.#lastSeen.values()]);
    await this.#context.journal.writeMeta(OTHER_KEYS.membersSeen, bytes);
  }

  /** Returns the latest report that the state covers (rule A13) of each other member and connected learner. */
  coveredReports(): VectorTimestamp[] {
    const { membership, self, value, peerByLink } = this.#context.state;
    const members = membership.electorates.flatMap((each) => this.#peersIn(each));
    const reports = members.flatMap((member) => {
      if (member.id === self.memberId) return [];
      const stored = this.#lastSeen.get(member.id)?.covered ?? VectorTimestamp.zero;
      return [this.#peerOf(member)?.covered ?? (stored.leq(value) ? stored : VectorTimestamp.zero)];
    });
    return [...reports, ...[...peerByLink.values()].map(({ covered }) => covered)];
  }

  /** Returns when a replica was last connected; null while it is, and before the first look. */
  absentSinceMs(id: MemberId): number | null {
    const isConnected = this.#peerOf({ name: nameOf(id), id, address: '' })?.link != null;
    return isConnected ? null : (this.#lastSeen.get(id)?.atMs ?? null);
  }

  /** Adopts the longer absence that a peer reports, if this replica has never met the absent replica (rule K11). */
  hearAbsence(id: MemberId, sinceMs: number): void {
    const { zero } = VectorTimestamp;
    const seen = this.#lastSeen.get(id) ?? { id, atMs: sinceMs, held: zero, covered: zero };
    if (seen.held.size === 0)
      this.#lastSeen.set(id, { ...seen, atMs: Math.min(seen.atMs, sinceMs) });
  }

  /** How far each other member is behind this replica, by its latest report. */
  get lags(): PeerLag[] {
    const durable = this.#context.state.durable.value();
    return this.#others.map((member) => {
      const peer = this.#peerOf(member);
      const seen = this.#lastSeen.get(member.id);
      const held = peer?.timestamp ?? seen?.held ?? VectorTimestamp.zero;
      const missing = this.#missingFrom(held);
      const oldest = missing.slice(0, durable.size + OLDEST_DROPPED);
      const oldestMs = Math.min(...oldest.map((range) => this.#writeTimeOf(range)));
      const isConnected = peer?.link != null;
      const pursuit = isConnected ? this.#pursuits.get(member.name) : undefined;
      const records = countOf(missing);
      return {
        name: member.name,
        absentSinceMs: isConnected ? null : (seen?.atMs ?? this.#startedAtMs),
        records,
        oldestMs: Number.isFinite(oldestMs) ? oldestMs : null,
        catchUp:
          pursuit?.isLagging === true && records > 0
            ? {
                sinceMs: pursuit.sinceMs,
                received: Math.max(0, countOf(this.#missingFrom(pursuit.from)) - records),
              }
            : null,
      };
    });
  }

  get #others(): Member[] {
    const { membership, self } = this.#context.state;
    return this.#peersIn(membership.configuration).filter(({ name }) => name !== self.name);
  }

  /** A branch never meets another branch. */
  #peersIn(configuration: Configuration): readonly Member[] {
    const isBranch = this.#context.state.self.branch !== undefined;
    return isBranch ? configuration.members : replicasIn(configuration);
  }

  #missingFrom(held: VectorTimestamp): MissingRange[] {
    const { state } = this.#context;
    return [...state.durable.value().missingFrom(held), ...lackingOfDropped(state, held)];
  }

  /** Returns the peer, if this start has met the member. */
  #peerOf({ name, id }: Member) {
    const peer = this.#context.state.peers.get(name);
    return peer?.memberId === id ? peer : undefined;
  }

  #look(): void {
    const wallMs = Math.max(0, Math.floor(this.#context.scheduler.wallMs()));
    const [lastSeen, pursuits] = [new Map<MemberId, LastSeen>(), new Map<Name, Pursuit>()];
    for (const member of this.#others) {
      const { id, name } = member;
      const [peer, seen] = [this.#peerOf(member), this.#lastSeen.get(id)];
      if (peer?.link != null) pursuits.set(name, this.#pursuitOf(name, peer.timestamp, wallMs));
      lastSeen.set(id, {
        id,
        atMs: peer?.link == null ? (seen?.atMs ?? wallMs) : wallMs,
        held: peer?.timestamp ?? seen?.held ?? VectorTimestamp.zero,
        covered: peer?.covered ?? seen?.covered ?? VectorTimestamp.zero,
      });
    }
    this.#lastSeen = lastSeen;
    this.#pursuits = pursuits;
  }

  /** Under load a member always lacks the newest records. It lags until it reaches a target within a short time. */
  #pursuitOf(name: Name, held: VectorTimestamp, wallMs: number): Pursuit {
    const { state, scheduler } = this.#context;
    const [target, targetAtMs] = [state.durable.value(), scheduler.monotonicMs()];
    const fresh = { sinceMs: wallMs, from: held, target, targetAtMs, isLagging: false };
    const pursuit = this.#pursuits.get(name);
    if (pursuit === undefined) return fresh;
    // A branch reports less often.
    const hasBranch =
      state.self.branch !== undefined ||
      state.membership.isBranch(state.peers.get(name)?.memberId ?? null);
    const isLate = targetAtMs - pursuit.targetAtMs >= (hasBranch ? 3 : 1) * NOTABLE_MS;
    if (!state.membership.normalise(pursuit.target).timestamp.leq(held))
      return isLate ? { ...pursuit, isLagging: true } : pursuit;
    return isLate ? { ...pursuit, target, targetAtMs } : fresh;
  }

  /** Returns about the write time of the first update in a range; infinity if this replica lacks the record. */
  #writeTimeOf({ origin, from, to }: MissingRange): number {
    const { log, forced } = this.#context.state;
    if (log.contains(origin, from)) return oldestStampMs(log.heldBy(origin, from).body);
    const segment = this.#segments.find([{ origin, from, to }]);
    if (segment !== undefined && segment.oldestMs <= segment.newestMs) return segment.oldestMs;
    if (!isReservedOrigin(origin)) return Number.POSITIVE_INFINITY;
    for (let seq = Math.max(from, forced.log.base + 1); seq <= to; seq++) {
      const entry = forced.log.at(seq);
      if (entry?.kind === 'update') return entry.body.stamp.physicalMs;
    }
    return Number.POSITIVE_INFINITY;
  }
}

const countOf = (ranges: readonly MissingRange[]): number =>
  ranges.reduce((sum, { from, to }) => sum + to - from + 1, 0);
