/**
 * The CSV files that `hearsay export` writes, and the rows that it omits. Built-in services match their import format;
 * others get one file per table.
 */

const MOVIES = {
  'movies.csv': 'SELECT movie_id AS movieId, title, genres FROM movies ORDER BY movie_id',
  'links.csv':
    'SELECT movie_id AS movieId, imdb_id AS imdbId, tmdb_id AS tmdbId FROM links ORDER BY movie_id',
  'ratings.csv': `SELECT user_id AS userId, movie_id AS movieId, half_stars / 2.0 AS rating FROM ratings
     WHERE half_stars IS NOT NULL ORDER BY user_id, movie_id`,
  'tags.csv': `SELECT user_id AS userId, movie_id AS movieId, tag FROM tags
     WHERE present ORDER BY user_id, movie_id, tag`,
};

const HUNGRY = {
  'menu.csv': 'SELECT item, course, name, about, price, stock FROM items ORDER BY place',
  'motd.csv': 'SELECT text FROM motd',
  'customers.csv': `SELECT user, first, last, phone, postcode, address, latitude, longitude FROM details
     ORDER BY user`,
  'orders.csv': `SELECT order_id AS number, user, status, delivery, delivery_price AS deliveryPrice, tip, total
     FROM orders ORDER BY order_id`,
  'dishes.csv': `SELECT order_id AS number, line, item, name, price, quantity FROM order_lines
     ORDER BY order_id, line`,
};

const CHECKOUTS = {
  'checkouts.csv':
    'SELECT order_id AS number, placed_at_ms AS placedAtMs, address, postcode FROM checkouts ORDER BY order_id',
};

const PLACES = {
  'places.csv': 'SELECT user, place FROM places JOIN details USING (user, stamp) ORDER BY user',
};

const KV = {
  'values.csv': 'SELECT key, value FROM entries WHERE value IS NOT NULL ORDER BY key',
  'counters.csv':
    'SELECT key, CAST(high * 4294967296 + low AS TEXT) AS count FROM counters ORDER BY key',
  'forced.csv': 'SELECT key, value FROM forced_entries ORDER BY key',
  'stocks.csv': 'SELECT key, amount FROM stocks ORDER BY key',
};

const EXPORTS = new Map<string, Readonly<Record<string, string>>>([
  ['movies', MOVIES],
  ['hungry', HUNGRY],
  ['kv', KV],
]);

const TOMBSTONES = new Map([
  ['kv', { deleted_entries: 'entries WHERE value IS NULL' }],
  [
    'movies',
    { deleted_ratings: 'ratings WHERE half_stars IS NULL', deleted_tags: 'tags WHERE NOT present' },
  ],
] as [string, Record<string, string>][]);

/** Returns the statements that delete a built-in service's tombstones. Each needs its index, which another service of that name lacks. */
export const tombstoneRemovalsOf = (service: string, indexes: readonly string[]): string[] =>
  Object.entries(TOMBSTONES.get(service) ?? {}).flatMap(([index, rows]) =>
    indexes.includes(index) ? `DELETE FROM ${rows}` : [],
  );

/** SELECT statements by the names of their files; `tables` are those that the database has. */
export function exportsOf(
  service: string,
  tables: readonly string[],
): Readonly<Record<string, string>> {
  // A backup of an earlier version lacks these tables.
  if (service === 'hungry' && tables.includes('checkouts'))
    return { ...HUNGRY, ...CHECKOUTS, ...(tables.includes('places') && PLACES) };
  return (
    EXPORTS.get(service) ??
    Object.fromEntries(tables.map((table) => [`${table}.csv`, `SELECT * FROM "${table}"`]))
  );
}
