/**
 * Finds mistakes that SQLite accepts without a word. They fail new work. Whatever a log holds must replay as it ran, so
 * there they only get a warning.
 */

import { InvariantError } from '../../base/assert.js';
import type { Database, SqlValue, StatementDatabase } from '../../platform/ports/database.js';
import { explain } from './program.js';
import { RESERVED_PREFIX } from './schema.js';
import { TOKENS } from './syntax.js';

export const HALF_CHARACTER =
  'a text has half a character, as slice() can leave of an emoji, and is stored as invalid UTF-8: call toWellFormed() on the text';

export const hasHalfCharacter = (value: unknown): boolean =>
  typeof value === 'string' && !value.isWellFormed();

/** Names each word in double quotes that SQLite reads as text, because no column has that name. SQLite must accept `sql`. */
export function quotedTextIn(
  db: Database,
  sql: string,
  params: readonly SqlValue[] = [],
): string[] {
  const texts: string[] = [];
  // SQLite never reads a name in backticks as text, and reports only the first unknown name.
  while (texts.length < TEXTS_MAX) {
    const names = new Set<string>();
    const strict = sql.replace(TOKENS, (token) => {
      const name = token.slice(1, -1).replaceAll('""', '"');
      if (!token.startsWith('"') || texts.includes(name)) return token;
      names.add(name);
      return `\`${name.replaceAll('`', '``')}\``;
    });
    const error = names.size === 0 ? '' : errorOf(db, strict, params);
    const unknown = [...names].find((name) => error.startsWith(`no such column: ${name}, in SQL`));
    if (unknown === undefined) break;
    texts.push(unknown);
  }
  return texts.map(
    (name) =>
      `"${name}" is no column, so SQLite reads it as text: correct the name, or write text in single quotes`,
  );
}

/** Each text costs a compilation, and the INSERT of a `seed` may have thousands. */
const TEXTS_MAX = 8;

function errorOf(db: Database, sql: string, params: readonly SqlValue[]): string {
  try {
    explain(db, sql, params);
    return '';
  } catch (error) {
    if (error instanceof InvariantError) return error.message;
    throw error;
  }
}

/** Like `quotedTextIn`, for the constraints and indexes of the service's tables. */
export function quotedTextInSchema(db: Database): string[] {
  const made = db.all<{ name: string; sql: string }>(
    'SELECT name, sql FROM sqlite_schema WHERE sql IS NOT NULL',
  );
  return made
    .filter(({ name }) => !RESERVED_PREFIX.test(name))
    .flatMap(({ name, sql }) => {
      // SQLite compiles the statement only for a free name.
      const renamed = sql.replace(/^(CREATE (?:UNIQUE )?\w+) [^\s(]+/, '$1 hearsay_trial');
      return quotedTextIn(db, renamed).map((mistake) => `in the schema of ${name}, ${mistake}`);
    });
}

/** Names the first parameter such as `$2` that gets another value than the second. SQLite reads it as a name. */
export function misnumberedParameterIn(sql: string): string[] {
  const names = new Set<string>();
  let count = 0;
  for (const [token] of sql.matchAll(TOKENS)) {
    if (token === '?') count++;
    else if (token.startsWith('?')) count = Math.max(count, Number(token.slice(1)));
    else if (/^[$:@]./.test(token) && !names.has(token)) {
      names.add(token);
      count++;
      const number = token.slice(1);
      if (/^[1-9]\d*$/.test(number) && Number(number) !== count && !names.has(`${token[0]}0`))
        return [
          `${token} gets parameter ${count}, because SQLite reads it as a name: write ?${number}`,
        ];
    }
  }
  return [];
}

/** Names each column that hides another one when a row becomes an object. */
export function repeatedColumnsIn(db: StatementDatabase, sql: string): string[] {
  const columns = db.columnsOf?.(sql) ?? [];
  const repeated = new Set(columns.filter((name, at) => columns.indexOf(name) < at));
  return [...repeated].map(repeatedColumn);
}

export const repeatedColumn = (name: string): string =>
  `two columns are named ${name}, and a row keeps only the last: list the columns, and rename one with AS`;
