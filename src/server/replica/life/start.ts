/** The durable steps of each start, before the driver reads the logs or meets a peer. */

import { damaged } from '../../../base/errors.js';
import { type MemberId, type Origin, originOf } from '../../../base/ids.js';
import type { Residence } from '../../../platform/ports/replica-place.js';
import type { Boot } from '../../../wire/membership-messages.js';
import { describeDamage } from '../disk/recovery.js';
import { readMetadata } from '../metadata.js';
import type { LossNote } from '../succession/loss-note.js';
import { type MisfitNote, readNote, withStart, writeNote } from '../succession/misfit-note.js';
import { salvage } from '../succession/salvage.js';
import type { LifeComponents } from './components.js';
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
  readonly misfit: MisfitNote | null;
  readonly lossNote: LossNote | null;
}

/** Saves what follows damage, counts the start, and reads whether the identity is over. Rejects with FatalError. */
export async function beginStart(
  residence: Residence,
  { memberId, isBranch, isSuccessor }: Role,
  { random, sink }: Pick<LifeComponents, 'random' | 'sink'>,
): Promise<Start> {
  const { journal } = residence;
  if (journal.damage !== null) {
    const what = describeDamage(journal.damage, isBranch);
    if (isSuccessor) throw damaged({ what }, 'join again');
    sink.say('error', what);
    await salvage(residence, memberId, isBranch);
  }
  const boot = await nextBoot(journal, random);
  const starts = isBranch ? [] : await noteStart(journal, boot);
  const origin = originOf(memberId, boot.nonce);
  const found = await readNote(journal);
  const misfit = found && withStart(found, origin);
  if (misfit !== found && misfit !== null) await writeNote(journal, misfit);
  return { boot, origin, starts, misfit, lossNote: await readMetadata(journal, 'last-return') };
}
