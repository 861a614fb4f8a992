/** Bugs in recorded writes (rules N). */

import type * as callCheck from '../../src/engine/recorded/call-check.js';
import type * as applyContext from '../../src/engine/contract/apply-context.js';
import type * as unique from '../../src/engine/merged/unique.js';
import type * as additions from '../../src/engine/recorded/additions.js';
import type * as names from '../../src/engine/merged/name-history.js';
import type * as neededRows from '../../src/engine/recorded/needed-rows.js';
import type * as recordCall from '../../src/engine/execution/record-call.js';
import type * as trialState from '../../src/engine/recorded/trial-state.js';
import type * as trial from '../../src/engine/execution/try-forced.js';
import type * as trialCheck from '../../src/engine/execution/trial-check.js';
import type * as hide from '../../src/engine/releases/rollback/hide.js';
import type * as order from '../../src/replica/order/order.js';
import type * as migrator from '../../src/server/replica/state/migrator.js';
import type * as writeLayout from '../../src/engine/recorded/layout.js';
import type * as signature from '../../src/server/shared/signatures/signature.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const RELEASES = { file: 'test/sim/releases.test.ts', title: 'holds the strict rule through' };
const TICKETS = { file: 'test/sim/tables-and-watches.test.ts', title: 'refuses exactly the edits' };
const TRANSACTIONS = { ...TICKETS, title: 'gives each transaction the result of a serial replay' };
const MIGRATION = 'test/world/forced/forced-migration.test.ts';

