/**
 * Checks the epoch in each message of one identity (I25, I26). The sender must be a member with a granted start, and
 * its disk must hold the commit of that configuration. The epoch never decreases, even after a crash.
 */

import type { MemberId, Name } from '../../src/base/ids.js';
import { majorityIn } from '../../src/log/membership.js';
import { epochOf, needsClaim } from '../invariants/epochs.js';
import type { Disk } from './disk.js';
import type { Travelling } from './greeting.js';

export class EpochAudit {
  readonly #name: Name;
  readonly #id: MemberId;
  /** The greatest epoch that any start of this identity has sent. */
  #greatest = 0;
  /** The members that have granted this start. */
  #granted = new Set<Name>();

  constructor(name: Name, id: MemberId) {
    this.#name = name;
    this.#id = id;
  }

  /** Forgets the grants of the previous start. */
  begin(): void {
    this.#granted = new Set([this.#name]);
  }

  /** `by` is null if the grant arrived on a closed link. */
  granted(by: Name | null): void {
    if (by !== null) this.#granted.add(by);
  }

  /** Returns the violations in a message. */
  faultsOf({ configurations }: Disk, message: Travelling): string[] {
    if (message.kind === 'greeting') return [];
    const epoch = epochOf(message);
    if (epoch === 0) return [];
    const greatest = this.#greatest;
    this.#greatest = Math.max(greatest, epoch);
    const what = `${this.#name} sends ${message.kind} in epoch ${epoch}`;
    if (epoch < greatest) return [`I25: ${what}, and has sent ${greatest} before`];
    const configuration = configurations.get(epoch);
    if (configuration === undefined) {
      return [`I25: ${what}, which its disk does not know to be committed`];
    }
    if (!needsClaim(message)) return [];
    if (!configuration.members.some(({ id }) => id === this.#id)) {
      return [`I25: ${what}, and is no member of it`];
    }
    const grants = configuration.members.filter(({ name }) => this.#granted.has(name)).length;
    return grants >= majorityIn(configuration) ? [] : [`I25: ${what}, and is not claimed`];
  }
}
