/** Converts the rows that release 0.3.0 has stored. The scope must have the shape of those rows (rule A44). */

import { headingOf, rowListOf, type RowTexts } from '../../../base/rows/row-list.js';
import { ID_DIGITS } from '../../../base/rows/row-set.js';
import type { RowValue } from '../../../base/rows/rows-query.js';
import { type ScopeTable, valueNamer } from '../../../engine/for-devices.js';
import type { ImageSchema } from '../../group-schema.js';
import { type Image, keyInGroup, type Step } from '../../storage/row-changes.js';
import type { DeclaredScope } from './earlier-shapes.js';

/** `table` is an index into the scope's tables. */
type PositionalRow = readonly [id: string, table: number, ...values: RowValue[]];

/** Returns a `RowList` as JSON. The rows keep their ids. */
function namedPut(put: string, { tables }: DeclaredScope): string {
  const namers = tables.map(({ layout, columns }) => valueNamer(layout, columns));
  const rows = (JSON.parse(put) as PositionalRow[]).map(([id, at, ...values]): RowTexts => {
    const { table, keys } = tables[at] as ScopeTable;
    const named = namers[at]?.(values) ?? {};
    const text = JSON.stringify([id, ...values.slice(0, keys.length), ...Object.values(named)]);
    return { heading: headingOf(table.name, named), text };
  });
  return rowListOf(rows);
}

export const namedStep = (step: Step, scope: DeclaredScope): Step => ({
  ...step,
  put: `[${namedPut(step.put, scope)}]`,
  removedKeys: step.removedKeys.map((key) => namedKey(key, scope)),
});

export function namedImage(image: Image, scope: DeclaredScope): Image {
  const schema: ImageSchema = { sqlDigest: '', scopes: { [scope.name]: scope.layout.tables } };
  const lines = image.ids
    .split('\n')
    .map((line) => line && line.slice(0, ID_DIGITS) + namedKey(line.slice(ID_DIGITS), scope));
  return { ...image, ids: lines.join('\n'), schema: JSON.stringify(schema) };
}

function namedKey(key: string, { tables }: DeclaredScope): string {
  const [at, ...values] = JSON.parse(key) as [number, ...RowValue[]];
  return keyInGroup(0, JSON.stringify([tables[at]?.table.name, ...values]));
}
