/**
 * Delays messages and cuts addresses off, for demonstrations. A cut is silent, like a pulled cable: messages arrive
 * if it is repaired soon, and otherwise both sides time out. Only connections dialled here are affected, in both
 * directions, so clients are spared.
 */

import { LIMITS } from '../../base/limits.js';
import type { Disturbance } from '../ports/disturbance.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import type {
  CloseReason,
  Connection,
  Listener,
  ListenInit,
  Transport,
} from '../ports/transport.js';
import { ForwardingConnection } from './forwarding-connection.js';
import { describeTimeout, SILENT_PEER_WORDS } from '../runtime/network-errors.js';

export interface DisturbedTransportInit {
  readonly inner: Transport;
  readonly scheduler: Scheduler;
}

export class DisturbedTransport implements Transport {
  readonly #init: DisturbedTransportInit;
  readonly #connections = new Set<DisturbedConnection>();
  /** Dials to addresses that are cut off. They continue if the cut is repaired in time. */
  readonly #waiting = new Map<() => void, string>();
  #cutOff: ReadonlySet<string> = new Set();
  #delayMs = 0;
  #distancesMs: ReadonlyMap<string, number> = new Map();

  constructor(init: DisturbedTransportInit) {
    this.#init = init;
  }

  listen(init: ListenInit): Promise<Listener> {
    return this.#init.inner.listen(init);
  }

  async dial(address: string): Promise<Connection> {
    if (this.#cutOff.has(address)) await this.#untilMended(address);
    const { inner, scheduler } = this.#init;
    const connection: DisturbedConnection = new DisturbedConnection(await inner.dial(address), {
      ...{
        address,
        scheduler,
        delayMs: () => this.#delayMs + (this.#distancesMs.get(address) ?? 0),
      },
      onEnd: () => this.#connections.delete(connection),
    });
    this.#connections.add(connection);
    connection.isCut = this.#cutOff.has(address);
    return connection;
  }

  /** Replaces the set of cut addresses, and the delay for later messages. */
  disturb({ cutOff, delayMs, distancesMs = {}, dropsHeld }: Omit<Disturbance, 'gossip'>): void {
    this.#cutOff = new Set(cutOff);
    this.#delayMs = delayMs;
    this.#distancesMs = new Map(Object.entries(distancesMs));
    for (const connection of this.#connections) {
      const isCut = this.#cutOff.has(connection.address);
      if (dropsHeld === true && connection.isCut && !isCut) connection.giveUp();
      else connection.isCut = isCut;
    }
    for (const [goOn, address] of this.#waiting) if (!this.#cutOff.has(address)) goOn();
  }

  #untilMended(address: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const goOn = (): void => {
        limit.cancel();
        this.#waiting.delete(goOn);
        resolve();
      };
      const limit = this.#init.scheduler.after(LIMITS.dialMs, () => {
        this.#waiting.delete(goOn);
        reject(new Error(describeTimeout(address, LIMITS.dialMs)));
      });
      this.#waiting.set(goOn, address);
    });
  }
}

interface DisturbedConnectionInit {
  readonly address: string;
  readonly scheduler: Scheduler;
  readonly delayMs: () => number;
  readonly onEnd: () => void;
}

class DisturbedConnection extends ForwardingConnection {
  readonly address: string;
  readonly #init: DisturbedConnectionInit;
  readonly #out: Line;
  readonly #in: Line;
  /** Runs during a cut, and ends the connection as a dead peer would. */
  #death: TimerHandle | null = null;
  #isOver = false;

  constructor(inner: Connection, init: DisturbedConnectionInit) {
    super(inner);
    const { address, scheduler, delayMs } = init;
    this.address = address;
    this.#init = init;
    this.#out = new Line(scheduler, delayMs);
    this.#in = new Line(scheduler, delayMs);
    inner.onFrame = (frame) => this.#in.pass(frame.length, () => this.onFrame(frame));
    inner.onClose = (error) => this.#in.pass(0, () => this.#end(error));
  }

  get isCut(): boolean {
    return this.#death !== null;
  }

  set isCut(isCut: boolean) {
    if (isCut === this.isCut || this.#isOver) return;
    this.#death?.cancel();
    this.#death = isCut ? this.#init.scheduler.after(LIMITS.deadPeerMs, () => this.giveUp()) : null;
    this.#out.isHeld = isCut;
    this.#in.isHeld = isCut;
  }

  override get bufferedBytes(): number {
    return this.inner.bufferedBytes + this.#out.bytes;
  }

  override send(frame: Uint8Array): void {
    this.#out.pass(frame.length, () => this.inner.send(frame));
  }

  override close(reason: CloseReason): void {
    this.#out.pass(0, () => this.inner.close(reason));
  }

  giveUp(): void {
    this.inner.close({ kind: 'going-away', message: SILENT_PEER_WORDS });
    this.#end(SILENT_PEER_WORDS);
  }

  #end(error: string | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#death?.cancel();
    this.#out.clear();
    this.#in.clear();
    this.#init.onEnd();
    this.onClose(error);
  }
}

/** One direction of a connection. It preserves the order of frames. */
class Line {
  readonly #scheduler: Scheduler;
  readonly #delayMs: () => number;
  #queue: { readonly dueMs: number; readonly bytes: number; readonly arrive: () => void }[] = [];
  #timer: TimerHandle | null = null;
  #isHeld = false;
  /** On their way. */
  bytes = 0;

  constructor(scheduler: Scheduler, delayMs: () => number) {
    this.#scheduler = scheduler;
    this.#delayMs = delayMs;
  }

  set isHeld(isHeld: boolean) {
    this.#isHeld = isHeld;
    this.#deliver();
  }

  pass(bytes: number, arrive: () => void): void {
    const delayMs = this.#delayMs();
    if (delayMs === 0 && !this.#isHeld && this.#queue.length === 0) return arrive();
    this.#queue.push({ dueMs: this.#scheduler.monotonicMs() + delayMs, bytes, arrive });
    this.bytes += bytes;
    if (this.#timer === null) this.#deliver();
  }

  clear(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#queue = [];
    this.bytes = 0;
  }

  #deliver(): void {
    this.#timer?.cancel();
    this.#timer = null;
    if (this.#isHeld) return;
    const nowMs = this.#scheduler.monotonicMs();
    const isDue = ({ dueMs }: { readonly dueMs: number }): boolean => dueMs <= nowMs;
    for (let next = this.#queue[0]; next !== undefined && isDue(next); next = this.#queue[0]) {
      this.#queue.shift();
      this.bytes -= next.bytes;
      next.arrive();
    }
    const [next] = this.#queue;
    if (next !== undefined) {
      this.#timer = this.#scheduler.after(next.dueMs - nowMs, () => this.#deliver());
    }
  }
}
