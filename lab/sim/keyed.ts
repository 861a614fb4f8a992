/** A cluster key between simulated processes: the way in is another one, and all that is promised holds. */

import { KeyedTransport } from '../../src/platform/access/keyed-transport.js';
import { drawSecret, keyOf } from '../../src/platform/access/shared-keys.js';
import type { Name } from '../../src/base/ids.js';
import type { Scheduler } from '../../src/platform/ports/scheduler.js';
import type { Transport } from '../../src/platform/ports/transport.js';
import type { MemoryNetwork } from '../network/memory-transport.js';

/** The seed decides nothing of it: the bytes differ, their number and when they are sent do not. */
const KEYS = [keyOf(drawSecret())];

interface Parts {
  readonly network: MemoryNetwork;
  readonly scheduler: Scheduler;
  /** Of replicas: one may run on a machine of another name. */
  readonly machines: ReadonlyMap<string, { readonly replica: Name }>;
  readonly frontends: readonly { readonly name: Name }[];
}

/** The transport of a replica or front end with a key; clients have none. */
export function withKey(parts: Parts, host: Name, name: Name): Transport {
  const { network, scheduler, machines, frontends } = parts;
  if (!machines.has(host) && !frontends.some((each) => each.name === host)) {
    return network.transport(host);
  }
  const replica = machines.get(name)?.replica;
  const guards = replica !== undefined;
  // Who dials opens, shows the key and says hello; who is dialled shows it and says hello.
  const inner = network.transport(host, { dialled: 3, taken: guards ? 2 : 1 });
  return new KeyedTransport({ inner, scheduler, name: replica ?? name, guards, keys: () => KEYS });
}
