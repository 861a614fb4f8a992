/** What the commands for backups report about files. */

import { describeBytes } from '../../base/bytes.js';
import { toggle } from '../../platform/flags/options.js';
import type { FilesSummary } from '../../server/storage/backup-file.js';

/** The exit status of a backup that is written and intact, but lacks files. */
export const LACKS_FILES = 1;

/** The exit status of `backup` if the cluster fails to send a file, as for any unavailable cluster. */
export const UNREADABLE_FILES = 3;

export const REQUIRE_FILES = toggle(
  '--require-files',
  `exit with status ${LACKS_FILES} if the backup lacks any file, such as an unsent photo`,
);

export const laterFilesNote = (listedAt: string): string =>
  `the archive lacks any files that were added after ${listedAt}`;

export const missingFilesNote = (count: number): string =>
  `this copy lacks ${count} of the files that rows name: their devices have not sent them, or no member with a copy was reached`;

export const hasAllFiles = (files: FilesSummary | undefined): boolean =>
  files === undefined || (files.missing === 0 && !files.isLeftOut && !hasFailed(files));

/** Whether the cluster has files that the backup could not read. */
export const hasFailed = ({ lacking = [], listError }: FilesSummary): boolean =>
  listError !== undefined || lacking.some(({ state }) => state === 'unreadable');

/** Returns a line for each kind of file that a backup lacks. */
export function lackNotes({ missing, lacking = [], isLeftOut, listError }: FilesSummary): string[] {
  const unreadable = lacking.filter(({ state }) => state === 'unreadable').length;
  return [
    ...(isLeftOut ? ['this copy has only the rows, and no files (--no-files)'] : []),
    ...(listError ? [`this copy has no files, because their listing failed: ${listError}`] : []),
    ...(missing > unreadable ? [missingFilesNote(missing - unreadable)] : []),
    ...(unreadable > 0
      ? [`this copy lacks ${unreadable} of the files, which could not be read`]
      : []),
  ];
}

export const fileCountLine = ({ count, bytes }: FilesSummary): string =>
  `  files    ${count} (${describeBytes(bytes)})`;

export const fileNoteLines = (files: FilesSummary): string[] => [
  ...(files.listedAt ? [`  ${laterFilesNote(files.listedAt)}`] : []),
  ...lackNotes(files).map((note) => `  ${note}`),
  ...(files.lacking ?? []).map(({ hash, reason }) => `  lacks    ${hash}: ${reason}`),
];
