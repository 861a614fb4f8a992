/**
 * Runs replica cores in virtual time, with a network and disks of any speed. `ClusterAudit` checks every step, and a
 * violation throws from the call that advanced the time.
 */

import { assert } from '../../src/base/assert.js';
import type { MemberId, Name, Origin } from '../../src/base/ids.js';
import { type Random, SeededRandom } from '../../src/base/random.js';
import { CLUSTER_VERSIONS } from '../../src/compat/release.js';
import { isForCore } from '../../src/server/replica/messages.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import type { LinkId, ReplicaEvent } from '../../src/replica/interface/events.js';
import { reflectedBy, snapshotOf } from '../../src/replica/snapshots.js';
import { DEFAULT_TUNING, type ReplicaState, type ReplicaTuning } from '../../src/replica/state.js';
import type { Query, ReplicaToFrontend, StatusValue } from '../../src/wire/messages.js';
import { Core, type OutsideEffect, type Surroundings, type WithoutTime } from './core.js';
import type { Travelling } from './greeting.js';
import { foundation, frontendNamed } from './identities.js';
import { Links } from './links.js';
import { type Flight, FRONTEND_LINK, Network, type Parcel } from './network.js';
import { newDirectory, Node, type Saved } from './node.js';
import { bodyOf, queryOf, type RequestInit, requestOf, WALL_MS } from './requests.js';
import type { Stock } from './stock.js';
import { VirtualTime } from './virtual-time.js';
import { ClusterAudit } from './cluster-audit.js';

/** Like its driver, the cluster sends each core the wall clock at this interval. */
const CLOCK_MS = 1000;

export interface ClusterInit {
  readonly seed?: number;
  readonly tuning?: Partial<ReplicaTuning>;
  readonly networkMs?: (random: Random) => number;
  readonly diskMs?: (random: Random) => number;
}

export type Answer = Extract<ReplicaToFrontend, { readonly requestId: number }>;
export type AnswerOf<Kind extends Answer['kind']> = Extract<Answer, { kind: Kind }>;
export type Ending = Extract<ReplicaEffect, { readonly kind: 'end' | 'halt' }>;

export abstract class Cluster {
  readonly time = new VirtualTime();
  readonly random: Random;
  readonly nodes: Node[] = [];
  readonly audit: ClusterAudit;
  readonly network: Network;
  readonly links: Links;
  /** Answers to front ends, by the request's number. */
  readonly answers = new Map<number, { readonly from: MemberId; readonly answer: Answer }[]>();
  /** Directions with a delay of their own, `rm-1>rm-2`: ms. */
  readonly slow = new Map<string, number>();
  /** The errors of the wall clocks, by place. */
  readonly clocksAheadMs = new Map<string, number>();
  /** Hooks for every message that a core sends, and for every completed step. */
  onSend: (node: Node, message: Travelling) => void = () => {};
  onStep: (node: Node, effects: readonly ReplicaEffect[]) => void = () => {};
  protected readonly diskMs: (random: Random) => number;
  protected nextNonce = 1;
  readonly #tuning: ReplicaTuning;
  #nextRequest = 1;

  constructor({ seed = 1, tuning, networkMs = () => 1, diskMs = () => 1 }: ClusterInit) {
    this.random = new SeededRandom(seed);
    this.diskMs = diskMs;
    this.#tuning = { ...DEFAULT_TUNING, trace: true, ...tuning };
    const delays = this.random.child('network');
    this.network = new Network(
      this.time,
      (from, to) => this.slow.get(`${from}>${to}`) ?? networkMs(delays),
      (flight) => this.deliver(flight),
    );
    this.audit = new ClusterAudit(this.nodes);
    this.links = new Links(this.nodes, this.network, this.time);
    this.#keepSendingClocks();
  }

  /** Handles a core that ends its process or its identity. */
  protected abstract onEnd(node: Node, end: Ending): void;

  // ---- Nodes ----

  node(place: string): Node {
    const node = this.nodes.find((each) => each.place === place);
    assert(node !== undefined, `there is no ${place}`);
    return node;
  }

