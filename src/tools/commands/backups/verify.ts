import { printableJson } from '../../../base/text/printable.js';
import { argument } from '../../../platform/flags/options.js';
import { isFolder } from '../../archive/archive-folder.js';
import { countUpdates, openArchive } from '../../archive/archive.js';
import { describeTime, isoTime } from '../../archive/point-in-time.js';
import { hasFailed, LACKS_FILES, REQUIRE_FILES } from '../../cli/backup-files.js';
import {
  type BackupContent,
  contentOf,
  inputName,
  loadBackup,
  reportOf,
  shown,
} from '../../cli/backups.js';
import { command, JSON_OUTPUT } from '../../cli/command.js';
import { type Transfer, transferring } from '../../cli/transfer.js';
import { filesOfArchive } from '../../../server/files/backup.js';

export const verifyCommand = command({
  about: 'checks that a backup or an archive is intact and shows what it contains',
  notes: [
    'Exit status: 0 if the backup can be restored, 2 if not.',
    'It is 1 if the backup has failed to read a stored file, and with --require-files if it lacks any file.',
  ],
  options: {
    file: argument(
      'FILE',
      'the file to verify, the folder of an archive, or - for standard input',
    ).required(),
    requireFiles: REQUIRE_FILES,
    json: JSON_OUTPUT,
  },

  async run({ file, requireFiles, json }, surroundings) {
    const { text, files } = await transferring(null, surroundings, async (transfer) => {
      if (file !== '-' && isFolder(file)) return verifyArchive(file, json, transfer);
      const content = await contentOf(await loadBackup(file, surroundings, transfer), transfer);
      const verdict = content.files && hasFailed(content.files) ? 'lacks stored files' : 'is whole';
      return { ...content, text: shown(`${inputName(file)} ${verdict}`, content, json) };
    });
    surroundings.stdout.write(`${text}\n`);
    return files !== undefined && (requireFiles ? !files.isComplete : hasFailed(files))
      ? LACKS_FILES
      : 0;
  },
});

async function verifyArchive(
  folder: string,
  json: boolean,
  transfer: Transfer,
): Promise<BackupContent & { readonly text: string }> {
  const archive = await openArchive(folder, transfer);
  const archived = await filesOfArchive(folder, archive.backup.header);
  const content = {
    ...(await contentOf(archive.backup, transfer)),
    ...(archived && { files: reportOf(archived.summary) }),
  };
  const updates = await countUpdates(archive, transfer);
  const [fromMs, untilMs] = [archive.earliestMs, archive.index.completeMs];
  const range = { updates, from: isoTime(fromMs), until: isoTime(untilMs) };
  const lines = [
    shown(`the archive in ${folder} is whole, and begins with this backup`, content, false),
    `  updates  ${updates} after the backup`,
    `  restores any time from ${describeTime(fromMs)} to ${describeTime(untilMs)}`,
  ];
  return { ...content, text: json ? printableJson({ ...content, ...range }) : lines.join('\n') };
}
