/** Wires the replica and the front end of `hearsay serve`. This file does no I/O, so the simulator runs it too. */

import type { Transport } from '../../platform/ports/transport.js';
import { LocalRoute } from './local-route.js';

interface NamedAddress {
  readonly name: string;
  readonly address: string;
}

export interface Stoppable {
  /** Answers the open HTTP requests of a front end, and accepts no further connections. */
  drain?(): Promise<void>;
  readonly close: () => Promise<void>;
  readonly kill: () => Promise<void>;
}

export type WrapTransport = (inner: Transport) => Transport;

export interface BothInit<Server> {
  /** The name and the addresses of the replica. */
  readonly name: string;
  readonly listen: string;
  readonly advertise?: string | null;
  readonly members: readonly NamedAddress[];
  /** Runs a function in a later turn of the event loop. */
  readonly soon: (run: () => void) => void;
  readonly startFrontend: (wrap: WrapTransport, ownReplica: NamedAddress) => Promise<Server>;
  readonly startReplica: (wrap: WrapTransport) => Promise<Server>;
}

export async function startBoth<Server extends Stoppable>(
  init: BothInit<Server>,
): Promise<Stoppable & { readonly replica: Server; readonly frontend: Server }> {
  const { name, listen, advertise, members } = init;
  const address = members.find((member) => member.name === name)?.address ?? advertise ?? listen;
  const route = new LocalRoute([address, advertise ?? listen], init.soon);
  // The front end starts first, so that a mistake in its flags leaves no dead member in the cluster.
  const frontend = await init.startFrontend(route.dialling, { name, address });
  let replica: Server;
  try {
    replica = await init.startReplica(route.listening);
  } catch (error) {
    await frontend.close();
    throw error;
  }
  // HTTP clients do not retry, so their requests end first. The front end then passes on the replica's last answers.
  const end = (how: 'close' | 'kill') => async (): Promise<void> => {
    try {
      if (how === 'close') await frontend.drain?.();
      await replica[how]();
    } finally {
      await frontend[how]();
    }
  };
  return { replica, frontend, close: end('close'), kill: end('kill') };
}
