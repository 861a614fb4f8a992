/** Backs up a simulated cluster, so that another world can be restored from it. */

import { wholeOf, MemorySpool } from '../../../src/base/byte-source.js';
import { pastOf } from '../../../src/server/replica/disk/restored-past.js';
import { decodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { takeBackup } from '../../../src/tools/cli/backups.js';
import type { World, WorldInit } from '../world.js';

export type Backup = Required<Pick<WorldInit, 'initialState' | 'restored'>>;

/** The caller lets virtual time pass. */
export async function backUp(world: World): Promise<Backup> {
  const { client } = world.newClient();
  await client.ready();
  const transfer = { newSpool: () => new MemorySpool(), progressOf: () => () => {}, warn() {} };
  const { header, snapshot } = await takeBackup(client, world.scheduler, transfer);
  await client.close();
  const { state, database } = decodeSnapshot(snapshot);
  const { clusterId, takenAt } = header;
  return { initialState: wholeOf(database), restored: { clusterId, takenAt, past: pastOf(state) } };
}