  /** Returns the state of a running core. */
  core(place: string): ReplicaState {
    const { state } = this.node(place);
    assert(state !== null, `${place} is down`);
    return state;
  }

  get running(): Node[] {
    return this.nodes.filter(({ state }) => state !== null);
  }

  /** The primary of the latest view. */
  protected get leader(): Node | null {
    const viewOf = ({ state }: Node): number => state?.forced.log.view.n ?? 0;
    const leaders = this.running.filter(({ state }) => state?.forced.role === 'primary');
    return leaders.toSorted((a, b) => viewOf(b) - viewOf(a))[0] ?? null;
  }

  /** The leader, if it has executed the first entry of its view. */
  protected get readyLeader(): Node | null {
    const { leader } = this;
    const forced = leader?.state?.forced;
    return forced !== undefined && forced.executed >= forced.noOpSeq ? leader : null;
  }

  protected newMember(name: Name): MemberId {
    return `${name}.d${this.nextNonce++}` as MemberId;
  }

  /** Starts `count` connected members of a formed cluster. Each runs a copy of `service`. */
  protected form(count: number, service: Stock): void {
    const members = Array.from({ length: count }, (_, index) => {
      const name = `rm-${index + 1}` as Name;
      return { name, id: this.newMember(name), address: name };
    });
    const snapshot = foundation(members);
    this.audit.book.found(snapshot.membership);
    for (const { name, id } of members) {
      const node = new Node(name);
      node.directory = newDirectory(name, id, snapshot, { service });
      this.nodes.push(node);
      this.start(name);
    }
    this.links.connect();
  }

  // ---- Time ----

  run(ms: number): void {
    this.time.runTo(this.time.nowMs + ms);
  }

  /** Advances the time until a condition holds, or fails after `withinMs`. */
  until(what: string, holds: () => boolean, withinMs = 30_000): void {
    const endMs = this.time.nowMs + withinMs;
    while (!holds()) {
      assert(this.time.nowMs < endMs, `not within ${withinMs} ms: ${what}`);
      this.run(5);
    }
  }

  protected get wallMs(): number {
    return WALL_MS + this.time.nowMs;
  }

