/** Replays an archive under the rules of its base backup. */

import { type ByteSource, wholeOf } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { listed } from '../../base/text/phrases.js';
import { markConverted, notedIn } from '../../engine/releases/index.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { openArchive } from '../archive/archive.js';
import type { Transfer } from '../cli/transfer.js';
import { correctionsIn } from './advice.js';
import type { OldService } from './old-service.js';
import { oldEditionOf, openOldState } from './old-state.js';

export interface OldArchive {
  readonly database: StateDatabase;
  /** Call it after the replay. Returns the statements that correct the rows. Throws HearsayError INVALID if the rows are in doubt. */
  readonly finish: () => string[];
}

/** Rejects with HearsayError INVALID if no source of the service can replay both the stored calls and today's. */
export async function expectCurrentBase(folder: string, transfer: Transfer): Promise<void> {
  const { backup, base } = await openArchive(folder, transfer);
  const edition = await oldEditionOf(backup.header.service, base.database);
  if (edition === 1)
    throw new HearsayError(
      'INVALID',
      `the archive in ${folder} began under edition 1, and cannot continue: keep it for "hearsay restore", and name a new folder`,
    );
}

/** `ranIn` is the `--state` of the archived cluster, which no archive records. */
export async function openOldArchive(
  { edition, functions }: OldService,
  base: ByteSource,
  openPages: () => Promise<StateDatabase>,
  ranIn: 'memory' | 'disk' | undefined,
): Promise<OldArchive> {
  const isInMemory = edition === 1 && ranIn === 'memory';
  const database = await openOldState(edition, isInMemory ? null : openPages);
  if (isInMemory) database.load(wholeOf(base));
  const version = notedIn(database) || 1;
  return {
    database,
    finish() {
      if (ranIn === undefined && functions.size > 0)
        throw new HearsayError(
          'INVALID',
          `the archive's updates call ${listed([...functions].sort())}, which edition 1 has computed differently in memory and on disk: ` +
            'give --ran-in memory, or --ran-in disk if the cluster had --state',
        );
      markConverted(database, version);
      return edition === 1 ? correctionsIn(database) : [];
    },
  };
}
