/**
 * Runs an administrator's statement on a replica's state. The statement may do what a query may do, and
 * read `sqlite_schema`. Two checks keep it from writing:
 * - Its first word must be SELECT, WITH or VALUES, also after EXPLAIN QUERY PLAN. SQLite runs some pragmas while it
 * compiles them, even for EXPLAIN.
 * - Its compiled program must not begin a write, or open anything but the service's tables.
 */

import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { type SqlAnswer, type SqlCell, STATEMENT_MS, statementMsOf } from '../../base/sql-query.js';
import type { ExactValue, StateDatabase } from '../../platform/ports/database.js';
import { show } from '../../base/text/phrases.js';
import { comparingInstants, type DatetimeTable } from '../sql/datetimes.js';
import { TABLE_FUNCTIONS, UNPORTABLE_FUNCTIONS, UNSETTLED_FUNCTIONS } from '../sql/functions.js';
import { AS_TIME } from '../sql/instants/names.js';
import { LiveRows } from './live-rows.js';
import { quotedTextIn } from '../sql/mistakes.js';
import { functionOf, type Instruction } from '../sql/program.js';
import { quoted, RESERVED_PREFIX, tokensOf } from '../sql/schema.js';
import { isTableFunction, ownersOf, READING_VERBS } from './statement-guard.js';
import { piecesOf } from '../sql/syntax.js';
import { RANK_FUNCTION } from '../merged/search/names.js';

/** The root page of `sqlite_schema`. */
const SCHEMA_ROOT = 1;

/** The most that a number, or the head of a text or row, takes in a message. */
const HEAD_BYTES = 9;

