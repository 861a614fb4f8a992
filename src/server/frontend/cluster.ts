/**
 * The cluster of a front end, beside the core: which one it is, connections to its replicas, and the other front
 * ends. Of several connections to one replica the core is given one, and
 * another when that ends. Its cluster is the front end's for ever, unless that was a second one, empty and
 * given up for the first (rule C1).
 */

import { assert } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import { compareNames, type MemberId, type Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { FrontendEvent } from '../../frontend/events.js';
import { type FrontendState, isMember } from '../../frontend/state.js';
import type { Discovery } from '../../ports/discovery.js';
import type { EventSink } from '../../ports/event-sink.js';
import type { Scheduler } from '../../ports/scheduler.js';
import type { KeepConnected, Transport } from '../../ports/transport.js';
import type { LinkId, Links } from '../../runtime/links.js';
import type { Service } from '../../service/define.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type {
  Answered,
  ClusterIdentity,
  ConfigurationTold,
  Failed,
  FrontendHello,
  MemberAddress,
  ReplicaHello,
  Updated,
} from '../../wire/messages.js';
import {
  clusterMismatch,
  clusterOf,
  foundedCluster,
  UNKNOWN_CLUSTER,
} from '../shared/handshake.js';
import { ClusterChoice, listsAmongOthers } from '../shared/which-cluster.js';
import type { ClusterKnown } from './operators.js';
import { ReplicaFinder } from './replica-finder.js';

export interface FrontendClusterInit {
  readonly service: Service;
  readonly scheduler: Scheduler;
  readonly keepConnected: KeepConnected;
  readonly transport: Transport;
  readonly sink: EventSink;
  /** Where replicas are looked for, unless all members are given. */
  readonly discovery: Discovery | null;
  /** The only cluster to serve; null: the one that is there. */
  readonly clusterId: string | null;
  /** All members, fixed for ever; or empty. */
  readonly members: readonly MemberAddress[];
  readonly links: Links;
  readonly state: FrontendState;
  /** Steps the core, whose state this is. */
  readonly handle: (event: FrontendEvent) => void;
  /** The first message to a replica. */
  readonly hello: () => FrontendHello;
  readonly self: () => MemberAddress & { readonly pid: number };
  /** The front ends are others than were told last. */
  readonly onFrontends: (frontends: readonly MemberAddress[]) => void;
}

export class FrontendCluster {
  readonly #init: FrontendClusterInit;
  readonly #finder: ReplicaFinder;
  readonly #frontends: KnownFrontends;
  /** Null once it is known, or given, which cluster is served. */
  #choice: ClusterChoice | null = null;
  /** A replica said hello while that was open. */
  #isGreeted = false;
  /** A replica of another cluster that came last, since one of the own did. */
  #rival: string | null = null;
  /** Clients that were told no cluster in the hello. */
  readonly #unsure = new Set<LinkId>();
  /** Clients were told something of this cluster: sessions have seen it. */
  #isSeen = false;
  readonly #replicas = new Map<LinkId, { readonly name: Name; readonly memberId: MemberId }>();
  #identity: ClusterIdentity;
  #announced = '';
  /** Replicas were told that somebody here watches their events. */
  #isWatching = false;
  /** Why the last one to answer was turned away, where it was. */
  #refusal: string | null = null;

