/** A device's search stays within its scope (rule A52). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { RowScene } from './scene.js';

describe('a search on a device', function () {
  this.timeout(60_000);

  const [ws, text] = [z.string(), z.string()];
  const card = z.object({ ws, id: z.int(), title: text, secret: text, shown: z.boolean() });
  const cards = defineService({
    name: 'cards',
    tables: {
      cards: {
        ordering: 'forced',
        key: { ws, id: z.int() },
        columns: { title: text, secret: text, shown: z.boolean() },
        search: ['secret', 'title'],
      },
    },
    scopes: {
      own: {
        by: ['ws'],
        tables: ['SELECT ws, id, title, shown FROM cards WHERE ws = :ws AND shown'],
        queries: ['find'],
        allow: () => true,
      },
    },
    queries: {
      find: {
        args: z.object({ ws, words: text }),
        run: (db, { words }) =>
          db.all('SELECT id, search_rank FROM search(cards, ?) ORDER BY search_rank', [words]),
      },
    },
    updates: {
      put: {
        ordering: 'forced',
        predict: true,
        args: card,
        apply: (db, row) => db.put('cards', row),
      },
      count: {
        ordering: 'forced',
        args: card,
        apply(db, row) {
          db.put('cards', row);
          return db.search('cards', row.title, { where: { ws: row.ws } }).length;
        },
      },
    },
  });

  it('sees only the rows and columns of its scope, while a forced update sees all', () =>
    RowScene.playIn({ service: cards }, async (rows) => {
      const put = (id: number, title: string, secret: string, shown = true) => ({
        ws: 'w',
        id,
        title,
        secret,
        shown,
      });
      for (const row of [put(1, 'Cafeteria', ''), put(2, '', 'cafe'), put(3, 'Café', '', false)])
        await rows.update('put', row);
      const { tab, store, watch } = await rows.open();
      const words = { words: 'cafe' };
      const shown = watch('find', words);
      await rows.agrees(shown, 'find', words);
      expect(shown.at(-1)?.value).to.eql([{ id: 1, search_rank: 3 }]);
      tab.goOffline();
      for (const row of [put(4, 'CAFE', ''), put(1, 'Cafeteria', '', false)])
        await store.update('put', row);
      expect(shown.at(-1)?.value).to.eql([{ id: 4, search_rank: 2 }]);
      tab.goOnline();
      await rows.drained(store);
      await rows.agrees(shown, 'find', words);
      const client = await rows.scene.client();
      expect((await client.update('count', put(5, 'cafe', ''))).result).to.equal(5);
    }));
});
