/** The rows and the service of a bookmark manager. It imports no code, so that any build of hearsay can run it. */

import type { z as Zod } from 'zod';
import type * as Hearsay from '../../../src/index.js';

export const LISTED = 30;

const SYLLABLES = 'an be con de er for ing is le ma net on pro re st ter the tion un ver'.split(
  ' ',
);
const [WORDS, SITES, FOLDERS] = [8000, 2000, 40];
const FIRST_MS = Date.UTC(2020, 0, 1);

export interface Bookmark {
  /** Ascends with `createdMs`, so PouchDB needs no index for the list. */
  readonly id: string;
  readonly url: string;
  readonly title: string;
  readonly notes: string;
  readonly folder: string;
  readonly createdMs: number;
  readonly isStarred: boolean;
}

const wordOf = (rank: number): string =>
  rank
    .toString(SYLLABLES.length)
    .split('')
    .map((digit) => SYLLABLES[Number.parseInt(digit, SYLLABLES.length)])
    .join('');

export function* bookmarksOf(count: number): Generator<Bookmark> {
  let state = 1;
  const draw = (): number => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  // As in a language, a word's frequency falls with its rank.
  const word = (among: number): string => wordOf(Math.floor(among ** draw()));
  const words = (length: number): string[] => Array.from({ length }, () => word(WORDS));
  for (let n = 0; n < count; n++) {
    const createdMs = FIRST_MS + Math.floor((n + draw()) * 600_000);
    const title = words(6);
    yield {
      id: `${createdMs.toString(36)}-${draw().toString(36).slice(2, 8)}`,
      url: `https://www.${word(SITES)}.example/${word(WORDS)}/${title.slice(0, 4).join('-')}`,
      title: title.join(' '),
      notes: words(Math.floor(30 * draw())).join(' '),
      folder: word(FOLDERS),
      createdMs,
      isStarred: false,
    };
  }
}

export const ownerOf = (rows: number): string => `owner-${rows}`;

export interface Library extends Pick<typeof Hearsay, 'defineService'> {
  readonly z: typeof Zod;
}

/** Each size has a user with so many bookmarks. */
export function serviceOf({ defineService, z }: Library, sizes: readonly number[] = []) {
  const [about, text] = ['A benchmark', z.string()];
  const args = z.object({ owner: text });
  return defineService({
    name: 'bookmarks',
    version: 1,
    tables: {
      bookmarks: {
        key: { owner: text, id: text },
        columns: {
          url: text,
          title: text,
          notes: text,
          folder: text,
          createdMs: z.int(),
          isStarred: z.boolean().default(false),
        },
        indexes: [
          ['owner', 'createdMs'],
          ['owner', 'folder'],
        ],
      },
    },
    scopes: {
      own: {
        by: ['owner'],
        tables: ['bookmarks'],
        queries: ['newest', 'folders'],
        allow: (_db, { owner }, { user }) => owner === user,
      },
    },
    seed(db) {
      for (const size of sizes)
        for (const row of bookmarksOf(size)) db.put('bookmarks', { owner: ownerOf(size), ...row });
    },
    queries: {
      newest: {
        about,
        args,
        run: (db, { owner }) =>
          db.all<{ id: string; isStarred: number }>(
            `SELECT id, url, title, isStarred FROM bookmarks WHERE owner = ?
             ORDER BY createdMs DESC, id DESC LIMIT ${LISTED}`,
            [owner],
          ),
      },
      folders: {
        about,
        args,
        run: (db, { owner }) =>
          db.all<{ folder: string; n: number }>(
            'SELECT folder, count(*) AS n FROM bookmarks WHERE owner = ? GROUP BY folder',
            [owner],
          ),
      },
    },
    updates: {
      star: {
        about,
        ordering: 'causal',
        args: args.extend({ id: text, isStarred: z.boolean() }),
        apply: (db, { isStarred, ...key }) => db.patch('bookmarks', key, { isStarred }),
      },
    },
  });
}
