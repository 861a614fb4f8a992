/** Matches the names of files, tables and headings with the declared names, as `--map` says or else by their letters. */

import { HearsayError } from '../../base/errors.js';
import { listed, show } from '../../base/text/phrases.js';
import { keyOf } from '../cells/table.js';
import type { Column } from '../../engine/merged/column.js';
import type { MergedTable } from '../../engine/merged/table.js';
import type { MergedTables } from '../../engine/merged/tables.js';
import { importedColumnsOf } from '../../engine/recorded/import-update.js';
import type { Input, Target } from './input.js';
import { hasDefault } from './values.js';

/** One entry of `--map`. `from` is a table, a heading, or both with a point between them. */
export interface Rename {
  readonly from: string;
  readonly to: string;
}

const ROWID = 'rowid';

/** Of two headings for one column, the lower rank wins. */
const RANKS = { renamed: 0, equal: 1, alike: 2, rowid: 3 } as const;

interface Claim {
  readonly column: Column;
  readonly rank: number;
  readonly rename?: Rename;
}

export class Names {
  readonly #renames: readonly Rename[];
  readonly #used = new Set<Rename>();

  constructor(renames: readonly Rename[]) {
    this.#renames = renames;
  }

  /** The entries that have matched nothing so far. */
  get unused(): Rename[] {
    return this.#renames.filter((rename) => !this.#used.has(rename));
  }

  tableFor({ name }: Input, tables: MergedTables): MergedTable | undefined {
    const rename = this.#renames.find(({ from, to }) => isAlike(from, name) && tables.has(to));
    if (rename !== undefined) this.#used.add(rename);
    return (
      tables.get(rename?.to ?? name) ??
      [...tables.values()].find((table) => isAlike(table.name, name))
    );
  }

  /** `onUnused` gets each heading that fills no column. */
  targetOf(
    input: Input,
    table: MergedTable,
    notice: (sentence: string) => void,
    onUnused: (heading: string) => void,
  ): Target {
    const columns = importedColumnsOf(table);
    const required = columns.filter((column) => !hasDefault(column));
    const claimOf = (heading: string, isRowid = false): Claim | undefined =>
      this.#claimOf([input.name, table.name], columns, heading, isRowid);
    return {
      columns,
      notice,

      match: (headings, hasRowid = false) => {
        const claims = headings.map((heading) => claimOf(heading));
        if (hasRowid && !headings.some((heading) => heading.toLowerCase() === ROWID))
          claims.push(claimOf(ROWID, true));
        const winners = claims.map((_, at) => winnerAt(at, claims, headings, input));
        for (const [at, heading] of headings.entries())
          if (winners[at] === undefined && heading.trim() !== '') onUnused(heading);
        for (const winner of winners) if (winner?.rename) this.#used.add(winner.rename);
        return winners.map((winner) => winner?.column);
      },

      isHeader(fields) {
        const found = new Set(fields.flatMap((field) => claimOf(field)?.column ?? []));
        // A single column name could occur in any line, so it must be the line's only field.
        return required.every((each) => found.has(each)) && (found.size > 1 || fields.length === 1);
      },

      expectRequired(filled, headings) {
        const absent = (all: readonly Column[]): string[] =>
          all.flatMap((column) => (filled.includes(column) ? [] : column.name));
        const [first] = absent(required);
        if (first !== undefined) {
          const rowid = input.unit === 'row' ? `, or ${ROWID},` : '';
          throw new HearsayError(
            'INVALID',
            `${input.label} has no column for ${absent(required).join(', ')} of ${table.name}: ` +
              `name one of ${listed(headings.map(show))}${rowid} in --map ${input.name}.NAME=${first}`,
          );
        }
        const others = absent(columns);
        if (others.length > 0)
          notice(`${input.label} lacks ${others.join(', ')}, so each row gets the default`);
      },
    };
  }

  #claimOf(
    tableNames: readonly string[],
    columns: readonly Column[],
    heading: string,
    isRowid: boolean,
  ): Claim | undefined {
    const named = (name: string): Column | undefined => columns.find((each) => each.name === name);
    const renames = this.#renames.filter(({ to }) => named(to) !== undefined);
    const qualified = renames.find(
      ({ from }) => from.includes('.') && tableNames.some((name) => isAlike(from, name + heading)),
    );
    const rename = qualified ?? renames.find(({ from }) => isAlike(from, heading));
    const column =
      named(rename?.to ?? heading) ?? columns.find(({ name }) => isAlike(name, heading));
    if (column === undefined) return undefined;
    // Every table has a rowid, so an entry for all tables fills only the keys that no column fills.
    if (isRowid && qualified === undefined)
      return column.kind === 'key'
        ? { column, rank: RANKS.rowid, ...(rename && { rename }) }
        : undefined;
    if (rename !== undefined) return { column, rank: RANKS.renamed, rename };
    return { column, rank: column.name === heading ? RANKS.equal : RANKS.alike };
  }
}

const isAlike = (one: string, other: string): boolean => keyOf(one) === keyOf(other);

/** Returns a heading's claim, unless another heading has a better one. Throws HearsayError INVALID for a tie. */
function winnerAt(
  at: number,
  claims: readonly (Claim | undefined)[],
  headings: readonly string[],
  { label }: Input,
): Claim | undefined {
  const claim = claims[at];
  if (claim === undefined) return undefined;
  const rivals = claims.flatMap((each, index) =>
    index !== at && each?.column === claim.column ? { index, rank: each.rank } : [],
  );
  if (rivals.some(({ rank }) => rank < claim.rank)) return undefined;
  const tie = rivals.find(({ rank }) => rank === claim.rank);
  if (tie === undefined) return claim;
  const both = [at, tie.index].map((index) => show(headings[index] ?? ROWID)).join(' and ');
  throw new HearsayError(
    'INVALID',
    `${label} has both ${both} for ${claim.column.name}: remove one of them`,
  );
}
