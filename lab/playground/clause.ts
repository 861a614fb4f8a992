/** The parts from which the narration builds the sentence of a step. */

import type { Vector } from './notation.js';
import type { Topic } from './rules.js';
import type { Scene } from './scene.js';
import type { Happening } from './world.js';

/** One thing that a process has done, such as `executes update Ann:1`. */
export interface Clause {
  readonly text: string;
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
  /** The host is a front end that still waits for replies to the request of the received message. */
  readonly isPending: boolean;
}
