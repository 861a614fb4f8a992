/** The steps that convert one replica. A repeat after a crash continues with the step that was interrupted (rule N5). */

import { HearsayError } from '../../base/errors.js';
import { editionIn } from '../../engine/releases/index.js';
import { readMetadata, writeMetadata } from '../../server/replica/metadata.js';
import { hasRunAlready } from '../../server/replica/peer-versions.js';
import { newNote, readNote, writeNote } from '../../server/replica/rejoin/rejoin-note.js';
import { OldReplica, type OldReplicaInit } from './old-replica.js';
import {
  convertSnapshot,
  inStoppedReplica,
  putAwaySuccessor,
  type StoppedReplica,
} from './stopped-replica.js';

export interface Conversion extends OldReplicaInit {
  readonly without: readonly string[];
  /** A replica that converts alone does not rejoin. */
  readonly keepsIdentity: boolean;
}

const bootIn = async ({ journal }: StoppedReplica): Promise<number> =>
  (await readMetadata(journal, 'boot')) ?? 0;

/** Returns the statements that correct the rows, or null if the data need no conversion. */
export async function convertReplica(conversion: Conversion): Promise<string[] | null> {
  const { isCurrent, replayed } = await inStoppedReplica(conversion, async (stopped) => {
    const edition = editionIn(stopped.database);
    if (edition < 3) await expectOwnService(conversion, edition, stopped);
    const note = await readMetadata(stopped.journal, 'upgrade');
    // A later start may have logged further updates.
    const isValid = note !== null && note.boot >= (await bootIn(stopped));
    return { isCurrent: edition === 3, replayed: isValid ? note : null };
  });
  if (isCurrent && replayed === null) return null;

  const without = [...new Set([...(replayed?.without ?? []), ...conversion.without])];
  const isAlone = conversion.isAlone || replayed?.isAlone === true;
  const replica = new OldReplica({ ...conversion, isAlone }, without);
  if (replayed === null) await replica.replay();
  await putAwaySuccessor(conversion);
  const corrections = await inStoppedReplica(conversion, async (stopped) => {
    const { journal } = stopped;
    const boot = await bootIn(stopped);
    await writeMetadata(journal, 'upgrade', { boot, without, isAlone });
    // The other replicas run this replica's last calls under today's rules, and have run their own under the old rules.
    if (conversion.isAlone && !conversion.keepsIdentity && (await readNote(journal)) === null)
      await writeNote(journal, newNote('behind', 'this replica has converted its data alone'));
    const found = await convertSnapshot(conversion, stopped);
    if (!isAlone) await writeMetadata(journal, 'upgrade', { boot: boot + 1, without, isAlone });
    return found;
  });
  if (!isAlone) await replica.serveOthers();
  return corrections;
}

async function expectOwnService(
  { old, name }: Conversion,
  stored: number,
  { journal }: StoppedReplica,
): Promise<void> {
  const declared = old.declaredEdition;
  if (old.hasAdopted ? await hasRunAlready({ journal, service: old.service }) : declared >= stored)
    return;
  throw new HearsayError(
    'INVALID',
    `the data of ${name} are of edition ${stored}, and are unchanged: give --service the file as it last ran on them, with its \`edition\``,
  );
}
