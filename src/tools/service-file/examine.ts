/** Checks what can be known of a service before its first call. */

import type { Service } from '../../engine/service/define.js';
import { quotedTextInSchema } from '../../engine/sql/index.js';
import { openSqlDatabase } from '../../engine/sqlite/index.js';
import type { CompiledService } from './compiled.js';
import { statementWarnings } from './statements.js';

export interface Examination {
  /** The faults of the service's SQL. */
  readonly warnings: readonly string[];
  /** An SQLite file with the service's empty tables. */
  readonly tables: Uint8Array;
}

/** Throws if SQLite cannot create the service's tables. */
export async function examine(service: Service, compiled: CompiledService): Promise<Examination> {
  const database = await openSqlDatabase();
  try {
    service.createTables(database);
    return {
      warnings: [
        ...quotedTextInSchema(database),
        ...statementWarnings(compiled, database, service),
      ],
      tables: database.export(),
    };
  } finally {
    database.close();
  }
}
