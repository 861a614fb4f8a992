/** Metrics in Prometheus' text format, with those of the process and of Node beside them. */

import type { Gauge, MetricType } from 'prom-client';
import type { HttpAnswer } from '../../platform/ports/transport.js';
import { Distribution, type Metric, type Sample } from '../metrics/metric.js';

/**
 * Serves metrics, labelled with the name of the process. `gather` runs once for each response, so that all values
 * are from one moment. It returns null while there is nothing to read.
 */
export async function metricsAnswer<Source>(
  name: string,
  metrics: readonly Metric<Source>[],
  gather: () => Promise<Source | null>,
): Promise<() => Promise<HttpAnswer>> {
  const prometheus = await import('prom-client');
  const registry = new prometheus.Registry();
  registry.setDefaultLabels({ process: name });
  prometheus.collectDefaultMetrics({ register: registry });
  let source: Source | null = null;
  for (const metric of metrics) {
    const gauge = new prometheus.Gauge({
      name: metric.name,
      help: metric.help,
      registers: [registry],
    });
    readFrom(gauge, metric, () => source);
  }
  return async () => {
    source = await gather();
    return { status: 200, contentType: registry.contentType, body: await registry.metrics() };
  };
}

/**
 * prom-client cannot read counters and histograms from elsewhere. So every metric is a Gauge that reports its real
 * type.
 */
function readFrom<Source>(
  gauge: Gauge,
  { name, type, read }: Metric<Source>,
  currentSource: () => Source | null,
): void {
  const describe = gauge.get.bind(gauge);
  gauge.get = async () => {
    const source = currentSource();
    const found = source === null ? [] : read(source);
    const samples =
      typeof found === 'number' || found instanceof Distribution
        ? [{ labels: {}, value: found }]
        : found;
    const values = samples.flatMap((sample) => valuesOf(name, sample));
    // prom-client declares an enum here, but uses these strings at run time.
    return { ...(await describe()), type: type as unknown as MetricType, values };
  };
}

interface Value {
  readonly metricName: string;
  readonly labels: Record<string, string | number>;
  readonly value: number;
}

/** Converts a sample to Prometheus values. Histogram buckets are cumulative. */
function valuesOf(name: string, { labels, value }: Sample): Value[] {
  if (typeof value === 'number') return [{ metricName: name, labels: { ...labels }, value }];
  const { bounds, counts, count, sum } = value;
  let below = 0;
  const buckets = bounds.map((bound, at) => {
    below += counts[at] ?? 0;
    return { metricName: `${name}_bucket`, labels: { ...labels, le: bound }, value: below };
  });
  return [
    ...buckets,
    { metricName: `${name}_bucket`, labels: { ...labels, le: '+Inf' }, value: count },
    { metricName: `${name}_sum`, labels: { ...labels }, value: sum },
    { metricName: `${name}_count`, labels: { ...labels }, value: count },
  ];
}
