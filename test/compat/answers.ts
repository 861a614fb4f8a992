/** What the tests of releases ask a running cluster. */

import type { Client } from '../../src/client/api.js';
import type { Change } from '../../src/wire/history/change.js';
import { until } from '../tools/cli/hearsay-process.js';

export const PATIENT = { timeoutMs: 60_000, consistency: 'fresh' } as const;

export interface Identity {
  readonly clusterId: string;
  readonly members: readonly string[];
}

/**
 * Waits until all members have one state. A replica that cannot read its data rejoins with a copy and answers
 * rightly, so only its new identity shows the loss.
 */
export const agreedIdentity = (client: Client): Promise<Identity> =>
  until('all members to have one state', async () => {
    const { clusterId, members } = await client.status({ hash: true });
    const hashes = new Set(members.map(({ stateHash }) => stateHash));
    if (hashes.size !== 1 || hashes.has(null)) return null;
    return { clusterId, members: members.map(({ id }) => String(id)).sort() };
  });

export async function feedOf(client: Client, after?: string): Promise<Change[]> {
  const changes: Change[] = [];
  for await (const change of client.changes(after === undefined ? {} : { after }))
    changes.push(change);
  return changes;
}
