/** Reads and writes the key, token and certificate files that commands name. */

import { readFileSync, writeFileSync } from 'node:fs';
import { secretText } from '../../platform/access/secret-text.js';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { withoutSecretPaths } from '../../base/text/secrets.js';
import type { ClientOptions } from '../../client/api.js';
import { isPipeOrDevice, isStdin, readStdin } from './streams.js';
import type { Credentials, Surroundings } from './surroundings.js';

/** `-` is standard input. Throws HearsayError INVALID, which never repeats a secret given in place of its file. */
export async function readSecretFile(
  file: string,
  remedy: string,
  surroundings: Pick<Surroundings, 'stdin'>,
): Promise<string> {
  if (isStdin(file)) return secretText(await readStdin(surroundings));
  try {
    return secretText(readFileSync(file));
  } catch (error) {
    throw new HearsayError(
      'INVALID',
      withoutSecretPaths(`cannot read ${file} (${thrownText(error)}): ${remedy}`, [file]),
    );
  }
}

/** Writes a file that only its owner can read. With `remedy`, an existing file is an error. */
export function writeSecretFile(file: string, text: string, remedy: string | null): void {
  try {
    writeFileSync(file, text, { flag: remedy === null ? 'w' : 'wx', mode: 0o600 });
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'EEXIST')
      throw new HearsayError('REFUSED', `${file} already exists: ${remedy}`);
    throw new FatalError(`cannot write ${file}: ${thrownText(cause)}`, { cause });
  }
}

/** Throws HearsayError INVALID if a change to this key file would be lost. */
export function expectEditable(file: string): void {
  if (!isStdin(file) && !isPipeOrDevice(file)) return;
  throw new HearsayError(
    'INVALID',
    `${file} is a stream, and this command changes the key file: name the file itself`,
  );
}

/** Distinguishes a token from a file name. */
const TOKEN = /^eyJ[\w-]+\.[\w-]+\.[\w-]+$/;

/** Windows' `echo` and `set` keep quotes, and a terminal or mail program may wrap the line. */
const bare = (text: string): string => text.replace(/\s/g, '').replace(/^(["'])(.*)\1$/, '$2');

/** Returns the token that `given` is, or that the file `given` holds. */
export async function tokenFrom(
  given: string,
  remedy: string,
  surroundings: Pick<Surroundings, 'stdin'>,
): Promise<string> {
  const typed = bare(given);
  return TOKEN.test(typed) ? typed : bare(await readSecretFile(given, remedy, surroundings));
}

/** Reads a client's credentials. Flags override the environment. */
export async function credentialsFrom(
  flags: Credentials,
  surroundings: Pick<Surroundings, 'stdin' | 'environment'>,
): Promise<Pick<ClientOptions, 'ca' | 'token'>> {
  const { environment } = surroundings;
  const { ca = environment['HEARSAY_TLS_CA'], token = environment['HEARSAY_TOKEN'] } = flags;
  const trust = ca
    ? { ca: await readSecretFile(ca, '--tls-ca and HEARSAY_TLS_CA take a PEM file', surroundings) }
    : {};
  if (!token) return trust;
  const remedy = '--token and HEARSAY_TOKEN take a whole token, or a file that holds one';
  return { ...trust, token: await tokenFrom(token, remedy, surroundings) };
}
