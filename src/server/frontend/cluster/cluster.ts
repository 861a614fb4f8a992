/**
 * A front end's view of its cluster: the cluster's identity, the links to replicas, and the other front ends. The
 * core gets one link per replica, and further links stand by. A front end changes its cluster only if a lone founder
 * gave that cluster up (rule C1), or with its own branch.
 */

import { HearsayError } from '../../../base/errors.js';
import { type MemberId, type Name, nameOf } from '../../../base/ids.js';
import { isAtBranch, isOwnBranch } from '../../../frontend/branch.js';
import type { FrontendEvent } from '../../../frontend/events.js';
import { isGivenUpFor } from '../../../frontend/other-cluster.js';
import { type FrontendState, isMember } from '../../../frontend/state.js';
import type { Discovery } from '../../../platform/ports/discovery.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { KeepConnected, Transport } from '../../../platform/ports/transport.js';
import type { LinkId, Links } from '../../../platform/runtime/links.js';
import type { Service } from '../../../engine/service/define.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type {
  Answered,
  ClusterIdentity,
  ConfigurationTold,
  Failed,
  FrontendHello,
  MemberAddress,
  ReplicaHello,
  Updated,
} from '../../../wire/messages.js';
import { clusterMismatch, foundedCluster, UNKNOWN_CLUSTER } from '../../shared/handshake.js';
import { ClusterChoice, listsAmongOthers } from '../../shared/which-cluster.js';
import type { ClusterKnown } from '../cluster-status.js';
import { Pinning } from './pinning.js';
import { KnownFrontends } from './known-frontends.js';
import { RelayChoice } from './relay-choice.js';
import { ReplicaFinder } from './replica-finder.js';

export interface FrontendClusterInit {
  readonly service: Service;
  readonly scheduler: Scheduler;
  readonly keepConnected: KeepConnected;
  readonly transport: Transport;
  readonly sink: EventSink;
  /** Finds replicas. */
  readonly discovery: Discovery;
  /** The only cluster to serve, or null for any. */
  readonly clusterId: string | null;
  /** The addresses in `--members`, or empty. */
  readonly members: readonly MemberAddress[];
  /** A replica in this process is found even while discovery is down. */
  readonly ownReplicaAddress?: string | undefined;
  readonly links: Links;
  readonly state: FrontendState;
  /** Steps the core, whose state this is. */
  readonly handle: (event: FrontendEvent) => void;
  /** The first message to a replica. */
  readonly hello: (client?: LinkId) => FrontendHello;
  /** The signature of the service, which replicas get in place of the operations. */
  readonly signature: Uint8Array;
  readonly self: () => MemberAddress & { readonly pid: number };
  /** Runs when the list of front ends changes. */
  readonly onFrontends: (frontends: readonly MemberAddress[]) => void;
}

export class FrontendCluster {
  readonly #init: FrontendClusterInit;
  readonly #finder: ReplicaFinder;
  readonly #frontends: KnownFrontends;
  readonly #relays: RelayChoice;
  readonly #pinning: Pinning;
  /** Null once the cluster is known. */
  #choice: ClusterChoice | null = null;
  /** A replica sent a hello while the choice was open. */
  #isGreeted = false;
  /** The latest replica of another cluster. Cleared when a replica of this cluster connects. */
  #rival: string | null = null;
  /** Clients whose hello was answered before the cluster was known. */
  readonly #unsure = new Set<LinkId>();
  /** A session has seen data of this cluster. */
  #isSeen = false;
  readonly #replicas = new Map<LinkId, ReplicaHello>();
  #identity: ClusterIdentity;
  #announced = '';
  /** The replicas were asked to send their events. */
  #wantsEvents = false;
  /** Why the latest replica was rejected, if it was. */
  #refusal: string | null = null;

