/** Saves the data and the picture of each plot. A chart that is not measured again stays as it is. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Chart } from './chart.js';
import { draw } from './draw.js';

const DATA = '.json';

export function savePlots(folder: string, charts: readonly Chart[]): void {
  mkdirSync(folder, { recursive: true });
  for (const chart of charts) {
    writeFileSync(join(folder, `${chart.name}${DATA}`), `${JSON.stringify(chart, null, 2)}\n`);
    writeFileSync(join(folder, `${chart.name}.svg`), draw(chart));
  }
}
