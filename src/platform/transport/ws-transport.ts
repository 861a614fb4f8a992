/**
 * The transport of real processes: binary WebSocket messages over TCP, with HTTP GET on the same port.
 * It never emits an unhandled error: what a peer does wrong ends that peer's connection, in words.
 *
 * @example
 * const transport = new WebSocketTransport();
 * const listener = await transport.listen({ address: '127.0.0.1:0', onConnection: serve });
 * const connection = await transport.dial(listener.address);
 */

import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import { LIMITS } from '../../base/limits.js';
import { printable } from '../../base/text/printable.js';
import type { Connection, Listener, ListenInit, Transport } from '../ports/transport.js';
import { formatAddress, type HostAndPort, parseDialled, schemeOf, undialable } from './address.js';
import { DialDeadline, type SocketOptions } from './dial-deadline.js';
import { Heartbeat } from './heartbeat.js';
import { type TransportLimits, withDefaults } from './limits.js';
import { describeRejection, dialOptions, type TlsAccess } from './tls.js';
import {
  CERTIFICATE_REJECTED,
  describeDialError,
  describeTimeout,
  errorCodeOf,
} from '../runtime/network-errors.js';
import { type DialOptions, openWebSocket, WebSocketConnection } from './ws-connection.js';
import { WebSocketListener } from './listener/ws-listener.js';

/** Bounds that differ from those of src/base/limits.ts. @default none does */
export type WebSocketTransportInit = Partial<TransportLimits>;

export interface Dialled {
  readonly connection: WebSocketConnection;
  /** The headers of the upgrade response. */
  readonly headers: IncomingHttpHeaders;
}

/** The way of one dial through a proxy. */
interface Tunnel {
  readonly options: DialOptions;
  /** Ends a failed dial, whose `cause` is null after a timeout or an answer. Returns the proxy's fault, if it is one. */
  fail(cause: Error | null): string | null;
}

export type OpenTunnel = (target: HostAndPort, socketOptions: SocketOptions) => Tunnel;

/** A silent peer counts as dead after 4 to 5 rounds: 8 to 10 s by default. */
const SILENT_ROUNDS = 4;

export class WebSocketTransport implements Transport {
  readonly limits: TransportLimits;
  readonly #heartbeat: Heartbeat;
  readonly #tls: TlsAccess | null;
  readonly #openTunnel: OpenTunnel | null;

  /** With `tls` everything is encrypted, unless an address says `ws://`. */
  constructor(
    init: WebSocketTransportInit = {},
    tls: TlsAccess | null = null,
    openTunnel: OpenTunnel | null = null,
  ) {
    this.#openTunnel = openTunnel;
    this.#tls = tls;
    this.limits = withDefaults(init);
    this.#heartbeat = new Heartbeat({
      roundMs: this.limits.deadPeerMs / (SILENT_ROUNDS + 1),
      silentRounds: SILENT_ROUNDS,
    });
  }

  listen(init: ListenInit): Promise<Listener> {
    return WebSocketListener.open(init, this.limits, this.#heartbeat, this.#tls);
  }

  /** Connects to `HOST:PORT`, `ws://HOST:PORT` or `wss://HOST:PORT`. */
  async dial(address: string): Promise<Connection> {
    return (await this.dialWith(address, {})).connection;
  }

  /** The same with these headers in the request. */
  dialWith(address: string, asked: Readonly<Record<string, string>>): Promise<Dialled> {
    const parsed = parseDialled(address);
    if (parsed === null) return Promise.reject(undialable(address));
    const remote = formatAddress(parsed);
    const { dialMs } = this.limits;
    return new Promise((resolve, reject) => {
      const url = `${schemeOf(address, this.#tls !== null)}://${remote}${parsed.path}`;
      const tls = this.#tls === null ? {} : dialOptions(this.#tls, parsed.host);
      const deadline = new DialDeadline(this.limits, () => {
        rejectIfProxyFailed(null);
        webSocket.terminate();
      });
      const tunnel = this.#openTunnel?.(parsed, deadline.socketOptions);
      const options = { ...(tunnel?.options ?? deadline.socketOptions), ...tls };
      const webSocket = openWebSocket(url, this.limits, options, asked);
      // A proxy's fault has no cause, because a refused connection would count as proof that the peer is dead.
      const rejectIfProxyFailed = (cause: Error | null): void => {
        const words = tunnel?.fail(cause) ?? null;
        if (words !== null) reject(new Error(words));
      };
      let upgrade: { readonly socket: Socket; readonly headers: IncomingHttpHeaders } | null = null;
      const onError = (cause: Error) => {
        deadline.cancel();
        rejectIfProxyFailed(cause);
        const code = deadline.missed === 'lookup' ? 'EAI_AGAIN' : errorCodeOf(cause);
        const words =
          deadline.missed === 'connection'
            ? describeTimeout(remote, dialMs)
            : describeDialError(remote, code);
        reject(new Error(words, { cause }));
      };
      // Not `once`: a second error after the first must find a listener, too.
      webSocket.on('error', onError);
      webSocket.once('unexpected-response', (_, response) => {
        response.once('readable', () => {
          rejectIfProxyFailed(null);
          reject(
            this.#refusal(
              remote + parsed.path,
              response.statusCode,
              String(response.read(response.readableLength)),
            ),
          );
          webSocket.terminate();
        });
      });
      webSocket.once('upgrade', (response) => {
        upgrade = response;
      });
      webSocket.once('open', () => {
        deadline.cancel();
        webSocket.off('error', onError);
        if (upgrade === null) return;
        const { socket, headers } = upgrade;
        resolve({ connection: this.#handOver(webSocket, socket, remote), headers });
      });
    });
  }

  /** Explains an HTTP answer in place of a WebSocket. `body` is the first piece of the answer. */
  #refusal(remote: string, status: number | undefined, body: string): Error {
    if (status === 401) {
      const cause = Object.assign(new Error('status 401'), { code: CERTIFICATE_REJECTED });
      return new Error(describeRejection(remote, body, this.#tls), { cause });
    }
    if (status === 403) {
      const [reason = ''] = body.slice(0, LIMITS.stringLength).split('\n');
      return new Error(`${remote} refuses the connection (status 403): ${printable(reason)}`);
    }
    if (status === 502 || status === 504) {
      return new Error(
        `the proxy at ${remote} does not reach the server behind it (status ${status})`,
      );
    }
    return new Error(
      status === 503
        ? `${remote} has no room for another connection`
        : `${remote} speaks HTTP, but not our WebSocket (status ${status})`,
    );
  }

  #handOver(webSocket: WebSocket, socket: Socket, remote: string): WebSocketConnection {
    const connection: WebSocketConnection = new WebSocketConnection({
      webSocket,
      socket,
      remote,
      limits: this.limits,
      admit: () => true,
      onEnded: () => this.#heartbeat.remove(connection),
      onRejected: () => {},
    });
    this.#heartbeat.add(connection);
    // Hold frames that arrived with the handshake until the caller has set its handlers.
    webSocket.pause();
    setImmediate(() => webSocket.resume());
    return connection;
  }
}
