/** Compares what an office and its branches have stored about each other. */

import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import type { BackupClient, Client } from '../../../src/client/api.js';
import { connect } from '../../../src/client/connect.js';
import { openTokenKeys } from '../../../src/platform/access/key-files.js';
import { until } from '../../tools/cli/hearsay-process.js';
import { PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import { type Fixture, type Health, keyFileOf, type Logins } from './fixture.js';
import { run } from './recording.js';

/** A public key that no fixture has enrolled. */
const OTHER_KEY = 'A'.repeat(43);

const codeOf = (error: unknown): unknown => (error instanceof HearsayError ? error.code : error);

async function userOf(url: string, token: string): Promise<string> {
  await using client = await connect(url, { timeoutMs: PATIENT.timeoutMs, token });
  return ((await client.query('who')).value as { user: string }).user;
}

/** `url` is the branch, which reaches neither its office nor the identity provider. */
export async function expectLogins(url: string, data: string, logins: Logins): Promise<void> {
  for (const [user, token] of Object.entries(logins.users))
    expect(await userOf(url, token)).to.equal(user);
  const { revoked } = openTokenKeys(join(data, keyFileOf('rm-1', false)), console.error)();
  for (const [user, token] of Object.entries(logins.revoked)) {
    expect(await userOf(url, token).catch(String), 'at the branch').to.include('revoked');
    expect(
      revoked.map((each) => 'user' in each && each.user),
      'in the key file',
    ).to.include(user);
  }
}

async function healthAt(client: Client, wanted: Health): Promise<Health> {
  const { branches = [] } = await client.status();
  return Object.fromEntries(
    branches.map(({ name, health }) => [
      name,
      Object.fromEntries(
        Object.entries(health ?? {}).filter(([key]) => key in (wanted[name] ?? {})),
      ),
    ]),
  );
}

export async function expectHealth(client: Client, wanted: Health): Promise<void> {
  let found: Health = {};
  const isFound = async (): Promise<true | null> =>
    isDeepStrictEqual((found = await healthAt(client, wanted)), wanted) || null;
  await until('the reports', isFound).catch(() => {});
  expect(found, "the branches' reports").to.deep.equal(wanted);
}

/** An enrolled name refuses another key. A revocation passes only for a name that has had a credential. */
export async function expectCredentials(
  client: BackupClient,
  { enrolled, revoked }: NonNullable<Fixture['credentials']>,
): Promise<void> {
  for (const name of enrolled)
    expect(await client.setCredential(name, OTHER_KEY).catch(codeOf), name).to.equal('REFUSED');
  for (const name of revoked) {
    await client.setCredential(name, null);
    await client.setCredential(name, OTHER_KEY);
  }
}

export async function expectRefillable(
  installation: Installation,
  file: string,
  branches: readonly string[],
): Promise<void> {
  const data = mkdtempSync(installation.path('refillable-'));
  const stdout = await run('restore', file, '--refill', '--data', data);
  expect(stdout).to.include(`${branches.join(', ')} will resend`);
}
