/** Records an update's writes once, and replays them without service code (rules N). */

import { assert } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import { show } from '../../base/text/phrases.js';
import type { UpdateBody } from '../../log/record.js';
import type { StateDatabase, StatementDatabase } from '../../platform/ports/database.js';
import { stampText } from '../../timestamp/stamp.js';
import { copyArguments } from '../../wire/arguments.js';
import { applyContextOf, type RunContext } from '../contract/apply-context.js';
import type { Arguments, Schemas, ServiceInput, Update } from '../contract/contract.js';
import { movesIn } from '../merged/moved-names.js';
import type { MergedTables } from '../merged/tables.js';
import { announce, mergeWrite } from '../merged/write.js';
import { numbered } from '../merged/write-schedule.js';
import { noteAdditions, retractRivals } from './additions.js';
import { decodeWrites, encodeWrites } from './format.js';
import { Identities } from './identities.js';
import { unstorableIn, type WriteLayout, writeLayoutOf } from './layout.js';
import { writesOf } from './recorder.js';
import { Translation } from './translation.js';

/** What a service of edition 3 adds. */
export interface Recording {
  readonly layout: WriteLayout;
  /** Whether a front end records the writes of this update. */
  covers(operation: string): boolean;
  /** Runs a causal `apply` on parsed arguments, and returns its writes. Throws if `apply` throws or refuses. */
  record(operation: string, args: Arguments, context: RunContext): string;
  /** Runs a body's writes in the caller's transaction. Throws HearsayError INVALID, before any write, if they do not fit. */
  replay(db: StatementDatabase, body: UpdateBody, writes: string): void;
  /** Call this after a causal body without writes has run. The same call may have a recorded body too. */
  afterCall(db: StatementDatabase, body: UpdateBody): void;
  /** Throws FatalError if logged writes would mean other tables or columns than they did for these data. */
  expectData(db: StateDatabase): void;
  /** Stores what `expectData` compares. */
  note(db: StateDatabase): void;
}

/** Sorts a recorded body after every body of the same call that has no writes. */
const RECORDED = '~';

/** Returns undefined for editions 1 and 2. Throws InvariantError for a wrong `logs`. */
export function recordingOf(
  { version, edition = 1, migrations, updates }: ServiceInput<Schemas, Schemas>,
  tables: MergedTables,
): Recording | undefined {
  if (edition < 3) return undefined;
  const recorded = new Map(Object.entries<Update>(updates).filter(isRecorded));
  const identities = new Identities(movesIn(version, migrations));
  const translation = new Translation(tables, identities);
  const layout = writeLayoutOf(tables, identities);
  return {
    layout,
    covers: (operation) => recorded.has(operation),

    record(operation, args, context) {
      const update = recorded.get(operation);
      assert(update !== undefined, `${operation} is not recorded`);
      // The writes refer to the logged arguments, which `apply` must not change.
      const writes = writesOf(tables, operation, (db) =>
        update.apply(db, copyArguments(args), applyContextOf(context)),
      );
      const logged = writes.map((write) => translation.logged(write));
      return encodeWrites(version, logged, args);
    },

    replay(db, body, text) {
      const writes = decodeWrites(text, body.args);
      const part = unstorableIn(layout, writes);
      if (part !== null)
        throw new HearsayError('INVALID', `version ${version} of the service cannot store ${part}`);
      const stamp = stampText(body.stamp, body.session, RECORDED + body.digest);
      for (const [position, logged] of writes.entries()) {
        const write = translation.current(logged);
        if (write === null) continue;
        announce(db, write);
        mergeWrite(db, write, numbered(stamp, position), db.isMeasuring);
      }
      if (noteAdditions(db, body, stamp, writes)) retractRivals(db, body, translation);
    },

    afterCall(db, body) {
      if (tables.size > 0) retractRivals(db, body, translation);
    },

    expectData: (db) => identities.expectKept(db),
    note: (db) => identities.note(db),
  };
}

function isRecorded([name, update]: readonly [string, Update]): boolean {
  const logs = 'logs' in update ? (update.logs ?? 'writes') : 'writes';
  assert(
    logs === 'writes' || (logs === 'call' && update.ordering === 'causal'),
    `logs of ${name} must be 'writes', or 'call' for a causal update, not ${show(logs)}`,
  );
  return logs === 'writes' && update.ordering === 'causal';
}
