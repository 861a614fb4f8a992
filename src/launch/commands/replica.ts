import { join } from 'node:path';
import { forbid, usageError } from '../../flags/options.js';
import { checkStorageFlags, locatesCluster, REPLICA_FLAGS } from '../../server/flags.js';
import { command } from '../command.js';
import { loadService } from '../own-service.js';
import { launcherOptions, runProcess, withReloadSignal } from '../run-process.js';

export const replicaCommand = command({
  about: 'runs one replica',
  notes: [
    'Start the first replica of a cluster with --init, and the others with --join or --discover. ' +
      'After a restart, a replica rejoins the cluster that its data belongs to.',
  ],
  options: REPLICA_FLAGS,

  check({ name, members, data, ephemeral, init, replace }, given) {
    const hasCluster = locatesCluster(given) || init;
    checkStorageFlags(given);
    forbid(given, '--members', ['--init', '--replace'], 'static membership never changes');
    if (members.length > 0 && !members.some((member) => member.name === name)) {
      throw usageError(`--members must include this replica, ${name}`);
    }
    if (data === null && !ephemeral) throw usageError('replica needs --data DIR or --ephemeral');
    if (ephemeral && !hasCluster) {
      throw usageError('replica needs --init, --join, --discover or --members');
    }
    if (replace && !hasCluster) throw usageError('--replace needs --join, --discover or --init');
  },

  async run(flags, surroundings) {
    const { runReplica } = await import('../../server/replica/run.js');
    const options = {
      ...flags,
      ...launcherOptions(surroundings),
      service: await loadService(flags.service),
      logDirectory: flags.logDirectory ?? (flags.data === null ? null : join(flags.data, 'log')),
    };
    return runProcess(
      (onRemoved) => runReplica(options, { onHalt: surroundings.die, onRemoved }),
      withReloadSignal(options, surroundings),
    );
  },
});
