/**
 * Finds a file that its row has left behind (rule P8). If an update moves a reference to another table or column, the
 * bytes follow only by `acceptsCopies`. The device must not send them itself, because that row may be a mere record.
 */

import { HearsayError } from '../base/errors.js';
import type { ScopedFile } from './api.js';
import type { FilesContext } from './context.js';
import { type HeldFile, nameOf } from './held-files.js';
import { requestFor, scopedFile } from './pieces.js';

/** Returns the user's scopes that name a file and will not get its bytes. Null if that is unsure. */
export async function scopesLacking(
  { held, user, ask, scopesOf }: FilesContext,
  { file }: HeldFile,
): Promise<ScopedFile[] | null> {
  const naming = await scopesOf(file.hash);
  if (naming === null) return null;
  const lacking: ScopedFile[] = [];
  const all = naming.map((each) => scopedFile({ ...each, file }));
  for (const [name, each] of new Map(all.map((one) => [nameOf(one), one]))) {
    if (held.get(name) !== undefined) continue;
    if ((await ask(requestFor(user, each))).outcome === 'missing') lacking.push(each);
  }
  return lacking;
}

export const strandedError = ({ scope, key }: ScopedFile): HearsayError =>
  new HearsayError(
    'REFUSED',
    `the file's row is now in the scope ${scope} ${JSON.stringify(key)}, but its bytes have not followed: ` +
      'add the file to that scope, or discard it; for later files, give the column acceptsCopies: true',
  );
