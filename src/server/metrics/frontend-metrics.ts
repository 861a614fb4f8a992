/** What a front end serves at /metrics; docs/monitoring.md has the same table for people. */

import type { FrontendFigures } from '../frontend/frontend-components.js';
import { type Metric, metricsOf, oldNames } from './metric.js';
import type { OperationMeter } from './operation-meter.js';

export interface FrontendReading {
  readonly figures: FrontendFigures;
  readonly meter: OperationMeter;
}

const { counter, gauge, histogram } = metricsOf<FrontendReading>();

const OPERATION_LABELS = ['kind', 'ordering', 'guarantee', 'outcome'];

export const FRONTEND_METRICS: readonly Metric<FrontendReading>[] = [
  counter(
    'hearsay_operations_total',
    'Client requests answered.',
    ({ meter }) =>
      meter.operations.map(({ labels, seconds }) => ({ labels, value: seconds.count })),
    OPERATION_LABELS,
  ),
  histogram(
    'hearsay_operation_duration_seconds',
    'Time to answer a client request.',
    ({ meter }) => meter.operations.map(({ labels, seconds }) => ({ labels, value: seconds })),
    OPERATION_LABELS,
  ),
  histogram(
    'hearsay_update_copies',
    'Durable copies of an update when it was acknowledged.',
    ({ meter }) => meter.copies,
  ),
  gauge(
    'hearsay_pending_requests',
    'Requests in flight.',
    ({ figures }) => figures.pendingRequests,
  ),
  counter(
    'hearsay_updates_sent_back_total',
    'Updates returned to the client for a later write time.',
    ({ figures }) => figures.updatesSentBack,
  ),
  gauge(
    'hearsay_reachable_replicas',
    'Replicas connected to this front end.',
    ({ figures }) => figures.reachableReplicas,
  ),
  gauge(
    'hearsay_member_reachable',
    '1 while this process has a connection to that member, else 0.',
    ({ figures }) =>
      figures.members.map(({ name, isConnected }) => ({
        labels: { member: name },
        value: isConnected ? 1 : 0,
      })),
    ['member'],
  ),
  gauge('hearsay_connections', 'Open connections.', ({ figures }) => figures.connections),
  counter(
    'hearsay_sent_bytes_total',
    'Bytes sent, by receiver role.',
    ({ figures }) => [
      { labels: { to: 'client' }, value: figures.bytesToClients },
      { labels: { to: 'replica' }, value: figures.bytesToReplicas },
    ],
    ['to'],
  ),
  counter('hearsay_sent_messages_total', 'Messages sent.', ({ figures }) => figures.messagesSent),
  counter(
    'hearsay_sent_frames_total',
    'Frames sent; a frame can hold many messages.',
    ({ figures }) => figures.framesSent,
  ),
  ...oldNames<FrontendFigures>({
    updatesSentBack: 'hearsay_updates_sent_back_total',
    framesSent: 'hearsay_sent_frames_total',
    messagesSent: 'hearsay_sent_messages_total',
    bytesToClients: 'hearsay_sent_bytes_total',
    bytesToReplicas: 'hearsay_sent_bytes_total',
  }),
];
