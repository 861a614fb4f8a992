/** Plots, as they are written: each point is in the picture and in the table. */

import { expect } from 'chai';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Chart } from '../../../bench/plots/chart.js';
import { draw } from '../../../bench/plots/draw.js';
import { savePlots } from '../../../bench/plots/folder.js';
import { linesOf } from '../../../bench/plots/tables.js';

const chart = (given: Partial<Chart> = {}): Chart => ({
  name: 'a-plot',
  title: 'What <grows> & how',
  xTitle: 'keys',
  xScale: 'linear',
  panels: [
    {
      title: 'cost, µs',
      lines: [
        { name: 'one', points: [1, 2, 4].map((x) => ({ x, y: 100 * x })) },
        { name: 'other', points: [{ x: 4, y: 50 }] },
      ],
    },
  ],
  source: 'a machine',
  ...given,
});

/** Where the points of a picture are, from left to right. */
const circles = (svg: string): { x: number; y: number }[] =>
  [...svg.matchAll(/<circle class="f0" cx="([\d.]+)" cy="([\d.]+)"/g)].map(([, x, y]) => ({
    x: Number(x),
    y: Number(y),
  }));

describe('plots', () => {
  it('put twice as much twice as high and twice as far', () => {
    const [first, second, third] = circles(draw(chart()));
    if (first === undefined || second === undefined || third === undefined) throw new Error();
    expect(third.x - second.x).to.be.closeTo(2 * (second.x - first.x), 0.2);
    expect(second.y - third.y).to.be.closeTo(2 * (first.y - second.y), 0.2);
  });

  it('put ten times as much as far again on a logarithmic axis', () => {
    const points = [10, 100, 1000].map((x) => ({ x, y: 1 }));
    const panels = [{ title: 'cost', lines: [{ name: 'one', points }] }];
    const places = circles(draw(chart({ xScale: 'log', panels })));
    const [first = 0, second = 0, third = 0] = places.map(({ x }) => x);
    expect(third - second).to.be.closeTo(second - first, 0.2);
  });

  it('name axes, units, lines and source, whatever characters they have', () => {
    const svg = draw(chart());
    for (const name of ['What &lt;grows&gt; &amp; how', 'keys', 'cost, µs', 'other', 'a machine'])
      expect(svg).to.contain(`>${name}</text>`);
  });

  it('are told as a table, too, with a row for each place', () => {
    expect(linesOf(chart()).slice(-4)).to.deep.equal([
      'A    B   C',
      '1  100   -',
      '2  200   -',
      '4  400  50',
    ]);
  });

  it('stay in their folder when only others are measured again', () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-plots-'));
    try {
      savePlots(folder, [chart(), chart({ name: 'another', title: 'Before' })]);
      savePlots(folder, [chart({ name: 'another', title: 'After' })]);
      const dataOf = (name: string): unknown =>
        JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'));
      expect(dataOf(chart().name)).to.deep.equal(chart());
      expect(dataOf('another')).to.deep.equal(chart({ name: 'another', title: 'After' }));
      expect(readFileSync(join(folder, 'another.svg'), 'utf8')).to.equal(
        draw(chart({ title: 'After' })),
      );
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
