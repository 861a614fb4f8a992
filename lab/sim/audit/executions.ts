/** The one place at which audits see a replica execute an update, whether the log holds its call or its writes. */

import type { Arguments } from '../../../src/engine/contract/contract.js';
import { recordingVersionIn } from '../../../src/engine/recorded/format.js';
import type { Recording } from '../../../src/engine/service/recording.js';
import { decisionIn } from '../../../src/log/home-decision.js';
import type { UpdateBody } from '../../../src/log/record.js';
import type { ForcedResult } from '../../../src/log/results-table.js';
import type { StatementDatabase } from '../../../src/platform/ports/database.js';
import { stampText } from '../../../src/timestamp/stamp.js';
import type { MarkedService } from '../clients/marks.js';

export interface Execution {
  /** Identifies the replica's state. */
  readonly db: StatementDatabase;
  /** The version of the replica's service. */
  readonly version: number;
  readonly operation: string;
  readonly args: Arguments;
  /** Sorts as the write time does. Two recorded bodies of one call have the same text (rule N3). */
  readonly stamp: string;
  /** Undefined for a causal update. */
  readonly result: ForcedResult | undefined;
  /** The result in the record of a branch's decision (rule Q4). */
  readonly decided?: ForcedResult | undefined;
}

const stampOf = ({ stamp, session, digest }: UpdateBody): string =>
  stampText(stamp, session, '0'.repeat(digest.length));

/** Returns a service whose versions all report their executions. Trials are undone, so they do not count. */
export function observeExecutions(
  service: MarkedService,
  onExecuted: (execution: Execution) => void,
  /** By stamp, the versions that have recorded a call. */
  recorders = new Map<string, Set<number>>(),
): MarkedService {
  function report(
    db: StatementDatabase,
    call: Pick<UpdateBody, 'operation' | 'args' | 'writes'>,
    stamp: string,
    result?: ForcedResult,
  ): void {
    if (db.isInTrial === true) return;
    const [{ operation, args }, decided] = [call, decisionIn(call)?.result];
    onExecuted({ db, version: service.version, operation, args, stamp, result, decided });
  }

  const observed = (recording: Recording): Recording => ({
    ...recording,
    replay(db, body, writes) {
      recording.replay(db, body, writes);
      const stamp = stampOf(body);
      const versions = (recorders.get(stamp) ?? new Set<number>()).add(recordingVersionIn(writes));
      recorders.set(stamp, versions);
      // The other body may be in this replica's snapshot, so this execution would seem late.
      if (versions.size === 1) report(db, body, stamp);
    },
    replayDecision(db, body, decision, ...rest) {
      recording.replayDecision(db, body, decision, ...rest);
      report(db, body, stampOf(body), decision[0]);
    },
  });

  return {
    ...service,
    ...(service.next && { next: observeExecutions(service.next, onExecuted, recorders) }),
    recording: observed(service.recording),
    apply(db, operation, args, context) {
      service.apply(db, operation, args, context);
      report(db, { operation, args }, context.stamp);
    },
    applyForced(db, operation, args, context) {
      const decision = service.applyForced(db, operation, args, context);
      report(db, { operation, args }, context.stamp, decision);
      return decision;
    },
  };
}
