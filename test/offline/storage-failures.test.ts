/** If `update` rejects, the update has no effect, or the error says that it may have one. */

import { expect } from 'chai';
import type { StorageStep } from '../../lab/sim/hosts/memory-log.js';
import { HearsayError } from '../../src/base/errors.js';
import { errorOf, Scene, type Tab } from './scene.js';

const TEA = { item: 'tea' };
const MAY_BE_STORED = /^indefinite: the update may be stored and take effect, .*: /;

const lostConnection = (): HearsayError => new HearsayError('UNAVAILABLE', 'the storage is lost');
const queues = ({ texts }: StorageStep): boolean => texts.some((text) => text.includes('"queue"'));

const sell = ({ store }: Tab): Promise<string> =>
  store.update('sell', TEA).then(
    () => 'stored',
    ({ definite, message }: HearsayError) => `${definite ? 'definite' : 'indefinite'}: ${message}`,
  );

describe('a store whose storage fails', function () {
  this.timeout(60_000);

  it('resolves an update that a failed write has stored', () =>
    Scene.play(async (scene) => {
      const other = await scene.open({ isOffline: true });
      const after = async (step: StorageStep): Promise<void> => {
        if (!queues(step)) return;
        await other.store.update('ticket');
        throw lostConnection();
      };
      const tab = await scene.open({ hooks: { after } });
      const id = await tab.store.update('sell', TEA);
      expect(id).to.match(/:1$/);
      await scene.drained(tab);
      expect(await scene.item()).to.include({ sold: 1, tickets: 1 });
    }));

  it('rejects an update that a failed write has not stored, although another tab has stored its equal', () =>
    Scene.play(async (scene) => {
      const other = await scene.open({ isOffline: true });
      const before = async (step: StorageStep): Promise<void> => {
        if (!queues(step)) return;
        await other.store.update('sell', TEA);
        throw lostConnection();
      };
      const tab = await scene.open({ hooks: { before }, isOffline: true });
      expect(await sell(tab)).to.equal('definite: nothing was stored, because the storage is lost');
      expect(other.store.status.get().pending).to.have.length(1);
    }));

  it('says that an update may be stored, and stores no repeat until it can read', () =>
    Scene.play(async (scene) => {
      let isBroken = false;
      const after = (): void => {
        if (isBroken) throw lostConnection();
      };
      const tab = await scene.open({ hooks: { after }, isOffline: true });
      isBroken = true;
      expect(await sell(tab)).to.match(MAY_BE_STORED);
      expect(await sell(tab)).to.match(/^definite: nothing was stored/);
      isBroken = false;
      expect(await sell(tab)).to.equal('stored');
      expect(tab.store.status.get().pending).to.have.length(2);
    }));

  it('says that an update may be stored if a summary has replaced the failed write', () =>
    Scene.play(async (scene) => {
      const other = await scene.open({ isOffline: true });
      const after = async (step: StorageStep): Promise<void> => {
        if (!queues(step)) return;
        await other.store.erase();
        throw lostConnection();
      };
      const tab = await scene.open({ hooks: { after }, isOffline: true });
      expect(await sell(tab)).to.match(MAY_BE_STORED);
    }));

  it('adds at most one update behind an entry of a newer release', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open({ hooks: { notify: () => {} }, isOffline: true });
      await scene.device.open().exchange(0, ['[99,{}]']);
      expect(await sell(tab)).to.match(MAY_BE_STORED);
      const { length } = scene.device.entries;
      expect(await sell(tab)).to.match(/^definite: nothing was stored, .* has format 99/);
      expect(scene.device.entries).to.have.length(length);
    }));

  it('stores an update that fits, although an answer in the same write does not', () =>
    Scene.play(async (scene) => {
      const hasAnswer = ({ texts }: StorageStep) => texts.some((text) => text.includes('"answer"'));
      let release = (): void => {};
      let isHeld = false;
      let sharedWrites = 0;
      const before = async (step: StorageStep): Promise<void> => {
        if (isHeld) await new Promise<void>((resolve) => (release = resolve));
        if (hasAnswer(step) && queues(step)) sharedWrites++;
        if (hasAnswer(step)) throw new HearsayError('TOO_LARGE', 'the storage is full');
      };
      const tab = await scene.open({ hooks: { before } });
      await tab.store.outcome(await tab.store.update('sell', TEA));
      isHeld = true;
      void tab.store.dismiss('none:1');
      const shown = tab.watch();
      await scene.world.pause(500);
      const sale = errorOf(tab.store.update('sell', TEA));
      isHeld = false;
      release();
      expect([await sale, sharedWrites]).to.deep.equal(['no error', 1]);
      await scene.drained(tab);
      expect(shown.at(-1)?.value?.sold).to.equal(2);
    }));
});
