/**
 * Runs the production cores of a situation's clients, front ends and replicas, one event at a time. The seed and the
 * actions determine everything that happens.
 */

import { assert } from '../../src/base/assert.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import type { LinkId } from '../../src/replica/interface/events.js';
import type { Trace } from '../../src/wire/messages.js';
import { PROTOCOL_VERSIONS } from '../../src/wire/versions.js';
import { Cluster, type Ending } from '../cores/cluster.js';
import { greetingOf, type Travelling } from '../cores/greeting.js';
import { frontendNamed } from '../cores/identities.js';
import type { Flight, Parcel } from '../cores/network.js';
import type { Node } from '../cores/node.js';
import { bodyOf } from '../cores/requests.js';
import type { Action } from './actions.js';
import {
  CLIENTS,
  FRONTENDS,
  isReplica,
  type Link,
  type LinkState,
  PROCESSES,
  type ProcessName,
} from './cast.js';
import { Cinema, orderingOf } from './cinema.js';
import { ClientHost, type Outcome } from './client-host.js';
import { FrontendHost } from './frontend-host.js';
import { type Trip, TripBook } from './trips.js';

/** Both ways of a fetch fit into the time for which a replica waits for a missing body (rule A4). */
const NETWORK_MS = { least: 8, spread: 4 };
const DISK_MS = 3;
const REDIAL_MS = 50;

/** The time in which an action settles. Without any connection, no heartbeat ends the wait before `most`. */
const SETTLE_MS = { least: 500, most: 5000 };

/** Keeps the request ids of the front ends apart. */
const REQUEST_IDS = 100_000;

const CLIENT_HELLO: Travelling = {
  kind: 'hello',
  role: 'client',
  protocol: PROTOCOL_VERSIONS,
  service: '',
};

/** All that one timer or one action has caused. */
export interface Happening {
  /** The process that has acted, or null. */
  host: string | null;
  received: Trip | null;
  readonly sent: Trip[];
  /** The replicas whose cores have taken a step. */
  readonly stepped: Set<string>;
  /** The notes of a replica's core. */
  readonly traces: Trace[];
  /** The calls of a client that have ended. */
  readonly outcomes: Outcome[];
}

export const nothing = (): Happening => ({
  host: null,
  received: null,
  stepped: new Set(),
  sent: [],
  traces: [],
  outcomes: [],
});

export interface Cast {
  /** The replicas must be the first of `REPLICAS`. */
  readonly processes: readonly ProcessName[];
  /** If false, the clients discard the timestamp of each reply. */
  readonly keepsTimestamps: boolean;
}

export const FULL_CAST: Cast = { processes: PROCESSES, keepsTimestamps: true };

export class World extends Cluster {
  readonly cast: Cast;
  readonly clients: readonly ClientHost[];
  readonly frontends: readonly FrontendHost[];
  gossip: 'on' | 'off' = 'on';
  /** The parcels on their way, oldest first. */
  trips: readonly Trip[] = [];
  readonly #tripOf = new WeakMap<Flight, Trip>();
  readonly #book = new TripBook();
  #happening = nothing();

  constructor(seed: number, cast: Cast) {
    super({
      seed,
      // A student follows each update's gossip, and so counts as a reader.
      tuning: { lazyPauseMs: 0 },
      networkMs: (random) => NETWORK_MS.least + random.below(NETWORK_MS.spread),
      diskMs: () => DISK_MS,
    });
    this.cast = cast;
    const { processes, keepsTimestamps } = cast;
    const isInCast = (name: ProcessName): boolean => processes.includes(name);
    const surroundings = { time: this.time, network: this.network };
    this.frontends = FRONTENDS.filter(isInCast).map(
      (name, index) => new FrontendHost(name, 1 + index * REQUEST_IDS, surroundings),
    );
    this.clients = CLIENTS.filter(isInCast).map(
      (name, index) =>
        new ClientHost({
          ...{ ...surroundings, name, keepsTimestamps, frontend: FRONTENDS[index] ?? 'fe-1' },
          isOpen: (frontend) => this.stateOf([name, frontend]) === 'open',
          onOutcome: (outcome) => {
            this.#happening.host = name;
            this.#happening.outcomes.push(outcome);
          },
        }),
    );
    this.form(processes.filter(isReplica).length, new Cinema());
    this.#keepDialling();
    while (this.readyLeader === null) this.runNext();
  }

  stateOf([one, other]: Link): LinkState {
    const { processes } = this.cast;
    if (!processes.includes(one) || !processes.includes(other)) return 'cut';
    if (this.links.isSevered(one, other)) return 'cut';
    return this.network.isBlocked(one, other) ? 'held' : 'open';
  }

  /** Runs the next timer: a delivery, a disk write, or a core's own timer. */
  runNext(): Happening {
    return this.#observe(() => this.time.runNext());
  }

  /** Runs for a while, and stops just after a round of heartbeats, so that the next round does not interrupt. */
  settle(): void {
    const startMs = this.time.nowMs;
    const waitMs = (): number => (this.trips.length === 0 ? SETTLE_MS.most : SETTLE_MS.least);
    while (this.time.nowMs < startMs + waitMs()) this.runNext();
    while (this.trips.length > 0) this.runNext();
  }