export const RECORDING_MUTANTS: readonly Mutant[] = [
  {
    id: 'recording-reads-real-clock',
    rule: 'N2',
    about: "an `apply` at the front end gets the machine's time and random numbers",
    wrappers: [
      wrap<typeof applyContext>(
        'src/engine/contract/apply-context.ts',
        { during: () => (_context, work) => work() },
        'src/engine/execution/record-call.ts',
      ),
    ],
    test: {
      file: 'test/sim/tables-and-watches.test.ts',
      title: 'follows the model of merged tables',
    },
  },
  {
    id: 'second-body-adds',
    rule: 'N3',
    about: 'the additions of both bodies of a call count',
    wrappers: [
      wrap<typeof additions>('src/engine/recorded/additions.ts', { retractRivals: () => () => {} }),
    ],
    test: RELEASES,
  },
  {
    id: 'writes-ignore-renames',
    rule: 'N4',
    about: 'writes name a table or column by its present name',
    wrappers: [
      wrap<typeof names>('src/engine/merged/name-history.ts', {
        NameHistory: (Real) =>
          class extends Real {
            override identityOf(table: string, column?: string): string {
              return (column ?? table).toLowerCase();
            }
          },
      }),
    ],
    test: RELEASES,
  },
  {
    id: 'incomplete-row-is-logged-early',
    rule: 'N4',
    about: 'a row reaches a replica that requires a further column',
    wrappers: [
      wrap<typeof signature>('src/server/shared/signatures/signature.ts', {
        unstorableAt: () => () => null,
      }),
    ],
    test: RELEASES,
  },
  {
    id: 'call-of-recorded-update-stays-in-log',
    rule: 'N5',
    about: 'a replica saves no snapshot after the call of an update that its build records',
    wrappers: [
      wrap<typeof recordCall>(
        'src/engine/execution/record-call.ts',
        { isRecordedBy: () => () => false },
        'src/engine/execution/update-runner.ts',
      ),
    ],
    test: {
      file: 'test/world/releases/changed-ordering.test.ts',
      title: 'lets no later build replay such a call',
    },
  },
  {
    id: 'trials-ignore-each-other',
    rule: 'N6',
    about: 'the primary tries each update of a group without the earlier updates',
    wrappers: [
      wrap<typeof trial>('src/engine/execution/try-forced.ts', {
        tryForced:
          (real) =>
          (init, bodies, ...rest) =>
            bodies.flatMap((body) => real(init, [body], ...rest)),
      }),
    ],
    test: { file: 'test/world/forced/recorded-forced.test.ts', title: 'runs once in a crowd' },
  },
  {
    id: 'check-precedes-trial',
    rule: 'N10',
    about: "a forced update's rule and check run only before its transaction",
    wrappers: [
      wrap<typeof trialCheck>('src/engine/execution/trial-check.ts', {
        checkInTrial: () => () => null,
      }),
    ],
    test: {
      file: 'test/world/forced/forced-checks.test.ts',
      title: 'lends one copy once at a home without its link',
    },
  },
  {
    id: 'saves-before-migration',
    rule: 'N7',
    about: 'a member saves the new version before the cluster has accepted its migration',
    wrappers: [
      wrap<typeof migrator>('src/server/replica/state/migrator.ts', {
        Migrator: (Real) => override(Real, { isPending: false }),
      }),
    ],
    test: { file: MIGRATION, title: 'saves nothing while it lacks a majority' },
  },
  {
    id: 'migration-blocks-catch-up',
    rule: 'N7',
    about: 'a member saves no snapshot before its migration, although its log is full',
    wrappers: [
      wrap<typeof migrator>('src/server/replica/state/migrator.ts', {
        Migrator: (Real) =>
          override(Real, {
            permitSnapshot() {
              return !this.isPending;
            },
          }),
      }),
    ],
    test: { file: MIGRATION, title: 'reaches a member that lacks more updates' },
  },
  {
    id: 'call-time-is-dropped',
    rule: 'N8',
    about: "a device's update is recorded at its write time",
    wrappers: [
      wrap<typeof recordCall>('src/engine/execution/record-call.ts', {
        recordCall: (real) => (recording, call, args) =>
          real(recording, { ...call, calledAtMs: call.stamp.physicalMs }, args),
      }),
    ],
    test: { file: 'test/device/fixed-inputs.test.ts', title: 'keeps every shown key' },
  },
  {
    id: 'edit-needs-no-row',
    rule: 'N9',
    about: 'a recorded edit of a missing row is done',
    wrappers: [
      wrap<typeof neededRows>(
        'src/engine/recorded/needed-rows.ts',
        { missingIn: () => () => null },
        'src/engine/recorded/recording.ts',
      ),
    ],
    test: TICKETS,
  },
  {
    id: 'logged-call-needs-no-row',
    rule: 'N9',
    about: 'a logged call that edits a missing row is done',
    wrappers: [
      wrap<typeof callCheck>('src/engine/recorded/call-check.ts', {
        missingInCall: () => () => null,
      }),
    ],
    test: TICKETS,
  },
  {
    id: 'transaction-keeps-its-stamp',
    rule: 'N10',
    about: "a forced update's writes can lose to a row that it has read",
    wrappers: [
      wrap<typeof trialState>('src/engine/recorded/trial-state.ts', {
        TriedUpdate: (Real) => override(Real, { after: undefined }),
      }),
    ],
    test: TRANSACTIONS,
  },
  {
    id: 'transaction-reads-stale',
    rule: 'N10',
    about: 'a forced update reads a causal table without a quorum read',
    wrappers: [
      wrap<typeof trialState>('src/engine/recorded/trial-state.ts', {
        TriedUpdate: (Real) => override(Real, { lacksQuorumRead: false }),
      }),
    ],
    test: TRANSACTIONS,
  },
  {
    id: 'transaction-forgets-its-reads',
    rule: 'N10',
    about: 'an entry does not depend on the causal updates that its trial has read',
    wrappers: [
      wrap<typeof order>('src/replica/order/order.ts', {
        order: (real) => (turn, pending, tried) =>
          real(turn, pending, tried && { ...tried, dependsOnState: false }),
      }),
    ],
    test: TRANSACTIONS,
  },
  {
    id: 'duplicate-passes',
    rule: 'N11',
    about: 'the primary does not check `unique`',
    wrappers: [
      wrap<typeof unique>('src/engine/merged/unique.ts', { duplicateAfter: () => () => null }),
    ],
    test: {
      file: 'test/world/forced/transactions.test.ts',
      title: 'names the columns of a duplicate',
    },
  },
  {
    id: 'addition-waits-for-members',
    rule: 'N14',
    about: 'a write of a new name waits until every member declares it',
    wrappers: [
      wrap<typeof writeLayout>('src/engine/recorded/layout.ts', {
        unstorableIn: (real) => (layout, writes) => real(layout, writes, false),
      }),
    ],
    test: RELEASES,
  },
  {
    id: 'rollback-forgets-values',
    rule: 'N15',
    about: 'a rollback deletes the values that it should hide',
    wrappers: [
      wrap<typeof hide>('src/engine/releases/rollback/hide.ts', {
        hideSurplus: (real) => (db, tables, names) => {
          real(db, tables, names);
          db.run('DELETE FROM hearsay_spare');
        },
      }),
    ],
    test: RELEASES,
  },
];
