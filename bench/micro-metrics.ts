/** What it costs to count: a request at the front end, gossip and a batch for the disk at a replica. */

import { CausalQueue } from '../src/log/causal-queue.js';
import type { TravellingRecord } from '../src/log/record.js';
import { OperationMeter } from '../src/server/frontend/metrics.js';
import { ReplicaMeter } from '../src/server/replica/meter.js';
import { kv } from '../src/services/kv/kv.js';
import { TimestampBuilder } from '../src/timestamp/vector-timestamp.js';
import type { MessageOf } from '../src/wire/messages.js';
import { MESSAGES } from './samples.js';
import type { MicroCase } from './stopwatch.js';

const ROUND = 64;

export function metricsCases(): MicroCase[] {
  const scheduler = performanceClock;
  const operations = new OperationMeter(kv.operations);
  const requests = Array.from({ length: ROUND }, (_, number) => ({
    request: MESSAGES['client-update']?.(number) as MessageOf<'client-update'>,
    answer: MESSAGES['updated']?.(number) as MessageOf<'updated'>,
  }));
  const replica = new ReplicaMeter(scheduler);
  const received = new TimestampBuilder();
  const state = {
    received,
    early: new CausalQueue<TravellingRecord>(received),
    peerByLink: new Map(),
    fetches: new Map(),
  };
  const gossip = MESSAGES['gossip, 64 records']?.(0) as MessageOf<'gossip'>;
  return [
    {
      name: 'a request and its answer',
      unit: 'request',
      round: () => {
        const client = 1;
        for (const { request } of requests) operations.begin(client, request, 0);
        for (const { answer } of requests) {
          operations.end(client, answer, scheduler.monotonicMs());
        }
        return ROUND;
      },
    },
    {
      name: 'gossip, 64 records a message',
      unit: 'record',
      round: () => {
        replica.countMessage(1, gossip, state, 0);
        return gossip.records.length;
      },
    },
    {
      name: 'a batch for the disk',
      unit: 'batch',
      round: () => {
        for (let batch = 0; batch < ROUND; batch++) replica.startWrite(ROUND)();
        return ROUND;
      },
    },
  ];
}

const performanceClock = { monotonicMs: () => performance.now() };
