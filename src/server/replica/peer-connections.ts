/**
 * Dials a replica's peers and checks their hellos. Each pair has one link, which the lower name dials. A learner or a branch dials all members. Any replica also dials a lost peer, which may not know this replica's new address.
 */

import { isError } from '../../base/any-realm.js';
import { HearsayError } from '../../base/errors.js';
import type { MemberId, Name } from '../../base/ids.js';
import type { LastRecord } from '../../log/last-records.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { KeepConnected, Transport } from '../../platform/ports/transport.js';
import { errorCodeOf } from '../../platform/runtime/network-errors.js';
import { meteredPauseMs } from '../../platform/runtime/retry.js';
import type { Counterpart } from '../../replica/interface/events.js';
import {
  isAhead,
  isMember,
  type OlderCopy,
  ownOlderCopy,
  type Peer,
  refusalOfWitness,
  reportsOf,
  retirementOf,
} from '../../replica/questions.js';
import { AddressBook, type AddressSource } from '../../platform/runtime/address-book.js';
import type { LinkId, Links } from '../../platform/runtime/links.js';
import type { Service } from '../../engine/service/define.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Hello, MemberAddress, ReplicaHello } from '../../wire/messages.js';
import { anonymous, askAll } from '../shared/ask.js';
import { Dialled } from '../shared/dialled.js';
import type { BacklogSegments } from './backlog/segments.js';
import { counterpartOf, refusalOf, replicaHello, type ReplicaIntroduction } from './handshake.js';
import { replacedInBacklog } from './backlog/replaced-records.js';
import { QuietLinks } from './quiet-links.js';

/**
 * A member counts as lost after this long, which is the second call of `follow`. It may have moved, or lost its disk:
 * `ClusterProbe` waits for this dial before it founds a cluster.
 */
const LOST_MS = 900;

/** How long to remember a non-member that a seed named. The seed may know a newer configuration. */
const FOUND_MS = 60_000;

/** The longest pause between two questions to a seed that is connected anyway. Each question costs a whole handshake. */
const SEED_PAUSE_MAX_MS = 300_000;

export interface PeerConnectionsInit {
  readonly introduction: Omit<ReplicaIntroduction, 'hasDialled' | 'refuted'>;
  readonly backlog: BacklogSegments;
  readonly links: Links;
  readonly keepConnected: KeepConnected;
  readonly transport: Transport;
  readonly scheduler: Scheduler;
  readonly service: Service;
  /** Replicas to ask for the addresses of lost members. */
  readonly seeds: AddressSource;
  readonly onLinkUp: (link: LinkId, counterpart: Counterpart) => void;
  /** Called if a member's hello shows that this replica is an older copy. */
  readonly onOlderCopy: (message: string) => void;
  /** Called once, when a branch has dialled each member in vain. */
  readonly onUnreachable?: () => void;
  readonly onUnreadableBacklog: (cause: unknown) => void;
  /** Receives the hello of a replica of another cluster. */
  readonly onStranger?: ((hello: Hello) => void) | undefined;
}

export class PeerConnections {
  /** Set once a member's hello has shown that this replica is an older copy. */
  olderCopy: OlderCopy | null = null;
  readonly #init: PeerConnectionsInit;
  readonly #introduction: ReplicaIntroduction;
  readonly #dialled: Dialled<Name>;
  /** Since when members are not connected. */
  readonly #lostSinceMs = new Map<Name, number>();
  /** The addresses that seeds reported, and when. */
  readonly #found = new Map<Name, { readonly address: string; readonly atMs: number }>();
  /** When to ask a connected seed again. The pauses grow until another member is lost. */
  readonly #askAgainAtMs = new Map<string, number>();
  /** At a branch, the seed at which each member has answered. */
  readonly #seedOf = new Map<Name, string>();
  /** What the hellos of the connected members say about their horizons (rule L2). */
  readonly #remembered = new Map<LinkId, number | undefined>();
  /** The hellos of branches that name an entry which is not committed here yet. */
  readonly #ahead = new Map<LinkId, ReplicaHello>();
  readonly #refuted = new Map<MemberId, LastRecord>();
  /** The members that a branch has dialled in vain. Null once that were all. */
  #missed: Set<Name> | null = new Set();
  #isAsking = false;
  readonly #seeds: AddressBook;
  readonly #quiet: QuietLinks;

