/** Builds the context of `apply`, for replicas and for the predictions of devices. */

import { atTime, fractionOf, timeOfStamp } from '../environment/update-time.js';
import type { ApplyContext, UpdateContext } from './contract.js';

export interface RunContext extends UpdateContext {
  /** The update has the mark by which its random numbers ignore its stamp (rule A24). */
  readonly isMarked?: boolean;
  /** The time of the call. With it, neither time nor random numbers depend on the stamp (rule N8). */
  readonly calledAtMs?: number | undefined;
}

/** A schema draws from the id itself, so `apply` needs another seed. */
export const seedOf = ({ id, stamp, isMarked, calledAtMs }: RunContext): string =>
  `${id} ${isMarked === true || calledAtMs !== undefined ? 'marked' : stamp}`;

/**
 * Derives the time and random numbers of `apply` from the update, so that all replicas agree. Later releases
 * replay old logs, so this derivation must never change.
 */
export const applyContextOf = (context: RunContext): ApplyContext => new Context(context);

class Context implements ApplyContext {
  readonly user: string;
  readonly stamp: string;
  readonly id: string;
  readonly timeMs: number;
  readonly random: () => number;

  constructor(context: RunContext) {
    let draws = 0;
    this.user = context.user;
    this.stamp = context.stamp;
    this.id = context.id;
    this.timeMs = timeOf(context);
    this.random = () => fractionOf(`${seedOf(context)} ${draws++}`);
  }

  /** Not an own field, because a logged call that stores its whole context must replay alike. */
  get writeTimeMs(): number {
    return timeOfStamp(this.stamp);
  }
}

const timeOf = ({ calledAtMs, stamp }: RunContext): number => calledAtMs ?? timeOfStamp(stamp);

/** Runs `work` with the update's time in `Date`, and its numbers in `Math.random`. */
export const during = <Result>(context: RunContext, work: () => Result): Result =>
  atTime(timeOf(context), seedOf(context), work);
