import { argument } from '../../flags/options.js';
import { readBackup } from '../../storage/backup-file.js';
import { contentOf, shown } from '../backups.js';
import { command, JSON_OUTPUT } from '../command.js';

export const verifyCommand = command({
  about: 'checks that a backup is intact and shows what it contains',
  notes: ['Exit status: 0 if the backup can be restored, 2 if not.'],
  options: { file: argument('FILE', 'the file to verify').required(), json: JSON_OUTPUT },

  async run({ file, json }, { stdout }) {
    const content = await contentOf(await readBackup(file));
    stdout.write(`${shown(`${file} is whole`, content, json)}\n`);
    return 0;
  },
});
