/**
 * The members of the cluster and the closed origins (rules C2, D4). The value depends only on the forced log, so
 * all replicas agree on it after the same entry. Snapshots include it.
 *
 * Invariants:
 * - Epochs count up by one.
 * - Only the newest configuration can await activation.
 * - A settled origin stays settled, and its final count can only decrease.
 * - A retired identity is never reused.
 */

import { assert } from '../base/assert.js';
import { type MemberId, memberOf, type Name, nameOf, type Origin } from '../base/ids.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { type KeptSeals, Seals } from './seals.js';

export interface Member {
  readonly name: Name;
  readonly id: MemberId;
  /** The address that other processes dial. */
  readonly address: string;
}

export interface Configuration {
  /** 1, 2, 3 … */
  readonly epoch: number;
  readonly members: readonly Member[];
  /** Identities that leave with this configuration. All their origins are settled. */
  readonly leaving: readonly MemberId[];
  /** Origins of earlier starts of members that stay. */
  readonly closing: readonly Origin[];
  /** The cluster version in force. */
  readonly version: number;
  /** Omitted if there are none. */
  readonly absent?: readonly Absence[];
  /** The replicas that only dial out, and count in no quorum (rule K1). Omitted if the cluster never had one. */
  readonly branches?: readonly MemberId[];
}

/** An identity that was retired while it was silent, and whose updates the cluster awaits (rule D10). */
export interface Absence {
  readonly id: MemberId;
  /** Only `SESSIONS_CONTINUE` differs from the other values, except in a refill (rule L6). */
  readonly untilMs: number;
}

/** Sessions that have seen the identity's unshared updates wait for them, until an operator retires the identity. */
export const SESSIONS_WAIT = Number.MAX_SAFE_INTEGER;
export const SESSIONS_CONTINUE = 0;

/** The public key of a branch's credential, or null once it is revoked (rule M3). */
export interface Credential {
  readonly name: Name;
  readonly publicKey: string | null;
}

/** A change of the members, as an entry of the forced log. */
export type MembershipChange =
  | { readonly kind: 'configure'; readonly configuration: Configuration }
  /** Activates the newest configuration. `cut` covers all that was acknowledged before (rule C4). */
  | {
      readonly kind: 'activate';
      readonly epoch: number;
      readonly cut: VectorTimestamp;
      /** The final count of each settled origin. Records above it are void. */
      readonly finals: readonly Final[];
    }
  /** Enrols or revokes a branch. */
  | ({ readonly kind: 'credential' } & Credential)
  /** Adds seals and confirmations (rule D11). `version` is a cluster version that every member can run. */
  | ({ readonly kind: 'seal'; readonly version: number } & KeptSeals)
  /**
   * Removes origins from timestamps, because every member holds all their records. With branches, `seq` is the position
   * of the entry, which timestamps name in place of the origins (rule K6).
   */
  | { readonly kind: 'drop'; readonly origins: readonly Origin[]; readonly seq?: number }
  /**
   * Starts the next generation with one survivor, after an operator has declared a majority lost (rule F3).
   * Timestamps count later entries under a new origin.
   */
  | {
      readonly kind: 'recover';
      readonly generation: number;
      readonly plan: string;
      readonly firstSeq: number;
      readonly configuration: Configuration;
      readonly cut: VectorTimestamp;
      readonly finals: readonly Final[];
    };

export interface Final {
  readonly origin: Origin;
  readonly final: number;
}

/** A closed origin that timestamps still name. */
export interface Settlement {
  readonly final: number;
  /** A request that names more than `final` records waits for this instead (rule D5). */
  readonly cut: VectorTimestamp;
}

