/** Declares metrics: name, help text, and how to read the value. */

/** One series of a metric. Labels have few values, none of which a user can choose. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number | Distribution;
}

export interface Metric<Source> {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** Also the metric's line in docs/reference/metrics.md. */
  readonly help: string;
  readonly labels: readonly string[];
  /** A value by itself is that of a metric without labels. */
  readonly read: (source: Source) => Sample['value'] | readonly Sample[];
}

/** Declares metrics that are read from one kind of source. */
export function metricsOf<Source>() {
  const declare =
    (type: Metric<Source>['type']) =>
    (
      name: string,
      help: string,
      read: Metric<Source>['read'],
      labels: readonly string[] = [],
    ): Metric<Source> => ({ name, type, help, labels, read });
  return {
    counter: declare('counter'),
    gauge: declare('gauge'),
    histogram: declare('histogram'),
  };
}

/** Upper bounds for times of requests and of the network, in seconds. */
export const REQUEST_SECONDS = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
] as const;

/** Upper bounds for times of a disk, which may be much faster than any network. */
export const DISK_SECONDS = [0.0001, 0.00025, ...REQUEST_SECONDS] as const;

/** A Prometheus histogram in plain numbers, because hot loops fill it. */
export class Distribution {
  /** Upper bounds, ascending. A greater value is in no bucket. */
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
