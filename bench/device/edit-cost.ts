/** Measures the servers' CPU time for an edit while 20 users follow a workspace, with rows or with watched queries. */

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../lab/processes/until.js';
import type { Client } from '../../src/client/api.js';
import { onDevice } from '../../src/device-node.js';
import { openStore, type Store } from '../../src/offline-node.js';
import { cpuMsOf, type Side } from './tab-turn.js';
import { service } from './tracker-service.js';

const DEVICES = 20;
const EDITS = 20;
/** Watches pace their runs, so edits in quicker succession would share one run. */
const PAUSE_MS = 200;
const PATIENCE_MS = 600_000;

export async function editCostMs(
  { urls, processes }: Side,
  writer: Client,
  folder: string,
  holdsRows: boolean,
): Promise<number> {
  const stores: Store[] = [];
  const details: (() => unknown)[] = [];
  const votesOf = (detail: () => unknown): unknown => (detail() as { votes?: number })?.votes;
  for (let n = 0; n < DEVICES; n++) {
    const options = {
      storage: join(folder, String(holdsRows)),
      user: `user${n}`,
      timeoutMs: 60_000,
    };
    const store: Store = await openStore(urls, {
      ...options,
      ...(holdsRows && { device: onDevice(service) }),
    });
    const detail = store.query('detail', { ws: 'w', id: 'i0' });
    const list = store.query('list', { ws: 'w', status: 'open', assignee: `user${n}` });
    for (const query of [list, store.query('counts', { ws: 'w' }), detail])
      query.subscribe(() => {});
    stores.push(store);
    details.push(() => detail.get().value);
    await until('the first answer', async () => detail.get().value !== undefined, 10, PATIENCE_MS);
  }
  let votes = Number(votesOf(details[0] as () => unknown));
  const edit = async (): Promise<void> => {
    await writer.update('vote', { ws: 'w', id: 'i0' });
    votes++;
    await until(
      'the edit',
      async () => details.every((each) => votesOf(each) === votes),
      10,
      PATIENCE_MS,
    );
    await sleep(PAUSE_MS);
  };
  for (let warmUps = 0; warmUps < EDITS / 2; warmUps++) await edit();
  const before = cpuMsOf(processes);
  for (let edits = 0; edits < EDITS; edits++) await edit();
  const costMs = (cpuMsOf(processes) - before) / EDITS;
  await Promise.all(stores.map((store) => store.close()));
  return costMs;
}
