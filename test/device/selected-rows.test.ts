/** A device with scopes that select rows by statements (rules A42 to A45, N12). */

import { expect } from 'chai';
import { z } from 'zod';
import {
  FIRST_DAY,
  sharingService,
  type Write,
} from '../../lab/sim/releases/sharing/sharing-service.js';
import type { ScopeLayout, SentRow } from '../../src/base/rows/rows-query.js';
import { Copy } from '../../src/device/copy.js';
import type { Group } from '../../src/device/group.js';
import { LocalService } from '../../src/device/local-service.js';
import { gapsIn } from '../../src/device/row-gaps.js';
import { ScopeGuard } from '../../src/device/scope-guard.js';
import { defineService, inputOfService } from '../../src/engine/service/define.js';
import { checkConvergence } from '../../src/tools/kit/check-convergence.js';
import { OFFICE } from './office.js';
import { RowScene, sqlite } from './scene.js';

const service = sharingService(defineService);
const ANN = { ws: undefined, user: 'ann' };

const doc = (id: number, owner: string, title: string, due = FIRST_DAY): Write => [
  'put',
  'docs',
  { id, owner, title, due, price: 'Priceless' },
];

describe('selected rows', function () {
  this.timeout(30_000);

  it('leave the page at once by a pending update, and the storage after the answer', () =>
    RowScene.playIn({ service }, async (rows) => {
      const write = (...writes: Write[]) => rows.update('write', { ws: undefined, writes });
      const comment: Write = ['put', 'comments', { id: 1, doc: 2, text: 'Confidential' }];
      await write(doc(1, 'ann', 'Own'), doc(2, 'bob', 'Lent'), doc(3, 'ann', 'Late'), comment);
      const { tab, store, watch } = await rows.open();
      const shown = watch('read', {
        ...ANN,
        sql: 'SELECT title FROM docs UNION ALL SELECT text FROM comments ORDER BY 1',
      });
      const titles = (): string =>
        ((shown.at(-1)?.value ?? []) as { title: string }[]).map(({ title }) => title).join();
      await rows.answered(shown);
      await write(['put', 'shares', { user: 'ann', doc: 2 }]);
      await rows.scene.becomes('the share', () => titles() === 'Confidential,Late,Lent,Own');
      expect(rows.logs.rowTexts.join()).to.include('Confidential').and.not.include('Priceless');
      tab.goOffline();
      // By its text, the first time would be too early, and the second not.
      const writes = [
        doc(1, 'ann', 'Own', '2027-01-01T23:00:00-02:00'),
        doc(3, 'ann', 'Late', '2027-01-02T01:00:00+03:00'),
        ['remove', 'shares', { user: 'ann', doc: 2 }],
      ];
      await store.withdraw(await store.update('write', { writes }));
      expect(titles()).to.equal('Confidential,Late,Lent,Own');
      await store.update('write', { writes });
      expect(titles()).to.equal('Own');
      tab.goOnline();
      await rows.drained(store);
      await rows.scene.becomes(
        'a clean storage',
        () => !/Confidential|Lent|Late/.test(rows.logs.rowTexts.join()),
      );
      await store.close();
      const next = await rows.open({ isOffline: true });
      expect((await rows.answered(next.watch('all', ANN))).value).to.have.length(1);
    }));

  it('stay stored beside a page that lacks their scope', () =>
    RowScene.playIn({ service }, async (rows) => {
      await rows.update('write', { ws: undefined, writes: [doc(1, 'ann', 'Kept')] });
      const first = await rows.open();
      await rows.answered(first.watch('all', ANN));
      await first.store.close();
      const other = { by: [], tables: ['shares'], queries: [], allow: () => true };
      await rows.open({
        service: defineService({ ...inputOfService(service), scopes: { other } }),
      });
      await rows.scene.world.pause(10_000);
      expect(rows.holds('Kept')).to.equal(true);
    }));

  it('show no default for a column that an earlier version has left out', () => {
    const layoutOf = (version: number, columns: string): ScopeLayout => {
      const tables = [`SELECT ${columns} FROM docs WHERE owner = :user`];
      const scopes = { mine: { by: ['user'], tables, queries: [], allow: () => true } };
      const input = inputOfService(sharingService(defineService, version));
      return defineService({ ...input, scopes }).scopes?.byName.get('mine')?.layout as ScopeLayout;
    };
    expect(gapsIn(layoutOf(2, '*'), layoutOf(1, 'id, owner, title, due'))).to.deep.equal([
      { table: 'docs', column: 'price', cause: 'missing' },
    ]);
  });

  it('keep the values of the scope that still holds a shared row', () => {
    const group = new LocalService(service).groupNamed('[["mine","ann"],["mine","bob"]]') as Group;
    let copy = new Copy(sqlite, group, null);
    const put = (at: number, text: string): void => {
      const row: SentRow = [
        String(text.length).padStart(16, '0'),
        'comments',
        [1],
        { doc: 1, text },
      ];
      copy.write([{ at, rows: [row], removedKeys: [] }]);
    };
    const textsAfterRemoval = (at: number): unknown => {
      copy.write([{ at, rows: [], removedKeys: ['["comments",1]'] }]);
      return copy.db.arrays('SELECT text FROM comments', []).flat();
    };
    put(1, 'newer');
    put(0, 'old');
    copy = copy.fork();
    expect([0, 1].map(textsAfterRemoval)).to.deep.equal([['newer'], []]);
  });

  it('predict a forced update only from rows that the device is sure to have', () => {
    const errorIn = (own: typeof service, name: string) => {
      const group = new LocalService(own).groupNamed(name) as Group;
      const { db } = new Copy(sqlite, group, null);
      if (own === service) db.exec("INSERT INTO comments VALUES (1, 1, 'held')");
      return (sql: string): string => {
        const guard = new ScopeGuard(db, { service: 'own', operation: 'pass', group, view: null });
        try {
          return guard.all(sql) && 'none';
        } catch {
          return guard.violation ?? 'another error';
        }
      };
    };
    const selected = errorIn(service, '["mine","ann"]');
    for (const sql of [
      'SELECT text FROM comments WHERE id = 1',
      "SELECT doc FROM shares WHERE user = 'ann'",
    ])
      expect(selected(sql), sql).to.equal('none');
    for (const where of ['id = 2', 'doc = 1', '1'])
      expect(selected(`SELECT count(*) FROM comments WHERE ${where}`)).to.include(
        'by its whole key',
      );
    expect(selected('SELECT * FROM docs WHERE id = 1')).to.include(
      'docs.price, which the scope mine leaves out',
    );
    const prefixed = errorIn(OFFICE, '[["directory"],["workspace","a"],["workspace","b"]]');
    expect(
      prefixed("SELECT name FROM issues JOIN people ON user = owner WHERE ws IN ('a', 'b')"),
    ).to.equal('none');
    for (const from of [
      "issues WHERE ws IN ('a', 'c')",
      "issues WHERE ws >= 'a'",
      'people CROSS JOIN issues ON ws = user',
    ])
      expect(prefixed(`SELECT 1 FROM ${from}`), from).to.include(
        'outside the scope workspace: add',
      );
  });

  it('let the test kit find a query that reads an unlisted table after a row has entered', async () => {
    const input = inputOfService(service);
    const probe = {
      args: z.object({ user: z.string() }),
      run: (db: { all(sql: string): unknown[] }) =>
        db.all('SELECT 1 FROM docs').length && db.all('SELECT 1 FROM comments').length,
    };
    const tables = ['shares', 'SELECT * FROM docs WHERE id IN (SELECT doc FROM shares)'];
    const mistaken = defineService({
      ...input,
      queries: { probe },
      updates: {
        write: { ...input.updates['write'], args: z.object({ user: z.string(), writes: z.any() }) },
      },
      scopes: { mine: { by: ['user'], tables, queries: ['probe'], allow: () => true } },
    } as unknown as typeof input);
    const writes = [doc(1, 'bob', 'Lent'), ['put', 'shares', { user: 'ann', doc: 1 }]];
    const update = { operation: 'write', user: 'ann', args: { user: 'ann', writes } };
    const failure = await checkConvergence(mistaken, {
      histories: 1,
      updates: 2,
      makeUpdate: () => update as never,
    }).catch(String);
    expect(failure).to.include('reads comments, which the scope mine does not list');
  });
});
