/** Reads from a service's migrations which names have changed their meaning, and when (rule A44). */

import { digestOf } from '../../base/digest.js';
import type { NameHistory, NameStep } from '../../base/rows/rows-query.js';
import { statementsIn, wordsOf } from '../sql/schema.js';

/** A device needs no names of the tables outside its scopes. SQL ignores the case of a name. */
export const markOfName = (table: string, column?: string): string =>
  digestOf((column === undefined ? table : `${table}.${column}`).toLowerCase()).slice(0, 8);

/** A rename or a drop, with names in lower case. */
export interface NameMove {
  readonly version: number;
  readonly table: string;
  /** Absent if the table itself moves. */
  readonly column?: string;
  /** Null for a drop. */
  readonly to: string | null;
}

type MigrationTexts = Readonly<Record<number, string>>;

const oldestOf = (version: number, migrations: MigrationTexts): number =>
  typeof migrations[version] === 'string' ? oldestOf(version - 1, migrations) : version;

/** Returns all moves, in their order. */
export function movesIn(version: number, migrations: MigrationTexts = {}): NameMove[] {
  const moves: NameMove[] = [];
  for (let to = oldestOf(version, migrations) + 1; to <= version; to++)
    moves.push(...statementsIn(migrations[to] ?? '').flatMap((each) => movesBy(each, to)));
  return moves;
}

export function nameHistoryOf(version: number, migrations: MigrationTexts = {}): NameHistory {
  const moved: Record<string, number> = {};
  const steps: NameStep[] = [];
  for (const { table, column, to, ...move } of movesIn(version, migrations)) {
    steps.push([
      move.version,
      markOfName(table),
      column ? markOfName(column) : null,
      to && markOfName(to),
    ]);
    moved[markOfName(table, column)] = move.version;
    if (to !== null)
      moved[column === undefined ? markOfName(to) : markOfName(table, to)] = move.version;
  }
  return { knownAfter: oldestOf(version, migrations), moved, steps };
}

function movesBy(statement: string, version: number): NameMove[] {
  const words = wordsOf(statement).map((word) => word.toLowerCase().replace(/^'(.*)'$/, '$1'));
  const skips = (...wanted: string[]): boolean =>
    wanted.every((word, at) => words[at] === word) && words.splice(0, wanted.length).length > 0;
  const isDrop = skips('drop', 'table');
  if (!isDrop && !skips('alter', 'table')) return [];
  skips('if', 'exists');
  skips('main', '.');
  const table = words.shift() ?? '';
  if (isDrop) return [{ version, table, to: null }];
  if (skips('rename', 'to')) return [{ version, table, to: words[0] ?? '' }];
  if (!skips('rename') && !skips('drop')) return [];
  skips('column');
  const [column = '', , to = null] = words;
  return [{ version, table, column, to }];
}
