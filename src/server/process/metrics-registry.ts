/** Metrics in Prometheus' text format, with those of the process and of Node beside them. */

import { collectDefaultMetrics, Gauge, type MetricType, Registry } from 'prom-client';
import type { HttpAnswer } from '../../platform/ports/transport.js';
import { Distribution, type Metric, type Sample } from '../metrics/metric.js';

/**
 * Serves metrics, labelled with the name of the process. `gather` runs once for each response, so that all values
 * are from one moment. It returns null while there is nothing to read.
 */
export function metricsAnswer<Source>(
  name: string,
  metrics: readonly Metric<Source>[],
  gather: () => Promise<Source | null>,
): () => Promise<HttpAnswer> {
  const registry = new Registry();
  registry.setDefaultLabels({ process: name });
  collectDefaultMetrics({ register: registry });
  let source: Source | null = null;
  for (const metric of metrics) {
    registry.registerMetric(new DeclaredMetric(metric, () => source));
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
class DeclaredMetric<Source> extends Gauge {
  readonly #metric: Metric<Source>;
  readonly #source: () => Source | null;

  constructor(metric: Metric<Source>, source: () => Source | null) {
    const { name, help } = metric;
    super({ name, help, registers: [] });
    this.#metric = metric;
    this.#source = source;
  }

  override async get() {
    const { name, type, read } = this.#metric;
    const source = this.#source();
    const found = source === null ? [] : read(source);
    const samples =
      typeof found === 'number' || found instanceof Distribution
        ? [{ labels: {}, value: found }]
        : found;
    const values = samples.flatMap((sample) => valuesOf(name, sample));
    // prom-client declares an enum here, but uses these strings at run time.
    return { ...(await super.get()), type: type as unknown as MetricType, values };
  }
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
