import { argument } from '../../flags/options.js';
import { expectReplaceable, writeBackup } from '../../storage/backup-file.js';
import { BACKUP_OPTIONS, contentOf, shown, takeBackup, writing } from '../backups.js';
import { command, JSON_OUTPUT } from '../command.js';
import { CLUSTER, printAnswer } from '../reach.js';

export const backupCommand = command({
  about: 'writes a consistent snapshot of a running cluster to a file',
  notes: ['If FILE is an earlier backup, it is replaced once the new backup is complete.'],
  options: {
    file: argument('FILE', 'the file to write').required(),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  run({ file, cluster, json }, surroundings) {
    return printAnswer({ cluster, options: BACKUP_OPTIONS, json }, surroundings, async (client) => {
      await writing(file, () => expectReplaceable(file));
      const { header, snapshot } = await takeBackup(client, surroundings);
      const hash = await writing(file, () => writeBackup(file, header, snapshot));
      return shown(`${file} is written`, await contentOf({ header, snapshot, hash }), json);
    });
  },
});
