/** Writes the files of a project whose service has the tables of an SQLite file. */

import { basename, relative } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { counted } from '../../base/text/phrases.js';
import { printable } from '../../base/text/printable.js';
import { keyOf } from '../../imports/cells/table.js';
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

/** Throws HearsayError INVALID unless `file` is an SQLite file with tables. `folder` is the project's. */
export async function projectFromDatabase(
  name: string,
  file: string,
  folder: string,
): Promise<DatabaseProject> {
  const { tables, others } = await inSqliteFile(file, (database) => {
    const schema = readOldSchema(database);
    return { tables: planTables(schema), others: schema.others };
  });
  if (tables.length === 0)
    throw new HearsayError('INVALID', `${file} has no tables: name another file, or omit --from`);
  const renames = tables.flatMap(renamesOf).join();
  const importLine = [
    `npx hearsay import ${shellWord(relative(folder, file))} --service ${name}.js`,
    ...(renames === '' ? [] : [`--map ${renames}`]),
  ].join(' ');
  const service = serviceText(name, basename(file), tables, others);
  const losses = service.match(/^ *\/\/ Left out: /gm)?.length ?? 0;
  const lost = losses === 0 ? '' : `, and ${counted(losses, 'comment')} on what was left out`;
  return {
    files: { [`${name}.js`]: service, 'README.md': readme(name, printable(importLine)) },
    summary: `${name}.js has ${counted(tables.length, 'table')}${lost}.`,
    importLine,
  };
}

/** An import compares only letters and digits. So the entries need no other signs of the old names, and no quotes. */
function renamesOf({ old, name, key, columns }: PlannedTable): string[] {
  const entry = (prefix: string, from: string, to: string): string[] =>
    keyOf(from) === keyOf(to) ? [] : [`${prefix}${keyOf(from)}=${to}`];
  return [
    ...entry('', old.name, name),
    ...[...key, ...columns].flatMap((column) => entry(`${name}.`, column.oldName, column.name)),
  ];
}

function shellWord(path: string): string {
  const word = path.startsWith('-') ? `./${path}` : path;
  if (/^[\p{L}\p{N}_./-]+$/u.test(word)) return word;
  return process.platform === 'win32' ? `"${word}"` : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

const readme = (name: string, importLine: string): string => `# ${name}

    npm install
    npm run dev    # 3 replicas that reload at each save; the console is at http://127.0.0.1:7100/

\`${name}.js\` is the service. Review its tables and comments first, because a key or a type cannot change once there are data.
Then import the rows, in a second terminal:

    ${importLine}
`;
