import { withProgress } from '../../../base/byte-source.js';
import { HearsayError } from '../../../base/errors.js';
import { printable } from '../../../base/text/printable.js';
import { argument, toggle } from '../../../platform/flags/options.js';
import { FileStream } from '../../../server/files/backup-stream.js';
import {
  expectReplaceable,
  type FileList,
  summaryOf,
  writeBackup,
} from '../../../server/storage/backup-file.js';
import {
  hasAllFiles,
  hasFailed,
  LACKS_FILES,
  lackNotes,
  REQUIRE_FILES,
  UNREADABLE_FILES,
} from '../../cli/backup-files.js';
import {
  ALLOW_STALE,
  BACKUP_OPTIONS,
  contentOf,
  reportOf,
  shown,
  takeBackup,
  writing,
} from '../../cli/backups.js';
import { command, JSON_OUTPUT } from '../../cli/command.js';
import { expectNoLoss, hasLackingFile, readEarlier } from '../../cli/earlier-backup.js';
import { pipeBackup } from '../../cli/piped-backup.js';
import { CLUSTER, printAnswer } from '../../cli/reach.js';
import { binaryOutputStream, reportingBeside } from '../../cli/streams.js';
import { transferring } from '../../cli/transfer.js';

const INCOMPLETE = '.incomplete';
const LEFT_OUT = { count: 0, bytes: 0, missing: 0, isLeftOut: true, sectionBytes: 0 } as const;

export const backupCommand = command({
  about: 'writes a consistent snapshot of a running cluster to a file',
  notes: [
    'If FILE is an earlier backup, it is replaced once the new backup is complete, unless it has data that the new one lacks.',
    `If a stored file cannot be read, the backup is written without it, and the exit status is ${UNREADABLE_FILES}.`,
    `An earlier backup then stays, and the new backup is FILE${INCOMPLETE}.`,
  ],
  options: {
    file: argument('FILE', 'the file to write, or - for standard output').required(),
    withFiles: toggle('--no-files', 'save only the rows, without the bytes of file columns'),
    requireFiles: REQUIRE_FILES,
    allowStale: ALLOW_STALE,
    overwrite: toggle(
      '--overwrite',
      'also replace a backup of another cluster, or one with data that the new backup lacks',
    ),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  async run({ file, withFiles, requireFiles, allowStale, overwrite, cluster, json }, surroundings) {
    if (requireFiles && !withFiles)
      throw new HearsayError(
        'INVALID',
        '--no-files and --require-files exclude each other: omit one',
      );
    const { scheduler } = surroundings;
    const stream = binaryOutputStream(file, surroundings);
    const reporting = reportingBeside(file, surroundings);
    let statusOfFiles = 0;
    const status = await printAnswer(
      { cluster, options: BACKUP_OPTIONS, json },
      reporting,
      (client) =>
        transferring(stream === null ? file : null, surroundings, async (transfer) => {
          if (stream === null) await writing(file, () => expectReplaceable(file));
          const earlier = stream || overwrite ? null : await readEarlier(file, transfer);
          const { snapshot, hasFiles, ...taken } = await takeBackup(client, scheduler, transfer, {
            allowStale,
          });
          const header = { ...taken.header, ...(hasFiles && !withFiles && { files: LEFT_OUT }) };
          if (earlier !== null) expectNoLoss(file, earlier, { header, snapshot });
          // An unreadable state must fail here, before it replaces a good backup.
          const content = await contentOf({ header, snapshot, hash: '' }, transfer);
          const rows = withProgress(snapshot, transfer.progressOf('writing'));
          const onProgress = transfer.progressOf('downloading files');
          const streamed =
            hasFiles && withFiles
              ? new FileStream(client.askFile.bind(client), scheduler, onProgress)
              : undefined;
          const isLacking = (list: FileList): boolean =>
            requireFiles
              ? !hasAllFiles(summaryOf(list))
              : hasFailed(summaryOf(list)) || (earlier !== null && hasLackingFile(earlier, list));
          let written = file;
          const finalName = (path: string): string =>
            earlier !== null && streamed && isLacking(streamed.list)
              ? (written = path + INCOMPLETE)
              : path;
          const hash = await (stream === null
            ? writing(file, () => writeBackup(file, header, rows, streamed, finalName))
            : pipeBackup(stream, { header, snapshot: rows, files: streamed }, transfer));
          const files = streamed ? summaryOf(streamed.list) : header.files;
          for (const note of streamed && files ? lackNotes(files) : [])
            transfer.warn(printable(`warning: ${note}`));
          if (streamed && isLacking(streamed.list))
            statusOfFiles = hasFailed(summaryOf(streamed.list)) ? UNREADABLE_FILES : LACKS_FILES;
          if (written !== file)
            transfer.warn(
              printable(
                `warning: ${file} keeps the earlier backup, and the new backup is ${written}`,
              ),
            );
          const title = stream
            ? `the backup is written to ${stream.name}`
            : `${written} is written`;
          return shown(title, { ...content, hash, ...(files && { files: reportOf(files) }) }, json);
        }),
    );
    return status || statusOfFiles;
  },
});
