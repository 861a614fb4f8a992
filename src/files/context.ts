/** What the uploads and the views of one tab share. */

import type { HearsayError } from '../base/errors.js';
import type { NamingScope } from '../base/file-reference.js';
import type { Scheduler } from '../platform/ports/scheduler.js';
import type { HeldFiles } from './held-files.js';
import type { Channel } from './pieces.js';
import type { QueuedFiles } from './queued-files.js';

export interface FilesContext extends Pick<Channel, 'user' | 'ask'> {
  readonly scheduler: Scheduler;
  readonly held: HeldFiles;
  readonly queued: QueuedFiles;
  /** Returns the hashes that no row of the user's scopes names, after all the store's done updates. Null if that is unsure. */
  readonly unnamedOf: (hashes: readonly string[]) => Promise<readonly string[] | null>;
  /** Returns the user's scopes that name a hash, under the same conditions. */
  readonly scopesOf: (hash: string) => Promise<readonly NamingScope[] | null>;
  /** Opens the connection for files, if the store is online. Returns whether that connection is up. */
  readonly connect: () => boolean;
  readonly clusterId: () => string | null;
  readonly isOnline: () => boolean;
  readonly isClosed: () => boolean;
  /** Called when the upload of a file has changed. */
  readonly onChange: (hash: string) => void;
  /** Called when a transfer needs another attempt. */
  readonly onWaiting: () => void;
}

/** The attempts at one file's transfer. */
export class Attempts {
  progress: number | null = null;
  error: HearsayError | null = null;
  /** The names of this file in the scopes that its row has reached without the bytes. */
  strandedAs: readonly string[] = [];
  dueMs = 0;
  #pauseMs = 250;

  postpone(nowMs: number, longestMs: number): void {
    this.progress = null;
    this.#pauseMs = Math.min(longestMs, 2 * this.#pauseMs);
    this.dueMs = nowMs + this.#pauseMs;
  }
}
