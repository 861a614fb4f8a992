/** A store whose protocol the front ends reject. */

import { expect } from 'chai';
import type { Message } from '../../src/wire/messages.js';
import { NEWEST_PROTOCOL, OLDEST_PROTOCOL } from '../../src/wire/versions.js';
import { Scene, type Tab } from './scene.js';

const TEA = { item: 'tea' };

const speaking =
  (version: number) =>
  (message: Message): Message =>
    message.kind === 'hello' && message.role === 'client'
      ? { ...message, protocol: [version, version] }
      : message;

/** Returns a tab with one pending update, once a front end has rejected the tab. */
async function rejectedTab(scene: Scene, version: number): Promise<Tab> {
  const tab = scene.newTab();
  tab.change = speaking(version);
  const { store } = await scene.open({}, tab);
  await store.update('sell', TEA);
  await scene.becomes('the rejection', () =>
    /protocol/.test(store.status.get().offlineReason ?? ''),
  );
  return tab;
}

describe('a page whose protocol is too old', () => {
  it('is outdated, also without a network, and a new page sends its edits once', () =>
    Scene.play(async (scene) => {
      const old = await rejectedTab(scene, OLDEST_PROTOCOL - 1);
      expect(old.store.status.get().offlineReason).to.include('upgrade hearsay at the client');
      old.goOffline();
      await scene.world.pause(30_000);
      const { connection, isOutdated, pending, failed } = old.store.status.get();
      expect([connection, isOutdated, pending.length, failed]).to.deep.equal([
        'offline',
        true,
        1,
        [],
      ]);
      await old.store.close();
      const tab = await scene.open();
      await scene.drained(tab);
      expect(tab.store.status.get()).not.to.have.property('isOutdated');
      expect((await (await scene.client()).query('item', TEA)).value).to.include({ sold: 1 });
    }));

  it('is no longer outdated once a front end accepts it', () =>
    Scene.play(async (scene) => {
      const tab = await rejectedTab(scene, OLDEST_PROTOCOL - 1);
      tab.change = (message) => message;
      await scene.drained(tab);
      expect(tab.store.status.get()).not.to.have.property('isOutdated');
    }));
});

describe('a page whose protocol is too new', () => {
  it('is only offline, because a reload would not help', () =>
    Scene.play(async (scene) => {
      const { store } = await rejectedTab(scene, NEWEST_PROTOCOL + 1);
      expect(store.status.get()).to.include({ connection: 'offline' });
      expect(store.status.get()).not.to.have.property('isOutdated');
    }));
});
