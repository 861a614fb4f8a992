/** Reads a migration's `CONVERT`. The statement alone defines the result, because a replica that skips versions knows no other schema (rule N22). */

import { assert } from '../../base/assert.js';
import { digestOf } from '../../base/digest.js';
import { LIMITS } from '../../base/limits.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { UNPORTABLE_FUNCTIONS, UNSETTLED_FUNCTIONS } from '../sql/functions.js';
import { numericUseIn } from '../sql/text-as-number.js';
import { meaningOf, tokensOf } from '../sql/schema.js';
import { callsIn, COMMENT, type Piece, piecesOf, TOKENS } from '../sql/syntax.js';
import { JSON_TEXT } from './column-kinds.js';

export interface ConvertStatement {
  /** Both names are in lower case. */
  readonly table: string;
  readonly column: string;
  readonly fromType: string;
  /** What an earlier write means if it omits the column. */
  readonly fromDefault: SqlValue;
  readonly toType: string;
  /** Computes `value` from the earlier value, which is its parameter. `isCleared` says that a null is meant. */
  readonly select: string;
  /** The value after ELSE, or null. */
  readonly fallback: SqlValue;
  readonly digest: string;
}

const NAME = '["`[]?(\\w+)["`\\]]?';
const TYPE = '(TEXT|INTEGER|REAL|JSON)';
const LITERAL = String.raw`(NULL|TRUE|FALSE|-?\d+(?:\.\d+)?(?:e[+-]?\d+)?|(?:'[^']*')+)`;
const CONVERT = new RegExp(
  String.raw`^ALTER\s+TABLE\s+${NAME}\s+CONVERT\s+(?:COLUMN\s+)?${NAME}\s+FROM\s+${TYPE}(?:\s+DEFAULT\s+${LITERAL})?` +
    String.raw`\s+TO\s+${TYPE}(?:\s+USING\s+([^]+?))?(?:\s+ELSE\s+${LITERAL})?$`,
  'i',
);
const FORM =
  'ALTER TABLE table CONVERT column FROM type [DEFAULT value] TO type [USING expression] [ELSE value], with the types TEXT, INTEGER, REAL or JSON';

export const FLATTEN = 'list the values in one CASE, or split it into several CONVERT statements';

export const isConvert = (statement: string): boolean =>
  /^alter table \S+ convert /.test(meaningOf(statement));

/** The inverse of `defaultAsSql`. SQLite stores a boolean as 1 or 0. */
export function valueOfLiteral(sql: string | null = null): SqlValue {
  if (sql === null || /^null$/i.test(sql)) return null;
  if (/^(?:true|false)$/i.test(sql)) return Number(/^t/i.test(sql));
  return sql.startsWith("'") ? sql.slice(1, -1).replaceAll("''", "'") : Number(sql);
}

const typeOfWord = (word: string): string => (/json/i.test(word) ? JSON_TEXT : word.toUpperCase());

export const wordOfType = (type: string): string => (type === JSON_TEXT ? 'JSON' : type);

/** Throws InvariantError for a malformed statement, and for an expression that could misread a value or differ between replicas. */
export function parseConvert(statement: string): ConvertStatement {
  const plain = statement.replace(TOKENS, (token) => (COMMENT.test(token) ? ' ' : token)).trim();
  const [, table, name = '', from = '', fromDefault, to = '', using = `"${name}"`, fallback] =
    CONVERT.exec(plain) ?? [];
  assert(table !== undefined, `write ${FORM}, not: ${statement}`);
  const [column, fromType] = [name.toLowerCase(), typeOfWord(from)];
  assert(
    depthOf(using) <= LIMITS.conversionNesting,
    `USING of ${table}.${name} has more than ${LIMITS.conversionNesting} levels of parentheses and CASE: ${FLATTEN}`,
  );
  const pieces = piecesOf(using);
  const mistake =
    mistakeIn(using, pieces, column) ??
    (fromType.endsWith('TEXT') ? numericUseIn(pieces, column) : undefined);
  assert(mistake === undefined, `USING ${mistake}, in SQL: ${statement}`);
  return {
    ...{ table: table.toLowerCase(), column, fromType, toType: typeOfWord(to) },
    fromDefault: valueOfLiteral(fromDefault),
    // A log has 3 where a table has 3.0. The cast gives both the same type.
    select: `SELECT (${using}) AS value, ${clearingOf(using, pieces)} AS isCleared FROM (SELECT CAST(? AS ${fromType}) AS "${column}")`,
    fallback: valueOfLiteral(fallback),
    digest: digestOf(meaningOf(statement)).slice(0, 6),
  };
}

function depthOf(using: string): number {
  let depth = 0;
  let deepest = 0;
  for (const token of tokensOf(using)) {
    if (/^(?:\(|case)$/i.test(token)) deepest = Math.max(deepest, ++depth);
    else if (/^(?:\)|end)$/i.test(token)) depth--;
  }
  return deepest;
}

/** Only a `nullif` around the whole expression clears a value. Any other null may stand for a failure, as that of `date`. */
function clearingOf(using: string, [name, group, ...rest]: readonly Piece[]): string {
  const comma = group?.inside.find(({ word }) => word === ',');
  if (name?.word !== 'nullif' || group === undefined || comma === undefined || rest.length > 0)
    return '0';
  return `(${using.slice(group.start + 1, comma.start)}) IS NOT NULL`;
}

function mistakeIn(using: string, pieces: readonly Piece[], column: string): string | undefined {
  const words = tokensOf(using).map((token) => token.toLowerCase());
  if (words.includes('cast'))
    return "cannot have CAST, which reads 'abc' as 0: TO converts the result, and rejects such a value";
  const wrong =
    words.find(
      (word, at) =>
        ['select', 'values', 'over'].includes(word) ||
        UNSETTLED_FUNCTIONS.has(word) ||
        /^[?:@$]/.test(word) ||
        (word === 'in' && words[at + 1] !== '(') ||
        // SQLite would read an unknown name in double quotes as text.
        (word.startsWith('"') && word !== `"${column}"`),
    ) ?? callsIn(pieces).find(({ name }) => UNPORTABLE_FUNCTIONS.has(name))?.name;
  return wrong && `may read only the value of ${column}, so it cannot have ${wrong}`;
}
