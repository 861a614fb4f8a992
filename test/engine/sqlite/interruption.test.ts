/** The real watchdog stops code in the middle of SQLite, and the database continues on a spare module. */

import { expect } from 'chai';
import { FatalError } from '../../../src/base/errors.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import type { Allowance, Watchdog } from '../../../src/platform/ports/watchdog.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { awaitingStorage, shielded } from '../../../src/engine/environment/signals.js';
import { threadWatchdog } from '../../../src/engine/limits/thread-watchdog.js';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';

const BRIEF: Allowance = { operation: 'test', ms: 40, bytes: 2 ** 40, countsStorage: true };
const SMALL: Allowance = {
  operation: 'test',
  ms: 60_000,
  bytes: 32 * 2 ** 20,
  countsStorage: true,
};
const NUMBERS = 'WITH RECURSIVE c (i) AS (SELECT 10 UNION ALL SELECT i + 1 FROM c)';

let watchdog: Watchdog;
const limited = (allowance: Allowance, work: () => unknown) =>
  watchdog.supervise(() => watchdog.limit(allowance, work));

function spin(ms = Number.POSITIVE_INFINITY) {
  for (const untilMs = performance.now() + ms; performance.now() < untilMs;);
}

describe('the watchdog', () => {
  before(() => {
    watchdog = threadWatchdog();
  });

  it('stops a loop, even if it catches errors, and a regular expression', () => {
    const stubborn = () => {
      for (;;) {
        try {
          spin();
        } catch {}
      }
    };
    expect(limited(BRIEF, stubborn)).to.equal('time');
    expect(limited(BRIEF, () => /(a+)+$/.test(`${'a'.repeat(60)}b`))).to.equal('time');
  });

  it('stops code that collects objects or buffers', () => {
    for (const make of [
      () => Array.from({ length: 100 }, () => ({})),
      () => Buffer.alloc(1e5, 1),
    ]) {
      const collect = () => {
        for (const all = []; ;) all.push(make());
      };
      expect(limited(SMALL, collect)).to.equal('memory');
    }
  });

  it('times each run alone, and never stops the code between runs', () => {
    const excess = watchdog.supervise(() => {
      for (let run = 0; run < 100; run++) watchdog.limit({ ...BRIEF, ms: 200 }, () => spin(3));
      watchdog.limit(BRIEF, () => {});
      spin(150);
    });
    expect(excess).to.equal(null);
  });

  it('finishes a wait for storage first, and counts its time only if asked to', () => {
    let sections = 0;
    const wait = () =>
      awaitingStorage(() => {
        spin(200);
        sections++;
      });
    expect(limited({ ...BRIEF, countsStorage: false }, wait)).to.equal(null);
    const waitOften = () => {
      for (;;) wait();
    };
    expect(limited(BRIEF, waitOften)).to.equal('time');
    expect(sections).to.be.at.least(2);
  });

  it('always counts the time of a shielded section, and finishes the outermost one', () => {
    let isFinished = false;
    const nested = () =>
      shielded(() => {
        shielded(() => spin(200));
        awaitingStorage(() => {});
        isFinished = true;
      });
    const spinAfter = () => {
      nested();
      spin();
    };
    expect(limited({ ...BRIEF, countsStorage: false }, spinAfter)).to.equal('time');
    expect(isFinished).to.equal(true);
    const shieldForEver = () => {
      for (;;) shielded(() => spin(50));
    };
    expect(limited({ ...BRIEF, countsStorage: false }, shieldForEver)).to.equal('time');
  });

  it('passes errors on', () => {
    expect(() => limited(BRIEF, () => JSON.parse('{'))).to.throw(SyntaxError);
  });

  const PLACES = {
    'in memory': () => openSqlDatabase({ isInterruptible: true }),
    'on pages': () =>
      openPagedDatabase(new MemoryStore(), undefined, undefined, { isInterruptible: true }),
  };

  for (const [place, open] of Object.entries(PLACES)) {
    describe(`with a database ${place}`, () => {
      let db: StateDatabase;
      const insert = (id: number) => db.run('INSERT INTO item VALUES (?, NULL, NULL)', [id]);
      const ids = () => db.all<{ id: number }>('SELECT id FROM item').map(({ id }) => id);

      beforeEach(async () => {
        db = await open();
        db.exec('CREATE TABLE item (id INTEGER PRIMARY KEY, data, parent REFERENCES item)');
        db.exec('PRAGMA foreign_keys = ON; PRAGMA cache_size = 20');
        await db.recovery?.prepare();
        db.atomically(() => insert(1));
        db.commit();
        db.atomically(() => insert(2));
      });
      afterEach(() => db.close());

      function expectRecovery() {
        db.recovery?.recover();
        db.atomically(() => insert(4));
        expect(ids()).to.deep.equal([1, 2, 4]);
        expect(db.get('PRAGMA integrity_check')).to.deep.equal({ integrity_check: 'ok' });
        const orphan = () => db.atomically(() => db.run('INSERT INTO item VALUES (5, 0, 99)'));
        expect(orphan).to.throw('FOREIGN KEY');
      }

      it('keeps the open transaction when queries are stopped', async () => {
        expect(limited(BRIEF, () => db.get(`${NUMBERS} SELECT count(*) FROM c`))).to.equal('time');
        db.recovery?.recover();
        await db.recovery?.prepare();
        const sort = `${NUMBERS} SELECT i, zeroblob(1000) || i FROM c ORDER BY -i`;
        expect(limited(SMALL, () => db.all(sort))).to.equal('memory');
        expectRecovery();
      });

      it('leaves a trial that is stopped, so that the next check may begin its own', () => {
        const endless = () => db.growthBy(() => (insert(3), spin()));
        expect(limited({ ...BRIEF, ms: 200 }, endless)).to.equal('time');
        db.recovery?.recover();
        expect([db.isInTrial, db.isMeasuring, ids()]).to.deep.equal([false, false, [1, 2]]);
      });

      it('keeps the open transaction after queries that only mention a write', () => {
        db.get("WITH one AS (SELECT replace('a', 'a', 'b')) SELECT * FROM one");
        db.get('-- delete these\nSELECT 1 /* update */ AS "insert", :delete AS [update]', [0]);
        const endless = `${NUMBERS} SELECT count(*) FROM c WHERE i <> 'delete'`;
        expect(limited(BRIEF, () => db.get(endless))).to.equal('time');
        expectRecovery();
      });

      it('keeps the open transaction after a write outside an update', () => {
        db.run('DELETE FROM item WHERE 0');
        expect(limited(BRIEF, () => db.get(`${NUMBERS} SELECT count(*) FROM c`))).to.equal('time');
        expectRecovery();
      });

      it('undoes an update that is stopped after writing more than the cache holds', () => {
        const endless = () => {
          insert(3);
          db.run(`${NUMBERS} INSERT INTO item SELECT i, zeroblob(1000), NULL FROM c`);
        };
        const update = () => db.atomically(() => watchdog.limit(BRIEF, endless));
        expect(watchdog.supervise(update)).to.equal('time');
        expectRecovery();
      });

      it('undoes an update that exhausts SQLite, even if the update catches the error', () => {
        const greedy = () => {
          insert(3);
          try {
            const texts = ['a', 'b', 'c'].map((letter) => `printf('%.*c', 999999999, '${letter}')`);
            db.get(`SELECT max(${texts.join(', ')}) = ''`);
          } catch {}
        };
        expect(() => db.atomically(greedy))
          .to.throw(FatalError)
          .with.property('isExhaustion', true);
        expectRecovery();
      }).timeout(60_000);
    });
  }
});
