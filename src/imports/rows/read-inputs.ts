/** Assigns each input to its table, and stages its rows. Reports the faults that a row has by itself, and repeated keys. */

import { HearsayError } from '../../base/errors.js';
import { JOBS_TABLE } from '../../base/jobs.js';
import { alternatives, listed, show } from '../../base/text/phrases.js';
import type { MergedTable, MergedTables } from '../../engine/merged/index.js';
import { importedColumnsOf } from '../../engine/recorded/index.js';
import { RESERVED_PREFIX } from '../../engine/sql/index.js';
import type { SqlValue } from '../../platform/ports/database.js';
import type { RecordOptions } from '../../platform/ports/source.js';
import { type ImportingService, versionCheckOf } from './export-version.js';
import type { Findings } from './findings.js';
import { Unreadable } from '../cells/faults.js';
import type { Input } from './input.js';
import type { FoundInputs } from './inputs.js';
import type { Names } from './names.js';
import { RowCheck, type RowRules } from './row-check.js';
import { type Origin, type ScratchDatabase, StagedTable } from './stage.js';
import { rowsWithTimes } from './time-texts.js';

export interface Assignment {
  /** Among the found inputs. */
  readonly index: number;
  readonly input: Input;
  readonly table: MergedTable;
}

/** `only` is the value of `--table`. Throws HearsayError INVALID unless some input has a table. */
export function assign(
  { inputs, isTextFile, unread }: FoundInputs,
  tables: MergedTables,
  only: string | undefined,
  names: Names,
  findings: Findings,
): Assignment[] {
  const chosen = only === undefined ? undefined : tables.get(only);
  if (only !== undefined && chosen === undefined)
    throw new HearsayError(
      'INVALID',
      `--table ${show(only)} is not in \`tables\`; ${alternatives(only, [...tables.keys()])}`,
    );
  const others: string[] = [];
  const inputNames = inputs.map(({ name }) => name);
  const assignments = inputs.flatMap((input, index) => {
    const table = (isTextFile && chosen) || names.tableFor(input, inputNames, tables);
    // A trial import must not mail real customers.
    if (table?.name === JOBS_TABLE && chosen === undefined) {
      findings.notice(
        `the jobs are left out: to run them here, import again with --table ${JOBS_TABLE}`,
      );
      return [];
    }
    if (table === undefined && !RESERVED_PREFIX.test(input.name)) others.push(input.name);
    return table !== undefined && table === (chosen ?? table) ? { index, input, table } : [];
  });
  if (assignments.length === 0) {
    const [wanted, flag] = [only ?? 'TABLE', isTextFile ? '--table ' : '--map NAME='];
    throw new HearsayError(
      'INVALID',
      `found ${listed(inputs.map(({ name }) => show(name))) || 'no table'}, but the service's tables are ` +
        `${[...tables.keys()].join(', ')}: give ${flag}${wanted}`,
    );
  }
  if (chosen === undefined && others.length > 0)
    findings.notice(`unused, because the service declares no such table: ${others.join(', ')}`);
  if (unread.length > 0) findings.notice(`unused, because of the format: ${listed(unread)}`);
  return assignments;
}

/** The rows between two reports of the progress. */
const STEP_ROWS = 2000;

export interface ReadingWish extends Omit<RowRules, 'values'> {
  /** The value of `--values`. */
  readonly values: 'input' | 'stored' | undefined;
  /** An export must share its `schemaHash` to count as stored values. */
  readonly service: ImportingService;
  /** The value of `--converted`. */
  readonly isConverted: boolean;
  readonly notation: RecordOptions;
}

export const valuesIn = (
  { exported }: Input,
  { values, service }: ReadingWish,
): RowRules['values'] =>
  values ??
  (exported === undefined
    ? 'input'
    : exported.mark?.schemaHash === service.schemaHash
      ? 'stored'
      : 'unclear');

export class InputReader {
  readonly staged = new Map<MergedTable, StagedTable>();
  readonly #db: ScratchDatabase;
  readonly #names: Names;
  readonly #findings: Findings;
  readonly #wish: ReadingWish;

