/**
 * Keeps a replica's port open while its identities change. Connections go to the current driver, and are rejected
 * with a reason while there is no driver. Rejected hellos are reported, because they show a founder its old cluster.
 */

import { HearsayError } from '../../../base/errors.js';
import type {
  Connection,
  HttpAnswer,
  Listener,
  ListenInit,
  Transport,
} from '../../../platform/ports/transport.js';
import { encodeFrames, helloIn } from '../../../wire/codec.js';
import { type Hello, type Message } from '../../../wire/messages.js';
import type { NotServing } from '../../../wire/messages/membership.js';
import { objectionToOperator } from '../../shared/operator-guard.js';

export type OwnData = Pick<NotServing, 'hasNoCluster' | 'founderId'>;

export interface SharedListenerInit {
  readonly transport: Transport;
  /** `HOST:PORT`; port 0 takes any free one. */
  readonly address: string;
  readonly onHttp?: (path: string) => Promise<HttpAnswer | null>;
  readonly onRejected: (what: string) => void;
  /** Explains why no driver serves. */
  readonly reason: () => string;
  /** Receives the hello of each rejected peer, and returns what a joiner learns of this replica's data. */
  readonly onCaller?: (hello: Hello) => OwnData;
}

/** A successor gets the connections of peers, while the retired identity still serves the front ends (rule D12). */
type Room = 'present' | 'successor';

export class SharedListener {
  readonly #init: SharedListenerInit;
  readonly #listener: Listener;
  readonly #within = new Map<Room, ListenInit>();

  /** Rejects with FatalError when the address cannot be bound. */
  static async open(init: SharedListenerInit): Promise<SharedListener> {
    let door: SharedListener | null = null;
    const { transport, address, onHttp, onRejected } = init;
    const listener = await transport.listen({
      address,
      onConnection: (connection) => {
        if (door === null) connection.close({ kind: 'going-away', message: 'not open yet' });
        else door.#onConnection(connection);
      },
      ...(onHttp === undefined ? {} : { onHttp }),
      onRejected,
    });
    door = new SharedListener(init, listener);
    return door;
  }

  private constructor(init: SharedListenerInit, listener: Listener) {
    this.#init = init;
    this.#listener = listener;
  }

  /** `HOST:PORT` as bound. */
  get address(): string {
    return this.#listener.address;
  }

  /** Returns a transport whose listener receives this port's connections until it closes. */
  transport(room: Room = 'present'): Transport {
    return {
      dial: (address) => this.#init.transport.dial(address),
      listen: async (within) => {
        this.#within.set(room, within);
        return {
          address: this.address,
          close: async () => {
            if (this.#within.get(room) === within) this.#within.delete(room);
          },
        };
      },
    };
  }

  async close(): Promise<void> {
    await this.#listener.close();
  }

  #onConnection(connection: Connection): void {
    // A peer may ask for all data, or send a founder to its cluster. So no web page may pose as one (rule A34).
    const isCrossOrigin = typeof connection.crossOrigin === 'string';
    const objection = objectionToOperator({ isCrossOrigin }, 'operating a replica');
    const only = this.#within.has('successor') ? undefined : this.#within.get('present');
    if (objection === null && only !== undefined) return only.onConnection(connection);
    connection.onClose = () => {};
    // Wait for the peer's hello. The listener closes silent connections.
    connection.onFrame = (frame) => {
      connection.onFrame = () => {};
      const hello = objection === null ? helloIn(frame) : null;
      const room = this.#within.get(hello?.role === 'frontend' ? 'present' : 'successor');
      if (hello !== null && room !== undefined) {
        room.onConnection(connection);
        return connection.onFrame(frame);
      }
      const data = hello && this.#init.onCaller?.(hello);
      const { code, message } = objection ?? new HearsayError('UNAVAILABLE', this.#init.reason());
      const answer: Message =
        hello?.role === 'joiner' && data
          ? { kind: 'not-serving', message, ...data }
          : { kind: 'rejected', code, message };
      for (const bytes of encodeFrames([answer])) connection.send(bytes);
      connection.close({ kind: 'going-away', message });
    };
  }
}
