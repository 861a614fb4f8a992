/**
 * Serves WebSocket and HTTP on one port. Silent sockets, partial HTTP requests and WebSockets without a hello share
 * one deadline and one limit (admission.ts). Every socket has an error handler from the start, so no peer can crash
 * the process.
 */

import { createServer, type IncomingMessage, type Server } from 'node:http';
import { type AddressInfo, Server as Door, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { WebSocketServer } from 'ws';
import { FatalError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import type { Listener, ListenInit } from '../../ports/transport.js';
import { ADDRESS_FORM, formatAddress, parseAddress } from '../address.js';
import { Admission } from './admission.js';
import type { Heartbeat } from '../heartbeat.js';
import {
  answerSocket,
  describeUnreadable,
  HttpConnection,
  type HttpDeadlines,
  type HttpSide,
  offersWebSocket,
} from './http.js';
import { hasLanes, type Lane, Lanes, LANES_HEADER, LANES_VERSION } from '../lanes.js';
import type { TransportLimits } from '../limits.js';
import { type RejectedConnection, RejectionReporter } from './rejected-connections.js';
import { certificateProblem, createTlsServer, type TlsAccess } from '../tls.js';
import { isCrossOrigin, proxyHostOf, WebAccess } from './web-access.js';
import {
  describeListenError,
  errorCodeOf,
  isUnansweredName,
} from '../../runtime/network-errors.js';
import { serverOptions, WebSocketConnection } from '../ws-connection.js';

/** The kernel's accept queue, sized for many clients that connect at once. */
const BACKLOG = 4096;

/** For the DNS to know the name to listen on. */
const NAME_PATIENCE = { pauseMs: 500, attempts: 20 };

/** A drain ends once no request has arrived for this long. A busy client would hit a connection as it closes. */
const QUIET_MS = 100;
const DRAIN_POLL_MS = 10;

/** One TCP connection or lane. */
interface Guest {
  readonly socket: Socket;
  readonly remote: string;
  /** The peer's IP address. For a WebSocket through a trusted proxy, the client's address. */
  host: string;
  http: HttpConnection | null;
  connection: WebSocketConnection | Lane | null;
}

export class WebSocketListener implements Listener {
  readonly #init: ListenInit;
  readonly #limits: TransportLimits;
  readonly #heartbeat: Heartbeat;
  readonly #rejections: RejectionReporter;
  readonly #admission: Admission<Guest>;
  readonly #guests = new Map<Duplex, Guest>();
  readonly #server: Server;
  readonly #tls: TlsAccess | null;
  /** The HTTP server, or the TLS server in front of it. */
  readonly #door: Door;
  readonly #web: WebAccess;
  readonly #httpSide: HttpSide;
  readonly #webSocketServer: WebSocketServer;
  /** Null while there are no newcomers, no idle connections and no incidents to count. */
  #sweepTimer: NodeJS.Timeout | null = null;
  #address: string;
  #isDraining = false;
  /** When the latest connection or HTTP request arrived. */
  #usedAtMs = Number.NEGATIVE_INFINITY;
  #closed: Promise<void> | null = null;
  /** Set by `close`; runs when the last guest has left. */
  #onEmpty: () => void = () => {};

  /** Binds the port, or rejects with FatalError. */
  static async open(
    init: ListenInit,
    limits: TransportLimits,
    heartbeat: Heartbeat,
    tls: TlsAccess | null = null,
  ): Promise<WebSocketListener> {
    const parsed = parseAddress(init.address);
    if (parsed === null) {
      throw new FatalError(
        `"${init.address}" is not an address to listen on: give ${ADDRESS_FORM}`,
      );
    }
    const listener = new WebSocketListener(init, limits, heartbeat, tls);
    try {
      await retryWhileDnsFails(() => listener.#bind(parsed.host, parsed.port), {
        ...NAME_PATIENCE,
        onWait: (code) =>
          init.onRejected?.(`${describeListenError(init.address, code)}; retrying for 10 s`),
      });
    } catch (cause) {
      listener.#stopSweeping();
      throw new FatalError(describeListenError(init.address, errorCodeOf(cause)), { cause });
    }
    return listener;
  }

  private constructor(
    init: ListenInit,
    limits: TransportLimits,
    heartbeat: Heartbeat,
    tls: TlsAccess | null,
  ) {
    this.#tls = tls;
    this.#init = init;
    this.#limits = limits;
    this.#heartbeat = heartbeat;
    this.#address = init.address;
    this.#rejections = new RejectionReporter((what) => init.onRejected?.(what));
    this.#web = new WebAccess(init.web ?? {}, (kind, what) => this.#report(kind, what));
    this.#admission = new Admission({
      capacity: limits.connections,
      reserve: limits.newcomers,
      fromOnePlace: limits.addressConnections,
      mostNewcomers: limits.handshakes,
      patienceMs: limits.helloMs,
    });
    this.#webSocketServer = new WebSocketServer(serverOptions(limits));
    this.#webSocketServer.on('wsClientError', (error, socket, request) => {
      this.#report('bad-upgrade', `${this.#nameOf(socket)}: ${error.message}`);
      answerSocket(socket, request.method === 'GET' ? 400 : 405, error.message);
    });
    this.#webSocketServer.on('headers', (headers, request) => {
      if (hasLanes(request.headers)) headers.push(`${LANES_HEADER}: ${LANES_VERSION}`);
    });
    this.#server = createServer({
      shouldUpgradeCallback: offersWebSocket,
      maxHeaderSize: LIMITS.httpHeaderBytes,
      // The sweep below enforces all deadlines, also for half-sent requests and idle connections.
      requestTimeout: 0,
      headersTimeout: 0,
      keepAliveTimeout: 0,
      noDelay: true,
    });
    this.#door =
      tls === null
        ? this.#server
        : createTlsServer({
            server: this.#server,
            tls,
            limits,
            report: (kind, what) => this.#report(kind, what),
          });
    this.#server.on('connection', (socket) => this.#onSocket(socket));
    this.#httpSide = {
      onHttp: init.onHttp ?? (async () => null),
      service: init.httpService ?? null,
      objectionTo: (request) =>
        this.#web.objectionTo(request) ?? certificateProblem(request.socket, tls),
      clientOf: (request) => this.#web.clientOf(request, request.socket.remoteAddress ?? 'unknown'),
      allowedOriginOf: (request) => this.#web.allowedOriginOf(request),
      onFailure: (what, error) => init.onRejected?.(`cannot answer ${what}: ${errorCodeOf(error)}`),
    };
    this.#server.on('request', ({ socket }, response) => {
      const guest = this.#guests.get(socket);
      if (guest === undefined) return;
      guest.http ??= new HttpConnection(socket, this.#httpSide, this.#deadlinesOf(guest));
      if (this.#isDraining) guest.http.closeAfterAnswer();
      guest.http.onRequest(response);
    });
    this.#server.on('upgrade', (request, socket, head) => this.#onUpgrade(request, socket, head));
    this.#server.on('clientError', (error, socket) => this.#onClientError(error, socket));
  }

  get address(): string {
    return this.#address;
  }

  /** Each connection ends with an answer that says so, and its client then moves on without an error. */
  async drain(): Promise<void> {
    this.#isDraining = true;
    // The HTTP server's own `close` would also cut the idle connections, on which requests may be under way.
    Door.prototype.close.call(this.#door);
    for (const { http } of this.#guests.values()) http?.closeAfterAnswer();
    const endsAtMs = performance.now() + LIMITS.httpDrainMs;
    const isInUse = ({ http, connection }: Guest): boolean =>
      connection === null &&
      (http?.isBusy === true || performance.now() - this.#usedAtMs < QUIET_MS);
    while (performance.now() < endsAtMs && [...this.#guests.values()].some(isInUse))
      await new Promise((resolve) => setTimeout(resolve, DRAIN_POLL_MS));
  }

  close(): Promise<void> {
    this.#closed ??= this.#endAll();
    return this.#closed;
  }

  /** Stops accepting and closes all connections. Resolves after every `onClose`. */
  async #endAll(): Promise<void> {
    const isUnbound = new Promise<void>((resolve) => this.#door.close(() => resolve()));
    const isEmpty = new Promise<void>((resolve) => {
      this.#onEmpty = resolve;
      if (this.#guests.size === 0) resolve();
    });
    for (const guest of this.#guests.values()) {
      const { connection, socket } = guest;
      if (connection !== null)
        connection.close({ kind: 'going-away', message: 'this process is shutting down' });
      else if (guest.http?.isBusy === true) guest.http.closeAfterAnswer();
      else socket.destroy();
    }
    const deadline = setTimeout(() => {
      for (const { socket } of this.#guests.values()) socket.destroy();
    }, this.#limits.closeMs);
    await Promise.all([isUnbound, isEmpty]);
    clearTimeout(deadline);
    this.#stopSweeping();
    this.#rejections.endPeriod();
  }

  #bind(host: string, port: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#door.once('error', reject);
      this.#door.listen({ host, port, backlog: BACKLOG }, () => {
        this.#door.off('error', reject);
        this.#door.on('error', (error) =>
          this.#report(
            'accept-failed',
            `cannot accept a connection (${errorCodeOf(error)}): are there too few file descriptors?`,
          ),
        );
        const bound = this.#door.address() as AddressInfo;
        this.#address = formatAddress({ host, port: bound.port });
        resolve();
      });
    });
  }

  #onSocket(socket: Socket): void {
    const host = socket.remoteAddress ?? 'unknown';
    const remote = formatAddress({ host, port: socket.remotePort ?? 0 });
    const guest: Guest = { socket, remote, host, http: null, connection: null };
    socket.on('error', () => {});
    socket.once('close', () => {
      if (guest.connection === null) this.#onGone(guest);
    });
    this.#usedAtMs = performance.now();
    this.#guests.set(socket, guest);
    this.#arrive(guest);
  }

  #deadlinesOf(guest: Guest): HttpDeadlines {
    const admission = this.#admission;
    return {
      begin: () => {
        this.#usedAtMs = performance.now();
        admission.renew(guest, this.#usedAtMs);
        this.#sweepSoon();
      },
      accept: (request) => admission.accept(guest, this.#web.clientOf(request, guest.host)),
      wait: () => {
        admission.wait(guest);
        return () => {
          admission.endWait(guest, performance.now());
          this.#sweepSoon();
        };
      },
      rest: () => {
        admission.rest(guest, performance.now());
        this.#sweepSoon();
      },
      limit: (step) => {
        const timer = setTimeout(() => guest.socket.destroy(), this.#limits.httpIdleMs).unref();
        return step.finally(() => clearTimeout(timer));
      },
    };
  }

  /** Adds a newcomer, and evicts the oldest newcomer or idle connection if the listener is full. */
  #arrive(guest: Guest): void {
    const evicted = this.#admission.arrive(guest, performance.now());
    this.#sweepSoon();
    if (evicted === null) return;
    this.#report(
      'evicted',
      `${this.#admission.size} connections: ${evicted.remote}, the oldest without hello, was closed`,
    );
    refuse(evicted, 'too many connections, and this one was the oldest without hello');
  }

  #onGone(guest: Guest): void {
    this.#guests.delete(guest.socket);
    this.#admission.leave(guest);
    if (this.#guests.size === 0) this.#onEmpty();
  }

  #onUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const guest = this.#guests.get(socket);
    if (guest === undefined || guest.http?.isBusy === true || this.#closed !== null) {
      socket.destroy();
      return;
    }
    // A proxy may upgrade a connection that has carried other clients' requests.
    this.#admission.renew(guest, performance.now());
    guest.host = this.#web.clientOf(request, guest.host);
    const objection = this.#web.objectionTo(request);
    if (objection !== null) {
      answerSocket(socket, 403, objection);
      return;
    }
    const problem = certificateProblem(guest.socket, this.#tls);
    if (problem !== null) {
      this.#report('no-certificate', `${guest.remote} is refused: ${problem}`);
      answerSocket(socket, 401, problem);
      return;
    }
    if (this.#admission.isFullFor(guest.host)) {
      const why = this.#admission.isFull
        ? 'the connection limit is reached'
        : 'the limit for that address is reached';
      this.#report('full', `no room for ${guest.remote}: ${why}`);
      answerSocket(socket, 503, 'no room for another connection: try again later');
      return;
    }
    this.#webSocketServer.handleUpgrade(request, socket, head, (webSocket) => {
      const connection: WebSocketConnection = new WebSocketConnection({
        isAccepting: true,
        webSocket,
        socket: guest.socket,
        remote: guest.remote,
        clientAddress: guest.host,
        proxyHost: proxyHostOf(request),
        crossOrigin: isCrossOrigin(request) ? (request.headers.origin ?? null) : null,
        limits: this.#limits,
        admit: () => this.#admission.accept(guest, guest.host),
        onEnded: () => {
          this.#heartbeat.remove(connection);
          this.#onGone(guest);
        },
        onRejected: (kind, what) => this.#report(kind, what),
      });
      guest.connection = connection;
      this.#heartbeat.add(connection);
      if (hasLanes(request.headers)) {
        const lanes = this.#serveLanes(guest, connection);
        this.#boundHello(guest, connection, () => lanes.size);
      } else {
        this.#boundHello(guest, connection, () => 1);
        this.#init.onConnection(connection);
      }
    });
  }

  /** The underlying connection counts from its first hello. One lane shares that slot, and each further lane takes its own. */
  #serveLanes(below: Guest, cable: WebSocketConnection): Lanes {
    const { frameBytes, socketLanes, helloBytes } = this.#limits;
    let inCableSlot: Lane | null = null;
    const onLane = (lane: Lane): void => {
      const guest: Guest = { ...below, connection: lane };
      lane.admit = () => {
        cable.accepted();
        if (!cable.isOpen) return false;
        if (inCableSlot !== null) return this.#admission.accept(guest, guest.host);
        inCableSlot = lane;
        this.#admission.leave(guest);
        return true;
      };
      let earlyBytes = 0;
      lane.onEarly = (bytes) => {
        earlyBytes += bytes;
        if (earlyBytes > helloBytes) this.#refuseLong(guest, lane);
      };
      lane.onEnded = () => {
        if (inCableSlot === lane) inCableSlot = null;
        this.#admission.leave(guest);
      };
      this.#arrive(guest);
      this.#init.onConnection(lane);
    };
    const later = (run: () => void): void => process.nextTick(run);
    const lanes = new Lanes({ cable, frameBytes, most: socketLanes, later });
    lanes.serve(onLane);
    return lanes;
  }

  /**
   * Limits the bytes before a hello, so that partial frames cannot fill the memory. `hellos` is the number of hellos
   * allowed at once, because the sessions of a program start together.
   */
  #boundHello(guest: Guest, connection: WebSocketConnection, hellos: () => number): void {
    const { helloBytes } = this.#limits;
    const earlierBytes = guest.http?.answeredBytes ?? 0;
    const look = () => {
      if (this.#admission.isAccepted(guest)) {
        guest.socket.off('data', look);
      } else if (
        connection.isOpen &&
        connection.receivedBytes - earlierBytes > helloBytes * Math.max(1, hellos())
      ) {
        this.#refuseLong(guest, connection);
      }
    };
    guest.socket.on('data', look);
  }

  #refuseLong(guest: Guest, connection: WebSocketConnection | Lane): void {
    const { helloBytes } = this.#limits;
    const what = `sent more than ${helloBytes} bytes before its hello was accepted`;
    this.#report('long-hello', `${guest.remote} ${what}`);
    connection.refuse({
      kind: 'too-large',
      message: `more than ${helloBytes} bytes came before an accepted hello`,
    });
  }

  #onClientError(error: Error, socket: Duplex): void {
    const code = errorCodeOf(error);
    // Do not log a peer that has left or was already answered.
    if (code === 'ECONNRESET' || !socket.writable) {
      socket.destroy();
      return;
    }
    const { status, words } = describeUnreadable(code);
    this.#report('not-http', `${this.#nameOf(socket)}: ${words} (${code})`);
    const http = this.#guests.get(socket)?.http;
    if (http?.owesAnswer !== true) return answerSocket(socket, status, words);
    // The client would take a 400 for the answer to its earlier request, and conclude that it had no effect.
    http.closeAfterAnswer();
    socket.pause();
  }

  #report(kind: RejectedConnection, what: string): void {
    this.#rejections.report(kind, what);
    this.#sweepSoon();
  }

  #sweepSoon(): void {
    if (this.#closed !== null) return;
    const afterMs = Math.min(500, Math.ceil(this.#limits.helloMs / 10));
    this.#sweepTimer ??= setTimeout(() => this.#sweep(), afterMs).unref();
  }

  #stopSweeping(): void {
    if (this.#sweepTimer !== null) clearTimeout(this.#sweepTimer);
  }

  /** Closes overdue connections, and ends a period of rejected connections. */
  #sweep(): void {
    this.#sweepTimer = null;
    const { helloMs, httpIdleMs } = this.#limits;
    const nowMs = performance.now();
    for (const [guest, sinceMs] of this.#admission.listIdle()) {
      if (guest.http?.hasPartialHeader === true) this.#admission.renew(guest, nowMs);
      else if (nowMs - sinceMs >= httpIdleMs) guest.socket.destroy();
    }
    for (const guest of this.#admission.takeOverdue(nowMs)) {
      const what = guest.connection === null ? 'made no request' : 'sent no hello';
      this.#report('silent', `${guest.remote} ${what} within ${helloMs} ms: closed`);
      refuse(guest, `no hello within ${helloMs} ms`);
    }
    this.#rejections.endPeriod();
    if (this.#admission.hasDeadlines) this.#sweepSoon();
  }

  #nameOf(socket: Duplex): string {
    return this.#guests.get(socket)?.remote ?? 'somebody';
  }
}

function refuse(guest: Guest, message: string): void {
  if (guest.connection === null) guest.socket.destroy();
  else guest.connection.refuse({ kind: 'overloaded', message });
}

export interface Patience {
  readonly pauseMs: number;
  /** Includes the first attempt. */
  readonly attempts: number;
  /** Runs once, before the first pause. */
  readonly onWait: (code: string) => void;
}

/** Retries `act` while DNS gives no answer: a booting machine has its network before its resolver. */
export async function retryWhileDnsFails(
  act: () => Promise<void>,
  { pauseMs, attempts, onWait }: Patience,
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await act();
    } catch (cause) {
      const code = errorCodeOf(cause);
      if (!isUnansweredName(code) || attempt >= attempts) throw cause;
      if (attempt === 1) onWait(code);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}
