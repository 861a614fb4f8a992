/** A local query runs again only if a changed row can affect it, and never misses such a row (rule A43). */

import { expect } from 'chai';
import { drawWrites, USERS } from '../../lab/sim/releases/sharing/sharing-model.js';
import { FIRST_DAY, sharingService } from '../../lab/sim/releases/sharing/sharing-service.js';
import type { Query } from '../../src/engine/contract/contract.js';
import { defineService, inputOfService } from '../../src/engine/service/define.js';
import type { Store } from '../../src/offline/api.js';
import { RowScene, TRACKER } from './scene.js';

const ISSUES = "issues WHERE ws = 'w'";

const STATEMENTS = {
  one: `SELECT title, votes FROM ${ISSUES} AND id = 'i1'`,
  open: `SELECT count(*) AS n FROM ${ISSUES} AND status = 'open' AND assignee = 'user4'`,
  counts: `SELECT status, count(*) AS n FROM ${ISSUES} GROUP BY status`,
  page: `SELECT id, votes FROM ${ISSUES} AND id > 'i1' ORDER BY id LIMIT 2`,
  comments: `SELECT count(*) AS n FROM issues CROSS JOIN comments ON (comments.ws, issue) = (issues.ws, issues.id)
             WHERE issues.ws = 'w' AND status = 'review' AND assignee IN ('user2', 'user5')`,
};

/** Subscribes to statements. The result compares each kept answer with that of a new run. */
function watchAll(store: Store, operation: string, all: readonly Record<string, string>[]) {
  const kept = all.map((args) => store.query(operation, args));
  for (const query of kept) query.subscribe(() => {});
  return (): void => {
    for (const [at, args] of all.entries())
      expect(kept[at]?.get().value, args['sql']).to.deep.equal(
        store.query(operation, args).get().value,
      );
  };
}

describe('a local query', function () {
  this.timeout(30_000);

  it('runs again only for the rows and columns that it has read', () =>
    RowScene.play(async (rows) => {
      const input = inputOfService(TRACKER);
      const raw = input.queries['raw'] as Query;
      const runs: string[] = [];
      const run: Query['run'] = (db, args, context) => {
        runs.push(
          ...Object.entries(STATEMENTS).flatMap(([name, sql]) => (sql === args['sql'] ? name : [])),
        );
        return raw.run(db, args, context);
      };
      const service = defineService({
        ...input,
        queries: { ...input.queries, raw: { ...raw, run } },
      });
      await rows.update('fill', { from: 0, count: 8 });
      const { store, watch } = await rows.open({ service });
      const detail = watch('detail', { id: 'i0' });
      await rows.answered(detail);
      const all = Object.values(STATEMENTS).map((sql) => ({ ws: 'w', sql }));
      const expectCurrent = watchAll(store, 'raw', all);
      for (const [operation, args, expected] of [
        ['vote', { id: 'i1' }, 'one page'],
        ['vote', { id: 'i3' }, 'page'],
        ['vote', { id: 'i4' }, ''],
        ['edit', { id: 'i1', title: 'New' }, 'one'],
        ['edit', { id: 'i1', title: 'New' }, ''],
        ['edit', { id: 'i4', status: 'closed' }, 'open counts'],
        ['edit', { id: 'i5', status: 'closed' }, 'counts'],
        ['edit', { id: 'i5', status: 'review' }, 'counts comments'],
        ['remove', { id: 'i7' }, 'counts'],
        ['remove', { id: 'i2' }, 'counts page comments'],
        ['fill', { from: 10, count: 120 }, 'one open counts page comments'],
      ] as const) {
        runs.length = 0;
        await store.update(operation, { ws: 'w', ...args });
        await rows.drained(store);
        await rows.agrees(detail, 'detail', { id: 'i0' });
        const repeated = operation === 'fill' ? [...new Set(runs)].sort() : runs;
        const wanted = expected.split(' ').filter(Boolean);
        expect(repeated, JSON.stringify(args)).to.have.members(wanted);
        expectCurrent();
      }
    }));

  it('loses a row whose share a pending update removes', () =>
    RowScene.playIn({ service: sharingService(defineService) }, async (rows) => {
      const share = { user: 'ann', doc: 2 };
      const doc = { id: 2, owner: 'bob', title: 'Lent', due: FIRST_DAY, price: '' };
      const writes = [
        ['put', 'docs', doc],
        ['put', 'shares', share],
      ];
      await rows.update('write', { ws: undefined, writes });
      const { store, watch } = await rows.open();
      const shown = watch('read', { ws: undefined, user: 'ann', sql: 'SELECT title FROM docs' });
      expect((await rows.answered(shown)).value).to.have.length(1);
      await store.update('write', { writes: [['remove', 'shares', share]] });
      expect(shown.at(-1)?.value).to.deep.equal([]);
    }));

  it('equals a new run, while predictions, withdrawals and other users move rows between scopes', () =>
    RowScene.playIn({ service: sharingService(defineService) }, async (rows) => {
      const [user = ''] = USERS;
      const { world } = rows.scene;
      const random = world.random.child('writes');
      const { store, tab, watch } = await rows.open({ user });
      await rows.answered(watch('all', { ws: undefined, user }));
      const expectCurrent = watchAll(
        store,
        'read',
        [
          'SELECT id FROM docs',
          'SELECT title FROM docs WHERE id = 2',
          'SELECT id, title FROM docs WHERE id > 1 ORDER BY id LIMIT 1',
          'SELECT count(*) AS n FROM comments',
          'SELECT text FROM comments WHERE doc = 1',
          'SELECT title, text FROM comments JOIN docs ON docs.id = doc WHERE comments.id = 1',
        ].map((sql) => ({ user, sql })),
      );
      for (let round = 0; round < 60; round++) {
        if (round % 10 === 0) tab.goOffline();
        if (round % 10 === 5) tab.goOnline();
        const id = await store.update('write', { writes: drawWrites(random) });
        expectCurrent();
        if (random.chance(1, 3)) await store.withdraw(id);
        else await rows.update('write', { ws: undefined, writes: drawWrites(random) });
        await world.pause(random.below(300));
        expectCurrent();
      }
    }));
});