  #sendClock(node: Node): void {
    const wallMs = this.wallMs + (this.clocksAheadMs.get(node.place) ?? 0);
    this.step(node, { kind: 'clock', wallMs });
  }

  #keepSendingClocks(): void {
    for (const node of this.running) this.#sendClock(node);
    this.time.after(CLOCK_MS, () => this.#keepSendingClocks());
  }

  // ---- Processes ----

  start(place: string): void {
    const node = this.node(place);
    const { directory, name } = node;
    assert(node.state === null && directory !== null, `${place} runs, or has no data`);
    node.renew();
    const { disk, member, joins, epochs, hasForgotten } = directory;
    const from = directory.saved ?? directory.beginning;
    const nonce = `s${this.nextNonce++}`;
    const origin = `${member}~${this.nameOfStart(nonce, directory.boots + 1)}` as Origin;
    node.service = from.service.copy();
    const core = new Core({
      identity: {
        ...{ name, memberId: member, origin, joins, address: place },
        boot: { number: ++directory.boots, nonce: `b${this.nextNonce++}` },
        versions: CLUSTER_VERSIONS,
      },
      tuning: this.#tuning,
      recovered: {
        snapshot: from.snapshot,
        records: disk.records.slice(from.snapshot.log.base),
        transitions: disk.transitions.slice(from.transitions),
        mustRecover: null,
        hasForgotten,
      },
      ...{ disk, service: node.service, epochs },
      ...{ nowMs: this.time.nowMs, random: this.random.child(`core ${member}~${nonce}`) },
      surroundings: this.#surroundingsOf(node),
    });
    node.core = core;
    this.audit.started(node);
    core.begin();
    this.onStarted(node);
    this.#sendClock(node);
  }

  /** Returns the part of an origin that tells a member's starts apart. */
  protected nameOfStart(nonce: string, _number: number): string {
    return nonce;
  }

  /** Connects the front end whose requests `ask` and `say` send. */
  protected onStarted(node: Node): void {
    this.step(node, { kind: 'link-up', link: FRONTEND_LINK, counterpart: frontendNamed('fe-1') });
  }

  /** Kills a process. `keeps` chooses how many unsynced items and parcels in flight survive. */
  crash(place: string, keeps: (unwritten: number) => number = () => 0): void {
    const node = this.node(place);
    const { directory, core } = node;
    node.life++;
    node.wants = null;
    if (core === null || directory === null) return;
    core.end();
    node.core = null;
    directory.disk.crash(keeps(directory.disk.unsynced.length));
    this.network.leave(place, keeps);
  }

  pause(place: string, ms: number): void {
    const node = this.node(place);
    const { life } = node;
    node.pausedUntilMs = Math.max(node.pausedUntilMs, this.time.nowMs + ms);
    this.time.at(node.pausedUntilMs, () => {
      if (node.life !== life || node.pausedUntilMs > this.time.nowMs) return;
      for (const happen of node.deferred.splice(0)) this.#let(node, happen);
    });
  }

  /** Saves a snapshot unless one is being saved. The core may then compact its logs. */
  save(place: string): void {
    const node = this.node(place);
    const { state, directory, life } = node;
    if (state === null || directory === null || node.isSaving) return;
    const { disk } = directory;
    const snapshot = snapshotOf(state);
    const { forced } = snapshot;
    const saved: Saved = {
      items: disk.written,
      transitions: disk.transitionsWritten,
      // The snapshot shares the log's list of entries, so copy that list.
      snapshot: { ...snapshot, forced: forced && { ...forced, entries: [...forced.entries] } },
      service: node.service.copy(),
    };
    const reflected = reflectedBy(state);
    node.isSaving = true;
    this.time.after(this.diskMs(this.random), () => {
      if (node.life !== life) return;
      node.isSaving = false;
      if (disk.synced < saved.items) return;
      directory.saved = saved;
      this.step(node, { kind: 'snapshot-saved', ...reflected });
    });
  }

  // ---- Requests of front ends ----

  /** Sends an update to one replica, and returns the request's id. */
  ask(place: string, init: RequestInit = {}): number {
    const requestId = this.#nextRequest++;
    const { wallMs } = this;
    const asked = requestOf(init, requestId, wallMs);
    this.step(this.node(place), { kind: 'update', link: FRONTEND_LINK, ...asked, wallMs });
    return requestId;
  }

  query(place: string, fields: Partial<Query> = {}): number {
    return this.say(place, queryOf(fields));
  }

  /** Sends a front end's message to one replica, and returns the request's id. */
  say(place: string, asked: Extract<ReplicaEvent, { kind: 'message' }>['message']): number {
    const requestId = this.#nextRequest++;
    const message = { ...asked, requestId } as typeof asked;
    this.step(this.node(place), { kind: 'message', link: FRONTEND_LINK, message });
    return requestId;
  }

  setStatus(place: string, value: StatusValue): void {
    this.step(this.node(place), { kind: 'status', value, source: 'hand' });
  }

  /** Returns the final answer to a request, or null. */
  answerTo(requestId: number): Answer | null {
    const told = (this.answers.get(requestId) ?? []).map(({ answer }) => answer);
    const answers = told.filter(({ kind }) => kind !== 'collected');
    assert(answers.length <= 1, `request ${requestId} was answered ${answers.length} times`);
    return answers[0] ?? null;
  }

  /** Waits for the answer to a request, which must be of this kind. */
  answer<Kind extends Answer['kind']>(
    requestId: number,
    kind: Kind,
    withinMs = 30_000,
  ): AnswerOf<Kind> {
    this.until(`an answer to ${requestId}`, () => this.answerTo(requestId) !== null, withinMs);
    const answer = this.answerTo(requestId);
    assert(answer?.kind === kind, `answered with ${JSON.stringify(answer)}`);
    return answer as AnswerOf<Kind>;
  }

  // ---- Events and effects ----

  step(node: Node, event: WithoutTime<ReplicaEvent>): void {
    if (event.kind === 'update') this.audit.asked(event.request);
    this.#let(node, (core) => core.step({ ...event, nowMs: this.time.nowMs }));
  }

  /** Runs `happen` at once, or after the pause of the process. */
  #let(node: Node, happen: (core: Core) => void): void {
    if (node.core === null) return;
    const isLate = node.pausedUntilMs > this.time.nowMs || node.deferred.length > 0;
    if (isLate) node.deferred.push(happen);
    else happen(node.core);
  }

  protected deliver({ to, link, parcel }: Flight): void {
    this.receive(this.node(to), link, parcel);
  }

  /** Turns a parcel into an event. */
  protected receive(node: Node, link: LinkId, parcel: Parcel): void {
    if (parcel === null) return this.step(node, { kind: 'link-down', link });
    if (parcel.kind === 'greeting') {
      return this.step(node, { kind: 'link-up', link, counterpart: parcel.counterpart });
    }
    if (parcel.kind === 'forward') {
      const request = { request: parcel, body: bodyOf(parcel) };
      return this.step(node, { kind: 'forward', link, ...request, wallMs: this.wallMs });
    }
    assert(isForCore(parcel), `${node.place} was sent ${parcel.kind}`);
    this.step(node, { kind: 'message', link, message: parcel });
  }

  #surroundingsOf(node: Node): Surroundings {
    return {
      send: (link, message) => this.#onSent(node, link, message),
      outside: (effect) => this.#onOutside(node, effect),
      done: (effects) => this.onDone(node, effects),
      executed: (result) => this.audit.executed(node, result),
      broken: (fault) => assert(false, fault),
    };
  }

  #onSent(node: Node, link: LinkId, message: Travelling): void {
    this.audit.sent(node, message);
    this.onSend(node, message);
    if (link !== FRONTEND_LINK) return this.transmit(node, link, message);
    if (!('requestId' in message) || node.state === null) return;
    const answers = this.answers.get(message.requestId) ?? [];
    answers.push({ from: node.state.self.memberId, answer: message as Answer });
    this.answers.set(message.requestId, answers);
  }

  protected transmit({ place }: Node, link: LinkId, message: Travelling): void {
    this.network.send(place, link, message);
  }

  #onOutside(node: Node, effect: OutsideEffect): void {
    if (effect.kind === 'wake') this.#wake(node, effect.atMs);
    else if (effect.kind === 'probe') this.#probe(node, effect.peer);
    else if (effect.kind === 'trace') node.trace.push(effect.trace);
    else if (effect.kind === 'hang-up') this.network.hangUp(node.place, effect.link);
  }

  protected onDone(node: Node, effects: readonly ReplicaEffect[]): void {
    this.audit.check(node, effects);
    const end = effects.find((effect) => effect.kind === 'end' || effect.kind === 'halt');
    if (end !== undefined) return this.onEnd(node, end);
    this.write(node);
    this.onStep(node, effects);
  }

  #wake(node: Node, atMs: number): void {
    if (atMs >= node.wakeAtMs) return;
    node.wakeAtMs = atMs;
    const { life } = node;
    this.time.at(atMs, () => {
      if (node.life !== life || node.wakeAtMs !== atMs) return;
      node.wakeAtMs = Number.POSITIVE_INFINITY;
      this.step(node, { kind: 'tick' });
    });
  }

  /** Reports a refused connection if the peer's process is down. */
  #probe(node: Node, peer: Name): void {
    const { life } = node;
    this.time.after(1, () => {
      const isGone = this.running.every(({ place }) => place !== peer);
      if (!isGone || node.life !== life || this.links.isSevered(node.place, peer)) return;
      this.step(node, { kind: 'refused', peer });
    });
  }

  /** Syncs the unsynced items as one group. The resulting step starts the next group. */
  protected write(node: Node): void {
    const { directory, life } = node;
    if (directory === null || node.isWriting) return;
    const count = directory.disk.unsynced.length;
    if (count === 0) return;
    node.isWriting = true;
    this.time.after(this.diskMs(this.random), () => {
      if (node.life !== life) return;
      this.#let(node, (core) => {
        node.isWriting = false;
        core.sync(count, this.time.nowMs);
      });
    });
  }
}
