/**
 * Which cluster is at the addresses that a process was told: all are asked, for the first to answer may
 * belong to a second cluster beside the one that is meant (rule C1).
 */

import type { Name } from '../../base/ids.js';
import type { Scheduler } from '../../ports/scheduler.js';
import type { ReplicaHello } from '../../wire/messages.js';
import { type Asker, ASKS, askReplica } from './ask-replica.js';

/** Once one has answered the others get so long: healthy ones take milliseconds. */
const OTHERS_MS = 1000;

export type Surveyed =
  /** Nobody is there who says. */
  | { readonly kind: 'none' }
  | { readonly kind: 'one'; readonly clusterId: string }
  /** `words` name them, and where they are. */
  | { readonly kind: 'several'; readonly words: string };

export type SurveyAsker = Pick<Asker, 'transport' | 'scheduler' | 'service'>;

export async function surveyClusters(
  asker: SurveyAsker,
  addresses: readonly string[],
): Promise<Surveyed> {
  const hellos: ReplicaHello[] = [];
  const wish = { ...asker, name: ASKS, initialHash: null, replaces: true, clusterId: null };
  let onFirst = (): void => {};
  const first = new Promise<void>((resolve) => {
    onFirst = resolve;
  });
  const all = addresses.map(async (address) => {
    try {
      const { conversation, hello } = await askReplica(wish, address);
      conversation.close('only asked which cluster is there');
      hellos.push(hello);
      onFirst();
    } catch {
      // Nobody is there, or it waits itself, or it is of something else.
    }
  });
  const patience = first.then(() => pause(asker.scheduler, OTHERS_MS));
  await Promise.race([Promise.all(all), patience]);
  return clustersOf(hellos);
}

/** The clusters that these replicas belong to, by their word. */
export function clustersOf(hellos: readonly ReplicaHello[]): Surveyed {
  const clusters = new Map<string, ReplicaHello[]>();
  for (const hello of hellos) {
    const { clusterId } = hello.cluster;
    clusters.set(clusterId, [...(clusters.get(clusterId) ?? []), hello]);
  }
  const standing = [...clusters].filter(([id, told]) => !isSecond(told, hellos, id));
  const [only] = standing;
  if (only === undefined) return { kind: 'none' };
  if (standing.length === 1) return { kind: 'one', clusterId: only[0] };
  const places = standing.map(([id, told]) => {
    const members = told.map(({ name, address }) => `${name} (${address})`);
    return `${id} at ${members.sort().join(', ')}`;
  });
  return { kind: 'several', words: places.sort().join(' and ') };
}

/** A founder alone whom another cluster misses: it gives way as soon as it hears of that. */
function isSecond(
  told: readonly ReplicaHello[],
  hellos: readonly ReplicaHello[],
  clusterId: string,
): boolean {
  const [founder, ...others] = told;
  if (founder === undefined || others.length > 0 || founder.members.length > 1) return false;
  const isMissing = (name: Name, { members }: ReplicaHello): boolean =>
    members.length > 1 && members.some((member) => member.name === name);
  return hellos.some(
    (hello) => hello.cluster.clusterId !== clusterId && isMissing(founder.name, hello),
  );
}

const pause = (scheduler: Scheduler, forMs: number): Promise<void> =>
  new Promise((resolve) => {
    scheduler.after(forMs, resolve);
  });
