/** Writes the source of a service that has planned tables. */

import { printable } from '../../base/text/printable.js';
import { listed } from '../../engine/merged/index.js';
import type { OldObject } from './old-schema.js';
import type { PlannedColumn } from './planned-columns.js';
import type { PlannedTable } from './planned-tables.js';

const IMPORTS = ["import { defineService } from 'hearsay';", "import { z } from 'zod';"];

/** A note quotes the old database, whose text must not end the comment. */
const comment = (note: string): string => `// ${printable(note.replace(/\s+/g, ' '))}`;

/** Keeps the lines of a view or a trigger, for the reader to rewrite. */
const quotation = ({ name, sql }: OldObject): string[] => [
  comment(`Left out: ${name}`),
  ...sql
    .split(/\r\n?|\n/)
    .map((line) => `//   ${printable(line.replaceAll('\t', '  ').trimEnd())}`),
];

const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

const block = (opening: string, lines: readonly string[], closing: string): string[] => [
  opening,
  ...indented(lines),
  closing,
];

function columnLine({ name, type, refinements, ending, notes }: PlannedColumn): string {
  const line = `${name}: ${printable(`z.${type}()${refinements.join('')}${ending}`)},`;
  return notes.length === 0 ? line : `${line} ${comment(notes.join('; '))}`;
}

function columnsField(field: string, columns: readonly PlannedColumn[]): string[] {
  if (columns.length === 0) return [];
  const lines = columns.map(columnLine);
  return field === 'key' && columns.every(({ notes }) => notes.length === 0)
    ? [`key: { ${lines.join(' ').slice(0, -1)} },`]
    : block(`${field}: {`, lines, '},');
}

const listsField = (field: string, lists: readonly (readonly string[])[]): string[] =>
  lists.length === 0 ? [] : [`${field}: [${lists.map(listed).join(', ')}],`];

function tableLines(table: PlannedTable): string[] {
  const references = table.references.map(
    ({ columns, table: parent, onRemove }) =>
      `{ columns: ${listed(columns)}, table: '${parent}', onRemove: '${onRemove}' },`,
  );
  const fields = [
    ...table.losses.map((loss) => comment(`Lost: ${loss}`)),
    ...table.notes.map(comment),
    ...table.old.triggers.flatMap(quotation),
    ...(table.unique.length === 0 ? [] : ["ordering: 'forced', // `unique` needs it"]),
    ...columnsField('key', table.key),
    ...columnsField('columns', table.columns),
    ...listsField('unique', table.unique),
    ...listsField('indexes', table.indexes),
    ...(references.length === 0 ? [] : block('references: [', references, '],')),
  ];
  return block(`${table.name}: {`, fields, '},');
}

/** Shows a scope with one row and the rows that refer to it. Returns no lines unless some table has such a reference. */
function scopeLines(tables: readonly PlannedTable[]): string[] {
  const childrenOf = (parent: PlannedTable) =>
    tables.flatMap((child) =>
      child.references
        .filter(
          ({ table, columns }) => table === parent.name && child !== parent && columns.length === 1,
        )
        .map(({ columns }) => ({ child, column: columns[0] })),
    );
  const [root] = tables.toSorted((one, other) => childrenOf(other).length - childrenOf(one).length);
  const key = root?.key[0]?.name;
  if (root === undefined || childrenOf(root).length === 0) return [];
  const statements = [
    `SELECT * FROM "${root.name}" WHERE "${key}" = :${key}`,
    ...childrenOf(root).map(
      ({ child, column }) =>
        `SELECT * FROM "${child.name}" WHERE "${column}" IN (SELECT "${key}" FROM "${root.name}")`,
    ),
  ];
  const fields = [
    `by: ['${key}'],`,
    ...block(
      'tables: [',
      statements.map((sql) => `'${sql}',`),
      '],',
    ),
    'queries: [],',
    'allow: () => false, // Return true for the callers who may hold these rows.',
  ];
  return [
    `To let a device hold one row of ${root.name} with its related rows, declare a scope:`,
    ...block('scopes: {', block('related: {', fields, '},'), '},'),
  ].map((line) => `  // ${line}\n`);
}

/** `others` names the views and the like, which the service lacks. */
export function serviceText(
  name: string,
  file: string,
  tables: readonly PlannedTable[],
  others: readonly OldObject[],
): string {
  const notes = [
    `The tables of ${file}. Comments name what they do differently.`,
    'hearsay numbers no rows, so an update that adds a row gives its key.',
  ];
  return `${IMPORTS.join('\n')}

${[...notes.map(comment), ...others.flatMap(quotation)].join('\n')}
${block('const tables = {', tables.flatMap(tableLines), '};').join('\n')}

export const service = defineService({
  name: '${name}',
  version: 1,
  tables,
${scopeLines(tables).join('')}  queries: {
    counts: {
      about: 'The number of rows in each table',
      args: z.object({}),
      run: (db) =>
        Object.fromEntries(Object.keys(tables).map((table) => [table, db.get(\`SELECT count(*) AS n FROM "\${table}"\`).n])),
    },
  },
  updates: {},
});
`;
}
