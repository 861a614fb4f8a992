/** The workloads of an offline store in a folder: without a network, and with a server and local queries. */

import { createHash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { keyAt } from '../../src/offline/storage/folder-keys.js';
import type { Ledger } from './history.js';
import { type Image, readImage } from './image.js';
import { ownService } from './services.js';
import { type Sale, type Stage, Stopped, SUBJECT } from './stage.js';
import { expectSales, type Phase, type Subject } from './subject.js';

/** The log is summarized once it has grown by 256 KiB. */
const LARGE_BYTES = 40_000;

const RELEASED_SALE = 'released';

/** Writes a store with one pending update as release 0.4.0 does, without checksums. */
async function releasedFolder(root: string): Promise<Image> {
  const folder = join(
    root,
    SUBJECT,
    `user-${createHash('sha256').update('ann').digest('hex').slice(0, 32)}`,
  );
  mkdirSync(folder, { recursive: true });
  const args = { id: RELEASED_SALE, padding: '' };
  const entries = [
    { kind: 'open', session: 'AAAAAAAAAAAAAAAAAAAAA' },
    { kind: 'queue', operation: 'sell', args, timeMs: Date.now(), dependsOn: null, reads: 4 },
  ];
  const level = new ClassicLevel<Buffer>(folder, {
    keyEncoding: 'buffer',
    compression: false,
  });
  for (const [at, entry] of entries.entries())
    await level.put(keyAt(at + 1), JSON.stringify([1, entry, 0]));
  await level.close();
  return readImage(root);
}

async function readTill(stage: Stage) {
  const reading = await stage.askTill({ kind: 'read' });
  if (reading.problems.length === 0) return reading;
  // A store must report a failed write of its log or its rows. That ends a workload, as the exit of a replica does.
  const isFailedWrite = reading.problems.every(
    (text) => text.startsWith('"cannot write ') || text.includes('cannot keep its rows'),
  );
  throw new (isFailedWrite ? Stopped : Error)(`the store reports ${reading.problems.join(', ')}`);
}

const close = (stage: Stage) => stage.askTill({ kind: 'close' });

export function offlineStore(isReleased: boolean): Subject {
  async function verify(stage: Stage, { sent, acknowledged }: Ledger): Promise<void> {
    const earlier = isReleased ? [RELEASED_SALE] : [];
    const ledger = {
      sent: new Set([...sent, ...earlier]),
      acknowledged: new Set([...acknowledged, ...earlier]),
    };
    await stage.openTill(null);
    await stage.sellAtTill(1);
    await close(stage);
    await stage.openTill(null);
    await expectSales(stage, ledger, async () =>
      (await readTill(stage)).pending.map((id) => ({ id, times: 1 })),
    );
    await close(stage);
  }
  const phase = (name: string, work: (stage: Stage) => Promise<unknown>): Phase => ({
    name,
    verify,
    async work(stage) {
      await stage.openTill(null);
      await stage.sellAtTill(5);
      for (const bytes of [100, 700]) await stage.sellAtOnce(8, bytes);
      await work(stage);
    },
  });
  return {
    name: isReleased ? 'store-released' : 'store-offline',
    weight: 33,
    keepsTill: true,
    ...(isReleased && { initial: releasedFolder }),
    phases: [
      phase(isReleased ? 'migration' : 'creation', close),
      phase('summary and compaction', (stage) => stage.sellAtTill(9, LARGE_BYTES)),
      phase('restart after a kill', close),
      phase('logout', async (stage) => {
        await stage.askTill({ kind: 'erase' });
        await close(stage);
      }),
    ],
  };
}

export function onlineStore(): Subject {
  async function start(stage: Stage): Promise<void> {
    stage.serve('first', ownService(1), [
      '--init',
      '--cluster-id',
      'crashpoints00001',
      '--listen',
      stage.address('first'),
    ]);
    await stage.says('first', 'first-fe: is ready');
    await stage.openTill('first');
  }
  async function drain(stage: Stage): Promise<void> {
    await stage.until(
      'the till to send its updates',
      async () => (await readTill(stage)).pending.length === 0,
    );
  }
  async function verify(stage: Stage, ledger: Ledger): Promise<void> {
    await start(stage);
    await stage.sellAtTill(1);
    await drain(stage);
    await expectSales(stage, ledger, () => stage.sales('first', 'fresh'));
    await expectSales(
      stage,
      ledger,
      async () => ((await readTill(stage)).sales as Sale[] | undefined) ?? null,
      true,
    );
  }
  const phase = (name: string, count: number, bytes: number): Phase => ({
    name,
    verify,
    async work(stage) {
      await start(stage);
      await stage.until('the rows', async () => (await readTill(stage)).sales !== undefined);
      await stage.sellAtTill(count, bytes);
      await drain(stage);
    },
  });
  return {
    name: 'store-online',
    weight: 1,
    phases: [phase('first rows', 5, 10), phase('summary and an image of the rows', 9, LARGE_BYTES)],
  };
}
