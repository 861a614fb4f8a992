/** One engine that runs any `apply`, as a front end and the primary would. */

import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { Engine } from '../../../src/engine/engine.js';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { decodeDecision } from '../../../src/engine/recorded/decision.js';
import { recordCall } from '../../../src/engine/execution/record-call.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { Recording } from '../../../src/engine/service/recording.js';
import type { UpdateBody } from '../../../src/log/record.js';
import type { ForcedResult } from '../../../src/log/results-table.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { bodyFrom } from '../../../src/wire/digest.js';

type Writer = (table: string, ...given: object[]) => void;
export type Db = Record<'put' | 'ensure' | 'patch' | 'add' | 'remove' | 'removeAll', Writer> &
  Pick<StateDatabase, 'get' | 'all'>;
export type Apply = (db: Db) => unknown;

const applies: Apply[] = [];
const args = z.object({ at: z.int() });
const apply = (db: object, { at }: { at: number }) => void applies[at]?.(db as Db);

export const serviceOf = (tables: TableDefinitions, version = 1): Service =>
  defineService({
    ...{ name: 'boards', version, tables, queries: {} },
    migrations: Object.fromEntries(Array.from({ length: version - 1 }, (_, at) => [at + 2, ''])),
    updates: {
      causal: { ordering: 'causal', args, apply },
      call: { ordering: 'causal', logs: 'call', args, apply },
      forced: { ordering: 'forced', args, apply },
    },
  });

export class OneReplica {
  readonly db: StateDatabase;
  #engine: Engine;
  #n = 0;

  constructor(db: StateDatabase, service: Service) {
    this.db = db;
    db.load(new Uint8Array());
    service.createTables(db);
    this.#engine = new Engine({ service, database: db });
  }

  start(service: Service): void {
    const stored = this.db.export();
    try {
      service.bringForward(this.db);
    } catch (error) {
      this.db.load(stored);
      throw error;
    }
    this.#engine = new Engine({ service, database: this.db });
  }

  get #recording(): Recording {
    return this.#engine.service.recording;
  }

  #bodyOf(operation: string, each: Apply): UpdateBody {
    const n = ++this.#n;
    const call = {
      session: 's' as SessionId,
      n,
      operation,
      user: 'ann',
      stamp: { physicalMs: n, logical: 0 },
    };
    return bodyFrom(call, { at: applies.push(each) - 1 });
  }

  /** Returns the refusal of the check, or null. Throws what `apply` throws. */
  causal(each: Apply): string | null {
    const call = this.#bodyOf('causal', each);
    const recorded = recordCall(this.#recording, call, call.args);
    const refusal = this.#recording.missingFor(this.db, call.args, recorded);
    if (refusal === null) this.#engine.apply(bodyFrom(call, call.args, recorded.writes));
    return refusal;
  }

  /** Returns the refusal of the check, and executes the call in any case, as if an earlier build had accepted it. */
  call(each: Apply): { refusal: string | null; error: string | undefined } {
    const body = this.#bodyOf('call', each);
    const refusal = this.#recording.missingForCall(this.db, 'call', body.args, {
      user: 'ann',
      id: 's:1',
      stamp: '0',
    });
    this.#engine.apply(body);
    return { refusal, error: this.#engine.failed.errorOf(body) };
  }

  /** Returns the kinds of outcome of one trial, and executes nothing. */
  tried(isAfterRead: boolean, each: Apply): string | undefined {
    const body = { ...this.#bodyOf('forced', each), trial: { isAfterRead } };
    return this.#engine.tryForced([body], body.stamp, () => false)[0]?.kind;
  }

  /** Tries the updates together, as far as the primary would. */
  forced(...all: Apply[]): ForcedResult[] {
    const bodies = all.map((each) => ({
      ...this.#bodyOf('forced', each),
      trial: { isAfterRead: true },
    }));
    const results: ForcedResult[] = [];
    while (results.length < bodies.length) {
      const rest = bodies.slice(results.length);
      const latest = { physicalMs: 0, logical: 0 };
      for (const [at, tried] of this.#engine.tryForced(rest, latest, () => false, []).entries()) {
        if (!('decision' in tried)) throw new Error(tried.kind);
        const { trial: _, ...body } = rest[at] as UpdateBody;
        this.#engine.applyForced({ ...body, decision: tried.decision });
        results.push(decodeDecision(tried.decision)[0]);
      }
    }
    return results;
  }

  rows(table: string): string {
    return this.db
      .all(`SELECT * FROM ${table}`)
      .map((row) => Object.values(row).map(String).join(':'))
      .sort()
      .join(' ');
  }
}
