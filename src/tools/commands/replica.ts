import { join } from 'node:path';
import { forbid, type Given, usageError, type Values } from '../../platform/flags/options.js';
import { checkStorageFlags, locatesCluster, REPLICA_FLAGS } from '../../server/flags.js';
import type { ReplicaOptions } from '../../server/shared/options.js';
import { command } from '../cli/command.js';
import { loadService, sqlWarnings } from '../service-file/own-service.js';
import { isServiceFile } from '../../server/service-flags.js';
import { readerBuildOf } from '../readers/reader-build.js';
import { ReaderProcesses } from '../readers/reader-processes.js';
import { launcherOptions } from '../cli/run-process.js';
import { COMPILED_ENDING } from '../service-file/compiled.js';
import { runUnlessRetired } from '../cli/stay-retired.js';
import type { Surroundings } from '../cli/surroundings.js';

export const replicaCommand = command({
  about: 'runs one replica',
  notes: [
    'Start the first replica of a cluster with --init, and the others with --join or --discover. ' +
      'After a restart, a replica rejoins the cluster that its data belongs to.',
  ],
  options: REPLICA_FLAGS,

  check: (flags, given) => checkReplicaFlags('replica', flags, given),

  async run(flags, surroundings) {
    const { runReplica } = await import('../../server/process/replica.js');
    const options = await replicaOptions(flags, surroundings);
    return runUnlessRetired(
      (onRemoved) => runReplica(options, { onHalt: surroundings.die, onRemoved }),
      options,
      surroundings,
    );
  },
});

type Flags = Values<typeof REPLICA_FLAGS>;

export function checkReplicaFlags(
  commandName: string,
  { name, members, data, ephemeral, init, replace }: Omit<Flags, 'listen'>,
  given: Given,
): void {
  const hasCluster = locatesCluster(given) || init;
  checkStorageFlags(given);
  forbid(given, '--ephemeral', ['--stay-retired'], 'an ephemeral replica stores nothing');
  forbid(
    given,
    '--members',
    ['--init', '--replace'],
    'it founds the cluster and replaces a lost disk by itself',
  );
  if (members.length > 0 && !members.some((member) => member.name === name)) {
    throw usageError(`--members must include this replica, ${name}`);
  }
  if (data === null && !ephemeral)
    throw usageError(`${commandName} needs --data DIR or --ephemeral`);
  if (ephemeral && !hasCluster) {
    throw usageError(`${commandName} needs --init, --join, --discover or --members`);
  }
  if (replace && !hasCluster) throw usageError('--replace needs --join, --discover or --init');
}

export async function replicaOptions(
  flags: Flags,
  surroundings: Surroundings,
): Promise<ReplicaOptions> {
  const service = await loadService(flags.service);
  // `hearsay up` has examined the file for its replicas.
  const examines = surroundings.launcher === null && isServiceFile(flags.service);
  const { environment } = surroundings;
  const build = await readerBuildOf(flags.service, service);
  return {
    ...flags,
    ...launcherOptions(surroundings),
    printsFaults: flags.service.endsWith(COMPILED_ENDING),
    service,
    openReaders: (host) => new ReaderProcesses({ ...host, build, environment }),
    sqlWarnings: examines ? await sqlWarnings(service, flags.service) : [],
    logDirectory: flags.logDirectory ?? (flags.data === null ? null : join(flags.data, 'log')),
  };
}
