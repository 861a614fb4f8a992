/** Reads the columns of all tables from their declarations. `table-types.ts` does the same for the compiler. */

import { z } from 'zod';
import type { Schema } from '../contract/contract.js';
import type { TableDefinition, TableDefinitions } from '../merged/definition.js';
import { mergedTablesOf } from '../merged/tables.js';
import { listIn, TABLE_CONSTRAINT } from '../sql/all-rows.js';
import { meaningOf, statementsIn, tokensOf, wordsOf } from '../sql/schema.js';
import {
  BOOLEAN,
  type Columns,
  type Encoding,
  encodingOfShape,
  encodingOfType,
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
  mergedTablesOf(merged, schema);
  const tables = new Map<string, Columns>();
  for (const [name, table] of Object.entries(merged))
    tables.set(name.toLowerCase(), mergedColumnsOf(table));
  for (const statement of statementsIn(`${schema.causal ?? ''}\n;${schema.forced ?? ''}`)) {
    const [, kind, name = ''] = meaningOf(statement).split(' ');
    if (kind === 'table') tables.set(name, createdColumnsOf(statement));
  }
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

const mergedColumnsOf = ({ key, columns, counters = [] }: TableDefinition): Columns => [
  ...Object.entries({ ...key, ...columns }).map(
    ([name, schema]) => [name, encodingOfShape(shapeOf(schema))] as const,
  ),
  ...counters.map((name) => [name, NUMBER] as const),
];

const createdColumnsOf = (statement: string): Columns =>
  listIn(tokensOf(statement))
    .filter(([first = '']) => !TABLE_CONSTRAINT.test(first.toLowerCase()))
    .map(([name = '', type = '']) => [
      wordsOf(name).join(''),
      ENCODED_TYPES.get(type.toLowerCase()) ?? withSource(encodingOfType(type), 'sql-column'),
    ]);
