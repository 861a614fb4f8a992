/** The `db` of a causal `apply` whose writes are recorded (rule N2). It has no state, so SQL fails the update. */

import { assert, InvariantError } from '../../base/assert.js';
import { failureText } from '../../base/text/failure-text.js';
import { isRefusal, orRefusal } from '../../base/refusal.js';
import type { Database } from '../../platform/ports/database.js';
import { expectFinished } from '../contract/finished.js';
import { ReturnedRefusal } from '../contract/returned-values.js';
import { TableWriter } from '../merged/table-writer.js';
import type { MergedTables } from '../merged/tables.js';
import type { MergedWrite } from '../merged/write.js';
import type { ServiceDatabase } from '../contract/service-database.js';

class Recorder extends TableWriter implements Database {
  /** Set by a statement, even if `apply` catches the error. */
  misuse: InvariantError | null = null;

  all(sql: string): never {
    this.misuse = new InvariantError(
      "a causal apply has no SQL: to read, declare `ordering: 'forced'`; to write, use db.put and its siblings, " +
        `or declare \`logs: 'call'\` for the tables of \`schema.causal\`; in SQL: ${sql}`,
    );
    throw this.misuse;
  }

  get(sql: string): never {
    return this.all(sql);
  }

  arrays(sql: string): never {
    return this.all(sql);
  }

  run(sql: string): never {
    return this.all(sql);
  }
}

/** Explains why a causal update may not make these writes, or returns null. A logged update executes all the same (rule N11). */
export function forcedWriteIn(operation: string, writes: readonly MergedWrite[]): string | null {
  const table = writes.find((write) => write.table.isForced)?.table.name;
  if (table === undefined) return null;
  return `only a forced update may write the table ${table}: declare \`ordering: 'forced'\` in ${operation}`;
}

/** Returns the writes of `apply`. Throws what `apply` throws, and ReturnedRefusal if it refuses. */
export function writesOf(
  tables: MergedTables,
  operation: string,
  apply: (db: ServiceDatabase) => unknown,
): MergedWrite[] {
  const writes: MergedWrite[] = [];
  let isOpen = true;
  const recorder = new Recorder(
    tables,
    (write) => {
      assert(isOpen, 'an update used the database after it had returned');
      writes.push(write);
    },
    'writes',
  );
  try {
    const returned = orRefusal(() => apply(recorder));
    if (recorder.misuse !== null) throw recorder.misuse;
    if (isRefusal(returned)) throw new ReturnedRefusal('REFUSED', failureText(returned));
    expectFinished(operation, returned);
    const forbidden = forcedWriteIn(operation, writes);
    if (forbidden !== null) throw new InvariantError(forbidden);
    return writes;
  } finally {
    isOpen = false;
  }
}
