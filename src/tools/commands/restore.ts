/**
 * Turns a backup into the initial state of a new cluster. The other replicas copy that state from the
 * founder.
 */

import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { withProgress } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { clusterIdAfter } from '../../base/ids.js';
import { printable } from '../../base/printable.js';
import type { Random } from '../../base/random.js';
import { argument, flag, group } from '../../platform/flags/options.js';
import { serviceName } from '../../server/flags.js';
import { pastOf } from '../../server/replica/disk/restored-past.js';
import { decodeSnapshot } from '../../server/replica/disk/snapshot.js';
import { hasIdentity } from '../../server/storage/replica-directory.js';
import { services } from '../../services/registry.js';
import { isFolder } from '../archive/archive-folder.js';
import type { Backup } from '../../server/storage/backup-file.js';
import { readInitialState, writeInitialState } from '../../server/storage/initial-state.js';
import { loadRestorePoint, POINT_FLAGS } from '../archive/restore-point.js';
import { command } from '../cli/command.js';
import { defaultData } from '../cli/default-data.js';
import { nameCluster, lockDataFolder } from '../cluster/plan.js';
import { type Transfer, transferring } from '../cli/transfer.js';

/** Length of the suffix that distinguishes clusters restored from the same backup. */
const CLUSTER_NONCE = 16;

/** The backup's hash identifies the initial state. It is cut to the length of other state hashes. */
const STATE_HASH = 32;

export const restoreCommand = command({
  about: 'prepares a data folder for a new cluster from a backup or an archive',
  notes: [
    'Afterwards, start a cluster of any size on that folder with "hearsay up" or "hearsay replica --init". ' +
      'A folder that already holds a cluster is never changed.',
  ],
  options: {
    file: argument(
      'FILE',
      'the file to restore, the folder of an archive, or - for standard input',
    ).required(),
    data: flag('--data DIR', 'folder to restore into (default: the folder of "hearsay up")'),
    point: group(
      {
        ...POINT_FLAGS,
        service: flag(
          '--service NAME|FILE',
          "the code that replays an archive (default: the archive's built-in service)",
          serviceName,
        ),
      },
      (values) => values,
    ),
  },

  async run({ file, data: wanted, point }, surroundings) {
    const { stdout, random } = surroundings;
    // A replay can take long, so a used folder fails first.
    if (wanted !== undefined && isFolder(wanted)) expectNoCluster(resolve(wanted));
    const { data, service, takenAt, report } = await transferring(
      wanted ?? null,
      surroundings,
      async (transfer) => {
        const backup = await loadRestorePoint(file, point, surroundings, transfer);
        const say = (line: string): void => transfer.warn(printable(line));
        const folder =
          wanted === undefined ? await defaultData(backup.header.service, say) : resolve(wanted);
        await restore(backup, folder, random, transfer);
        return { ...backup.header, data: folder, report: backup.report };
      },
    );
    const where = wanted === undefined ? '' : ` --data ${wanted}`;
    const chosen = services.has(service) ? service : (point.service ?? 'FILE');
    const next = `start it with as many replicas as you like: hearsay up 1 3 --service ${chosen}${where}`;
    stdout.write(`${printable(`${data} begins with ${service} as of ${takenAt}; ${next}`)}\n`);
    if (report !== undefined) stdout.write(`${report}\n`);
    return 0;
  },
});

async function restore(
  { header, snapshot, hash }: Backup,
  data: string,
  random: Random,
  transfer: Transfer,
): Promise<void> {
  const { service, schemaHash, clusterId, takenAt } = header;
  const { state, database: image } = decodeSnapshot(snapshot);
  const database = withProgress(image, transfer.progressOf('writing'));
  const unlock = await lockDataFolder(data);
  try {
    const stateHash = hash.slice(0, STATE_HASH);
    await expectFree(data, stateHash);
    const restored = { clusterId, takenAt, past: pastOf(state) };
    await writeInitialState(data, { service, schemaHash, stateHash, database, restored });
    await nameCluster(data, clusterIdAfter(clusterId, random.nonce(CLUSTER_NONCE)));
  } finally {
    await unlock();
  }
}

function expectNoCluster(data: string): void {
  if (hasIdentity(data)) {
    const message = `${data} is the folder of a replica and was not changed: restore into a new folder, and start with that --data`;
    throw new HearsayError('INVALID', message);
  }
  const replicas = readdirSync(data).filter((name) => hasIdentity(join(data, name)));
  if (replicas.length > 0) {
    const message = `${data} holds a cluster (${replicas.join(', ')}) and was not changed: choose another --data, or move it away`;
    throw new HearsayError('INVALID', message);
  }
}

/** Rejects a folder that holds data. Restoring the same backup again is allowed until a cluster starts. */
async function expectFree(data: string, stateHash: string): Promise<void> {
  expectNoCluster(data);
  const begun = await readInitialState(data);
  if (begun === null || begun.stateHash === stateHash) return;
  const message = `${data} holds an initial state already and was not changed: choose another --data, or move it away`;
  throw new HearsayError('INVALID', message);
}
