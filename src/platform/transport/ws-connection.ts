/** One WebSocket connection with binary frames. `onClose` runs exactly once, with the first reason. */

import type { Agent } from 'node:http';
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { WebSocket } from 'ws';
import { LIMITS } from '../../base/limits.js';
import type { CloseReason, Connection } from '../ports/transport.js';
import type { RejectedConnection } from './listener/rejected-connections.js';
import type { Pulse } from './heartbeat.js';
import { expectFits, type TransportLimits } from './limits.js';
import {
  CLOSE_CODES,
  closeMessage,
  describeLoss,
  describeOwnClose,
  describePeerClose,
  errorCodeOf,
  NO_ROOM,
  SILENT_PEER_WORDS,
} from '../runtime/network-errors.js';

export interface WebSocketConnectionComponents {
  readonly webSocket: WebSocket;
  /** The socket below the WebSocket, which counts bytes and reports errors. */
  readonly socket: Socket;
  readonly remote: string;
  /** Whether this side has accepted the connection, and so sends without a mask. @default false */
  readonly isAccepting?: boolean;
  readonly clientAddress?: string;
  readonly proxyHost?: string | null;
  readonly crossOrigin?: string | null;
  readonly limits: TransportLimits;
  /** Admits the connection. Returns false if the listener is full. */
  readonly admit: () => boolean;
  /** Runs after `onClose`. */
  readonly onEnded: () => void;
  readonly onRejected: (kind: RejectedConnection, what: string) => void;
}

export class WebSocketConnection implements Connection, Pulse {
  readonly remote: string;
  onFrame: (frame: Uint8Array) => void = () => {};
  onClose: (error: string | null) => void = () => {};
  quietMs: () => number = () => 0;
  readonly #parts: WebSocketConnectionComponents;
  readonly #webSocket: WebSocket;
  readonly #socket: Socket;
  /** The argument for `onClose` if this side closed first; undefined until then. */
  #verdict: string | null | undefined;
  #socketError: string | null = null;

