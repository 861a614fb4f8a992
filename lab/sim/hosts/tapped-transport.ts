/**
 * A transport that shows somebody every message of its process's connections, and can change them, lose
 * frames or end the connections at a chosen moment: for what is checked on the wire, and for faults between two
 * given messages. It wraps the network in memory as well as the real one.
 */

import type {
  Connection,
  Listener,
  ListenInit,
  Transport,
} from '../../../src/platform/ports/transport.js';
import { ForwardingConnection } from '../../../src/platform/transport/forwarding-connection.js';
import { SliceReader } from '../../../src/server/shared/pacing/slice-reader.js';
import { decodeFrame, encodeFrames } from '../../../src/wire/codec.js';
import { DeltaReader } from '../../../src/wire/delta-frames.js';
import type { Message, MessageOf } from '../../../src/wire/messages.js';

export interface Tap {
  /** Asked of every frame that is to be sent; false = it is lost. */
  readonly onSend?: (messages: readonly Message[]) => boolean;
  /** Asked of every frame that came; false = it is lost. */
  readonly onReceive?: (messages: readonly Message[]) => boolean;
  /** Gets each slice that is sent. It needs `onSend`. */
  readonly onSlice?: (slice: MessageOf<'slice'>) => void;
  /** Both ways: what takes the place of each message. */
  readonly change?: (message: Message) => Message;
}

export class TappedTransport implements Transport {
  readonly #inner: Transport;
  readonly #tapOf: () => Tap;
  readonly #connections = new Set<TappedConnection>();

  /** One tap for all connections, or one made for each. */
  constructor(inner: Transport, tap: Tap | (() => Tap)) {
    this.#inner = inner;
    this.#tapOf = typeof tap === 'function' ? tap : () => tap;
  }

  listen(init: ListenInit): Promise<Listener> {
    const onConnection = (connection: Connection) => init.onConnection(this.#tapped(connection));
    return this.#inner.listen({ ...init, onConnection });
  }

  async dial(address: string): Promise<Connection> {
    return this.#tapped(await this.#inner.dial(address));
  }

  /** Ends all connections. */
  closeAll(): void {
    for (const connection of this.#connections) {
      connection.close({ kind: 'going-away', message: 'the test cut this line' });
    }
  }

  #tapped(inner: Connection): TappedConnection {
    const onEnded = (): void => {
      this.#connections.delete(tapped);
    };
    const tapped = new TappedConnection(inner, this.#tapOf(), onEnded);
    this.#connections.add(tapped);
    return tapped;
  }
}

/** A tap sees the messages of a sliced frame in place of its last slice. */
function unsliced(reader: SliceReader, messages: readonly Message[]): readonly Message[] {
  const frame = messages[0]?.kind === 'slice' ? reader.read(messages[0]) : null;
  return frame === null ? messages : decodeFrame(frame);
}

class TappedConnection extends ForwardingConnection {
  readonly #outgoing: TappedDirection;

  constructor(inner: Connection, tap: Tap, onEnded: () => void) {
    super(inner);
    this.#outgoing = new TappedDirection(tap, 'onSend');
    const incoming = new TappedDirection(tap, 'onReceive');
    inner.onFrame = (frame) => {
      for (const each of incoming.pass(frame)) this.onFrame(each);
    };
    inner.onClose = (error) => {
      onEnded();
      this.onClose(error);
    };
  }

  override send(frame: Uint8Array): void {
    for (const each of this.#outgoing.pass(frame)) this.inner.send(each);
  }
}

class TappedDirection {
  readonly #tap: Tap;
  readonly #hook: 'onSend' | 'onReceive';
  readonly #deltas = new DeltaReader();
  readonly #slices = new SliceReader();
  /** After a dropped frame the tap passes whole frames, so that no later delta is lost with its base. */
  #hasDropped = false;

  constructor(tap: Tap, hook: 'onSend' | 'onReceive') {
    this.#tap = tap;
    this.#hook = hook;
  }

  /** Returns the frames to pass on. */
  pass(frame: Uint8Array): readonly Uint8Array[] {
    const { change } = this.#tap;
    const keeps = this.#tap[this.#hook];
    if (change === undefined && keeps === undefined) return [frame];
    const whole = this.#deltas.read(frame);
    if (whole === null) return [frame];
    const messages = decodeFrame(whole);
    if (this.#hook === 'onSend' && messages[0]?.kind === 'slice') this.#tap.onSlice?.(messages[0]);
    if (keeps?.(unsliced(this.#slices, messages)) === false) {
      this.#hasDropped = true;
      return [];
    }
    if (change !== undefined) return encodeFrames(messages.map(change));
    return [this.#hasDropped ? whole : frame];
  }
}
