import { existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { nameOf } from '../../client/checks.js';
import { orElse } from '../../base/or-else.js';
import { listed } from '../../base/text/phrases.js';
import { printable } from '../../base/text/printable.js';
import { flag, toggle, usageError, type Values } from '../../platform/flags/options.js';
import { address, listOf, processName } from '../../platform/flags/values.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS, SERVE_FLAGS } from '../../server/flags.js';
import { readIdentity } from '../../server/storage/replica-directory.js';
import { hasInitialState } from '../../server/storage/initial-state.js';
import { command } from '../cli/command.js';
import { defaultData } from '../cli/default-data.js';
import { firstPortsOf, PortClaims } from '../cli/ports.js';
import type { Surroundings } from '../cli/surroundings.js';
import { lockDataFolder } from '../cluster/plan.js';
import { loadService } from '../service-file/own-service.js';
import { nextSteps } from './advice.js';
import { loadOldService, type OldService } from './old-service.js';

const HOST = '127.0.0.1';

const OPTIONS = {
  ...SERVE_FLAGS,
  clientListen: flag('--client-listen HOST:PORT', 'ignored, like the other flags of a front end'),
  ...FRONTEND_FLAGS,
  ...REPLICA_FLAGS,
  name: flag(
    '--name NAME',
    'the replica to convert (default: all replicas in the folder of "hearsay up")',
    processName,
  ),
  listen: flag('--listen HOST:PORT', 'address to bind for the other members', address),
  without: flag(
    '--without NAME,…',
    'do not wait for these members',
    listOf(processName, (each) => [each]),
  ).default([]),
  alone: toggle('--alone', 'convert a member that the others have left out; it then rejoins'),
  keepsIdentity: toggle('--keep-identity', 'do not let a branch, or a member with --alone, rejoin'),
};

/** Null if nothing was to convert. */
type Corrections = readonly string[] | null;
type Flags = Values<typeof OPTIONS>;
type ReplicaFlags = Flags & { readonly name: string; readonly data: string };

export const upgradeCommand = command({
  about: 'converts old data, if a start asks for it',
  notes: [
    'Stop all processes. Then run this command at all members at once, with the unchanged service and their flags of "hearsay serve". ' +
      'For the folder of "hearsay up", give only --service and --data.',
    'A branch converts alone, at any time, and then rejoins with all its updates. A repeat after a crash is safe.',
  ],
  options: OPTIONS,

  check({ name, data, listen, branch, alone }) {
    if (name === undefined) {
      if (alone || branch) throw usageError('--alone and --branch need --name');
    } else if (data === null) throw usageError('upgrade needs --data DIR');
    else if (listen === undefined && !alone && !branch)
      throw usageError('upgrade needs --listen HOST:PORT, so that the members find each other');
  },

  async run(flags, surroundings) {
    const { stdout, stderr } = surroundings;
    const old = await loadOldService(() => loadService(flags.service));
    if (flags.keepsIdentity && old.edition === 1)
      throw usageError(
        'calls of edition 1 may have other effects today: leave out --keep-identity',
      );
    const say = (line: string): void => void stderr.write(`${printable(line)}\n`);
    const data = resolve(flags.data ?? (await defaultData(old.service.name, say)));
    const { name } = flags;
    const results =
      name === undefined
        ? await convertFolder(old, { ...flags, data }, surroundings)
        : [await convert(old, { ...flags, data, name }, surroundings)];
    const converted = results.filter((corrections) => corrections !== null);
    if (converted.length > 0 && !old.hasAdopted)
      for (const line of nextSteps(old, [...new Set(converted.flat())]))
        stdout.write(`${printable(line)}\n`);
    if (converted.length > 0 && flags.without.length > 0)
      stdout.write(
        `Fresh reads wait for ${listed(flags.without)}: convert each with --alone and start it, or run "hearsay retire NAME" once the others serve.\n`,
      );
    return 0;
  },
});

async function convert(
  old: OldService,
  flags: ReplicaFlags,
  surroundings: Surroundings,
): Promise<Corrections> {
  const { stdout, stderr, scheduler } = surroundings;
  const { data, state, without, branch: isBranch } = flags;
  // Such a replica runs its calls as the others do.
  const keepsIdentity = flags.keepsIdentity || old.hasAdopted;
  const [name, isAlone] = [nameOf(flags.name), flags.alone || isBranch || old.hasAdopted];
  if (!isBranch && !holdsReplica(data, name) && hasInitialState(data))
    return convertSource(data, surroundings);
  const listen = isAlone ? `${HOST}:0` : (flags.listen ?? '');
  const { convertReplica } = await import('./convert-replica.js');
  const corrections = await convertReplica({
    ...{ old, data, name, state, isBranch, isAlone, without, keepsIdentity, scheduler },
    flags: { ...flags, listen, logDirectory: flags.logDirectory ?? join(data, 'log') },
    say: (line) => void stderr.write(`${name} ${line}\n`),
  });
  const rejoins = isAlone && !keepsIdentity ? ', and rejoins at its next start' : '';
  stdout.write(
    `${name} ${corrections === null ? 'needs no conversion' : `is converted${rejoins}`}\n`,
  );
  return corrections;
}

/** The journal has a copy of the identity, and a successor takes a missing directory's place. */
const holdsReplica = (data: string, name: string): boolean =>
  [name, `${name}.next`].some((each) => existsSync(join(data, each, 'journal')));

async function convertSource(data: string, surroundings: Surroundings): Promise<Corrections> {
  const { convertInitialState } = await import('./old-initial-state.js');
  const corrections = await convertInitialState(data, surroundings);
  surroundings.stdout.write(
    `the initial state ${corrections === null ? 'needs no conversion' : 'is converted'}\n`,
  );
  return corrections;
}

/** Converts the replicas that `hearsay up` would start, which names its members `rm-N` and its branches `br-N`. */
async function convertFolder(
  old: OldService,
  flags: Flags & { readonly data: string },
  surroundings: Surroundings,
): Promise<Corrections[]> {
  const { data } = flags;
  const names = orElse(() => readdirSync(data), []).filter(
    (name) => /^(?:rm|br)-\d+$/.test(name) && holdsReplica(data, name),
  );
  if (names.length === 0 && !hasInitialState(data))
    throw new HearsayError(
      'INVALID',
      `${data} holds no replica of "hearsay up": check --data, or give --name; "hearsay restore" converts a backup by itself`,
    );
  const [unlock, claims] = [await lockDataFolder(data), new PortClaims()];
  try {
    const present = names.filter((name) => name.startsWith('rm-') && !flags.without.includes(name));
    const wanted = { from: firstPortsOf(surroundings.environment).replica, count: present.length };
    const [ports = []] = await claims.find(HOST, [wanted]);
    const members = present.map((name, at) => ({ name, address: `${HOST}:${ports[at]}` }));
    const identities = await Promise.all(
      present.map((name) =>
        readIdentity({ path: join(data, name), service: old.service.name, name }),
      ),
    );
    const isListed = identities.some((identity) => identity?.clusterId === null);
    const source = names.some((name) => name.startsWith('rm-'))
      ? []
      : [convertSource(data, surroundings)];
    const cluster = isListed ? { members } : { join: members.map((member) => member.address) };
    return await Promise.all([
      ...source,
      ...names.map((name) => {
        const listen = members.find((member) => member.name === name)?.address;
        const branch = name.startsWith('br-');
        const own = { ...flags, ...cluster, name, branch, alone: listen === undefined };
        return convert(old, { ...own, ...(listen && { listen }) }, surroundings);
      }),
    ]);
  } finally {
    claims.release();
    await unlock();
  }
}
