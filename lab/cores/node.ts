/** A place where a replica core may run, and its data directory there. */

import type { MemberId, Name } from '../../src/base/ids.js';
import type { LogRecord } from '../../src/log/record.js';
import type { ReplicaState, SnapshotState } from '../../src/replica/state.js';
import type { Trace } from '../../src/wire/messages.js';
import type { Core } from './core.js';
import { Disk } from './disk.js';
import { EpochAudit } from './epoch-audit.js';
import { Stock } from './stock.js';

/** A snapshot, and how much of the journal it covers. */
export interface Saved {
  readonly items: number;
  readonly transitions: number;
  readonly snapshot: SnapshotState;
  readonly service: Stock;
}

/** A data directory: the first snapshot, the journal since then, and perhaps a later snapshot. */
export interface Directory {
  readonly member: MemberId;
  readonly joins: 'add' | 'replace' | null;
  readonly beginning: Saved;
  readonly disk: Disk;
  saved: Saved | null;
  /** The number of starts on this directory. */
  boots: number;
  /** Damage has removed a part of the journal. */
  readonly hasForgotten: boolean;
  readonly epochs: EpochAudit;
}

export function newDirectory(
  name: Name,
  member: MemberId,
  snapshot: SnapshotState,
  more: { readonly joins?: Directory['joins']; readonly service?: Stock } = {},
): Directory {
  const { joins = null, service = new Stock() } = more;
  return {
    ...{ member, joins, boots: 0, saved: null, hasForgotten: false },
    beginning: { items: 0, transitions: 0, snapshot, service },
    disk: new Disk(name, snapshot),
    epochs: new EpochAudit(name, member),
  };
}

/** Copies the synced part of a directory. With `items`, simulates damage after that many items. */
export function copyOf(name: Name, directory: Directory, items?: number): Directory {
  const { saved, member } = directory;
  const disk = directory.disk.copy(items);
  const isWhole = saved !== null && saved.items <= disk.synced;
  return {
    ...directory,
    ...{ disk, saved: isWhole ? saved : null, epochs: new EpochAudit(name, member) },
    hasForgotten: items !== undefined,
  };
}

export class Node {
  /** The machine of the process. A clone has its own place, but the name of its original. */
  readonly place: string;
  readonly name: Name;
  directory: Directory | null = null;
  /** Null while the process is down. */
  core: Core | null = null;
  service = new Stock();
  /** Counts starts and ends, so that the timers of an earlier life do nothing. */
  life = 0;
  isWriting = false;
  isSaving = false;
  wakeAtMs = Number.POSITIVE_INFINITY;
  /** Events during a pause are processed afterwards, in order. */
  pausedUntilMs = 0;
  deferred: ((core: Core) => void)[] = [];
  /** Updates of the previous identity, to resubmit after the join. */
  takenOver: readonly LogRecord[] = [];
  /** How the process wants to join, while it waits for a snapshot. */
  wants: 'add' | 'replace' | null = null;
  /** Why its last process ended by itself. */
  ended: string | null = null;
  readonly trace: Trace[] = [];

  constructor(name: string, place = name) {
    this.name = name as Name;
    this.place = place;
  }

  get state(): ReplicaState | null {
    return this.core?.state ?? null;
  }

  /** Resets the state of the process for a new start. */
  renew(): void {
    this.life++;
    this.ended = null;
    this.isWriting = false;
    this.isSaving = false;
    this.wakeAtMs = Number.POSITIVE_INFINITY;
    this.pausedUntilMs = 0;
    this.deferred = [];
  }
}
