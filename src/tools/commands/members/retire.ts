import { HearsayError } from '../../../base/errors.js';
import type { BackupClient, ClusterStatus, MembersChange } from '../../../client/api.js';
import { awaitedNote } from '../../../client/status/member-notes.js';
import { printable } from '../../../base/text/printable.js';
import { argument, flag, toggle } from '../../../platform/flags/options.js';
import { processName } from '../../../platform/flags/values.js';
import { command, JSON_OUTPUT } from '../../cli/command.js';
import { changeMembers, CLUSTER } from '../../cli/reach.js';
import type { Surroundings } from '../../cli/surroundings.js';
import { isConfirmed } from '../confirmation.js';
import { noteRevocation } from './note-revocation.js';

export const retireCommand = command({
  about: 'removes a running or dead replica or branch from the cluster for good',
  notes: [
    'A running replica hands over its updates, renames its data folder to NAME.retired-DATE and exits.',
    'A replica that holds unsettled updates stays: first settle them with "hearsay unsettled".',
    'The cluster awaits the updates of an unreachable replica, until you give --force.',
    'Retiring a branch needs an answer from every voting member, unless you give --force.',
    'A branch that was away hands in its updates and rejoins if it returns. To lock it out, give --revoke.',
    'Exit status: 0 retired, 2 no such replica, 3 outcome unknown (safe to retry).',
  ],
  options: {
    name: argument('NAME', 'the name of the replica to retire', processName).required(),
    force: toggle('--force', 'give up the updates that only unreachable replicas hold'),
    revoke: toggle(
      '--revoke',
      "first revoke the branch's credential, for a stolen branch; implies --force",
    ),
    clusterKey: flag(
      '--cluster-key FILE',
      'with --revoke: the key file of the voting members, which then keeps the branch out after a restore too',
    ).defaultFrom('HEARSAY_CLUSTER_KEY'),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  run({ name, force, revoke, clusterKey, cluster, json }, surroundings) {
    return changeMembers({ cluster, json }, surroundings, async (client) => {
      if (revoke) return revokeBranch(client, name, clusterKey, surroundings);
      const before = await client.status();
      await checkHeldUpdates(client, before, name, surroundings);
      const warning = lastCopyWarning(before, name);
      if (warning !== null) {
        surroundings.stderr.write(`${printable(warning)}\n`);
        if (!force && !json && !(await isConfirmed('Retire it anyway?', surroundings))) {
          throw new HearsayError('REFUSED', `${name} was not retired`);
        }
      }
      const change = await client.retire(name, { force });
      if (force) warnOfHome(client, before, name, surroundings);
      const isSilent =
        before.members.some((each) => each.name === name && each.id === null) ||
        before.branches?.some((each) => each.name === name && each.absentSinceMs !== null);
      const { members } = isSilent ? await client.status().catch(() => before) : before;
      if (!force && members.some(({ awaited }) => awaited?.includes(name)))
        surroundings.stderr.write(`${awaitedNote(name)}\n`);
      const isBranch = before.branches?.some((each) => each.name === name) === true;
      return isBranch ? { ...change, message: `the branch ${name} is retired` } : change;
    });
  },
});

/** A branch that the cluster cannot reach may still be selling (rule Q3). */
function warnOfHome(
  { operations }: BackupClient,
  { members, branches = [] }: ClusterStatus,
  name: string,
  { stderr }: Surroundings,
): void {
  const isAway =
    branches.some((each) => each.name === name && each.absentSinceMs !== null) ||
    members.some(({ awaited }) => awaited?.includes(name));
  if (isAway && operations.some(({ home }) => home !== undefined))
    stderr.write(
      `warning: the office now runs the home ${name}. If that branch still runs, stop it, because both would issue the same numbers\n`,
    );
}

/** Revokes first, so that the branch stays out even if its retirement fails (rule M6). */
async function revokeBranch(
  client: BackupClient,
  name: string,
  keyFile: string | null,
  surroundings: Surroundings,
): Promise<MembersChange> {
  const { stderr } = surroundings;
  const { revokedKeys = [], ...revocation } = await client.setCredential(name, null);
  for (const line of await noteRevocation(name, revokedKeys, keyFile, surroundings))
    stderr.write(`${printable(line)}\n`);
  const { members } = await client.status();
  const away = members.filter(({ id }) => id === null).map((member) => member.name);
  if (away.length > 0)
    stderr.write(
      `warning: ${away.join(', ')} did not answer, and may admit ${name} until they reach the other members again\n`,
    );
  try {
    const retirement = await client.retire(name, { force: true });
    return { ...retirement, message: `the branch ${name} is revoked and retired` };
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    // The branch has never joined.
    if (error.code === 'INVALID') return revocation;
    const { code, message, definite } = error;
    throw new HearsayError(code, `${revocation.message}, but the retirement failed: ${message}`, {
      definite,
    });
  }
}

/** Rejects if the replica is connected and holds unsettled updates, because it would only rejoin (rule D13). */
async function checkHeldUpdates(
  client: BackupClient,
  { members, branches = [] }: ClusterStatus,
  name: string,
  { stderr }: Surroundings,
): Promise<void> {
  const report =
    members.find((each) => each.name === name) ??
    branches.find((each) => each.name === name)?.health;
  const { unsettledUpdates = 0, lostUpdates = 0 } = report ?? {};
  if (lostUpdates > 0)
    stderr.write(`warning: ${name} has lost an estimated ${lostUpdates} updates to damage\n`);
  if (unsettledUpdates === 0) return;
  const holds = `${name} holds ${unsettledUpdates} unsettled updates`;
  // A branch's report may be some seconds old.
  const page = await client
    .unsettledAt(name, { action: 'list', ids: [], from: 0 })
    .catch((error: unknown) => {
      // The replica cannot read its list.
      if (error instanceof HearsayError && error.code === 'REFUSED') throw error;
      return null;
    });
  if (page === null) stderr.write(`warning: ${holds}, which stay on its disk until it returns\n`);
  else if (page.updates.length > 0)
    throw new HearsayError(
      'REFUSED',
      `${holds}, which no other replica has: first resubmit or discard them with "hearsay unsettled"`,
    );
}

/** Returns a warning if at most one reachable replica would remain, otherwise null. */
function lastCopyWarning({ members }: ClusterStatus, name: string): string | null {
  const others = members.filter((member) => member.name !== name);
  const left = others.filter(({ status }) => status.value !== 'UNREACHABLE');
  if (others.length === members.length || others.length === 0 || left.length > 1) return null;
  const [last] = left;
  return last === undefined
    ? `without ${name} no reachable replica is left: updates that only ${name} holds may be lost`
    : `without ${name} only ${last.name} holds the data: there is no other copy if its disk is lost`;
}
