import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { StateDatabase } from '../../src/platform/ports/database.js';

/** Returns the first job of a forced update, with an index that lists the later job first. */
async function firstJob(edition: 2 | 3, source: string) {
  const service = defineService({
    ...{ name: 'jobs', version: 1, edition, queries: {} },
    schema: {
      forced: `CREATE TABLE jobs (id INTEGER PRIMARY KEY, due, text) WITHOUT ROWID; CREATE INDEX by_due ON jobs (due);
        CREATE TABLE workers (name TEXT PRIMARY KEY) WITHOUT ROWID`,
    },
    updates: {
      take: {
        ...{ about: '', ordering: 'forced', args: z.object({}) },
        apply: (db) => Number(db.get(`SELECT id FROM ${source} WHERE due > 0 LIMIT 1`)?.['id']),
      },
    },
  });
  const database: StateDatabase = await openSqlDatabase({ edition });
  const warnings: string[] = [];
  database.onMistake = (warning) => void warnings.push(warning);
  service.createTables(database);
  database.exec(
    "INSERT INTO jobs VALUES (1, 9, ''), (2, 5, ''); INSERT INTO workers VALUES ('ann')",
  );
  const decision = service.applyForced(database, 'take', {}, { user: '', stamp: '', id: 's:1' });
  database.close();
  return [decision.kind === 'value' && decision.value, warnings.length];
}

describe('the first row that an update selects', () => {
  for (const source of ['(jobs JOIN workers ON 1)', '((workers), (jobs))', "'jobs'"]) {
    it(`ignores indexes in edition 3, and causes a warning in edition 2, with ${source}`, async () => {
      expect(await firstJob(3, source)).to.deep.equal([1, 0]);
      expect(await firstJob(2, source)).to.deep.equal([2, 1]);
    });
  }

  it('causes no warning for a plain join', async () => {
    expect(await firstJob(2, 'jobs JOIN workers ON 1')).to.deep.equal([1, 0]);
  });
});