  constructor(init: FrontendClusterInit) {
    const { service, self } = init;
    this.#init = init;
    this.#identity = foundedCluster(service, UNKNOWN_CLUSTER, 0);
    this.#finder = new ReplicaFinder({
      ...init,
      branchAddress: isAtBranch(init.state) ? init.ownReplicaAddress : undefined,
      hello: () => this.#greeting({ ...init.hello(), operations: [], signature: init.signature }),
    });
    if (init.ownReplicaAddress !== undefined) this.#finder.book.remember(init.ownReplicaAddress);
    this.#frontends = new KnownFrontends(self);
    this.#relays = new RelayChoice(init);
    this.#pinning = new Pinning({
      scheduler: init.scheduler,
      ownReplica: init.state.self.ownReplica,
      replicas: this.#replicas,
      onChange: (link) => this.#finder.pin(link),
    });
    // A branch has chosen its cluster, and must serve without a link.
    if (init.clusterId === null && !isAtBranch(init.state)) this.#choice = this.#newChoice();
  }

  /**
   * Hides the cluster id while no replica is connected. Otherwise a replica of another cluster would reject this
   * front end without identifying itself.
   */
  #greeting(hello: FrontendHello): FrontendHello {
    if (this.#init.clusterId !== null || this.#replicas.size > 0) return hello;
    return { ...hello, cluster: { ...hello.cluster, clusterId: UNKNOWN_CLUSTER } };
  }

  #newChoice(): ClusterChoice {
    return new ClusterChoice({
      network: this.#init,
      seeds: this.#init.discovery,
      sink: this.#init.sink,
      onChosen: (clusterId) => {
        if (clusterId !== null) this.#identity = { ...this.#identity, clusterId };
        // Accept a replica that sends hellos even if it did not answer the survey.
        if (clusterId !== null || this.#isGreeted) this.#choice = null;
        this.#finder.start();
      },
    });
  }

  /** Describes the two clusters that keep this front end from serving, or is null. */
  get conflict(): string | null {
    if (this.#choice !== null) return this.#choice.conflict;
    if (this.#rival === null || this.#replicas.size > 0) return null;
    const { clusterId } = this.#identity;
    return (
      `this front end has served cluster ${clusterId}, but reaches only ${this.#rival}: stop ` +
      `one of the two clusters, or restart this front end to serve the other cluster`
    );
  }

  /** The cluster that replicas must belong to, with the latest known epoch. */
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

  /** Describes the missing replicas, or is null if all members are connected. */
  get waitsFor(): string | null {
    const { discovery, state } = this.#init;
    const members = this.#members;
    if (isAtBranch(state)) {
      const own = [...this.#replicas.values()].find((hello) => isOwnBranch(state, hello));
      const isListed =
        own !== undefined &&
        (own.joins === null ||
          state.known?.configuration.branches?.includes(own.memberId) === true);
      return isListed ? null : `the branch ${state.self.ownReplica} to join its cluster`;
    }
    if (this.#choice?.conflict != null) return `one cluster to serve (${this.#choice.conflict})`;
    if (members.length === 0) {
      const where = this.#finder.addresses.join(', ');
      const what = where === '' ? 'the address of a replica' : `a replica at ${where}`;
      const why = this.#refusal ?? discovery.problem ?? null;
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
    if (this.#choice?.isOpen === true) void this.#choice.look();
    else this.#finder.start();
  }

  stop(): void {
    this.#choice?.stop();
    this.#pinning.stop();
    this.#finder.stop();
  }

  /** A front end dials only replicas. */
  hasDialled(link: LinkId): boolean {
    return this.#finder.hasDialled(link);
  }

  /** Whether the link leads to a replica that stays connected. A branch's front end dials the members only on demand. */
  isLasting(link: LinkId): boolean {
    const { state } = this.#init;
    const hello = this.#replicas.get(link);
    return hello !== undefined && (!isAtBranch(state) || isOwnBranch(state, hello));
  }

  /** Connects the front end of a branch to the members, for a request that needs them (rule K4). */
  reachMembers(): void {
    if (isAtBranch(this.#init.state)) this.#finder.reachMembers();
  }

  /** A replica whose hello was accepted. */
  isReplica(link: LinkId): boolean {
    return this.#replicas.has(link);
  }

  /** Returns the reason to reject this replica, or null to accept it. */
  onHello(link: LinkId, hello: ReplicaHello): HearsayError | null {
    const { state } = this.#init;
    const isStray =
      isAtBranch(state) &&
      !isOwnBranch(state, hello) &&
      this.#identity.clusterId === UNKNOWN_CLUSTER;
    if (isStray)
      return new HearsayError('UNAVAILABLE', 'the branch has not reported its cluster yet');
    if (isOwnBranch(state, hello)) this.#followBranch(hello);
    if (!isAtBranch(state) && this.#isSupersededBy(hello)) this.#leaveCluster(hello);
    if (this.#choice?.isOpen === true) {
      this.#isGreeted = true;
      void this.#choice.look();
      return new HearsayError(
        'UNAVAILABLE',
        'the front end is still checking which cluster to serve',
      );
    }
    const refusal = this.#mismatch(hello);
    this.#refusal = refusal?.message ?? null;
    if (refusal !== null) {
      const { clusterId } = hello.cluster;
      const own = this.#identity.clusterId;
      if (own !== UNKNOWN_CLUSTER && own !== clusterId)
        this.#rival = `${hello.name} (${hello.address}) of ${clusterId}`;
      return refusal;
    }
    this.#rival = null;
    // The choice is final, even if discovery finds other addresses later.
    this.#choice?.stop();
    this.#choice = null;
    const { name, memberId, members } = hello;
    const { clusterId } = hello.cluster;
    const generation = Math.max(this.#identity.generation, hello.cluster.generation);
    this.#identity = { ...this.#identity, clusterId, generation };
    // Name the cluster before any answer: a session of another cluster must not accept answers from this one.
    for (const client of this.#unsure) this.#init.links.send(client, this.#init.hello(client));
    this.#unsure.clear();
    for (const each of [...members, hello]) this.#finder.book.remember(this.#reached(each).address);
    this.#replicas.set(link, hello);
    this.#pinning.onReplicasChanged();
    this.#handToCore(link, name, memberId);
    this.#finder.up(link, name);
    if (this.#wantsEvents && this.isLasting(link))
      this.#init.links.send(link, { kind: 'watch', on: true });
    return null;
  }

  /** Remembers a client that needs a second hello once the cluster is known. */
  onClient(link: LinkId): void {
    if (this.#identity.clusterId === UNKNOWN_CLUSTER) this.#unsure.add(link);
  }

  /** Notes whether a reply shows data of this cluster to a client. */
  onReply(message: Updated | Answered | Failed): void {
    const { timestamp } = message;
    if (timestamp?.leq(VectorTimestamp.zero) === false) this.#isSeen = true;
  }

  #isSupersededBy(hello: ReplicaHello): boolean {
    const { name, cluster } = hello;
    const { clusterId, state, service } = this.#init;
    const own = this.#identity.clusterId;
    if (clusterId !== null || this.#replicas.size > 0) return false;
    if (own === UNKNOWN_CLUSTER || own === cluster.clusterId) return false;
    if (cluster.service !== service.name) return false;
    const lists = (member: Name): boolean => listsAmongOthers(hello, member);
    return isGivenUpFor(state, { name, lists }, this.#isSeen);
  }

  /** A branch moves to a restored cluster that it has refilled (rule L6). */
  #followBranch({ cluster: { clusterId } }: ReplicaHello): void {
    if ([UNKNOWN_CLUSTER, clusterId].includes(this.#identity.clusterId)) return;
    const { links, handle } = this.#init;
    for (const link of [...this.#replicas.keys()])
      links.close(link, { kind: 'normal', message: 'the branch has changed its cluster' });
    this.#identity = { ...this.#identity, clusterId, generation: 0 };
    handle({ kind: 'cluster-left', nowMs: this.#nowMs() });
    this.#finder.follow([]);
  }

  #leaveCluster({ name, cluster }: ReplicaHello): void {
    const { handle, sink } = this.#init;
    const words = `cluster ${this.#identity.clusterId} is gone: ${name} belongs to ${cluster.clusterId}`;
    sink.say('warn', `changes its cluster, because ${words}`);
    this.#isSeen = false;
    this.#identity = { ...this.#identity, clusterId: UNKNOWN_CLUSTER, generation: 0 };
    this.#isGreeted = false;
    this.#choice = this.#newChoice();
    handle({ kind: 'cluster-left', nowMs: this.#nowMs() });
    this.#finder.follow([]);
  }

  /** Called once per turn, so replicas receive only the net effect of all clients. */
  subscribeToEvents(on: boolean): void {
    if (!on && !this.#wantsEvents) return;
    this.#relays.review(on ? this.#frontends.byReplica : new Map(), this.#nowMs());
    if (on === this.#wantsEvents) return;
    this.#wantsEvents = on;
    const { links, state } = this.#init;
    for (const link of state.replicaByLink.keys())
      if (this.isLasting(link)) links.send(link, { kind: 'watch', on });
  }

  onConfiguration(link: LinkId, told: ConfigurationTold): void {
    const { configuration, cut, frontends } = told;
    const { epoch } = this.identity;
    this.#pinning.onConfiguration(link, told, epoch);
    const only = this.#pinning.link;
    if (only !== null && only !== link) return;
    // A stand-in is a member only of its own, older configuration.
    if (only === link && configuration.epoch < epoch)
      this.#init.handle({ kind: 'cluster-left', nowMs: this.#nowMs() });
    this.#init.handle({ kind: 'configuration', configuration, cut, nowMs: this.#nowMs() });
    if (this.identity.epoch !== epoch) {
      this.#promoteStandbys();
      this.#finder.follow(this.#members, this.#awaitedOwnAddress);
    }
    if (this.isLasting(link)) this.#frontends.tell(link, frontends);
    this.#announceFrontends();
  }

  /** Returns true if the link belonged to a replica. */
  onDown(link: LinkId): boolean {
    this.#unsure.delete(link);
    if (!this.#replicas.delete(link)) return false;
    this.#finder.forget(link);
    this.#pinning.onReplicasChanged();
    this.#init.handle({ kind: 'replica-down', link, nowMs: this.#nowMs() });
    this.#promoteStandbys();
    this.#frontends.forget(link);
    this.#announceFrontends();
    return true;
  }

  /** The replica of this process may stand in while the cluster awaits it (rule D12). */
  get #awaitedOwnAddress(): string | undefined {
    const { state, ownReplicaAddress } = this.#init;
    const { ownReplica } = state.self;
    if (this.#members.some(({ name }) => name === ownReplica)) return undefined;
    const isAwaited = state.known?.configuration.absent?.some(
      ({ id }) => nameOf(id) === ownReplica,
    );
    return isAwaited === true ? ownReplicaAddress : undefined;
  }

  get #members(): readonly MemberAddress[] {
    return (this.#init.state.known?.configuration.members ?? []).map((each) => this.#reached(each));
  }

  /** An address in `--members` overrides the advertised address, which this machine may be unable to reach. */
  #reached(member: MemberAddress): MemberAddress {
    return { ...member, ...this.#init.members.find(({ name }) => name === member.name) };
  }

  #mismatch(hello: ReplicaHello): HearsayError | null {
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

  /** Gives the core a standby link if it has no link to that replica, or only one to a non-member. */
  #promoteStandbys(): void {
    const { state } = this.#init;
    for (const [link, { name, memberId }] of this.#replicas) {
      if (state.replicaByLink.has(link)) continue;
      const replica = state.replicas.get(name);
      const isBetter =
        replica === undefined ||
        replica.link === null ||
        (!isMember(state, replica) && isMember(state, { name, memberId }));
      if (isBetter) this.#handToCore(link, name, memberId);
    }
  }

  #handToCore(link: LinkId, name: Name, memberId: MemberId): void {
    const zone = this.#init.links.zoneOf(link);
    this.#init.handle({ kind: 'replica-up', link, name, memberId, zone, nowMs: this.#nowMs() });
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
