import { withProgress } from '../../../base/byte-source.js';
import { argument } from '../../../platform/flags/options.js';
import {
  encodeBackup,
  expectReplaceable,
  writeBackup,
} from '../../../server/storage/backup-file.js';
import {
  BACKUP_OPTIONS,
  contentOf,
  shown,
  takeBackup,
  withFilesOf,
  writing,
} from '../../cli/backups.js';
import { command, JSON_OUTPUT } from '../../cli/command.js';
import { CLUSTER, printAnswer } from '../../cli/reach.js';
import { binaryOutputStream, reportingBeside } from '../../cli/streams.js';
import { transferring } from '../../cli/transfer.js';

export const backupCommand = command({
  about: 'writes a consistent snapshot of a running cluster to a file',
  notes: ['If FILE is an earlier backup, it is replaced once the new backup is complete.'],
  options: {
    file: argument('FILE', 'the file to write, or - for standard output').required(),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  run({ file, cluster, json }, surroundings) {
    const stream = binaryOutputStream(file, surroundings);
    const reporting = reportingBeside(file, surroundings);
    return printAnswer({ cluster, options: BACKUP_OPTIONS, json }, reporting, (client) =>
      transferring(stream === null ? file : null, surroundings, async (transfer) => {
        if (stream === null) await writing(file, () => expectReplaceable(file));
        const taken = await takeBackup(client, surroundings.scheduler, transfer);
        const { header, body } = await withFilesOf(client, taken, surroundings.scheduler, transfer);
        // An unreadable state must fail here, before it replaces a good backup.
        const content = await contentOf({ header, snapshot: taken.snapshot, hash: '' }, transfer);
        const reporting = withProgress(body, transfer.progressOf('writing'));
        const report = (title: string, hash: string): string =>
          shown(title, { ...content, hash }, json);
        if (stream === null) {
          return report(
            `${file} is written`,
            await writing(file, () => writeBackup(file, header, reporting)),
          );
        }
        const { parts, hash } = await encodeBackup(header, reporting);
        await stream.write(parts);
        return report(`the backup is written to ${stream.name}`, hash);
      }),
    );
  },
});
