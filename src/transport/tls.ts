/**
 * Terminates TLS in front of an HTTP server. Unfinished handshakes have the same limits as connections without a
 * hello.
 */

import type { Server as HttpServer } from 'node:http';
import type { Server, Socket } from 'node:net';
import { createServer, type SecureContextOptions, type TLSSocket } from 'node:tls';
import type { TransportLimits } from './limits.js';

export interface TlsAccess {
  /** Certificate, key and authorities, the same object until one of them changes. */
  readonly identity: () => SecureContextOptions;
  /** Incoming peers need a certificate from these authorities too. */
  readonly isMutual: boolean;
}

interface TlsServerInit {
  readonly server: HttpServer;
  readonly tls: TlsAccess;
  readonly limits: TransportLimits;
  /** Runs when a handshake fails. */
  readonly onFailure: (remote: string, error: Error) => void;
}

/** Returns the TLS server that listens instead of the HTTP server. */
export function createTlsServer({ server, tls, limits, onFailure }: TlsServerInit): Server {
  let identity = tls.identity();
  const door = createServer({
    ...identity,
    ...{ ALPNProtocols: ['http/1.1'], minVersion: 'TLSv1.2', noDelay: true },
    ...{ requestCert: tls.isMutual, rejectUnauthorized: false, handshakeTimeout: limits.helloMs },
  });
  const waiting = new Map<string, Socket>();
  door.prependListener('connection', (socket: Socket) => {
    const present = tls.identity();
    if (present !== identity) door.setSecureContext(present);
    identity = present;
    const key = peerOf(socket);
    waiting.set(key, socket);
    socket.once('close', () => waiting.delete(key));
    const [oldest] = waiting.values();
    if (waiting.size > limits.newcomers) oldest?.destroy();
  });
  door.on('secureConnection', (socket: TLSSocket) => {
    waiting.delete(peerOf(socket));
    server.emit('connection', socket);
  });
  door.on('tlsClientError', (error, socket) => {
    onFailure(peerOf(socket), error);
    socket.destroy();
  });
  const close = door.close.bind(door);
  door.close = (done) => {
    for (const socket of waiting.values()) socket.destroy();
    return close(done);
  };
  return door;
}

/** The system forgets the address of a connection that has ended. */
const peerOf = ({ remoteAddress, remotePort }: Socket): string =>
  remoteAddress === undefined ? 'a disconnected peer' : `${remoteAddress}:${remotePort}`;

/** Returns the reason to reject the peer's certificate, or null if it is valid or not required. */
export function certificateTrouble(socket: Socket, tls: TlsAccess | null): string | null {
  if (tls?.isMutual !== true || !('authorized' in socket) || socket.authorized === true)
    return null;
  const { authorizationError: why } = socket as TLSSocket;
  return `a certificate of the same authority is needed here (${why}): give --tls-cert, --tls-key and --tls-ca`;
}
