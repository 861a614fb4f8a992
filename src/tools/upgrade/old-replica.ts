/** Runs the ordinary replica under the old rules. It serves no client, and meets only members that do the same (rule N5). */

import { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import { listed } from '../../base/text/phrases.js';
import { pause } from '../../platform/runtime/retry.js';
import type { ReplicaOptions, ReplicaProgress } from '../../server/shared/options.js';
import { ANONYMOUS } from '../../server/shared/ask.js';
import { runReplica } from '../../server/process/replica.js';
import type { LifecycleComponents } from '../../server/replica/lifecycle/lifecycle.js';
import type { Hello, UpgradeStage } from '../../wire/messages/hello.js';
import type { Surroundings } from '../cli/surroundings.js';
import { openStateOf, type ReplicaPlace, stateOf } from './stopped-replica.js';

const POLL_MS = 50;
/** A shorter wait needs no message. */
const PATIENCE_MS = 4000;

export interface OldReplicaInit extends ReplicaPlace {
  readonly flags: Omit<ReplicaOptions, 'service'>;
  /** The replica dials no peer, and waits for none. */
  readonly isAlone: boolean;
  readonly scheduler: Surroundings['scheduler'];
  readonly say: (line: string) => void;
}

export class OldReplica {
  readonly #init: OldReplicaInit;
  readonly #without: ReadonlySet<string>;
  readonly #converted = new Set<string>();
  #failure: Error | null = null;

  constructor(init: OldReplicaInit, without: readonly string[]) {
    this.#init = init;
    this.#without = new Set(without);
  }

  /** Resolves once the snapshot reflects every call that a member which takes part has logged. */
  replay(): Promise<void> {
    return this.#run('replaying', (members) =>
      members.filter(({ isInStep }) => !isInStep).map(({ name }) => name),
    );
  }

  /** Resolves once the other members are converted. Until then, they need this replica's records and its vote. */
  serveOthers(): Promise<void> {
    // Only a new exchange of hellos tells a member that this replica is converted too.
    this.#converted.clear();
    return this.#run('converted', (members) =>
      members.flatMap(({ name, isGreeting }) =>
        isGreeting || !this.#converted.has(name) ? name : [],
      ),
    );
  }

  async #run(
    stage: UpgradeStage,
    awaitedAmong: (members: ReplicaProgress['members']) => Name[],
  ): Promise<void> {
    const { old, flags, isAlone, scheduler, say } = this.#init;
    const running = await runReplica(
      { ...flags, state: stateOf(this.#init), importFrom: null, service: old.service },
      {
        adapt: (components) => this.#adapted(components, stage),
        onHalt: (error) => (this.#failure = error),
        onRemoved: () => (this.#failure = this.#missed('its cluster has retired it')),
      },
    );
    let wait = { line: '', dueMs: 0 };
    try {
      while (this.#failure === null) {
        const progress = running.progress?.();
        const members = isAlone ? [] : (progress?.members ?? []);
        const awaited = awaitedAmong(members.filter(({ name }) => !this.#without.has(name)));
        // Alone, a replica cannot get what the rest of its log depends on.
        const hasReplayed = isAlone ? progress?.isIdle : progress?.isSettled;
        if (progress && awaited.length === 0 && (stage === 'converted' || hasReplayed)) return;
        const line = describeWait(stage, awaited);
        if (line !== wait.line) wait = { line, dueMs: scheduler.monotonicMs() + PATIENCE_MS };
        if (scheduler.monotonicMs() > wait.dueMs) {
          say(line);
          wait.dueMs = Number.POSITIVE_INFINITY;
        }
        await pause(scheduler, POLL_MS);
      }
      throw this.#failure;
    } finally {
      await running.close();
    }
  }

  #adapted(components: LifecycleComponents, stage: UpgradeStage): LifecycleComponents {
    const { transport } = components;
    const offline = {
      keepConnected: () => ({ stop() {} }),
      transport: {
        listen: transport.listen.bind(transport),
        dial: () => Promise.reject(new HearsayError('UNAVAILABLE', 'the replica converts alone')),
      },
    };
    return {
      ...components,
      ...(this.#init.isAlone && offline),
      openDatabase: (member) => openStateOf(this.#init, member),
      upgrade: {
        stage,
        refusalOf: (hello) => this.#refusalOf(hello, stage),
        awaits: (name) => !this.#init.isAlone && !this.#without.has(name),
      },
    };
  }

  #refusalOf(hello: Hello, stage: UpgradeStage): HearsayError | null {
    const { name, old, isAlone } = this.#init;
    const refusal = new HearsayError('UNAVAILABLE', `${name} runs "hearsay upgrade"`);
    // A member asks like this for the members whose addresses have changed.
    if (!isAlone && hello.role === 'joiner' && hello.name === ANONYMOUS) return null;
    if (isAlone || hello.role !== 'replica' || hello.branch !== undefined) return refusal;
    if (this.#without.has(hello.name))
      return new HearsayError(
        'UNAVAILABLE',
        `${name} converts without ${hello.name}: run "hearsay upgrade --alone" at ${hello.name}`,
      );
    const hasMovedOn = hello.cluster.serviceVersion[1] > old.service.version;
    if (hasMovedOn || hello.upgrade === 'converted') this.#converted.add(hello.name);
    if (hello.upgrade !== undefined) return null;
    if (hasMovedOn && stage === 'replaying')
      this.#failure = this.#missed(`${hello.name} runs the next version already`);
    return refusal;
  }

  #missed(cause: string): HearsayError {
    const message = `${this.#init.name} has missed the upgrade, because ${cause}: repeat this command with --alone`;
    return new HearsayError('INVALID', message);
  }
}

function describeWait(stage: UpgradeStage, awaited: readonly Name[]): string {
  if (awaited.length === 0) return 'waits for a majority of the members to decide its last updates';
  const names = listed(awaited);
  return stage === 'replaying'
    ? `waits for ${names}: run this command there too, or name a lost member with --without`
    : `is converted, and waits for ${names} to finish; if that has happened, press Ctrl-C`;
}
