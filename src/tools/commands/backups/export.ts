import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type ByteSource, withProgress } from '../../../base/byte-source.js';
import { HearsayError } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { printable } from '../../../base/text/printable.js';
import {
  argument,
  flag,
  forbid,
  usageError,
  type Values,
} from '../../../platform/flags/options.js';
import { oneOf, valueType } from '../../../platform/flags/values.js';
import { cursorOfSnapshot } from '../../../wire/history/cursor.js';
import { decodeSnapshot } from '../../../server/replica/disk/snapshot.js';
import { describeReference, fileColumnsOf, namedFiles } from '../../../engine/merged/index.js';
import type { Service } from '../../../engine/service/define.js';
import { patiently } from '../../../server/files/patience.js';
import { exportsOf } from '../../../services/csv/exports.js';
import { SQL, type SqlAnswer, type SqlReference } from '../../../base/sql-query.js';
import { type ExportMark, MARK_FILE, sha256Of } from '../../../imports/formats/export-mark.js';
import { piecesOf } from '../../../imports/formats/files.js';
import { versionsIn } from '../../../imports/rows/export-version.js';
import { ALL_ROWS, type Selection } from '../../../server/shared/selected-rows.js';
import { spareReportOf } from '../../../engine/spare/index.js';
import { makeDirectory, writeFileAtomically } from '../../../platform/files/atomic-file.js';
import { liveImage } from '../../../engine/sqlite/index.js';
import { loadRestorePoint, POINT_FLAGS, type RestorePoint } from '../../archive/restore-point.js';
import {
  ALLOW_STALE,
  BACKUP_OPTIONS,
  inDatabase,
  INNER_TABLES,
  tablesIn,
  takeBackup,
  type TakenBackup,
  writing,
} from '../../cli/backups.js';
import { command } from '../../cli/command.js';
import { CLUSTER_WITH_SERVICE, printAnswer } from '../../cli/reach.js';
import { binaryOutputStream, type OutputStream, reportingBeside } from '../../cli/streams.js';
import { type DiskTransfer, type Transfer, transferring } from '../../cli/transfer.js';
import { asCsv } from '../../export/csv-file.js';
import { downloadFiles } from '../../export/file-folder.js';
import { hasDeclaredTables, markedImage } from '../../export/marked-image.js';
import { portableImage } from '../../export/portable-image.js';
import { selectRows } from '../../export/selected-rows.js';
import { loadService } from '../../service-file/own-service.js';

const selection = valueType('COLUMN=VALUE', (typed): Selection | undefined => {
  const [, column, value] = /^(\w+)=(.*)$/s.exec(typed) ?? [];
  return column === undefined || value === undefined ? undefined : { column, value };
});

const OPTIONS = {
  to: argument('FILE', 'the file to write, or - for standard output').required(),
  format: flag(
    '--format',
    'one SQLite file, or a folder of CSV files',
    oneOf(['sqlite', 'csv']),
  ).default('sqlite'),
  where: flag(
    '--where COLUMN=VALUE',
    'export only the rows with this value, such as a tenant',
    selection,
  ),
  files: flag('--files DIR', "also copy the rows' files into this folder; needs --service FILE"),
  backup: flag('--backup FILE', 'export this backup or archive instead of a running cluster'),
  ...POINT_FLAGS,
  allowStale: ALLOW_STALE,
  cluster: CLUSTER_WITH_SERVICE,
};

type ExportOptions = Values<typeof OPTIONS>;

type Exported = TakenBackup & Pick<RestorePoint, 'report'>;

interface ExportedRows extends Pick<TakenBackup, 'header'> {
  readonly database: ByteSource;
  readonly mark: ExportMark;
}

const cursorOf = ({ header, snapshot }: TakenBackup): string =>
  cursorOfSnapshot(header.clusterId, decodeSnapshot(snapshot).state);

