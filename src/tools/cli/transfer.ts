/** Temporary storage and a progress display for the commands that move a whole state. */

import { tmpdir } from 'node:os';
import type { OnProgress, Spool } from '../../base/byte-source.js';
import { FileSpool } from '../../platform/files/file-bytes.js';
import { nearestFolder } from '../../platform/files/nearest-folder.js';
import type { Surroundings } from './surroundings.js';

/** Time between two updates of a terminal's line, and between two lines of a log. */
const TERMINAL_MS = 100;
const LOG_MS = 5000;

const CLEAR_LINE = '\r\u001B[K';

export interface Transfer {
  readonly newSpool: () => Spool;
  /** Returns a function that shows the progress of one step, such as `downloading`. */
  progressOf(step: string): OnProgress;
  warn(line: string): void;
}

export interface DiskTransfer extends Transfer {
  /** The folder for temporary files. */
  readonly folder: string;
  /** Registers a cleanup. Cleanups run in reverse order. */
  onEnd(cleanUp: () => void): void;
}

/**
 * Runs `action`, then frees its spools and clears the display. Spools go to the disk of `target`, because the
 * system's temporary folder is often small or in memory.
 */
export async function transferring<Result>(
  target: string | null,
  { stderr, scheduler }: Pick<Surroundings, 'stderr' | 'scheduler'>,
  action: (transfer: DiskTransfer) => Promise<Result>,
): Promise<Result> {
  const cleanUps: (() => void)[] = [];
  const onEnd = (cleanUp: () => void): void => void cleanUps.unshift(cleanUp);
  const folder = target === null ? tmpdir() : nearestFolder(target);
  const [before, after, periodMs] =
    stderr.isTTY === true ? [CLEAR_LINE, '', TERMINAL_MS] : ['', '\n', LOG_MS];
  let shownAtMs = scheduler.monotonicMs();
  try {
    return await action({
      newSpool() {
        const spool = new FileSpool(folder);
        onEnd(() => spool.close());
        return spool;
      },
      folder,
      onEnd,
      progressOf: (step) => (words) => {
        if (scheduler.monotonicMs() - shownAtMs < periodMs) return;
        shownAtMs = scheduler.monotonicMs();
        stderr.write(`${before}${step}: ${words}${after}`);
      },
      warn: (line) => void stderr.write(`${before}${line}\n`),
    });
  } finally {
    if (stderr.isTTY === true) stderr.write(CLEAR_LINE);
    for (const cleanUp of cleanUps) cleanUp();
  }
}
