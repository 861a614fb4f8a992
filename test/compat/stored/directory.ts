/** Opens the directory of a replica that does not run. */

import { join } from 'node:path';
import type { ReplicaStorage, OpenStorage } from '../../../src/platform/ports/replica-storage.js';
import { noteStart } from '../../../src/server/replica/lifecycle/identity.js';
import { storedHistory } from '../../../src/server/replica/rejoin/inherited-records.js';
import { readNote } from '../../../src/server/replica/rejoin/rejoin-note.js';
import { ReplicaDirectory } from '../../../src/server/storage/replica-directory.js';
import type { Boot } from '../../../src/wire/messages/membership.js';

export interface Directory {
  readonly data: string;
  readonly service: string;
  readonly name: string;
}

export async function inDirectory<Result>(
  { data, service, name }: Directory,
  use: (openStorage: OpenStorage, place: ReplicaStorage) => Promise<Result>,
): Promise<Result> {
  const place = new ReplicaDirectory({ path: join(data, name), service, name });
  try {
    const openStorage = await place.open();
    if (openStorage === null) throw new Error(`${place.where} has no identity`);
    return await use(openStorage, place);
  } finally {
    await place.release();
  }
}

/** Reads what a branch's rejoin uses. The journal often has the same facts, so the answers alone would not show a loss. */
export const heritageIn = (directory: Directory): Promise<object> =>
  inDirectory(directory, async ({ journal, history }) => {
    const records: string[] = [];
    for await (const { entries } of storedHistory(history))
      records.push(...entries.map(({ record }) => `${record.origin}:${record.seq}`));
    return { rejoinNote: await readNote(journal), history: records };
  });

/** Reads a member's starts as its next start would. That changes the directory, so call this last. */
export const startsIn = (directory: Directory): Promise<readonly Boot[]> =>
  inDirectory(directory, async ({ journal }) =>
    (await noteStart(journal, { number: Number.MAX_SAFE_INTEGER, nonce: 'reader' })).slice(0, -1),
  );
