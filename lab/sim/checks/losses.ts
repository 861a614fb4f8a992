/** Finds the updates of a simulated run whose records a fault has really destroyed. */

import { type MemberId, nameOf } from '../../../src/base/ids.js';
import { markLosses } from '../../check/exemptions.js';
import type { History, Loss } from '../../check/history.js';
import type { World } from '../world.js';

/** `lostDisks` are the identities whose disks were deleted, damaged, rolled back or cloned. */
export function withLosses(
  history: History,
  world: World,
  lostDisks: ReadonlySet<MemberId | null>,
): History {
  const losses = new Map<string, Loss>();
  // The history names a session without its nonce.
  for (const [id, loss] of lossesById(world, lostDisks)) losses.set(id.replace(/-\w+:/, ':'), loss);
  return markLosses(history, losses);
}

export function lossesById(
  world: World,
  lostDisks: ReadonlySet<MemberId | null>,
): Map<string, Loss> {
  const losses = new Map<string, Loss>();
  for (const { update, creator } of world.discardedRecords()) {
    if (lostDisks.has(creator)) losses.set(update, 'lost disk');
    else if (world.leftUnheard(creator)) losses.set(update, 'retired unreachable');
  }
  return losses;
}

/** Describes the updates that a retired replica has not resubmitted, although it has returned with its disk (rule D7). */
export function unreturned(world: World, lostDisks: ReadonlySet<MemberId>): string[] {
  const lostNames = new Set([...lostDisks].map(nameOf));
  const hasReturned = (id: MemberId): boolean =>
    !lostNames.has(nameOf(id)) && world.sites.some(({ replica }) => replica === nameOf(id));
  return world
    .discardedRecords()
    .filter(({ creator, isGone }) => isGone && world.leftUnheard(creator) && hasReturned(creator))
    .map(({ update, creator }) => `${creator} has returned, but has not resubmitted ${update}`);
}
