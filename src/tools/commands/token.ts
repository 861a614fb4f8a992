import { existsSync, writeFileSync } from 'node:fs';
import { signingKey } from '../../platform/access/shared-keys.js';
import {
  type Role,
  ROLES,
  isOutdated,
  makeToken,
  readTokenKeys,
  type Revocation,
  revocationLine,
  TOKEN_DAYS_MAX,
  unverifiedClaims,
} from '../../platform/access/tokens.js';
import { assert } from '../../base/assert.js';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { printable } from '../../base/text/printable.js';
import { argument, flag, forbid, usageError, type Values } from '../../platform/flags/options.js';
import { claimsObject, oneOf, type ValueType, wholeNumber } from '../../platform/flags/values.js';
import { command } from '../cli/command.js';
import { expectEditable, readSecretFile, tokenFrom } from '../cli/secret-files.js';
import type { Surroundings } from '../cli/surroundings.js';

const DAY_MS = 86_400_000;
const ID_LENGTH = 12;
const NO_KEY = '"hearsay key make" makes one';

const LATER_TOKENS =
  'tokens issued later are valid: to keep the user out, block the user at your login server or identity provider, then revoke again';

/** Has no dot or slash, so that a misspelt file name or a part of a token does not pass as an id. */
const TOKEN_ID = /^(?!eyJ|-$)[\w:+=-]+$/;

const CLUSTER_ROLE = oneOf(ROLES);
const ROLE: ValueType<Role> = {
  ...CLUSTER_ROLE,
  parse(typed, label) {
    try {
      return CLUSTER_ROLE.parse(typed, label);
    } catch (error) {
      const remedy = `give a role of your service as a claim, such as --claims '{"roles":["manager"]}'`;
      throw new HearsayError('INVALID', `${thrownText(error)}; ${remedy}`);
    }
  },
};

const OPTIONS = {
  action: argument('make|revoke', 'the action', oneOf(['make', 'revoke'])).required(),
  token: argument('TOKEN', 'the token to revoke, its file or its id').default(null),
  user: flag(
    '--user USER',
    "make: the token's user; revoke: revoke all tokens of this user",
  ).default(null),
  role: flag(
    '--role',
    'an admin may also manage the cluster; a reader may read all tables, and write nothing',
    ROLE,
  ).default('user'),
  claims: flag('--claims JSON', 'make: claims for the service, such as roles', claimsObject),
  days: flag('--days N', 'days until the token expires', wholeNumber(1, TOKEN_DAYS_MAX)).default(
    30,
  ),
  seconds: flag(
    '--seconds N',
    'seconds until the token expires, instead of --days',
    wholeNumber(1, (TOKEN_DAYS_MAX * DAY_MS) / 1000),
  ),
  keyFile: flag(
    '--token-key FILE',
    'key that signs tokens (default $HEARSAY_TOKEN_KEY, else $HEARSAY_CLUSTER_KEY)',
  ),
};

type TokenOptions = Values<typeof OPTIONS>;

export const tokenCommand = command({
  about: 'creates or revokes a client token',
  notes: [
    '"make" prints the token. "revoke" records the revocation in the key file: copy that file to all front ends.',
  ],
  options: OPTIONS,

  check({ action, token, user }, given) {
    forbid(given, '--seconds', ['--days'], 'a token has one lifetime');
    if (action === 'make' && (user === null || token !== null)) {
      throw usageError('token make needs --user USER and no further argument');
    }
    if (action === 'revoke' && (user === null) === (token === null)) {
      throw usageError('token revoke needs either a token, its id or --user USER');
    }
  },

  run(options, surroundings) {
    const { environment } = surroundings;
    const file =
      options.keyFile || environment['HEARSAY_TOKEN_KEY'] || environment['HEARSAY_CLUSTER_KEY'];
    if (file === undefined || file === '') {
      const words = 'the signing key is missing: pass --token-key FILE, or set HEARSAY_TOKEN_KEY';
      throw new HearsayError('INVALID', `${words}; "hearsay key make FILE" makes one`);
    }
    return options.action === 'make'
      ? make(options, file, surroundings)
      : revoke(options, file, surroundings);
  },
});

async function make(
  { user, role, claims, days, seconds }: TokenOptions,
  file: string,
  { random, scheduler, stdin, stdout, stderr }: Surroundings,
): Promise<number> {
  const { keys } = readTokenKeys(await readSecretFile(file, NO_KEY, { stdin }), file);
  assert(user !== null, 'check requires --user');
  const id = random.nonce(ID_LENGTH);
  const untilMs =
    Math.ceil(scheduler.wallMs() / 1000) * 1000 +
    (seconds === undefined ? days * DAY_MS : seconds * 1000);
  const token = await makeToken(signingKey(keys), { user, role, claims, untilMs }, id);
  stdout.write(`${token}\n`);
  const until = new Date(untilMs).toISOString().slice(0, seconds === undefined ? 10 : undefined);
  stderr.write(`${printable(`token ${id} of ${user}, role ${role}, until ${until}`)}\n`);
  return 0;
}

async function revoke(
  { token, user }: TokenOptions,
  file: string,
  { scheduler, stdin, stdout, stderr }: Surroundings,
): Promise<number> {
  const nowMs = scheduler.wallMs();
  expectEditable(file);
  const text = await readSecretFile(file, NO_KEY, { stdin });
  readTokenKeys(text, file);
  const revoked =
    user === null ? await ofToken(token?.trim() ?? '', nowMs, stdin) : ofUser(user, nowMs);
  const lines = text
    .trimEnd()
    .split('\n')
    .filter((line) => !isOutdated(line, nowMs));
  try {
    writeFileSync(file, [...lines, revocationLine(revoked), ''].join('\n'));
  } catch (cause) {
    throw new FatalError(`cannot write ${file}: ${thrownText(cause)}`, { cause });
  }
  const what = 'id' in revoked ? `token ${revoked.id}` : `all tokens of ${revoked.user}`;
  stdout.write(`${printable(`revoked ${what}: copy ${file} to all front ends`)}\n`);
  if (user !== null) stderr.write(`${LATER_TOKENS}\n`);
  return 0;
}

async function ofToken(
  given: string,
  nowMs: number,
  stdin: Surroundings['stdin'],
): Promise<Revocation> {
  if (TOKEN_ID.test(given) && !existsSync(given))
    return { id: given, untilS: Math.ceil((nowMs + TOKEN_DAYS_MAX * DAY_MS) / 1000) };
  const remedy = 'expected a token, a file that holds one, or the id of a token';
  const claims = unverifiedClaims(await tokenFrom(given, remedy, { stdin }));
  if (claims !== null) return { id: claims.id, untilS: Math.ceil(claims.untilMs / 1000) };
  throw new HearsayError('INVALID', `this is not a JWT with an expiry: ${remedy}`);
}

const ofUser = (user: string, nowMs: number): Revocation => ({
  user,
  atS: Math.floor(nowMs / 1000),
});