  constructor(parts: WebSocketConnectionComponents) {
    this.#parts = parts;
    this.#webSocket = parts.webSocket;
    this.#socket = parts.socket;
    this.remote = parts.remote;
    this.#webSocket.on('message', (data, isBinary) => this.#onMessage(data as Buffer, isBinary));
    this.#webSocket.on('error', (error) => this.#onError(error));
    this.#webSocket.on('close', (code, reason) => this.#onEnd(code, reason.toString('utf8')));
    this.#socket.on('error', (error) => {
      this.#socketError = errorCodeOf(error);
    });
  }

  get clientAddress(): string | null {
    return this.#parts.clientAddress ?? null;
  }

  get proxyHost(): string | null {
    return this.#parts.proxyHost ?? null;
  }

  get crossOrigin(): string | null {
    return this.#parts.crossOrigin ?? null;
  }

  get bufferedBytes(): number {
    return this.isOpen ? this.#webSocket.bufferedAmount : 0;
  }

  /** False from the moment either side began to end it. */
  get isOpen(): boolean {
    return this.#webSocket.readyState === WebSocket.OPEN;
  }

  get receivedBytes(): number {
    return this.#socket.bytesRead;
  }

  /**
   * Sends one frame; after the end of the connection it does nothing. The bytes must not be changed
   * afterwards: they may not have left yet.
   *
   * @throws HearsayError TOO_LARGE, when it exceeds the bound of one frame; the connection lives on.
   */
  send(frame: Uint8Array): void {
    const { frameBytes, bufferedBytes } = this.#parts.limits;
    expectFits(frame, frameBytes);
    if (!this.isOpen) return;
    if (this.#parts.isAccepting === true && frame.length <= COPIED_BYTES)
      this.#socket.write(asUnmaskedMessage(frame));
    else this.#webSocket.send(frame);
    if (this.#webSocket.bufferedAmount > bufferedBytes) {
      const what = `it has left more than ${bufferedBytes} bytes unread`;
      this.#parts.onRejected('slow-reader', `${this.remote} reads too slowly: ${what}`);
      this.#cut(`the peer reads too slowly: ${what}`);
    }
  }

  accepted(): void {
    if (!this.isOpen || this.#parts.admit()) return;
    this.close(NO_ROOM);
  }

  allowQuiet(quietMs: () => number): void {
    this.quietMs = quietMs;
  }

  close(reason: CloseReason): void {
    this.#say(CLOSE_CODES[reason.kind], reason.message, describeOwnClose(reason));
  }

  /** Closes without waiting for the peer, after an eviction or a missed deadline. */
  refuse(reason: CloseReason): void {
    this.close(reason);
    this.#cut(reason.message);
  }

  ping(): void {
    if (this.isOpen) this.#webSocket.ping();
  }

  presumeDead(): void {
    this.#cut(SILENT_PEER_WORDS);
  }

  #onMessage(data: Buffer, isBinary: boolean): void {
    if (this.#verdict !== undefined) return;
    if (isBinary) {
      this.onFrame(data);
      return;
    }
    this.#parts.onRejected('text', `${this.remote} sent a text frame; only binary ones are read`);
    const words = 'text frames are not read here: send binary ones';
    this.#say(UNSUPPORTED_DATA, words, `the peer sent a text frame: ${words}`);
  }

  /** The WebSocket layer found a broken frame; it has sent the close frame itself. */
  #onError(error: Error): void {
    const { code } = error as NodeJS.ErrnoException;
    if (this.#verdict !== undefined || code?.startsWith('WS_ERR_') !== true) return;
    const what =
      code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH'
        ? `sent a frame larger than ${this.#parts.limits.frameBytes} bytes`
        : `broke the WebSocket protocol: ${error.message}`;
    this.#verdict = `the peer ${what}`;
    this.#parts.onRejected('bad-frame', `${this.remote} ${what}`);
  }

  #onEnd(code: number, message: string): void {
    const NO_GOODBYE = 1006;
    const words =
      code === NO_GOODBYE ? describeLoss(this.#socketError) : describePeerClose(code, message);
    this.onClose(this.#verdict === undefined ? words : this.#verdict);
    this.#parts.onEnded();
  }

  /** Starts the closing handshake; the WebSocket cuts it short when the peer does not answer. */
  #say(code: number, message: string, verdict: string | null): void {
    if (!this.isOpen) return;
    this.#verdict ??= verdict;
    this.#webSocket.close(code, closeMessage(message));
  }

  /** Ends the connection at once. */
  #cut(verdict: string): void {
    if (this.#verdict === undefined) this.#verdict = verdict;
    this.#webSocket.terminate();
  }
}

/** ws writes the header and the bytes of an unmasked message as two buffers. Up to this size, one copy is cheaper. */
const COPIED_BYTES = 4096;

/** The first byte of a binary message in one piece, and the length that announces a length of 16 bits (RFC 6455, 5.2). */
const [WHOLE_BINARY, LENGTH_FOLLOWS] = [0x82, 126];

function asUnmaskedMessage(frame: Uint8Array): Buffer {
  const { length } = frame;
  const headBytes = length < LENGTH_FOLLOWS ? 2 : 4;
  const message = Buffer.allocUnsafe(headBytes + length);
  message[0] = WHOLE_BINARY;
  message[1] = Math.min(length, LENGTH_FOLLOWS);
  if (headBytes > 2) message.writeUInt16BE(length, 2);
  message.set(frame, headBytes);
  return message;
}

/** RFC 6455's code for a type of data that is not accepted: text, here. */
export const UNSUPPORTED_DATA = 1003;

/** The smallest pieces, in bytes, in which the reads of one message may come, on average. */
const CHUNK_BYTES = 256;

/** Adds a message to the bare close codes that ws sends for broken frames. */
class ExplainingWebSocket extends WebSocket {
  override close(code?: number, data?: string | Buffer): void {
    super.close(code, data ?? (code === undefined ? undefined : EXPLANATIONS[code]));
  }
}

const EXPLANATIONS: Readonly<Record<number, string>> = {
  1002: 'broken WebSocket frame (RFC 6455)',
  1007: 'text that is not UTF-8',
  1008: 'a message in too many pieces',
  1009: 'the message exceeds the size limit',
};

/** Options for both sides. Synchronous events: frames that came with one read share one turn. */
function commonOptions(limits: TransportLimits) {
  return {
    perMessageDeflate: false,
    allowSynchronousEvents: true,
    maxPayload: limits.frameBytes,
    maxFragments: LIMITS.frameFragments,
    maxBufferedChunks: Math.ceil(limits.frameBytes / CHUNK_BYTES) + 1,
    closeTimeout: limits.closeMs,
  };
}

export function serverOptions(limits: TransportLimits) {
  return {
    ...commonOptions(limits),
    noServer: true,
    clientTracking: false,
    WebSocket: ExplainingWebSocket,
  } as const;
}

export type DialOptions = ConnectionOptions & { readonly agent?: Agent };

/** Begins to dial; the caller listens for `open` and `error`. */
export function openWebSocket(
  url: string,
  limits: TransportLimits,
  dial: DialOptions = {},
  headers: Readonly<Record<string, string>> = {},
): WebSocket {
  const options = {
    ...commonOptions(limits),
    // The types of ws give `checkServerIdentity` another result than Node.js does.
    ...(dial as object),
    headers,
    followRedirects: false,
  };
  return new ExplainingWebSocket(url, options);
}
