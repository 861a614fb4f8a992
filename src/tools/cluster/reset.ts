/** Empties a data folder for a new cluster. The old cluster stays in a subfolder until the next reset. */

import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { FatalError } from '../../base/errors.js';
import { makeDirectory } from '../../platform/files/atomic-file.js';
import { reasonOf } from '../../platform/files/remedies.js';

/** `--data` may hold the user's files too, so only these names move. */
const OF_CLUSTER =
  /^(?:cluster\.json|initial-state|initial-files|(?:rm|br)-\d+(?:\..+)?|running\.compiled\.json)$/;

/** The caller has locked `data`, and no process runs there. Throws FatalError. */
export async function resetData(data: string, say: (line: string) => void): Promise<void> {
  const aside = join(data, 'before-reset');
  try {
    const names = (await readdir(data)).filter((name) => OF_CLUSTER.test(name));
    if (names.length === 0) return;
    await rm(aside, { recursive: true, force: true });
    await makeDirectory(aside);
    for (const name of names) await rename(join(data, name), join(aside, name));
  } catch (cause) {
    throw new FatalError(`cannot reset ${data}: ${reasonOf(cause)}`, { cause });
  }
  say(`the old data are in ${aside} until the next reset`);
}
