/** Builds of one service, each of which adds to the build before it, and a replica that can run any of them. */

import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { Engine } from '../../../src/engine/engine.js';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { recordCall } from '../../../src/engine/execution/record-call.js';
import type { UpdateBody } from '../../../src/log/record.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { bodyFrom } from '../../../src/wire/digest.js';

export type Write = readonly [method: string, table: string, ...given: object[]];

const args = z.object({ writes: z.array(z.any()) });

function apply(db: object, { writes }: { writes: Write[] }): void {
  for (const [method, ...given] of writes)
    Reflect.apply(Reflect.get(db, method) as () => void, db, given);
}

/** The version follows from the number of migrations. */
export const build = (tables: TableDefinitions, ...migrations: string[]): Service =>
  defineService({
    ...{ name: 'till', version: migrations.length + 1, tables, queries: {} },
    migrations: Object.fromEntries(migrations.map((sql, at) => [at + 2, sql])),
    updates: {
      write: { ordering: 'causal', args, apply },
      call: { ordering: 'causal', logs: 'call', args, apply },
    },
  });

/** `n` is the update's number and its write time. Without a service, the body is a logged call. */
export function bodyOf(service: Service | null, n: number, ...writes: Write[]): UpdateBody {
  const operation = service === null ? 'call' : 'write';
  const call = {
    session: 'session-1' as SessionId,
    n,
    operation,
    user: 'ann',
    stamp: { physicalMs: n, logical: 0 },
  };
  const text = service && recordCall(service.recording, call, { writes }).writes;
  return bodyFrom(call, { writes }, text ?? undefined);
}

export class Replica {
  readonly database: StateDatabase;
  engine: Engine;

  constructor(database: StateDatabase, service: Service) {
    this.database = database;
    database.load(new Uint8Array());
    service.createTables(database);
    this.engine = new Engine({ service, database });
  }

  /** A refused start leaves the stored state as it was. */
  start(service: Service): this {
    const { database } = this;
    const stored = database.export();
    try {
      service.bringForward(database);
    } catch (error) {
      database.load(stored);
      throw error;
    }
    this.engine = new Engine({ service, database });
    return this;
  }

  get rows(): unknown {
    return this.engine.service.visibleState(this.database);
  }
}
