/**
 * The disk of a replica core: records and transitions of the forced log, in the order of writing. A crash keeps any
 * prefix of the unsynced items, so the disk must be causally closed after each item (I3, I15).
 */

import { isReservedOrigin, type Origin } from '../../src/base/ids.js';
import {
  FORCED_ORIGIN,
  ForcedLog,
  type ForcedTransition,
  NO_FORCED,
} from '../../src/log/forced-log.js';
import type { Configuration } from '../../src/log/membership.js';
import type { TravellingRecord } from '../../src/log/record.js';
import { EMPTY_SNAPSHOT, type SnapshotState } from '../../src/replica/state.js';
import { TimestampBuilder, type VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';

export type DiskItem =
  | { readonly kind: 'record'; readonly record: TravellingRecord }
  | { readonly kind: 'transition'; readonly transition: ForcedTransition };

export class Disk {
  readonly #name: string;
  readonly #beginning: SnapshotState;
  /** Every written item. The first `#synced` items are durable. */
  #items: DiskItem[] = [];
  #synced = 0;
  readonly #records: TravellingRecord[] = [];
  readonly #transitions: ForcedTransition[] = [];
  /** The forced log as it is synced, and as it is written. */
  readonly #forced: ForcedLog;
  #forcedWritten: ForcedLog;
  readonly #configurations = new Map<number, Configuration>();
  /** The timestamps of the synced and of the written items. */
  readonly #held: TimestampBuilder;
  #heldWritten: TimestampBuilder;

  /** `name` appears in violations. `beginning` is the snapshot before the first item. */
  constructor(name: string, beginning: SnapshotState = EMPTY_SNAPSHOT) {
    const { log, forced, membership } = beginning;
    this.#name = name;
    this.#beginning = beginning;
    this.#forced = new ForcedLog(forced ?? NO_FORCED);
    this.#forcedWritten = new ForcedLog(forced ?? NO_FORCED);
    this.#held = new TimestampBuilder(log.collected);
    for (const { origin, final } of membership?.dropped ?? []) this.#held.advance(origin, final);
    enterCommitted(this.#forced, this.#held);
    this.#heldWritten = new TimestampBuilder(this.held);
    if (membership !== null) this.#know(membership.configuration);
    this.#knowCommitted(0);
  }

  /** Synced records, in their order. */
  get records(): readonly TravellingRecord[] {
    return this.#records;
  }

  /** Synced transitions, in their order. */
  get transitions(): readonly ForcedTransition[] {
    return this.#transitions;
  }

  /** Items written and not synced, oldest first. */
  get unsynced(): readonly DiskItem[] {
    return this.#items.slice(this.#synced);
  }

  /** Items that are synced. */
  get synced(): number {
    return this.#synced;
  }

  /** Items written, synced or not. */
  get written(): number {
    return this.#items.length;
  }

  /** The position of the next record to sync, counted from the start of the log. */
  get length(): number {
    return this.#beginning.log.base + this.#records.length;
  }

  get transitionsWritten(): number {
    return this.#items.filter(({ kind }) => kind === 'transition').length;
  }

  /** The synced forced log. */
  get forced(): ForcedLog {
    return this.#forced;
  }

  /** Configurations that are known here to be committed, by epoch. */
  get configurations(): ReadonlyMap<number, Configuration> {
    return this.#configurations;
  }

  /** The `replicaTS` of what is synced. */
  get held(): VectorTimestamp {
    return this.#held.value();
  }

  /** Writes an item, and returns the violations that it causes. */
  write(item: DiskItem): string[] {
    const faults =
      item.kind === 'record'
        ? this.#faultsOfRecord(item.record)
        : this.#faultsOfTransition(item.transition);
    this.#items.push(item);
    enter(item, this.#heldWritten, this.#forcedWritten);
    return faults;
  }

  /** Syncs the next `count` items, and returns the number of transitions among them. */
  sync(count: number): number {
    const items = this.#items.slice(this.#synced, this.#synced + count);
    const { commit } = this.#forced;
    for (const item of items) {
      if (item.kind === 'record') this.#records.push(item.record);
      else this.#transitions.push(item.transition);
      enter(item, this.#held, this.#forced);
    }
    this.#synced += items.length;
    this.#knowCommitted(commit);
    return items.filter(({ kind }) => kind === 'transition').length;
  }

  /** Keeps the next `kept` unsynced items, and drops the rest. */
  crash(kept: number): void {
    this.sync(kept);
    this.#items.length = this.#synced;
    this.#forcedWritten = new ForcedLog(this.#forced.kept());
    this.#heldWritten = new TimestampBuilder(this.held);
  }

  /** Copies the first `count` synced items to a new disk. */
  copy(count = this.#synced): Disk {
    const copy = new Disk(this.#name, this.#beginning);
    for (const item of this.#items.slice(0, Math.min(count, this.#synced))) copy.write(item);
    copy.sync(count);
    return copy;
  }

  #knowCommitted(before: number): void {
    for (let seq = before + 1; seq <= this.#forced.commit; seq++) {
      const entry = this.#forced.at(seq);
      if (entry?.kind !== 'change') continue;
      if ('configuration' in entry.change) this.#know(entry.change.configuration);
    }
  }

  #know(configuration: Configuration): void {
    this.#configurations.set(configuration.epoch, configuration);
  }

  #faultsOfRecord({ origin, seq, prev }: TravellingRecord): string[] {
    if (prev.missingFrom(this.#heldWritten).every(isOfLaterOrder)) return [];
    return [`I3: ${this.#name} writes ${origin}:${seq} before what it depends on`];
  }

  #faultsOfTransition({ entries = [] }: ForcedTransition): string[] {
    const faults: string[] = [];
    for (const { seq, prev } of entries) {
      const missing = prev.missingFrom(this.#heldWritten);
      if (!missing.every(isOfOrder) || prev.get(FORCED_ORIGIN) >= seq) {
        faults.push(`I15: ${this.#name} writes entry ${seq} before what it depends on`);
      }
    }
    return faults;
  }
}

type Missing = { readonly origin: Origin };

const isOfOrder = ({ origin }: Missing): boolean => isReservedOrigin(origin);

/** This disk does not count the entries of generations after a recovery. */
const isOfLaterOrder = (missing: Missing): boolean =>
  isOfOrder(missing) && missing.origin !== FORCED_ORIGIN;

function enter(item: DiskItem, held: TimestampBuilder, log: ForcedLog): void {
  if (item.kind === 'record') return held.advance(item.record.origin, item.record.seq);
  log.apply(item.transition);
  enterCommitted(log, held);
}

/** Advances `!0` to the last committed update. */
function enterCommitted(log: ForcedLog, held: TimestampBuilder): void {
  const last = log.lastUpdateUpTo(log.commit);
  if (last > 0) held.advance(FORCED_ORIGIN, last);
}
