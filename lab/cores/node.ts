/** A place where a replica core may run, and its data directory there. */

import type { MemberId, Name } from '../../src/base/ids.js';
import type { LogRecord } from '../../src/log/record.js';
import type { ReplicaState, SnapshotState } from '../../src/replica/state.js';
import type { Trace } from '../../src/wire/messages.js';
import type { Core } from './core.js';
import { Disk } from './disk.js';
import { EpochAudit } from './epoch-audit.js';
import { Stock } from './stock.js';

/** A state to start from, with how much of the journal it stands for. */
export interface Saved {
  readonly items: number;
  readonly transitions: number;
  readonly snapshot: SnapshotState;
  readonly service: Stock;
}

/** A data directory: a beginning, what the journal was given since, and perhaps a snapshot in between. */
export interface Directory {
  readonly member: MemberId;
  readonly joins: 'add' | 'replace' | null;
  readonly beginning: Saved;
  readonly disk: Disk;
  saved: Saved | null;
  /** Starts of a process on it. */
  boots: number;
  /** A part of what was on it is gone. */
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

/** A copy as `cp -r` makes one, of what was written by then; or what damage leaves: the first `items`. */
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
  /** Where its process runs: a copy of a directory has another place than the original, and the same name. */
  readonly place: string;
  readonly name: Name;
  directory: Directory | null = null;
  /** Null while the process is down. */
  core: Core | null = null;
  service = new Stock();
  /** Counts starts and ends: what an earlier life had under way is over. */
  life = 0;
  isWriting = false;
  isSaving = false;
  wakeAtMs = Number.POSITIVE_INFINITY;
  /** It stands still until then: what happens meanwhile is processed afterwards, in order. */
  pausedUntilMs = 0;
  deferred: ((core: Core) => void)[] = [];
  /** Updates of its earlier identity, to be given back once it is a member. */
  takenOver: readonly LogRecord[] = [];
  /** Set when it begins anew: how it wants to join. */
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

  /** Another life begins, with nothing under way. */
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
