/** Bugs in merged tables (docs/tables.md) and in watches (rule A23). */

import type * as watches from '../../src/client/watches.js';
import type * as notices from '../../src/server/replica/state/table-notices.js';
import type * as row from '../../src/service/merged/row.js';
import type * as tables from '../../src/service/merged/tables.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const file = 'test/sim/tables-and-watches.test.ts';
const MODEL = { file, title: 'follows the model' };
const WATCHES = { file, title: 'gives watches valid answers' };

export const TABLE_MUTANTS: readonly Mutant[] = [
  {
    id: 'ensure-replaces-row',
    rule: 'A8',
    about: 'an ensure replaces an existing row, at every replica alike',
    wrappers: [
      wrap<typeof row>('src/service/merged/row.ts', {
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
    id: 'put-resets-counters',
    rule: 'A8',
    about: 'a put sets the counters to 0, at every replica alike',
    wrappers: [
      wrap<typeof tables>('src/service/merged/tables.ts', {
        TableWriter: (TableWriter) =>
          class extends TableWriter {
            override put(name: string, fields: Record<string, unknown>): void {
              this.remove(name, { board: fields['board'], id: fields['id'] });
              super.put(name, fields);
            }
          },
      }),
    ],
    test: MODEL,
  },
  {
    id: 'late-remove-wins',
    rule: 'A8',
    about: 'a remove that arrives late deletes the row of a later put',
    wrappers: [
      wrap<typeof row>('src/service/merged/row.ts', {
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
    test: MODEL,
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
    id: 'watch-not-resumed',
    rule: 'A23',
    about: 'a client does not repeat its watches at a new front end',
    wrappers: [
      wrap<typeof watches>('src/client/watches.ts', {
        WatchedQueries: (WatchedQueries) => override(WatchedQueries, { connected() {} }),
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
