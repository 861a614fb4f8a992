import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { printable } from '../../client/printable.js';
import { argument, flag, type Values } from '../../flags/options.js';
import { oneOf } from '../../flags/values.js';
import { decodeSnapshot } from '../../node/snapshot.js';
import type { StateDatabase } from '../../ports/database.js';
import { csvLine } from '../../service/csv-text.js';
import { exportsOf } from '../../service/exports.js';
import { makeDirectory, writeFileAtomically } from '../../storage/atomic-file.js';
import { readBackup } from '../../storage/backup-file.js';
import {
  BACKUP_OPTIONS,
  inDatabase,
  tablesIn,
  takeBackup,
  type TakenBackup,
  writing,
} from '../backups.js';
import { command } from '../command.js';
import { CLUSTER, printAnswer } from '../reach.js';

/** Lines that are written at once. */
const PIECE_LINES = 10_000;

const OPTIONS = {
  to: argument('FILE', 'the file to write').required(),
  format: flag(
    '--format',
    'one SQLite file, or a folder of CSV files',
    oneOf(['sqlite', 'csv']),
  ).default('sqlite'),
  backup: flag('--backup FILE', 'export this backup instead of a running cluster'),
  cluster: CLUSTER,
};

type ExportOptions = Values<typeof OPTIONS>;

export const exportCommand = command({
  about: "writes a service's data as an SQLite file or as CSV files",
  notes: [
    'Existing files are never replaced. "hearsay import" can read the CSV files of movies and hungry.',
  ],
  options: OPTIONS,

  async run(options, surroundings) {
    const { backup, cluster } = options;
    expectFree(options);
    if (backup !== undefined) {
      const words = await write(options, await readBackup(backup));
      surroundings.stdout.write(`${words}\n`);
      return 0;
    }
    return printAnswer(
      { cluster, options: BACKUP_OPTIONS, json: false },
      surroundings,
      async (client) => write(options, await takeBackup(client, surroundings)),
    );
  },
});

function expectFree({ to, format }: ExportOptions): void {
  if (!existsSync(to)) return;
  if (format === 'csv' && isEmptyFolder(to)) return;
  const wanted = format === 'csv' ? 'an empty folder, or one that is not there yet' : 'a new name';
  throw new HearsayError('INVALID', `${to} is there already, and stays as it is: give ${wanted}`);
}

function isEmptyFolder(path: string): boolean {
  try {
    return readdirSync(path).length === 0;
  } catch {
    return false;
  }
}

/** Answers what was written, in words. */
async function write(
  { to, format }: ExportOptions,
  { header, snapshot }: TakenBackup,
): Promise<string> {
  const { service, takenAt } = header;
  const { database } = decodeSnapshot(snapshot);
  const what = `${service} as of ${takenAt}`;
  if (format === 'sqlite') {
    await writing(to, () => writeFileAtomically(to, [database]));
    return printable(`${to} has ${what}`);
  }
  await writing(to, () => makeDirectory(to));
  const names = await inDatabase({ database }, async (state) => {
    const files = Object.entries(exportsOf(service, tablesIn(state)));
    for (const [name, sql] of files) {
      const file = join(to, name);
      await writing(file, () => writeFileAtomically(file, asCsv(state, sql)));
    }
    return files.map(([name]) => name);
  });
  return printable(`${to} has ${what}: ${names.join(', ')}`);
}

/** The answer to a query as a file, made while it is written: it may be longer than the memory. */
function* asCsv(database: StateDatabase, sql: string): Generator<Uint8Array, void, undefined> {
  // One row at least has the names of the columns.
  const [first = {}] = database.all(
    `SELECT rows.* FROM (SELECT 1) LEFT JOIN (${sql}) rows LIMIT 1`,
  );
  let lines = [csvLine(Object.keys(first))];
  for (const row of database.walk?.(sql) ?? database.all(sql).map(Object.values)) {
    lines.push(csvLine(row));
    if (lines.length < PIECE_LINES) continue;
    yield Buffer.from(lines.join(''));
    lines = [];
  }
  yield Buffer.from(lines.join(''));
}
