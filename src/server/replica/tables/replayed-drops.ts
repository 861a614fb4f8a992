/**
 * Tells the updates that a replica had executed before a drop from the late updates, whose values it lists (rule N4). After a
 * kill, the build with the drop replays both kinds.
 */

import type { DroppedAfter } from '../../../engine/execution/index.js';
import { bodiesIn } from '../../../log/forced-log.js';
import { numberOf, type UpdateBody, updatesIn } from '../../../log/record.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type { ReplicaState } from '../../../replica/state.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { type Metadata, readMetadata, writeMetadata } from '../metadata.js';
import type { PeerVersions } from '../peer-versions.js';

type Drop = Metadata<'drops'>[number];

const keyOf = (body: UpdateBody): string => `${numberOf(body)} ${body.digest}`;

/**
 * Stores the drops of this start, because another kill may repeat the replay. Call it before the journal has this build's
 * signature. `saved` is the snapshot's valueTS.
 */
export async function noteDrops(
  journal: Journal,
  { own, previous }: Pick<PeerVersions, 'own' | 'previous'>,
  state: ReplicaState,
  saved: VectorTimestamp,
): Promise<DroppedAfter | undefined> {
  const dropped = own.layout?.dropped ?? [];
  if (dropped.length === 0 || previous?.layout === undefined) return undefined;
  const added = dropped.filter((name) => previous.layout?.dropped.includes(name) === false);
  // After a refused start, the earlier build may have gone on.
  const drops = ((await readMetadata(journal, 'drops')) ?? [])
    .map((drop) => ({ ...drop, names: drop.names.filter((name) => !added.includes(name)) }))
    .filter(({ names }) => names.length > 0);
  if (added.length > 0) {
    const causal = [...state.value.value().entries()];
    drops.push({ names: added, causal, forced: state.forced.log.op });
    await writeMetadata(journal, 'drops', drops);
  }
  const replays = drops
    .map((drop) => ({ names: drop.names, keys: new Set(replayedBefore(drop, state, saved)) }))
    .filter(({ keys }) => keys.size > 0);
  if (replays.length === 0) return undefined;
  return (body) => replays.flatMap(({ names, keys }) => (keys.has(keyOf(body)) ? names : []));
}

function* replayedBefore(
  drop: Drop,
  { log, forced }: ReplicaState,
  saved: VectorTimestamp,
): Generator<string> {
  const executed = VectorTimestamp.of(drop.causal);
  for (let position = log.base; position < log.length; position++) {
    const { origin, seq, body } = log.at(position);
    if (seq > saved.get(origin) && seq <= executed.get(origin)) yield* updatesIn(body).map(keyOf);
  }
  const last = Math.min(drop.forced, forced.log.op);
  if (last > forced.executed)
    yield* bodiesIn(forced.log.slice(forced.executed + 1, last)).map(keyOf);
}
