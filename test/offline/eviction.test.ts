/** A store asks its platform to keep the only copy of an update. */

import { expect } from 'chai';
import { MemoryDevice } from '../../lab/sim/hosts/memory-log.js';
import { Scene } from './scene.js';

class EvictingDevice extends MemoryDevice {
  requests = 0;

  override open() {
    return Object.assign(super.open(), { keep: () => void this.requests++ });
  }
}

describe('a storage that may be evicted', () => {
  it('is asked once to stay, when an update waits for the network', () =>
    Scene.play(async (scene) => {
      const device = new EvictingDevice();
      const tab = await scene.open({ device });
      await tab.store.update('sell', { item: 'tea' });
      await scene.drained(tab);
      tab.goOffline();
      await scene.becomes('offline', () => tab.store.status.get().connection === 'offline');
      expect(device.requests).to.equal(0);
      await tab.store.update('sell', { item: 'tea' });
      await tab.store.update('sell', { item: 'jam' });
      await scene.world.pause(10_000);
      expect(device.requests).to.equal(1);
    }));
});
