/**
 * Tracks the members with which a replica cannot exchange records, because one side rejects the other's. Such a
 * replica reconnects again and again, and would otherwise look healthy (rule I).
 */

import type { Name } from '../../base/ids.js';
import { majorityIn } from '../../log/membership.js';
import type { LinkId } from '../../replica/interface/events.js';
import type { ReplicaState } from '../../replica/state.js';
import type { Rejected } from '../../wire/messages.js';
import type { DriverPart } from './parts.js';

/** A peer that still objects rejects a new connection at the first gossip. This many ticks without that end the matter. */
const CALM_TICKS = 2;

export class Rejections implements DriverPart {
  readonly #state: ReplicaState;
  readonly #byPeer = new Map<Name, { readonly reason: string; calmTicks: number }>();

  constructor(state: ReplicaState) {
    this.#state = state;
  }

  /** Notes that either side has rejected a message on this link. */
  note(link: LinkId, { code, message }: Pick<Rejected, 'code' | 'message'>): void {
    const peer = this.#state.peerByLink.get(link);
    if (peer === undefined || (code !== 'INVALID' && code !== 'VERSION')) return;
    this.#byPeer.set(peer.name, { reason: message, calmTicks: 0 });
  }

  eachSecond(): void {
    for (const [name, rejection] of this.#byPeer) {
      const peer = this.#state.peers.get(name);
      rejection.calmTicks = peer?.link === null ? 0 : rejection.calmTicks + 1;
      if (rejection.calmTicks >= CALM_TICKS) this.#byPeer.delete(name);
    }
  }

  /**
   * Describes the rejections if they leave this replica without a majority, and is null otherwise. One outdated
   * member must not take all the others out of service.
   */
  get waitsFor(): string | null {
    if (this.#byPeer.size === 0) return null;
    const { membership, peers, self } = this.#state;
    const { configuration } = membership;
    const names = configuration.members.map(({ name }) => name);
    const rejecting = names.filter((name) => this.#byPeer.has(name));
    const working = names.filter(
      (name) => name === self.name || (!rejecting.includes(name) && peers.get(name)?.link != null),
    );
    const [first] = rejecting;
    if (first === undefined || working.length >= majorityIn(configuration)) return null;
    return `an exchange of records with ${rejecting.join(', ')} (${this.#byPeer.get(first)?.reason})`;
  }
}
