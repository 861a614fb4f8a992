/** Counts the unsent updates and files of a device, and returns nothing else of them. */

import type { LogEntry, SharedLog } from '../../platform/ports/shared-log.js';
import type { Unsent } from '../api.js';
import { readEntry, stateOf } from '../log/format.js';
import { emptyStore, type StoreState } from '../log/state.js';
import { stepStore } from '../log/step.js';

export interface UserLog {
  /** The user as this storage names it: in a folder, by a digest. */
  readonly owner: string;
  readonly open: () => Promise<SharedLog>;
}

export interface FileCounts {
  readonly unsent: number;
  /** Only those that an update has named. */
  readonly unattached: number;
}

export const NO_FILES: FileCounts = { unsent: 0, unattached: 0 };

export async function countIn(
  logs: readonly UserLog[],
  countFiles: (owner: string) => Promise<FileCounts>,
): Promise<Unsent> {
  const unsent = { users: 0, pending: 0, failed: 0 };
  let files = 0;
  for (const { owner, open } of logs) {
    // The lock of a folder's log also covers the files.
    const log = await open();
    try {
      const { pending, failed } = queueIn(await log.exchange(0, []));
      const own = await countFiles(owner);
      if (pending.length + failed.length + own.unsent > 0) unsent.users++;
      unsent.pending += pending.length;
      unsent.failed += failed.length;
      files += own.unsent + own.unattached;
    } finally {
      await log.close();
    }
  }
  return files === 0 ? unsent : { ...unsent, files };
}

function queueIn(entries: readonly LogEntry[]): Pick<StoreState, 'pending' | 'failed'> {
  let state = emptyStore();
  for (const { position, text } of entries) {
    const entry = readEntry(text);
    if (entry.kind === 'summary') state = stateOf({ ...entry, answers: [] });
    else if (entry.kind !== 'answer') stepStore(state, entry, position, (_, value) => value);
  }
  return state;
}
