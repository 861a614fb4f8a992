/** Fills a `kv` cluster, deletes nine tenths of its data, and watches the data directories shrink under a light load. */

import assert from 'node:assert';
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessCluster } from './cluster.js';

/** A session sends one update at a time. */
const SESSIONS = 32;
const KEPT_EVERY = 10;
const PROBE_APART_MS = 10;
const LOOK_APART_MS = 200;

export interface Deletion {
  readonly bytes: number;
  readonly valueBytes: number;
  /** How long to wait for the directories after the last delete. */
  readonly patienceMs: number;
}

export interface DeletionOutcome {
  /** The values that remain. */
  readonly liveBytes: number;
  /** The largest data directory before the deletes, and at the end. */
  readonly fullBytes: number;
  readonly finalBytes: number;
  /** From the last delete until every directory was smaller than twice the live data, or the patience ended. */
  readonly shrinkingMs: number;
  /** The longest wait of an update from the first delete on. */
  readonly longestMs: number;
}

/** Replicas delete files meanwhile. */
function bytesIn(folder: string): number {
  let bytes = 0;
  for (const name of readdirSync(folder)) {
    const found = statSync(join(folder, name), { throwIfNoEntry: false });
    bytes += found?.isDirectory() ? bytesIn(join(folder, name)) : (found?.size ?? 0);
  }
  return bytes;
}

export async function deleteNineTenths(
  cluster: ProcessCluster,
  { bytes, valueBytes, patienceMs }: Deletion,
): Promise<DeletionOutcome> {
  const connect = () => cluster.client([], { timeoutMs: 60_000 });
  const [prober, clients] = [
    await connect(),
    await Promise.all(Array.from({ length: SESSIONS }, connect)),
  ];
  const keys = Array.from({ length: Math.ceil(bytes / valueBytes) }, (_, row) =>
    `${row}`.padStart(9, '0'),
  );
  const kept = keys.filter((_, row) => row % KEPT_EVERY === 0);
  const deleted = keys.filter((_, row) => row % KEPT_EVERY !== 0);
  // LevelDB would compress a regular value.
  const filling = randomBytes(valueBytes).toString('base64');
  const valueFor = (key: string): string => `${key}${filling}`.slice(0, valueBytes);
  const forEach = async (
    some: readonly string[],
    send: (client: typeof prober, key: string) => Promise<unknown>,
  ): Promise<void> => {
    const queue = some.values();
    await Promise.all(
      clients.map(async (client) => {
        for (const key of queue) await send(client, key);
      }),
    );
  };
  const largest = (): number =>
    Math.max(...cluster.names('replica').map((name) => bytesIn(join(cluster.dataDir, name))));
  let longestMs = 0;
  const timed = async (update: Promise<unknown>): Promise<void> => {
    const beganMs = performance.now();
    await update;
    longestMs = Math.max(longestMs, performance.now() - beganMs);
  };

  await forEach(keys, (client, key) => client.update('set', { key, value: valueFor(key) }));
  const [fullBytes, liveBytes] = [largest(), kept.length * valueBytes];
  await forEach(deleted, (client, key) => timed(client.update('delete', { key })));
  const deletedAtMs = performance.now();
  let finalBytes = largest();
  while (finalBytes >= 2 * liveBytes && performance.now() - deletedAtMs < patienceMs) {
    for (const untilMs = performance.now() + LOOK_APART_MS; performance.now() < untilMs;) {
      await timed(prober.update('add', { key: 'probes', amount: 1 }));
      await sleep(PROBE_APART_MS);
    }
    finalBytes = largest();
  }
  const shrinkingMs = performance.now() - deletedAtMs;
  await forEach(kept, async (client, key) => {
    assert((await client.query('get', { key })).value === valueFor(key), `${key} keeps its value`);
  });
  return { liveBytes, fullBytes, finalBytes, shrinkingMs, longestMs };
}
