/** Follows at every replica the ranges that watched queries have read, and keeps the latest notices of changes. */

import { LIMITS } from '../../../base/limits.js';
import { groupingOf, inBatches, tableOf } from '../../../base/rows/range-names.js';
import type { LinkId, Links } from '../../../platform/runtime/links.js';
import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { MessageOf } from '../../../wire/messages.js';

export interface Notice {
  /** Counts all notices of this front end. */
  readonly serial: number;
  readonly atMs: number;
  /** An answer that covers this timestamp shows the change. Null for a change by `forget`. */
  readonly timestamp: VectorTimestamp | null;
}

type Reader = (notice: Notice) => void;

/** A range or a grouping. The readers of a range also read its grouping, which a large write changes as a whole. */
interface Followed {
  readonly readers: Set<Reader>;
  readonly notices: Map<LinkId | 'forget', Notice>;
}

/** Messages in both directions have serials, so that a loss shows. */
interface Replica {
  readonly link: LinkId;
  sent: number;
  received: number;
  /** The first loss between two checks is repaired at once, and further losses at the next check. */
  losses: number;
}

export class FollowedTables {
  /** The serial of the latest notice. */
  serial = 0;
  readonly #links: Pick<Links, 'send'>;
  readonly #replicas = new Map<LinkId, Replica>();
  readonly #followed = new Map<string, Followed>();

  constructor(links: Pick<Links, 'send'>) {
    this.#links = links;
  }

  /** Replaces the ranges whose notices `reader` receives. */
  move(reader: Reader, from: readonly string[], to: readonly string[]): void {
    const kept = new Set<string>();
    const added: string[] = [];
    for (const range of to) {
      const hasRoom = this.#followed.has(range) || this.#followed.size < LIMITS.followedRanges;
      for (const name of hasRoom ? [groupingOf(range), range] : [tableOf(range)]) {
        kept.add(name);
        if (this.#join(reader, name)) added.push(name);
      }
    }
    const dropped: string[] = [];
    for (const range of from) {
      for (const name of [range, groupingOf(range), tableOf(range)])
        if (!kept.has(name) && this.#leave(reader, name)) dropped.push(name);
    }
    if (added.length + dropped.length === 0) return;
    for (const replica of this.#replicas.values()) {
      if (added.length > 0) for (const add of inBatches(added)) this.#send(replica, add, []);
      if (dropped.length > 0) for (const drop of inBatches(dropped)) this.#send(replica, [], drop);
    }
  }

  /** Returns whether the name had no reader. */
  #join(reader: Reader, name: string): boolean {
    if (this.#followed.get(name)?.readers.add(reader) !== undefined) return false;
    this.#followed.set(name, { readers: new Set([reader]), notices: new Map() });
    return true;
  }

  /** Returns whether the name has lost its last reader. */
  #leave(reader: Reader, name: string): boolean {
    const readers = this.#followed.get(name)?.readers;
    if (readers?.delete(reader) !== true || readers.size > 0) return false;
    this.#followed.delete(name);
    return true;
  }

  noticesOf(ranges: readonly string[]): Notice[] {
    const notices = new Set<Notice>();
    for (const range of ranges) {
      for (const name of this.#followed.has(range) ? [groupingOf(range), range] : [tableOf(range)])
        for (const notice of this.#followed.get(name)?.notices.values() ?? []) notices.add(notice);
    }
    return [...notices];
  }

  onChanged(link: LinkId, message: MessageOf<'ranges-changed'>, atMs: number): void {
    const { names, timestamp } = message;
    if (!this.#isNew(link, message.serial)) return;
    const notice = { serial: ++this.serial, atMs, timestamp };
    for (const name of names) {
      const followed = this.#followed.get(name);
      if (followed === undefined) continue;
      if (timestamp !== null && followed.notices.get(link)?.timestamp?.equals(timestamp) === true)
        continue;
      followed.notices.set(timestamp === null ? 'forget' : link, notice);
      for (const reader of followed.readers) reader(notice);
    }
  }

  /** Returns false for a duplicate or late notice, and repairs the loss of earlier notices. */
  #isNew(link: LinkId, serial: number): boolean {
    const replica = this.#replicas.get(link);
    if (replica === undefined || serial <= replica.received) return false;
    if (serial > replica.received + 1 && ++replica.losses === 1) this.#followAll(replica);
    replica.received = serial;
    return true;
  }

  /** Checks that no message was lost. A replica answers an empty message with an empty notice. */
  followAgain(): void {
    for (const replica of this.#replicas.values()) {
      if (replica.losses > 1) this.#followAll(replica);
      this.#send(replica, [], []);
      replica.losses = 0;
    }
  }

  onReplicaUp(link: LinkId): void {
    const replica = this.#replicas.get(link) ?? { link, sent: 0, received: 0, losses: 0 };
    this.#replicas.set(link, replica);
    if (this.#followed.size > 0) this.#followAll(replica);
  }

  onReplicaDown(link: LinkId): void {
    this.#replicas.delete(link);
    for (const { notices } of this.#followed.values()) notices.delete(link);
  }

  #followAll(replica: Replica): void {
    for (const [index, add] of inBatches([...this.#followed.keys()]).entries())
      this.#send(replica, add, [], index === 0);
  }

  #send(replica: Replica, add: readonly string[], drop: readonly string[], replaces = false): void {
    const serial = ++replica.sent;
    this.#links.send(replica.link, { kind: 'follow-ranges', serial, replaces, add, drop });
  }
}
