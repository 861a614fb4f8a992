/** Lets a start ask the members what they run, before this replica listens. */

import { pause } from '../../../platform/runtime/retry.js';
import type { ReplicaHello } from '../../../wire/messages.js';
import { anonymous, askAll } from '../../shared/ask.js';
import type { ReplicaComponents, ReplicaInit } from '../components.js';

/** After a power cut, a member may start a little later than this replica. */
const ATTEMPTS = 10;
const PAUSE_MS = 1000;

export interface AskedMember {
  readonly address: string;
}

/** Returns whether the members' hellos have satisfied the condition. Gives up once all members have answered. */
export async function askMembersUntil(
  components: ReplicaComponents,
  cluster: Pick<ReplicaInit['cluster'], 'seeds'> & { readonly clusterId: string | null },
  members: readonly AskedMember[],
  isEnough: (hellos: readonly ReplicaHello[]) => boolean,
): Promise<boolean> {
  for (let attempt = 0; attempt < ATTEMPTS && members.length > 0; attempt++) {
    const known = members.map(({ address }) => address);
    const addresses = [...new Set([...known, ...(cluster.seeds?.addresses() ?? [])])];
    const { hellos } = await askAll(anonymous(components, cluster.clusterId), addresses);
    const answers = hellos.filter(({ branch }) => branch === undefined);
    if (isEnough(answers)) return true;
    if (answers.length >= members.length) break;
    await pause(components.scheduler, PAUSE_MS);
  }
  return false;
}
