/** Rule A23: after each write, a watcher that is not notified still has the answer of a new run. */

import { expect } from 'chai';
import { MemoryStore } from '../../../../lab/sim/hosts/memory-store.js';
import { Intervals } from '../../../../src/base/rows/intervals.js';
import { SeededRandom } from '../../../../src/base/random.js';
import { groupingOf } from '../../../../src/base/rows/range-names.js';
import { openPagedDatabase } from '../../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';
import type { StateDatabase, TableTracking } from '../../../../src/platform/ports/database.js';
import { type Call, GeneratedSql, TABLES } from './generated-sql.js';

const ENGINES = {
  'in memory': openSqlDatabase,
  'on pages': () => openPagedDatabase(new MemoryStore()),
};

const FIRST_SEED = Number(process.env['PROPERTY_SEED'] ?? 1) * 100_000;
const SCHEMAS = 15;
const [ROWS, WATCHERS, WRITES] = [16, 48, 30];

/** Returns the rows or the error of a statement. */
function outcomeOf(db: StateDatabase, { sql, params }: Call): string {
  try {
    return JSON.stringify(db.all(sql, params));
  } catch (error) {
    if (!/constraint|mismatch|cannot store|recursion/i.test(String(error))) throw error;
    return String(error);
  }
}

class Watcher {
  answer = '';
  #ranges = new Set<string>();
  readonly call: Call;
  readonly #db: StateDatabase;

  constructor(db: StateDatabase, call: Call) {
    this.#db = db;
    this.call = call;
    this.run();
  }

  run(): void {
    const tracking = this.#db.tracking as TableTracking;
    this.#ranges = new Set();
    this.answer = tracking.recordReads(this.#ranges, () => outcomeOf(this.#db, this.call));
    for (const range of this.#ranges) tracking.follow(groupingOf(range), true);
  }

  isNotifiedBy(changed: readonly string[]): boolean {
    const intervals = new Intervals();
    for (const range of this.#ranges) intervals.add(range);
    const touched = intervals.touchedBy(changed);
    return [...this.#ranges].some((range) => touched.has(range) || touched.has(groupingOf(range)));
  }

  /** Whether a watcher of whole tables would be notified. */
  readsTableOf(changed: readonly string[]): boolean {
    return [...this.#ranges].some(([table]) => changed.some(([other]) => other === table));
  }
}

const rowsOf = (db: StateDatabase): unknown[] =>
  TABLES.map((table) => db.all(`SELECT * FROM ${table}`));

for (const [engine, open] of Object.entries(ENGINES)) {
  describe(`watchers of generated queries ${engine}`, () => {
    it('miss no change, are spared many runs, and leave the writes as they are', async function () {
      this.timeout(120_000);
      const counts = { changed: 0, spared: 0 };
      for (let n = 0; n < SCHEMAS; n++) {
        const seed = FIRST_SEED + 2 * n + Number(engine === 'on pages');
        const isDense = n % 3 === 0;
        const generated = new GeneratedSql(new SeededRandom(seed), isDense);
        const [db, unwatched] = [await open(), await open()];
        const write = (call: Call): void =>
          void expect(outcomeOf(db, call), `seed ${seed}`).to.equal(outcomeOf(unwatched, call));
        for (const each of [db, unwatched]) each.exec(generated.schema);
        for (const table of TABLES)
          for (let row = 0; row < ROWS; row++) write(generated.insert(table));
        const watchers = Array.from(
          { length: WATCHERS },
          (_, at) =>
            new Watcher(db, at % 2 === 0 && !isDense ? generated.query() : generated.page()),
        );
        for (let step = 0; step < WRITES; step++) {
          const call = isDense && step % 4 > 0 ? generated.insert() : generated.write();
          write(call);
          const changed = db.tracking?.takeChanged() ?? [];
          for (const watcher of watchers) {
            const { answer } = watcher;
            if (watcher.isNotifiedBy(changed)) watcher.run();
            else if (outcomeOf(db, watcher.call) !== answer) {
              const calls = JSON.stringify({ query: watcher.call, write: call, changed }, null, 1);
              expect.fail(`seed ${seed} missed a change:\n${generated.schema}\n${calls}`);
            } else if (watcher.readsTableOf(changed)) counts.spared++;
            if (watcher.answer !== answer) counts.changed++;
          }
        }
        expect(rowsOf(db), `seed ${seed}`).to.deep.equal(rowsOf(unwatched));
        for (const each of [db, unwatched]) each.close();
      }
      expect(counts.changed).to.be.above(10 * SCHEMAS);
      expect(counts.spared).to.be.above(counts.changed);
    });
  });
}
