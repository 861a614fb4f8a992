/** Metrics in Prometheus' text format, with those of the process and of Node beside them. */

import { collectDefaultMetrics, Gauge, type MetricType, Registry } from 'prom-client';
import type { HttpAnswer } from '../../ports/transport.js';
import { Distribution } from './distribution.js';
import type { Metric, Sample } from './metric.js';

/**
 * Serves these metrics, each series with the name of the process. What they are read from is gathered once
 * an answer, so that all of it is of one moment; null: there is nothing to read yet.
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

/** To the library it is a gauge, whatever it says that it is: its values are read, never set. */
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
    // The library's types name numbers here; what it writes, and has itself, are these words.
    return { ...(await super.get()), type: type as unknown as MetricType, values };
  }
}

interface Value {
  readonly metricName: string;
  readonly labels: Record<string, string | number>;
  readonly value: number;
}

/** A number as it is; a distribution as Prometheus wants it, each bucket with all that are below it. */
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
