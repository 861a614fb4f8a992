/**
 * Lets all sessions of a program share one WebSocket per address. If a proxy drops the header for lanes, each session gets
 * its own WebSocket.
 */

import type { Connection, Listener, ListenInit, Transport } from '../ports/transport.js';
import { hasLanes, Lanes, LANES_HEADER, LANES_VERSION } from './lanes.js';
import type { WebSocketTransport } from './ws-transport.js';

export class SharedTransport implements Transport {
  readonly #inner: WebSocketTransport;
  /** The open or pending connection to each address. Null means that the peer has no lanes. */
  readonly #shared = new Map<string, Promise<Lanes | null>>();

  constructor(inner: WebSocketTransport) {
    this.#inner = inner;
  }

  listen(init: ListenInit): Promise<Listener> {
    return this.#inner.listen(init);
  }

  /** Concurrent dials to one address share the outcome of the first dial. */
  async dial(address: string): Promise<Connection> {
    for (;;) {
      const known = this.#shared.get(address);
      if (known === undefined) return this.#dialFirst(address);
      const lanes = await known;
      if (lanes === null) return this.#inner.dial(address);
      if (lanes.isOpen) return lanes.open();
      this.#forget(address, known);
    }
  }

  async #dialFirst(address: string): Promise<Connection> {
    const dialled = this.#inner.dialWith(address, { [LANES_HEADER]: LANES_VERSION });
    const shared: Promise<Lanes | null> = dialled.then(({ connection, headers }) =>
      hasLanes(headers)
        ? new Lanes({
            cable: connection,
            frameBytes: this.#inner.limits.frameBytes,
            most: this.#inner.limits.socketLanes,
            // Each session sends in a callback of its own in this phase of the event loop.
            later: setImmediate,
            onEnded: () => this.#forget(address, shared),
          })
        : null,
    );
    this.#shared.set(address, shared);
    try {
      const lanes = await shared;
      if (lanes !== null) return lanes.open();
    } catch (error) {
      this.#forget(address, shared);
      throw error;
    }
    this.#forget(address, shared);
    return (await dialled).connection;
  }

  #forget(address: string, shared: Promise<Lanes | null>): void {
    if (this.#shared.get(address) === shared) this.#shared.delete(address);
  }
}
