/** Backs up a simulated cluster, so that it or another world can be restored from the backup. */

import { wholeOf, MemorySpool } from '../../../src/base/byte-source.js';
import { restoredFrom } from '../../../src/tools/archive/refill.js';
import { decodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { takeBackup } from '../../../src/tools/cli/backups.js';
import type { World, WorldInit } from '../world.js';

export type Backup = Required<Pick<WorldInit, 'initialState' | 'restored'>>;

/** The caller lets virtual time pass. */
export async function backUp(
  world: World,
  { refill = false, at = [] }: { readonly refill?: boolean; readonly at?: readonly string[] } = {},
): Promise<Backup> {
  const { client } = world.newClient(at);
  await client.ready();
  const transfer = { newSpool: () => new MemorySpool(), progressOf: () => () => {}, warn() {} };
  const { header, snapshot } = await takeBackup(client, world.scheduler, transfer);
  await client.close();
  const { state, database } = decodeSnapshot(snapshot);
  return { initialState: wholeOf(database), restored: restoredFrom(header, state, refill) };
}
