/** Refuses the replay of an archive if the service's migrations lose values that the archived cluster still had (rules N22, N23). */

import { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import {
  decodeDecision,
  decodeWrites,
  mergedWritesOf,
  recordingVersionIn,
} from '../../engine/recorded/index.js';
import {
  harmsOfConversions,
  notedIn,
  type PendingDrop,
  unwitnessedText,
} from '../../engine/releases/index.js';
import type { Service } from '../../engine/service/define.js';
import type { UpdateBody } from '../../log/record.js';
import { formOfBody } from '../../log/update-form.js';
import type { StateDatabase } from '../../platform/ports/database.js';

export class ReplayedMigrations {
  readonly #service: Service;
  readonly #database: StateDatabase;
  readonly #drops: readonly PendingDrop[];
  readonly #allowed: readonly string[];
  /** The latest version that has recorded a replayed update, or 0. */
  #reached = 0;
  /** The drops whose table or column a replayed update has given a value. */
  readonly #written = new Set<PendingDrop>();
  /** A replayed update has logged its call or its SQL, and so may have written anything. */
  #hasUnknownWrites = false;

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
    this.#hasUnknownWrites ||= hasUnknownWrites(body);
    const text = mergedWritesOf(body);
    if (text === null) return;
    this.#reached = Math.max(this.#reached, recordingVersionIn(text));
    if (this.#written.size === this.#drops.length) return;
    // Malformed writes have failed in the cluster too.
    const writes = orElse(() => decodeWrites(text, body.args), []);
    for (const drop of this.#drops)
      if (writes.some((write) => givesValue(write, drop))) this.#written.add(drop);
  }

  /** `served` is a version that the cluster has run, even if no update shows it. Throws HearsayError INVALID. */
  expectNoLoss(served = 0): void {
    const ran = Math.max(this.#reached, served);
    const logged = this.#hasUnknownWrites ? this.#reached : 0;
    const drops = this.#drops.filter(
      (drop) => drop.version > ran && (this.#written.has(drop) || drop.losesValues(logged)),
    );
    if (drops.some(({ name }) => !this.#allowed.includes(name)))
      throw new HearsayError('INVALID', unwitnessedText(drops, 'restore with'));
    // A cluster that has run a conversion has listed such values itself.
    const [harm] = harmsOfConversions(this.#database, this.#service.version, { version: ran });
    if (harm !== undefined)
      throw new HearsayError(
        'INVALID',
        `NOT CONVERTED: ${harm}: restore with the earlier version, and correct that row before the release`,
      );
  }
}

function hasUnknownWrites(body: UpdateBody): boolean {
  const form = formOfBody(body);
  if (form.kind !== 'decision') return form.kind !== 'writes';
  const [, statements] = decodeDecision(form.decision);
  return statements.length > 0;
}

/** A log omits a column's default. */
function givesValue(
  { shape: { method, table, columns }, values }: ReturnType<typeof decodeWrites>[number],
  { identities }: PendingDrop,
): boolean {
  if (table !== identities.table || method === 'remove' || method === 'removeAll') return false;
  return (
    identities.columns?.some((name) => (values[columns.indexOf(name)] ?? null) !== null) ?? true
  );
}
