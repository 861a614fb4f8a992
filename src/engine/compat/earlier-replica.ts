/** Lets a replica of an earlier release run a service that imports this release. Its trials lack rule N20, and in 0.6.0 also rule N10. */

import { assert } from '../../base/assert.js';
import type { StatementDatabase } from '../../platform/ports/database.js';
import { parentsNeededBy } from '../merged/references/parents.js';
import type { MergedWrite } from '../merged/write.js';
import { missingIn, missingParentIn, needsIn } from '../recorded/needed-rows.js';
import type { RecordedWrites, Trial } from '../recorded/recording.js';

/** Returns a `decide` whose caller may omit the trial. `apply` then cannot read or write what rule N10 covers. */
export const forEveryReplica =
  (writes: RecordedWrites): RecordedWrites['decide'] =>
  (db, operation, args, context, statements, needsRows, tried: Trial | undefined) => {
    const [trial, access] = tried
      ? [tried, 'trial' as const]
      : [plainTrial(db), 'apply-forced' as const];
    trial.missingParent ??= () => {
      if (parentsNeededBy(trial.writes).length === 0) return null;
      trial.beforeRead(false);
      return missingParentIn(db, trial.writes);
    };
    return writes.decide(db, operation, args, context, statements, needsRows, trial, access);
  };

function plainTrial(db: StatementDatabase): Trial {
  const writes: MergedWrite[] = [];
  return {
    writes,
    after: undefined,
    ownArguments: undefined,
    beforeRead() {},
    onReturned() {
      assert(
        !writes.some(({ table }) => table.isForced),
        'the primary runs hearsay 0.6.0, which cannot write a declared forced table: upgrade every replica',
      );
    },
    missingRow: () => missingIn(db, writes, needsIn(writes)),
    missingParent: () => missingParentIn(db, writes),
    duplicate: () => null,
  };
}
