/**
 * Connects two servers of one process without a socket. They still exchange frames, so they share no objects, and
 * all limits and checks of messages apply. They need no key or certificate to trust each other.
 */

import type {
  CloseReason,
  Connection,
  ListenInit,
  Transport,
} from '../../platform/ports/transport.js';
import { withoutScheme } from '../../platform/runtime/address-book.js';

type Soon = (run: () => void) => void;

export class LocalRoute {
  readonly #addresses: Set<string>;
  readonly #soon: Soon;
  #accept: ListenInit['onConnection'] | null = null;

  /** `addresses` are those that peers dial to reach the listening server. */
  constructor(addresses: readonly string[], soon: Soon) {
    this.#soon = soon;
    this.#addresses = new Set(addresses.map(withoutScheme));
  }

  /** Wraps the transport of the listening server. */
  readonly listening = (inner: Transport): Transport => ({
    dial: (...target) => inner.dial(...target),
    listen: async (init) => {
      const listener = await inner.listen(init);
      // With port 0, peers learn the address as bound.
      if (this.#addresses.has(init.address)) this.#addresses.add(listener.address);
      this.#accept = init.onConnection;
      return {
        address: listener.address,
        close: () => {
          this.#accept = null;
          return listener.close();
        },
      };
    },
  });

  /** Wraps the transport of the dialling server. */
  readonly dialling = (inner: Transport): Transport => ({
    listen: (init) => inner.listen(init),
    dial: async (...target) => {
      const [address] = target;
      if (!this.#addresses.has(withoutScheme(address))) return inner.dial(...target);
      if (this.#accept === null) throw new Error(`this process does not listen at ${address} yet`);
      const dialled = new LocalConnection(this.#soon);
      this.#accept(dialled.other);
      return dialled;
    },
  });
}

/** One end of a connection in memory. The dialling end must send first, as it does in every handshake. */
class LocalConnection implements Connection {
  readonly remote = 'this process';
  readonly bufferedBytes = 0;
  readonly other: LocalConnection;
  onFrame: Connection['onFrame'] = () => {};
  onClose: Connection['onClose'] = () => {};
  readonly #soon: Soon;
  #isOpen = true;

  constructor(soon: Soon, other?: LocalConnection) {
    this.#soon = soon;
    this.other = other ?? new LocalConnection(soon, this);
  }

  /** Sockets are flushed before microtasks run, so a remote replica starts on a request as early as the local one. */
  send(frame: Uint8Array): void {
    if (this.#isOpen) queueMicrotask(() => this.other.onFrame(frame));
  }

  accepted(): void {}

  close({ kind, message }: CloseReason): void {
    if (!this.#isOpen) return;
    const error = kind === 'normal' || kind === 'going-away' ? null : message;
    for (const end of [this, this.other]) {
      end.#isOpen = false;
      this.#soon(() => end.onClose(error));
    }
  }
}
