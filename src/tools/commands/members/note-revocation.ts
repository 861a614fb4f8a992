/** Notes a branch's revoked keys in the cluster's key file. */

import { thrownText } from '../../../base/errors.js';
import { readRevokedKeys, revokedKeyLine } from '../../../platform/access/branch/revoked-keys.js';
import { readKeys } from '../../../platform/access/shared-keys.js';
import { expectEditable, readSecretFile, writeSecretFile } from '../../cli/secret-files.js';
import type { Surroundings } from '../../cli/surroundings.js';

/** Returns the operator's next step. Never rejects, because the revocation is in force and the retirement must follow. */
export async function noteRevocation(
  branch: string,
  keys: readonly string[],
  file: string | null,
  surroundings: Pick<Surroundings, 'stdin'>,
): Promise<string[]> {
  // A stored revocation may lack its key.
  if (keys.length === 0)
    return [
      `take a new backup, because an office that is restored from an earlier one admits ${branch}`,
    ];
  const lineOf = (key: string): string => revokedKeyLine(branch, key);
  const step = [
    `a restore of an earlier backup would admit ${branch}: repeat this command with --cluster-key FILE, or add this to the key file of each voting member:`,
    ...keys.map(lineOf),
  ];
  if (file === null) return step;
  try {
    expectEditable(file);
    const text = await readSecretFile(
      file,
      'name the key file of the voting members',
      surroundings,
    );
    readKeys(text, file);
    const lines = keys.filter((key) => !readRevokedKeys(text).includes(key)).map(lineOf);
    if (lines.length > 0) writeSecretFile(file, [text.trimEnd(), ...lines, ''].join('\n'), null);
    return [`${file} keeps ${branch} out after a restore too: copy it to all voting members`];
  } catch (error) {
    return [`warning: ${thrownText(error)}`, ...step];
  }
}
