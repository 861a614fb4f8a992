import { isName } from '../../base/ids.js';
import {
  flag,
  forbid,
  type Option,
  usageError,
  type Values,
} from '../../platform/flags/options.js';
import { address } from '../../platform/flags/values.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS, SERVE_FLAGS, serviceSettings } from '../../server/flags.js';
import type { RunInit } from '../../server/process/replica.js';
import type { FrontendOptions, ReplicaOptions, Running } from '../../server/shared/options.js';
import { frontendName, startBoth } from '../../server/process/both-servers.js';
import { command } from '../cli/command.js';
import { runUnlessRetired } from '../cli/stay-retired.js';
import { checkReplicaFlags, replicaOptions } from './replica.js';

/** No peer dials a branch, so its port serves only metrics and health checks. */
const BRANCH_LISTEN = '127.0.0.1:0';

/** Parsed addresses have no scheme, so this option reads the typed text. */
const SEEDS_USE_TLS: Option<boolean> = {
  syntax: [],
  read: (given) =>
    ['--join', '--discover'].some((name) => String(given.get(name)).includes('wss://')),
  write: () => [],
};

type ServeOptions = ReplicaOptions & FrontendOptions & Values<typeof SERVE_FLAGS>;

export const serveCommand = command({
  about: 'runs one replica and one front end in one process',
  notes: [
    'Start the first machine with --init, and the others with --join or --discover. --name, --listen and ' +
      '--advertise describe the replica. Clients connect to --client-listen, and the front end is called NAME-fe.',
    'A site that the other replicas cannot dial, or that is often off, needs --branch and --join.',
  ],
  options: (service) => ({
    ...SERVE_FLAGS,
    ...REPLICA_FLAGS,
    ...FRONTEND_FLAGS,
    advertise: REPLICA_FLAGS.advertise,
    listen: flag(
      '--listen HOST:PORT',
      'address to bind for replicas; a branch needs none',
      address,
    ),
    seedsUseTls: SEEDS_USE_TLS,
    settings: serviceSettings(service),
  }),

  check(flags, given) {
    checkReplicaFlags('serve', flags, given);
    forbid(
      given,
      '--branch',
      ['--init', '--members'],
      'a branch joins the voting members with --join',
    );

    if (flags.listen === undefined && !flags.branch)
      throw usageError('serve needs --listen HOST:PORT');
    if (!isName(frontendName(flags.name))) {
      throw usageError(
        '--name must have at most 29 characters, because the front end is called NAME-fe',
      );
    }
    if (flags.listen === flags.clientListen && !flags.clientListen.endsWith(':0')) {
      throw usageError('--listen is for replicas and --client-listen for clients: use two ports');
    }
  },

  async run(flags, surroundings) {
    const given = { ...flags, listen: flags.listen ?? BRANCH_LISTEN };
    const options = { ...given, ...(await replicaOptions(given, surroundings)) };
    return runUnlessRetired(
      (onRemoved) => runBoth(options, { onHalt: surroundings.die, onRemoved }),
      options,
      surroundings,
    );
  },
});

async function runBoth(options: ServeOptions, init: RunInit): Promise<Running> {
  const { runFrontend } = await import('../../server/process/frontend.js');
  const { runReplica } = await import('../../server/process/replica.js');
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
        wrapTransport,
      }),
    startReplica: (wrapTransport) => runReplica({ ...options, wrapTransport }, init),
  });
  return {
    address: frontend.address,
    isReady: () => replica.isReady() && frontend.isReady(),
    close,
    kill,
  };
}
