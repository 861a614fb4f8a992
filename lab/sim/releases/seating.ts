/** Forced tables whose children one build removes by hand, and another by its references (rule N20). */

import { z } from 'zod';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import type { TableWriter } from '../../../src/engine/merged/table-writer.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Build } from './edits.js';

const LINES = 3;
const [line, call] = [z.int(), z.string()];

export function seatingTablesOf(build: Build): TableDefinitions {
  const inLine = build.has('references') && {
    references: [{ columns: ['line'], table: 'lines', onRemove: 'cascade' as const }],
  };
  return {
    lines: { ordering: 'forced', key: { line } },
    cushions: { ordering: 'forced', key: { line, call }, removeBy: [['line']], ...inLine },
    signs: { ordering: 'forced', key: { call }, columns: { line }, ...inLine },
  };
}

/** Furnishes one line of seats, and removes the next one. */
export function furnish(db: Database, build: Build, call: string, seat: number): void {
  const tables = db as unknown as TableWriter;
  const [line, next] = [seat % LINES, { line: (seat + 1) % LINES }];
  tables.put('cushions', { line, call });
  tables.put('signs', { call, line });
  tables.ensure('lines', { line });
  tables.remove('lines', next);
  if (build.has('references')) return;
  tables.removeAll('cushions', next);
  for (const sign of db.all('SELECT call FROM signs WHERE line = ?', [next.line]))
    tables.remove('signs', sign);
}

/** Each selects rows that no build may leave. */
export const WRONG_SEATING = [
  ...['cushions', 'signs'].map((table) => `${table} WHERE line NOT IN (SELECT line FROM lines)`),
  'signs FULL JOIN cushions USING (line, call) WHERE signs.call IS NULL OR cushions.call IS NULL',
];
