/** Changes the time zone of the process for a while. */

import { realProcess, type Undo } from '../../engine/environment/index.js';

const presentZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Calls `onIgnored` if the zone stays, as it does in a worker thread. */
export function useZone(zone: string, onIgnored: () => void): Undo {
  const { env } = realProcess;
  const given = env['TZ'];
  const before = given ?? presentZone();
  env['TZ'] = zone;
  if (presentZone() !== zone) onIgnored();
  return () => {
    // On Windows, deleting the variable keeps the last zone.
    env['TZ'] = before;
    if (given === undefined) delete env['TZ'];
  };
}
