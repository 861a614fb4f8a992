/**
 * How a process becomes a replica of a cluster that is there (rule C1): it asks all addresses it
 * knows, again and again, until one of them has given it a whole snapshot. It never gives up because
 * nobody is there; it does where it is told that it cannot belong.
 */

import { FatalError, HearsayError, thrownText } from '../../../base/errors.js';
import type { Name } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import type { UpdateBody } from '../../../log/record.js';
import type { ReplicaHello } from '../../../wire/messages.js';
import { type Asker, askReplica, type Introduced, Refusal } from '../../shared/ask-replica.js';
import { surveyClusters } from '../../shared/survey.js';
import { decodeSnapshot } from '../disk/snapshot.js';
import { DUPLICATE_NAME } from '../handshake.js';
import type { Seeds } from '../replica-components.js';
import { SnapshotDownload } from './snapshot-download.js';

/** Between two rounds of all addresses. */
const PAUSE_MS = 500;
/** A member makes a snapshot and waits for its disk before the first piece. */
const PIECE_MS = 30_000;
/** Told to a replica that is being asked when this process ends. */
const ENDS = 'this process ends';
/** Of what others say, in words of this process's own. */
const WHY_LENGTH = 200;
/** A process that died silently is taken for connected so long; who has just started finds the others by then. */
const DUPLICATE_PATIENCE_MS = LIMITS.deadPeerMs + 2000;

/** The wish of a process to join: which cluster, as whom, and what it brings. */
export interface JoinWish {
  /** Of the data that it was given, or null. */
  readonly initialHash: string | null;
  /** The process takes the place of a dead member of its name. */
  readonly replaces: boolean;
  readonly seeds: Seeds;
  /** The only cluster to join; null: any. */
  readonly clusterId: string | null;
  /** Updates that only an earlier identity of this process had. */
  readonly takeOver?: readonly UpdateBody[];
  /** See `JoinInit`. */
  readonly isPatient?: boolean;
  readonly donor?: Name | null;
}

export interface JoinInit extends Asker {
  /** Where replicas of the cluster may be. */
  readonly seeds: Seeds;
  /** The process waits also while a dead member has its name: the operator may retire that one. */
  readonly isPatient: boolean;
  /** The only member whose snapshot will do (rule C6). @default any member */
  readonly donor?: Name | null;
}

export interface Joined {
  /** Of the member that gave the snapshot. */
  readonly hello: ReplicaHello;
  /** As it came: it begins a journal as it is. */
  readonly snapshot: Uint8Array;
}

export class Joiner {
  readonly #init: JoinInit;
  readonly #download = new SnapshotDownload();
  #present: Introduced['conversation'] | null = null;
  #isStopped = false;
  #duplicateSinceMs: number | null = null;

  /** In words, for people who wait. */
  waitsFor: string;

  constructor(init: JoinInit) {
    this.#init = init;
    this.waitsFor = placesOf(init);
  }