  constructor(db: ScratchDatabase, names: Names, findings: Findings, wish: ReadingWish) {
    this.#db = db;
    this.#names = names;
    this.#findings = findings;
    this.#wish = wish;
  }

  /** Yields the part of all inputs that is read, from 0 to 1. */
  *read(assignments: readonly Assignment[]): Generator<number> {
    const total = assignments.reduce((sum, { input }) => sum + input.size, 1);
    let before = 0;
    for (const assignment of assignments) {
      for (const size of this.#readOne(assignment)) yield (before + size) / total;
      before += assignment.input.size;
    }
    for (const assignment of assignments) this.#allowOrphans(assignment, assignments);
    // An input that has ended early may have had those names.
    if ([...this.staged.values()].some(({ isIncomplete }) => isIncomplete)) return;
    for (const { from, to } of this.#names.unused)
      this.#findings.fault(`--map ${from}=${to} matches no table and no column: check both names`);
  }

  /** An export may have orphans. But a parent that the import leaves out must be in the cluster, unless the user says otherwise. */
  #allowOrphans({ input, table }: Assignment, all: readonly Assignment[]): void {
    if (valuesIn(input, this.#wish) !== 'stored') return;
    const mark = input.exported?.mark;
    for (const { parent } of table.references) {
      const hasAllParents =
        all.some(
          (other) =>
            other.table === parent && other.input.exported?.mark?.takenAt === mark?.takenAt,
        ) && !mark?.leftEmpty.includes(parent.name);
      if (hasAllParents || this.#wish.values === 'stored')
        this.staged.get(table)?.optionalParents.add(parent);
    }
  }

  *#readOne({ index, input, table }: Assignment): Generator<number> {
    const findings = this.#findings;
    const staged =
      this.staged.get(table) ?? new StagedTable(this.#db, table, importedColumnsOf(table));
    this.staged.set(table, staged);
    const changed = new Set<unknown>();
    const rules = { ...this.#wish, values: valuesIn(input, this.#wish) };
    const target = this.#names.targetOf(input, table, findings, {
      ...rules,
      isStored: rules.values === 'stored',
    });
    // A later export is another import, even if it has the same keys.
    staged.keyDigest.update(input.exported?.mark?.takenAt ?? '');
    let origin: Origin = [index, 0];
    const check = new RowCheck(table, rules, (column, what) => {
      if (!changed.has(column)) findings.notice(`${findings.placeOf(origin)}: ${what}`);
      changed.add(column);
    });
    const { service, isConverted, notation } = this.#wish;
    const expectVersion = isConverted ? null : versionCheckOf(input, table, service);
    let [size, rows] = [0, 0];
    try {
      for (const { number, fields } of rowsWithTimes(
        input,
        target,
        notation,
        (read) => (size = read),
      )) {
        origin = [index, number];
        expectVersion?.(fields instanceof Unreadable ? {} : fields);
        if (fields instanceof Unreadable) findings.faultAt(origin, fields.why);
        else this.#stage(staged, origin, check.check(fields));
        if (++rows % STEP_ROWS === 0) yield size;
      }
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      findings.fault(error.message);
      staged.isIncomplete = true;
    }
    yield input.size;
  }

  /** A wrong row is staged too, so that its children cause no further faults. */
  #stage(staged: StagedTable, origin: Origin, row: ReturnType<RowCheck['check']>): void {
    const findings = this.#findings;
    for (const fault of row.faults) findings.faultAt(origin, fault);
    const key = row.stored.slice(0, staged.key.length);
    const rival = key.includes(undefined) ? null : staged.add(origin, row);
    if (rival === null) return;
    const values = describeValues(staged.key, key as SqlValue[]);
    findings.faultAt(origin, `${findings.placeOf(rival, origin)} has the same key: ${values}`);
  }
}

export const describeValues = (columns: readonly string[], values: readonly SqlValue[]): string =>
  columns.map((name, at) => `${name} ${show(values[at])}`).join(', ');
