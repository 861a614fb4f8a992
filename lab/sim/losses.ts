/** Finds the updates of a simulated run whose records a fault has really destroyed. */

import { type MemberId, nameOf } from '../../src/base/ids.js';
import { markLosses } from '../check/exemptions.js';
import type { History, HistoryOperation, Loss } from '../check/history.js';
import type { World } from './world.js';

/** `lostDisks` are the identities whose disks were deleted, damaged, rolled back or cloned. */
export function withLosses(
  history: History,
  world: World,
  lostDisks: ReadonlySet<MemberId>,
): History {
  const losses = new Map<string, Loss>();
  for (const { update, creator } of world.discardedRecords()) {
    // The history names a session without its nonce.
    const id = update.replace(/-\w+:/, ':');
    if (lostDisks.has(creator)) losses.set(id, 'lost disk');
    else if (world.leftUnheard(creator)) losses.set(id, 'retired unreachable');
  }
  const numbers = numbersOf(history);
  return markLosses(history, (update) => {
    const [least, most] = numbers.get(update) ?? [1, 0];
    const ids = Array.from(
      { length: most - least + 1 },
      (_, n) => `${update.session}:${least + n}`,
    );
    return ids.map((id) => losses.get(id)).find((loss) => loss !== undefined);
  });
}

/** Describes the updates that a retired replica has not resubmitted, although it has returned with its disk (rule D7). */
export function unreturned(world: World, lostDisks: ReadonlySet<MemberId>): string[] {
  const lostNames = new Set([...lostDisks].map(nameOf));
  const hasReturned = (id: MemberId): boolean =>
    !lostNames.has(nameOf(id)) && world.replicas.some(({ replica }) => replica === nameOf(id));
  return world
    .discardedRecords()
    .filter(({ creator, isGone }) => isGone && world.leftUnheard(creator) && hasReturned(creator))
    .map(({ update, creator }) => `${creator} has returned, but has not resubmitted ${update}`);
}

/** Bounds each update's number in its session. An update that failed may have got no number. */
function numbersOf({ operations }: History): Map<HistoryOperation, readonly [number, number]> {
  const last = new Map<string, readonly [number, number]>();
  const numbers = new Map<HistoryOperation, readonly [number, number]>();
  for (const operation of operations.filter(({ kind }) => kind === 'update')) {
    const [least, most] = last.get(operation.session) ?? [0, 0];
    const range = [least + Number(operation.outcome.kind !== 'failed'), most + 1] as const;
    last.set(operation.session, range);
    numbers.set(operation, range);
  }
  return numbers;
}
