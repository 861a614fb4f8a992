/**
 * The last executed record of each replica, and the last forced update. A branch and a member show each other these
 * records, which exposes a copy that has given their positions to other updates (rule L5).
 */

import {
  type MemberId,
  memberOf,
  type Name,
  nameOf,
  type Origin,
  type SessionId,
} from '../base/ids.js';
import type { Stamp } from '../timestamp/stamp.js';
import { isGroup, type RecordBody, type UpdateBody } from './record.js';

export interface LastRecord {
  readonly origin: Origin;
  readonly seq: number;
  /** The body's digest, and the id and stamp of its first update. */
  readonly digest: string;
  readonly session: SessionId;
  readonly n: number;
  readonly stamp: Stamp;
}

export class LastRecords {
  readonly #byOrigin: Map<Origin, LastRecord>;

  constructor(kept: readonly LastRecord[] = []) {
    this.#byOrigin = new Map(kept.map((last) => [last.origin, last]));
  }

  note(origin: Origin, seq: number, body: RecordBody): void {
    if (!this.#byOrigin.has(origin)) this.#forgetName(nameOf(origin));
    const { session, n, stamp } = isGroup(body) ? (body.updates[0] as UpdateBody) : body;
    this.#byOrigin.set(origin, { origin, seq, digest: body.digest, session, n, stamp });
  }

  /** Null stands for the forced log. */
  of(creators: readonly (MemberId | null)[]): LastRecord[] {
    return this.kept().filter(({ origin }) => creators.includes(memberOf(origin)));
  }

  kept(): LastRecord[] {
    return [...this.#byOrigin.values()];
  }

  #forgetName(name: Name): void {
    for (const origin of this.#byOrigin.keys())
      if (nameOf(origin) === name) this.#byOrigin.delete(origin);
  }
}
