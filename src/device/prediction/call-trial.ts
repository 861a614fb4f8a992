/** Tries a call on the shown rows, to find the predicted rows on which it rests (rule N12). Each trial is undone. */

import { isSame } from '../../base/json/same-values.js';
import type { RowKey } from '../../engine/for-devices.js';
import type { QueuedUpdate } from '../../offline/api.js';
import type { Copy } from '../copy.js';
import type { Group } from '../group.js';
import type { PredictedRow } from './predicted-rows.js';
import {
  creates,
  isWriteIn,
  type Prediction,
  type Recording,
  rowOf,
  type Run,
  type RunOnRows,
  runOrNull,
  valuesIn,
  type Write,
} from './prediction.js';
import { likeliestFirst } from './shared-runs.js';

export interface ShownRows {
  readonly group: Group;
  readonly copy: Copy;
}

/** A predicted row on which a call rests. */
export interface RowBasis {
  readonly write: Write;
  readonly creator: string;
  /** The cluster's rows may lead the creating update to another key. */
  readonly isProvisional: boolean;
  /** The call is right only for the shown key. Otherwise the success of the creating update suffices. */
  readonly needsKey: boolean;
}

/** Moves a numbered row beyond all others. */
const FAR = 2 ** 20;

const isAt = (write: Pick<Write, 'table' | 'key'>, table: string, key: RowKey): boolean =>
  write.table === table && isSame(write.key, key);

const keyNamesOf = ({ group }: ShownRows, table: string): string[] =>
  group.schema.tables.get(table)?.key.map(({ name }) => name) ?? [];

/** `change` is an SQL statement with its parameters, which runs first. */
function tried(
  { copy: { db }, group }: ShownRows,
  run: RunOnRows,
  change?: [string, RowKey],
): Run | null {
  db.exec('SAVEPOINT trial');
  try {
    if (change !== undefined) db.arrays(...change);
    return runOrNull(run(db, group));
  } finally {
    db.exec('ROLLBACK TO trial; RELEASE trial');
  }
}

export class CallTrial {
  /** Undefined if no open group can run the call, or if the call refuses there. The cluster may still accept it. */
  readonly writes: Prediction | undefined;
  readonly #given: ReadonlySet<unknown>;
  readonly #user: string;
  readonly #shown: readonly ShownRows[];
  /** Null unless the call reads, and some group can run it. */
  readonly #reader: { readonly rows: ShownRows; readonly run: RunOnRows } | null = null;

  constructor(
    call: QueuedUpdate,
    { writes, trial }: Recording,
    user: string,
    shown: readonly ShownRows[],
  ) {
    // Without a read, each value of a key follows from the call.
    this.#given = new Set([...valuesIn(call.args), ...writes.flatMap(({ key }) => key)]);
    this.#user = user;
    this.#shown = likeliestFirst(shown, call);
    this.writes = writes.length > 0 ? writes : undefined;
    if (this.writes !== undefined || trial === undefined) return;
    for (const rows of this.#shown) {
      const run = tried(rows, trial);
      if (run === null) continue;
      this.#reader = { rows, run: trial };
      this.writes = run.writes.length > 0 ? run.writes : undefined;
      return;
    }
  }

