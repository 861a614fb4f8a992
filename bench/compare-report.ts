/** A comparison for people: medians, their ratio, and how far the turns lay apart. Pure. */

import type { Comparison } from './compare.js';
import type { Compared } from './plan.js';
import type { RunResult } from './result.js';
import { tableOf } from './table.js';

export const WORDS: Readonly<Record<Compared, string>> = {
  metrics: 'metrics',
  extras: 'event log, page and metrics',
  tls: 'TLS',
};

/** The middle of these numbers, and the quarters that enclose half of them. */
export interface Spread {
  readonly median: number;
  readonly low: number;
  readonly high: number;
}

export function spreadOf(numbers: readonly number[]): Spread {
  const sorted = [...numbers].sort((one, other) => one - other);
  const at = (share: number): number => {
    const place = share * (sorted.length - 1);
    const below = sorted[Math.floor(place)] ?? Number.NaN;
    const above = sorted[Math.ceil(place)] ?? Number.NaN;
    return below + (above - below) * (place % 1);
  };
  return { median: at(0.5), low: at(0.25), high: at(0.75) };
}

export const showSpread = ({ median, low, high }: Spread, digits: number): string =>
  `${median.toFixed(digits)} (${low.toFixed(digits)} to ${high.toFixed(digits)})`;

/** Figures of both sides, and what the one with it reaches of the other's speed. */
interface Row {
  readonly what: string;
  readonly on: string;
  readonly off: string;
  readonly ratio: string;
}

export interface Figure {
  readonly what: string;
  readonly digits: number;
  readonly of: (result: RunResult) => number;
  /** Greater where the side is faster. */
  readonly speed: (figure: number) => number;
}

/** What sides are compared by. */
export const FIGURES: readonly Figure[] = [
  {
    ...{ what: 'operations a second', digits: 0 },
    of: ({ operationsPerSecond }) => operationsPerSecond,
    speed: (figure) => figure,
  },
  {
    ...{ what: 'CPU s per 10,000', digits: 3 },
    of: ({ cpuSecondsPer10000 }) => cpuSecondsPer10000,
    speed: (figure) => 1 / figure,
  },
];

export function reportComparison(compared: Compared, comparisons: readonly Comparison[]): string[] {
  const rows = comparisons.flatMap(({ run, on, off }) =>
    FIGURES.map(({ what, digits, of, speed }): Row => {
      const [with_, without] = [spreadOf(on.map(of)), spreadOf(off.map(of))];
      return {
        what: `${run.workload} ${run.shape} ${run.inFlight}: ${what}`,
        on: showSpread(with_, digits),
        off: showSpread(without, digits),
        ratio: (speed(with_.median) / speed(without.median)).toFixed(3),
      };
    }),
  );
  const turns = comparisons[0]?.on.length ?? 0;
  const others = spreadOf(
    comparisons.flatMap(({ on, off }) => [...on, ...off].map(({ otherCores }) => otherCores)),
  );
  return [
    `with and without: ${WORDS[compared]}`,
    ...tableOf<Row>(
      [
        { title: 'run', align: 'left', show: ({ what }) => what },
        { title: 'with', align: 'right', show: ({ on }) => on },
        { title: 'without', align: 'right', show: ({ off }) => off },
        { title: 'speed', align: 'right', show: ({ ratio }) => ratio },
      ],
      rows,
    ),
    '',
    `medians of ${turns} turns each; in brackets the quarters that enclose half of them; speed: with / without.`,
    'Where processors are busy, the line of CPU is the one that counts: others disturb it least.',
    `Others kept ${showSpread(others, 2)} cores busy.`,
  ];
}
