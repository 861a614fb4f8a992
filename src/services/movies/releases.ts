/**
 * Converts every MovieLens release to the newest format (ml-latest, ml-20m): four tables with headers. ml-1m and
 * ml-10m (`movies.dat`) and ml-100k (`u.item`) have no headers and fewer tables. Their READMEs list the fields.
 */

import { wrongAt } from '../../imports/cells/faults.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';

export const COLUMNS = {
  movies: ['movieId', 'title', 'genres'],
  links: ['movieId', 'imdbId', 'tmdbId'],
  ratings: ['userId', 'movieId', 'rating', 'timestamp'],
  tags: ['userId', 'movieId', 'tag', 'timestamp'],
} as const;

type Table = keyof typeof COLUMNS;

/** A source that has the four tables, and the names of their files there. */
export interface Release extends Readonly<Record<Table, string>> {
  readonly source: Source;
}

const NEWEST: Readonly<Record<Table, string>> = {
  movies: 'movies.csv',
  links: 'links.csv',
  ratings: 'ratings.csv',
  tags: 'tags.csv',
};

interface OldFile {
  readonly separator: string;
  /** The fields as the newest releases have them. */
  readonly fieldsOf: (fields: readonly string[]) => readonly string[];
}

/** Rejoins a tag or title that contains the separator. */
const withText = (before: number) => (fields: readonly string[]) => {
  if (fields.length <= before + 2) return fields;
  const text = fields.slice(before, -1).join('::');
  return [...fields.slice(0, before), text, ...fields.slice(-1)];
};

const asTheyAre = (fields: readonly string[]): readonly string[] => fields;

/** The last fields of `u.item`, 1 for a genre that the film has. */
const GENRES_OF_100K = [
  ...['unknown', 'Action', 'Adventure', 'Animation', "Children's", 'Comedy', 'Crime'],
  ...['Documentary', 'Drama', 'Fantasy', 'Film-Noir', 'Horror', 'Musical', 'Mystery', 'Romance'],
  ...['Sci-Fi', 'Thriller', 'War', 'Western'],
];
const GENRES_FROM = 5;
/** What ml-100k calls a film of which it has only the number. */
const NO_TITLE = 'unknown';

function filmOf100k(fields: readonly string[]): readonly string[] {
  const [movieId = '', title = ''] = fields;
  const genres = GENRES_OF_100K.filter(
    (genre, index) => fields[GENRES_FROM + index] === '1' && genre !== 'unknown',
  );
  return [movieId, title.trim() || NO_TITLE, genres.join('|') || NO_GENRES];
}

const OLD_FILES: Readonly<Record<string, OldFile>> = {
  'movies.dat': { separator: '::', fieldsOf: withText(1) },
  'ratings.dat': { separator: '::', fieldsOf: asTheyAre },
  'tags.dat': { separator: '::', fieldsOf: withText(2) },
  'u.item': { separator: '|', fieldsOf: filmOf100k },
  'u.data': { separator: '\t', fieldsOf: asTheyAre },
};

const OLD_RELEASES: readonly Readonly<Record<Table, string>>[] = [
  { ...NEWEST, movies: 'movies.dat', ratings: 'ratings.dat', tags: 'tags.dat' },
  { ...NEWEST, movies: 'u.item', ratings: 'u.data' },
];

/** An accent of UTF-8, read as Latin-1. */
const GARBLED = /Ã[\u00a0-\u00bf]/;

/** Detects the release. Falls back to the newest format, so that errors name its missing files. */
export function releaseIn(source: Source): Release {
  const { has, plainRows } = source;
  const newest = { ...NEWEST, source };
  if (has === undefined || plainRows === undefined || has(NEWEST.movies)) return newest;
  const names = OLD_RELEASES.find(({ movies }) => has(movies));
  if (names === undefined) return newest;
  const tables = Object.keys(COLUMNS) as Table[];
  // Of these releases only ml-10m has tags, and it is UTF-8. ml-100k and ml-1m are Latin-1.
  const encoding = has('tags.dat') ? 'utf-8' : 'latin1';
  const isAssumed = encoding === 'latin1' && source.options?.encoding === undefined;
  return {
    ...names,
    source: {
      ...source,
      *rows(file): Generator<SourceRow> {
        const table = tables.find((each) => names[each] === file) ?? 'movies';
        yield { line: 0, fields: COLUMNS[table] };
        const old = OLD_FILES[file];
        // Every release has movies and ratings.
        const isOptional = table === 'links' || table === 'tags';
        if (old === undefined || (isOptional && !has(file))) return;
        for (const { line, fields } of plainRows(file, old.separator, { encoding })) {
          if (isAssumed && table === 'movies' && GARBLED.test(fields.join()))
            throw wrongAt(
              { file, label: source.label },
              line,
              'looks like UTF-8, as in ml-10m: add its tags.dat, or pass --encoding to "hearsay import --data"',
            );
          yield { line, fields: old.fieldsOf(fields) };
        }
      },
    },
  };
}

// Values that other programs have reformatted.

/** IMDb ids are compared as text, and are padded to seven digits. */
const IMDB_DIGITS = 7;

const NOTHING = /^(?:|-|n\/?a|#n\/a|nan|none|null|\\n)$/i;

/** MovieLens's marker for a film without genres. */
export const NO_GENRES = '(no genres listed)';

const TIMES = [
  /^[0-9]+(?:[.,][0-9]+)?(?:e[+-]?[0-9]+)?$/i,
  /^[0-9]{1,3}(?:[.,' \u00a0\u202f][0-9]{2,3})+$/,
  // A date and perhaps a time of the day, as in 2000-07-30T18:45:03Z, 30.07.2000 18:45 and 7/30/00 6:45 PM.
  /^[0-9]{1,4}([-./])[0-9]{1,2}\1[0-9]{1,4}\.?(?:[ T,]+[0-9]{1,2}[:.][0-9]{2}[0-9:., +\-APMZUTC]*)?$/i,
  // A date with the name of the month, and with or without the day of the week.
  /^(?:\p{L}{2,9}[.,]* )?(?:[0-9]{1,2}[-. ]+\p{L}{3,9}|\p{L}{3,9}\.? [0-9]{1,2}),?[-. ]+[0-9]{2,4}\b[0-9:., +\-APMZUTCG]*$/iu,
  // A column that was too narrow.
  /^#+$/,
];

/** Times are not stored, so they may be missing. Any other value indicates a wrong column. */
export function isTime(text: string): boolean {
  const time = text.trim();
  return NOTHING.test(time) || TIMES.some((form) => form.test(time));
}

export const isNothing = (text: string): boolean => NOTHING.test(text.trim());

/** Some MovieLens titles end with a space, which existing states include. A leading space indicates added padding. */
export const titleOf = (text: string): string => (text.startsWith(' ') ? text.trim() : text);

/** Names of genres with | between them. */
export function genresOf(text: string): string {
  const genres = text.split('|').map((genre) => genre.trim());
  return genres.filter((genre) => !isNothing(genre)).join('|') || NO_GENRES;
}

/** IMDb itself writes tt0114709; a spreadsheet, 114709. */
export const withoutPrefix = (text: string): string => text.trim().replace(/^tt(?=[0-9]{7})/i, '');

export const imdbIdOf = (number: number): string => String(number).padStart(IMDB_DIGITS, '0');

export const isHalfStars = (rating: number): boolean =>
  rating >= 0.5 && rating <= 5 && Number.isInteger(rating * 2);
