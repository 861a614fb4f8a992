/**
 * Finds the constant SQL in a compiled service, and prepares it against the service's tables. The faults are only
 * warnings: the code may never run, or `db` may be another object.
 *
 * The search relies on the form of esbuild's output: one statement a line, indented by block, and no name that
 * shadows another.
 */

import { runInNewContext } from 'node:vm';
import { thrownText } from '../../base/errors.js';
import { COMMENT_BEFORE_SEMICOLON, PARAMETERS_AS_LIST } from '../../compat/stored-errors.js';
import type { Database } from '../../platform/ports/database.js';
import type { Service } from '../../engine/service/define.js';
import {
  hasWord,
  misnumberedParameterIn,
  piecesOf,
  quoted,
  quotedTextIn,
  repeatedColumnsIn,
  withoutEnding,
} from '../../engine/sql/index.js';
import { type CompiledService, sourceFinder, sourcePositionText } from './compiled.js';

const NAME = String.raw`[A-Za-z_$][\w$]*`;
const STRING = String.raw`"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'`;
const TEMPLATE = String.raw`\x60(?:[^\x60\\$]|\\[^]|\$(?!\{)|\$\{${NAME}\})*\x60`;
const TERM = String.raw`(?:${STRING}|${TEMPLATE}|${NAME}|\d+)`;
/** Strings, templates and names, joined by `+`. */
const SUM = String.raw`${TERM}(?:\s*\+\s*${TERM})*`;

const SQL_CALL = new RegExp(
  String.raw`(${NAME})\.(?:all|get|run)\(\s*(${SUM})\s*(?:\)|,\s*(\{)?)`,
  'g',
);
/** A write to a merged table, and its first object if that is flat. */
const TABLE_CALL = new RegExp(
  String.raw`\bdb\d*\.(?:put|ensure|patch|add|remove)\(\s*(${SUM}),\s*((?:\{[^{}()[\]"'\x60]*\},?\s*)*)`,
  'g',
);
const FIELD = new RegExp(String.raw`[{,]\s*(${NAME})(?=\s*[:,}])`, 'g');
const TERMS = new RegExp(TERM, 'g');
const INSERTED_NAME = new RegExp(String.raw`\$\{(${NAME})\}`, 'g');

/** esbuild numbers a name that would shadow another. */
const DATABASE = /^db\d*$/;
const SQL = /^\s*(?:SELECT|WITH|VALUES|INSERT|UPDATE|DELETE|REPLACE)\s/;

/** The database counts the parameters only after SQLite has accepted the statement. */
const LACKS_PARAMETERS = /^expected \d+ parameters/;

type Searching = Pick<Service, 'withPlainSearches'>;

interface FoundStatement {
  readonly sql: string;
  /** The index of the call in the compiled code. */
  readonly index: number;
  readonly hasNamedParameters?: boolean;
}

/** Returns a warning for each mistake in a constant statement. `db` has the service's tables. */
export function statementWarnings(
  compiled: CompiledService,
  db: Database,
  service: Searching,
): string[] {
  const { code } = compiled;
  const sourceOf = sourceFinder(compiled);
  const found = [...sqlCalls(code), ...tableCalls(code)];
  return found
    .sort((one, other) => one.index - other.index)
    .flatMap((statement) => {
      const faults = faultsOf(db, service, statement);
      if (faults.length === 0) return [];
      const lines = code.slice(0, statement.index).split('\n');
      const source = sourceOf(lines.length, (lines.at(-1) ?? '').length + 1);
      return source === null
        ? []
        : faults.map((fault) => `${sourcePositionText(source)}: ${fault}`);
    });
}

function faultsOf(db: Database, service: Searching, found: FoundStatement): string[] {
  const { hasNamedParameters } = found;
  let written: string;
  try {
    written = service.withPlainSearches(found.sql);
  } catch (error) {
    return [faultIn(error)];
  }
  const sql = withoutEnding(written);
  const error = errorOf(db, sql);
  if (error !== null) return [error];
  const writes = ['into', 'update', 'delete'].some((word) => hasWord(piecesOf(sql), word));
  return [
    ...quotedTextIn(db, sql),
    ...repeatedColumnsIn(db, sql),
    ...misnumberedParameterIn(sql),
    ...(hasNamedParameters === true ? [PARAMETERS_AS_LIST] : []),
    ...(writes && sql !== written ? [COMMENT_BEFORE_SEMICOLON] : []),
  ];
}

const faultIn = (error: unknown): string => thrownText(error).replace(/[,;] in SQL: [^]*/, '');

function errorOf(db: Database, sql: string): string | null {
  try {
    db.all(`EXPLAIN ${sql}`);
    return null;
  } catch (error) {
    const fault = faultIn(error);
    return LACKS_PARAMETERS.test(fault) ? null : fault;
  }
}

function sqlCalls(code: string): FoundStatement[] {
  return [...code.matchAll(SQL_CALL)].flatMap(
    ({ 1: receiver = '', 2: sum = '', 3: brace, index }) => {
      const sql = valueOf(sum, code, index);
      const isSql = typeof sql === 'string' && (DATABASE.test(receiver) || SQL.test(sql));
      return isSql ? [{ sql, index, hasNamedParameters: brace !== undefined }] : [];
    },
  );
}

/** Turns each write to a merged table into a SELECT of the same table and columns. */
function tableCalls(code: string): FoundStatement[] {
  return [...code.matchAll(TABLE_CALL)].flatMap(({ 1: sum = '', 2: objects = '', index }) => {
    const table = valueOf(sum, code, index);
    if (typeof table !== 'string') return [];
    // SQLite would take an unknown name in double quotes for a string.
    const columns = [...objects.matchAll(FIELD)].map(([, name]) => `[${name}]`);
    return [
      { sql: `SELECT ${['1', ...new Set(columns)].join(', ')} FROM ${quoted(table)}`, index },
    ];
  });
}

/** Evaluates a SUM that stands at `index`. Returns undefined unless all its names are constants. */
function valueOf(sum: string, code: string, index: number): unknown {
  const names = (sum.match(TERMS) ?? []).flatMap((term) => {
    if (term.startsWith('`')) return [...term.matchAll(INSERTED_NAME)].map(([, name = '']) => name);
    return /^["'\d]/.test(term) ? [] : [term];
  });
  const constants = names.map((name) => [name, constantOf(name, code, index)] as const);
  if (constants.some(([, value]) => value === undefined)) return undefined;
  return runInNewContext(sum, Object.fromEntries(constants));
}

/** Returns the value of a name that is declared before `index`, is in scope there and is never assigned. */
function constantOf(name: string, code: string, index: number): unknown {
  const word = name.replaceAll('$', '\\$');
  const declaration = new RegExp(
    `^( *)(?:const|var) (?:${NAME} = ${SUM}, )*${word} = (${SUM})[,;]`,
    'gm',
  );
  const found = [...code.slice(0, index).matchAll(declaration)].at(-1);
  if (found === undefined) return undefined;
  const { 0: text, 1: indent = '', 2: sum = '' } = found;
  const between = code.slice(found.index + text.length, index);
  const hasBlockEnded =
    indent !== '' && new RegExp(`^ {0,${indent.length - 1}}}`, 'm').test(between);
  const assignment = new RegExp(String.raw`(?<!const |var |let |, |[\w$.])${word} \+?= `);
  const isVariable = text.trimStart().startsWith('var') && assignment.test(code);
  return hasBlockEnded || isVariable ? undefined : valueOf(sum, code, found.index);
}
