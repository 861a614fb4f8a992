/** Runs a replica and its front end in one process, out of the real adapters. */

import { frontendName } from '../../base/ids.js';
import { folderOfReplica } from '../files/pieces.js';
import { ClientClocks } from '../shared/client-clocks.js';
import type { FrontendOptions, ReplicaOptions, Running } from '../shared/options.js';
import { startBoth } from './both-servers.js';
import { runFrontend } from './frontend.js';
import { type RunInit, runReplica } from './replica.js';

type ServeOptions = ReplicaOptions &
  FrontendOptions & { readonly clientListen: string; readonly clientAdvertise: string | null };

export async function runBoth(options: ServeOptions, init: RunInit): Promise<Running> {
  const clientClocks = new ClientClocks();
  const { replica, frontend, close, kill } = await startBoth({
    ...options,
    soon: (run) => setImmediate(run),
    startFrontend: (wrapTransport, ownReplica) =>
      runFrontend({
        ...options,
        name: frontendName(options.name),
        listen: options.clientListen,
        advertise: options.clientAdvertise,
        join: [...new Set([ownReplica.address, ...options.join])],
        ownReplica,
        ...(options.data !== null && { ownFiles: folderOfReplica(options.data, options.name) }),
        clientClocks,
        wrapTransport,
      }),
    startReplica: (wrapTransport) => runReplica({ ...options, clientClocks, wrapTransport }, init),
  });
  return {
    address: frontend.address,
    isReady: () => replica.isReady() && frontend.isReady(),
    close,
    kill,
  };
}
