import { argument } from '../../flags/options.js';
import { encodeBackup, expectReplaceable, writeBackup } from '../../storage/backup-file.js';
import { BACKUP_OPTIONS, contentOf, shown, takeBackup, writing } from '../backups.js';
import { command, JSON_OUTPUT } from '../command.js';
import { CLUSTER, printAnswer } from '../reach.js';
import { binaryOutputStream, reportingBeside } from '../streams.js';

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
    return printAnswer({ cluster, options: BACKUP_OPTIONS, json }, reporting, async (client) => {
      if (stream === null) await writing(file, () => expectReplaceable(file));
      const { header, snapshot } = await takeBackup(client, surroundings);
      const report = async (title: string, hash: string): Promise<string> =>
        shown(title, await contentOf({ header, snapshot, hash }), json);
      if (stream === null) {
        return report(
          `${file} is written`,
          await writing(file, () => writeBackup(file, header, snapshot)),
        );
      }
      const { parts, hash } = encodeBackup(header, snapshot);
      await stream.write(parts);
      return report(`the backup is written to ${stream.name}`, hash);
    });
  },
});
