/** Counts the unsent updates in the logs of a device, and returns nothing else of them. */

import type { LogEntry, SharedLog } from '../../platform/ports/shared-log.js';
import type { Unsent } from '../api.js';
import { readEntry, stateOf } from '../log/format.js';
import { emptyStore, type StoreState } from '../log/state.js';
import { stepStore } from '../log/step.js';

export type OpenUserLog = () => Promise<SharedLog>;

export async function countIn(logs: readonly OpenUserLog[]): Promise<Unsent> {
  const unsent = { users: 0, pending: 0, failed: 0 };
  for (const open of logs) {
    const { pending, failed } = queueIn(await entriesOf(await open()));
    if (pending.length + failed.length > 0) unsent.users++;
    unsent.pending += pending.length;
    unsent.failed += failed.length;
  }
  return unsent;
}

async function entriesOf(log: SharedLog): Promise<LogEntry[]> {
  try {
    return await log.exchange(0, []);
  } finally {
    await log.close();
  }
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
