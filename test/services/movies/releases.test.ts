import { expect } from 'chai';
import type { Source, SourceRow } from '../../../src/platform/ports/source.js';
import { movies } from '../../../src/services/movies/movies.js';
import { openService } from '../../engine/support.js';
import { smallSource } from './small-data.js';

/** Text files without headers, one string a line. */
function textSource(files: Readonly<Record<string, readonly string[]>>): Source {
  function* plainRows(file: string, separator: string): Generator<SourceRow> {
    for (const [index, line] of (files[file] ?? []).entries()) {
      yield { line: index + 1, fields: line.split(separator) };
    }
  }
  return {
    label: 'the test',
    has: (file) => file in files,
    rows: () => [],
    plainRows,
  };
}

describe('older releases of MovieLens', () => {
  const ML_10M = {
    'movies.dat': ['1::Toy Story (1995)::Adventure|Animation', '2::Face::Off (1997)::Action'],
    'ratings.dat': ['1::1::5::838985046', '1::2::3.5::838983525', '7::1::4::838983392'],
    'tags.dat': ['1::2::so::good::1215184630', '7::1::excellent!::1215184630'],
  };
  const flags = (...places: readonly number[]): string =>
    Array.from({ length: 19 }, (_, place) => (places.includes(place) ? '1' : '0')).join('|');

  it('reads movies.dat, ratings.dat and tags.dat, where a title or tag may have the separator', async () => {
    const opened = await openService(movies, textSource(ML_10M));
    expect(opened.query('movie', { movieId: 2 })).to.deep.equal({
      ...{ movieId: 2, title: 'Face::Off (1997)', genres: ['Action'] },
      ...{ imdbId: null, tmdbId: null },
    });
    expect(opened.query('average', { movieId: 1 })).to.deep.equal({ mean: 4.5, count: 2 });
    expect(opened.query('tags', { movieId: 2 })).to.deep.equal([{ tag: 'so::good', count: 1 }]);
    opened.db.close();
  });

  it('does without tags, which ml-1m has not', async () => {
    const { 'tags.dat': _, ...files } = ML_10M;
    const opened = await openService(movies, textSource(files));
    expect(opened.query('tags', { movieId: 1 })).to.deep.equal([]);
    expect(opened.query('rating', { movieId: 2 }, '1')).to.equal(3.5);
    opened.db.close();
  });

  it('reads u.item with its flags, and a film of which only the number is known', async () => {
    const source = textSource({
      'u.item': [
        `1|Toy Story (1995)|01-Jan-1995||http://us.imdb.com/M/title-exact?Toy|${flags(3, 4, 5)}`,
        `267|unknown||||${flags(0)}`,
        `268|||||${flags()}`,
      ],
      'u.data': ['196\t1\t3\t881250949', '186\t267\t4\t891717742'],
    });
    const opened = await openService(movies, source);
    const film = (movieId: number) => {
      const { title, genres } = opened.query('movie', { movieId }) as Record<string, unknown>;
      return [title, genres];
    };
    expect(film(1)).to.deep.equal(['Toy Story (1995)', ['Animation', "Children's", 'Comedy']]);
    expect(film(267)).to.deep.equal(['unknown', []]);
    expect(film(268)).to.deep.equal(['unknown', []]);
    expect(opened.query('average', { movieId: 267 })).to.deep.equal({ mean: 4, count: 1 });
    opened.db.close();
  });

  it('names file and line where they are wrong', async () => {
    const files = { ...ML_10M, 'ratings.dat': ['1::1::5::838985046', '1::9::5::838985046'] };
    const failure = await openService(movies, textSource(files)).catch((error: unknown) => error);
    expect(String(failure)).to.contain(
      'ratings.dat in the test, line 2: movie 9 is not in movies.dat',
    );
  });

  it('takes anything else for the newest form', async () => {
    const opened = await openService(movies, {
      ...smallSource(),
      ...textSource({}),
      ...smallSource(),
    });
    expect(opened.query('average', { movieId: 1 })).to.deep.equal({ mean: 3.75, count: 2 });
    opened.db.close();
  });
});
