/** Matches the names of files, tables and headings with the declared names, as `--map` says or else by their letters. */

import { HearsayError } from '../../base/errors.js';
import { listed, show } from '../../base/text/phrases.js';
import type { Column, MergedTable, MergedTables } from '../../engine/merged/index.js';
import { importedColumnsOf } from '../../engine/recorded/index.js';
import { CLOSENESS, closenessOf, closestTo, matchHeadings, positionOf } from '../cells/headings.js';
import type { Input, Target } from './input.js';
import { hasDefault } from './values.js';

/** One entry of `--map`. `from` is a table, a heading, or both with a point between them. */
export interface Rename {
  readonly from: string;
  readonly to: string;
}

/** SQLite's names for its hidden key. A declared column hides the name that it has. */
export const rowidIn = (headings: readonly string[]): string | undefined =>
  ['rowid', '_rowid_', 'oid'].find(
    (name) => !headings.some((heading) => heading.toLowerCase() === name),
  );

export class Names {
  readonly #renames: readonly Rename[];
  readonly #ignored: readonly string[];
  readonly #used = new Set<Rename>();

  constructor(renames: readonly Rename[], ignored: readonly string[] = []) {
    this.#renames = renames;
    this.#ignored = ignored;
  }

  /** The entries that have matched nothing so far. */
  get unused(): Rename[] {
    return this.#renames.filter((rename) => !this.#used.has(rename));
  }

  /** `all` has the names of all inputs, because `_orders` must not fill `orders` beside a table of that name. */
  tableFor({ name }: Input, all: readonly string[], tables: MergedTables): MergedTable | undefined {
    const rename = this.#renames.find(
      ({ from, to }) => closestTo(from, all) === name && tables.has(to),
    );
    if (rename !== undefined) {
      this.#used.add(rename);
      return tables.get(rename.to);
    }
    const closest = closestTo(name, [...tables.keys()]) ?? '';
    const isClose = (input: string): boolean => closenessOf(input, closest) > CLOSENESS.alike;
    return isClose(name) || !all.some(isClose) ? tables.get(closest) : undefined;
  }

  /** With `replaces`, an input needs only the key, because its rows may exist. */
  targetOf(
    input: Input,
    table: MergedTable,
    { notice, fault }: Pick<Target, 'notice' | 'fault'>,
    { isStored, replaces }: Record<'isStored' | 'replaces', boolean>,
  ): Target {
    const columns = importedColumnsOf(table);
    const required = columns.filter(
      (column) => !hasDefault(column) && (!replaces || column.kind === 'key'),
    );
    const named = (name: string): Column | undefined => columns.find((each) => each.name === name);
    /** Removes the name of this table from an entry. */
    const headingIn = (entry: string): string => {
      const [, prefix, heading = ''] = /^([^.]*)\.(.*)$/s.exec(entry) ?? [];
      return prefix !== undefined &&
        [table.name, input.name].some((name) => closenessOf(prefix, name) > CLOSENESS.none)
        ? heading
        : entry;
    };
    // An entry for this table wins over an entry for all tables.
    const renames = this.#renames
      .flatMap((rename) => (named(rename.to) ? { rename, heading: headingIn(rename.from) } : []))
      .sort(
        (one, other) =>
          Number(other.heading === other.rename.from) - Number(one.heading === one.rename.from),
      );
    const ignore = this.#ignored.map(headingIn);
    return {
      columns,
      required,
      notice,
      fault,
      isStored,

      match: (headings) => {
        const rowid = input.unit === 'row' ? rowidIn(headings) : undefined;
        const renamed = new Map<number, string>();
        for (const { rename, heading } of renames) {
          const at = heading.toLowerCase() === rowid ? -1 : positionOf(heading, headings);
          if (at < 0) continue;
          renamed.set(at, rename.to);
          this.#used.add(rename);
        }
        return matchHeadings({ file: input.label }, headings, columns, { renamed, ignore });
      },

      columnOfRowid: (name, filled) => {
        for (const { rename, heading } of renames.toReversed()) {
          const column = named(rename.to);
          // Every table has a rowid, so an entry for all tables fills only keys.
          if (
            heading.toLowerCase() !== name ||
            filled.includes(column) ||
            (heading === rename.from && column?.kind !== 'key')
          )
            continue;
          this.#used.add(rename);
          return column;
        }
        return table.key.find(
          (column) => column.name.toLowerCase() === name && !filled.includes(column),
        );
      },

      expectRequired(filled, headings) {
        const absent = (all: readonly Column[]): string[] =>
          all.flatMap((column) => (filled.includes(column) ? [] : column.name));
        const [first] = absent(required);
        if (first !== undefined) {
          const rowid = input.unit === 'row' ? `, or ${rowidIn(headings)},` : '';
          throw new HearsayError(
            'INVALID',
            `${input.label} has no column for ${absent(required).join(', ')} of ${table.name}: ` +
              `name one of ${listed(headings.map(show))}${rowid} in --map ${input.name}.NAME=${first}`,
          );
        }
        const others = absent(columns);
        if (others.length > 0 && !replaces)
          notice(`${input.label} lacks ${others.join(', ')}, so each new row gets the default`);
      },
    };
  }
}
