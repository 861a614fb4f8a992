/** A device searches as the cluster does, also among its pending edits (rule A52). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import type { SqlRow } from '../../src/platform/ports/database.js';
import { modelSearch, notesOf, typedWords, writes } from '../engine/search/notes.js';
import { RowScene } from './scene.js';

const search = ['title', 'body'];

describe('a search on a device', function () {
  this.timeout(60_000);

  it('equals a plain model and the cluster, through offline edits, a conversion and a reload', async () => {
    const some = fc.array(writes, { minLength: 8, maxLength: 12 });
    const rounds = await fc.sample(
      fc.tuple(some, some, fc.array(typedWords, { minLength: 4, maxLength: 4 })),
      { numRuns: 4, seed: 1 },
    );
    let found = 0;
    await RowScene.playIn({ service: notesOf({ version: 2, search }) }, async (rows) => {
      for (const [round, [theirs, own, typed]] of rounds.entries()) {
        const service = notesOf({ version: round < 2 ? 2 : 3, search });
        if (round === 2) await rows.release(service);
        const { tab, store, watch } = await rows.open({ service });
        const all = watch('all');
        const searches = typed.map((words) => ({
          words,
          local: watch('find', { words }),
          remote: watch('findAtCluster', { words }),
        }));
        const expectModel = (): void => {
          for (const { words, local } of searches) {
            const expected = modelSearch(all.at(-1)?.value as SqlRow[], search, words);
            expect(local.at(-1)?.value, words).to.eql(expected);
            found += expected.length;
          }
        };
        await rows.agrees(all, 'all');
        tab.goOffline();
        for (const write of own) {
          await store.update('write', write);
          expectModel();
        }
        for (const write of theirs) await rows.update('write', write);
        tab.goOnline();
        await rows.drained(store);
        await rows.agrees(all, 'all');
        for (const { words, local, remote } of searches) {
          await rows.agrees(local, 'find', { words });
          await rows.agrees(remote, 'find', { words });
        }
        expectModel();
        await store.close();
      }
    });
    expect(found).to.be.above(50);
  });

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
