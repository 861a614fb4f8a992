import { join } from 'node:path';
import { frontendName, isName } from '../../base/ids.js';
import { KeptFile } from '../../platform/files/kept-file.js';
import { flag, forbid, type Option, usageError } from '../../platform/flags/options.js';
import { address } from '../../platform/flags/values.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS, SERVE_FLAGS, serviceSettings } from '../../server/flags.js';
import { command } from '../cli/command.js';
import { runUnlessRetired } from '../cli/stay-retired.js';
import { jobNamesOf, openJobs } from '../jobs/open-jobs.js';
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

/** The files beside a replica's directory that keep the public keys of its office and of an identity provider. */
export function keptKeysIn(
  data: string | null,
  name: string,
): Record<'office' | 'provider', KeptFile> {
  const kept = (what: string): KeptFile =>
    new KeptFile(data === null ? null : join(data, `${name}.${what}-keys.json`));
  return { office: kept('office'), provider: kept('provider') };
}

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

    if (given.has('--proxy') && !flags.branch)
      throw usageError('--proxy needs --branch: voting members dial each other directly');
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
    const keptKeys = keptKeysIn(flags.data, flags.name);
    const options = { ...given, ...(await replicaOptions(given, surroundings)), keptKeys };
    // A branch runs no jobs, and may lack their secrets.
    using jobs = flags.branch ? null : await openJobs(flags, jobNamesOf(options.service));
    const { runBoth } = await import('../../server/process/serve.js');
    return await runUnlessRetired(
      (onRemoved) =>
        runBoth({ ...options, jobCode: jobs?.code }, { onHalt: surroundings.die, onRemoved }),
      options,
      surroundings,
    );
  },
});
