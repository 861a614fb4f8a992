/**
 * Terminates TLS in front of an HTTP server. Unfinished handshakes have the same limits as connections without a
 * hello.
 */

import type { Server as HttpServer } from 'node:http';
import { isIP, type Server, type Socket } from 'node:net';
import {
  checkServerIdentity,
  type ConnectionOptions,
  createServer,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';
import { certificateCodeIn } from '../../compat/wording.js';
import { formatAddress } from './address.js';
import { HandshakeFailures } from './listener/handshake-failures.js';
import type { TransportLimits } from './limits.js';
import type { RejectedConnection } from './listener/rejected-connections.js';
import { errorCodeOf } from '../runtime/network-errors.js';

/** How often a listener checks its TLS files while no connection arrives. */
const CHECK_FILES_MS = 1000;

export interface TlsAccess {
  /** Certificate, key and authorities, the same object until one of them changes. */
  readonly identity: () => SecureContextOptions;
  /** Incoming peers need a certificate from these authorities too. */
  readonly isMutual: boolean;
  /** The name of `dns://` discovery. A certificate for this name is valid at every peer's address. */
  readonly sharedName?: string | undefined;
}

/** Returns the options for dialling `host`. */
export function dialOptions({ identity, sharedName }: TlsAccess, host: string): ConnectionOptions {
  if (sharedName === undefined || isIP(sharedName) !== 0) return identity();
  return {
    ...identity(),
    servername: isIP(host) === 0 ? host : sharedName,
    // Each check returns an error, or undefined if the name matches.
    checkServerIdentity: (_, certificate) =>
      checkServerIdentity(sharedName, certificate) && checkServerIdentity(host, certificate),
  };
}

interface TlsServerInit {
  readonly server: HttpServer;
  readonly tls: TlsAccess;
  readonly limits: TransportLimits;
  /** Runs when a handshake fails. */
  readonly report: (kind: RejectedConnection, what: string) => void;
}

/** Returns the TLS server that listens instead of the HTTP server. */
export function createTlsServer({ server, tls, limits, report }: TlsServerInit): Server {
  let identity = tls.identity();
  const door = createServer({
    ...identity,
    ...{ ALPNProtocols: ['http/1.1'], minVersion: 'TLSv1.2', noDelay: true },
    ...{ requestCert: tls.isMutual, rejectUnauthorized: false, handshakeTimeout: limits.helloMs },
  });
  const reload = (): void => {
    const present = tls.identity();
    if (present !== identity) door.setSecureContext(present);
    identity = present;
  };
  /** The connections in their handshake, with their addresses, which the system forgets when a connection ends. */
  const waiting = new Map<Socket, { readonly host: string; readonly remote: string }>();
  const failures = new HandshakeFailures(limits, report);
  const drop = (socket: Socket): void => {
    waiting.delete(socket);
    socket.destroy();
  };
  door.prependListener('connection', (socket: Socket) => {
    reload();
    const { remoteAddress: host = 'unknown', remotePort: port = 0 } = socket;
    waiting.set(socket, { host, remote: formatAddress({ host, port }) });
    // The TLS socket reports a hang-up after this event.
    socket.once('close', () => setImmediate(() => waiting.delete(socket)));
    const [oldest] = waiting;
    if (oldest === undefined || waiting.size <= limits.handshakes) return;
    report(
      'evicted',
      `${limits.handshakes} TLS handshakes are open: ${oldest[1].remote}, the oldest, was closed`,
    );
    drop(oldest[0]);
  });
  door.on('secureConnection', (socket: TLSSocket) => {
    waiting.delete(tcpSocketOf(socket));
    server.emit('connection', socket);
  });
  door.on('tlsClientError', (error, socket) => {
    const tcp = tcpSocketOf(socket);
    const peer = waiting.get(tcp);
    const outcome = { errorCode: errorCodeOf(error), hasSent: tcp.bytesRead > 0 };
    waiting.delete(tcp);
    socket.destroy();
    if (peer !== undefined) failures.add({ ...peer, ...outcome }, performance.now());
  });
  door.once('listening', () => {
    // Reading the files logs a coming expiry, which must not wait for the next connection.
    const timer = setInterval(reload, CHECK_FILES_MS).unref();
    door.once('close', () => clearInterval(timer));
  });
  const close = door.close.bind(door);
  door.close = (done) => {
    for (const socket of waiting.keys()) drop(socket);
    return close(done);
  };
  return door;
}

/** Node.js has no public way from a TLS socket to the TCP socket under it. */
const tcpSocketOf = (socket: TLSSocket): Socket => Reflect.get(socket, '_parent') as Socket;

const OWN_CERTIFICATE_PROBLEMS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: "has expired: renew it, or set the peer's clock right if it is ahead",
  CERT_NOT_YET_VALID:
    "is not valid yet, so the peer's clock is probably behind: set that clock right",
  INVALID_PURPOSE: 'does not allow client authentication: issue one with serverAuth and clientAuth',
};

/** Explains a peer's `certificateProblem` to the process that the peer rejected. */
export function describeRejection(remote: string, problem: string, tls: TlsAccess | null): string {
  const demand = `${remote} asks for a certificate`;
  if (tls?.identity().cert === undefined) return `${demand}: give --tls-cert and --tls-key`;
  const code = certificateCodeIn(problem) ?? 'no reason given';
  const why =
    OWN_CERTIFICATE_PROBLEMS[code] ??
    `is not trusted there (${code}): add its authority to the peer's --tls-ca`;
  return `${demand}, but the certificate of this process ${why}`;
}

/** Returns the reason to reject the peer's certificate, or null if it is valid or not required. */
export function certificateProblem(socket: Socket, tls: TlsAccess | null): string | null {
  if (tls?.isMutual !== true || !('authorized' in socket) || socket.authorized === true)
    return null;
  const { authorizationError: why } = socket as TLSSocket;
  return `a certificate of the same authority is needed here (${why}): give --tls-cert, --tls-key and --tls-ca`;
}
