/** Membership changes that take a client more than one request: rebuilding, retiring, enrolling and revoking. */

import { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import { RENEW_BRANCH } from '../../base/text/recovery-command.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { pause } from '../../platform/runtime/retry.js';
import type { ClientToFrontend } from '../../wire/messages.js';
import type { ClusterStatus, MembersChange, MemberStatus } from '../api.js';
import { majorityNotes } from '../status/member-notes.js';

/** Long enough to copy a large state. */
const REBUILD_MS = 600_000;
const POLL_MS = 300;
/** A copy of the history that has made no progress for this long no longer delays a change. */
const STALLED_MS = 10_000;

export interface ClusterAccess {
  readonly scheduler: Scheduler;
  readonly status: () => Promise<ClusterStatus>;
  readonly ask: <Result>(
    make: (requestId: number) => ClientToFrontend,
    timeoutMs?: number,
  ) => Promise<Result>;
  /** The client is open, and still connected to the same cluster. */
  readonly mayGoOn: () => boolean;
}

/** Asks a replica to rebuild itself from another member, and waits until it is back (rule C6). */
export async function rebuildReplica(
  name: Name,
  from: Name,
  cluster: ClusterAccess,
): Promise<MembersChange> {
  const { scheduler } = cluster;
  const before = await cluster.status();
  expectCopyable(reachableMember(before, name), reachableMember(before, from));
  await historyHandedOver(name, cluster);
  const { id } = await cluster.ask<{ id: string }>((requestId) => ({
    kind: 'rebuild',
    name,
    from,
    requestId,
  }));
  const untilMs = scheduler.monotonicMs() + REBUILD_MS;
  while (scheduler.monotonicMs() < untilMs) {
    await pause(scheduler, POLL_MS);
    const status = await statusOrNull(cluster);
    const member = status?.members.find((each) => each.name === name);
    if (status === null || member === undefined) continue;
    if (member.id === id && member.rebuildsFrom === null) {
      throw new HearsayError('REFUSED', `${name} was not rebuilt: ${from} left the cluster first`);
    }
    if (member.id !== id && member.counted === true && member.waitsFor === null) {
      const message = `${name} was rebuilt from ${from} and is a member again`;
      return { epoch: status.epoch, message };
    }
  }
  throw new HearsayError(
    'TIMEOUT',
    `${name} is not back yet. The rebuild continues; /readyz of ${name} shows what it waits for`,
  );
}

/** Waits while other members copy history, because the replica that leaves may have the only copy (rule A30). */
async function historyHandedOver(
  name: Name,
  { scheduler, status }: ClusterAccess,
): Promise<readonly MemberStatus[]> {
  let progress = { copies: '', atMs: 0 };
  for (;;) {
    // Without a status, the change itself reports what is wrong.
    const { members } = await status().catch(() => ({ members: [] }));
    const hasHistory = members.some((member) => member.name === name && member.history);
    // The front end may not have reached a new member yet.
    const copies = members
      .filter((member) => member.name !== name && (member.id === null || member.history?.isCopying))
      .map(({ id, history }) => `${id} ${history?.sinceMs}`)
      .join();
    if (!hasHistory || copies === '') return members;
    const nowMs = scheduler.monotonicMs();
    if (copies !== progress.copies) progress = { copies, atMs: nowMs };
    else if (nowMs - progress.atMs >= STALLED_MS) return members;
    await pause(scheduler, POLL_MS);
  }
}

/** Waits until two other members, or all that remain, have the files of the member that leaves. */
async function filesHandedOver(
  name: Name,
  first: readonly MemberStatus[],
  { scheduler, status }: ClusterAccess,
): Promise<void> {
  let progress = { copies: '', atMs: 0 };
  for (let members = first; ; { members } = await status()) {
    const own = members.find((member) => member.name === name)?.files;
    if (!own?.count) return;
    const others = members.filter((member) => member.name !== name);
    const done = others.filter(
      ({ files }) => files?.isCopying === false && files.missing <= own.missing,
    );
    if (done.length >= Math.min(2, others.length)) return;
    const copies = others.map(({ files }) => `${files?.bytes}`).join();
    const nowMs = scheduler.monotonicMs();
    if (copies !== progress.copies) progress = { copies, atMs: nowMs };
    else if (nowMs - progress.atMs >= STALLED_MS)
      throw new HearsayError(
        'REFUSED',
        `too few other members have the files of ${name}: see hearsay status`,
      );
    await pause(scheduler, POLL_MS);
  }
}

function reachableMember({ members, branches = [] }: ClusterStatus, name: Name): MemberStatus {
  if (branches.some((each) => each.name === name)) {
    throw new HearsayError(
      'REFUSED',
      `${name} is a branch, and only voting members take part in a rebuild; to replace the state of a branch, ${RENEW_BRANCH}`,
    );
  }
  const member = members.find((each) => each.name === name);
  if (member === undefined) {
    const names = members.map((each) => each.name).join(', ');
    throw new HearsayError('INVALID', `there is no member ${name}; there are ${names}`);
  }
  if (member.id !== null) return member;
  throw new HearsayError('REFUSED', `${name} cannot be reached; start it first`);
}

/** Refuses a rebuild in which the replica would leave and then be unable to join. */
function expectCopyable(replica: MemberStatus, donor: MemberStatus): void {
  if (replica.serviceVersion === undefined || donor.serviceVersion === undefined) {
    throw new HearsayError('REFUSED', 'the versions of the replicas are not known yet; try again');
  }
  if (donor.serviceVersion > replica.serviceVersion) {
    const cause = `${donor.name} runs version ${donor.serviceVersion} of the service`;
    throw new HearsayError('REFUSED', `${cause}; upgrade ${replica.name} first`);
  }
  const digests = new Set([replica.serviceDigest ?? null, donor.serviceDigest ?? null]);
  if (donor.serviceVersion === replica.serviceVersion && digests.size > 1 && !digests.has(null)) {
    const cause = `${donor.name} and ${replica.name} run different code of the service`;
    throw new HearsayError('REFUSED', `${cause}; finish the upgrade first`);
  }
}

/** Returns null while the front end is away: the rebuild does not depend on it. */
async function statusOrNull({ status, mayGoOn }: ClusterAccess): Promise<ClusterStatus | null> {
  if (!mayGoOn()) {
    throw new HearsayError('UNAVAILABLE', 'the client has disconnected; the rebuild continues');
  }
  try {
    return await status();
  } catch (error) {
    if (error instanceof HearsayError && !error.definite) return null;
    throw error;
  }
}

/** A live primary answers a request to retire a little sooner than this. */
const RETIRE_MS = 60_000;
/** How long to retry without a primary: longer than any view change. */
const RETIRE_PATIENCE_MS = 30_000;

/** Asks the primary to retire a replica. */
export async function retireReplica(
  name: Name,
  force: boolean,
  cluster: ClusterAccess,
): Promise<MembersChange> {
  const change = { kind: 'change-members', action: 'retire', name, force } as const;
  if (!force) await filesHandedOver(name, await historyHandedOver(name, cluster), cluster);
  const rule = 'retiring a replica needs a majority, even with --force';
  return askPrimary((requestId) => ({ ...change, requestId }), rule, cluster);
}

/** Asks the primary to enrol a branch, or with null to revoke its credential. */
export function setCredential(
  name: Name,
  publicKey: string | null,
  cluster: ClusterAccess,
): Promise<MembersChange> {
  const change = { kind: 'set-credential', name, publicKey } as const;
  const rule = 'enrolling or revoking a branch needs a majority';
  return askPrimary((requestId) => ({ ...change, requestId }), rule, cluster);
}

/** Retries if the primary changes. `rule` begins the error if no majority answers. */
async function askPrimary(
  make: (requestId: number) => ClientToFrontend,
  rule: string,
  cluster: ClusterAccess,
): Promise<MembersChange> {
  const { scheduler, ask, mayGoOn } = cluster;
  const untilMs = scheduler.monotonicMs() + RETIRE_PATIENCE_MS;
  for (;;) {
    try {
      return await ask<MembersChange>(make, RETIRE_MS);
    } catch (error) {
      // The primary may itself be leaving, and go before it answers. The next primary knows the outcome.
      const mayPass = error instanceof HearsayError && error.code === 'UNAVAILABLE' && mayGoOn();
      if (!mayPass) throw error;
      if (scheduler.monotonicMs() >= untilMs) throw await withMajorityRemedy(error, rule, cluster);
    }
    await pause(scheduler, POLL_MS);
  }
}

/** Names the remedies if no majority answers. Otherwise returns `failure`. */
async function withMajorityRemedy(
  failure: HearsayError,
  rule: string,
  { status }: ClusterAccess,
): Promise<HearsayError> {
  const notes = await status().then(majorityNotes, () => []);
  if (notes.length === 0) return failure;
  const message = [rule, ...notes].join('; ');
  return new HearsayError(failure.code, message, { definite: failure.definite, cause: failure });
}
