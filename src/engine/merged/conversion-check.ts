/** Checks that each conversion of the migrations ends in the declared column (rule N22). */

import { assert } from '../../base/assert.js';
import { isOfType, JSON_TEXT } from './column-kinds.js';
import { jsonIn } from '../../base/or-else.js';
import type { Conversion } from './conversion.js';
import { wordOfType } from './convert-statement.js';
import type { ColumnDescription, TableDescription } from './description.js';
import type { NameHistory } from './name-history.js';

/** Throws InvariantError. */
export function checkConversions(tables: readonly TableDescription[], history: NameHistory): void {
  for (const { name, conversion } of history.lastingConversions) {
    const table = tables.find((each) => each.name.toLowerCase() === name[0]);
    const column = table?.columns.find((each) => each.name.toLowerCase() === name[1]);
    const converts = `migration ${conversion.version} converts ${name.join('.')}`;
    assert(
      table !== undefined && column !== undefined,
      `${converts}, which \`tables\` lacks: correct the name, or use UPDATE for a table of \`schema\``,
    );
    // A later version may add a reference, or retire the value after ELSE, and cannot edit the statement.
    const isNew = conversion.version === history.version;
    const isReferred =
      isNew && table.references.some(({ columns }) => columns.includes(column.name));
    assert(
      column.kind === 'value' && !column.isFile && !isReferred,
      `${converts}, but a key, counter, file or reference cannot be converted: add a new column or table, and fill it with a backfill`,
    );
    const mistake = mistakeOf(conversion, isNew ? column : { ...column, choices: null });
    assert(mistake === undefined, `${converts} ${mistake}`);
  }
}

function mistakeOf(last: Conversion, column: ColumnDescription): string | undefined {
  const { type, isNullable, choices, conversions } = column;
  if (last.toType !== type)
    return `to ${wordOfType(last.toType)}, but its schema stores ${wordOfType(type)}: write TO ${wordOfType(type)}`;
  const unchained = conversions.find(
    ({ fromType }, at) => fromType !== (conversions[at - 1]?.toType ?? fromType),
  );
  if (unchained !== undefined)
    return `from ${wordOfType(unchained.fromType)}, but the conversion before gives another type: repeat that type after FROM`;
  const { fallback } = last;
  if (fallback === null)
    return isNullable
      ? undefined
      : 'to a required column: end the statement with ELSE and the value for a late write that cannot be converted';
  const fits =
    isOfType(type, fallback) &&
    choices?.includes(fallback) !== false &&
    (type !== JSON_TEXT || jsonIn(String(fallback)) !== undefined);
  return fits ? undefined : 'with an ELSE that its schema rejects: give a value of the column';
}
