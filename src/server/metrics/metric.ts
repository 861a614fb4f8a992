/** What a metric is: its name, what it means, and how it is read when somebody asks. */

import type { Distribution } from './distribution.js';

/** One series of a metric. Labels have few values, none of which a user can choose. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number | Distribution;
}

export interface Metric<Source> {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** Also the metric's line in docs/monitoring.md. */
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

/** Serves figures under the names of earlier releases, which existing dashboards rely on. */
export function oldNames<Figures extends object>(
  newNames: Readonly<Partial<Record<keyof Figures & string, string>>>,
): Metric<{ readonly figures: Figures }>[] {
  return Object.entries<string | undefined>(newNames).map(([figure, newName]) => ({
    name: `hearsay_${figure.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}`,
    type: 'gauge',
    help: `Old name, still supported: prefer ${newName}.`,
    labels: [],
    read: ({ figures }) => Number(figures[figure as keyof Figures]),
  }));
}
