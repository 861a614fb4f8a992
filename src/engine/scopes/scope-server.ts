/** Answers the query `!rows` at a replica (rules A40, A41). Only scopes that devices have asked for take memory. */

import { describeBytes } from '../../base/bytes.js';
import type { Claims } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { show } from '../../base/phrases.js';
import {
  type Holdings,
  ROW_FORMS,
  type RowForm,
  type RowsAnswer,
  type ScopePrefix,
  type ScopeRows,
} from '../../base/rows-query.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { QueryCall } from '../../wire/messages.js';
import type { ServiceScopes } from '../contract/define.js';
import type { Scope } from '../merged/scope.js';
import { lackingRows } from './lacking-rows.js';
import { RowReader } from './row-reader.js';
import { answerRequest } from './rows-request.js';
import { ScopeIndex } from './scope-index.js';

/** An index without rows counts as this many rows. */
const INDEX_WEIGHT = 100;

interface Served {
  readonly name: string;
  readonly scope: Scope;
  readonly index: ScopeIndex;
  /** The ranges that watchers of the scope follow. */
  readonly ranges: ReadonlySet<string>;
  /** The latest answer for watchers. A group sends an identical value only once. */
  head: ScopeRows | null;
}

export class ScopeServer {
  readonly #scopes: ServiceScopes;
  readonly #db: StateDatabase;
  /** By the form of the rows, and the scope's name and prefix. The index that was used last comes last. */
  readonly #served = new Map<string, Served>();
  #weight = 0;
  /** Stays true if a request was stopped halfway, which leaves its index in an unknown state. */
  #isChanging = false;

  constructor(scopes: ServiceScopes, db: StateDatabase) {
    this.#scopes = scopes;
    this.#db = db;
    db.onMergedWrite = (table, key) => this.#onWrite(table, key);
  }

  /** Throws HearsayError: UNAUTHORIZED if the service refuses, and TOO_LARGE for a scope beyond the limits. */
  answer({ args, user }: QueryCall, claims: Claims | undefined): RowsAnswer {
    return answerRequest(args, {
      scopes: this.#scopes.byName,
      admit: (scope, prefix) => this.#scopes.admit(this.#db, scope, prefix, user, claims),
      rowsOf: (...request) => this.#rowsOf(...request),
    });
  }

  /** Returns null while the index is being prepared. */
  #rowsOf(scope: Scope, prefix: ScopePrefix, form: RowForm, holdings: Holdings): ScopeRows | null {
    if (this.#isChanging) this.#dropAll();
    const served = this.#use(scope, prefix, form);
    this.#db.tracking?.addReads(served.ranges);
    this.#isChanging = true;
    const { weight } = served.index;
    try {
      return this.#unrecorded(() => answerFrom(served, prefix, holdings));
    } finally {
      // A stop skips this block. An error leaves the index valid, because no row was half noted.
      this.#isChanging = false;
      this.#addWeight(served.index.weight - weight);
    }
  }

  #use(scope: Scope, prefix: ScopePrefix, form: RowForm): Served {
    const name = JSON.stringify([form, scope.name, ...prefix]);
    const served = this.#served.get(name) ?? this.#open(name, scope, prefix, form);
    this.#served.delete(name);
    this.#served.set(name, served);
    return served;
  }

  #open(name: string, scope: Scope, prefix: ScopePrefix, form: RowForm): Served {
    const reader = new RowReader(this.#db, scope, prefix, form);
    const count = this.#unrecorded(() => reader.count(LIMITS.scopeRows));
    if (count > LIMITS.scopeRows) throw tooLarge(scope, prefix);
    const ranges = new Set<string>();
    this.#db.tracking?.recordReads(ranges, () => reader.touch(), ignore);
    this.#weight += INDEX_WEIGHT;
    return { name, scope, index: new ScopeIndex(reader), ranges, head: null };
  }

  /** Keeps the reads of single rows out of the watch that is being recorded. */
  #unrecorded<Result>(work: () => Result): Result {
    const { tracking } = this.#db;
    return tracking?.recordsReads === true ? tracking.recordReads(new Set(), work, ignore) : work();
  }

  /** `fields` has a whole key, or the leading columns that `removeAll` has got. */
  #onWrite(table: string, fields: Readonly<Record<string, string | number>>): void {
    if (this.#served.size === 0) return;
    const values = Object.values(fields);
    for (const scope of this.#scopes.byName.values()) {
      const at = scope.tables.findIndex((each) => each.table.name === table);
      if (at < 0) continue;
      const key = [at, ...values.slice(scope.by.length)];
      const isWholeKey = values.length === scope.tables[at]?.table.key.length;
      for (const { index } of ROW_FORMS.flatMap((form) => this.#servedUnder(form, scope, values))) {
        const { weight } = index;
        index.onWrite(key, isWholeKey);
        this.#weight += index.weight - weight;
      }
    }
    this.#addWeight(0);
  }

  #servedUnder(form: RowForm, scope: Scope, values: ScopePrefix): Served[] {
    const name = JSON.stringify([form, scope.name, ...values.slice(0, scope.by.length)]);
    if (values.length < scope.by.length)
      return [...this.#served.values()].filter((each) => each.name.startsWith(name.slice(0, -1)));
    const served = this.#served.get(name);
    return served === undefined ? [] : [served];
  }

  /** Drops the indexes that were unused for longest, until the rest fits. */
  #addWeight(added: number): void {
    this.#weight += added;
    for (const { name, index } of this.#served.values()) {
      if (this.#weight <= LIMITS.indexedRows) return;
      this.#served.delete(name);
      this.#weight -= index.weight + INDEX_WEIGHT;
    }
  }

  #dropAll(): void {
    this.#served.clear();
    this.#weight = 0;
    this.#isChanging = false;
  }
}

const ignore = (): void => {};

function answerFrom(served: Served, prefix: ScopePrefix, holdings: Holdings): ScopeRows | null {
  const { scope, index } = served;
  if (!index.refresh()) return null;
  if (index.isTooLarge) throw tooLarge(scope, prefix);
  const { digest, size: count } = index.rows;
  const isHead = holdings.sketch === undefined && holdings.held === undefined;
  if (isHead && served.head?.digest === digest) return served.head;
  const answer = { kind: 'rows', digest, count, ...lackingRows(index, holdings) } as const;
  if (isHead) served.head = answer;
  return answer;
}

function tooLarge(scope: Scope, prefix: ScopePrefix): HearsayError {
  const most = `${LIMITS.scopeRows} rows or ${describeBytes(LIMITS.scopeBytes)}`;
  const remedy = 'add a key column to its `by`, or take tables and their queries out of the scope';
  return new HearsayError(
    'TOO_LARGE',
    `the scope ${scope.name} ${show(prefix)} has more than ${most}, which no device may hold: ${remedy}`,
  );
}