  /**
   * Resolves with null once it was stopped. Rejects with FatalError, or with HearsayError INVALID for
   * another initial state, where the cluster will not have it.
   */
  async join(): Promise<Joined | null> {
    while (!this.#isStopped) {
      const addresses = this.#init.seeds.addresses();
      if (addresses.length === 0) this.waitsFor = placesOf(this.#init);
      const clusterId = await this.#clusterAt(addresses);
      for (const address of clusterId === undefined ? [] : addresses) {
        const joined = await this.#try(address, clusterId ?? null);
        if (this.#isStopped) return null;
        if (joined !== null) return joined;
      }
      this.#init.seeds.refresh();
      await this.#pause();
    }
    return null;
  }

  stop(): void {
    this.#isStopped = true;
    this.#present?.close(ENDS);
  }

  /** The cluster to join; null: any. Undefined while there are two: which one is meant, nobody knows. */
  async #clusterAt(addresses: readonly string[]): Promise<string | null | undefined> {
    const { clusterId } = this.#init;
    if (clusterId !== null || addresses.length < 2) return clusterId;
    const found = await surveyClusters(this.#init, addresses);
    if (found.kind !== 'several') return found.kind === 'one' ? found.clusterId : null;
    const remedy = 'name the right one with --cluster-id, or end the other';
    this.waitsFor = `there to be one cluster, and there are two, ${found.words}: ${remedy}`;
    return undefined;
  }

  async #try(address: string, clusterId: string | null): Promise<Joined | null> {
    try {
      const { conversation, hello } = await askReplica({ ...this.#init, clusterId }, address);
      if (this.#isStopped) {
        conversation.close(ENDS);
        return null;
      }
      this.#present = conversation;
      try {
        if (hello.name !== (this.#init.donor ?? hello.name)) return null;
        this.#expectNoLater(hello);
        this.#duplicateSinceMs = null;
        return { hello, snapshot: await this.#takeSnapshot(hello, conversation) };
      } finally {
        this.#present = null;
        conversation.close('the snapshot is here, or does not come');
      }
    } catch (error) {
      if (error instanceof FatalError) throw error;
      if (error instanceof Refusal) this.#onRefusal(error);
      // A replica that waits as well says for whom, perhaps for this one: the rest is left out.
      const why = thrownText(error).slice(0, WHY_LENGTH);
      this.waitsFor = `${placesOf(this.#init)} (${address}: ${why})`;
      return null;
    }
  }

  /** A later version's tables are not known here; another member may still have those that are. */
  #expectNoLater({ name, cluster }: ReplicaHello): void {
    const { service } = this.#init;
    const [, version] = cluster.serviceVersion;
    if (version <= service.version) return;
    const own = `this is version ${service.version} of the service ${service.name}`;
    throw new HearsayError('VERSION', `${name} runs version ${version}, and ${own}: upgrade it`);
  }

  async #takeSnapshot(
    { name }: ReplicaHello,
    conversation: Introduced['conversation'],
  ): Promise<Uint8Array> {
    for (;;) {
      conversation.say(this.#download.request);
      const answer = await conversation.hear(PIECE_MS);
      if (answer.kind === 'rejected') throw new HearsayError(answer.code, answer.message);
      if (answer.kind !== 'snapshot-part') {
        throw new HearsayError('INVALID', `${name} answered with ${answer.kind}`);
      }
      const whole = this.#download.take(answer);
      if (whole !== null) {
        // A snapshot of a form that is not known here must not become anybody's beginning.
        decodeSnapshot(whole);
        return whole;
      }
      this.waitsFor = `the snapshot of ${name}, ${this.#download.progress}`;
    }
  }

  #onRefusal({ code, message }: Refusal): void {
    const own = `${this.#init.name} cannot join: ${message}`;
    if (code === 'INVALID') throw new HearsayError('INVALID', own);
    if (code === 'VERSION') throw new FatalError(own);
    if (code !== 'REFUSED') return;
    if (!message.startsWith(DUPLICATE_NAME)) throw new FatalError(own);
    if (this.#init.isPatient) return;
    const nowMs = this.#init.scheduler.monotonicMs();
    this.#duplicateSinceMs ??= nowMs;
    if (nowMs - this.#duplicateSinceMs >= DUPLICATE_PATIENCE_MS) throw new FatalError(own);
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => {
      this.#init.scheduler.after(PAUSE_MS, resolve);
    });
  }
}

/** Nowhere to look. */
export const NO_SEEDS: Seeds = { addresses: () => [], refresh: () => {} };

/** Addresses where somebody was, before those that are told now. */
export function seedsBeside(addresses: readonly string[], seeds: Seeds): Seeds {
  const known = addresses.filter((address) => address !== '');
  return {
    addresses: () => [...new Set([...known, ...seeds.addresses()])],
    refresh: () => seeds.refresh(),
  };
}

function placesOf({ seeds, donor = null }: JoinInit): string {
  if (donor !== null) return `${donor}, from which it is rebuilt`;
  const addresses = seeds.addresses();
  if (addresses.length > 0) return `a replica at ${addresses.join(', ')}`;
  const { trouble = null } = seeds;
  return trouble === null ? 'the address of a replica' : `the address of a replica (${trouble})`;
}

/** Whether a cluster is there already: anyone who answers says so, but one that waits for one as well. */
export async function findsCluster(asker: Asker, addresses: readonly string[]): Promise<boolean> {
  const answers = addresses.map(async (address) => {
    try {
      const { conversation } = await askReplica(asker, address);
      conversation.close('only asked whether there is a cluster');
      return true;
    } catch (error) {
      return error instanceof Refusal && error.code !== 'UNAVAILABLE';
    }
  });
  return (await Promise.all(answers)).includes(true);
}
