/**
 * Turns a backup into the initial state of a new cluster. The other replicas copy that state from the
 * founder.
 */

import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { withProgress } from '../../../base/byte-source.js';
import { HearsayError } from '../../../base/errors.js';
import { clusterIdAfter, compareNames } from '../../../base/ids.js';
import { printable } from '../../../base/text/printable.js';
import { argument, flag, group, toggle } from '../../../platform/flags/options.js';
import { serviceName } from '../../../server/service-flags.js';
import { branchesOfBackup, restoredFrom } from '../../archive/refill.js';
import { decodeSnapshot } from '../../../server/replica/disk/snapshot.js';
import { hasIdentity } from '../../../server/storage/replica-directory.js';
import { services } from '../../../services/registry.js';
import { isFolder } from '../../archive/archive-folder.js';
import type { Backup } from '../../../server/storage/backup-file.js';
import { readInitialState, writeInitialState } from '../../../server/storage/initial-state.js';
import { loadRestorePoint, POINT_FLAGS } from '../../archive/restore-point.js';
import type { Surroundings } from '../../cli/surroundings.js';
import { command } from '../../cli/command.js';
import { defaultData } from '../../cli/default-data.js';
import { nameCluster, lockDataFolder } from '../../cluster/plan.js';
import { type DiskTransfer, type Transfer, transferring } from '../../cli/transfer.js';
import {
  type Files,
  filesOfArchive,
  filesOfSection,
  storeFiles,
} from '../../../server/files/backup.js';
import { restoredFolderIn } from '../../../server/files/locations.js';
import { FileFolder } from '../../../server/files/folder.js';
import { FileNotes, type NoteLists } from '../../../server/files/notes.js';
import { lackNotes, laterFilesNote } from '../../cli/backup-files.js';
import { writing } from '../../cli/backups.js';
import { afterRestore } from '../../upgrade/advice.js';
import { convertImage, oldEditionOf } from '../../upgrade/old-state.js';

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
    refill: toggle(
      '--refill',
      "let the cluster's branches resend the updates that the backup lacks",
    ),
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

  async run({ file, data: wanted, refill, point }, surroundings) {
    const { stdout } = surroundings;
    if (refill && point.until !== undefined) {
      const cause = '--refill would bring back the updates that --until leaves out';
      throw new HearsayError('INVALID', `${cause}: give only one of the two`);
    }
    // A replay can take long, so a used folder fails first.
    if (wanted !== undefined && isFolder(wanted)) expectNoCluster(resolve(wanted));
    const { data, service, takenAt, report, branches } = await transferring(
      wanted ?? null,
      surroundings,
      async (transfer) => {
        const backup = await loadRestorePoint(file, { ...point, refill }, surroundings, transfer);
        const say = (line: string): void => transfer.warn(printable(line));
        const folder =
          wanted === undefined ? await defaultData(backup.header.service, say) : resolve(wanted);
        const names = await restore(
          backup,
          await filesOf(file, backup, transfer),
          folder,
          refill,
          surroundings,
          transfer,
        );
        return { ...backup.header, branches: names, data: folder, report: backup.report };
      },
    );
    const where = wanted === undefined ? '' : ` --data ${wanted}`;
    const chosen = services.has(service) ? service : (point.service ?? 'FILE');
    const next = `start it with as many replicas as you like: hearsay up 1 3 --service ${chosen}${where}`;
    stdout.write(`${printable(`${data} begins with ${service} as of ${takenAt}; ${next}`)}\n`);
    if (report !== undefined) stdout.write(`${report}\n`);
    if (refill || branches.length > 0)
      stdout.write(`${describeBranches(branches, takenAt, refill)}\n`);
    return 0;
  },
});

interface RestoredFiles {
  readonly files: Files;
  readonly notes: NoteLists | undefined;
}

async function filesOf(
  source: string,
  { header, fileSection, fileList }: Backup,
  transfer: Transfer,
): Promise<RestoredFiles | undefined> {
  const isArchive = source !== '-' && isFolder(source);
  if (!isArchive && header.hasArchivedFiles === true)
    transfer.warn("warning: this backup has no files; restore its archive's folder to get them");
  const archived = isArchive ? await filesOfArchive(source, header) : null;
  const summary = archived?.summary ?? header.files;
  if (summary?.listedAt !== undefined) transfer.warn(printable(laterFilesNote(summary.listedAt)));
  for (const note of summary ? lackNotes(summary) : [])
    transfer.warn(printable(`warning: ${note}`));
  return (
    archived ??
    (fileSection && { files: filesOfSection(fileSection, fileList?.lacking), notes: fileList })
  );
}

function describeBranches(branches: readonly string[], takenAt: string, refill: boolean): string {
  const names = branches.length === 0 ? 'the branches' : `the branches ${branches.join(', ')}`;
  if (refill)
    return `${names} will resend their updates; start the cluster at an address in their --join, and watch "hearsay status"`;
  return (
    `${names} hold the updates after ${takenAt}, of all sites, and will not connect to this cluster; ` +
    'to get those updates, delete the new folder before you start the cluster, and restore again with --refill'
  );
}

/** Returns the names of the backup's branches. */
async function restore(
  { header, snapshot, hash }: Backup,
  files: RestoredFiles | undefined,
  data: string,
  refill: boolean,
  { random, scheduler }: Pick<Surroundings, 'random' | 'scheduler'>,
  transfer: DiskTransfer,
): Promise<readonly string[]> {
  const { service, schemaHash, clusterId } = header;
  const { state, database: image } = decodeSnapshot(snapshot);
  if (refill && state.membership === null)
    throw new HearsayError('INVALID', 'this cluster never had branches: leave out --refill');
  const edition = await oldEditionOf(service, image);
  const converted = edition === null ? null : await convertImage(image, edition, transfer);
  const database = withProgress(converted?.image ?? image, transfer.progressOf('writing'));
  const unlock = await lockDataFolder(data);
  try {
    const stateHash = hash.slice(0, STATE_HASH);
    await expectFree(data, stateHash);
    const restored = restoredFrom(header, state, refill);
    // The files come first, so that an interrupted restore leaves no state without them.
    if (files !== undefined)
      await writing(data, async () => {
        const folder = await FileFolder.open(restoredFolderIn(data));
        await storeFiles(files.files, folder);
        await (await FileNotes.open(folder.path)).add(files.notes ?? {});
      });
    await writeInitialState(data, { service, schemaHash, stateHash, database, restored });
    await nameCluster(
      data,
      clusterIdAfter(clusterId, random.nonce(CLUSTER_NONCE), scheduler.wallMs(), restored.refills),
    );
    // A name's last entry is in force.
    const enrolled = [
      ...new Map(state.membership?.credentials?.map((each) => [each.name, each])).values(),
    ].filter(({ publicKey }) => publicKey !== null);
    if (enrolled.length > 0) transfer.warn(credentialsWarning(enrolled.map(({ name }) => name)));
    for (const line of converted ? afterRestore(converted.corrections) : [])
      transfer.warn(printable(line));
    return branchesOfBackup(header, state);
  } finally {
    await unlock();
  }
}

const credentialsWarning = (names: readonly string[]): string =>
  `warning: this backup lacks later revocations and enrolments, and admits the branches ${names.toSorted(compareNames).join(', ')}; ` +
  'before branches can reach the new cluster, repeat each later "hearsay retire NAME --revoke"';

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
