import { expect } from 'chai';
import { FRONTEND_METRICS } from '../../src/server/frontend/metrics.js';
import type { Metric } from '../../src/server/metrics/metric.js';
import { REPLICA_METRICS } from '../../src/server/replica/metrics.js';
import { tableRows } from './pages.js';

type Declared = Pick<Metric<never>, 'name' | 'type' | 'labels' | 'help'>;

const isOld = ({ help }: Declared): boolean => help.startsWith('Old name');

/** As a row of the table; a metric that both kinds of processes have stands there once. */
function rowsOf(metrics: readonly Declared[], others: readonly Declared[], of: string): string[][] {
  return metrics
    .filter((metric) => !isOld(metric))
    .map(({ name, type, labels, help }) => {
      const isShared = others.some((other) => other.name === name);
      return [`\`${name}\``, type, labels.join(', '), isShared ? 'both' : of, help];
    });
}

describe('docs/operating/monitoring.md', () => {
  it('has every metric as the program declares it, and no other', () => {
    const ofFrontends = rowsOf(FRONTEND_METRICS, REPLICA_METRICS, 'front ends');
    const ofReplicas = rowsOf(REPLICA_METRICS, FRONTEND_METRICS, 'replicas');
    const told = tableRows('docs/operating/monitoring.md').filter(([name = '']) =>
      name.startsWith('`hearsay_'),
    );
    expect(told).to.have.deep.members([
      ...ofFrontends,
      ...ofReplicas.filter(([, , , of]) => of !== 'both'),
    ]);
    // What both have is declared twice, with the same words.
    for (const row of ofReplicas.filter(([, , , of]) => of === 'both')) {
      expect(ofFrontends).to.deep.include(row);
    }
  });
});
