/** A service in which each function calls the code that a test supplies. */

import { z } from 'zod';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import type { Database } from '../../../src/platform/ports/database.js';

const tables = { notes: { key: { id: z.string() }, columns: { text: z.string() } } };

export type Notes = MergedDatabase<typeof tables>;
export type Part =
  'apply' | 'forced' | 'check' | 'run' | 'authorize' | 'schema' | 'look' | 'seed' | 'forget';

/** The update `note` stores what `code` returns in `apply`. */
export function sampleService(part: Part, code: (db: Notes) => unknown): Service {
  const at = (place: Part, db?: Database): unknown => (place === part ? code(db as Notes) : null);
  const args = z.object({}).refine(() => (at('schema'), true));
  const common = { about: 'A sample', anonymous: true, args };
  return defineService({
    ...{ name: 'sample', version: 1, tables },
    schema: { causal: 'CREATE TABLE lines (text TEXT PRIMARY KEY) WITHOUT ROWID' },
    visibleState: ['SELECT text FROM lines ORDER BY text'],
    seed: (db) => void at('seed', db),
    forget: (db) => void at('forget', db),
    ...(part === 'authorize' ? { authorize: (db: Database) => void code(db as Notes) } : {}),
    queries: { read: { ...common, run: (db) => (at('run', db), null) } },
    updates: {
      note: {
        ...common,
        ordering: 'causal',
        check: (db) => void at('check', db),
        apply: (db, _, { id }) => db.put('notes', { id, text: String(at('apply', db)) }),
      },
      decide: { ...common, ordering: 'forced', apply: (db) => (at('forced', db), null) },
      find: {
        ...common,
        ordering: 'causal',
        lookup: { found: z.object({}), look: () => Promise.resolve().then(() => (at('look'), {})) },
        apply: () => {},
      },
    },
  });
}