/** A Membership as plain data, for snapshots. */
export interface KeptMembership {
  readonly configuration: Configuration;
  readonly previous: Configuration | null;
  readonly isActivated: boolean;
  readonly cut: VectorTimestamp;
  readonly settled: readonly (readonly [Origin, Settlement])[];
  readonly dropped: readonly Final[];
  readonly retired: readonly (readonly [MemberId, VectorTimestamp])[];
  /** The entry of the forced log with which each recovery generation begins; that of generation 0 is 1. */
  readonly generations: readonly number[];
  /** The recovery plan that created the newest generation; empty for generation 0. */
  readonly plan: string;
  /** Omitted if there are none. */
  readonly seals?: KeptSeals;
  /** The entry that has dropped an origin, if a branch may lack the records. Omitted if there are none. */
  readonly droppedAt?: readonly (readonly [Origin, number])[];
  /** A name's last entry is in force, and its earlier entries are revoked keys. Omitted if there are none. */
  readonly credentials?: readonly Credential[];
}

/** A received timestamp, adjusted for closed origins. */
export interface Normalised {
  readonly timestamp: VectorTimestamp;
  /** The timestamp named void records, so the cut was merged in. The cut covers all that survives of them. */
  readonly isVoided: boolean;
}

export class Membership {
  #configuration: Configuration;
  /** The previous configuration, until the newest is activated. */
  #previous: Configuration | null;
  #isActivated: boolean;
  #cut: VectorTimestamp;
  readonly #settled: Map<Origin, Settlement>;
  readonly #dropped: Map<Origin, number>;
  readonly #droppedAt: Map<Origin, number>;
  /** Retired identities, each with the cut of its settlement or of the end of its absence. */
  readonly #retired: Map<MemberId, VectorTimestamp>;
  readonly #generations: number[];
  readonly #credentials: Map<Name, string | null>;
  readonly #revoked: Credential[];
  #plan: string;
  #seals: Seals;
  /** A logged configuration that is not known to be committed. It already counts for quorums (rule C2). */
  readonly proposed: Configuration | null;