/** Values and separators add no depth, so a long list after IN is allowed. */
const FLAT_TOKEN = /^[\d',)]/;

const READ_ONLY = 'SQL is read-only here: use SELECT, and change data with an update';

/** The first words of SQLite's other statements. */
const OTHER_VERB =
  /^(?:alter|analyze|attach|begin|commit|create|delete|detach|drop|end|insert|pragma|reindex|release|replace|rollback|savepoint|update|vacuum)$/;

const PLAN = 'EXPLAIN QUERY PLAN';

type TypeOf = (table: string, column: string) => string | undefined;

/** What a service knows of its declared tables. */
interface Declarations {
  readonly declaredTypeOf?: TypeOf;
  readonly datetimeTables?: readonly DatetimeTable[];
  readonly withPlainSearches?: (sql: string) => string;
}

const UTF8 = new TextEncoder();

const invalid = (message: string): HearsayError => new HearsayError('INVALID', message);

/** Answers the built-in query `!sql`. Throws HearsayError INVALID for a wrong or forbidden statement. */
export function answerSql(
  db: StateDatabase,
  visibleState: readonly string[],
  args: Readonly<Record<string, unknown>>,
  { declaredTypeOf, datetimeTables = [], withPlainSearches = (sql) => sql }: Declarations = {},
): SqlAnswer {
  const { sql, queryMs, onlyRewrite, ...others } = args;
  if (Object.keys(others).length > 0 || !(sql === undefined || typeof sql === 'string'))
    throw invalid(`the arguments must be {"sql": "SELECT …"}, not ${show(args)}`);
  if (queryMs !== undefined && statementMsOf(args) === undefined) {
    const range = `from ${STATEMENT_MS.least} to ${STATEMENT_MS.most}`;
    throw invalid(`queryMs must be a whole number ${range}, not ${show(queryMs)}`);
  }
  const owners = ownersOf(db);
  const tables = [...new Set(owners.values())].filter((name) => !RESERVED_PREFIX.test(name)).sort();
  if (sql === undefined) return listOf(db, tables, declaredTypeOf);

  const { written, wantsPlan } = soleStatementIn(sql, tables);
  const live = new LiveRows(visibleState, tables);
  const statement = live.restrict(
    withHint(
      () => comparingInstants(db, withPlainSearches(written), [], datetimeTables).sql,
      ownWording,
    ),
  );
  const program: Instruction[] = [];
  withHint(
    () => db.scan(`EXPLAIN ${statement}`, (row) => program.push(instructionOf(row)) > 0),
    (message) => `${message}; ${namesFor(db, tables, written, message)}`,
  );
  const [mistake] = quotedTextIn(db, statement);
  if (mistake !== undefined) throw invalid(mistake);
  const warnings = [...tablesReadBy(db, program, owners)]
    .filter((table) => !live.isKnown(table))
    .map(
      (table) =>
        `${table} may show deleted rows, because no statement of visibleState selects from it alone`,
    );
  if (wantsPlan) return planOf(db, statement);
  if (onlyRewrite === true)
    return { columns: [], rows: [], truncated: false, warnings, rewritten: statement };
  return { ...withHint(() => rowsOf(db, statement), ownWording), warnings };
}

/** Lists SQLite's steps, each indented below its parent. The statement does not run. */
function planOf(db: StateDatabase, statement: string): SqlAnswer {
  const { rows, truncated } = rowsOf(db, `${PLAN} ${statement}`);
  const depths = new Map<unknown, number>();
  const steps = rows.map(([id, parent, , detail]) => {
    const depth = (depths.get(parent) ?? -1) + 1;
    depths.set(id, depth);
    return [`${'· '.repeat(depth)}${detail as string}`];
  });
  return { columns: ['detail'], rows: steps, truncated, warnings: [] };
}

/** Returns the statement from its verb to its semicolon. */
function soleStatementIn(
  sql: string,
  tables: readonly string[],
): { written: string; wantsPlan: boolean } {
  const { length } = tokensOf(sql).filter((token) => !FLAT_TOKEN.test(token));
  if (length > LIMITS.sqlTokens) {
    const message = `the statement has ${length} names, keywords and operators: shorten it to ${LIMITS.sqlTokens}`;
    throw new HearsayError('TOO_LARGE', message);
  }
  if (sql.includes('\0')) throw invalid('the statement has a NUL character: write char(0)');
  const pieces = piecesOf(sql);
  const opening = pieces.slice(0, 3).map(({ word }) => word.toUpperCase());
  const wantsPlan = opening.join(' ') === PLAN;
  const first = pieces[wantsPlan ? opening.length : 0];
  if (first === undefined) throw invalid('the statement is empty: write SELECT * FROM a table');
  const verb = first.word.toUpperCase();
  if (verb === 'EXPLAIN') throw invalid(`EXPLAIN is not allowed alone: write ${PLAN} SELECT …`);
  if (OTHER_VERB.test(first.word)) throw invalid(`${verb} is not allowed, because ${READ_ONLY}`);
  if (!READING_VERBS.includes(verb)) {
    const typed = show(sql.slice(first.start, first.end));
    throw invalid(`near ${typed}: syntax error; ${tablesText(tables)}`);
  }
  const end = pieces.findIndex(({ word }) => word === ';');
  if (end >= 0 && pieces.slice(end).some(({ word }) => word !== ';'))
    throw invalid('there is more than one statement: run one at a time');
  return { written: sql.slice(first.start, pieces[end]?.start), wantsPlan };
}

const instructionOf = ([, opcode, p1, p2, p3, p4, p5]: readonly ExactValue[]): Instruction =>
  ({ opcode, p1, p2, p3, p4, p5 }) as Instruction;

/** Throws unless the program only reads the service's tables, and returns those that it opens. */
function tablesReadBy(
  db: StateDatabase,
  program: readonly Instruction[],
  owners: ReadonlyMap<number, string>,
): ReadonlySet<string> {
  if (program.some(({ opcode, p2 }) => opcode === 'Transaction' && p2 !== 0))
    throw invalid(`the statement writes, but ${READ_ONLY}`);
  const read = new Set<string>();
  for (const step of program) {
    const { opcode, p2: root, p3: database } = step;
    const name = functionOf(step);
    // This covers the functions with effects too, such as `load_extension` and the counter of the quota.
    if (
      UNSETTLED_FUNCTIONS.has(name) ||
      UNPORTABLE_FUNCTIONS.has(name) ||
      (name.startsWith('hearsay_') && name !== AS_TIME && name !== RANK_FUNCTION)
    )
      throw invalid(`${name} is not available, because its result could differ between replicas`);
    if (opcode === 'VOpen' && !isTableFunction(db, step)) {
      const allowed = [...TABLE_FUNCTIONS].join(', ');
      throw invalid(`the only virtual tables are ${allowed}; sqlite_schema describes the tables`);
    }
    if ((opcode !== 'OpenRead' && opcode !== 'ReopenIdx') || root === SCHEMA_ROOT) continue;
    const table = database === 0 ? owners.get(root) : undefined;
    if (table === undefined || RESERVED_PREFIX.test(table))
      throw invalid(`${table ?? 'a temporary table'} is internal: read the service's own tables`);
    read.add(table);
  }
  return read;
}

/** Runs a statement until it ends, or until the answer is full. */
function rowsOf(db: StateDatabase, statement: string): Omit<SqlAnswer, 'warnings'> {
  const rows: SqlCell[][] = [];
  let bytes = 0;
  let truncated = false;
  const columns = db.scan(statement, (row) => {
    bytes += bytesOfRow(row);
    truncated = rows.length === LIMITS.sqlRows || bytes > LIMITS.sqlBytes;
    if (!truncated) rows.push(row.map(cellOf));
    return !truncated;
  });
  return { columns, rows, truncated };
}

const bytesOfRow = (row: readonly ExactValue[]): number =>
  row.reduce<number>((sum, value) => sum + HEAD_BYTES + bytesOfValue(value), HEAD_BYTES);

function bytesOfValue(value: ExactValue): number {
  if (value instanceof Uint8Array) return 2 * value.length + HEAD_BYTES;
  if (typeof value === 'string') {
    const needsEncoding = value.length <= LIMITS.sqlBytes && /[\u0080-\uffff]/.test(value);
    return needsEncoding ? UTF8.encode(value).length : value.length;
  }
  return value === null || Number.isFinite(value) ? 0 : String(value).length + HEAD_BYTES;
}

function cellOf(value: ExactValue): SqlCell {
  if (typeof value === 'bigint') return { integer: String(value) };
  if (value instanceof Uint8Array)
    return { blob: Array.from(value, (byte) => byte.toString(16).padStart(2, '0')).join('') };
  if (typeof value !== 'number') return value;
  // Adding 0 turns -0, which JSON lacks, into 0.
  return Number.isFinite(value) ? value + 0 : { real: String(value) };
}

/** Turns a failure of `run` into INVALID with SQLite's own message, which `reword` completes. */
function withHint<Result>(run: () => Result, reword: (message: string) => string): Result {
  try {
    return run();
  } catch (error) {
    if (error instanceof FatalError) throw error;
    const [message = ''] = thrownText(error).split(', in SQL: ');
    throw invalid(reword(message));
  }
}

/** The database's advice about the clock is meant for a service's author. */
const ownWording = (message: string): string =>
  message.startsWith('a date function read the clock')
    ? "date functions cannot read the clock or the time zone: write a date instead of 'now', and an offset such as '+2 hours' instead of 'localtime'"
    : message;

/** Lists the names that a mistyped statement may have meant. */
function namesFor(
  db: StateDatabase,
  tables: readonly string[],
  sql: string,
  message: string,
): string {
  const words = new Set(
    message.startsWith('no such column') ? sql.toLowerCase().match(/\w+/g) : [],
  );
  const columns = tables
    .filter((table) => words.has(table.toLowerCase()))
    .map((table) => `${table} has the columns ${layoutOf(db, table).columns}`);
  return [...columns, tablesText(tables)].join('; ');
}

const tablesText = (tables: readonly string[]): string =>
  tables.length === 0 ? 'there are no tables' : `the tables are ${tables.join(', ')}`;

function listOf(db: StateDatabase, tables: readonly string[], declaredTypeOf?: TypeOf): SqlAnswer {
  const rows = tables.map((table) => {
    const { key, columns } = layoutOf(db, table);
    return [table, key, columns];
  });
  const types = tables.map((table) =>
    columnsOf(db, table).map(
      ({ name, type }) => declaredTypeOf?.(table, name) ?? type.toLowerCase(),
    ),
  );
  return { columns: ['table', 'key', 'columns'], rows, truncated: false, warnings: [], types };
}

const columnsOf = (
  db: StateDatabase,
  table: string,
): { name: string; type: string; pk: number }[] =>
  db.all('SELECT name, type, pk FROM pragma_table_xinfo(?)', [table]);

/** Returns a table's key and all its columns, each as a list in SQL. */
function layoutOf(db: StateDatabase, table: string): { key: string; columns: string } {
  const all = columnsOf(db, table);
  const key = all.filter(({ pk }) => pk > 0).sort((one, other) => one.pk - other.pk);
  const listed = (columns: typeof all): string =>
    columns.map(({ name }) => (/^[a-z_]\w*$/i.test(name) ? name : quoted(name))).join(', ');
  return { key: listed(key), columns: listed(all) };
}
