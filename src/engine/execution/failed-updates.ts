/**
 * The causal updates whose `apply` failed at this replica (rule A19). They are a table in the state's database, so
 * every snapshot, backup and joining replica gets them together with the state that lacks their effects.
 */

import { LIMITS } from '../../base/limits.js';
import { asShown } from '../../compat/stored-errors.js';
import { numberOf, type UpdateBody } from '../../log/record.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { stampText } from '../../timestamp/stamp.js';
import { DROPPED, type FailedUpdate, type FailedUpdatesPage } from '../../wire/failed-updates.js';
import type { Acknowledged } from '../../wire/messages.js';
import { withoutMark } from '../../wire/random-mark.js';

/** A discarded update keeps its row until the horizon, so that a client's late retry still gets the error. */
const SCHEMA = `
  CREATE TABLE hearsay_failed_updates (
    id TEXT NOT NULL, stamp TEXT NOT NULL, discarded INTEGER NOT NULL, error TEXT NOT NULL, body TEXT NOT NULL,
    PRIMARY KEY (id, stamp));
  CREATE INDEX hearsay_failed_updates_by_age ON hearsay_failed_updates (discarded, stamp, id)`;

/** Characters after which a page ends: with one more update of the largest size it still fits into a message. */
const PAGE_LENGTH = LIMITS.argumentBytes / 2;

interface Row {
  readonly id: string;
  readonly stamp: string;
  readonly error: string;
  readonly body: string;
}

const keyOf = (body: UpdateBody): [id: string, stamp: string] => [
  numberOf(body),
  stampText(body.stamp, body.session, body.digest),
];

/**
 * Begins the stored stamp of a done update that is listed for its dropped writes. No search for a failure finds that entry,
 * and it sorts after every horizon, so it holds no sweep back.
 */
const ONLY_LISTED = '~';

export class FailedUpdates {
  readonly #database: StateDatabase;
  #hasTable: boolean | undefined;

  constructor(database: StateDatabase) {
    this.#database = database;
  }

