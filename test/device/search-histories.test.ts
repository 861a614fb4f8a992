/** A device searches as the cluster does, also among its pending edits (rule A52). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import type { SqlRow } from '../../src/platform/ports/database.js';
import { modelSearch, notesOf, typedWords, writes } from '../engine/search/notes.js';
import { RowScene } from './scene.js';

const search = ['title', 'body'];

describe('the searches of a device', function () {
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
});
