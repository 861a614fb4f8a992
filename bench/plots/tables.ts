/** The figures behind plots, as lines for a terminal. Pure. */

import { tableOf } from '../table.js';
import type { Chart } from './chart.js';
import { numberText } from './ticks.js';

export function linesOf(chart: Chart): string[] {
  const [titles = [], ...rows] = cellsOf(chart);
  const columns = titles.map((_, index) => ({
    title: String.fromCodePoint(A + index),
    align: 'right' as const,
    show: (row: readonly string[]) => row[index] ?? '',
  }));
  const legend = titles.map((title, index) => `${String.fromCodePoint(A + index)}: ${title}`);
  return [chart.title, chart.source, ...legend, ...tableOf(columns, rows)];
}

/** Titles are too long to stand above columns: letters do. */
const A = 65;

/** Titles first; a row for each place on the horizontal axis. */
function cellsOf({ panels, xTitle }: Chart): string[][] {
  const lines = panels.flatMap((panel) =>
    panel.lines.map(({ name, points }) => ({ title: `${panel.title}: ${name}`, points })),
  );
  const places = [...new Set(lines.flatMap(({ points }) => points.map(({ x }) => x)))].sort(
    (one, other) => one - other,
  );
  return [
    [xTitle, ...lines.map(({ title }) => title)],
    ...places.map((x) => [
      numberText(x),
      ...lines.map(({ points }) => {
        const y = points.find((point) => point.x === x)?.y;
        return y === undefined ? '-' : numberText(y);
      }),
    ]),
  ];
}
