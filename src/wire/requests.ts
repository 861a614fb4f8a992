/** The common fields of requests: those of clients, and those that replicas are sent. */

import type { SessionId } from '../base/ids.js';
import type { Stamp } from '../timestamp/stamp.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';

/** How fresh a query's answer must be. */
export type Consistency = 'causal' | 'fresh' | 'auto';

export type Arguments = Readonly<Record<string, unknown>>;

/** An update as replicas are asked for it. */
export interface RequestedUpdate {
  readonly session: SessionId;
  readonly n: number;
  readonly answered: number;
  readonly stamp: Stamp;
  readonly prev: VectorTimestamp;
  /** The same past by the other records of the session's updates; absent where there are none. */
  readonly alternative?: VectorTimestamp;
  readonly operation: string;
  readonly args: Arguments;
  readonly user: string;
  readonly timeoutMs: number;
}
