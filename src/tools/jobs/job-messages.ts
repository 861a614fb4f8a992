/** The messages between a front end and the process of its jobs. */

import type { ErrorCode } from '../../base/errors.js';
import type { JobContext } from '../../engine/service/index.js';
import type { CompiledService } from '../service-file/compiled.js';

export type Method = 'query' | 'update' | 'finish';

/** An error as plain data. Only a HearsayError has a code. */
export interface SentError {
  readonly message: string;
  readonly stack?: string | undefined;
  readonly code?: ErrorCode | undefined;
}

export type ToJobs =
  | { readonly kind: 'load'; readonly compiled: CompiledService }
  | {
      readonly kind: 'run';
      readonly run: number;
      readonly name: string;
      readonly args: unknown;
      readonly context: Omit<JobContext, Method | 'signal'>;
    }
  | { readonly kind: 'abort'; readonly run: number; readonly error: SentError }
  | {
      readonly kind: 'answer';
      readonly call: number;
      readonly value?: unknown;
      readonly error?: SentError;
    };

export type FromJobs =
  | { readonly kind: 'loaded'; readonly names: readonly string[] }
  /** The file cannot be loaded, or an error has escaped a job. The process then exits. */
  | { readonly kind: 'broken'; readonly error: SentError }
  | {
      readonly kind: 'call';
      readonly run: number;
      readonly call: number;
      readonly method: Method;
      readonly name: string;
      /** As JSON. */
      readonly args: string;
    }
  | { readonly kind: 'ended'; readonly run: number; readonly error?: SentError };
