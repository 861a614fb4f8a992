/**
 * Whether a cluster is there already, for a process that would found one. It asks wherever it was told to;
 * and it listens for a while, for the members of a cluster that miss it dial it by themselves: so also a
 * founder that was told no address, and has lost its disk, finds its cluster again (rule C1).
 */

import type { Hello } from '../../../wire/messages.js';
import { type Asker, askReplica, ASKS } from '../../shared/ask-replica.js';
import type { Seeds } from '../replica-components.js';
import { findsCluster } from './join.js';
import { clusterMissing, type FirstCluster } from './second-cluster.js';

/**
 * Members dial one that is lost after `LOST_MS`, a second for the next look included, and then every
 * `LIMITS.reconnectMaxMs` at least.
 */
const LISTEN_MS = 3000;
/** Between two rounds of all addresses. */
const PAUSE_MS = 500;

export interface LookoutInit {
  readonly asker: Asker;
  readonly seeds: Seeds | null;
  /** False where the cluster to be founded is known by its id: whoever drew that knows that it is new. */
  readonly listens: boolean;
}

export class Lookout {
  readonly #init: LookoutInit;
  readonly #untilMs: number;
  #first: FirstCluster | null = null;
  #isStopped = false;

  constructor(init: LookoutInit) {
    const { asker, listens } = init;
    this.#init = init;
    this.#untilMs = asker.scheduler.monotonicMs() + (listens ? LISTEN_MS : 0);
  }

  /** In words, for people who wait. */
  get waitsFor(): string {
    const trouble = this.#init.seeds?.trouble ?? null;
    return `word whether there is a cluster already${trouble === null ? '' : ` (${trouble})`}`;
  }

  /** In words, what it does. */
  get how(): string {
    const seconds = this.#init.listens ? `, for ${LISTEN_MS / 1000} s` : '';
    return `whether one is there already${seconds}`;
  }

  /** The cluster that told of itself last. */
  get first(): FirstCluster | null {
    return this.#first;
  }

  /** Somebody came to the door. */
  onCaller(hello: Hello): void {
    const { asker, listens } = this.#init;
    const { name, service } = asker;
    if (listens) this.#first = clusterMissing(name, service.name, hello) ?? this.#first;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Resolves with false only where nobody knows of one, however long somebody cannot tell. */
  async findsCluster(): Promise<boolean> {
    const { asker, seeds } = this.#init;
    await seeds?.firstLook?.();
    while (!this.#isStopped) {
      if (this.#first !== null) return true;
      const addresses = seeds?.addresses() ?? [];
      // Before it asks: one round at least is made after whatever came late.
      const isLast = asker.scheduler.monotonicMs() >= this.#untilMs;
      if (addresses.length > 0 && (await findsCluster(asker, addresses))) return true;
      if (isLast && this.#first === null) return false;
      await new Promise<void>((resolve) => {
        asker.scheduler.after(PAUSE_MS, resolve);
      });
    }
    return false;
  }
}

/**
 * Whether this replica's cluster still misses it: by the newest word of `told` and of the members at these
 * addresses, for one that was away may not have heard yet that this replica was retired there.
 */
export async function isMissed(
  asker: Asker,
  addresses: readonly string[],
  told: readonly Hello[] = [],
): Promise<boolean> {
  const answers = addresses.map(async (address) => {
    try {
      const { conversation, hello } = await askReplica({ ...asker, name: ASKS }, address);
      conversation.close('only asked who is missing');
      return [hello];
    } catch {
      return [];
    }
  });
  const words = [...told, ...(await Promise.all(answers)).flat()];
  const [newest] = words
    .filter((hello) => hello.role === 'replica')
    .sort((one, other) => other.cluster.epoch - one.cluster.epoch);
  return newest !== undefined && clusterMissing(asker.name, asker.service.name, newest) !== null;
}
