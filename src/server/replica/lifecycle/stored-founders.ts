/**
 * Opens stored data that know their first members by name alone, from `--members` (rule C7). A start adds the
 * identities to epoch 1, and the cluster is then like any other.
 */

import { isError } from '../../../base/any-realm.js';
import { FatalError } from '../../../base/errors.js';
import { type MemberId, memberIdOf, type Name, nameOf } from '../../../base/ids.js';
import { ForcedLog, NO_FORCED } from '../../../log/forced-log.js';
import { founded } from '../../../log/membership.js';
import type { OpenStorage } from '../../../platform/ports/replica-storage.js';
import { pause } from '../../../platform/runtime/retry.js';
import type { SnapshotState } from '../../../replica/state.js';
import type { Recovered } from '../../../replica/step.js';
import type { MemberAddress } from '../../../wire/messages.js';
import { anonymous, helloAt, PeerRefusal } from '../../shared/ask.js';
import { readMetadata, writeMetadata } from '../metadata.js';
import { hasNoCluster } from './cluster-probe.js';
import type { LifecycleContext } from './context.js';

const PAUSE_MS = 200;

/** Stands for a founder whose identity is lost. Its successor replaces it like any dead member. */
const lostFounder = (name: Name): MemberId => memberIdOf(name, 'lost');

export async function withFounders(
  context: LifecycleContext,
  openStorage: OpenStorage,
  stored: Recovered,
): Promise<SnapshotState> {
  const { journal } = openStorage;
  const { snapshot } = stored;
  const membership = snapshot.membership ?? founded([], 1);
  if (membership.configuration.epoch > 1) return snapshot;
  let ids = (await readMetadata(journal, 'founders')) ?? membersOfSecondEpoch(stored);
  if (ids === null) {
    ids = await askFounders(context, openStorage);
    // `hearsay upgrade` may have left members out, whose identities are not lost.
    if (context.components.upgrade === undefined) await writeMetadata(journal, 'founders', ids);
  }
  const members = ids.map((id) => ({ name: nameOf(id), id, address: '' }));
  const configuration = { ...membership.configuration, members };
  return { ...snapshot, membership: { ...membership, configuration } };
}

/** The entry that follows an epoch of names has the identities of the same members. */
function membersOfSecondEpoch({ snapshot, transitions }: Recovered): readonly MemberId[] | null {
  const log = new ForcedLog(snapshot.forced ?? NO_FORCED);
  for (const transition of transitions) log.apply(transition);
  for (const entry of log.slice(log.base + 1, log.op)) {
    if (entry.kind === 'change' && entry.change.kind === 'configure')
      return entry.change.configuration.members.map(({ id }) => id);
  }
  return null;
}

/** Waits until every founder has answered, or until one of them has reached a later epoch. */
async function askFounders(
  context: LifecycleContext,
  { identity }: OpenStorage,
): Promise<readonly MemberId[]> {
  const { components, init } = context;
  const { listed } = init.cluster;
  const asker = anonymous(components, context.clusterIdOf(identity));
  const ids = new Map([[init.name, memberIdOf(init.name, identity.nonce)]]);
  const awaited = (): MemberAddress[] =>
    listed.filter(({ name }) => !ids.has(name) && components.upgrade?.awaits(name) !== false);
  let hasMovedOn = false;
  const ask = async ({ name, address }: MemberAddress): Promise<void> => {
    const answer = await helloAt(asker, address);
    let id = answer instanceof PeerRefusal ? answer.notServing?.founderId : null;
    if (hasNoCluster(answer)) id = lostFounder(name);
    if (!isError(answer)) {
      id = answer.joins === null ? answer.memberId : lostFounder(answer.name);
      hasMovedOn ||= answer.cluster.epoch > 1;
    }
    if (id != null && nameOf(id) === name) ids.set(name, id);
  };
  for (;;) {
    await Promise.all(awaited().map(ask));
    if (context.isStopped) throw new FatalError('this process is stopping');
    const names = awaited().map(({ name }) => name);
    if (hasMovedOn || names.length === 0) break;
    context.waitFor(
      `${names.join(', ')} of --members to start once, with data or with an empty directory`,
    );
    await pause(components.scheduler, PAUSE_MS);
  }
  return listed.map(({ name }) => ids.get(name) ?? lostFounder(name));
}
