/**
 * What the parts of a cluster show each other where nobody else is to be let in: certificates of an authority of
 * their own, a cluster key, and a key for clients' tokens.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createToken } from '../../src/platform/access/create-token.js';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import { makeAuthority, makeCertificate } from './certificates.js';

export interface Keys {
  /** For the command line of each part. */
  readonly words: readonly string[];
  readonly adminToken: string;
  readonly tokenOf: (user: string) => Promise<string>;
}

export interface Credentials extends Keys {
  /** For HTTP requests to a part. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
}

/** Longer than the longest run plus the largest offset of a clock. */
const TOKEN_SECONDS = 3 * 24 * 3600;

/** Writes one file for each flag, and returns the flags. */
function writeFiles(folder: string, textByFlag: Readonly<Record<string, string>>): string[] {
  mkdirSync(folder, { recursive: true });
  return Object.entries(textByFlag).flatMap(([flag, text]) => {
    const file = join(folder, flag);
    writeFileSync(file, `${text}\n`, { mode: 0o600 });
    return [`--${flag}`, file];
  });
}

/** Makes a cluster key and a token key as files of this folder. */
export async function makeKeys(folder: string): Promise<Keys> {
  const key = drawSecret();
  const words = writeFiles(folder, { 'cluster-key': drawSecret(), 'token-key': key });
  const signing = { key, ttlSeconds: TOKEN_SECONDS };
  const adminToken = await createToken({ ...signing, user: 'admin', role: 'admin' });
  return { words, adminToken, tokenOf: (user) => createToken({ ...signing, user }) };
}

/** Makes the keys and the certificates as files of this folder. */
export async function makeCredentials(folder: string): Promise<Credentials> {
  const authority = await makeAuthority('hearsay');
  const tls = { ca: authority.cert, ...(await makeCertificate(authority)) };
  const words = writeFiles(folder, { 'tls-ca': tls.ca, 'tls-cert': tls.cert, 'tls-key': tls.key });
  const keys = await makeKeys(folder);
  return { ...keys, words: [...words, ...keys.words], tls };
}
