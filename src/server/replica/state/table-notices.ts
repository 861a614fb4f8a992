/** Notifies front ends when a table that they follow has changed. Without a follower, no write is tracked. */

import type { TableTracking } from '../../../platform/ports/database.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId, Links } from '../../../platform/runtime/links.js';
import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { Message } from '../../../wire/messages.js';
import type { DriverPart } from '../parts.js';

/** The first change is reported at once. Further changes within this time share the next notice. */
const PAUSE_MS = 5;

interface TableNoticesInit {
  readonly scheduler: Scheduler;
  readonly links: Links;
  readonly tracking: TableTracking | undefined;
  readonly valueTimestamp: () => VectorTimestamp;
}

export class TableNotices implements DriverPart {
  readonly kinds = ['follow-table'] as const;
  readonly #init: TableNoticesInit;
  /** For each table, its followers with the timestamp of their last notice. */
  readonly #followers = new Map<string, Map<LinkId, VectorTimestamp>>();
  #pause: TimerHandle | null = null;

  constructor(init: TableNoticesInit) {
    this.#init = init;
  }

  onMessage(link: LinkId, { table, on }: Extract<Message, { kind: 'follow-table' }>): void {
    this.#follow(link, table, on);
  }

  #follow(link: LinkId, table: string, on: boolean): void {
    const { tracking, links, valueTimestamp } = this.#init;
    if (tracking === undefined) return;
    const followers = this.#followers.get(table) ?? new Map<LinkId, VectorTimestamp>();
    if (on) {
      // The table may have changed since the answer that named it. A known follower gets its last notice again.
      const timestamp = followers.get(link) ?? valueTimestamp();
      this.#followers.set(table, followers.set(link, timestamp));
      links.send(link, { kind: 'table-changed', table, timestamp });
    } else if (followers.delete(link) && followers.size === 0) this.#followers.delete(table);
    tracking.recordsChanges = this.#followers.size > 0;
  }

  onLinkDown(link: LinkId): void {
    for (const table of this.#followers.keys()) this.#follow(link, table, false);
  }

  /** Reports the changes of executed updates. Called after each turn. */
  flush(): void {
    if (this.#followers.size === 0 || this.#pause !== null) return;
    if (!this.#report(this.#init.valueTimestamp)) return;
    this.#pause = this.#init.scheduler.after(PAUSE_MS, () => {
      this.#pause = null;
      this.flush();
    });
  }

  /** `forget` changes tables without advancing the timestamp, so its notices have none. */
  afterForget(): void {
    this.#report(() => null);
  }

  stop(): void {
    this.#pause?.cancel();
  }

  /** Returns whether a followed table had changed. */
  #report(timestampOf: () => VectorTimestamp | null): boolean {
    const { tracking, links } = this.#init;
    let hasSent = false;
    for (const table of tracking?.takeChanged() ?? []) {
      const followers = this.#followers.get(table);
      if (followers === undefined) continue;
      const timestamp = timestampOf();
      for (const link of followers.keys()) {
        if (timestamp !== null) followers.set(link, timestamp);
        links.send(link, { kind: 'table-changed', table, timestamp });
        hasSent = true;
      }
    }
    return hasSent;
  }
}
