import { onDeviceWithWasm } from 'hearsay/device';
import { openStore, withFiles } from 'hearsay/offline';
import { createHooks } from 'hearsay/react';
import sqliteUrl from 'hearsay/sqlite.wasm?url';
import { service } from '../service.ts';

async function token(): Promise<string | null> {
  const response = await fetch('/auth/token', { method: 'POST' });
  if (response.status === 401) return null;
  if (!response.ok) throw new Error(`the login server has answered ${response.status}`);
  return response.text();
}

export const { StoreProvider, useQuery, useUpdate, useFile, useStatus, useStore } = createHooks(
  (user) =>
    openStore<typeof service>('/db', {
      storage: 'task-app',
      user,
      token,
      // A forced update that waits for a majority holds back no other update.
      order: 'dependencies',
      // The device holds the rows, so queries answer and updates show at once, also without a network.
      device: onDeviceWithWasm(service, sqliteUrl),
      files: withFiles(),
    }),
);
