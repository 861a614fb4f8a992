/** Bugs in merged tables (docs/coding/tables.md) and in watches (rule A23). */

import type * as watches from '../../src/client/watches.js';
import type * as horizon from '../../src/replica/gossip/retention/horizon.js';
import type * as notices from '../../src/server/replica/state/table-notices.js';
import type * as counts from '../../src/engine/merged/counts-from-removal.js';
import type * as recent from '../../src/engine/merged/recent-writes.js';
import type * as row from '../../src/engine/merged/row.js';
import type * as tables from '../../src/engine/merged/table-writer.js';
import type * as schedule from '../../src/engine/merged/write-schedule.js';
import type * as intervals from '../../src/base/rows/intervals.js';
import type * as changed from '../../src/engine/sqlite/ranges/changed-ranges.js';
import type * as read from '../../src/engine/sqlite/ranges/read-ranges.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const file = 'test/sim/tables-and-watches.test.ts';
const MODEL = { file, title: 'follows the model' };
const FORCED = { file, title: 'merges the writes of forced updates' };
const PREFIXES = { file, title: 'removes rows by prefix' };
const WATCHES = { file, title: 'gives watches valid answers' };
const RANGES = { file, title: 'follows ranges through the migration' };

export const TABLE_MUTANTS: readonly Mutant[] = [
  {
    id: 'ensure-replaces-row',
    rule: 'A8',
    about: 'an ensure replaces an existing row, at every replica alike',
    wrappers: [
      wrap<typeof row>('src/engine/merged/row.ts', {
        MergedRow: (MergedRow) =>
          override(MergedRow, {
            ensure(stamp, values) {
              this.put(stamp, values);
            },
          }),
      }),
    ],
    test: MODEL,
  },
  {
    id: 'held-addition-is-lost',
    rule: 'N26',
    about: 'a new row does not get the additions that have waited for it',
    wrappers: [
      wrap<typeof counts>('src/engine/merged/counts-from-removal.ts', {
        CountsFromRemoval: (CountsFromRemoval) => override(CountsFromRemoval, { release() {} }),
      }),
    ],
    test: { file: 'test/sim/first-counter.test.ts', title: 'races with a removal' },
  },
  {
    id: 'removed-prefix-holds-nothing',
    rule: 'N26',
    about: 'the later additions of a row that removeAll has deleted expire',
    wrappers: [
      wrap<typeof recent>('src/engine/merged/recent-writes.ts', {
        PrefixWrites: (PrefixWrites) => override(PrefixWrites, { holdAdditions() {} }),
      }),
    ],
    test: { file: 'test/engine/releases/first-counter.test.ts', title: 'is the same in any order' },
  },
  {
    id: 'put-resets-counters',
    rule: 'A8',
    about: 'a put sets the counters to 0, at every replica alike',
    wrappers: [
      wrap<typeof tables>('src/engine/merged/table-writer.ts', {
        TableWriter: (TableWriter) =>
          class extends TableWriter {
            override put(name: string, fields: Record<string, unknown>): void {
              const { board, list, id } = fields;
              this.remove(name, { board, list, id });
              super.put(name, fields);
            }
          },
      }),
    ],
    test: FORCED,
  },
  {
    id: 'late-remove-wins',
    rule: 'A8',
    about: 'a remove that arrives late deletes the row of a later put',
    wrappers: [
      wrap<typeof row>('src/engine/merged/row.ts', {
        MergedRow: (MergedRow) =>
          class extends MergedRow {
            constructor(...[db, table, key]: ConstructorParameters<typeof MergedRow>) {
              super(db, table, key);
              this.remove = (stamp) => {
                super.remove(stamp);
                table.delete(db, key);
              };
            }
          },
      }),
    ],
    test: { file: 'test/engine/merged/convergence.test.ts', title: 'every history of four writes' },
  },
  {
    id: 'late-write-escapes-prefix',
    rule: 'A8',
    about: 'an earlier write that arrives after a removal by prefix takes effect',
    wrappers: [
      wrap<typeof recent>('src/engine/merged/recent-writes.ts', {
        PrefixTombstones: (PrefixTombstones) =>
          override(PrefixTombstones, { coverAfter: () => false }),
      }),
    ],
    test: PREFIXES,
  },
  {
    id: 'late-prefix-wins',
    rule: 'A8',
    about: 'a removal by prefix that arrives late deletes the rows of later puts',
    wrappers: [
      wrap<typeof recent>('src/engine/merged/recent-writes.ts', {
        PrefixWrites: (PrefixWrites) => override(PrefixWrites, { survivors: () => [] }),
      }),
    ],
    test: PREFIXES,
  },
  {
    id: 'forced-writes-by-stamp',
    rule: 'B4',
    about: 'the writes of forced updates merge by their own stamps, against their total order',
    wrappers: [
      wrap<typeof schedule>('src/engine/merged/write-schedule.ts', {
        ForcedWrites: (ForcedWrites) =>
          class extends ForcedWrites {
            override run(...[db, stamp]: Parameters<schedule.ForcedWrites['run']>) {
              db.run("DELETE FROM hearsay_writes WHERE table_name = 'hearsay_forced'");
              return super.run(db, stamp);
            }
          },
      }),
    ],
    test: FORCED,
  },
  {
    id: 'floor-without-its-entries',
    rule: 'A32',
    about: 'a floor counts although its member holds an undecided forced update',
    wrappers: [
      wrap<typeof horizon>('src/replica/gossip/retention/horizon.ts', {
        noteFloor: (noteFloor) => (turn, peer, heartbeat) =>
          noteFloor(turn, peer, { ...heartbeat, standing: { ...heartbeat.standing, op: 0 } }),
      }),
    ],
    test: {
      file: 'test/world/forced/forced-merged.test.ts',
      title: 'committed days after it was ordered',
    },
  },
  {
    id: 'changes-unreported',
    rule: 'A23',
    about: 'a replica reports no change of a followed table',
    wrappers: [
      wrap<typeof notices>('src/server/replica/state/table-notices.ts', {
        TableNotices: (TableNotices) => override(TableNotices, { flush() {} }),
      }),
    ],
    test: WATCHES,
  },
  {
    id: 'old-range-unreported',
    rule: 'A23',
    about: 'a row that moves changes only its new range',
    wrappers: [
      wrap<typeof changed>('src/engine/sqlite/ranges/changed-ranges.ts', {
        ChangedRanges: (ChangedRanges) => {
          const begin = Reflect.get(ChangedRanges.prototype, 'begin');
          return override(ChangedRanges, {
            begin(reader, writes, params) {
              const late = (): ReturnType<typeof begin> => begin.call(this, reader, writes, params);
              return { finish: (mayRead) => late()?.finish(mayRead) };
            },
          });
        },
      }),
    ],
    test: {
      file: 'test/world/queries/watched-ranges.test.ts',
      title: 'and of a joined row, in',
    },
  },
  {
    id: 'interval-unreported',
    rule: 'A23',
    about: 'a replica reports no change inside a followed interval',
    wrappers: [
      wrap<typeof intervals>('src/base/rows/intervals.ts', {
        Intervals: (Intervals) => override(Intervals, { add() {} }),
      }),
    ],
    test: RANGES,
  },
  {
    id: 'joined-range-unfollowed',
    rule: 'A23',
    about: 'a watched query follows only the first table of a join',
    wrappers: [
      wrap<typeof read>('src/engine/sqlite/ranges/read-ranges.ts', {
        ReadRanges: (ReadRanges) => {
          const add = Reflect.get(ReadRanges.prototype, 'add');
          return override(ReadRanges, {
            add(reader, footprint, params) {
              add.call(this, reader, { ...footprint, reads: footprint.reads.slice(0, 1) }, params);
            },
          });
        },
      }),
    ],
    test: RANGES,
  },
  {
    id: 'watch-not-resumed',
    rule: 'A23',
    about: 'a client does not repeat its watches at a new front end',
    wrappers: [
      wrap<typeof watches>('src/client/watches.ts', {
        WatchedQueries: (WatchedQueries) => override(WatchedQueries, { moved() {} }),
      }),
    ],
    test: WATCHES,
  },
  {
    id: 'watch-accepts-old-run',
    rule: 'A23',
    about: 'a watch accepts a shared run from before its reader began to wait',
    wrappers: [
      wrap<typeof watches>('src/client/watches.ts', {
        WatchedQueries: (WatchedQueries) =>
          class extends WatchedQueries {
            override watch(...[ask, signal]: Parameters<watches.WatchedQueries['watch']>) {
              return super.watch((watch) => ask(watch && { ...watch, waitedMs: 60_000 }), signal);
            }
          },
      }),
    ],
    test: WATCHES,
  },
];
