/**
 * TLS before a server that speaks HTTP: it gets connections once they are encrypted. Those that never come so
 * far hold no place for long, and no more than others before their hello.
 */

import type { Server as HttpServer } from 'node:http';
import type { Server, Socket } from 'node:net';
import { createServer, type SecureContextOptions, type TLSSocket } from 'node:tls';
import type { TransportLimits } from './limits.js';

export interface TlsAccess {
  /** Certificate, key and authorities, the same object until one of them changes. */
  readonly identity: () => SecureContextOptions;
  /** Whoever connects has to show a certificate of these authorities, too. */
  readonly isMutual: boolean;
}

interface SecureDoorInit {
  readonly server: HttpServer;
  readonly tls: TlsAccess;
  readonly limits: TransportLimits;
  /** Somebody could not agree on an encryption, and has gone. */
  readonly onFailure: (remote: string, error: Error) => void;
}

/** What listens in the place of the server. */
export function secureDoor({ server, tls, limits, onFailure }: SecureDoorInit): Server {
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
  remoteAddress === undefined ? 'somebody who has gone' : `${remoteAddress}:${remotePort}`;

/** Why somebody who connected is not let in; null: he showed his certificate, or needs none. */
export function certificateTrouble(socket: Socket, tls: TlsAccess | null): string | null {
  if (tls?.isMutual !== true || !('authorized' in socket) || socket.authorized === true)
    return null;
  const { authorizationError: why } = socket as TLSSocket;
  return `a certificate of the same authority is needed here (${why}): give --tls-cert, --tls-key and --tls-ca`;
}
