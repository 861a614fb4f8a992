/** A rollback fails no pending update for an argument that the page never passed (rule N8). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { RowScene } from './scene.js';

const [text, int] = [z.string(), z.int()];

/** Version 2 adds two arguments, a field of each line, and a default that version 1 rejects. Version 3 undoes that. */
function tillOf(version: 1 | 2 | 3): Service {
  const isNew = version === 2;
  const line = z.strictObject({ cents: int, ...(isNew && { count: int.default(1) }) });
  const means = isNew ? z.enum(['cash', 'card']).default('card') : z.enum(['cash']).default('cash');
  const added = isNew ? { tip: int.default(0), note: text.default('') } : {};
  const nested = { lines: z.array(line), means };
  const sell = { ordering: 'causal', args: z.object({ ws: text, ...added }) } as const;
  return defineService({
    ...{ name: 'till', version },
    migrations: { ...(version > 1 && { 2: '' }), ...(version > 2 && { 3: '' }) },
    tables: { sales: { key: { ws: text, id: text } } },
    scopes: { ofWs: { by: ['ws'], tables: ['sales'], queries: ['count'], allow: () => true } },
    queries: {
      count: {
        args: z.object({ ws: text }),
        run: (db, { ws }) => db.all('SELECT id FROM sales WHERE ws = ?', [ws]).length,
      },
    },
    updates: {
      sell: { ...sell, apply: (db, { ws }, { id }) => db.put('sales', { ws, id }) },
      sellLines: {
        ordering: 'causal',
        args: z.object({ ws: text, ...nested }),
        apply: (db, { ws }, { id }) => db.put('sales', { ws, id }),
      },
    },
  });
}

const [FIRST, SECOND, THIRD] = [tillOf(1), tillOf(2), tillOf(3)];

/** Releases version 2, and queues two sales with only defaults, and one with a tip. */
async function sellOffline(rows: RowScene) {
  await rows.release(SECOND);
  const page = await rows.open({ service: SECOND, order: 'dependencies' });
  await rows.answered(page.watch('count'));
  page.tab.goOffline();
  for (const given of [{}, { tip: 5 }, {}]) await page.store.update('sell', { ws: 'w', ...given });
  return page;
}

describe('the defaults of a pending update', function () {
  this.timeout(60_000);

  it('leave the update if cluster and page are rolled back, while a passed argument fails', () =>
    RowScene.playIn({ service: FIRST }, async (rows) => {
      const before = await sellOffline(rows);
      await before.store.update('sellLines', { ws: 'w', lines: [{ cents: 1 }, { cents: 2 }] });
      before.tab.crash();
      await rows.release(FIRST);
      const { store, watch, tab } = await rows.open({ service: FIRST, isOffline: true });
      expect((await rows.answered(watch('count'))).value).to.equal(3);
      expect(store.status.get().pending[0]).to.have.all.keys('id', 'operation', 'args', 'timeMs');
      tab.goOnline();
      await rows.drained(store);
      expect(store.status.get().failed.map(({ args }) => args['tip'])).to.deep.equal([5]);
      expect(await rows.query('count')).to.equal(3);
    }));

  it('leave the update if a later version drops them', () =>
    RowScene.playIn({ service: FIRST }, async (rows) => {
      const { store, tab } = await sellOffline(rows);
      await rows.release(THIRD);
      tab.goOnline();
      await rows.drained(store);
      expect(await rows.query('count')).to.equal(2);
    }));

  it('stay if a later version renames them, so that a generated key stays as the page has shown it', () => {
    const namedAs = (name: string, renamedArgs = {}): Service =>
      defineService({
        ...{ name: 'till' },
        tables: { sales: { key: { ws: text, id: text } } },
        scopes: { ofWs: { by: ['ws'], tables: ['sales'], queries: ['count'], allow: () => true } },
        queries: {
          count: {
            args: z.object({ ws: text }),
            run: (db) => db.all('SELECT id FROM sales WHERE ws = ?', ['w']),
          },
        },
        updates: {
          sell: {
            ...{ ordering: 'causal', renamedArgs },
            args: z.object({ ws: text, [name]: text.default(() => crypto.randomUUID()) }),
            apply: (db, args) => db.put('sales', { ws: 'w', id: String(args[name]) }),
          },
        },
      });
    const service = namedAs('sale');
    return RowScene.playIn({ service }, async (rows) => {
      const { store, watch, tab } = await rows.open({ service });
      await rows.answered(watch('count'));
      tab.goOffline();
      await store.update('sell', { ws: 'w' });
      const id = store.status.get().pending[0]?.args['sale'];
      await rows.release(namedAs('id', { sale: 'id' }));
      tab.goOnline();
      await rows.drained(store);
      expect(await rows.query('count')).to.deep.equal([{ id }]);
    });
  });

  it('stay while the page is ahead of its cluster, and leave with the rollback of that page', () =>
    RowScene.playIn({ service: FIRST }, async (rows) => {
      const before = await sellOffline(rows);
      await rows.release(FIRST);
      before.tab.goOnline();
      await rows.scene.becomes('a wait', () => before.store.status.get().waiting.length === 3);
      before.tab.crash();
      const { store } = await rows.open({ service: FIRST, order: 'dependencies' });
      await rows.drained(store);
      expect(await rows.query('count')).to.equal(2);
    }));
});
