/**
 * What the parts of a cluster show each other where nobody else is to be let in: certificates of an authority of
 * their own, a cluster key, and a key for clients' tokens.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createToken } from '../../src/platform/access/create-token.js';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import { makeAuthority, makeCertificate } from './certificates.js';

export interface Credentials {
  /** For the command line of each part. */
  readonly words: readonly string[];
  /** The same for who asks a part by HTTP. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
  readonly adminToken: string;
  readonly tokenOf: (user: string) => Promise<string>;
}

/** Longer than the longest run plus the largest offset of a clock. */
const TOKEN_SECONDS = 3 * 24 * 3600;

/** Makes them as files of this folder. */
export async function makeCredentials(folder: string): Promise<Credentials> {
  const authority = await makeAuthority('hearsay');
  const tls = { ca: authority.cert, ...(await makeCertificate(authority)) };
  const files = {
    ...{ 'tls-ca': tls.ca, 'tls-cert': tls.cert, 'tls-key': tls.key },
    'cluster-key': drawSecret(),
    'token-key': drawSecret(),
  };
  mkdirSync(folder, { recursive: true });
  const words = Object.entries(files).flatMap(([flag, text]) => {
    const file = join(folder, flag);
    writeFileSync(file, `${text}\n`, { mode: 0o600 });
    return [`--${flag}`, file];
  });
  const signing = { key: files['token-key'], ttlSeconds: TOKEN_SECONDS };
  const adminToken = await createToken({ ...signing, user: 'admin', role: 'admin' });
  return { words, tls, adminToken, tokenOf: (user) => createToken({ ...signing, user }) };
}
