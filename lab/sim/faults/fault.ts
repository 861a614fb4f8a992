/** A fault of the simulator, with the facts that a plan needs to choose it. */

import type { Fault } from '../../faults/scene.js';
import type { SimulatedScene } from '../scene.js';

export interface FaultKind extends Fault<SimulatedScene> {
  /** @default false */
  readonly needsDynamicMembers?: boolean;
  /** A member joins or leaves in every successful strike. @default false */
  readonly changesMembers?: boolean;
  /** @default false */
  readonly losesDisk?: boolean;
  /** @default false */
  readonly needsSites?: boolean;
  /** The kind is added to a plan by a draw of its own, so the seeds that tests name keep their other faults. */
  readonly inOneSeedOf?: number;
  /** The random stream of that draw. @default the name */
  readonly stream?: string;
}

export function leastReplicas(kind: FaultKind): number {
  // If one of two members loses its disk, no majority is left to replace it.
  const leastToReplace = kind.losesDisk === true ? 3 : 1;
  return Math.max(kind.replicasAtLeast, leastToReplace);
}
