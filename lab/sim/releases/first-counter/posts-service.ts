/** A service whose posts gain their first counter. Each update also notes itself, so that a model can repeat the history. */

import { z } from 'zod';
import { defineService, type Service } from '../../../../src/engine/service/define.js';
import type { Database } from '../../../../src/platform/ports/database.js';

/** The first version lacks the posts, and the second lacks their likes. */
export const [POSTS_VERSION, LIKES_VERSION] = [2, 3];

export type Action = 'put' | 'ensure' | 'remove' | 'clear' | 'like';

export interface Deed {
  readonly action: Action;
  readonly post: string;
}

export interface Post {
  readonly post: string;
  readonly likes: number;
}

export const deedsIn = (db: Database): Deed[] =>
  db.all<Deed>('SELECT action, post FROM deeds ORDER BY stamp');

export const postsIn = (db: Database): Post[] =>
  db.all<Post>('SELECT post, likes FROM posts ORDER BY post');

export function postsService(version: number): Service {
  const [text, blog] = [z.string(), 'blog'];
  const deeds = { key: { stamp: text }, columns: { action: text, post: text } };
  const posts = {
    key: { blog: text, post: text },
    columns: { title: text },
    removeBy: [['blog']],
    counters: version < LIKES_VERSION ? [] : ['likes'],
  } as const;
  const tables = { deeds, posts };
  return defineService({
    ...{ name: 'posts', version, queries: {} },
    migrations: version < LIKES_VERSION ? {} : { [LIKES_VERSION]: 'ALTER TABLE posts COUNT likes' },
    tables: (version < POSTS_VERSION ? { deeds } : tables) as typeof tables,
    updates: {
      act: {
        ordering: 'causal',
        args: z.object({ action: text, post: text }),
        apply(db, { action, post }, { stamp }) {
          const key = { blog, post };
          if (action === 'put' || action === 'ensure')
            db[action]('posts', { ...key, title: stamp });
          else if (action === 'remove') db.remove('posts', key);
          else if (action === 'clear') db.removeAll('posts', { blog });
          else db.add('posts', key, { likes: 1 });
          db.put('deeds', { stamp, action, post });
        },
      },
    },
  });
}