  constructor(init: PeerConnectionsInit) {
    this.#init = init;
    this.#seeds = new AddressBook(init.seeds);
    this.#quiet = new QuietLinks(init.introduction.state, init.scheduler);
    this.#dialled = new Dialled({
      keepConnected: init.keepConnected,
      links: init.links,
      hello: () => replicaHello(this.#introduction),
      endsUnwanted: false,
      onLost: (name) => this.#onLost(name),
    });
    const hasDialled = (name: Name): boolean => this.#dialled.linkTo(name) !== null;
    this.#introduction = { ...init.introduction, hasDialled, refuted: this.#refuted };
  }

  #onLost(name: Name): void {
    const { self, membership } = this.#init.introduction.state;
    const missed = self.branch === undefined ? undefined : this.#missed?.add(name);
    if (!missed || !membership.configuration.members.every((each) => missed.has(each.name))) return;
    this.#missed = null;
    this.#init.onUnreachable?.();
  }

  /** Updates the set of dialled peers. Called after each membership change, and every second. */
  follow(): void {
    const { introduction, scheduler } = this.#init;
    const { state } = introduction;
    if (state.ending.standsIn !== null) return;
    const { name: ownName } = state.self;
    const nowMs = scheduler.monotonicMs();
    const dialsAll = !isMember(state);
    const wanted: MemberAddress[] = [];
    let areLost = false;
    const peers = this.#members();
    this.#forgetStrangers(peers, nowMs);
    for (const peer of peers) {
      const { name, link } = peer;
      if (link !== null) {
        this.#lostSinceMs.delete(name);
        this.#found.delete(name);
        // Only the side that dialled the link redials it.
        if (this.#dialled.linkTo(name) === link) wanted.push(this.#addressOf(peer));
        continue;
      }
      if (!this.#lostSinceMs.has(name)) this.#askAgainAtMs.clear();
      const sinceMs = this.#lostSinceMs.get(name) ?? nowMs;
      this.#lostSinceMs.set(name, sinceMs);
      const isLost = nowMs - sinceMs >= LOST_MS;
      areLost ||= isLost;
      if (dialsAll || name > ownName || isLost) wanted.push(this.#addressOf(peer));
    }
    if (areLost) {
      wanted.push(...this.#strangers());
      void this.#askSeed();
    }
    this.#dial(wanted);
  }

  #dial(members: readonly MemberAddress[]): void {
    this.#dialled.dial(new Map(members.map(({ name, address }) => [name, address])));
  }

  /** Replicas that seeds named, and that are no members here: all members known here may have left since. */
  #strangers(): MemberAddress[] {
    const { peers } = this.#init.introduction.state;
    const known = new Set(this.#members().map(({ name }) => name));
    return [...this.#found]
      .filter(([name]) => {
        const link = peers.get(name)?.link ?? null;
        return !known.has(name) && (link === null || this.#dialled.linkTo(name) === link);
      })
      .map(([name, { address }]) => ({ name, address }));
  }

  /** Forgets former members. Otherwise they would be dialled whenever a member is lost. */
  #forgetStrangers(peers: readonly Peer[], nowMs: number): void {
    const members = new Set(peers.map(({ name }) => name));
    for (const name of this.#lostSinceMs.keys()) {
      if (!members.has(name)) this.#lostSinceMs.delete(name);
    }
    for (const [name, { atMs }] of this.#found) {
      if (!members.has(name) && nowMs - atMs >= FOUND_MS) this.#found.delete(name);
    }
  }

  /** Peers named in the current, previous or proposed configuration. Learners dial by themselves. */
  #members(): Peer[] {
    const { membership, peers } = this.#init.introduction.state;
    const { configuration, previous, proposed } = membership;
    const configurations = [configuration, previous, proposed];
    const isNamed = ({ name }: Peer): boolean =>
      configurations.some((each) => each?.members.some((member) => member.name === name));
    return [...peers.values()].filter(isNamed);
  }

  #addressOf({ name, address }: Peer): MemberAddress {
    return {
      name,
      address:
        this.#listedAddress(name) ??
        this.#seedOf.get(name) ??
        this.#found.get(name)?.address ??
        address,
    };
  }

  /** An address in `--members` overrides the advertised address, which this machine may be unable to reach. */
  #listedAddress(name: Name): string | undefined {
    return this.#introduction.listed.find((member) => member.name === name)?.address;
  }

  /** Asks the next seed for the current addresses of the members. */
  async #askSeed(): Promise<void> {
    const { scheduler, introduction } = this.#init;
    // Check before rotating: a silent seed must not use up the turns of the seeds after it.
    if (this.#isAsking) return;
    const seed = this.#seeds.next();
    if (seed === undefined) return;
    this.#seeds.refresh();
    if (scheduler.monotonicMs() < (this.#askAgainAtMs.get(seed) ?? 0)) return;
    this.#isAsking = true;
    const { self, peers } = introduction.state;
    // A restored cluster may have taken the place of a branch's own cluster (rule L6).
    const wanted = self.branch === undefined ? this.#clusterId : null;
    const answers = await askAll(anonymous(this.#init, wanted), [seed]);
    this.#isAsking = false;
    const hellos = answers.hellos.filter(({ cluster }) => cluster.clusterId === this.#clusterId);
    for (const hello of answers.hellos) if (!hellos.includes(hello)) this.#init.onStranger?.(hello);
    for (const [name, address] of this.#seedOf) if (address === seed) this.#seedOf.delete(name);
    const atMs = scheduler.monotonicMs();
    for (const { name, address } of hellos.flatMap((hello) => [...hello.members, hello])) {
      if (name !== self.name) this.#found.set(name, { address, atMs });
    }
    // Behind a proxy, a branch may reach a member only by the address in `--join`.
    if (self.branch !== undefined) for (const { name } of hellos) this.#seedOf.set(name, seed);
    const lostForMs = atMs - Math.max(...this.#lostSinceMs.values());
    if (hellos.some(({ name }) => name === self.name || peers.get(name)?.link != null))
      this.#askAgainAtMs.set(seed, atMs + Math.min(2 * lostForMs, SEED_PAUSE_MAX_MS));
    else if (self.branch !== undefined)
      this.#askAgainAtMs.set(seed, atMs + meteredPauseMs(lostForMs));
  }

  /** Calls `onDead` only if it is certain that nothing listens at the member's address. */
  async probe(name: Name, onDead: () => void): Promise<void> {
    const { transport, introduction } = this.#init;
    const address = this.#listedAddress(name) ?? introduction.state.peers.get(name)?.address ?? '';
    if (address !== '' && !(await isListening(transport, address))) onDead();
  }

  onHello(link: LinkId, hello: Hello): HearsayError | null {
    const { links, introduction } = this.#init;
    const { state } = introduction;
    if (state.ending.standsIn !== null && hello.role !== 'frontend')
      return new HearsayError('UNAVAILABLE', `${state.self.name} is rejoining`);
    const expected = this.#dialled.keyOf(link);
    const refusal = refusalOf(this.#introduction, hello, expected);
    if (refusal !== null) {
      if (hello.role !== 'client') this.#quiet.doubt(hello.name);
      const isStranger = hello.role === 'replica' && hello.cluster.clusterId !== this.#clusterId;
      if (isStranger) this.#init.onStranger?.(hello);
      return refusal;
    }
    // The core must not take the member's counts for a report on this copy's records.
    const reports = reportsOf(state);
    if (hello.role === 'replica' && this.#endsAsOlderCopy(hello, reports))
      return new HearsayError('UNAVAILABLE', `${state.self.name} is rejoining`);
    // The side that dialled has already sent its hello.
    if (expected === null) links.send(link, replicaHello(this.#introduction, hello));
    if (hello.role === 'client' || hello.role === 'joiner') return null;
    if (hello.role === 'replica') {
      const retirement = retirementOf(state, hello);
      if (retirement !== null) {
        links.send(link, retirement);
        links.flush();
        links.close(link, { kind: 'normal', message: 'this identity is retired' });
        return null;
      }
    }
    if (hello.role === 'replica') {
      this.#remembered.set(link, hello.rememberedFromMs);
      if (isAhead(state, hello)) this.#ahead.set(link, hello);
      void this.#compareWithBacklog(link, hello, reports);
    }
    const before = hello.role === 'replica' ? state.peers.get(hello.name)?.link : undefined;
    const hasCredential = links.credentialOf(link) !== null;
    this.#init.onLinkUp(link, counterpartOf(hello, hasCredential, this.#init.introduction.zone));
    if (hello.role === 'replica') links.allowQuiet(link, () => this.#quiet.quietMsOf(link));
    // Keep the old link if the core rejected the new one, which may come from a copied data directory.
    if (before != null && state.peers.get(hello.name)?.link === link) {
      // The old link may be dead without notice. If its peer is alive, that peer redials.
      const message = `a newer connection of ${hello.name} replaces this one`;
      links.reject(before, new HearsayError('UNAVAILABLE', message));
    }
    return null;
  }

  #endsAsOlderCopy(hello: ReplicaHello, reports: readonly VectorTimestamp[]): boolean {
    const olderCopy = ownOlderCopy(this.#introduction, hello, reports);
    if (olderCopy === null) return false;
    this.olderCopy ??= olderCopy;
    this.#init.onOlderCopy(olderCopy.message);
    return true;
  }

  /** Compares the peer's last records with the backlog (rule L5). The link is open meanwhile, so the verdict is kept. */
  async #compareWithBacklog(
    link: LinkId,
    hello: ReplicaHello,
    reports: readonly VectorTimestamp[],
  ): Promise<void> {
    const { introduction, backlog, links, onUnreadableBacklog } = this.#init;
    const replaced = await replacedInBacklog(introduction.state, backlog, hello).catch(
      onUnreadableBacklog,
    );
    if (replaced === undefined) return;
    this.#refuted.set(hello.memberId, replaced);
    const refusal = refusalOfWitness(this.#introduction, hello);
    if (refusal !== null) links.reject(link, refusal);
    else this.#endsAsOlderCopy(hello, reports);
  }

  onLinkDown(link: LinkId): void {
    this.#remembered.delete(link);
    this.#ahead.delete(link);
  }

  /** Checks the branches that were ahead in the forced log, before this turn can send them another history (rule L5). */
  recheckBranches(): void {
    for (const [link, hello] of this.#ahead) {
      const { state } = this.#introduction;
      const refusal = refusalOfWitness(this.#introduction, hello);
      if (refusal !== null) this.#init.links.reject(link, refusal);
      if (refusal !== null || !isAhead(state, hello)) this.#ahead.delete(link);
    }
  }

  rememberedAt(link: LinkId): number | undefined {
    return this.#remembered.get(link);
  }

  get #clusterId(): string {
    return this.#introduction.cluster.clusterId;
  }

  stop(): void {
    this.#dialled.stop();
  }
}

/** False only if the connection is refused. A timeout proves nothing. */
export async function isListening(transport: Transport, address: string): Promise<boolean> {
  try {
    const connection = await transport.dial(address);
    connection.close({ kind: 'normal', message: 'liveness probe' });
    return true;
  } catch (error) {
    return !isError(error) || errorCodeOf(error.cause) !== 'ECONNREFUSED';
  }
}
