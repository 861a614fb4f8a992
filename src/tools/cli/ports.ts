/**
 * Finds free ports by binding them, and probes whether a port is open. Another program may take a free
 * port before its process binds it, so callers must be able to retry.
 */

import { createSocket, type Socket } from 'node:dgram';
import { connect, createServer, type Server } from 'node:net';
import { FatalError } from '../../base/errors.js';
import { wholeNumber } from '../../platform/flags/values.js';
import { parseUrl } from '../../platform/transport/address.js';
import type { Surroundings } from './surroundings.js';

const PORT_MAX = 65_535;

const DEFAULT_FIRST_PORT = 7100;
const REPLICA_PORT_OFFSET = 100;

/** The ports from which a local cluster searches for free ones. */
export interface FirstPorts {
  readonly frontend: number;
  readonly replica: number;
}

/** Throws HearsayError INVALID for a wrong HEARSAY_FIRST_PORT. */
export function firstPortsOf(environment: Surroundings['environment']): FirstPorts {
  // Not HEARSAY_PORT: Kubernetes sets that variable for a Service named hearsay.
  const name = 'HEARSAY_FIRST_PORT';
  const typed = environment[name];
  const frontend = typed
    ? wholeNumber(1, PORT_MAX - REPLICA_PORT_OFFSET).parse(typed, name)
    : DEFAULT_FIRST_PORT;
  return { frontend, replica: frontend + REPLICA_PORT_OFFSET };
}

/** Ports wanted in one series, counted up from its first port. */
export interface PortsWanted {
  readonly from: number;
  readonly count: number;
}

/**
 * Finds the ports of a local cluster, and keeps other local clusters from them. The port of a killed process must refuse
 * connections, so the claim is a UDP socket of the same number. The system releases it even after a crash.
 */
export class PortClaims {
  readonly #claims = new Map<number, Socket>();

  /**
   * Returns distinct free ports for each series, which may include this cluster's earlier claims. Throws FatalError if
   * the ports run out or binding fails unexpectedly.
   */
  async find(host: string, wanted: readonly PortsWanted[]): Promise<number[][]> {
    const found: number[][] = [];
    for (const { from, count } of wanted) {
      const ports: number[] = [];
      for (let port = from; ports.length < count; port++) {
        if (port > PORT_MAX) throw new FatalError(`no ${count} free ports from ${from} upward`);
        if (!found.flat().includes(port) && (await this.#claim(host, port))) ports.push(port);
      }
      found.push(ports);
    }
    return found;
  }

  release(): void {
    for (const socket of this.#claims.values()) socket.close();
    this.#claims.clear();
  }

  /** Claims first, because a trial of another cluster's port could disturb that cluster's start. */
  async #claim(host: string, port: number): Promise<boolean> {
    if (this.#claims.has(port)) return isPortFree(host, port);
    const socket = createSocket('udp4').unref();
    let isMine = false;
    try {
      isMine = (await bindClaim(socket, host, port)) && (await isPortFree(host, port));
    } finally {
      if (isMine) this.#claims.set(port, socket);
      else socket.close();
    }
    return isMine;
  }
}

/** Returns false if the port is claimed. If a sandbox forbids UDP, the cluster runs without claims. */
const bindClaim = (socket: Socket, address: string, port: number): Promise<boolean> =>
  new Promise((resolve) => {
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code !== 'EADDRINUSE'));
    socket.bind({ address, port, exclusive: true }, () => resolve(true));
  });

export async function isPortFree(host: string, port: number): Promise<boolean> {
  const server = await bindIfFree(host, port);
  if (server === null) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}

/** Listens on a port, and drops every connection. Returns null if the port is busy. */
export function bindIfFree(host: string, port: number): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE' || error.code === 'EACCES') resolve(null);
      else reject(new FatalError(`cannot listen on ${host}:${port}: ${error.message}`));
    });
    server.listen({ host, port, exclusive: true }, () => resolve(server));
  });
}

/** A slower answer is inconclusive: the host may be far away or busy. */
const PROBE_MS = 300;

/** The errors that prove that no server is there. */
const UNREACHABLE: ReadonlyMap<unknown, string> = new Map([
  ['ECONNREFUSED', 'nothing listens there'],
  ['ENOTFOUND', 'there is no such host'],
]);

/** Returns why the URL is unreachable, or null if a server may be there. */
export function problemAt(url: string): Promise<string | null> {
  const address = parseUrl(url);
  if (address === null) return Promise.resolve(null);
  return new Promise((resolve) => {
    const socket = connect(address.port, address.host);
    const answer = (problem: string | null): void => {
      socket.destroy();
      resolve(problem);
    };
    socket.once('connect', () => answer(null));
    socket.once('error', ({ code }: NodeJS.ErrnoException) =>
      answer(UNREACHABLE.get(code) ?? null),
    );
    socket.setTimeout(PROBE_MS, () => answer(null));
  });
}