  constructor(init: FrontendClusterInit) {
    const { service, members, discovery, self } = init;
    const isGiven = members.length > 0;
    assert(isGiven || discovery !== null, 'members are given, or looked for');
    this.#init = init;
    this.#identity = isGiven
      ? clusterOf(
          service,
          members.map(({ name }) => name),
        )
      : foundedCluster(service, UNKNOWN_CLUSTER, 0);
    this.#finder = new ReplicaFinder({
      ...init,
      discovery: isGiven ? null : discovery,
      hello: () => this.#greeting(init.hello()),
    });
    this.#frontends = new KnownFrontends(self);
    if (!isGiven && init.clusterId === null && discovery !== null)
      this.#choice = this.#newChoice(discovery);
  }

  /** To a replica. One that is of another cluster would refuse this one without a word of its own. */
  #greeting(hello: FrontendHello): FrontendHello {
    const { members, clusterId } = this.#init;
    if (members.length > 0 || clusterId !== null || this.#replicas.size > 0) return hello;
    return { ...hello, cluster: { ...hello.cluster, clusterId: UNKNOWN_CLUSTER } };
  }

  #newChoice(discovery: Discovery): ClusterChoice {
    return new ClusterChoice({
      network: this.#init,
      seeds: discovery,
      sink: this.#init.sink,
      onChosen: (clusterId) => {
        if (clusterId !== null) this.#identity = { ...this.#identity, clusterId };
        // A replica that came, and does not answer when it is asked which cluster it is of, is taken as it is.
        if (clusterId !== null || this.#isGreeted) this.#choice = null;
        this.#finder.start();
      },
    });
  }

  /** In words: it serves nobody, because there are two clusters. */
  get conflict(): string | null {
    if (this.#choice !== null) return this.#choice.conflict;
    if (this.#rival === null || this.#replicas.size > 0) return null;
    const { clusterId } = this.#identity;
    return (
      `this front end has served cluster ${clusterId}, and reaches no replica of it, but ${this.#rival}: end ` +
      `one of the two clusters, or start this front end again to serve that one`
    );
  }

  /** Of which cluster replicas must be; the epoch is that of the configuration known here. */
  get identity(): ClusterIdentity {
    return { ...this.#identity, epoch: this.#init.state.known?.configuration.epoch ?? 0 };
  }

  get frontends(): readonly MemberAddress[] {
    return this.#frontends.list();
  }

  /** For `hearsay status`. */
  get known(): ClusterKnown {
    const { clusterId, epoch } = this.identity;
    const { name, pid } = this.#init.self();
    const frontends = this.#frontends.list().map((each) => {
      return { ...each, pid: each.name === name ? pid : null };
    });
    return { clusterId, epoch, members: this.#members, frontends };
  }

  /** In words, whom it waits for before it can serve as well as it should; null: nobody. */
  get waitsFor(): string | null {
    const { discovery, state } = this.#init;
    const members = this.#members;
    if (this.#choice?.conflict != null) return `one cluster to serve (${this.#choice.conflict})`;
    if (members.length === 0) {
      const where = this.#finder.addresses.join(', ');
      const what = where === '' ? 'the address of a replica' : `a replica at ${where}`;
      const why = this.#refusal ?? discovery?.trouble ?? null;
      return why === null ? what : `${what} (${why})`;
    }
    const away = members.filter(({ name }) => {
      const replica = state.replicas.get(name);
      return replica === undefined || replica.link === null || !isMember(state, replica);
    });
    return away.length === 0 ? null : away.map(({ name }) => name).join(', ');
  }

  /** Begins to dial. */
  start(): void {
    const { members } = this.#init;
    if (members.length > 0) this.#finder.follow(members);
    else if (this.#choice?.isOpen === true) void this.#choice.look();
    else this.#finder.start();
  }

  stop(): void {
    this.#choice?.stop();
    this.#finder.stop();
  }

  /** This process dialled it, so a replica is at the other end. */
  hasDialled(link: LinkId): boolean {
    return this.#finder.hasDialled(link);
  }

  /** A replica whose hello was accepted. */
  isReplica(link: LinkId): boolean {
    return this.#replicas.has(link);
  }

  /** A replica said hello; answers why it is none of ours, or null. */
  onHello(link: LinkId, hello: ReplicaHello): HearsayError | null {
    if (this.#isSupersededBy(hello)) this.#leaveCluster(hello);
    if (this.#choice?.isOpen === true) {
      this.#isGreeted = true;
      void this.#choice.look();
      return new HearsayError(
        'UNAVAILABLE',
        'others are asked first whether they are of this cluster',
      );
    }
    const refusal = this.#mismatch(link, hello);
    this.#refusal = refusal?.message ?? null;
    if (refusal !== null) {
      const { clusterId } = hello.cluster;
      const own = this.#identity.clusterId;
      if (own !== UNKNOWN_CLUSTER && own !== clusterId)
        this.#rival = `${hello.name} (${hello.address}) of ${clusterId}`;
      return refusal;
    }
    this.#rival = null;
    // Whatever addresses are named from now on, this is the cluster.
    this.#choice?.stop();
    this.#choice = null;
    const { name, memberId, address, members } = hello;
    const { clusterId } = hello.cluster;
    const generation = Math.max(this.#identity.generation, hello.cluster.generation);
    this.#identity = { ...this.#identity, clusterId, generation };
    // Before any answer: a session that has seen another cluster must not take one from here.
    for (const client of this.#unsure) this.#init.links.send(client, this.#init.hello());
    this.#unsure.clear();
    for (const each of [...members.map((member) => member.address), address]) {
      this.#finder.book.remember(each);
    }
    this.#replicas.set(link, { name, memberId });
    this.#init.handle({ kind: 'replica-up', link, name, memberId, nowMs: this.#nowMs() });
    this.#finder.up(link);
    if (this.#isWatching) this.#init.links.send(link, { kind: 'watch', on: true });
    return null;
  }

  /** A client of the present version came: where the cluster is not known yet, he hears of it later. */
  onClient(link: LinkId): void {
    if (this.#identity.clusterId === UNKNOWN_CLUSTER) this.#unsure.add(link);
  }

  /** A client is told this. */
  onReply(message: Updated | Answered | Failed): void {
    const { timestamp } = message;
    if (timestamp?.leq(VectorTimestamp.zero) === false) this.#isSeen = true;
  }

  /**
   * This cluster had one member, and is no more: that one is of another cluster now. Or it is missed in
   * another one, and has given its own up; but whoever has seen something of that must not be shown the other.
   */
  #isSupersededBy(hello: ReplicaHello): boolean {
    const { name, cluster } = hello;
    const { discovery, clusterId, state, service } = this.#init;
    const own = this.#identity.clusterId;
    if (discovery === null || clusterId !== null || this.#replicas.size > 0) return false;
    if (own === UNKNOWN_CLUSTER || own === cluster.clusterId) return false;
    const [only, ...others] = state.known?.configuration.members ?? [];
    if (cluster.service !== service.name || others.length > 0) return false;
    if (only === undefined || only.name === name) return true;
    return listsAmongOthers(hello, only.name) && !this.#isSeen;
  }

  #leaveCluster({ name, cluster }: ReplicaHello): void {
    const { discovery, handle, sink } = this.#init;
    if (discovery === null) return;
    const words = `cluster ${this.#identity.clusterId} is gone: ${name} is of ${cluster.clusterId}`;
    sink.say('warn', `begins anew, for ${words}`);
    this.#isSeen = false;
    this.#identity = { ...this.#identity, clusterId: UNKNOWN_CLUSTER, generation: 0 };
    this.#isGreeted = false;
    this.#choice = this.#newChoice(discovery);
    handle({ kind: 'cluster-left', nowMs: this.#nowMs() });
    this.#finder.follow([]);
  }

  /** Called once a turn: replicas hear what has come of it, not of every switch of every client. */
  watch(on: boolean): void {
    if (on === this.#isWatching) return;
    this.#isWatching = on;
    const { links, state } = this.#init;
    for (const link of state.replicaByLink.keys()) links.send(link, { kind: 'watch', on });
  }

  onConfiguration(link: LinkId, { configuration, cut, frontends }: ConfigurationTold): void {
    const { epoch } = this.identity;
    this.#init.handle({ kind: 'configuration', configuration, cut, nowMs: this.#nowMs() });
    if (this.identity.epoch !== epoch) {
      this.#promoteStandbys();
      this.#finder.follow(configuration.members);
    }
    this.#frontends.tell(link, frontends);
    this.#announceFrontends();
  }

  /** A connection has ended; answers whether it was a replica's. */
  onDown(link: LinkId): boolean {
    this.#unsure.delete(link);
    if (!this.#replicas.delete(link)) return false;
    this.#finder.forget(link);
    this.#init.handle({ kind: 'replica-down', link, nowMs: this.#nowMs() });
    this.#promoteStandbys();
    this.#frontends.forget(link);
    this.#announceFrontends();
    return true;
  }

  /** With their addresses: those given at the start have them from there. */
  get #members(): readonly MemberAddress[] {
    const { members, state } = this.#init;
    return members.length > 0 ? members : (state.known?.configuration.members ?? []);
  }

  #mismatch(link: LinkId, hello: ReplicaHello): HearsayError | null {
    const expected = this.#finder.expectedAt(link);
    if (expected !== null && hello.name !== expected) {
      const message = `${expected} was expected at ${hello.address}, ${hello.name} is there; correct --members`;
      return new HearsayError('INVALID', message);
    }
    const { clusterId, generation } = hello.cluster;
    const wanted = this.#init.clusterId;
    if (wanted !== null && clusterId !== wanted) {
      const words = `${hello.name} belongs to cluster ${clusterId}, not to ${wanted}`;
      return new HearsayError('INVALID', words);
    }
    const isUnknown = this.#identity.clusterId === UNKNOWN_CLUSTER;
    const own = isUnknown ? { ...this.#identity, clusterId, generation } : this.#identity;
    return clusterMismatch(own, hello.cluster);
  }

  /** Gives the core connections that stood by, where it has none of that replica, or none of a member. */
  #promoteStandbys(): void {
    const { state, handle } = this.#init;
    for (const [link, { name, memberId }] of this.#replicas) {
      if (state.replicaByLink.has(link)) continue;
      const replica = state.replicas.get(name);
      const isBetter =
        replica === undefined ||
        replica.link === null ||
        (!isMember(state, replica) && isMember(state, { name, memberId }));
      if (isBetter) handle({ kind: 'replica-up', link, name, memberId, nowMs: this.#nowMs() });
    }
  }

  #announceFrontends(): void {
    const frontends = this.#frontends.list();
    const told = JSON.stringify(frontends);
    if (told === this.#announced) return;
    this.#announced = told;
    this.#init.onFrontends(frontends);
  }

  #nowMs(): number {
    return this.#init.scheduler.monotonicMs();
  }
}

/**
 * The union of the front ends that the replicas report. The last replica's list is kept after it disconnects,
 * because an old list is better than none.
 */
export class KnownFrontends {
  readonly #self: () => MemberAddress;
  readonly #byReplica = new Map<LinkId, readonly MemberAddress[]>();
  /** The word of the last replica, while none that tells anything is connected. */
  #leftOver: readonly MemberAddress[] = [];

  constructor(self: () => MemberAddress) {
    this.#self = self;
  }

  /** A replica told the front ends that it knows. */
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

  /** All of them by name, this one included. */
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
