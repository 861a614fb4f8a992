/** Runs long queries outside the replica's thread, each on a view of the state (rule A49). */

import type { ByteSource } from '../../base/byte-source.js';
import type { CallOutcome, QueryCall, RunDetails } from '../../wire/messages.js';

export interface ReaderCall {
  readonly call: QueryCall;
  /** The call's limit of time. */
  readonly ms: number;
}

/** Several calls of one job may share a run (rule A23). */
export interface ReaderJob {
  readonly calls: readonly ReaderCall[];
  readonly view: ByteSource;
  readonly isInMemory: boolean;
}

/** A reader reports a `result` for each call in turn. After an `overrun` or a loss, it reports nothing more. */
export type ReaderEvent =
  | {
      readonly kind: 'result';
      readonly outcome: CallOutcome;
      readonly details: RunDetails;
      readonly tookMs: number;
    }
  | { readonly kind: 'overrun'; readonly what: string }
  | { readonly kind: 'lost'; readonly why: string }
  | { readonly kind: 'fault'; readonly operation: string; readonly error: unknown }
  | {
      readonly kind: 'whole-table';
      readonly operation: string;
      readonly table: string;
      readonly helpfulIndex: readonly string[];
    };

export interface Readers {
  /** False while no new reader could load the replica's build. */
  readonly isUsable: boolean;
  /** Called each second. While `isWanted`, one reader stays alive without a job. */
  keepWarm(isWanted: boolean): void;
  /** Starts a job, and reports its events later. Returns a function that ends the job, unless it has ended. */
  run(job: ReaderJob, onEvent: (event: ReaderEvent) => void): () => void;
}
