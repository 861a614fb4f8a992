/** Migrates the tables at a start, and logs what the release means for other builds (rule N15). */

import {
  addedConstraints,
  constraintsIn,
  floorIn,
  notedIn,
} from '../../../engine/releases/index.js';
import { spareReportOf } from '../../../engine/spare/index.js';
import type { ReplicaComponents } from '../components.js';

type Init = Pick<ReplicaComponents, 'database' | 'service' | 'sink'>;

/** Throws FatalError if the start is refused. */
export function migrateTables(init: Init): void {
  const { database, service, sink } = init;
  const written = notedIn(database) || service.oldestVersion;
  const before = written < service.version ? constraintsIn(database) : null;
  service.bringForward(database, true, true);
  if (written !== service.version) sink.say('info', describeRelease(init, written), 'release');
  for (const constraint of before === null
    ? []
    : addedConstraints(before, constraintsIn(database))) {
    sink.say(
      'warn',
      `NEW CONSTRAINT: version ${service.version} adds ${constraint}; an earlier version may accept an update that fails here, ` +
        'and then cannot migrate; send no update that violates the constraint until every replica is upgraded',
    );
  }
}

/** Says whether the release can be undone, or what a rollback has kept (rule N15). */
function describeRelease(init: Init, written: number): string {
  const { database, service } = init;
  const { version } = service;
  if (written > version) {
    const names = spareReportOf(database)?.names.join(', ');
    const kept = names ? `; the values of ${names} are kept until a build declares them again` : '';
    return `rolled back from version ${written} to version ${version} of the service${kept}`;
  }
  const undoable = `can be undone: start version ${written} again`;
  return `version ${version} of the service ${whyNotUndoable(init, written) ?? undoable}`;
}

/** Returns why the version `written` cannot open the migrated data, in words that follow the release's name, or null. */
export function whyNotUndoable(
  { database, service }: Pick<Init, 'database' | 'service'>,
  written: number,
): string | null {
  const { version } = service;
  const floor = floorIn(database, version);
  const isBarred = written < Math.min(version, floor.version);
  if (isBarred && floor.version >= version) return `cannot be undone, because ${floor.reason}`;
  const homed = service.recording.homes.addedTo(database);
  if (homed !== null)
    return `cannot be undone once every member runs it, because it gives ${homed} a home`;
  return isBarred
    ? `can be undone only to version ${floor.version}, because ${floor.reason}`
    : null;
}
