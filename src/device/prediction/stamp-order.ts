/**
 * Sorts predicted rows after the cluster's rows (rule A43). An update gets its stamp when it is sent, so an earlier
 * call can have a later stamp than the provisional stamp of a pending call.
 */

import { type Stamp, stampTextFrom } from '../../timestamp/stamp.js';
import type { Prediction, Write } from './prediction.js';

const contains = (value: unknown, stamp: string): value is string =>
  typeof value === 'string' && value.includes(stamp);

/** Marks the writes that store their update's provisional stamp. */
export const withStampMarks = (writes: Prediction, stamp: string): Prediction =>
  writes.map((write) =>
    Object.values(write.values).some((value) => contains(value, stamp))
      ? { ...write, stamp }
      : write,
  );

/** Raises the provisional stamps of a list of predictions, without running `apply` again for each answer. */
export class StampOrder {
  #leastTime: string;

  /** No row has a later stamp than `latest`. */
  constructor(latest: Stamp) {
    this.#leastTime = stampTextFrom(latest.physicalMs + 1);
  }

  next(prediction: Prediction): Prediction {
    const stamp = prediction.find((write) => write.stamp !== undefined)?.stamp;
    if (stamp === undefined) return prediction;
    const { length } = this.#leastTime;
    if (stamp > this.#leastTime) {
      this.#leastTime = stamp.slice(0, length);
      return prediction;
    }
    return prediction.map((write) =>
      restamped(write, stamp, this.#leastTime + stamp.slice(length)),
    );
  }
}

function restamped({ method, table, key, values }: Write, from: string, to: string): Write {
  const raised = { ...values };
  for (const [column, value] of Object.entries(values))
    if (contains(value, from)) raised[column] = value.replaceAll(from, () => to);
  return { method, table, key, values: raised };
}
