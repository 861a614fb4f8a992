/** Follows at every replica the tables that watched queries have read, and keeps the latest notices of changes. */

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

interface Table {
  readonly readers: Set<Reader>;
  readonly notices: Map<LinkId | 'forget', Notice>;
}

export class FollowedTables {
  /** The serial of the latest notice. */
  serial = 0;
  readonly #links: Pick<Links, 'send'>;
  readonly #replicas = new Set<LinkId>();
  readonly #tables = new Map<string, Table>();

  constructor(links: Pick<Links, 'send'>) {
    this.#links = links;
  }

  /** Replaces the tables whose notices `reader` receives. */
  move(reader: Reader, from: readonly string[], to: readonly string[]): void {
    for (const table of to) {
      if (!this.#tables.has(table)) {
        this.#tables.set(table, { readers: new Set(), notices: new Map() });
        this.#follow(table, true);
      }
      this.#tables.get(table)?.readers.add(reader);
    }
    for (const table of from) {
      const readers = to.includes(table) ? undefined : this.#tables.get(table)?.readers;
      if (readers?.delete(reader) !== true || readers.size > 0) continue;
      this.#tables.delete(table);
      this.#follow(table, false);
    }
  }

  noticesOf(tables: readonly string[]): Notice[] {
    return tables.flatMap((table) => [...(this.#tables.get(table)?.notices.values() ?? [])]);
  }

  onChanged(link: LinkId, { table, timestamp }: MessageOf<'table-changed'>, atMs: number): void {
    const followed = this.#tables.get(table);
    if (followed === undefined) return;
    if (timestamp !== null && followed.notices.get(link)?.timestamp?.equals(timestamp) === true)
      return;
    const notice = { serial: ++this.serial, atMs, timestamp };
    followed.notices.set(timestamp === null ? 'forget' : link, notice);
    for (const reader of followed.readers) reader(notice);
  }

  /** Makes every replica repeat its last notice of each table. `onChanged` skips those that had arrived. */
  followAgain(): void {
    for (const table of this.#tables.keys()) this.#follow(table, true);
  }

  onReplicaUp(link: LinkId): void {
    this.#replicas.add(link);
    for (const table of this.#tables.keys())
      this.#links.send(link, { kind: 'follow-table', table, on: true });
  }

  onReplicaDown(link: LinkId): void {
    this.#replicas.delete(link);
    for (const { notices } of this.#tables.values()) notices.delete(link);
  }

  #follow(table: string, on: boolean): void {
    for (const link of this.#replicas) this.#links.send(link, { kind: 'follow-table', table, on });
  }
}
