/**
 * Lets connected replicas copy their states one at a time, because a copy pauses its replica (rule A14). This is
 * Ricart and Agrawala's mutual exclusion: a replica asks all peers, and the lowest ticket goes first.
 */

import type { Name } from '../../../base/ids.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId } from '../../../replica/interface/events.js';
import type { SnapshotTurn } from '../../../wire/messages/membership.js';

/** A peer with a hanging disk must not hold up the others for longer. */
const PATIENCE_MS = 60_000;

export interface SnapshotLockInit {
  readonly name: Name;
  readonly scheduler: Scheduler;
  /** The connections to the replicas that share the lock. */
  readonly peers: () => readonly LinkId[];
  readonly links: { send(link: LinkId, message: SnapshotTurn): void };
  readonly onAcquired: () => void;
}

interface Request {
  readonly ticket: number;
  /** Empty while this replica holds the lock. */
  readonly awaited: Set<LinkId>;
  readonly timer: TimerHandle;
}

export class SnapshotLock {
  readonly #init: SnapshotLockInit;
  #highestTicket = 0;
  #request: Request | null = null;
  /** The tickets of the peers that wait for this replica to release the lock. */
  readonly #deferred = new Map<LinkId, number>();

  constructor(init: SnapshotLockInit) {
    this.#init = init;
  }

  /** Returns whether this replica holds the lock. If not, `onAcquired` follows. */
  acquire(): boolean {
    if (this.#request === null) {
      const { peers, scheduler, onAcquired } = this.#init;
      const awaited = new Set(peers());
      const timer = scheduler.after(PATIENCE_MS, () => {
        awaited.clear();
        onAcquired();
      });
      this.#request = { ticket: ++this.#highestTicket, awaited, timer };
      this.askAwaited();
    }
    return this.#request.awaited.size === 0;
  }

  /** Asks the peers that have not granted the request. Repeating that is safe, and replaces a lost message. */
  askAwaited(): void {
    if (this.#request === null) return;
    for (const link of this.#request.awaited) this.#send(link, 'ask', this.#request.ticket);
  }

  /** Releases the lock, or withdraws the request for it. */
  release(): void {
    if (this.#request === null) return;
    this.#request.timer.cancel();
    this.#request = null;
    for (const [link, ticket] of this.#deferred) this.#send(link, 'grant', ticket);
    this.#deferred.clear();
  }

  onMessage(link: LinkId, { step, ticket, name }: SnapshotTurn): void {
    const own = this.#request;
    if (step === 'grant') {
      if (own?.ticket === ticket) this.#stopAwaiting(link);
      return;
    }
    this.#highestTicket = Math.max(this.#highestTicket, ticket);
    // A peer that is not awaited has granted this request already, or has connected since.
    const goesFirst =
      own !== null &&
      (!own.awaited.has(link) ||
        own.ticket < ticket ||
        (own.ticket === ticket && this.#init.name < name));
    if (goesFirst) this.#deferred.set(link, ticket);
    else this.#send(link, 'grant', ticket);
  }

  onLinkDown(link: LinkId): void {
    this.#deferred.delete(link);
    this.#stopAwaiting(link);
  }

  #stopAwaiting(link: LinkId): void {
    const awaited = this.#request?.awaited;
    if (awaited?.delete(link) === true && awaited.size === 0) this.#init.onAcquired();
  }

  #send(link: LinkId, step: SnapshotTurn['step'], ticket: number): void {
    this.#init.links.send(link, { kind: 'snapshot-turn', step, ticket, name: this.#init.name });
  }
}
