/** Reads facts from the steps of a run, for the tasks of the exercises. */

import { assert } from '../../../src/base/assert.js';
import type { Counts } from '../../../src/base/inspection.js';
import type { ClientName, ReplicaName } from '../cast.js';
import type { Listing } from '../cinema.js';
import type { Outcome } from '../client-host.js';
import { vectorOf } from '../notation.js';
import type { RunningReplica } from '../scene.js';
import type { Step } from '../timeline.js';

export function replicaAt(step: Step | undefined, name: ReplicaName): RunningReplica {
  const replica = step?.scene.replicas[name];
  assert(replica != null, `${name} is down, or the script has not ended`);
  return replica;
}

export const valueAt = (step: Step | undefined, name: ReplicaName): Counts =>
  replicaAt(step, name).inspection.valueTimestamp;

/** Returns the timestamp of a client. */
export function seenAt(step: Step | undefined, name: ClientName): Counts {
  const client = step?.scene.clients.find((each) => each.name === name);
  assert(step !== undefined && client !== undefined, `${name} is not in the cast`);
  return vectorOf(step.scene, name, client.prev).counts;
}

/** Returns a row of a replica's timestamp table. */
export const reportedAt = (step: Step | undefined, name: ReplicaName, peer: ReplicaName): Counts =>
  replicaAt(step, name).inspection.table.find((row) => row.name === peer)?.timestamp ?? [];

export const outcomesIn = (steps: readonly Step[]): Outcome[] =>
  steps.flatMap(({ outcomes }) => outcomes);

/** Returns the stars of Ann in the answer to a query. */
export const starsIn = (outcome: Outcome | undefined): number | undefined =>
  outcome?.kind === 'answered' ? (outcome.message.value as Listing).ratings['Ann'] : undefined;

export const hasTraced = ({ traces }: Step, event: string): boolean =>
  traces.some((trace) => trace.event === event);
