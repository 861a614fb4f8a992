/** A user's store with rows and files, behind a link that can be cut. */

import { join } from 'node:path';
import { until } from '../../lab/processes/until.js';
import { onDevice } from '../../src/device-node.js';
import { addFile, openStore, withFiles } from '../../src/offline-node.js';
import { service } from './photos-service.js';
import { closedLater, newFolder, relayTo } from './support.js';

export async function deviceAt(frontend: string, user: string) {
  const [relay, storage] = [await relayTo(frontend), join(newFolder(), user)];
  const reconnect = { firstPauseMs: 50, longestPauseMs: 200 };
  const open = async () =>
    closedLater(
      await openStore(relay.url, {
        storage,
        user,
        reconnect,
        files: withFiles(),
        device: onDevice(service),
      }),
    );
  const device = {
    ...{ user, relay, storage, store: await open() },
    files: () => device.store.status.get().files ?? { unsent: [], unattached: [] },
    async reopen(): Promise<void> {
      await device.store.close();
      device.store = await open();
    },
    async attach(team: string, id: string, blob: Blob) {
      const image = await addFile(device.store, blob, 'ofTeam', { team });
      await device.store.update('attach', { team, id, image });
      return image;
    },
    /** Connects, retries the failed updates, and waits until nothing is pending or unsent. */
    drain(): Promise<void> {
      relay.set(true);
      return until(`the queue of ${user}`, async () => {
        for (const { id } of device.store.status.get().failed)
          if ((await device.store.retry(id)) === null) await device.store.dismiss(id);
        const { connection, pending } = device.store.status.get();
        return connection === 'connected' && pending.length + device.files().unsent.length === 0;
      });
    },
  };
  return device;
}
