/**
 * Connections between cores in virtual time. Each direction delivers in order, with its own delay, and can be blocked.
 * A broken connection loses its parcels in flight, and each end learns of the break after the delay.
 */

import type { LinkId } from '../../src/replica/interface/events.js';
import type { Travelling } from './greeting.js';
import type { VirtualTime } from './virtual-time.js';

/** Null marks the end of the connection. */
export type Parcel = Travelling | null;

/** A parcel on its way. */
export interface Flight {
  /** Counts all parcels of the network. */
  readonly id: number;
  readonly from: string;
  readonly to: string;
  /** The number that the receiver knows the connection by. */
  readonly link: LinkId;
  readonly sentMs: number;
  readonly dueMs: number;
  readonly parcel: Parcel;
}

interface End {
  readonly place: string;
  readonly greeting: Travelling;
}

interface Channel {
  readonly from: string;
  readonly to: string;
  readonly link: LinkId;
  readonly parcels: Flight[];
  isScheduled: boolean;
}

interface Connection {
  readonly channels: readonly [Channel, Channel];
  isBroken: boolean;
}

/** A front end's link at every core; connections between cores have later numbers. */
export const FRONTEND_LINK = 1;

export class Network {
  readonly #time: VirtualTime;
  readonly #delayMs: (from: string, to: string) => number;
  readonly #deliver: (flight: Flight) => void;
  readonly #connections = new Set<Connection>();
  readonly #flights = new Set<Flight>();
  readonly #blocked = new Set<string>();
  #nextLink: LinkId = FRONTEND_LINK + 1;
  #nextFlight = 1;

  constructor(
    time: VirtualTime,
    delayMs: (from: string, to: string) => number,
    deliver: (flight: Flight) => void,
  ) {
    this.#time = time;
    this.#delayMs = delayMs;
    this.#deliver = deliver;
  }

  /** The parcels on their way, oldest first. */
  get flights(): ReadonlySet<Flight> {
    return this.#flights;
  }

  connect(a: End, b: End): void {
    const channel = (from: End, to: End): Channel => ({
      from: from.place,
      to: to.place,
      link: this.#nextLink++,
      parcels: [],
      isScheduled: false,
    });
    const connection = { channels: [channel(a, b), channel(b, a)] as const, isBroken: false };
    this.#connections.add(connection);
    this.#push(connection.channels[0], a.greeting);
    this.#push(connection.channels[1], b.greeting);
  }

  areConnected(a: string, b: string): boolean {
    return this.#between(a, b).length > 0;
  }

  /** Breaks the connection of two cores, and drops its parcels. */
  sever(a: string, b: string): void {
    for (const connection of this.#between(a, b)) this.#break(connection, () => 0);
  }

  /** Breaks the connections of a process that has ended. */
  leave(place: string, keeps: (parcels: number) => number): void {
    for (const connection of this.#connections) {
      const own = connection.channels.find(({ to }) => to === place);
      if (own === undefined) continue;
      this.#break(connection, keeps);
      this.#lose(own, 0);
    }
  }

  /** Loses one parcel, and keeps its connection. */
  drop(id: number): void {
    for (const { parcels } of [...this.#connections].flatMap(({ channels }) => channels)) {
      const index = parcels.findIndex((flight) => flight.id === id);
      if (index >= 0) for (const flight of parcels.splice(index, 1)) this.#flights.delete(flight);
    }
  }

  /** Holds the parcels of one direction until `unblock`. */
  block(from: string, to: string): void {
    this.#blocked.add(`${from}>${to}`);
  }

  unblock(from: string, to: string): void {
    this.#blocked.delete(`${from}>${to}`);
    for (const { channels } of this.#connections) {
      for (const channel of channels) this.#schedule(channel);
    }
  }

  isBlocked(from: string, to: string): boolean {
    return this.#blocked.has(`${from}>${to}`);
  }

  send(from: string, link: LinkId, message: Travelling): void {
    for (const { channels, isBroken } of this.#connections) {
      if (isBroken) continue;
      const [a, b] = channels;
      if (a.to === from && a.link === link) this.#push(b, message);
      if (b.to === from && b.link === link) this.#push(a, message);
    }
  }

  /** Closes a connection after its parcels in flight have arrived. */
  hangUp(from: string, link: LinkId): void {
    for (const connection of this.#connections) {
      const own = connection.channels.find((each) => each.to === from && each.link === link);
      if (own !== undefined) this.#break(connection, (parcels) => parcels);
    }
  }

  #between(a: string, b: string): Connection[] {
    return [...this.#connections].filter(({ channels, isBroken }) => {
      const places = channels.map(({ to }) => to);
      return !isBroken && places.includes(a) && places.includes(b);
    });
  }

  #break(connection: Connection, keeps: (parcels: number) => number): void {
    if (connection.isBroken) return;
    connection.isBroken = true;
    for (const channel of connection.channels) {
      this.#lose(channel, keeps(channel.parcels.length));
      this.#push(channel, null);
    }
  }

  #lose({ parcels }: Channel, kept: number): void {
    for (const flight of parcels.splice(kept)) this.#flights.delete(flight);
  }

  #push(channel: Channel, parcel: Parcel): void {
    const { from, to, link, parcels } = channel;
    const sentMs = this.#time.nowMs;
    const dueMs = Math.max(parcels.at(-1)?.dueMs ?? 0, sentMs + this.#delayMs(from, to));
    const flight = { id: this.#nextFlight++, from, to, link, sentMs, dueMs, parcel };
    parcels.push(flight);
    this.#flights.add(flight);
    this.#schedule(channel);
  }

  #schedule(channel: Channel): void {
    const first = channel.parcels[0];
    if (first === undefined || channel.isScheduled) return;
    channel.isScheduled = true;
    this.#time.at(first.dueMs, () => {
      channel.isScheduled = false;
      if (this.isBlocked(channel.from, channel.to)) return;
      const next = channel.parcels[0];
      if (next === undefined) return;
      if (next.dueMs > this.#time.nowMs) return this.#schedule(channel);
      channel.parcels.shift();
      this.#flights.delete(next);
      this.#schedule(channel);
      if (next.parcel === null) this.#forget(channel);
      this.#deliver(next);
    });
  }

  #forget(done: Channel): void {
    for (const connection of this.#connections) {
      const [a, b] = connection.channels;
      if (a !== done && b !== done) continue;
      if (a.parcels.length + b.parcels.length === 0) this.#connections.delete(connection);
    }
  }
}
