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
function describeRelease({ database, service }: Init, written: number): string {
  const { version } = service;
  if (written > version) {
    const names = spareReportOf(database)?.names.join(', ');
    const kept = names ? `; the values of ${names} are kept until a build declares them again` : '';
    return `rolled back from version ${written} to version ${version} of the service${kept}`;
  }
  const floor = floorIn(database, version);
  const release = `version ${version} of the service`;
  if (floor.version >= version) return `${release} cannot be undone, because ${floor.reason}`;
  const homed = service.recording.homes.addedTo(database);
  return homed === null
    ? `${release} can be undone: start version ${Math.max(written, floor.version)} again`
    : `${release} cannot be undone once every member runs it, because it gives ${homed} a home`;
}
