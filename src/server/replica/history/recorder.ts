/** Turns executed records into entries of the history. The core reports a record before the service runs its updates. */

import { bytesOf } from '../../../base/bytes.js';
import { LIMITS } from '../../../base/limits.js';
import type { WrittenKey } from '../../../wire/history/change.js';
import {
  type Execution,
  type HistoryEntry,
  SECOND_BODY,
  withoutFields,
} from '../../../wire/history/entry.js';
import { bytesOfBody, type UpdateBody, updatesIn } from '../../../log/record.js';
import type { ForcedResult } from '../../../log/results-table.js';
import type { ReplicaEffect } from '../../../replica/interface/effects.js';
import { decisionIn } from '../../../log/home-decision.js';
import type { ServiceState } from '../state/service-state.js';

export type ExecutedRecord = Extract<ReplicaEffect, { kind: 'history' }>;

type Service = Pick<ServiceState, 'failed' | 'failures' | 'writtenKeys' | 'recordKeys'>;

const PLAIN: Execution = { keys: [] };

/** The estimated memory of an entry or an update, without arguments, keys and result. */
const OVERHEAD_BYTES = 150;

export class Recorder {
  readonly #service: Service;
  #records: ExecutedRecord[] = [];
  /** Omits the executions that equal PLAIN. */
  #executions = new Map<UpdateBody, Execution>();
  readonly #secondBodies = new WeakSet<UpdateBody>();
  #failures: number;

  constructor(service: Service) {
    this.#service = service;
    this.#failures = service.failures;
    service.recordKeys();
  }

  onRecord(executed: ExecutedRecord): void {
    this.#records.push(executed);
  }

  onSecondBody(body: UpdateBody): void {
    this.#secondBodies.add(body);
  }

  /** Notes how an update ended. `result` is null for a causal update. */
  onExecuted(body: UpdateBody, result: ForcedResult | null, isGivenUp: boolean): void {
    const { failed, failures, writtenKeys } = this.#service;
    const mayHaveFailed = failures > this.#failures;
    this.#failures = failures;
    const keys = distinct(writtenKeys);
    const decided = decisionIn(body)?.result;
    const outcome = result ?? decided;
    const error =
      outcome?.kind === 'refused'
        ? outcome.message
        : result === null && mayHaveFailed
          ? (failed.errorOf(body) ?? undefined)
          : undefined;
    if (error !== undefined) {
      // Only a causal `apply` that returns a refusal keeps its writes (rule A19).
      const hasWritten = result === null && !failed.isListed(body);
      this.#executions.set(body, {
        keys: hasWritten ? keys : [],
        error,
        ...(isGivenUp && { isGivenUp }),
      });
    } else if (result?.kind === 'value') this.#executions.set(body, { keys, result: result.value });
    else if (this.#secondBodies.has(body))
      this.#executions.set(body, { keys, result: SECOND_BODY });
    else if (decided?.kind === 'value')
      this.#executions.set(body, { keys, result: [decided.value] });
    else if (keys.length > 0) this.#executions.set(body, { keys });
  }

  /** Passes on each new entry with its estimated memory. The service must have run all updates. */
  drain(add: (entry: HistoryEntry, bytes: number) => void): void {
    if (this.#records.length === 0) return;
    const [records, executions] = [this.#records, this.#executions];
    this.#records = [];
    if (executions.size > 0) this.#executions = new Map();
    for (const { record, repeats, answered } of records) {
      const updates = updatesIn(record.body);
      let [earliestMs, latestMs] = [Number.MAX_SAFE_INTEGER, 0];
      for (const { stamp } of updates) {
        earliestMs = Math.min(earliestMs, stamp.physicalMs);
        latestMs = Math.max(latestMs, stamp.physicalMs);
      }
      if (repeats === 'body') {
        const { origin, seq, prev, body } = record;
        const id = { session: body.session, n: body.n, digest: body.digest };
        add(
          { record: { origin, seq, prev, id }, executions: [], earliestMs, latestMs },
          OVERHEAD_BYTES,
        );
        continue;
      }
      let bytes = 0;
      const own = updates.map((update) => {
        const execution = repeats.includes(update) ? null : (executions.get(update) ?? PLAIN);
        if (execution === null || execution === PLAIN) return execution;
        const size = bytesOf(execution);
        const kept = bytes + size > LIMITS.changeKeyBytes ? withTablesOnly(execution) : execution;
        bytes += kept === execution ? size : bytesOf(kept);
        return answered === undefined ? kept : { ...kept, answered };
      });
      bytes += bytesOfBody(record.body) + OVERHEAD_BYTES * (1 + updates.length);
      // The digest of what was sent may cover a secret that the schema has removed.
      add(
        { record: withoutFields(record, ['sent']), executions: own, earliestMs, latestMs },
        bytes,
      );
    }
  }
}

const distinct = (keys: readonly WrittenKey[]): readonly WrittenKey[] =>
  keys.length < 2 ? keys : [...new Map(keys.map((key) => [JSON.stringify(key), key])).values()];

function withTablesOnly(execution: Execution): Execution {
  const tables = new Set(execution.keys.map(({ table }) => table));
  return { ...execution, keys: [...tables].map((table) => ({ table, key: null })) };
}
