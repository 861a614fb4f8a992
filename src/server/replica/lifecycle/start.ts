/** The durable steps of each start, before the driver reads the logs or meets a peer. */

import { damaged } from '../../../base/errors.js';
import { type MemberId, type Origin, originOf } from '../../../base/ids.js';
import type { OpenStorage } from '../../../platform/ports/replica-storage.js';
import type { Boot } from '../../../wire/messages/membership.js';
import { describeDamage } from '../disk/recovery.js';
import { readMetadata } from '../metadata.js';
import type { LossNote } from '../rejoin/loss-note.js';
import { type RejoinNote, readNote, withStart, writeNote } from '../rejoin/rejoin-note.js';
import { salvage } from '../rejoin/salvage.js';
import type { LifecycleComponents } from './components.js';
import { nextBoot, noteStart } from './identity.js';

interface Role {
  readonly memberId: MemberId;
  readonly isBranch: boolean;
  readonly isSuccessor: boolean;
}

interface Start {
  readonly boot: Boot;
  readonly origin: Origin;
  readonly starts: readonly Boot[];
  readonly rejoinNote: RejoinNote | null;
  readonly lossNote: LossNote | null;
}

/** Saves what follows damage, counts the start, and reads whether the identity is over. Rejects with FatalError. */
export async function beginStart(
  openStorage: OpenStorage,
  { memberId, isBranch, isSuccessor }: Role,
  { random, sink }: Pick<LifecycleComponents, 'random' | 'sink'>,
): Promise<Start> {
  const { journal } = openStorage;
  if (journal.damage !== null) {
    const what = describeDamage(journal.damage, isBranch);
    if (isSuccessor) throw damaged({ what }, 'join again');
    sink.say('error', what);
    await salvage(openStorage, memberId, isBranch);
  }
  const boot = await nextBoot(journal, random);
  const starts = isBranch ? [] : await noteStart(journal, boot);
  const origin = originOf(memberId, boot.nonce);
  const found = await readNote(journal);
  const rejoinNote = found && withStart(found, origin);
  if (rejoinNote !== found && rejoinNote !== null) await writeNote(journal, rejoinNote);
  return { boot, origin, starts, rejoinNote, lossNote: await readMetadata(journal, 'last-return') };
}
