import { compareNames, type Name } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { MemberAddress } from '../../../wire/messages.js';

/**
 * The union of the front ends that the replicas report. The last replica's list is kept after it disconnects,
 * because an old list is better than none.
 */
export class KnownFrontends {
  readonly #self: () => MemberAddress;
  readonly #byReplica = new Map<LinkId, readonly MemberAddress[]>();
  /** The last replica's list, while no connected replica has reported one. */
  #leftOver: readonly MemberAddress[] = [];

  constructor(self: () => MemberAddress) {
    this.#self = self;
  }

  /** The front ends that each connected replica reaches. */
  get byReplica(): ReadonlyMap<LinkId, readonly MemberAddress[]> {
    return this.#byReplica;
  }

  tell(link: LinkId, frontends: readonly MemberAddress[]): void {
    this.#byReplica.set(link, frontends);
    this.#leftOver = [];
  }

  /** A replica went away. */
  forget(link: LinkId): void {
    const told = this.#byReplica.get(link);
    this.#byReplica.delete(link);
    if (told !== undefined && this.#byReplica.size === 0) this.#leftOver = told;
  }

  /** Lists all front ends by name, including this process. */
  list(): MemberAddress[] {
    const { name, address } = this.#self();
    const byName = new Map<Name, MemberAddress>([[name, { name, address }]]);
    for (const frontends of [...this.#byReplica.values(), this.#leftOver]) {
      for (const frontend of frontends) {
        if (byName.size === LIMITS.frontendsTold) break;
        if (frontend.name !== name) byName.set(frontend.name, frontend);
      }
    }
    return [...byName.values()].sort((one, other) => compareNames(one.name, other.name));
  }
}
