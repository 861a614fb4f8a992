import { expect } from 'chai';
import { FoundFiles } from '../../src/imports/formats/files.js';
import { sourceOf } from '../../src/imports/seed/source.js';
import { movies } from '../../src/services/movies/movies.js';
import { openService } from '../engine/support.js';

async function titleIn(texts: Record<string, string>, encoding: BufferEncoding): Promise<unknown> {
  const files = Object.entries(texts).map(([name, text]) => {
    const content = Buffer.from(text, encoding);
    const { length } = content;
    return {
      name,
      bytes: length,
      storedBytes: length,
      stored: () => [content],
      content: (pieces: Iterable<Uint8Array>) => pieces,
    };
  });
  const { db } = await openService(movies, sourceOf(new FoundFiles('here', files)));
  const title = db.get('SELECT title FROM movies')?.['title'];
  db.close();
  return title;
}

describe('the encodings of MovieLens', () => {
  const title = 'Misérables, Les (1995)';
  const ml1m = { 'movies.dat': `1::${title}::Drama\n`, 'ratings.dat': '1::1::5::978300760\n' };

  it('need no option in ml-100k, ml-1m and ml-10m', async () => {
    const ml100k = { 'u.item': `1|${title}|01-Jan-1995||\n`, 'u.data': '1\t1\t5\t874965758\n' };
    expect(await titleIn(ml100k, 'latin1')).to.equal(title);
    expect(await titleIn(ml1m, 'latin1')).to.equal(title);
    expect(await titleIn({ ...ml1m, 'tags.dat': '1::1::café::1215184630\n' }, 'utf8')).to.equal(
      title,
    );
  });

  it('garble no title of an ml-10m that lacks its tags', async () => {
    expect(await titleIn(ml1m, 'utf8').catch(String)).to.contain('line 1: looks like UTF-8');
  });
});
