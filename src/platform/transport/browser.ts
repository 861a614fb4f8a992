/**
 * The transport of a client in a browser: frames over the browser's own WebSocket. It dials and never
 * listens. Answering pings, which keep a connection alive, is the browser's part.
 */

import { HearsayError } from '../../base/errors.js';
import type { CloseReason, Connection, Listener, Transport } from '../ports/transport.js';
import { formatAddress, parseDialled, schemeOf, undialable } from './address.js';
import { expectFits, type TransportLimits, withDefaults } from './limits.js';
import {
  CLOSE_CODES,
  closeMessage,
  describeOwnClose,
  describePeerClose,
  describeTimeout,
} from '../runtime/network-errors.js';

/** The part of a browser's WebSocket that is used here; the `ws` package has the same. */
export interface BrowserWebSocket {
  binaryType: string;
  readonly bufferedAmount: number;
  addEventListener(kind: 'open', listener: () => void): void;
  addEventListener(kind: 'message', listener: (event: { readonly data: unknown }) => void): void;
  addEventListener(
    kind: 'close',
    listener: (event: { readonly code: number; readonly reason: string }) => void,
  ): void;
  send(frame: Uint8Array): void;
  close(code?: number, reason?: string): void;
}

export type OpenWebSocket = (url: string) => BrowserWebSocket;

/** Browsers allow only close code 1000 and codes from 3000. The message carries the reason. */
const PAGE_CLOSE_CODE = 4000;

/** Browsers hide why a connection failed, so that pages cannot scan ports. */
const NO_REASON = 1006;

interface BrowserTls {
  /** The page came over HTTPS, so the browser allows no plain connection. */
  readonly always: boolean;
  /** Addresses without a scheme, such as those that front ends announce, are dialled with TLS. */
  readonly byDefault: boolean;
}

export class BrowserTransport implements Transport {
  readonly #open: OpenWebSocket;
  readonly #tls: BrowserTls;
  readonly #limits: TransportLimits;

  constructor(open: OpenWebSocket, tls: BrowserTls) {
    this.#open = open;
    this.#tls = tls;
    this.#limits = withDefaults({});
  }

  listen(): Promise<Listener> {
    return Promise.reject(new HearsayError('INVALID', 'nothing can listen in a browser'));
  }

  dial(address: string): Promise<Connection> {
    const parsed = parseDialled(address);
    if (parsed === null) return Promise.reject(undialable(address));
    const remote = formatAddress(parsed);
    const scheme = this.#tls.always ? 'wss' : schemeOf(address, this.#tls.byDefault);
    const { dialMs } = this.#limits;
    return new Promise((resolve, reject) => {
      const webSocket = this.#open(`${scheme}://${remote}${parsed.path}`);
      webSocket.binaryType = 'arraybuffer';
      const deadline = setTimeout(() => {
        reject(new Error(describeTimeout(remote, dialMs)));
        webSocket.close();
      }, dialMs);
      // This has no effect once the promise has settled. Only Bun gives a reason.
      webSocket.addEventListener('close', ({ reason }) => {
        clearTimeout(deadline);
        const why = reason === '' ? '' : ` (${closeMessage(reason)})`;
        reject(new Error(`cannot reach ${remote}${why}`));
      });
      webSocket.addEventListener('open', () => {
        clearTimeout(deadline);
        resolve(new BrowserConnection(webSocket, remote, this.#limits));
      });
    });
  }
}

class BrowserConnection implements Connection {
  readonly remote: string;
  onFrame: (frame: Uint8Array) => void = () => {};
  onClose: (error: string | null) => void = () => {};
  readonly #webSocket: BrowserWebSocket;
  readonly #limits: TransportLimits;
  /** The argument for `onClose` if this side closed first; undefined until then. */
  #verdict: string | null | undefined;
  #closeDeadline: ReturnType<typeof setTimeout> | undefined;
  #hasEnded = false;

  constructor(webSocket: BrowserWebSocket, remote: string, limits: TransportLimits) {
    this.remote = remote;
    this.#webSocket = webSocket;
    this.#limits = limits;
    webSocket.addEventListener('message', ({ data }) => {
      if (this.#verdict !== undefined) return;
      if (data instanceof ArrayBuffer) this.onFrame(new Uint8Array(data));
    });
    webSocket.addEventListener('close', ({ code, reason }) => {
      const words =
        code === NO_REASON
          ? `the connection to ${remote} is lost`
          : describePeerClose(code, reason);
      this.#end(this.#verdict === undefined ? words : this.#verdict);
    });
  }

  get bufferedBytes(): number {
    return this.#webSocket.bufferedAmount;
  }

  send(frame: Uint8Array): void {
    const { frameBytes } = this.#limits;
    expectFits(frame, frameBytes);
    if (this.#verdict === undefined) this.#webSocket.send(frame);
  }

  accepted(): void {}

  close(reason: CloseReason): void {
    if (this.#verdict !== undefined) return;
    const verdict = describeOwnClose(reason);
    this.#verdict = verdict;
    // Without a network, a browser waits many seconds for the closing handshake.
    if (!this.#hasEnded)
      this.#closeDeadline = setTimeout(() => this.#end(verdict), this.#limits.closeMs);
    const code = reason.kind === 'normal' ? CLOSE_CODES.normal : PAGE_CLOSE_CODE;
    this.#webSocket.close(code, closeMessage(reason.message));
  }

  #end(error: string | null): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    clearTimeout(this.#closeDeadline);
    this.onClose(error);
  }
}
