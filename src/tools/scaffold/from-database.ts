/** Writes the files of a project whose service has the tables of an SQLite file. */

import { basename, relative } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { counted } from '../../base/text/phrases.js';
import { printable } from '../../base/text/printable.js';
import { closestTo, entryFor, keyOf } from '../../imports/cells/headings.js';
import { versionsIn } from '../../imports/rows/export-version.js';
import { readOldSchema } from './old-schema.js';
import { type PlannedTable, planTables } from './planned-tables.js';
import { serviceText } from './service-text.js';
import { inSqliteFile } from '../../imports/rows/sqlite-inputs.js';

interface DatabaseProject {
  readonly files: Record<string, string>;
  readonly summary: string;
  /** The command that fills the project's running cluster. */
  readonly importLine: string;
}

/** Throws HearsayError INVALID unless `file` is an SQLite file with tables. `folder` is the project's. Without `allowsLosses`, the tables must keep their meaning. */
export async function projectFromDatabase(
  name: string,
  file: string,
  folder: string,
  allowsLosses: boolean,
): Promise<DatabaseProject> {
  const { tables, others, latestConversion } = await inSqliteFile(file, (database) => {
    const schema = readOldSchema(database);
    return { tables: planTables(schema), others: schema.others, ...versionsIn(database) };
  });
  if (tables.length === 0)
    throw new HearsayError('INVALID', `${file} has no tables: name another file, or omit --from`);
  const losses = tables.flatMap((table) => table.losses);
  if (losses.length > 0 && !allowsLosses) {
    const remedy = `change the database, or pass --allow-losses and replace each "Lost" comment in ${name}.js`;
    throw new HearsayError(
      'INVALID',
      `the service would not keep the meaning of ${file}, so nothing was created: ${remedy}. ${losses.map((loss, at) => `(${at + 1}) ${loss.replace(/\s+/g, ' ')}.`).join(' ')}`,
    );
  }
  const renames = tables.flatMap((table) => renamesOf(table, tables)).join();
  const ignored = tables.flatMap(ignoredIn).join();
  const importLine = [
    `npx hearsay import ${shellWord(relative(folder, file))} --service ${name}.js`,
    ...(renames === '' ? [] : [`--map ${shellWord(renames)}`]),
    ...(ignored === '' ? [] : [`--ignore ${shellWord(ignored)}`]),
    // The new service begins with the converted values.
    ...(latestConversion ? ['--converted'] : []),
  ].join(' ');
  const service = serviceText(name, basename(file), tables, others);
  const comments = service.match(/^ *\/\/ (?:Left out|Lost): /gm)?.length ?? 0;
  const lost = comments === 0 ? '' : `, and ${counted(comments, 'comment')} on what was left out`;
  return {
    files: { [`${name}.js`]: service, 'README.md': readme(name, printable(importLine)) },
    summary: `${name}.js has ${counted(tables.length, 'table')}${lost}.`,
    importLine,
  };
}

/** Returns an entry for each old name that would not find its new name. */
function renamesOf(table: PlannedTable, all: readonly PlannedTable[]): string[] {
  const { old, name, key, columns } = table;
  const headings = old.columns.map((column) => column.name);
  const names = [...key, ...columns].map((column) => column.name);
  const isFound =
    closestTo(
      old.name,
      all.map((each) => each.name),
    ) === name &&
    closestTo(
      name,
      all.map((each) => each.old.name),
    ) === old.name;
  const entries = [...key, ...columns].flatMap((column) => {
    if (column.old === null)
      return column.oldName === column.name ? [] : `${name}.${column.oldName}=${column.name}`;
    if (
      closestTo(column.oldName, names) === column.name &&
      closestTo(column.name, headings) === column.oldName
    )
      return [];
    return `${name}.${entryFor(headings, headings.indexOf(column.oldName))}=${column.name}`;
  });
  return isFound
    ? entries
    : [`${/[,=]/.test(old.name) ? keyOf(old.name) : old.name}=${name}`, ...entries];
}

function ignoredIn({ old, name, key, columns }: PlannedTable): string[] {
  const headings = old.columns.map((column) => column.name);
  return old.columns.flatMap((column, at) =>
    [...key, ...columns].some((each) => each.old === column)
      ? []
      : `${name}.${entryFor(headings, at)}`,
  );
}

function shellWord(path: string): string {
  const word = /^[-#]/.test(path) ? `./${path}` : path;
  if (/^[\p{L}\p{N}_./,=#-]+$/u.test(word)) return word;
  return process.platform === 'win32' ? `"${word}"` : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

const readme = (name: string, importLine: string): string => `# ${name}

    npm install
    npm run dev    # 3 replicas that reload at each save; the console is at http://127.0.0.1:7100/

\`${name}.js\` is the service. Review its tables and comments first, because a key cannot change once there are data.
Then import the rows, in a second terminal:

    ${importLine}
`;
