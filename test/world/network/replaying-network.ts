/** Records the frames between replicas, except hellos, and delivers them again on the pair's current connection. */

import type {
  Connection,
  Listener,
  ListenInit,
  Transport,
} from '../../../src/platform/ports/transport.js';
import { ForwardingConnection } from '../../../src/platform/transport/forwarding-connection.js';
import { DeltaReader } from '../../../src/wire/delta-frames.js';

export interface WrittenFrame {
  readonly from: string;
  readonly to: string;
  readonly bytes: Uint8Array;
}

export class ReplayingNetwork {
  readonly frames: WrittenFrame[] = [];
  /** The receiver's end of each pair's newest connection, by `from>to`. */
  readonly #connections = new Map<string, ListeningConnection>();

  /** Records the frames that this host receives from replicas. */
  listening(host: string, transport: Transport): Transport {
    const wrap = (connection: Connection): Connection => {
      const [from = ''] = connection.remote.split(':');
      if (!from.startsWith('rm-')) return connection;
      const listening = new ListeningConnection(connection, (bytes) => {
        this.frames.push({ from, to: host, bytes });
      });
      this.#connections.set(`${from}>${host}`, listening);
      return listening;
    };
    return {
      listen: (init: ListenInit): Promise<Listener> =>
        transport.listen({
          ...init,
          onConnection: (connection) => init.onConnection(wrap(connection)),
        }),
      dial: async (address) => wrap(await transport.dial(address)),
    };
  }

  /** Delivers a frame again. Returns false if the pair is not connected. */
  replay({ from, to, bytes }: WrittenFrame): boolean {
    return this.#connections.get(`${from}>${to}`)?.deliver(bytes.slice()) ?? false;
  }
}

class ListeningConnection extends ForwardingConnection {
  #isGreeted = false;
  #isOpen = true;

  constructor(inner: Connection, onFrame: (frame: Uint8Array) => void) {
    super(inner);
    const deltas = new DeltaReader();
    inner.onFrame = (frame) => {
      const whole = deltas.read(frame);
      if (this.#isGreeted && whole !== null) onFrame(whole);
      this.#isGreeted = true;
      this.onFrame(frame);
    };
    inner.onClose = (error) => {
      this.#isOpen = false;
      this.onClose(error);
    };
  }

  deliver(frame: Uint8Array): boolean {
    if (!this.#isOpen || !this.#isGreeted) return false;
    this.onFrame(frame);
    return true;
  }
}
