/** What the thread that talks to PostgreSQL is told, and answers. */

import type { MessagePort } from 'node:worker_threads';
import type { PageChanges } from './page-file.js';

export interface PostgresPlace {
  /** `postgres://USER:PASSWORD@HOST:PORT/DATABASE`, or another URL that psql accepts. */
  readonly url: string;
  readonly schema: string;
  /** How long a read or save is retried. @default 30 s */
  readonly patienceMs?: number;
}

/** Places in `answered`. */
export const [READS, SAVES] = [0, 1] as const;

/** What the thread begins with. */
export interface ThreadData extends PostgresPlace {
  /** Reads are asked for here. */
  readonly reads: MessagePort;
  /** How many reads were answered, and how many saves have ended: who asked for one sleeps until it changes. */
  readonly answered: Int32Array;
}

export interface ReadRequest {
  /** Ascending page numbers. */
  readonly numbers: readonly number[];
}

export type ReadAnswer =
  | { readonly kind: 'pages'; readonly bytes: Uint8Array }
  | { readonly kind: 'failed'; readonly message: string };

export type SaveRequest = PageChanges;

/** Of the thread as a whole: `opened` first, then one for each save. */
export type ThreadAnswer =
  | { readonly kind: 'opened'; readonly head: Uint8Array | null; readonly pageCount: number }
  | { readonly kind: 'saved' }
  | { readonly kind: 'failed'; readonly message: string };
