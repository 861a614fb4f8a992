/**
 * Reads a release of MovieLens into the tables. Nothing doubtful is let in: HearsayError INVALID names file
 * and line and says what is wrong. The times in the files are checked and not kept: initial data counts as
 * written before everything, with the empty stamp.
 */

import type { Database } from '../../platform/ports/database.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';
import { lossIn } from '../../imports/cells/numbers.js';
import { CsvTable } from '../../imports/cells/table.js';
import { show } from '../../base/text/phrases.js';
import { isPrintable, isTag, isUserId, USER_FORM } from './forms.js';
import {
  COLUMNS,
  genresOf,
  imdbIdOf,
  isHalfStars,
  isNothing,
  isTime,
  releaseIn,
  titleOf,
  withoutPrefix,
} from './releases.js';
import { foldTitle } from './schema.js';

/** Rows between two reports of progress: some hundred reports for 100,000 rows. */
const PROGRESS_ROWS = 1000;

interface Total {
  halfStars: number;
  ratings: number;
}

/** What the other files may speak of. */
interface Movies {
  /** The file that lists them. */
  readonly file: string;
  readonly totals: Map<number, Total>;
}

/** Fills all tables, row by row: no more is held than there are movies. */
export function seedMovies(db: Database, given: Source, progress: (done: number) => void): void {
  const { source, ...files } = releaseIn(given);
  const titles = new CsvTable(source, files.movies, COLUMNS.movies);
  const links = new CsvTable(source, files.links, COLUMNS.links);
  const ratings = new CsvTable(source, files.ratings, COLUMNS.ratings, ['timestamp']);
  const tags = new CsvTable(source, files.tags, COLUMNS.tags, ['timestamp']);
  const all = [titles, links, ratings, tags].reduce(
    (sum, { rowCount }) => sum + (rowCount ?? 0),
    0,
  );
  let done = 0;
  const step = (): void => {
    done += 1;
    if (done % PROGRESS_ROWS === 0) progress(source.shareRead?.() ?? done / all);
  };

  const movies = { file: files.movies, totals: new Map<number, Total>() };
  seedTitles(db, titles, movies, step);
  seedLinks(db, links, movies, step);
  seedRatings(db, ratings, movies, step);
  const odd = seedTags(db, tags, movies, step);
  for (const sentence of odd) source.notice?.(`${files.tags} in ${source.label}: ${sentence}`);
  for (const [movieId, { halfStars, ratings: count }] of movies.totals) {
    const sql = 'INSERT INTO totals (movie_id, half_stars, ratings) VALUES (?, ?, ?)';
    db.run(sql, [movieId, halfStars, count]);
  }
}

/** Also enters each movie into `totals`, which from then on says which movies there are. */
function seedTitles(db: Database, table: CsvTable, { totals }: Movies, step: () => void): void {
  for (const row of table.rows) {
    const movieId = table.wholeNumber(row, 0, 1);
    const title = table.field(row, 1, isTitle, 'printable text', titleOf);
    const allowed = 'names of genres with | between them';
    const genres = table.field(row, 2, isPrintable, allowed, genresOf);
    if (totals.has(movieId)) {
      throw table.wrong(row, `movie ${movieId} also appears on an earlier line`);
    }
    totals.set(movieId, { halfStars: 0, ratings: 0 });
    db.run('INSERT INTO movies (movie_id, title, folded_title, genres) VALUES (?, ?, ?, ?)', [
      movieId,
      title,
      foldTitle(title),
      genres,
    ]);
    step();
  }
}

function seedLinks(db: Database, table: CsvTable, movies: Movies, step: () => void): void {
  const idIn = (row: SourceRow, column: number): number | null => {
    if (isNothing(row.fields[column] ?? '')) return null;
    return table.number(row, column, isId, 'digits or nothing', withoutPrefix);
  };
  for (const row of table.rows) {
    const movieId = table.wholeNumber(row, 0, 1);
    const imdbId = idIn(row, 1);
    const tmdbId = idIn(row, 2);
    totalOf(movies, table, row, movieId);
    const changed = db.run(
      'INSERT INTO links (movie_id, imdb_id, tmdb_id) VALUES (?, ?, ?) ON CONFLICT DO NOTHING',
      [movieId, imdbId === null ? null : imdbIdOf(imdbId), tmdbId],
    );
    if (changed === 0) throw table.wrong(row, `movie ${movieId} also appears on an earlier line`);
    step();
  }
}

function seedRatings(db: Database, table: CsvTable, movies: Movies, step: () => void): void {
  for (const row of table.rows) {
    const userId = table.number(row, 0, isUserId, USER_FORM);
    const movieId = table.wholeNumber(row, 1, 1);
    const rating = table.number(row, 2, isHalfStars, '0.5 to 5 in steps of 0.5');
    checkTime(table, row);
    const total = totalOf(movies, table, row, movieId);
    const halfStars = rating * 2;
    const changed = db.run(
      `INSERT INTO ratings (user_id, movie_id, half_stars, stamp) VALUES (?, ?, ?, '')
       ON CONFLICT DO NOTHING`,
      [userId, movieId, halfStars],
    );
    if (changed === 0) {
      throw table.wrong(row, `user ${userId} rates movie ${movieId} on an earlier line too`);
    }
    total.halfStars += halfStars;
    total.ratings += 1;
    step();
  }
}

/**
 * Answers what is odd about the tags, in sentences. One that a user gave a movie twice is one tag: MovieLens
 * does not rule that out, and has tags without text.
 */
function seedTags(db: Database, table: CsvTable, movies: Movies, step: () => void): string[] {
  let withoutText = 0;
  let changed = 0;
  let example = '';
  for (const row of table.rows) {
    step();
    const userId = table.number(row, 0, isUserId, USER_FORM);
    const movieId = table.wholeNumber(row, 1, 1);
    checkTime(table, row);
    totalOf(movies, table, row, movieId);
    if (row.fields[2]?.trim() === '') {
      withoutText += 1;
      continue;
    }
    const tag = table.field(row, 2, isTag, '1 to 255 printable characters');
    if (lossIn(tag) !== '') {
      changed += 1;
      example ||= `${show(tag)} on line ${row.line}`;
    }
    db.run(
      `INSERT INTO tags (movie_id, tag, user_id, present, stamp) VALUES (?, ?, ?, 1, '')
       ON CONFLICT DO NOTHING`,
      [movieId, tag, userId],
    );
  }
  const odd: string[] = [];
  if (withoutText > 0) odd.push(`tags without text left out: ${withoutText}`);
  if (changed > 0)
    odd.push(`tags that a spreadsheet may have changed: ${changed}, such as ${example}`);
  return odd;
}

const isTitle = (text: string): boolean => isPrintable(text) && lossIn(text) === '';

const isId = (id: number): boolean => Number.isSafeInteger(id) && id >= 0;

/** The last column of ratings and tags. */
function checkTime(table: CsvTable, row: SourceRow): void {
  if (isTime(row.fields[3] ?? '')) return;
  throw table.wrongValue(row, 3, 'a time, like 964982703 or 2000-07-30 18:45:03');
}

function totalOf(movies: Movies, table: CsvTable, row: SourceRow, movieId: number): Total {
  const total = movies.totals.get(movieId);
  if (total === undefined) throw table.wrong(row, `movie ${movieId} is not in ${movies.file}`);
  return total;
}