  /** Whether the arguments or the user supply each value of a key. */
  names(key: RowKey): boolean {
    return key.every((value) => value === this.#user || this.#given.has(value));
  }

  rowBases(dependsOn: string | null): RowBasis[] {
    const used = (this.writes ?? []).flatMap((write) => [write, ...(write.parents ?? [])]);
    const values = new Set([...this.#given, ...used.flatMap(({ key }) => key)]);
    const bases = new Map<string, RowBasis | null>();
    // The group that can run the call decides for the rows that it shows.
    for (const rows of new Set([this.#reader?.rows ?? [], this.#shown].flat()))
      for (const row of rows.copy.predictedRows.endingWith(values)) {
        const name = `${row.creator.update.id} ${rowOf(row.write)}`;
        if (!bases.has(name)) bases.set(name, this.#basisOn(row, rows, dependsOn));
      }
    return [...bases.values()].filter((basis) => basis !== null);
  }

  #basisOn(row: PredictedRow, rows: ShownRows, dependsOn: string | null): RowBasis | null {
    const { write, creator } = row;
    const { table, key } = write;
    const { id } = creator.update;
    const isPassed = this.#given.has(key.at(-1));
    const isWritten = this.writes?.some((each) => isAt(each, table, key)) ?? this.names(key);
    const isParent = this.writes?.some((each) => isBelow(each, write, rows)) === true;
    if (!isWritten && !(isPassed && (isParent || id === dependsOn))) return null;
    const isProvisional = (row.isProvisional ??= this.#mayGetOtherKey(row, rows));
    // No other user's update writes such a key.
    if (!isProvisional && (key.includes(this.#user) || key.includes(id))) return null;
    if (!(isProvisional && isPassed) && this.#wouldCreate(write, rows)) return null;
    const needsKey = isWritten ? !this.#follows(write, rows) : isProvisional;
    return { write, creator: id, isProvisional, needsKey };
  }

  /** Runs the creating update a second time, as another user's update would run first. */
  #mayGetOtherKey({ write, creator }: PredictedRow, rows: ShownRows): boolean {
    const { table, key } = write;
    const again = this.#shown
      .filter(({ group }) => isWriteIn(write, group))
      .reduce<Run | null>((found, each) => found ?? tried(each, creator.runOn), null);
    if (again !== null && again.writes.length > 0)
      return again.created.some((each) => each.table === table);
    const [last, { id, args }] = [key.at(-1), creator.update];
    // Another argument may equal a small number by chance.
    return typeof last === 'string'
      ? ![id, this.#user, ...valuesIn(args)].includes(last)
      : args[keyNamesOf(rows, table).at(-1) ?? ''] !== last;
  }

  /** Whether the call would create the row if that were missing, and so needs no earlier update. */
  #wouldCreate({ table, key }: Write, rows: ShownRows): boolean {
    const reader = this.#reader;
    if (reader === null)
      return this.writes?.find((each) => isAt(each, table, key))?.method === 'ensure';
    const run = tried(rows, reader.run, [
      `DELETE FROM "${table}" WHERE ${whereOf(rows, table)}`,
      key,
    ]);
    return run?.writes.some((each) => isAt(each, table, key) && creates(each)) === true;
  }

  /** Whether the call finds the row by a read, whatever the row's key is. */
  #follows({ table, key }: Write, rows: ShownRows): boolean {
    if (this.#reader === null) return false;
    const last = key.at(-1);
    const other = typeof last === 'number' ? last + FAR : `${String(last)}~`;
    const move = `UPDATE OR REPLACE "${table}" SET "${keyNamesOf(rows, table).at(-1)}" = ? WHERE ${whereOf(rows, table)}`;
    const run = tried(rows, this.#reader.run, [move, [other, ...key]]);
    return run?.writes.some((each) => isAt(each, table, [...key.slice(0, -1), other])) === true;
  }
}

const whereOf = (rows: ShownRows, table: string): string =>
  keyNamesOf(rows, table)
    .map((name) => `"${name}" = ?`)
    .join(' AND ');

/** Whether a write refers to a row, or its key continues the key of that row of another table. A key of the same length must also end with the same column. */
function isBelow(write: Write, parent: Write, rows: ShownRows): boolean {
  if (write.parents?.some((each) => isAt(each, parent.table, parent.key)) === true) return true;
  if (write.table === parent.table || parent.key.some((value, at) => write.key[at] !== value))
    return false;
  if (write.key.length > parent.key.length || write.method === 'removeAll') return true;
  return keyNamesOf(rows, write.table).at(-1) === keyNamesOf(rows, parent.table).at(-1);
}
