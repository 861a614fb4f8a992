/** Reads the columns of all tables from their declarations. `table-types.ts` does the same for the compiler. */

import { z } from 'zod';
import type { Schema } from '../contract/contract.js';
import type { TableDefinition, TableDefinitions } from '../contract/table-definition.js';
import { JSON_TEXT } from '../merged/column-kinds.js';
import type { TableDescription } from '../merged/description.js';
import { mergedTablesOf } from '../merged/tables.js';
import { type CreatedTable, createdTablesOf, textOf } from '../sql/created-tables.js';
import { wordsOf } from '../sql/schema.js';
import {
  BOOLEAN,
  type Columns,
  type Encoding,
  encodingOfShape,
  encodingOfType,
  isJsonText,
  NUMBER,
  OPAQUE_MARK,
  type TableColumns,
  UNKNOWN,
  withSource,
} from './encodings.js';

const ENCODED_TYPES: ReadonlyMap<string, Encoding> = new Map([
  ['bool', BOOLEAN],
  ['boolean', BOOLEAN],
  // Unlike a merged table's column, this one may hold a single value, such as `"dark"`.
  ['json', [{ kind: 'extracted', part: UNKNOWN, isOfRows: false }]],
]);

/** Throws InvariantError for a malformed merged table, as `defineService` would. */
export function declaredTables(merged: TableDefinitions, schema: Schema): TableColumns {
  const tables = new Map<string, Columns>();
  for (const [name, { description }] of mergedTablesOf(merged, schema))
    tables.set(name.toLowerCase(), mergedColumnsOf(description, merged[name] as TableDefinition));
  for (const table of createdTablesOf(schema)) tables.set(table.name, createdColumnsOf(table));
  return tables;
}

const shapeOf = (schema: z.ZodType): z.core.JSONSchema.JSONSchema =>
  z.toJSONSchema(schema, {
    unrepresentable: 'any',
    override({ zodSchema, jsonSchema }) {
      if (zodSchema instanceof z.core.$ZodCustom || zodSchema instanceof z.core.$ZodTransform)
        jsonSchema[OPAQUE_MARK] = true;
    },
  });

function mergedColumnsOf(table: TableDescription, { key, columns }: TableDefinition): Columns {
  const schemas = new Map(Object.entries({ ...key, ...columns }));
  return table.columns.map(({ name, type }) => {
    const schema = schemas.get(name);
    const part = schema === undefined ? NUMBER : encodingOfShape(shapeOf(schema));
    // Beside lists or objects, a single text or number is stored as JSON too.
    const isMixed = type === JSON_TEXT && !part.every(isJsonText);
    return [name, isMixed ? [{ kind: 'extracted', part, isOfRows: false }] : part];
  });
}

const createdColumnsOf = ({ statement, columns }: CreatedTable): Columns =>
  columns.map((column) => {
    const type = column[1]?.word ?? '';
    return [
      wordsOf(textOf(statement, column.slice(0, 1))).join(''),
      ENCODED_TYPES.get(type) ?? withSource(encodingOfType(type), 'sql-column'),
    ];
  });
