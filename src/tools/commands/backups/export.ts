import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { withProgress } from '../../../base/byte-source.js';
import { HearsayError } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { printable } from '../../../base/text/printable.js';
import { argument, flag, usageError, type Values } from '../../../platform/flags/options.js';
import { oneOf } from '../../../platform/flags/values.js';
import { cursorOfSnapshot } from '../../../wire/history/cursor.js';
import { decodeSnapshot } from '../../../server/replica/disk/snapshot.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import { csvLine } from '../../../engine/csv/text.js';
import { exportsOf, isImportable } from '../../../services/csv/exports.js';
import { spareReportOf } from '../../../engine/spare/summary.js';
import { makeDirectory, writeFileAtomically } from '../../../platform/files/atomic-file.js';
import { liveImage } from '../../../engine/sqlite/space/live-image.js';
import { loadRestorePoint, POINT_FLAGS, type RestorePoint } from '../../archive/restore-point.js';
import {
  BACKUP_OPTIONS,
  inDatabase,
  INNER_TABLES,
  tablesIn,
  takeBackup,
  type TakenBackup,
  writing,
} from '../../cli/backups.js';
import { command } from '../../cli/command.js';
import { CLUSTER, printAnswer } from '../../cli/reach.js';
import { binaryOutputStream, type OutputStream, reportingBeside } from '../../cli/streams.js';
import { type DiskTransfer, type Transfer, transferring } from '../../cli/transfer.js';

/** Characters that are written at once. */
const PIECE_LENGTH = 1_000_000;

const OPTIONS = {
  to: argument('FILE', 'the file to write, or - for standard output').required(),
  format: flag(
    '--format',
    'one SQLite file, or a folder of CSV files',
    oneOf(['sqlite', 'csv']),
  ).default('sqlite'),
  backup: flag('--backup FILE', 'export this backup or archive instead of a running cluster'),
  ...POINT_FLAGS,
  cluster: CLUSTER,
};

type ExportOptions = Values<typeof OPTIONS>;

type Exported = TakenBackup & Pick<RestorePoint, 'report'>;

const cursorOf = ({ header, snapshot }: TakenBackup): string =>
  cursorOfSnapshot(header.clusterId, decodeSnapshot(snapshot).state);

export const exportCommand = command({
  about: "writes a service's data as an SQLite file or as CSV files",
  notes: [
    'Files with content are never replaced. "hearsay import" can read the CSV files of movies and hungry.',
    "Your own service's seed can read both formats.",
  ],
  options: OPTIONS,

  check({ backup, until, leftOut }) {
    if (backup === undefined && (until ?? leftOut) !== undefined)
      throw usageError('--until and --left-out need an archive: name its folder with --backup');
  },

  async run(options, surroundings) {
    const { to, format, backup, cluster } = options;
    const stream = binaryOutputStream(to, surroundings);
    const reporting = reportingBeside(to, surroundings);
    if (stream === null) expectFree(options);
    else if (format === 'csv') {
      throw new HearsayError(
        'INVALID',
        `--format csv writes several files: name a folder, not ${stream.name}`,
      );
    }
    const exportFrom = (load: (transfer: DiskTransfer) => Promise<Exported>): Promise<string> =>
      transferring(stream === null ? to : null, surroundings, async (transfer) => {
        const taken = await load(transfer);
        const spare = await inDatabase(
          decodeSnapshot(taken.snapshot).database,
          () => {},
          spareReportOf,
        );
        if (spare !== null) {
          const lack = `the export lacks ${spare.names.join(', ')}, which the build of its replica did not declare`;
          surroundings.stderr.write(
            `${printable(`hearsay: warning: ${lack}; export from a cluster whose build declares them`)}\n`,
          );
        }
        // The cut of a replay is no position in the feed, so its report replaces the cursor.
        const details = taken.report ?? `cursor ${cursorOf(taken)}`;
        return `${await write(options, stream, taken, transfer)}\n${details}`;
      });
    if (backup !== undefined) {
      const wanted = { ...options, service: cluster.service };
      const words = await exportFrom((transfer) =>
        loadRestorePoint(backup, wanted, surroundings, transfer),
      );
      reporting.stdout.write(`${words}\n`);
      return 0;
    }
    return printAnswer({ cluster, options: BACKUP_OPTIONS, json: false }, reporting, (client) =>
      exportFrom((transfer) => takeBackup(client, surroundings.scheduler, transfer)),
    );
  },
});

function expectFree({ to, format }: ExportOptions): void {
  if (!existsSync(to)) return;
  if (format === 'csv' && isEmptyFolder(to)) return;
  // `mktemp` makes an empty file.
  const found = statSync(to);
  if (format === 'sqlite' && found.isFile() && found.size === 0) return;
  const wanted = format === 'csv' ? 'a new or empty folder' : 'a new name';
  throw new HearsayError('INVALID', `${to} already exists and was not changed: choose ${wanted}`);
}

const isEmptyFolder = (path: string): boolean =>
  orElse(() => readdirSync(path).length === 0, false);

/** Writes the export, and returns the line to print. */
async function write(
  { to, format }: ExportOptions,
  stream: OutputStream | null,
  { header, snapshot }: TakenBackup,
  transfer: Transfer,
): Promise<string> {
  const { service, takenAt } = header;
  // Recent writes hold the keys of removed rows and overwritten values. An older backup also has free pages.
  const database = liveImage(decodeSnapshot(snapshot).database, INNER_TABLES);
  const onProgress = transfer.progressOf('writing');
  const what = `${service} as of ${takenAt}`;
  if (stream !== null) {
    await stream.write([withProgress(database, onProgress)]);
    return printable(`${what} is written to ${stream.name}`);
  }
  if (format === 'sqlite') {
    await writing(to, () => writeFileAtomically(to, [withProgress(database, onProgress)]));
    return printable(`${to} has ${what}`);
  }
  await writing(to, () => makeDirectory(to));
  const names = await inDatabase(database, onProgress, async (state) => {
    const files = Object.entries(exportsOf(service, tablesIn(state)));
    for (const [name, sql] of files) {
      const file = join(to, name);
      await writing(file, () =>
        writeFileAtomically(file, asCsv(state, sql, isImportable(service))),
      );
    }
    return files.map(([name]) => name);
  });
  return printable(`${to} has ${what}: ${names.join(', ')}`);
}

/** Streams the result of a query as CSV, because the text may not fit into memory. */
function* asCsv(
  database: StateDatabase,
  sql: string,
  forImport: boolean,
): Generator<Uint8Array, void, undefined> {
  // The join yields a row with the column names without running the query.
  const [first = {}] = database.all(
    `SELECT rows.* FROM (SELECT 1) LEFT JOIN (SELECT * FROM (${sql}) LIMIT 0) rows`,
  );
  let text = csvLine(Object.keys(first));
  for (const row of database.walkExactly(sql)) {
    text += csvLine(row, forImport);
    if (text.length < PIECE_LENGTH) continue;
    yield Buffer.from(text);
    text = '';
  }
  yield Buffer.from(text);
}
