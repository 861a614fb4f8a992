/** The parts from which the narration builds the sentence of a step. */

import type { Awaited } from '../frontend-host.js';
import type { Vector } from '../notation.js';
import type { Scene } from '../scene.js';
import type { Situation } from '../script.js';
import type { Happening } from '../world.js';
import type { Topic } from './rules.js';

/** One thing that a process has done, such as `executes update Ann:1`. */
export interface Clause {
  readonly text: string;
  /** The words for a student who has not met timestamps and records yet. If empty, the clause is left out. */
  readonly plain?: string;
  /** A sentence that follows the step's first sentence. */
  readonly remark?: string;
  readonly topic?: Topic;
  readonly vectors?: readonly Vector[];
  /** A step with only routine clauses is hidden with the heartbeats. */
  readonly isRoutine?: boolean;
}

/** A happening at one process, between two scenes. */
export interface Moment extends Happening {
  readonly host: string;
  readonly before: Scene;
  readonly after: Scene;
  /** What a front end still awaits for the request of the received message. */
  readonly awaited: Awaited | null;
  /** The words use only what the situation has introduced. */
  readonly situation: Situation;
}
