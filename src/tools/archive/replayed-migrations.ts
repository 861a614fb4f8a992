/** Refuses the replay of an archive if the service's migrations lose values that the archived cluster still had (rules N22, N23). */

import { HearsayError } from '../../base/errors.js';
import { mergedWritesOf, recordingVersionIn } from '../../engine/recorded/index.js';
import {
  harmsOfConversions,
  notedIn,
  type PendingDrop,
  unwitnessedText,
} from '../../engine/releases/index.js';
import type { Service } from '../../engine/service/define.js';
import type { UpdateBody } from '../../log/record.js';
import type { StateDatabase } from '../../platform/ports/database.js';

export class ReplayedMigrations {
  readonly #service: Service;
  readonly #database: StateDatabase;
  readonly #drops: readonly PendingDrop[];
  readonly #allowed: readonly string[];
  /** The latest version that has recorded a replayed update, or 0. */
  #reached = 0;

  /** `database` has the archive's backup, before the migration. */
  constructor(service: Service, database: StateDatabase, allowed: readonly string[] = []) {
    this.#service = service;
    this.#database = database;
    this.#drops = service.declaredTables.pendingDropsIn(
      database,
      notedIn(database) || service.oldestVersion,
    );
    this.#allowed = allowed;
  }

  note(body: UpdateBody): void {
    const writes = mergedWritesOf(body);
    if (writes !== null) this.#reached = Math.max(this.#reached, recordingVersionIn(writes));
  }

  /** Throws HearsayError INVALID. */
  expectNoLoss(): void {
    const reached = this.#reached;
    const drops = this.#drops.filter(
      ({ version, losesValues }) => version > reached && losesValues(reached),
    );
    if (drops.some(({ name }) => !this.#allowed.includes(name)))
      throw new HearsayError('INVALID', unwitnessedText(drops, 'restore with'));
    // A cluster that has run the version has listed such values itself.
    if (reached >= this.#service.version) return;
    const [harm] = harmsOfConversions(this.#database, this.#service.version);
    if (harm !== undefined)
      throw new HearsayError(
        'INVALID',
        `NOT CONVERTED: ${harm}: restore with the earlier version, and correct that row before the release`,
      );
  }
}
