/**
 * The invariants that span replicas (docs/internals/rules.md, J). Clusters of cores and the simulator report what they
 * observe, and each report returns the violation that it reveals.
 */

import { InvariantError } from '../../src/base/assert.js';
import { type MemberId, memberOf, type Origin } from '../../src/base/ids.js';
import type { ForcedEntry } from '../../src/log/forced-log.js';
import {
  type Configuration,
  copiesIn,
  type KeptMembership,
  type Member,
  Membership,
  type MembershipChange,
  replicasIn,
} from '../../src/log/membership.js';
import {
  isAlias,
  numberOf,
  type TravellingRecord,
  type UpdateBody,
  updatesIn,
} from '../../src/log/record.js';
import { isRecorded } from '../../src/log/update-form.js';
import { type Ballot, isLater } from '../../src/timestamp/ballot.js';
import type { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import {
  describeEntry,
  describeTimestamp,
  idsIn,
  isSameEntry,
  nameOfEntry,
  nameOfView,
  Names,
  type Violation,
} from './names.js';

export type RecordName = Pick<TravellingRecord, 'origin' | 'seq'>;

export type StoredRecord = Pick<TravellingRecord, 'origin' | 'seq' | 'prev'>;

/** Counts the `members` that have `entry` on disk. */
export type CountHolders = (entry: ForcedEntry, members: readonly Member[]) => number;

export interface Committed {
  readonly entry: ForcedEntry;
  /** The view of the first replica that reported the commit. */
  readonly view: Ballot;
}

export type MembershipCounts = InvariantBook['counts'];

export class InvariantBook {
  readonly counts = {
    configurations: 0,
    joined: 0,
    left: 0,
    replaced: 0,
    activations: 0,
    settled: 0,
    dropped: 0,
  };
  readonly names = new Names();
  /** The operations that some log holds as a call, without writes or a decision. */
  readonly loggedCalls = new Set<string>();
  /** The forced order. Entry `seq` is at index `seq - 1`. */
  readonly committed: Committed[] = [];
  /** Committed configurations, and the cuts that activated them, by epoch. */
  readonly configurations = new Map<number, Configuration>();
  readonly cuts = new Map<number, VectorTimestamp>();
  /** For each update (`session:n`), the first epoch in which enough members acknowledged it. */
  readonly durable = new Map<string, number>();
  /** Whether a cut may lack this acknowledged update, under the exemption `declared lost`. */
  isWaived = (_update: string): boolean => false;
  #membership: Membership | null = null;
  readonly #recordsByUpdate = new Map<string, StoredRecord[]>();
  readonly #holders = new MemberSets();
  readonly #promises = new MemberSets();
  readonly #acknowledgements = new MemberSets();
  readonly #primaries = new Map<string, string>();
  /** The last valid record of each closed origin, and the entry that closed the origin. */
  readonly #finals = new Map<Origin, { readonly final: number; readonly seq: number }>();

  /** Sets the first members; later calls are ignored. Without members, no majority is checked. */
  found(kept: KeptMembership): void {
    if (this.#membership !== null) return;
    this.#membership = new Membership(kept);
    this.configurations.set(kept.configuration.epoch, kept.configuration);
  }

  get membership(): Membership | null {
    return this.#membership;
  }

  // ---- Causal records ----

  /** I1: a log has stored `record`. */
  storeRecord(record: TravellingRecord): Violation {
    if (!this.names.hasRecord(record)) {
      const { origin, seq, prev } = record;
      for (const id of idsIn(record)) {
        const update = numberOf(id);
        this.#recordsByUpdate.set(update, [...this.recordsOf(update), { origin, seq, prev }]);
      }
    }
    if (!isAlias(record)) for (const body of updatesIn(record.body)) this.#noteForm(body);
    return this.names.addRecord(record);
  }

  #noteForm(body: UpdateBody): void {
    if (!isRecorded(body)) this.loggedCalls.add(body.operation);
  }

  recordsOf(update: string): readonly StoredRecord[] {
    return this.#recordsByUpdate.get(update) ?? [];
  }

  /** Lists the origins in which this identity has stored records. */
  originsOf(id: MemberId | null): Origin[] {
    const origins = new Set([...this.#recordsByUpdate.values()].flat().map(({ origin }) => origin));
    return [...origins].filter((origin) => memberOf(origin) === id);
  }

  /** Lists the records that are void, or whose creator is neither a member nor settled. `isGone`: no other record is left. */
  discardedRecords(): { update: string; creator: MemberId; isGone: boolean }[] {
    const members = this.#membership === null ? [] : replicasIn(this.#membership.configuration);
    return [...this.#recordsByUpdate].flatMap(([update, records]) => {
      const creators = records.flatMap(({ origin, seq }) => {
        const creator = memberOf(origin);
        if (creator === null) return [];
        const isMember = members.some((member) => member.id === creator);
        return seq > (this.#membership?.finalOf(origin) ?? (isMember ? seq : 0)) ? [creator] : [];
      });
      const isGone = creators.length === records.length;
      return creators.map((creator) => ({ update, creator, isGone }));
    });
  }

  /** Counts the `members` that acknowledged `update` in the epoch in which it became durable. */
  countAcknowledgers(update: string, members: readonly Member[]): number {
    return this.#acknowledgements.countAmong(`${update} in ${this.durable.get(update)}`, members);
  }

  /** Whether `timestamp` covers a record of `update`. */
  isCovered(update: string, timestamp: VectorTimestamp): boolean {
    return this.recordsOf(update).some((record) => this.#covers(timestamp, record));
  }

  /** Lists the causal updates of which `timestamp` covers a record, each with those records. */
  coveredRecords(timestamp: VectorTimestamp): [string, readonly StoredRecord[]][] {
    return [...this.#recordsByUpdate].flatMap(([update, records]): [string, StoredRecord[]][] => {
      const covered = records.filter((record) => this.#covers(timestamp, record));
      return covered.length === 0 ? [] : [[update, covered]];
    });
  }

  /** Timestamps omit a dropped origin, because every member holds its records. */
  #covers(timestamp: VectorTimestamp, { origin, seq }: RecordName): boolean {
    return seq <= Math.max(timestamp.get(origin), this.#membership?.dropped.get(origin) ?? 0);
  }

  #isVoid({ origin, seq }: RecordName): boolean {
    return seq > (this.#membership?.finalOf(origin) ?? seq);
  }

  /** Finds an origin of which `held` lacks a record that `prev` needs. Void records are not needed. */
  missingOrigin(prev: VectorTimestamp, held: Pick<VectorTimestamp, 'get'>): Origin | null {
    for (const [origin, count] of prev.entries()) {
      if (this.#isDroppedFor(held, origin)) continue;
      const needed = Math.min(count, this.#membership?.finalOf(origin) ?? count);
      if (needed > held.get(origin)) return origin;
    }
    return null;
  }

  /** A branch may lack the records of a dropped origin until it has the entry of the drop (rule K6). */
  #isDroppedFor(held: Pick<VectorTimestamp, 'get'>, origin: Origin): boolean {
    const membership = this.#membership;
    return (
      membership?.dropped.has(origin) === true &&
      !membership.mayLack(origin, held.get(membership.order))
    );
  }

  /** I22: `member` has acknowledged `update` in `epoch`. The next cut may exist already. */
  acknowledge(update: string, member: MemberId, epoch: number): Violation {
    if (this.durable.has(update)) return null;
    const copies = this.#acknowledgements.add(`${update} in ${epoch}`, member);
    const configuration = this.configurations.get(epoch);
    if (configuration === undefined || copies < copiesIn(configuration)) return null;
    this.durable.set(update, epoch);
    return firstViolation(this.cuts, (cut) => this.#checkCut(update, epoch, cut));
  }

  /** I22: a cut after `epoch` covers a record of an update that became durable in `epoch`. */
  #checkCut(
    update: string,
    epoch: number,
    [cutEpoch, cut]: readonly [number, VectorTimestamp],
  ): Violation {
    if (cutEpoch <= epoch) return null;
    const records = this.recordsOf(update);
    if (records.some((record) => this.#covers(cut, record) && !this.#isVoid(record))) return null;
    if (this.isWaived(update)) return null;
    const names = records.map(({ origin, seq }) => `${origin}:${seq}`).join(', ');
    return `I22: ${update} was acknowledged in epoch ${epoch}, and is not in the cut of ${cutEpoch}: ${describeTimestamp(cut)} lacks ${names}`;
  }

  /** I23: an answer shows no record that the first `commit` entries made void. */
  checkAnswer(replica: string, timestamp: VectorTimestamp, commit: number): Violation {
    return firstViolation(timestamp.entries(), ([origin, count]) => {
      const closed = this.#finals.get(origin);
      if (closed === undefined || closed.seq > commit || count <= closed.final) return null;
      return `I23: ${replica} shows ${origin}:${count}, but entry ${closed.seq} closed the origin at ${closed.final}`;
    });
  }

  // ---- Views ----

  promiseView(view: Ballot, member: MemberId): void {
    this.#promises.add(nameOfView(view), member);
  }

  hasBegun(view: Ballot): boolean {
    return this.#primaries.has(nameOfView(view));
  }

  /** I14: a view begins once. */
  beginView(view: Ballot, primary: string): Violation {
    const name = nameOfView(view);
    const known = this.#primaries.get(name);
    if (known !== undefined) return `I14: view ${name} was begun by ${known} and ${primary}`;
    this.#primaries.set(name, primary);
    return null;
  }

  /** I14: a majority has promised a view that begins. */
  checkPromises(view: Ballot, { members, epoch }: Configuration): Violation {
    const name = nameOfView(view);
    const promises = this.#promises.countAmong(name, members);
    if (2 * promises > members.length) return null;
    return `I14: view ${name} began with ${promises} promises of the ${members.length} members of epoch ${epoch}`;
  }

  /** I14: a log of `view` holds every entry that an earlier view committed. */
  checkLog(replica: string, view: Ballot, holds: (entry: ForcedEntry) => boolean): Violation {
    const lost = this.committed.find((each) => isLater(view, each.view) && !holds(each.entry));
    if (lost === undefined) return null;
    return `I14: view ${view.n} of ${replica} lacks entry ${lost.entry.seq} of view ${lost.view.n}`;
  }

  // ---- The forced order ----

  /** I21: the disk of `member` has stored `entry`. */
  storeEntry(entry: ForcedEntry, member: MemberId): Violation {
    this.#holders.add(nameOfEntry(entry), member);
    if (entry.kind === 'update') this.#noteForm(entry.body);
    return this.names.addEntry(entry);
  }

  /** Counts by `storeEntry`, so a disk that was lost since still counts. */
  readonly countPastHolders: CountHolders = (entry, members) =>
    this.#holders.countAmong(nameOfEntry(entry), members);

  /** I11, I13: `replica` regards `entry` as committed. */
  commit(replica: string, entry: ForcedEntry, view: Ballot, countHolders: CountHolders): Violation {
    const { seq } = entry;
    const known = this.committed[seq - 1]?.entry;
    if (known !== undefined) {
      if (isSameEntry(known, entry)) return null;
      return `I11: ${replica} has another entry ${seq} committed: ${describeEntry(entry)}, not ${describeEntry(known)}`;
    }
    const next = this.committed.length + 1;
    if (seq !== next)
      return `I11: ${replica} commits entry ${seq} before entry ${next} is committed`;
    const electorates = this.#electoratesOf(entry);
    this.committed.push({ entry, view });
    const minority = checkMajorities(entry, electorates, countHolders);
    return minority ?? (entry.kind === 'change' ? this.#change(entry.change, seq) : null);
  }

  /** The update (`session:n`) that is committed at `seq`, or null. */
  updateAt(seq: number): string | null {
    const entry = this.committed[seq - 1]?.entry;
    return entry?.kind === 'update' ? numberOf(entry.body) : null;
  }

  /** I13: a majority of the current members holds the committed entry `seq`. */
  checkCurrentMajority(seq: number, countHolders: CountHolders): Violation {
    const entry = this.committed[seq - 1]?.entry;
    if (entry === undefined) return `I13: entry ${seq} is not committed`;
    if (this.#membership === null) return null;
    return checkMajorities(entry, [this.#membership.configuration], countHolders);
  }

  #electoratesOf(entry: ForcedEntry): readonly Configuration[] {
    const change = entry.kind === 'change' ? entry.change : null;
    // An operator recovers a cluster because its majority is gone.
    if (this.#membership === null || change?.kind === 'recover') return [];
    const { configuration } = this.#membership;
    return change?.kind === 'configure' ? [configuration, change.configuration] : [configuration];
  }

  // ---- Membership ----

  #change(change: MembershipChange, seq: number): Violation {
    const before = this.#membership;
    if (before === null) return null;
    try {
      this.#membership = before.after(change);
    } catch (error) {
      if (!(error instanceof InvariantError)) throw error;
      return `I24: entry ${seq}: ${error.message}`;
    }
    switch (change.kind) {
      case 'configure':
        return this.#configure(before.configuration, change.configuration);
      case 'activate':
        this.counts.activations++;
        this.counts.settled += change.finals.length;
        for (const { origin, final } of change.finals) this.#finals.set(origin, { final, seq });
        return this.#activate(change.epoch, change.cut);
      case 'seal':
        for (const [origin, { final }] of this.#membership.settled) {
          if (before.settled.has(origin)) continue;
          this.counts.settled++;
          this.#finals.set(origin, { final, seq });
        }
        return null;
      case 'credential':
        return null;
      case 'drop':
        this.counts.dropped += change.origins.length;
        return null;
      case 'recover':
        this.configurations.set(change.configuration.epoch, change.configuration);
        return this.#activate(change.configuration.epoch, change.cut);
    }
  }

  #activate(epoch: number, cut: VectorTimestamp): Violation {
    this.cuts.set(epoch, cut);
    return firstViolation(this.durable, ([update, since]) =>
      this.#checkCut(update, since, [epoch, cut]),
    );
  }

  /** I24: one change at a time. `Membership` asserts some of this too, but it is code under test. */
  #configure(before: Configuration, after: Configuration): Violation {
    const { epoch } = after;
    const isActivated = this.configurations.size === 1 || this.cuts.has(before.epoch);
    this.configurations.set(epoch, after);
    this.counts.configurations++;
    if (epoch !== before.epoch + 1) return `I24: epoch ${epoch} follows epoch ${before.epoch}`;
    if (!isActivated) return `I24: epoch ${before.epoch} is not activated`;
    const added = countNewMembers(before, after);
    const removed = countNewMembers(after, before);
    if (added > 1 || removed > 1) {
      return `I24: epoch ${epoch} adds ${added} members and removes ${removed}`;
    }
    if (added === 1 && removed === 1) this.counts.replaced++;
    else if (added === 1) this.counts.joined++;
    else if (removed === 1) this.counts.left++;
    return null;
  }
}

export function firstViolation<Item>(
  items: Iterable<Item>,
  check: (item: Item) => Violation,
): Violation {
  for (const item of items) {
    const violation = check(item);
    if (violation !== null) return violation;
  }
  return null;
}

function checkMajorities(
  entry: ForcedEntry,
  electorates: readonly Configuration[],
  countHolders: CountHolders,
): Violation {
  return firstViolation(electorates, ({ members, epoch }) => {
    const holders = countHolders(entry, members);
    if (2 * holders > members.length) return null;
    const names = members.map(({ name }) => name).join(', ');
    return `I13: entry ${entry.seq} is committed and on ${holders} disks of ${names} (epoch ${epoch})`;
  });
}

const countNewMembers = (before: Configuration, after: Configuration): number =>
  after.members.filter((each) => !before.members.some((member) => member.id === each.id)).length;

class MemberSets {
  readonly #sets = new Map<string, Set<MemberId>>();

  /** Returns the new size of the set. */
  add(key: string, member: MemberId): number {
    const set = this.#sets.get(key) ?? new Set();
    this.#sets.set(key, set.add(member));
    return set.size;
  }

  countAmong(key: string, members: readonly Member[]): number {
    const identities = [...(this.#sets.get(key) ?? [])];
    return members.filter((member) => identities.some((id) => member.id === id)).length;
  }
}
