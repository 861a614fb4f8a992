/** The start of a standby: a child of `hearsay up --watch` that gets its command line only at the next reload. */

import type { LauncherChannel } from '../cluster/launcher-channel.js';
import type { Libraries } from '../service-file/compiled.js';

/** The second word of a standby's command line. The role precedes it, and the `Libraries` follow it as JSON. */
export const STANDBY = '--standby';

/** Returns the command line to run. A standby loads its code, and then waits for the launcher. */
export async function wordsToRun(
  words: readonly string[],
  launcher: LauncherChannel | null,
): Promise<readonly string[]> {
  const [role, second, libraries = ''] = words;
  if (second !== STANDBY || launcher === null) return words;
  const { preload } = await import('../service-file/own-service.js');
  await preload(JSON.parse(libraries) as Libraries);
  if (role === 'replica') await import('../../server/process/replica.js');
  else await import('../../server/process/frontend.js');
  return launcher.begun;
}
