/** Reads which members an injected fault affects, and merges their timestamps. */

import { compareNames } from '../../base/ids.js';
import type { PlainTimestamp } from '../../client/api.js';
import { goneReplicas } from '../cluster/gone.js';
import type { ClusterFaults } from './state.js';

export type Condition = 'cut off' | 'down' | 'paused';

/** Returns the injected fault that keeps a member from receiving updates, or null. */
export function conditionOf({ disturbed }: ClusterFaults, name: string): Condition | null {
  const held = disturbed?.held[name];
  if (held !== undefined) return held === 'pause' ? 'paused' : 'down';
  return disturbed?.cutOff.includes(name) === true ? 'cut off' : null;
}

export const membersOf = ({ timestamps }: ClusterFaults): string[] =>
  [...timestamps.keys()].sort(compareNames);

export const goneIn = (faults: ClusterFaults): string[] =>
  goneReplicas(membersOf(faults), faults.disturbed);

/** Returns the higher count of each origin. */
export const merged = (one: PlainTimestamp, other: PlainTimestamp): PlainTimestamp =>
  Object.fromEntries(
    Object.entries({ ...one, ...other }).map(([origin, count]) => [
      origin,
      Math.max(count, one[origin] ?? 0),
    ]),
  );
