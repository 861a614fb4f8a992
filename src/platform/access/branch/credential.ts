/** The file that a branch has in place of the cluster key (rule M3). */

import { HearsayError } from '../../../base/errors.js';
import { isName, type Name } from '../../../base/ids.js';
import { derivedPair, KEY_FORM, type KeyPair, pairOf } from '../key-pairs.js';
import type { SharedKey } from '../shared-keys.js';

export interface BranchCredential {
  readonly branch: Name;
  readonly pair: KeyPair;
  /** The public keys that the office had at the enrolment. */
  readonly office: readonly string[];
}

export function credentialText(
  branch: string,
  secret: string,
  clusterKeys: readonly SharedKey[],
): string {
  const office = clusterKeys.map((key) => `office ${derivedPair(key, 'office').publicKey}\n`);
  const head = `# Keep this file secret: it admits the branch ${branch}, as its --cluster-key.`;
  return `${head}\nbranch ${branch} ${secret}\n${office.join('')}`;
}

/** Parses a credential, which errors call `place`. Throws HearsayError INVALID if the text is none. */
export function readCredential(text: string, place: string): BranchCredential {
  const rows = text.split('\n').map((line) => line.trim().split(' '));
  const [, branch = '', secret = ''] = rows.find(([word]) => word === 'branch') ?? [];
  const office = rows.filter(([word]) => word === 'office').map(([, key = '']) => key);
  if (isName(branch) && office.length > 0 && [secret, ...office].every((key) => KEY_FORM.test(key)))
    return { branch, pair: pairOf(secret), office };
  const remedy = 'copy the whole file that "hearsay enrol" has written';
  throw new HearsayError('INVALID', `${place} is not the credential of a branch: ${remedy}`);
}
