/** An exercise makes a situation and a task from the number of a variant. It holds no answers: those come from the run. */

import { type Random, SeededRandom } from '../../../src/base/random.js';
import type { ReplicaName } from '../cast.js';
import { sceneOf } from '../scene.js';
import { primaryOf, type Situation } from '../script.js';
import type { Step } from '../timeline.js';
import { type Cast, World } from '../world.js';

/** One number for each field, or the position of the chosen option. */
export type Answer = readonly number[];

export const ANSWER_MAX = 99;

/** The student says what the situation's script will bring. */
export interface Prediction {
  readonly kind: 'prediction';
  readonly form: 'options' | 'fields';
  readonly labels: readonly string[];
  /** Reads the right answer from the steps of the whole script. */
  readonly observe: (steps: readonly Step[]) => Answer;
  /** Works the answer out with the numbers of this variant, for a student who was wrong. */
  readonly explain: (steps: readonly Step[]) => string;
}

/** The student acts until something happens. */
export interface Goal {
  readonly kind: 'goal';
  readonly actionsMax: number;
  readonly hint: string;
  /** What a student who has reached the goal should take away. */
  readonly lesson: string;
  /** Whether the goal is reached at the last of these steps. */
  readonly isReached: (step: Step, steps: readonly Step[]) => boolean;
}

export type Task = Prediction | Goal;

/** `introduction` gives the facts of a variant, and `prompt` its question or goal. */
type Variant = Omit<Situation, 'name' | 'title' | 'chapter'> & { readonly task: Task };

export interface Exercise {
  /** The name in a link. */
  readonly name: string;
  readonly title: string;
  readonly chapter: number;
  /** `primary` returns the replica that the variant's cluster has elected. */
  readonly vary: (random: Random, primary: (cast: Cast) => ReplicaName) => Variant;
}

export interface Posed {
  readonly exercise: Exercise;
  readonly situation: Situation;
  readonly task: Task;
}

/** The variant is also the seed of the run. */
export function pose(exercise: Exercise, variant: number): Posed {
  const { name, title, chapter, vary } = exercise;
  const primary = (cast: Cast): ReplicaName => {
    const world = new World(variant, cast);
    world.settle();
    return primaryOf(sceneOf(world)) ?? 'rm-1';
  };
  const { task, ...rest } = vary(new SeededRandom(variant).child(name), primary);
  return { exercise, situation: { name, title, chapter, ...rest }, task };
}

export function isWellFormed(task: Task, answer: Answer): boolean {
  if (task.kind === 'goal') return false;
  const { form, labels } = task;
  const [length, most] = form === 'options' ? [1, labels.length - 1] : [labels.length, ANSWER_MAX];
  return answer.length === length && answer.every((number) => number <= most);
}
