/** What the uploads and the views of one tab share. */

import type { HearsayError } from '../base/errors.js';
import type { Scheduler } from '../platform/ports/scheduler.js';
import type { HeldFiles } from './held-files.js';
import type { Channel } from './pieces.js';

export interface FilesContext extends Pick<Channel, 'user' | 'ask'> {
  readonly scheduler: Scheduler;
  readonly held: HeldFiles;
  /** Opens the connection for files, if the store is online. Returns whether that connection is up. */
  readonly connect: () => boolean;
  readonly clusterId: () => string | null;
  readonly isOnline: () => boolean;
  readonly isClosed: () => boolean;
  readonly onChange: () => void;
}

/** The attempts at one file's transfer. */
export class Attempts {
  progress: number | null = null;
  error: HearsayError | null = null;
  dueMs = 0;
  #pauseMs = 250;

  postpone(nowMs: number, longestMs: number): void {
    this.progress = null;
    this.#pauseMs = Math.min(longestMs, 2 * this.#pauseMs);
    this.dueMs = nowMs + this.#pauseMs;
  }
}
