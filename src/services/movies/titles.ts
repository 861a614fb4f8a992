/**
 * Finds films by title as people type it, ignoring punctuation, accents and spaces. "The American President" finds
 * "American President, The (1995)". The index lives in memory, so the tables stay equal across versions.
 */

import type { Database } from '../../platform/ports/database.js';
import { foldTitle } from './schema.js';

/** A film as its table has it. */
export interface MovieRow {
  readonly movieId: number;
  readonly title: string;
  /** With `|` between them. */
  readonly genres: string;
}

/** All films by number, and a line for each in both texts. */
interface Catalogue {
  readonly films: readonly MovieRow[];
  /** Titles as `foldTitle` gives them, signs and all. */
  readonly folded: TextLines;
  /** Each name of a film alone and with its year, as words: `| the postman | the postman 1994 |`. */
  readonly names: TextLines;
}

/** Cached catalogues. Titles never change after the seed, so the table's size validates an entry. */
const known = new WeakMap<Database, { readonly size: string; readonly catalogue: Catalogue }>();

/** Letters that Unicode normalisation does not decompose. */
const LETTERS: Readonly<Record<string, string>> = {
  ...{ ß: 'ss', æ: 'ae', œ: 'oe', þ: 'th' },
  ...{ ø: 'o', ł: 'l', đ: 'd', ð: 'd', ı: 'i' },
};
const APOSTROPHES = /['’‘ʼ´`＇]/g;

/** The article that MovieLens puts behind a name, in any language: `Postino, Il`. */
const ARTICLE_BEHIND = /^(.+), (\p{L}{1,4}['’]?)$/u;
const YEAR = / *\((\d{4})[^()]*\) *$/;
const ALSO_KNOWN_AS = /^a\.?k\.?a\.? /i;

/** By movie number. */
export const allFilms = (db: Database): readonly MovieRow[] => catalogueOf(db).films;

/** Lazily yields exact matches, then substring matches, then word matches, each by movie number. */
export function* findFilms(db: Database, text: string): Generator<MovieRow> {
  const { films, folded, names } = catalogueOf(db);
  const words = wordsOf(text);
  const reordered = wordsOf(inReadingOrder(text));
  const none: readonly number[] = [];
  const searches = [
    () => (words === '' ? none : names.containing(`| ${words} |`)),
    () => folded.containing(foldTitle(text)),
    () => (words === '' ? none : names.matching(looselyWritten(words))),
    () => (reordered === words ? none : names.matching(looselyWritten(reordered))),
  ];
  const told = new Set<number>();
  for (const search of searches) {
    for (const index of search()) {
      const film = films[index];
      if (film === undefined || told.has(index)) continue;
      told.add(index);
      yield film;
    }
  }
}

/** Whether it is among the film's genres; `sci fi` is `Sci-Fi`. */
export const isOfGenre = ({ genres }: MovieRow, genre: string): boolean =>
  `|${genreKey(genres)}|`.includes(`|${genreKey(genre)}|`);

const genreKey = (genre: string): string => genre.toLowerCase().replace(/[\s-]+/g, '');

function catalogueOf(db: Database): Catalogue {
  const { count, last } = db.get<{ count: number; last: number | null }>(
    'SELECT count(*) AS count, max(movie_id) AS last FROM movies',
  ) ?? { count: 0, last: null };
  const size = `${count} ${last}`;
  const before = known.get(db);
  if (before?.size === size) return before.catalogue;
  const films = db.all<MovieRow>(
    'SELECT movie_id AS movieId, title, genres FROM movies ORDER BY movie_id',
  );
  const catalogue = {
    films,
    folded: new TextLines(films.map(({ title }) => foldTitle(title))),
    names: new TextLines(films.map(({ title }) => namesOf(title))),
  };
  known.set(db, { size, catalogue });
  return catalogue;
}

/** `Postman, The (Postino, Il) (1994)` by each of its names, by both, and as it is written. */
function namesOf(title: string): string {
  const [, year = ''] = YEAR.exec(title) ?? [];
  const written = title.replace(YEAR, '').split(/[()]/);
  const names = written
    .map((name) => wordsOf(withArticle(name.trim().replace(ALSO_KNOWN_AS, ''))))
    .filter((name) => name !== '');
  const all = names.length > 1 ? [...names, names.join(' ')] : names;
  const ways = [...all, ...all.map((name) => `${name} ${year}`.trimEnd()), wordsOf(title)];
  return `| ${ways.join(' | ')} |`;
}

/** Turns `Kid, The (1921)` into `The Kid 1921`, for data that do not follow the MovieLens convention. */
function inReadingOrder(text: string): string {
  const [, year = ''] = YEAR.exec(text) ?? [];
  return `${withArticle(text.replace(YEAR, '').trim())} ${year}`;
}

/** `Il Postino` of `Postino, Il`. */
const withArticle = (name: string): string =>
  name.replace(ARTICLE_BEHIND, (_, rest: string, article: string) =>
    /['’]$/.test(article) ? article + rest : `${article} ${rest}`,
  );

/** Small letters and digits with single blanks: `Li’l & WALL·E` is `lil and wall e`. */
function wordsOf(text: string): string {
  const plain = text.replace(APOSTROPHES, '').replaceAll('&', ' and ').toLowerCase();
  // Most titles are ASCII, and there may be very many.
  if (/^[ -~]*$/.test(plain)) return plain.replace(/[^a-z0-9]+/g, ' ').trim();
  return plain
    .normalize('NFKD')
    .replace(/\p{Mark}/gu, '')
    .replace(/[ßæœþøłđðı]/g, (letter) => LETTERS[letter] ?? letter)
    .replace(/[^\p{L}\p{N}]+/gu, ' ')
    .trim();
}

/** Matches the words with or without spaces between them: `spiderman`, `spider man`. */
function looselyWritten(words: string): RegExp {
  const inOneOrApart = Array.from(words.replaceAll(' ', '')).join(' ?');
  return new RegExp(`${words}| ${inOneOrApart} `, 'gu');
}

const LINE_END = '\n';

export class TextLines {
  readonly #text: string;
  /** Where each line begins. */
  readonly #starts: readonly number[];

  /** Joins the lines, because one search is four times as fast as one per line. No line may contain a line break. */
  constructor(lines: readonly string[]) {
    this.#text = lines.join(LINE_END);
    let start = 0;
    this.#starts = lines.map((line) => {
      const here = start;
      start += line.length + LINE_END.length;
      return here;
    });
  }

  /** The numbers of the lines that contain a text, from 0. */
  containing(text: string): number[] {
    return text.includes(LINE_END) ? [] : this.#find((from) => this.#text.indexOf(text, from));
  }

  /** Like `containing`, for a global expression that matches no line break. */
  matching(expression: RegExp): number[] {
    return this.#find((from) => {
      expression.lastIndex = from;
      return expression.exec(this.#text)?.index ?? -1;
    });
  }

  #find(next: (from: number) => number): number[] {
    const found: number[] = [];
    let at = next(0);
    for (let line = 0; line < this.#starts.length && at >= 0; line++) {
      const end = this.#starts[line + 1] ?? Number.POSITIVE_INFINITY;
      if (at >= end) continue;
      found.push(line);
      if (end === Number.POSITIVE_INFINITY) break;
      at = next(end);
    }
    return found;
  }
}