  perform(action: Action): Happening {
    this.#book.forgetRepeats();
    return this.#observe(() => this.#perform(action));
  }

  #observe(run: () => void): Happening {
    const happening = nothing();
    this.#happening = happening;
    run();
    for (const node of this.running) this.#syncReceived(node);
    const trips: Trip[] = [];
    for (const flight of this.network.flights) {
      let trip = this.#tripOf.get(flight);
      if (trip === undefined) {
        trip = this.#book.tripOf(flight, happening.received);
        this.#tripOf.set(flight, trip);
        happening.sent.push(trip);
      }
      trips.push(trip);
    }
    this.trips = trips;
    happening.host = happening.received?.to ?? happening.sent[0]?.from ?? happening.host;
    return happening;
  }

  #perform(action: Action): void {
    if ('client' in action)
      return this.clients.find(({ name }) => name === action.client)?.perform(action);
    if ('link' in action) return this.#changeLink(action.link, action.verb);
    if (action.verb === 'gossip') {
      this.gossip = action.value;
      for (const node of this.running) this.#applyGossipSwitch(node);
    } else if (action.verb === 'drop') {
      if (this.trips.some(({ id, isRoutine }) => id === action.message && !isRoutine))
        this.network.drop(action.message);
    } else this.#disturb(this.node(action.replica), action.verb);
  }

  #disturb(node: Node, verb: 'kill' | 'start' | 'snapshot' | 'destroy'): void {
    if (verb === 'snapshot') this.save(node.place);
    else if (verb !== 'start') this.crash(node.place);
    else if (node.state === null && node.directory !== null) this.start(node.place);
    if (verb === 'destroy') node.directory = null;
  }

  #changeLink([one, other]: Link, verb: 'hold' | 'cut' | 'open'): void {
    const change = verb === 'hold' ? 'block' : 'unblock';
    this.network[change](one, other);
    this.network[change](other, one);
    if (verb === 'cut') this.links.sever(one, other);
    else this.links.mend(one, other);
  }

  #applyGossipSwitch(node: Node): void {
    this.step(node, { kind: 'disturbance', gossip: this.gossip, delayMs: 0 });
  }

  /** Connects front ends to replicas, and clients to front ends. `Links` connects the replicas. */
  #keepDialling(): void {
    const { network, links } = this;
    const endOf = (place: string) =>
      ({ place, greeting: { kind: 'greeting', counterpart: frontendNamed(place) } }) as const;
    for (const { name: frontend } of this.frontends) {
      for (const { place, state } of this.nodes) {
        if (state === null || links.isSevered(frontend, place)) continue;
        if (!network.areConnected(frontend, place))
          network.connect(endOf(frontend), { place, greeting: greetingOf(state) });
      }
    }
    for (const client of this.clients) {
      const frontend = client.nextFrontend();
      if (frontend !== null)
        network.connect({ place: client.name, greeting: CLIENT_HELLO }, endOf(frontend));
    }
    this.time.after(REDIAL_MS, () => this.#keepDialling());
  }

  /** The write of a replica's own record is an event of its own, because the acknowledgement waits for it. */
  protected override write(node: Node): void {
    const origin = node.state?.self.origin;
    const unsynced = node.directory?.disk.unsynced ?? [];
    if (unsynced.some((item) => item.kind === 'record' && item.record.origin === origin))
      super.write(node);
  }

  /** All other writes end within the event that began them, which saves a student many dull steps. */
  #syncReceived(node: Node): void {
    for (;;) {
      const count = node.directory?.disk.unsynced.length ?? 0;
      if (count === 0 || node.isWriting) return;
      node.core?.sync(count, this.time.nowMs);
    }
  }

  /** `applied` only guards against wrong clocks. It would add a step to each heartbeat, and links count the steps. */
  protected override transmit(node: Node, link: LinkId, message: Travelling): void {
    if (message.kind !== 'applied') super.transmit(node, link, message);
  }

  protected override deliver(flight: Flight): void {
    this.#happening.received = this.#tripOf.get(flight) ?? null;
    const host = [...this.clients, ...this.frontends].find(({ name }) => name === flight.to);
    if (host === undefined) super.deliver(flight);
    else host.receive(flight);
  }

  protected override receive(node: Node, link: LinkId, parcel: Parcel): void {
    if (parcel?.kind !== 'update') return super.receive(node, link, parcel);
    assert(parcel.more === undefined, 'a front end has grouped updates');
    const update = {
      request: parcel,
      body: bodyOf(parcel),
      ordering: orderingOf(parcel.operation),
    };
    this.step(node, { kind: 'update', link, ...update, wallMs: this.wallMs });
  }

  protected override nameOfStart(_nonce: string, number: number): string {
    return String(number);
  }

  protected override onStarted(node: Node): void {
    this.#applyGossipSwitch(node);
  }

  protected override onDone(node: Node, effects: readonly ReplicaEffect[]): void {
    const { traces, stepped } = this.#happening;
    stepped.add(node.place);
    if (traces.length === 0) this.#happening.host = node.place;
    traces.push(...node.trace.splice(0));
    super.onDone(node, effects);
  }

  protected onEnd({ place }: Node, { message }: Ending): void {
    assert(false, `${place} has ended: ${message}`);
  }
}
