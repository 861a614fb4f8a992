/** What all phases of one directory share: the components and settings, and what follows from them. */

import { assert } from '../../../base/assert.js';
import type { OnProgress } from '../../../base/byte-source.js';
import { FatalError } from '../../../base/errors.js';
import type { Identity } from '../../../platform/ports/replica-storage.js';
import type { Transport } from '../../../platform/ports/transport.js';
import { AddressBook } from '../../../platform/runtime/address-book.js';
import type { Asker } from '../../shared/ask.js';
import { givenClusterId } from '../../shared/handshake.js';
import type { LifecycleComponents, LifecycleInit } from './components.js';
import type { SharedListener } from './shared-listener.js';

/** Time between two log lines about a long copy of the state. */
const PROGRESS_MS = 3000;

export class LifecycleContext {
  readonly components: LifecycleComponents;
  readonly init: LifecycleInit;
  /** True for the directory in which a successor joins beside the present identity. */
  readonly isSuccessor: boolean;
  /** Tells a long step that its result is not needed. */
  isStopped = false;
  /** Describes a long copy of the state, or is null. */
  copying: string | null = null;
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

  /** The id of the cluster that `--members` names, or null. */
  get listedId(): string | null {
    const names = this.init.cluster.listed.map(({ name }) => name);
    return names.length === 0 ? null : givenClusterId(this.components.service.name, names);
  }

  clusterIdOf(identity: Identity): string {
    const clusterId = identity.clusterId ?? this.listedId;
    assert(clusterId !== null, 'the data or --members name the cluster');
    return clusterId;
  }

  /** The seeds, the other founders, and further addresses. */
  addressBook(addresses: readonly string[] = []): AddressBook {
    const { name, cluster } = this.init;
    const listed = cluster.listed.filter((each) => each.name !== name).map((each) => each.address);
    return new AddressBook(cluster.seeds, [...listed, ...addresses]);
  }

  /** Reports a copy of the state to health checks and the log, and aborts the copy when the process stops. */
  progressOf(step: string): OnProgress {
    const { scheduler, sink } = this.components;
    let loggedAtMs = scheduler.monotonicMs();
    return (words) => {
      if (scheduler.monotonicMs() - loggedAtMs < PROGRESS_MS) return;
      if (this.isStopped) throw new FatalError('this process is stopping');
      loggedAtMs = scheduler.monotonicMs();
      this.copying = `its data (${step}, ${words})`;
      sink.say('info', `is ${step}: ${words}`);
    };
  }
}
