/**
 * Usage: convert-folder.mjs DATA SOURCE. Runs `hearsay upgrade` for each replica in DATA, as their operators would.
 * SOURCE exports the old service, or a function that gets its version.
 */

import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PROGRAM = fileURLToPath(new URL('../../dist/src/program/main.js', import.meta.url));
const FIRST_PORT = 24_701;
const POSTGRES = 'postgres://hearsay@127.0.0.1:24432/postgres';
const [data, source] = process.argv.slice(2);

// Other data of edition 3 need nothing. These were killed just after version 2 had adopted it.
const hasAdopted = basename(data) === 'adopted';
if (!hasAdopted && /edition(:| =) 3/.test(readFileSync(source, 'utf8'))) process.exit(0);

const replicas = readdirSync(data)
  .filter((name) => /^rm-\d+$/.test(name))
  .flatMap((name) => {
    const identity = ['hearsay.json', 'journal/identity.json']
      .map((file) => join(data, name, file))
      .find(existsSync);
    return identity === undefined ? [] : JSON.parse(readFileSync(identity, 'utf8'));
  });

function serviceFile(version) {
  const file = `${source}.${version}.mjs`;
  writeFileSync(
    file,
    `import * as old from './${basename(source)}';
    export default old.default ?? old.${basename(source, '.mjs').split('-')[1]}(${version});`,
  );
  return file;
}

/** Resolves with the message of a failure, or with null. */
function upgrade(version, { name, createdAt }, flags) {
  const words = [PROGRAM, 'upgrade', '--service', serviceFile(version), '--data', data];
  // The data may be years old.
  const clock = `--clock-offset=${Date.parse(createdAt) - Date.now()}`;
  const state = basename(data).includes('postgres') ? ['--state', POSTGRES] : [];
  return new Promise((resolve) =>
    execFile(
      process.execPath,
      [...words, '--name', name, clock, '--keep-history', '3650d', ...state, ...flags],
      { timeout: 110_000, killSignal: 'SIGKILL' },
      (error, _, stderr) => resolve(error && `${name}: ${stderr}`),
    ),
  );
}

/** Starts with the first version, until the data accept one. */
async function upgradeAs(replica, flags, version = hasAdopted ? 2 : 1) {
  const failure = await upgrade(version, replica, flags);
  const stored = Number(/these data are of version (\d+)/.exec(failure)?.[1]);
  return stored > version ? upgradeAs(replica, flags, stored) : failure;
}

// A restore has not started yet.
if (!replicas.some(({ name }) => name === 'rm-1') && existsSync(join(data, 'initial-state'))) {
  const failure = await upgradeAs({ name: 'rm-1', createdAt: new Date().toISOString() }, [
    '--alone',
  ]);
  if (failure !== null) throw new Error(failure);
}

const mayHaveBranches = /edition: 2/.test(readFileSync(source, 'utf8'));
const members = [];
for (const replica of replicas) {
  const isFirst = replica.name === 'rm-1';
  if (isFirst || !mayHaveBranches) members.push(replica);
  else {
    const failure = await upgradeAs(replica, [
      '--branch',
      '--join',
      '127.0.0.1:1',
      '--keep-identity',
    ]);
    if (failure?.includes('is a voting member')) members.push(replica);
    else if (failure !== null) throw new Error(failure);
  }
}

const addresses = members.map((_, at) => `127.0.0.1:${FIRST_PORT + at}`);
const cluster = members[0]?.clusterId
  ? ['--join', addresses.join()]
  : ['--members', members.map(({ name }, at) => `${name}=${addresses[at]}`).join()];
// The last member of this folder is to catch up after the upgrade.
const absent =
  existsSync(join(data, 'rm-1/backlog')) && members.length === 3 ? members.pop() : null;
const failures = await Promise.all([
  ...members.map((member, at) =>
    upgradeAs(member, [
      '--listen',
      addresses[at],
      ...cluster,
      ...(absent ? ['--without', absent.name] : []),
    ]),
  ),
  absent && upgradeAs(absent, ['--alone', '--keep-identity', ...cluster]),
]);
if (failures.some(Boolean)) throw new Error(failures.join('\n'));