export const exportCommand = command({
  about: "writes a service's data as an SQLite file or as CSV files",
  notes: [
    'Files with content are never replaced. "hearsay import" reads both formats into a running cluster.',
  ],
  options: OPTIONS,

  check({ backup, until, leftOut, files, cluster }, given) {
    forbid(given, '--files', ['--backup'], 'restore the backup, and export from that cluster');
    if (files !== undefined && cluster.service === undefined)
      throw usageError("--files needs the service's scopes: name its file with --service");
    if (backup === undefined && (until ?? leftOut) !== undefined)
      throw usageError('--until and --left-out need an archive: name its folder with --backup');
  },

  async run(options, surroundings) {
    const { to, format, where, files, backup, cluster } = options;
    const stream = binaryOutputStream(to, surroundings);
    const reporting = reportingBeside(to, surroundings);
    if (stream === null) expectFree(options);
    else if (format === 'csv') {
      throw new HearsayError(
        'INVALID',
        `--format csv writes several files: name a folder, not ${stream.name}`,
      );
    }
    const exportFrom = (
      load: (transfer: DiskTransfer) => Promise<Exported>,
      referencesOf: () => Promise<readonly SqlReference[]>,
      copyFiles?: (rows: ExportedRows, transfer: Transfer) => Promise<string[]>,
    ): Promise<string> =>
      transferring(stream === null ? to : null, surroundings, async (transfer) => {
        const taken = await load(transfer);
        const spare =
          taken.spare ??
          (await inDatabase(decodeSnapshot(taken.snapshot).database, () => {}, spareReportOf));
        if (spare !== null) {
          const lack = `the export lacks ${spare.names.join(', ')}, which the build of its replica did not declare`;
          surroundings.stderr.write(
            `${printable(`hearsay: warning: ${lack}; export from a cluster whose build declares them`)}\n`,
          );
        }
        // The cut of a replay is no position in the feed, so its report replaces the cursor.
        const details = taken.report ?? `cursor ${cursorOf(taken)}`;
        const { header } = taken;
        const whole = await portableImage(
          header.service,
          decodeSnapshot(taken.snapshot).database,
          transfer,
        );
        const { database, leftEmpty, lines } =
          where === undefined
            ? { database: whole, leftEmpty: [], lines: [] }
            : await selectRows(whole, where, transfer);
        const mark = { schemaHash: header.schemaHash, takenAt: header.takenAt, leftEmpty };
        // Recent writes hold the keys of removed rows and overwritten values. An older backup also has free pages.
        const rows = {
          header,
          mark,
          database: liveImage(
            await markedImage(database, mark, await referencesOf(), transfer),
            INNER_TABLES,
          ),
        };
        // The files go first, because a repeat needs the export's name to be free.
        const copied = (await copyFiles?.(rows, transfer)) ?? [];
        const written = await write(options, stream, rows, transfer);
        return [written, ...[...lines, ...copied].map(printable), details].join('\n');
      });
    if (backup !== undefined) {
      const wanted = { ...options, service: cluster.service };
      const words = await exportFrom(
        (transfer) => loadRestorePoint(backup, wanted, surroundings, transfer),
        // The replay must load the service first, because it may need the rules of an old edition.
        async () =>
          cluster.service === undefined
            ? []
            : (await loadService(cluster.service)).recording.references.map(describeReference),
      );
      reporting.stdout.write(`${words}\n`);
      return 0;
    }
    const { scheduler } = surroundings;
    const service = files === undefined ? undefined : await loadService(cluster.service ?? '');
    return printAnswer({ cluster, options: BACKUP_OPTIONS, json: false }, reporting, (client) =>
      exportFrom(
        (transfer) =>
          takeBackup(client, scheduler, transfer, { ...options, rows: where ?? ALL_ROWS }),
        // The list of tables is the same at every replica, so it needs no quorum.
        async () =>
          ((await client.query(SQL.name, {}, { consistency: 'causal' })).value as SqlAnswer)
            .references ?? [],
        async (rows, transfer) => {
          if (files === undefined || service === undefined) return [];
          const ask = patiently((piece) => client.askFile(piece), scheduler);
          const ids = await fileIdsOf(rows, service);
          return downloadFiles(ask, ids, files, transfer.progressOf('downloading files'));
        },
      ),
    );
  },
});

/** Throws HearsayError INVALID if the rows belong to another service. */
async function fileIdsOf({ header, database }: ExportedRows, service: Service): Promise<string[]> {
  if (service.name !== header.service)
    throw new HearsayError(
      'INVALID',
      `the cluster runs ${header.service}, not ${service.name}: name its file with --service`,
    );
  const columns = fileColumnsOf(service.scopes);
  return inDatabase(
    database,
    () => {},
    (state) => [...new Set([...namedFiles(state, columns)].flat())],
  );
}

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
  { header, database, mark }: ExportedRows,
  transfer: Transfer,
): Promise<string> {
  const { service, takenAt } = header;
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
    // Only declared tables can return as a correction.
    const keepsCodes = hasDeclaredTables(state);
    for (const [name, sql] of files) {
      const file = join(to, name);
      await writing(file, () => writeFileAtomically(file, asCsv(state, sql, { keepsCodes })));
    }
    if (hasDeclaredTables(state)) {
      const digests = files.map(([name]): [string, string] => [
        name,
        sha256Of(piecesOf(join(to, name), 0, Number.POSITIVE_INFINITY)),
      ]);
      const text = JSON.stringify(
        { ...mark, ...versionsIn(state), digests: Object.fromEntries(digests) },
        null,
        2,
      );
      await writing(to, () => writeFileAtomically(join(to, MARK_FILE), [Buffer.from(`${text}\n`)]));
    }
    return files.map(([name]) => name);
  });
  return printable(`${to} has ${what}: ${names.join(', ')}`);
}
