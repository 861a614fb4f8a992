/** A store's status says whether its open queries are current. */

import { expect } from 'chai';
import { BOOKMARKS } from './bookmarks.js';
import { RowScene } from './scene.js';

describe('the status of a store', function () {
  this.timeout(30_000);

  for (const [kind, query] of Object.entries({ local: 'marks', remote: 'notes' }))
    it(`is loading until a ${kind} query is current, also after a reconnection`, () =>
      RowScene.playIn({ service: BOOKMARKS }, async (rows) => {
        const { store, tab } = await rows.open();
        let isLoading: boolean | undefined;
        store.status.subscribe((status) => (isLoading = status.isLoading));
        const connected = () =>
          rows.scene.becomes('a connection', () => store.status.get().connection === 'connected');
        await connected();
        expect(isLoading).to.equal(false);
        const shown = store.query(query, { ws: 'w' });
        tab.loses = ['answered'];
        const end = shown.subscribe(() => {});
        for (const _ of ['first', 'second']) {
          await rows.scene.world.pause(500);
          expect(isLoading).to.equal(true);
          tab.loses = [];
          await rows.scene.becomes('the end of loading', () => isLoading === false);
          expect(shown.get().guarantee).to.be.oneOf(['fresh', 'causal']);
          tab.goOffline();
          await rows.scene.becomes('no link', () => store.status.get().connection === 'offline');
          expect(isLoading).to.equal(false);
          tab.loses = ['answered'];
          tab.goOnline();
          await connected();
        }
        end();
        await rows.scene.world.pause(1);
        expect(isLoading).to.equal(false);
      }));
});
