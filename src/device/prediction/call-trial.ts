/** Tries a call on the shown rows, to find the predicted rows on which it rests (rule N12). Each trial is undone. */

import { valuesIn } from '../../base/json/same-values.js';
import type { RowKey } from '../../engine/for-devices.js';
import type { QueuedUpdate } from '../../offline/api.js';
import type { NewKey } from '../../offline/log/state.js';
import { placesOf, type ReturnedValue } from '../../offline/sending/returned-values.js';
import { keyRiskOf } from './key-risk.js';
import { computedIn, type PredictedRow } from './predicted-rows.js';
import {
  creates,
  type Prediction,
  type Recording,
  rowOf,
  type RunOnRows,
  type Write,
} from './prediction.js';
import { likeliestFirst } from './shared-runs.js';
import {
  isAt,
  keyNamesOf,
  movedKeyOf,
  otherThan,
  removalOf,
  type ShownRows,
  tried,
  triedWith,
} from './trial-runs.js';

/** A predicted row on which a call rests. */
export interface RowBasis {
  readonly write: Write;
  readonly creator: string;
  /** The cluster's rows may lead the creating update to another key. */
  readonly isProvisional: boolean;
  /** The call is right only for the shown key. Otherwise the success of the creating update suffices. */
  readonly needsKey: boolean;
  /** The call writes the row, or a row below it. */
  readonly isEdited: boolean;
  /** Undefined unless the call finds the row by values that the cluster may compute otherwise. */
  readonly returned: NewKey['returned'];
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
    const judged = new Map<string, RowBasis | null>();
    // The group that can run the call decides for the rows that it shows.
    for (const rows of new Set([this.#reader?.rows ?? [], this.#shown].flat())) {
      const { predictedRows } = rows.copy;
      for (const row of [
        ...predictedRows.endingWith(values),
        ...predictedRows.withComputed(this.#given),
      ]) {
        const name = `${row.creator} ${rowOf(row.write)}`;
        if (!judged.has(name)) judged.set(name, this.#basisOn(row, rows, dependsOn));
      }
    }
    const bases = [...judged.values()].filter((basis) => basis !== null);
    // One update may give its id to several rows. A call that edits one of these means that row.
    const isImplied = ({ creator, write, isEdited, returned }: RowBasis): boolean =>
      !isEdited &&
      returned === undefined &&
      creator === write.key.at(-1) &&
      bases.some((other) => other.isEdited && other.write.key.at(-1) === creator);
    return bases.filter((basis) => !isImplied(basis));
  }

  #basisOn(row: PredictedRow, rows: ShownRows, dependsOn: string | null): RowBasis | null {
    const { write, creator, rerun } = row;
    const { table, key } = write;
    const isPassed = this.#given.has(key.at(-1));
    const isWritten = this.writes?.some((each) => isAt(each, table, key)) ?? this.names(key);
    const isEdited =
      isWritten || (isPassed && this.writes?.some((each) => isBelow(each, write, rows)) === true);
    const returned = this.#valuesToVerify(row, rows);
    const isUsed = isEdited || returned !== undefined || (isPassed && creator === dependsOn);
    const isText = typeof key.at(-1) === 'string' && key.at(-1) !== this.#user;
    if (!isUsed && !(isPassed && isText)) return null;
    const risk = (row.risk ??= keyRiskOf(row, this.#user, this.#shown));
    const isProvisional = risk === 'other-key';
    if (!isUsed && !isProvisional && (key.at(-1) !== creator || rerun === undefined)) return null;
    // No other user's update writes such a key, and another device of this user means the same row by it.
    const isOwn = key.includes(creator) ? rerun === undefined : key.includes(this.#user);
    if (isOwn && risk === 'none' && returned === undefined) return null;
    if (!(isProvisional && isPassed) && this.#wouldCreate(row, rows, isPassed)) return null;
    const needsKey =
      rerun !== undefined && (isWritten ? !this.#follows(write, rows) : isProvisional && isPassed);
    return { write, creator, isProvisional, needsKey, isEdited, returned };
  }

  /** Whether the call would create the row if that were missing, and so needs no earlier update. */
  #wouldCreate({ write, rerun }: PredictedRow, rows: ShownRows, isPassed: boolean): boolean {
    const { table, key } = write;
    if (this.#reader === null) {
      const own = this.writes?.find((each) => isAt(each, table, key));
      // The call's own check judges a row that has made another check refuse.
      return own?.method === 'ensure' || (own?.checkedBy !== undefined && rerun === undefined);
    }
    const isNew = (each: Write): boolean => each.table === table && creates(each);
    const created = tried(rows, this.#reader.run, [removalOf(write)])?.writes.filter(isNew) ?? [];
    if (created.some((each) => isAt(each, table, key))) return true;
    // The call finds a row or creates one, under a key of its own.
    return !isPassed && created.length > 0 && this.writes?.some(isNew) !== true;
  }

  /** Whether the call finds the row by a read, whatever the row's key is. */
  #follows(write: Write, rows: ShownRows): boolean {
    if (this.#reader === null) return false;
    const { table, key } = write;
    const column = keyNamesOf(rows, table).at(-1) ?? '';
    const run = triedWith(rows, this.#reader.run, write, column, otherThan(key.at(-1)));
    return run?.writes.some((each) => isAt(each, table, movedKeyOf(key))) === true;
  }

  /** A value that the result lacks counts only if a second run of the creating update computes another. */
  #valuesToVerify(row: PredictedRow, rows: ShownRows): NewKey['returned'] {
    const { write, rerun, result } = row;
    const returned: ReturnedValue[] = [];
    for (const column of this.#columnsThatFind(row, rows)) {
      const value = write.values[column];
      const places = placesOf(value, result);
      const again = places.length === 0 && rerun ? tried(rows, rerun.runOn) : null;
      const next =
        again?.writes.filter((each) => each.table === write.table && creates(each)) ?? [];
      if (next.length > 0 && next.every(({ values }) => values[column] !== value)) return [];
      returned.push(...places);
    }
    return returned.length > 0 ? returned : undefined;
  }

  /** Returns the computed columns whose values the call passes, and without which it misses the row. */
  #columnsThatFind(row: PredictedRow, rows: ShownRows): string[] {
    const { writes } = this;
    const { table, key } = row.write;
    if (this.#reader?.rows !== rows || writes === undefined) return [];
    const { run } = this.#reader;
    const writesRow = (all: Prediction): boolean => all.some((each) => isAt(each, table, key));
    const namesRow = (all: Prediction): boolean =>
      all.some((each) =>
        [...each.key, ...Object.values(each.values)].includes(key.at(-1) as string),
      );
    const usesRow = [writesRow, namesRow].find((test) => test(writes)) ?? ((all) => all.length > 0);
    const held = rows.group.schema.tables.get(table)?.columns.map(({ name }) => name) ?? [];
    return computedIn(row)
      .filter(
        ([column, value]) =>
          held.includes(column) && value !== this.#user && this.#given.has(value),
      )
      .filter(
        ([column, value]) =>
          !usesRow(triedWith(rows, run, row.write, column, otherThan(value))?.writes ?? []),
      )
      .map(([column]) => column);
  }
}

/**
 * Whether a write refers to a row of another table: by a reference, by a column with the name of the key's last column, or by
 * a key that continues the row's key. A key of the same length must also end with the same column.
 */
function isBelow(write: Write, parent: Write, rows: ShownRows): boolean {
  if (write.parents?.some((each) => isAt(each, parent.table, parent.key)) === true) return true;
  if (write.table === parent.table) return false;
  const lastColumn = keyNamesOf(rows, parent.table).at(-1) ?? '';
  if (write.values[lastColumn] === parent.key.at(-1)) return true;
  if (parent.key.some((value, at) => write.key[at] !== value)) return false;
  if (write.key.length > parent.key.length || write.method === 'removeAll') return true;
  return keyNamesOf(rows, write.table).at(-1) === lastColumn;
}
