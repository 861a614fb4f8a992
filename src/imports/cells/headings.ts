/** Matches the headings of a file with the fields that they fill. A value that no field takes is a fault. */

import { HearsayError } from '../../base/errors.js';
import { listed, show } from '../../base/text/phrases.js';
import { passing, type TableName, titleOf } from './faults.js';

/** `Movie ID` and `movie_id` name the same column as `movieId`. */
export const keyOf = (name: string): string =>
  name
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, '');

export const CLOSENESS = { none: 0, alike: 1, otherCase: 2, equal: 3, renamed: 4 } as const;

export function closenessOf(one: string, other: string): number {
  if (one === other) return CLOSENESS.equal;
  if (one.toLowerCase() === other.toLowerCase()) return CLOSENESS.otherCase;
  return keyOf(one) !== '' && keyOf(one) === keyOf(other) ? CLOSENESS.alike : CLOSENESS.none;
}

/** Returns the name that is closest to `wanted`, unless a different name is as close. */
export function closestTo(wanted: string, names: readonly string[]): string | undefined {
  if (names.includes(wanted)) return wanted;
  const closeness = names.map((name) => closenessOf(wanted, name));
  const most = Math.max(CLOSENESS.alike, ...closeness);
  const [closest, rival] = new Set(names.filter((_, at) => closeness[at] === most));
  return rival === undefined ? closest : undefined;
}

/** Returns the index of the heading that an option names, by its text or as `#3`. -1 if there is none. */
export function positionOf(entry: string, headings: readonly string[]): number {
  const heading = closestTo(entry, headings);
  if (heading !== undefined) return headings.indexOf(heading);
  const number = /^#\d+$/.test(entry) ? Number(entry.slice(1)) : 0;
  return number <= headings.length ? number - 1 : -1;
}

/** Names a heading in an option, whose entries cannot have every sign. */
export const entryFor = (headings: readonly string[], at: number): string =>
  /^\s*$|[,=']/.test(headings[at] ?? '') || headings.indexOf(headings[at] ?? '') < at
    ? `#${at + 1}`
    : (headings[at] as string);

export interface Field {
  readonly name: string;
}

export interface Match<Filled extends Field> {
  /** The field that each heading fills. */
  readonly fields: readonly (Filled | undefined)[];
  /** The indexes of the headings that fill no field, and are not ignored. */
  readonly unused: readonly number[];
  /** Names the cause and the remedy, if one of `unused` has a value. */
  refusalOf(at: number): string;
}

/** A remedy lists at most so many unused columns. */
const NAMED_COLUMNS = 20;

interface Wishes {
  /** The field that the user has named for a heading, by the heading's index. */
  readonly renamed?: ReadonlyMap<number, string>;
  readonly ignore?: readonly string[] | undefined;
}

/** Throws HearsayError INVALID if two headings have the same claim to a field. */
export function matchHeadings<Filled extends Field>(
  file: TableName,
  headings: readonly string[],
  all: readonly Filled[],
  { renamed, ignore = [] }: Wishes = {},
): Match<Filled> {
  const names = all.map(({ name }) => name);
  const alike = new Map<string, string[]>();
  for (const name of names) alike.set(keyOf(name), [...(alike.get(keyOf(name)) ?? []), name]);
  const ignored = new Set(ignore.map((entry) => positionOf(entry, headings)));
  const claims = headings.map((heading, at) => {
    const name = ignored.has(at)
      ? undefined
      : (renamed?.get(at) ?? closestTo(heading, alike.get(keyOf(heading)) ?? []));
    return {
      at,
      name,
      closeness: renamed?.has(at) ? CLOSENESS.renamed : closenessOf(heading, name ?? ''),
    };
  });
  const fields = headings.map((): Filled | undefined => undefined);
  for (const [name, rivals] of Map.groupBy(claims, (claim) => claim.name)) {
    const [best, second] = rivals.sort((one, other) => other.closeness - one.closeness);
    if (name === undefined || best === undefined) continue;
    if (second?.closeness === best.closeness)
      throw new HearsayError(
        'INVALID',
        `${titleOf(file)} has both ${show(headings[best.at])} and ${show(headings[second.at])} for ${name}: remove one of them`,
      );
    fields[best.at] = all[names.indexOf(name)];
  }
  const unused = ignore.includes('*')
    ? []
    : fields.flatMap((field, at) => (field !== undefined || ignored.has(at) ? [] : at));
  const free = all.flatMap((field) => (fields.includes(field) ? [] : field.name));
  const refusalOf = (at: number): string => {
    const entry = entryFor(headings, at);
    const naming =
      file.label === undefined ? `pass --map '${entry}=NAME' with` : 'change the heading to';
    const filling = free.length === 0 ? '' : `to keep it, ${naming} one of ${listed(free)}; `;
    const entries =
      unused.length > NAMED_COLUMNS ? '*' : unused.map((each) => entryFor(headings, each)).join();
    const leaving = passing(file, 'ignore', entries);
    return `the column ${show(entry)} has a value, but fills no field: ${filling}to leave it out, ${leaving}`;
  };
  return { fields, unused, refusalOf };
}

/** Whether the fields that a line fills show it to be the header. A single name could occur in any line, so it must stand alone. */
export function isHeaderOf(
  cells: readonly string[],
  filled: readonly (Field | undefined)[],
  required: readonly Field[],
): boolean {
  const count = filled.filter((field) => field !== undefined).length;
  if (count !== 1) return count > 1;
  return (
    cells.filter((cell) => cell.trim() !== '').length === 1 &&
    required.every((field) => filled.includes(field))
  );
}
