/**
 * What a replica says of its own part in the cluster (docs/rules.md): a label is told only by a member
 * whose start is claimed, once the disk knows that the configuration is committed, and it never goes
 * back, whatever crashes (I25, I26). Written without a look at how the core decides it.
 */

import type { MemberId, Name } from '../../src/base/ids.js';
import { majorityIn } from '../../src/log/membership.js';
import type { Disk } from './disk.js';
import type { Travelling } from './greeting.js';

export class EpochAudit {
  readonly #name: Name;
  readonly #id: MemberId;
  /** The greatest label that this identity has told, in whatever life. */
  #told = 0;
  /** Who has granted this start. */
  #granted = new Set<Name>();

  constructor(name: Name, id: MemberId) {
    this.#name = name;
    this.#id = id;
  }

  /** Another start: nobody has granted that one yet. */
  begin(): void {
    this.#granted = new Set([this.#name]);
  }

  /** `by`: who it came from; null where the connection is over. */
  granted(by: Name | null): void {
    if (by !== null) this.#granted.add(by);
  }

  /** What is wrong with saying this, with such a disk. */
  faultsOf({ configurations }: Disk, message: Travelling): string[] {
    const label = labelOf(message);
    if (label === 0) return [];
    const told = this.#told;
    this.#told = Math.max(told, label);
    const what = `${this.#name} sends ${message.kind} under label ${label}`;
    if (label < told) return [`I25: ${what}, and has told ${told} before`];
    const configuration = configurations.get(label);
    if (configuration === undefined) {
      return [`I25: ${what}, which its disk does not know to be committed`];
    }
    if (message.kind === 'configuration' || message.kind === 'frozen') return [];
    if (!configuration.members.some(({ id }) => id === this.#id)) {
      return [`I25: ${what}, and is no member of it`];
    }
    const grants = configuration.members.filter(({ name }) => this.#granted.has(name)).length;
    return grants >= majorityIn(configuration) ? [] : [`I25: ${what}, and is not claimed`];
  }
}

function labelOf(message: Travelling): number {
  switch (message.kind) {
    case 'acknowledged':
    case 'answer':
    case 'collected':
    case 'heartbeat':
    case 'gossip':
    case 'fetched':
    case 'frozen':
      return message.epoch;
    case 'configuration':
      return message.configuration.epoch;
    default:
      return 0;
  }
}
