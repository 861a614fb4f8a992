/**
 * Gives up a second cluster. A founder that lost its disk may found one, and learns of the first cluster when its old
 * peers dial it (rule C1). Data that clients wrote in the meantime are kept until an operator chooses a cluster.
 */

import { FatalError } from '../../../base/errors.js';
import { memberOf, type Name, type Origin } from '../../../base/ids.js';
import { bodiesIn } from '../../../log/forced-log.js';
import { replicasIn } from '../../../log/membership.js';
import type { LogRecord, UpdateBody } from '../../../log/record.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';
import type {
  Identity,
  ReplicaStorage,
  OpenStorage,
} from '../../../platform/ports/replica-storage.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { Asker } from '../../shared/ask.js';
import { type FirstCluster, isMissed } from '../../shared/which-cluster.js';
import { unsharedUpdates } from './own-updates.js';
import { encodeUpdates, readUpdates, RESUBMIT } from './stored-updates.js';
import { readMetadata, writeMetadata } from '../metadata.js';

/** All that clients wrote to a cluster whose founder is its only member. */
export interface Written {
  readonly causal: readonly LogRecord[];
  readonly forced: readonly UpdateBody[];
  /** True if the logs were never compacted, so the lists are complete. */
  readonly isWhole: boolean;
}

/** Returns null if the cluster ever had another member, because the founder cannot give it up alone. */
export function writtenToFounder(state: ReplicaState): Written | null {
  const { self, membership, forced, log } = state;
  const members = replicasIn(membership.configuration);
  const isOwn = (origin: Origin): boolean => memberOf(origin) === self.memberId;
  const closed = [...membership.settled.keys(), ...membership.dropped.keys()];
  const isAlone = members.length === 1 && members[0]?.id === self.memberId;
  if (!isAlone || membership.generation > 0 || membership.proposed !== null) return null;
  if (!closed.every(isOwn)) return null;
  const { base, op } = forced.log;

  return {
    causal: unsharedUpdates(state, []),
    forced: bodiesIn(forced.log.slice(base + 1, op)),
    isWhole: log.base === 0 && base === 0,
  };
}

const isEmpty = ({ causal, forced, isWhole }: Written): boolean =>
  isWhole && causal.length + forced.length === 0;

export const describeFirstCluster = (name: Name, { clusterId, teller }: FirstCluster): string =>
  `cluster ${clusterId} already exists, and ${teller} reports ${name} as a missing member`;

type Founder = Asker & { readonly storage: ReplicaStorage; readonly sink: EventSink };

/**
 * Stops the founder of a second cluster. Rejects with FatalError if clients wrote
 * data and `--replace` was not given.
 */
export async function giveUpSecond(
  driver: { kill(keep: () => Promise<void>): Promise<void> },
  written: Written,
  first: FirstCluster,
  { identity, journal }: OpenStorage,
  { name, storage, sink, replaces }: Founder,
): Promise<void> {
  const { causal, forced } = written;
  await driver.kill(async () => {
    if (isEmpty(written)) return;
    await journal.writeMeta(RESUBMIT, encodeUpdates(causal));
    await writeMetadata(journal, 'first-cluster', first);
  });
  if (forced.length > 0) {
    const where = await storage.keep('lost-forced', forced);
    const what = `cluster ${identity.clusterId} has answered forced updates (${forced.length})`;
    sink.say('error', `${what}, which cannot move to another cluster: they are saved in ${where}`);
  }
  if (!isEmpty(written) && !replaces) throw twoClustersError(name, identity, storage, first);
  sink.say('warn', `gives up cluster ${identity.clusterId}: ${describeFirstCluster(name, first)}`);
  if (!written.isWhole)
    sink.say(
      'error',
      `resubmits only the updates in its log; the older updates of ${identity.clusterId} stay in the archived ${storage.where}`,
    );
  // Otherwise the next start would serve it again.
  if (isEmpty(written)) await storage.putAway();
}

/** The findings of a start whose data are of a second cluster. */
export interface GivenUp {
  readonly first: FirstCluster;
  readonly takeOver: readonly LogRecord[];
}

/**
 * Checks at a start whether the data belong to a second cluster. Returns null if they can be served. Rejects with
 * FatalError while the operator has not decided.
 */
export async function resolveSecondCluster(
  { identity, journal }: OpenStorage,
  founder: Founder,
): Promise<GivenUp | null> {
  const { name, storage, replaces } = founder;
  const first = await readMetadata(journal, 'first-cluster');
  if (first === null) return null;
  if (replaces) {
    const takeOver = await readUpdates(journal, RESUBMIT);
    await journal.close();
    return { first, takeOver };
  }
  if (await isMissed(founder, name, first)) throw twoClustersError(name, identity, storage, first);
  await writeMetadata(journal, 'first-cluster', null);
  return null;
}

function twoClustersError(
  name: Name,
  { clusterId: second }: Identity,
  { where }: ReplicaStorage,
  { clusterId, teller }: FirstCluster,
): FatalError {
  return new FatalError(
    `there are two clusters: ${name} founded ${second} without its old disk, while ${clusterId}, of which ` +
      `${teller} is a member, counts ${name} as a member. Clients have written to both, so ${name} serves ` +
      `neither. To keep ${clusterId}, start ${name} with --replace: it joins, resubmits the causal updates in its ` +
      `log, and archives ${where} with the rest. To keep ${second} and give up the data of ${clusterId}, stop all replicas of ` +
      `${clusterId}, or retire ${name} there, and start ${name} again`,
  );
}