  /** The first failure creates the table. Until then no request pays for a look into it. */
  get #exists(): boolean {
    this.#hasTable ??=
      this.#database.get('SELECT 1 FROM sqlite_schema WHERE name = ?', [
        'hearsay_failed_updates',
      ]) !== undefined;
    return this.#hasTable;
  }

  /** Updates that are neither retried successfully nor discarded. */
  get count(): number {
    const sql = 'SELECT count(*) AS count FROM hearsay_failed_updates WHERE discarded = 0';
    return this.#get<{ count: number }>(sql)?.count ?? 0;
  }

  /** The least stamp of an update that may still be retried. */
  get oldestStamp(): string | undefined {
    return this.#rowAfter('')?.stamp;
  }

  errorOf(body: UpdateBody): string | undefined {
    if (!this.#exists) return undefined;
    return this.#get<Row>(
      'SELECT error FROM hearsay_failed_updates WHERE id = ? AND stamp = ?',
      keyOf(body),
    )?.error;
  }

  /** Returns the failure of any body of a call. A retry through another build has another digest. */
  ofCall(body: UpdateBody): { readonly error: string; readonly discarded: 0 | 1 } | undefined {
    if (!this.#exists) return undefined;
    const sql =
      'SELECT error, discarded FROM hearsay_failed_updates WHERE id = ? AND instr(stamp, ?) = 1';
    return this.#get(sql, keyOf({ ...body, digest: '' }));
  }

  /** Whether an operator can still retry the update. */
  isListed(body: UpdateBody): boolean {
    const sql = 'SELECT 1 FROM hearsay_failed_updates WHERE id = ? AND stamp = ? AND NOT discarded';
    return this.#get(sql, keyOf(body)) !== undefined;
  }

  /** More than one only if a client sent two bodies under one id (rule A6). */
  withId(id: string): UpdateBody[] {
    if (!this.#exists) return [];
    const sql = `SELECT body FROM hearsay_failed_updates WHERE id = ? AND NOT discarded AND stamp < '${ONLY_LISTED}' ORDER BY stamp`;
    return this.#database.all<Row>(sql, [id]).map(({ body }) => JSON.parse(body) as UpdateBody);
  }

  page(after: string): FailedUpdatesPage {
    const updates: FailedUpdate[] = [];
    let next = after;
    for (let length = 0; length < PAGE_LENGTH;) {
      const row = this.#rowAfter(next);
      if (row === undefined) return { updates, next: null };
      const { operation, args, user, stamp } = JSON.parse(row.body) as UpdateBody;
      updates.push({
        id: row.id,
        operation,
        args: withoutMark(args),
        user,
        timeMs: stamp.physicalMs,
        error: asShown(row.error),
      });
      length += row.body.length + row.error.length;
      next = `${row.stamp} ${row.id}`;
    }
    return { updates, next };
  }

  /** Stores an update, or its new error if it failed before. */
  keep(body: UpdateBody, error: string): void {
    this.#store(keyOf(body), error, body);
  }

  /** Lists a done update until an operator discards it. A retry has no effect, even in release 0.6.0. */
  listDropped(body: UpdateBody, writes: string): void {
    const [id, stamp] = keyOf(body);
    const error = `${DROPPED} but a migration has dropped names that it writes, or cannot convert its values; store these values elsewhere if you need them, then discard it: ${writes}`;
    this.#store([id, ONLY_LISTED + stamp], error, { ...body, writes: '[0]', decision: undefined });
  }

  #store(key: readonly string[], error: string, body: UpdateBody): void {
    if (!this.#exists) this.#database.exec(SCHEMA);
    this.#hasTable = true;
    this.#run('REPLACE INTO hearsay_failed_updates VALUES (?, ?, 0, ?, ?)', [
      ...key,
      error,
      JSON.stringify(body),
    ]);
  }

  /** Stores the error of an update that must not run again. */
  keepErrorOnly(body: UpdateBody, error: string): void {
    this.keep(body, error);
    this.#run(
      "UPDATE hearsay_failed_updates SET discarded = 1, body = '' WHERE id = ? AND stamp = ?",
      keyOf(body),
    );
  }

  remove(body: UpdateBody): void {
    this.#run('DELETE FROM hearsay_failed_updates WHERE id = ? AND stamp = ?', keyOf(body));
  }

  discard(id: string): void {
    this.#run(`DELETE FROM hearsay_failed_updates WHERE id = ? AND stamp > '${ONLY_LISTED}'`, [id]);
    this.#run("UPDATE hearsay_failed_updates SET discarded = 1, body = '' WHERE id = ?", [id]);
  }

  forgetDiscarded(beforeStamp: string): void {
    this.#run('DELETE FROM hearsay_failed_updates WHERE discarded = 1 AND stamp < ?', [
      beforeStamp,
    ]);
  }

  #rowAfter(cursor: string): Row | undefined {
    const [stamp = '', id = ''] = cursor.split(' ');
    return this.#get<Row>(
      'SELECT * FROM hearsay_failed_updates WHERE discarded = 0 AND (stamp, id) > (?, ?) ORDER BY stamp, id LIMIT 1',
      [stamp, id],
    );
  }

  #get<Found>(sql: string, params: readonly string[] = []): Found | undefined {
    return this.#exists ? this.#database.get<Found>(sql, params) : undefined;
  }

  #run(sql: string, params: readonly string[]): void {
    if (this.#exists) this.#database.atomically(() => this.#database.run(sql, params));
  }
}

/**
 * Tells a front end if a causal update is stored here, but its `apply` failed (rule A19). Of a group, the front end
 * asks for each such update again.
 */
export function withFailures(
  acknowledged: Acknowledged,
  offers: readonly ({ readonly body: UpdateBody } | null)[],
  failed: Pick<FailedUpdates, 'ofCall'>,
): Acknowledged {
  const errors = offers.map((offer) => (offer === null ? undefined : failed.ofCall(offer.body)));
  if (errors.every((each) => each === undefined)) return acknowledged;
  const [first] = errors;
  const body = offers[0]?.body;
  if (offers.length > 1 || body === undefined) {
    const failures = errors.flatMap((each, index) => (each === undefined ? [] : [index]));
    return { ...acknowledged, except: [...new Set([...(acknowledged.except ?? []), ...failures])] };
  }
  const fate =
    first?.discarded === 0
      ? 'was rolled back and kept for an operator to retry or discard (hearsay failed)'
      : 'will not run again';
  const failure = `${body.operation} failed: ${first?.error}; update ${numberOf(body)} ${fate}`;
  return { ...acknowledged, failure };
}
