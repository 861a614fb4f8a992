import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { Distribution, metricsOf } from '../../../src/server/metrics/metric.js';
import { OperationMeter } from '../../../src/server/frontend/metrics.js';
import { metricsAnswer } from '../../../src/server/process/metrics-registry.js';
import { kv } from '../../../src/services/kv/kv.js';
import { ZERO_STAMP } from '../../../src/timestamp/stamp.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import type { ClientRequest } from '../../../src/server/frontend/admission.js';

describe('metrics', () => {
  it('are told in the form of Prometheus: each bucket counts those below it', async () => {
    const took = new Distribution([0.1, 1]);
    for (const seconds of [0.1, 0.5, 0.75, 3]) took.observe(seconds);
    const { counter, gauge, histogram } = metricsOf<{ readonly figures: { sentBytes: number } }>();
    const answer = await metricsAnswer(
      'rm-1',
      [
        counter('sent_bytes_total', 'Bytes sent.', ({ figures }) => [
          { labels: { to: 'client' }, value: figures.sentBytes },
        ]),
        gauge('waiting', 'Who waits.', () => 2),
        histogram('took_seconds', 'Time.', () => took),
      ],
      async () => ({ figures: { sentBytes: 7 } }),
    );
    const { contentType, body } = await answer();
    expect(contentType).to.match(/^text\/plain; version=0\.0\.4/);
    const own = body.split('\n').filter((line) => !/nodejs_|process_/.test(line) && line !== '');
    expect(own).to.deep.equal([
      '# HELP sent_bytes_total Bytes sent.',
      '# TYPE sent_bytes_total counter',
      'sent_bytes_total{to="client",process="rm-1"} 7',
      '# HELP waiting Who waits.',
      '# TYPE waiting gauge',
      'waiting{process="rm-1"} 2',
      '# HELP took_seconds Time.',
      '# TYPE took_seconds histogram',
      'took_seconds_bucket{le="0.1",process="rm-1"} 1',
      'took_seconds_bucket{le="1",process="rm-1"} 3',
      'took_seconds_bucket{le="+Inf",process="rm-1"} 4',
      'took_seconds_sum{process="rm-1"} 4.35',
      'took_seconds_count{process="rm-1"} 4',
    ]);
  });
});

describe('operation meter', () => {
  const CLIENT = 1;

  const query = (requestId: number): ClientRequest => ({
    ...{ kind: 'client-query', requestId, operation: 'get', args: { key: 'a' }, user: '' },
    ...{ prev: VectorTimestamp.zero, timeoutMs: 1000, consistency: 'auto', session: 's' as never },
  });

  const update = (requestId: number, operation: string): ClientRequest => ({
    ...{ kind: 'client-update', requestId, operation, args: {}, user: '', stamp: ZERO_STAMP },
    ...{ prev: VectorTimestamp.zero, timeoutMs: 1000, session: 's' as never, n: requestId },
    ...{ answered: 0, attempt: 1, minCopies: 1 },
  });

  const told = { timestamp: VectorTimestamp.zero, latest: ZERO_STAMP };
  const failed = { kind: 'failed', message: '', definite: true } as const;

  /** By all labels: how many, and how long they took together. */
  const countedBy = (meter: OperationMeter): Record<string, readonly [number, number]> =>
    Object.fromEntries(
      meter.operations.map(({ labels, seconds: { count, sum } }) => [
        Object.values(labels).join(' '),
        [count, sum],
      ]),
    );

  it('counts each request once, when it is answered, by what came of it', () => {
    const meter = new OperationMeter(kv.operations);
    meter.begin(CLIENT, query(1), 1000);
    meter.begin(CLIENT, update(2, 'set'), 1000);
    meter.begin(CLIENT, update(3, 'put'), 1000);
    meter.begin(CLIENT, query(4), 1000);
    expect(countedBy(meter)).to.deep.equal({});
    const answered = { kind: 'answered', guarantee: 'fresh', value: null, ...told } as const;
    meter.end(CLIENT, { ...answered, requestId: 1 }, 1500);
    meter.end(CLIENT, { ...answered, requestId: 1 }, 1600);
    const updated = { kind: 'updated', copies: 2, result: null, ...told } as const;
    meter.end(CLIENT, { ...updated, requestId: 2 }, 1250);
    meter.end(CLIENT, { ...updated, requestId: 3 }, 2000);
    meter.end(CLIENT, { ...failed, requestId: 4, code: 'TIMEOUT' }, 11_000);
    expect(countedBy(meter)).to.deep.equal({
      'query fresh OK': [1, 0.5],
      'update causal OK': [1, 0.25],
      'update forced OK': [1, 1],
      'query TIMEOUT': [1, 10],
    });
    expect(meter.copies).to.include({ count: 2, sum: 4 });
  });

  it('takes an update that comes again with another stamp for one', () => {
    const meter = new OperationMeter(kv.operations);
    meter.begin(CLIENT, update(1, 'set'), 1000);
    meter.end(
      CLIENT,
      { kind: 'restamp', requestId: 1, stamp: ZERO_STAMP, latest: ZERO_STAMP },
      1001,
    );
    expect(countedBy(meter)).to.deep.equal({});
    meter.begin(CLIENT, update(1, 'set'), 1002);
    meter.end(CLIENT, { ...failed, requestId: 1, code: 'OVERLOADED' }, 1502);
    expect(countedBy(meter)).to.deep.equal({ 'update causal OVERLOADED': [1, 0.5] });
  });

  it('has no label that a client could fill: an unknown operation is one without an ordering', () => {
    const meter = new OperationMeter(kv.operations);
    for (let requestId = 1; requestId <= 3; requestId++) {
      meter.begin(CLIENT, update(requestId, `made-up-${requestId}`), 0);
      meter.end(CLIENT, { ...failed, requestId, code: 'INVALID' }, 0);
    }
    expect(countedBy(meter)).to.deep.equal({ 'update INVALID': [3, 0] });
  });

  it('forgets requests that are never answered', () => {
    const meter = new OperationMeter(kv.operations);
    for (let requestId = 0; requestId <= LIMITS.connectionRequests; requestId++) {
      meter.begin(CLIENT, query(requestId), 0);
    }
    meter.end(CLIENT, { ...failed, requestId: 0, code: 'TIMEOUT' }, 1);
    meter.begin(CLIENT, query(1), 0);
    meter.forget(CLIENT);
    meter.end(CLIENT, { ...failed, requestId: 1, code: 'TIMEOUT' }, 1);
    expect(countedBy(meter)).to.deep.equal({});
  });
});
