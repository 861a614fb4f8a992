import { expect } from 'chai';
import { movies } from '../../../src/services/movies/movies.js';
import { foldTitle } from '../../../src/services/movies/schema.js';
import { type OpenService, openService } from '../../engine/support.js';
import { SMALL_FILES } from './small-data.js';
import { sourceOf } from '../../engine/support.js';

const TITLES = [
  'American President, The (1995)',
  'Postman, The (Postino, Il) (1994)',
  "Li'l Abner (1959)",
  'WALL·E (2008)',
  'Misérables, Les (1998)',
  'Boot, Das (Boat, The) (1981)',
  "Avventura, L' (Adventure, The) (1960)",
  'Good, the Bad and the Ugly, The (Buono, il brutto, il cattivo, Il) (1966)',
  'Straße, Die (1923)',
  'Smørrebrød & Æbler (2001)',
  'Spider-Man (2002)',
  'Star Wars: Episode IV - A New Hope (1977)',
  'Heathers (1989)',
  'Cheat, The (1915)',
  'Heat (1995)',
  'Seven (a.k.a. Se7en) (1995)',
  'Lock, Stock & Two Smoking Barrels (1998)',
  'Clockwork Orange, A (1971)',
  '8 1/2 (8½) (1963)',
  'Monsters, Inc. (2001)',
  '千と千尋の神隠し (2001)',
  'The Great Train Robbery (1903)',
];

describe('a search for films', () => {
  let opened: OpenService;

  before(async () => {
    const rows = TITLES.map((title, index) => [`${index + 1}`, title, 'Drama|Sci-Fi']);
    opened = await openService(
      movies,
      sourceOf({
        'movies.csv': [['movieId', 'title', 'genres'], ...rows],
        'links.csv': SMALL_FILES['links.csv'].slice(0, 1),
        'ratings.csv': SMALL_FILES['ratings.csv'].slice(0, 1),
        'tags.csv': SMALL_FILES['tags.csv'].slice(0, 1),
      }),
    );
  });

  const found = (title: string, more = {}): string[] =>
    (opened.query('search', { title, ...more }) as { title: string }[]).map((film) => film.title);

  const typed: Readonly<Record<string, readonly string[]>> = {
    'American President, The (1995)': [
      ...['The American President', 'american president', 'American President, The'],
      ...[' the  american president ', 'The American President (1995)'],
    ],
    'Postman, The (Postino, Il) (1994)': [
      ...['Il Postino', 'The Postman', 'il postino 1994', 'The Postman (Il Postino)'],
    ],
    "Li'l Abner (1959)": ['Li’l Abner', 'Lil Abner', 'li`l'],
    'WALL·E (2008)': ['WALL-E', 'wall e', 'walle', 'Wall·E', 'WALL-E (2008)'],
    'Misérables, Les (1998)': ['Les Misérables', 'les miserables', 'Les Mise\u0301rables'],
    'Boot, Das (Boat, The) (1981)': ['Das Boot', 'The Boat'],
    "Avventura, L' (Adventure, The) (1960)": ["L'Avventura", 'L’Avventura', 'lavventura'],
    'Good, the Bad and the Ugly, The (Buono, il brutto, il cattivo, Il) (1966)': [
      ...['The Good, the Bad and the Ugly', 'the good the bad & the ugly', 'Il buono, il brutto'],
    ],
    'Straße, Die (1923)': ['Die Strasse', 'die straße', 'DIE STRASSE'],
    'Smørrebrød & Æbler (2001)': ['smorrebrod and aebler', 'SMØRREBRØD & ÆBLER'],
    'Spider-Man (2002)': ['spiderman', 'Spider Man', 'spider‑man'],
    'Star Wars: Episode IV - A New Hope (1977)': ['star wars episode iv', 'Star Wars – Episode IV'],
    'Seven (a.k.a. Se7en) (1995)': ['Se7en', 'seven (1995)'],
    'Lock, Stock & Two Smoking Barrels (1998)': ['lock stock and two smoking barrels'],
    'Clockwork Orange, A (1971)': ['A Clockwork Orange'],
    '8 1/2 (8½) (1963)': ['8½', '8 1/2'],
    'Monsters, Inc. (2001)': ['monsters inc', 'Monsters, Inc'],
    '千と千尋の神隠し (2001)': ['千尋'],
    'The Great Train Robbery (1903)': [
      ...['Great Train Robbery, The', 'great train robbery, the (1903)', 'The Great Train Robbery'],
    ],
  };
  for (const [title, texts] of Object.entries(typed)) {
    it(`finds ${title} as people type it`, () => {
      for (const text of texts) expect(found(text), text).to.deep.equal([title]);
    });
  }

  it('names first what a text names whole, however many others contain it', () => {
    expect(found('heat')).to.deep.equal(['Heat (1995)', 'Heathers (1989)', 'Cheat, The (1915)']);
    expect(found('heat', { limit: 1 })).to.deep.equal(['Heat (1995)']);
  });

  it('finds what it always found, in the same order', () => {
    const texts = TITLES.flatMap((title) => [
      title,
      title.slice(1, 5),
      title.slice(-6),
      title[0] ?? '',
    ]);
    for (const text of [...texts, '(', ' ', ', ', 'a', '19']) {
      const before = TITLES.filter((title) => foldTitle(title).includes(foldTitle(text)));
      const after = found(text, { limit: 1000 });
      const whole = after.filter((title) => !before.includes(title) || after.indexOf(title) === 0);
      const rest = after.filter((title) => !whole.includes(title));
      expect(after, text).to.include.members(before);
      expect(rest, text).to.deep.equal(before.filter((title) => !whole.includes(title)));
    }
  });

  it('finds nothing for signs that no title has', () => {
    expect(found('%')).to.deep.equal([]);
    expect(found('***')).to.deep.equal([]);
  });

  it('takes a genre with or without its hyphen', () => {
    for (const genre of ['Sci-Fi', 'sci fi', 'scifi', ' SCI-FI ']) {
      expect(found('heat', { genre })).to.have.length(3);
    }
    expect(found('heat', { genre: 'Sci' })).to.deep.equal([]);
  });
});
