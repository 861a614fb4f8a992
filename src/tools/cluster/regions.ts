/** The simulated regions of a local cluster (`hearsay up --regions`). Each region is a zone. */

import { REPLICAS_MAX } from './plan.js';

/** With two replicas, an update gets both of its copies inside the region. */
export const REPLICAS_A_REGION = 2;

export const REGIONS_MAX = REPLICAS_MAX / REPLICAS_A_REGION;

/** About the round trip across the Atlantic. */
export const REGION_ROUND_TRIP_MS = 80;

/** Deals processes out by their numbers, so that a process keeps its region when the cluster grows. */
export function regionOf(processName: string, regions: number): string {
  const number = Number(processName.split('-').at(-1));
  return `region-${((number - 1) % regions) + 1}`;
}
