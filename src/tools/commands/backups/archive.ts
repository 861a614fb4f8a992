import { printable } from '../../../base/text/printable.js';
import { argument } from '../../../platform/flags/options.js';
import { type ArchivePosition, ArchiveWriter } from '../../archive/archive-folder.js';
import { makeDirectory } from '../../../platform/files/atomic-file.js';
import { Archiver, beginArchive } from '../../archive/archiver.js';
import { isoTime } from '../../archive/point-in-time.js';
import { BACKUP_OPTIONS, writing } from '../../cli/backups.js';
import { command } from '../../cli/command.js';
import { CLUSTER, reach } from '../../cli/reach.js';
import { transferring } from '../../cli/transfer.js';
import { expectCurrentBase } from '../../upgrade/old-archive.js';
import { copyFiles } from '../../archive/file-copier.js';
import type { BackupClient } from '../../../client/api.js';

export const archiveCommand = command({
  about: 'keeps a backup and all later updates in a folder, for "restore --until"',
  notes: [
    'The replicas need --keep-history. The command runs until it is stopped, and a restart continues the archive.',
  ],
  options: {
    folder: argument('DIR', 'a new or empty folder, or an archive to continue').required(),
    cluster: CLUSTER,
  },

  async run({ folder, cluster }, surroundings) {
    const { scheduler, stderr } = surroundings;
    const log = (line: string): void => void stderr.write(`${printable(line)}\n`);
    let latest: BackupClient | undefined;
    const connect = async () => (latest = await reach(cluster, BACKUP_OPTIONS, surroundings));
    await writing(folder, () => makeDirectory(folder));
    const writer = await ArchiveWriter.open(folder);
    const begin = async (): Promise<ArchivePosition> => {
      // The copier of files must not get this client, which closes.
      const client = await reach(cluster, BACKUP_OPTIONS, surroundings);
      try {
        return await transferring(folder, surroundings, (transfer) =>
          beginArchive(writer, client, scheduler, transfer),
        );
      } finally {
        await client.close();
      }
    };
    try {
      const verb = writer.index === null ? 'begins' : 'continues';
      if (writer.index !== null)
        await transferring(folder, surroundings, (transfer) => expectCurrentBase(folder, transfer));
      const position = writer.index ?? (await begin());
      const stop = new AbortController();
      surroundings.onEndSignal(() => stop.abort());
      log(`the archive in ${folder} ${verb} at ${isoTime(position.completeMs)}`);
      const copying = copyFiles(folder, () => latest, log, stop.signal);
      const end = await new Archiver({
        writer,
        position,
        connect,
        scheduler,
        log,
        signal: stop.signal,
      })
        .run()
        .finally(() => stop.abort());
      await copying;
      writer.expectIntact();
      log(`the archive in ${folder} ends at ${isoTime(end.completeMs)}`);
      return 0;
    } finally {
      await writer.close();
    }
  },
});
