/** A link between an office and a shop: TCP relays that share a bandwidth in each direction, and count its bytes. */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { HOST } from '../beside/peer.js';

export type Site = 'office' | 'shop';

export interface Shape {
  readonly kilobits: number;
  readonly roundTripMs: number;
}

const PACKET_BYTES = 1448;

export class ShapedLink {
  /** The TCP payload that has arrived in both directions. */
  bytes = 0;
  isCut = false;
  readonly #shape: Shape;
  readonly #relays: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #freeAtMs = { office: 0, shop: 0 };

  constructor(shape: Shape) {
    this.#shape = shape;
  }

  /** Returns the address at which the other site reaches a port of `site`. */
  async expose(site: Site, port: number): Promise<string> {
    const relay = createServer({ noDelay: true }, (caller) => {
      if (this.isCut) return void caller.destroy();
      const callee = connect({ host: HOST, port, noDelay: true });
      this.#carry(caller, callee, site);
      this.#carry(callee, caller, site === 'office' ? 'shop' : 'office');
    });
    this.#relays.push(relay);
    await once(relay.listen(0, HOST), 'listening');
    return `${HOST}:${(relay.address() as AddressInfo).port}`;
  }

  cut(): void {
    this.isCut = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.cut();
    for (const relay of this.#relays) relay.close();
  }

  #carry(from: Socket, to: Socket, towards: Site): void {
    const { kilobits, roundTripMs } = this.#shape;
    // Timers of different lengths may fire out of order, so each one takes the oldest arrival.
    const arrivals: (() => void)[] = [];
    const send = (bytes: number, arrive: () => void): void => {
      const nowMs = performance.now();
      this.#freeAtMs[towards] = Math.max(this.#freeAtMs[towards], nowMs) + (8 * bytes) / kilobits;
      arrivals.push(arrive);
      setTimeout(
        () => arrivals.shift()?.(),
        this.#freeAtMs[towards] - nowMs + roundTripMs / 2,
      ).unref();
    };
    this.#sockets.add(from);
    from.on('data', (chunk: Buffer) => {
      for (let at = 0; at < chunk.length; at += PACKET_BYTES) {
        const packet = chunk.subarray(at, at + PACKET_BYTES);
        send(packet.length, () => {
          this.bytes += packet.length;
          to.write(packet);
        });
      }
    });
    // `close` follows every error.
    from.on('error', () => {});
    from.on('close', () => {
      this.#sockets.delete(from);
      send(0, () => to.end());
    });
  }
}