  constructor(kept: KeptMembership, proposed: Configuration | null = null) {
    this.proposed = proposed;
    this.#configuration = kept.configuration;
    this.#previous = kept.previous;
    this.#isActivated = kept.isActivated;
    this.#cut = kept.cut;
    this.#settled = new Map(kept.settled);
    this.#dropped = new Map(kept.dropped.map(({ origin, final }) => [origin, final]));
    this.#droppedAt = new Map(kept.droppedAt);
    this.#retired = new Map(kept.retired);
    this.#generations = [...kept.generations];
    this.#credentials = new Map(kept.credentials?.map(({ name, publicKey }) => [name, publicKey]));
    this.#revoked = (kept.credentials ?? []).filter(
      ({ name, publicKey }) => publicKey !== this.#credentials.get(name),
    );
    this.#plan = kept.plan;
    this.#seals = kept.seals === undefined ? Seals.none : new Seals(kept.seals);
  }

  /** The newest committed configuration. */
  get configuration(): Configuration {
    return this.#configuration;
  }

  /** The previous configuration until the newest is activated, then null. */
  get previous(): Configuration | null {
    return this.#previous;
  }

  /**
   * The configurations whose majorities decide: the newest in the log, and its predecessor until the newest is
   * known to be committed. The quorums of successive configurations therefore intersect.
   */
  get electorates(): readonly Configuration[] {
    const { proposed } = this;
    return proposed === null ? [this.#configuration] : [proposed, this.#configuration];
  }

  get isActivated(): boolean {
    return this.#isActivated;
  }

  /** All that was acknowledged before the newest configuration was activated. */
  get cut(): VectorTimestamp {
    return this.#cut;
  }

  get settled(): ReadonlyMap<Origin, Settlement> {
    return this.#settled;
  }

  get seals(): Seals {
    return this.#seals;
  }

  /** The final counts of origins that were removed from timestamps. */
  get dropped(): ReadonlyMap<Origin, number> {
    return this.#dropped;
  }

  /** Whether a replica may lack records of a dropped origin, if it holds the forced log up to `ordered` (rule K6). */
  mayLack(origin: Origin, ordered: number): boolean {
    return ordered < (this.#droppedAt.get(origin) ?? 0);
  }

  /** Returns the final counts of the origins that the entries after `ordered`, up to `last`, have dropped (rule K6). */
  droppedAfter(ordered: number, last = Number.POSITIVE_INFINITY): Final[] {
    const finals: Final[] = [];
    for (const [origin, seq] of this.#droppedAt) {
      if (ordered < seq && seq <= last) finals.push({ origin, final: this.finalOf(origin) ?? 0 });
    }
    return finals;
  }

  isBranch(id: MemberId | null): boolean {
    return id !== null && this.#configuration.branches?.includes(id) === true;
  }

  /** The public key of each enrolled branch, and null for each revoked branch. */
  get credentials(): ReadonlyMap<Name, string | null> {
    return this.#credentials;
  }

  /** Returns the branch whose key this was until its revocation, or null (rule M6). */
  revokedFrom(publicKey: string): Name | null {
    return this.#revoked.find((each) => each.publicKey === publicKey)?.name ?? null;
  }

  revokedKeysOf(branch: Name): string[] {
    return this.#revoked.flatMap(({ name, publicKey }) =>
      name === branch ? (publicKey ?? []) : [],
    );
  }

  /** Recovery generation: 0 until a majority was lost for good. */
  get generation(): number {
    return this.#generations.length - 1;
  }

  get plan(): string {
    return this.#plan;
  }

  /** Returns the origin under which timestamps count the forced operation at `seq`. */
  orderAt(seq: number): Origin {
    let { generation } = this;
    while (generation > 0 && (this.#generations[generation] ?? 0) > seq) generation--;
    return orderOf(generation);
  }

  /** The entry that counts the forced operations to come. */
  get order(): Origin {
    return orderOf(this.generation);
  }

  isRetired(id: MemberId): boolean {
    return this.#retired.has(id);
  }

  /** The absences in force. An absence ends with the activation, whose cut covers the resubmitted updates. */
  get absent(): readonly Absence[] | undefined {
    return (this.#previous ?? this.#configuration).absent;
  }

  isAbsent(id: MemberId | null): boolean {
    return this.absent?.some((absence) => absence.id === id) === true;
  }

  /** Whether this identity is absent, and no operator has retired it. */
  blocksSessions(id: MemberId | null): boolean {
    const absence = this.absent?.find((each) => each.id === id);
    return absence !== undefined && absence.untilMs !== SESSIONS_CONTINUE;
  }

  /** Whether a record is void, but its absent creator may still resubmit the update. */
  awaits(origin: Origin, seq: number): boolean {
    return this.isAbsent(memberOf(origin)) && seq > (this.finalOf(origin) ?? seq);
  }

  /** What was acknowledged before this identity left; null while it is a member, or that is not known yet. */
  settledWith(id: MemberId): VectorTimestamp | null {
    return this.#isLeaving(id) ? null : (this.#retired.get(id) ?? null);
  }

  get retiredIds(): MemberId[] {
    return [...this.#retired.keys()];
  }

  /** Returns the retired identities with this name, oldest first. */
  retiredAs(name: Name): MemberId[] {
    return this.retiredIds.filter((id) => nameOf(id) === name);
  }

  /** Returns the final count of a closed origin, or null if the origin is open. */
  finalOf(origin: Origin): number | null {
    const final = this.#settled.get(origin)?.final ?? this.#dropped.get(origin);
    if (final !== undefined) return final;
    const member = memberOf(origin);
    // If no member has heard of an origin, none of its records survived.
    const isSettled = member !== null && this.#retired.has(member) && !this.#isLeaving(member);
    return isSettled ? 0 : null;
  }

  /** Whether only members of the newest configuration may supply this origin's records (rule D2). */
  isFrozen(origin: Origin): boolean {
    if (this.#isActivated) return false;
    const member = memberOf(origin);
    if (member === null || this.finalOf(origin) !== null) return false;
    return this.#isLeaving(member) || this.#configuration.closing.includes(origin);
  }

  /** Whether the coming activation may set or lower this origin's final (rules D4, D8). */
  awaitsFinal(origin: Origin): boolean {
    return this.isFrozen(origin) || (!this.#isActivated && this.#settled.has(origin));
  }

  #isLeaving(id: MemberId): boolean {
    return !this.#isActivated && this.#configuration.leaving.includes(id);
  }

  /** Returns this membership with another proposal, or with none. */
  proposing(configuration: Configuration | null): Membership {
    return new Membership(this.kept(), configuration);
  }

  /** Returns the membership after a committed change. Apply changes in log order. */
  after(change: MembershipChange): Membership {
    const isDecided =
      change.kind === 'recover' ||
      (change.kind === 'configure' && change.configuration.epoch === this.proposed?.epoch);
    const next = new Membership(this.kept(), isDecided ? null : this.proposed);
    next.#take(change);
    next.#seals = next.#seals.without(
      ({ origin, final }) => next.#dropped.has(origin) || (next.finalOf(origin) ?? final) !== final,
    );
    return next;
  }

  #take(change: MembershipChange): void {
    switch (change.kind) {
      case 'configure': {
        const { configuration } = change;
        assert(this.#isActivated, 'a configuration follows one that is activated');
        assert(configuration.epoch === this.#configuration.epoch + 1, 'epochs count up by one');
        this.#previous = this.#configuration;
        this.#configuration = configuration;
        this.#isActivated = false;
        for (const id of configuration.leaving) this.#retired.set(id, VectorTimestamp.zero);
        // The leaving member may have passed further records to members that had already confirmed.
        if (configuration.leaving.length > 0) this.#seals = this.#seals.withoutConfirmations();
        break;
      }
      case 'activate':
        assert(change.epoch === this.#configuration.epoch, 'the newest configuration is activated');
        for (const id of this.#configuration.leaving) this.#retired.set(id, change.cut);
        for (const { id } of this.absent ?? []) this.#retired.set(id, change.cut);
        this.#previous = null;
        this.#isActivated = true;
        this.#cut = change.cut;
        for (const { origin, final } of change.finals) {
          const known = this.#settled.get(origin);
          assert(known === undefined || final <= known.final, 'a final only becomes lower');
          this.#settled.set(origin, { final, cut: change.cut });
        }
        break;
      case 'credential': {
        const { name, publicKey } = change;
        const earlier = this.#credentials.get(name) ?? null;
        if (earlier !== null && publicKey === null)
          this.#revoked.push({ name, publicKey: earlier });
        this.#credentials.set(name, publicKey);
        break;
      }
      case 'seal':
        this.#seal(change);
        break;
      case 'drop':
        for (const origin of change.origins) {
          const settlement = this.#settled.get(origin);
          assert(settlement !== undefined, 'only what is settled leaves the timestamps');
          this.#settled.delete(origin);
          this.#dropped.set(origin, settlement.final);
          if (change.seq !== undefined) this.#droppedAt.set(origin, change.seq);
        }
        break;
      case 'recover':
        assert(change.generation === this.generation + 1, 'generations count up by one');
        this.#generations.push(change.firstSeq);
        this.#plan = change.plan;
        this.#seals = Seals.none;
        this.#configuration = change.configuration;
        this.#previous = null;
        this.#isActivated = true;
        this.#cut = change.cut;
        for (const id of change.configuration.leaving) this.#retired.set(id, change.cut);
        for (const { origin, final } of change.finals) {
          this.#settled.set(origin, { final, cut: change.cut });
        }
        break;
    }
  }

  #seal({ version, ...added }: KeptSeals & { readonly version: number }): void {
    this.#configuration = { ...this.#configuration, version };
    this.#seals = this.#seals.with(added);
    for (const { origin, final } of this.#seals.confirmedByAll(this.#configuration.members)) {
      if (this.finalOf(origin) === null) this.#settled.set(origin, { final, cut: added.cut });
    }
  }

  /**
   * Adjusts a received timestamp for closed origins (rule D5). Caps each closed origin at its final count, and
   * removes dropped origins, which every member holds. If the timestamp names void records, the cut replaces them.
   */
  normalise(timestamp: VectorTimestamp): Normalised {
    const hasClosed = this.#settled.size + this.#dropped.size + this.#retired.size > 0;
    if (!hasClosed) return { timestamp, isVoided: false };
    let isVoided = false;
    let isChanged = false;
    let cut = VectorTimestamp.zero;
    const kept: [Origin, number][] = [];
    for (const [origin, count] of timestamp.entries()) {
      const final = this.finalOf(origin);
      if (final === null) {
        kept.push([origin, count]);
        continue;
      }
      const settlement = this.#settled.get(origin);
      if (count > final) {
        isVoided = true;
        const member = memberOf(origin);
        const retiredWith = member === null ? undefined : this.#retired.get(member);
        for (const each of [settlement?.cut, retiredWith])
          cut = cut.merge(each ?? VectorTimestamp.zero);
      }
      if (count > final || settlement === undefined) isChanged = true;
      if (settlement !== undefined) kept.push([origin, Math.min(count, final)]);
    }
    if (!isChanged) return { timestamp, isVoided: false };
    const clipped = VectorTimestamp.of(kept);
    if (!isVoided) return { timestamp: clipped, isVoided };
    return { timestamp: clipped.merge(this.#clip(cut)), isVoided };
  }

  /** A cut names origins that may have been closed since. */
  #clip(cut: VectorTimestamp): VectorTimestamp {
    return VectorTimestamp.of(
      [...cut.entries()].flatMap(([origin, count]): [Origin, number][] => {
        if (this.#dropped.has(origin)) return [];
        const final = this.finalOf(origin);
        return [[origin, final === null ? count : Math.min(count, final)]];
      }),
    );
  }

  kept(): KeptMembership {
    return {
      configuration: this.#configuration,
      previous: this.#previous,
      isActivated: this.#isActivated,
      cut: this.#cut,
      settled: [...this.#settled],
      dropped: [...this.#dropped].map(([origin, final]) => ({ origin, final })),
      retired: [...this.#retired],
      generations: this.#generations,
      plan: this.#plan,
      ...(this.#seals.all.length > 0 && { seals: this.#seals.kept() }),
      ...(this.#droppedAt.size > 0 && { droppedAt: [...this.#droppedAt] }),
      ...(this.#credentials.size > 0 && {
        credentials: [
          ...this.#revoked,
          ...[...this.#credentials].map(([name, publicKey]) => ({ name, publicKey })),
        ],
      }),
    };
  }
}

/** The first configuration of a cluster, in force from the start. */
export const founded = (members: readonly Member[], version: number): KeptMembership => ({
  configuration: { epoch: 1, members, leaving: [], closing: [], version },
  previous: null,
  isActivated: true,
  cut: VectorTimestamp.zero,
  settled: [],
  dropped: [],
  retired: [],
  generations: [1],
  plan: '',
});

/** `!g`: counts the forced operations of recovery generation g (rule F3). */
const orderOf = (generation: number): Origin => `!${generation}` as Origin;

/** Returns the branches in the form of members. They have no address, because no process dials a branch. */
export const branchesIn = ({ branches = [] }: Configuration): Member[] =>
  branches.map((id) => ({ name: nameOf(id), id, address: '' }));

/** Returns all replicas that accept updates: the members and the branches. */
export const replicasIn = (configuration: Configuration): readonly Member[] =>
  configuration.branches === undefined
    ? configuration.members
    : [...configuration.members, ...branchesIn(configuration)];

/** w: the number of copies that make an update durable. */
export const copiesIn = ({ members }: Configuration): number => Math.min(2, members.length);

/** R = N - w + 1: members whose logs together hold every update acknowledged with w copies. */
export const readQuorumIn = (configuration: Configuration): number =>
  configuration.members.length - copiesIn(configuration) + 1;

/** Returns the size of a majority. */
export const majorityIn = ({ members }: Configuration): number =>
  Math.floor(members.length / 2) + 1;
