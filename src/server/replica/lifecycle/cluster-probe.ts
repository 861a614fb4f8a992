/**
 * Makes sure that no cluster exists before a replica founds one (rule C1). The replica may have lost its disk, and any
 * silent peer may hold the data. So every peer must report that it has no cluster. The probe also listens, because
 * members dial a peer that they miss.
 */

import { isError } from '../../../base/any-realm.js';
import { pause } from '../../../platform/runtime/retry.js';
import type { Hello, ReplicaHello } from '../../../wire/messages.js';
import { ANONYMOUS, helloAt, PeerRefusal } from '../../shared/ask.js';
import { clusterMissing, type FirstCluster } from '../../shared/which-cluster.js';
import type { LifecycleContext } from './context.js';

/**
 * How long a founder listens. Members first dial a lost peer within two seconds (../peer-connections.ts), and then at
 * least every `LIMITS.reconnectMaxMs`.
 */
const LISTEN_MS = 3000;
const PAUSE_MS = 500;

type Answer = ReplicaHello | Error;

/** A refusal proves a cluster too. UNAVAILABLE proves nothing: that peer may be loading its data. */
const provesCluster = (answer: Answer): boolean =>
  !isError(answer) || (answer instanceof PeerRefusal && answer.code !== 'UNAVAILABLE');

export const hasNoCluster = (answer: Answer): boolean =>
  answer instanceof PeerRefusal && answer.notServing?.hasNoCluster === true;

export class ClusterProbe {
  readonly #context: LifecycleContext;
  readonly #isRestored: boolean;
  /** 0 if the cluster's id was given: the launcher that drew the id knows that the cluster is new. */
  readonly listenMs: number;
  /** The latest cluster that dialled and lists this replica as a member. */
  first: FirstCluster | null = null;

  /** `isRestored`: the founder has a restored backup. */
  constructor(context: LifecycleContext, isRestored: boolean) {
    this.#context = context;
    this.#isRestored = isRestored;
    this.listenMs = context.init.cluster.clusterId === null ? LISTEN_MS : 0;
  }

  get waitsFor(): string {
    const { obstacle, init } = this.#context;
    const problem = init.cluster.seeds?.problem ?? null;
    const answer = 'an answer whether there is a cluster already';
    return obstacle ?? (problem === null ? answer : `${answer} (${problem})`);
  }

  onCaller(hello: Hello): void {
    const { name, service } = this.#context.asker;
    // A branch cannot bring the old cluster back, so its call proves nothing after a restore.
    if (this.#isRestored && hello.role === 'replica' && hello.branch !== undefined) return;
    if (this.listenMs > 0) this.first = clusterMissing(name, service.name, hello) ?? this.first;
  }

  /** Whether the caller may found a cluster. Of two founders that ask each other, only the lower name may. */
  yieldsTo({ name }: { readonly name: string }): boolean {
    return this.first === null && (name === ANONYMOUS || name <= this.#context.init.name);
  }

  /** Waits without limit while discovery or a peer gives no answer. */
  async findsCluster(): Promise<boolean> {
    const context = this.#context;
    const { asker } = context;
    const { seeds } = context.init.cluster;
    const untilMs = asker.scheduler.monotonicMs() + this.listenMs;
    await seeds?.firstLook?.();
    while (!context.isStopped && this.first === null) {
      // Read the clock first, so that one whole round follows the deadline.
      const hasListened = asker.scheduler.monotonicMs() >= untilMs;
      const peers = (seeds?.addresses() ?? []).filter((each) => !context.isOwn(each));
      const answers = await Promise.all(peers.map((address) => helloAt(asker, address)));
      if (answers.some(provesCluster)) return true;
      const silent = peers.filter((_, at) => !hasNoCluster(answers[at] as Answer));
      const failure = answers.find((answer) => !hasNoCluster(answer));
      if (!isError(failure) && hasListened) break;
      if (isError(failure)) {
        const remedy = 'start each replica, or omit its address if it has no data';
        context.waitFor(
          `${silent.join(', ')} to report whether a cluster exists: ${remedy}`,
          failure,
        );
        seeds?.refresh();
      }
      await pause(asker.scheduler, PAUSE_MS);
    }
    return this.first !== null;
  }
}
