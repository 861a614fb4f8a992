/** How a process finds or founds its cluster (rule C1). */

import type { AddressSource } from '../../../platform/runtime/address-book.js';
import type { MemberAddress } from '../../../wire/messages.js';

export interface WantedCluster {
  /** The addresses in `--members`, which override those that the members advertise. */
  readonly listed: readonly MemberAddress[];
  /** Without data: found a cluster, once all seeds have reported that they have none. */
  readonly founds: boolean;
  /** The addresses of replicas to join, if any were given. */
  readonly seeds: AddressSource | null;
  /** Without data: take the place of a dead member of the same name. */
  readonly replaces: boolean;
  /** The cluster to found, or the only one to join; null: a new one, or any. */
  readonly clusterId: string | null;
}

interface Flags {
  readonly name: string;
  readonly members: readonly MemberAddress[];
  readonly init: boolean;
  readonly replace: boolean;
  readonly clusterId: string | null;
}

/** With `--members`, the lowest name founds. So lists in different orders have the same founder. */
export function wantedCluster(flags: Flags, seeds: AddressSource | null): WantedCluster {
  const { name, members: listed, init, replace, clusterId } = flags;
  const isListed = listed.length > 0;
  const founds = isListed ? listed.every((each) => name <= each.name) : init;
  return { listed, founds, seeds, replaces: replace || isListed, clusterId };
}
