/** Takes a copy of a replica's state through the checks of a release's first start, and through its migrations. */

import { FatalError, HearsayError } from '../../../base/errors.js';
import { failedMigration, notedIn, unwitnessedText } from '../../../engine/releases/index.js';
import type { Service } from '../../../engine/service/define.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';
import type { Journal } from '../../../platform/ports/journal.js';
import { checkArguments } from '../../../wire/arguments.js';
import { type ServiceIdentity, serviceIdentity, serviceMismatch } from '../../shared/handshake.js';
import { lostHome } from '../home-guard.js';
import { expectNoMistake, expectUnedited } from '../state/migrator.js';
import { whyNotUndoable } from './migrate.js';
import { TableReview } from './table-review.js';
import { unwitnessedDropsIn } from './witnessed-drops.js';

export interface ReleaseTrialInit {
  readonly service: Service;
  /** The trial changes this copy. */
  readonly database: StateDatabase;
  /** An empty journal. */
  readonly journal: Journal;
  readonly cluster: ServiceIdentity;
  /** The names in `--drop`. */
  readonly drop: readonly string[];
}

export interface ReleaseVerdict {
  /** The version of the service that has written the data. */
  readonly runningVersion: number;
  readonly refusal: string | null;
  readonly warnings: readonly string[];
  /** Why the running version could not start again afterwards. Null after a refusal too. */
  readonly whyNotUndoable: string | null;
}

export async function tryRelease(init: ReleaseTrialInit): Promise<ReleaseVerdict> {
  const { service, database } = init;
  const runningVersion = notedIn(database) || service.oldestVersion;
  const warnings: string[] = [];
  const sink: EventSink = {
    trace: () => {},
    say: (level, message) => void (level === 'warn' && warnings.push(message)),
  };
  try {
    await start(init, runningVersion, sink);
  } catch (error) {
    if (!(error instanceof FatalError || error instanceof HearsayError)) throw error;
    return { runningVersion, refusal: error.message, warnings, whyNotUndoable: null };
  }
  return {
    runningVersion,
    refusal: null,
    warnings,
    whyNotUndoable: whyNotUndoable(init, runningVersion),
  };
}

/** Follows the order of `ReplicaDriver.start`. The copy has its replica's declarations, as a joiner's data do. */
async function start(init: ReleaseTrialInit, written: number, sink: EventSink): Promise<void> {
  const { service, database, journal, cluster } = init;
  const drops = unwitnessedDropsIn(init, { ran: written, logged: 0 });
  if (drops.some(({ name }) => !init.drop.includes(name)))
    throw new FatalError(unwitnessedText(drops, 'start'));
  const review = await TableReview.open({ service, database, journal, sink }, true);
  const { homes } = service.recording;
  const homeless = homes.lostOf(homes.inForce(database));
  if (homeless !== null) throw new FatalError(lostHome(homeless));
  expectUnedited(init);
  review.reviewRows([]);
  migrateForcedTables(init, sink);
  const mismatch = serviceMismatch(serviceIdentity(service), cluster);
  if (mismatch !== null) throw mismatch;
}

/** Runs what the first upgraded member would submit to the forced log (rule N7). */
function migrateForcedTables(init: ReleaseTrialInit, sink: EventSink): void {
  const { service, database } = init;
  const migration = service.recording.pendingMigration(database, true);
  if (migration === null) return;
  checkArguments(migration);
  expectNoMistake(init, migration);
  const refusal = service.recording.migrate(database, migration);
  if (refusal === null) return;
  if (migration.statements.length > 0)
    throw failedMigration(service.name, service.version, refusal);
  sink.say('warn', `the indexes of schema.forced would stay as they are: ${refusal}`);
}
