import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { SignJWT } from 'jose';
import { createToken } from '../../../src/platform/access/create-token.js';
import { openTokenKeys, tokenKeyOf } from '../../../src/platform/access/key-files.js';
import { drawSecret, keyOf } from '../../../src/platform/access/shared-keys.js';
import { makeToken, readToken, type TokenWish } from '../../../src/platform/access/tokens.js';
import { credentialsFrom } from '../../../src/tools/cli/secret-files.js';
import { RealScheduler } from '../../../src/platform/runtime/system.js';
import { refusalOf, runLine } from '../../tools/cli/command-line.js';
import { FakeSurroundings } from '../../tools/cli/fake-surroundings.js';
import { SAVED_FORMS } from './saved-forms.js';

const key = keyOf(drawSecret());
const keys = { keys: [key], revoked: [] };
const wish = (more: Partial<TokenWish> = {}): TokenWish => ({
  ...{ user: '42', role: 'user', untilMs: Date.now() + 60_000 },
  ...more,
});

const refusal = async (token: string | undefined, known = keys): Promise<string> => {
  const error: unknown = await readToken(known, token).catch((reason: unknown) => reason);
  expect(error).to.include({ code: 'UNAUTHORIZED' });
  return (error as Error).message;
};

describe('a token', () => {
  it('says who somebody is, and whether the cluster is his to run', async () => {
    const user = await readToken(keys, await makeToken(key, wish(), 'a'));
    expect(user).to.include({ user: '42', isAdministrator: false, id: 'a' });
    const admin = await readToken(keys, await makeToken(key, wish({ role: 'admin' }), 'b'));
    expect(admin).to.include({ isAdministrator: true });
  });

  it('carries claims, which cannot replace its role, user or expiry', async () => {
    const claims = { roles: ['manager'], role: 'admin', sub: 'eve', exp: 1 };
    const admitted = await readToken(keys, await makeToken(key, wish({ claims }), 'a'));
    expect(admitted).to.deep.include({ user: '42', isAdministrator: false, claims });
    expect((await readToken(keys, await makeToken(key, wish(), 'b'))).claims).to.deep.equal({});
  });

  it('is needed, and counts for its time only', async () => {
    expect(await refusal(undefined)).to.match(
      /a token is needed here \(--token.*Authorization: Bearer/,
    );
    const token = await makeToken(key, wish({ untilMs: Date.now() - 2000 }), 'a');
    expect(await refusal(token)).to.match(/has expired: .*hearsay token make/);
  });

  it('is refused where another key has signed it, also under the name of a right one', async () => {
    const other = keyOf(drawSecret());
    expect(await refusal(await makeToken(other, wish(), 'a'))).to.match(
      /a key that this cluster does not accept/,
    );
    const forged = await makeToken({ id: key.id, secret: other.secret }, wish(), 'a');
    expect(await refusal(forged)).to.match(/is not a token of this cluster/);
  });

  it('is refused when it was changed, not signed, or made for something else', async () => {
    const [head = '', , seal = ''] = (await makeToken(key, wish(), 'a')).split('.');
    const text = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
    const body = text({ sub: '1', role: 'admin', aud: 'hearsay', jti: 'a', exp: 9_999_999_999 });
    const unsigned = text({ alg: 'none', kid: key.id });
    const elsewhere = await new SignJWT({})
      .setProtectedHeader({ alg: 'HS256', kid: key.id })
      .setSubject('1')
      .setAudience('shop')
      .setJti('a')
      .setExpirationTime('1h')
      .sign(new TextEncoder().encode(key.secret));
    for (const token of [
      `${head}.${body}.${seal}`,
      `${unsigned}.${body}.`,
      'a.b.c',
      '',
      elsewhere,
    ]) {
      expect(await refusal(token)).to.match(/is not a token of this cluster|a token is needed/);
    }
  });

  it('is asked for where a key for it is named, and off this machine anyway', () => {
    const at = (listen: string, more = {}) => tokenKeyOf({ listen, clusterKey: 'C', ...more });
    expect(at('127.0.0.1:7100')).to.equal(null);
    expect(at('127.0.0.1:7100', { tokenKey: 'T' })).to.equal('T');
    expect(at('10.0.0.1:7100')).to.equal('C');
    expect(at('10.0.0.1:7100', { tokenKey: 'T' })).to.equal('T');
    expect(at('10.0.0.1:7100', { insecure: true })).to.equal(null);
  });
});

describe('hearsay token', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-token-'));
  const file = join(folder, 'token.key');
  const world = Object.assign(new FakeSurroundings(), { scheduler: new RealScheduler() });
  world.environment['HEARSAY_TOKEN_KEY'] = file;

  async function run(...words: string[]): Promise<string> {
    await runLine(['token', ...words], world);
    return world.stdout.text.trim();
  }

  before(() => runLine(['key', 'make', file]));
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('revokes one token, or all of a user, in a file that front ends look at', async () => {
    const known = openTokenKeys(file, () => {});
    const [one, two, other] = [
      await run('make', '--user', 'Ann B', '--days', '2'),
      await run('make', '--user', 'Ann B', '--role', 'admin'),
      await run('make', '--user', 'Bob'),
    ];
    expect(await readToken(known(), one)).to.include({ user: 'Ann B' });
    await run('revoke', one);
    expect(await refusal(one, known() as typeof keys)).to.match(/of Ann B was revoked/);
    expect(await readToken(known(), two)).to.include({ isAdministrator: true });
    await run('revoke', '--user', 'Ann B');
    expect(await refusal(two, known() as typeof keys)).to.match(/was revoked/);
    expect(await readToken(known(), other)).to.include({ user: 'Bob' });
    expect(readFileSync(file, 'utf8')).to.match(/\nrevoked \w+ \d+\nrevoked user=Ann%20B \d+\n$/);
  });

  it('signs with the added key, so that new tokens outlive the old key', async () => {
    const rotated = join(folder, 'rotated.key');
    writeFileSync(rotated, `${key.secret}\n`);
    const make = () => run('make', '--user', 'app', '--token-key', rotated);
    const older = await make();
    await runLine(['key', 'add', rotated]);
    const newer = [await make(), await createToken({ keyFile: rotated, user: 'app' })];
    const known = openTokenKeys(rotated, () => {});
    expect(await readToken(known(), older)).to.include({ user: 'app' });
    writeFileSync(rotated, readFileSync(rotated, 'utf8').replace(key.secret, ''));
    for (const token of newer) expect(await readToken(known(), token)).to.include({ user: 'app' });
    expect(await refusal(older, known() as typeof keys)).to.include('a key that this cluster');
  });

  it('reads a token file as Windows tools save it, also to revoke the token', async () => {
    const saved = join(folder, 'ann.token');
    const known = openTokenKeys(file, () => {});
    for (const [form, save] of Object.entries(SAVED_FORMS)) {
      const token = await run('make', '--user', 'ann');
      for (const text of [`${token}\n`, `"${token}" \n`, token.replace(/.{80}/g, '$&\n')]) {
        writeFileSync(saved, save(text));
        expect(await credentialsFrom({ token: saved }, world), form).to.deep.equal({ token });
      }
      writeFileSync(file, save(readFileSync(file, 'utf8')));
      await run('revoke', saved);
      expect(await refusal(token, known() as typeof keys), form).to.include('was revoked');
    }
  });

  it('revokes a token with any id, and by a plain id', async () => {
    const [secret] = openTokenKeys(file, () => {})().keys;
    for (const [id, byId] of [
      ['user=a b%/ü', false],
      ['onrtac:0b1e5c1a-7d52', true],
      ['a+b=', true],
    ] as const) {
      const token = await makeToken(secret as typeof key, wish(), id);
      await run('revoke', byId ? id : token);
      const known = openTokenKeys(file, () => {})() as typeof keys;
      expect(await refusal(token, known), id).to.include('was revoked');
    }
  });

  it('writes and reads a revoked id as earlier releases do', async () => {
    const [secret] = openTokenKeys(file, () => {})().keys;
    const id = 'Zm9v+/%41==';
    const token = await makeToken(secret as typeof key, wish(), id);
    await run('revoke', token);
    expect(readFileSync(file, 'utf8')).to.include(`\nrevoked ${id} `);
    const known = openTokenKeys(file, () => {})() as typeof keys;
    expect(await refusal(token, known)).to.include('was revoked');
  });

  for (const [words, why] of [
    [['revoke', 'misspelt.token'], /cannot read misspelt.token .*expected a token/],
    [['revoke', 'eyJhbGciOiJIUzI1NiJ9'], /expected a token/],
    [['revoke', 'eyJhbGciOiJIUzI1NiJ9.e30.a'], /not a JWT with an expiry/],
    [['make'], /token make needs --user USER/],
    [
      ['make', '--user', '1', '--role', 'root'],
      /--role must be user, reader or admin, not "root"; .* --claims '/,
    ],
    [['make', '--user', '1', '--days', '0'], /--days must be a whole number from 1 to 3650/],
    [['revoke'], /needs either a token/],
    [['steal'], /the action must be make or revoke/],
  ] as const) {
    it(`refuses "${words.join(' ')}"`, async () => {
      expect(await refusalOf(run(...words))).to.match(why);
    });
  }
});
