/** Bugs in what makes forced updates and imports cheap (rules N6, N20, N21, B15). */

import type * as recentWrites from '../../src/engine/merged/recent-writes.js';
import type * as write from '../../src/engine/merged/write.js';
import type * as shape from '../../src/engine/recorded/shape.js';
import type * as execute from '../../src/replica/order/execute.js';
import type * as oldWrites from '../../src/engine/merged/old-writes.js';
import type * as format from '../../src/engine/recorded/format.js';
import type * as redoList from '../../src/engine/sqlite/redo-list.js';
import type * as horizon from '../../src/replica/gossip/retention/horizon.js';
import type * as writeLog from '../../src/replica/order/write-log.js';
import type * as secondCopies from '../../src/server/replica/second-copies.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

export const DECISION_MUTANTS: readonly Mutant[] = [
  {
    id: 'import-ignores-concurrent-writes',
    rule: 'N21',
    about: 'a replica writes a backdated row without merging it with the writes that it has',
    wrappers: [
      wrap<typeof oldWrites>('src/engine/merged/old-writes.ts', {
        OldWrites: (real) => override(real, { isUntouched: () => true }),
      }),
    ],
    seed: 2,
  },
  {
    id: 'import-is-voided-by-earlier-removal',
    rule: 'N21',
    about: 'the primary also backdates a row whose key has recent writes',
    wrappers: [
      wrap<typeof oldWrites>(
        'src/engine/merged/old-writes.ts',
        {
          OldWrites: (real) =>
            class extends real {
              override isUntouched(): boolean {
                return true;
              }
            },
        },
        'src/engine/recorded/import-update.ts',
      ),
    ],
    seed: 2,
  },
  {
    id: 'import-is-backdated-beyond-floors',
    rule: 'N21',
    about: 'the primary backdates an import although it may lack older writes',
    wrappers: [
      wrap<typeof horizon>('src/replica/gossip/retention/horizon.ts', {
        importTime: () => (state) => state.forced.log.floorMs - 5 * 60_000,
      }),
    ],
    test: { file: 'test/replica/collect.test.ts', title: 'backdates an import only to a time' },
  },
  {
    id: 'abbreviation-repeats-key',
    rule: 'N20',
    about: 'an abbreviated removal names the key of the preceding removal',
    wrappers: [
      wrap<typeof format>('src/engine/recorded/format.ts', {
        encodeWrites:
          (real) =>
          (...call) =>
            real(...call).replace(/,\[1,0,\d+\]\]$/, ',[1,1]]'),
      }),
    ],
    seed: 2,
  },
  {
    id: 'held-writes-outlast-their-repetition',
    rule: 'N6',
    about: "the database keeps all of a trial's writes once the first has been repeated",
    wrappers: [
      wrap<typeof redoList>('src/engine/sqlite/redo-list.ts', {
        HeldWrites: (real) => override(real, { areAllRepeated: true }),
      }),
    ],
    seed: 2,
  },
  {
    id: 'decisions-execute-out-of-order',
    rule: 'B15',
    about: 'the decisions that share one step of the core execute in reverse order',
    wrappers: [
      wrap<typeof execute>('src/replica/order/execute.ts', {
        executeForced: (real) => (turn) => {
          const woken = real(turn);
          for (const effect of turn.effects)
            if (effect.kind === 'execute')
              Object.assign(effect, { following: effect.following.toReversed() });
          return woken;
        },
      }),
    ],
    seed: 2,
  },
  {
    id: 'edit-reports-no-missing-row',
    rule: 'N9',
    about: 'an edit of a forced table counts as done although it has changed no row',
    wrappers: [
      wrap<typeof write>(
        'src/engine/merged/write.ts',
        {
          writePlainly:
            (real) =>
            (...call) => (real(...call), true),
        },
        'src/engine/recorded/trial-state.ts',
      ),
    ],
    seed: 2,
  },
  {
    id: 'shapes-of-one-table-are-confused',
    rule: 'N4',
    about: 'all writes to one table use what a replica has derived from the first of their shapes',
    wrappers: [
      wrap<typeof shape>('src/engine/recorded/shape.ts', {
        oncePerShape: (real) => (derive) => {
          const [first, derived] = [new Map<string, shape.Shape>(), real(derive)];
          return (each) => derived(first.getOrInsert(each.table, each));
        },
      }),
    ],
    seed: 2,
  },
  {
    id: 'bulk-puts-ignore-later-writes',
    rule: 'A48',
    about: 'puts that merge in bulk overwrite the later writes of their rows',
    wrappers: [
      wrap<typeof recentWrites>('src/engine/merged/recent-writes.ts', {
        needNoMerge: () => () => true,
      }),
    ],
    test: {
      file: 'test/engine/merged/deferred-puts.test.ts',
      title: 'meet earlier and later writes',
    },
  },
  {
    id: 'bulk-puts-stay-unnoted',
    rule: 'A48',
    about: 'puts that merge in bulk never enter the recent writes',
    wrappers: [
      wrap<typeof recentWrites>('src/engine/merged/recent-writes.ts', {
        noteOnlyPuts: () => () => {},
      }),
    ],
    test: {
      file: 'test/engine/merged/deferred-puts.test.ts',
      title: 'meet earlier and later writes',
    },
  },
  {
    id: 'group-loses-last-entry',
    rule: 'N6',
    about: 'the primary logs a group of decisions without its last entry',
    wrappers: [
      wrap<typeof writeLog>(
        'src/replica/order/write-log.ts',
        {
          writeLog:
            (real) =>
            (turn, { entries = [] }) =>
              real(turn, { entries: entries.slice(0, Math.max(1, entries.length - 1)) }),
        },
        'src/replica/order/trials.ts',
      ),
    ],
    seed: 2,
  },
  {
    id: 'second-copy-stays-unopened',
    rule: 'B15',
    about: 'a backup never opens its copy of a forced update',
    wrappers: [
      wrap<typeof secondCopies>('src/server/replica/second-copies.ts', {
        SecondCopies: (real) =>
          class extends real {
            override add(...call: Parameters<secondCopies.SecondCopies['add']>): boolean {
              const waits = super.add(...call);
              this.stop();
              return waits;
            }
          },
      }),
    ],
    test: {
      file: 'test/world/forced/forced-batches.test.ts',
      title: 'reach the primary through the second copy',
    },
  },
];
