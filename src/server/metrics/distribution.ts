/** Observations counted by size: what Prometheus calls a histogram. Plain numbers, for it is filled in hot loops. */

/** Upper bounds for times of requests and of the network, in seconds. */
export const REQUEST_SECONDS = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
] as const;

/** Upper bounds for times of a disk, which may be much faster than any network. */
export const DISK_SECONDS = [0.0001, 0.00025, ...REQUEST_SECONDS] as const;

export class Distribution {
  /** Upper bounds, ascending; what is greater than all of them is only in `count`. */
  readonly bounds: readonly number[];
  /** Observations that belong to each bound and to none below it. */
  readonly counts: number[];
  count = 0;
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = bounds.map(() => 0);
  }

  observe(value: number): void {
    this.count++;
    this.sum += value;
    const { bounds, counts } = this;
    for (let at = 0; at < bounds.length; at++) {
      if (value <= (bounds[at] as number)) {
        counts[at] = (counts[at] as number) + 1;
        return;
      }
    }
  }
}
