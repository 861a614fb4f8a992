/** What all phases of one directory share: the components and settings, and what follows from them. */

import type { OnProgress } from '../../../base/byte-source.js';
import { FatalError } from '../../../base/errors.js';
import type { Identity } from '../../../platform/ports/replica-storage.js';
import type { Transport } from '../../../platform/ports/transport.js';
import { AddressBook, withoutScheme } from '../../../platform/runtime/address-book.js';
import type { Asker } from '../../shared/ask.js';
import type { LifecycleComponents, LifecycleInit } from './components.js';
import type { SharedListener } from './shared-listener.js';
import { listedClusterId } from './listed-cluster-id.js';

/** Time between two log lines about a long copy of the state. */
const PROGRESS_MS = 3000;
const CAUSE_LENGTH = 200;

export class LifecycleContext {
  readonly components: LifecycleComponents;
  readonly init: LifecycleInit;
  /** True for the directory in which a successor joins beside the present identity. */
  readonly isSuccessor: boolean;
  /** Tells a long step that its result is not needed. */
  isStopped = false;
  /** Describes what a long step before the driver's start waits for, or is null. */
  obstacle: string | null = null;
  /** Runs whenever such a step waits for another process. */
  onWaiting = (): void => {};
  readonly #listener: SharedListener;

  constructor(
    components: LifecycleComponents,
    init: LifecycleInit,
    listener: SharedListener,
    isSuccessor = false,
  ) {
    this.components = components;
    this.init = init;
    this.#listener = listener;
    this.isSuccessor = isSuccessor;
  }

  forSuccessor(): LifecycleContext {
    const { meter: _, storage, ...shared } = this.components;
    const components = { ...shared, storage: storage.successor() };
    return new LifecycleContext(components, this.init, this.#listener, true);
  }

  get isBranch(): boolean {
    return this.init.branch === true;
  }

  /** The transport of a driver, which listens on the port of the process. */
  get transport(): Transport {
    return this.#listener.transport(this.isSuccessor ? 'successor' : 'present');
  }

  get ownAddress(): string {
    const { advertise, cluster, name } = this.init;
    const listed = cluster.listed.find((member) => member.name === name);
    return advertise ?? listed?.address ?? this.#listener.address;
  }

  /** The components, and how this process introduces itself before it has an identity. */
  get asker(): LifecycleComponents & Asker {
    const { name, cluster } = this.init;
    const { replaces, clusterId } = cluster;
    const { isBranch } = this;
    return { ...this.components, name, isBranch, replaces, clusterId, initialHash: null };
  }

  /** Throws FatalError if the data need `--members`, and that flag is missing. */
  clusterIdOf({ clusterId }: Identity): string {
    const { service, storage } = this.components;
    return clusterId ?? listedClusterId(service.name, this.init.cluster.listed, storage.where);
  }

  isOwn(address: string): boolean {
    return withoutScheme(address) === this.ownAddress;
  }

  /** The seeds, and further addresses. */
  addressBook(addresses: readonly string[] = []): AddressBook {
    return new AddressBook(this.init.cluster.seeds, addresses);
  }

  /** Reports that a step waits for another process, which may take any time. */
  waitFor(what: string, cause?: Error): void {
    // Two waiting replicas quote each other's reasons, which would grow without a limit.
    this.obstacle =
      cause === undefined ? what : `${what} (${cause.message.slice(0, CAUSE_LENGTH)})`;
    this.onWaiting();
  }

  /** Reports a copy of the state to health checks and the log, and aborts the copy when the process stops. */
  progressOf(step: string): OnProgress {
    const { scheduler, sink } = this.components;
    let loggedAtMs = scheduler.monotonicMs();
    return (words) => {
      if (scheduler.monotonicMs() - loggedAtMs < PROGRESS_MS) return;
      if (this.isStopped) throw new FatalError('this process is stopping');
      loggedAtMs = scheduler.monotonicMs();
      this.obstacle = `its data (${step}, ${words})`;
      sink.say('info', `is ${step}: ${words}`);
    };
  }
}
