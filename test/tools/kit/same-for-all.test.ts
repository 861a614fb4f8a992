import { rejects } from 'node:assert/strict';
import { z } from 'zod';
import type { Random } from '../../../src/base/random.js';
import { type Refusal, refuse } from '../../../src/base/refusal.js';
import { defineService } from '../../../src/engine/service/define.js';
import { checkConvergence } from '../../../src/tools/kit/check-convergence.js';

let caller = '';

const serviceWith = (answer: (authors: string[]) => string[] | Refusal, argument = 'team') =>
  defineService({
    ...{ name: 'posts', version: 1 },
    tables: { posts: { key: { team: z.string(), author: z.string() } } },
    authorize(_, { user, kind }) {
      caller = user;
      return kind === 'query' && user === 'eve' ? refuse('no reader') : undefined;
    },
    queries: {
      authors: {
        about: 'The authors of a team',
        args: z.object({ [argument]: z.string() }),
        sameForAllUsers: true,
        run: (db, args) =>
          answer(
            db
              .all<{ author: string }>('SELECT author FROM posts WHERE team = ? ORDER BY 1', [
                String(args[argument]),
              ])
              .map(({ author }) => author),
          ),
      },
    },
    updates: {
      post: {
        about: 'Posts',
        ordering: 'causal',
        args: z.object({ team: z.string() }),
        apply: (db, { team }, { user }) => db.put('posts', { team, author: user }),
      },
    },
  });

const workload = (users = ['ann', 'bob', 'eve']) => ({
  histories: 2,
  updates: 10,
  makeUpdate: (random: Random) => ({
    operation: 'post',
    args: { team: random.pick(['red', 'blue']) },
    user: random.pick(users),
  }),
});
const all = (authors: string[]) => authors;
const own = (authors: string[]) => authors.filter((author) => author === caller);
const WRONG = /authors \{.*\} gives all users the same answer; remove its `sameForAllUsers`/;

describe('the kit, with `sameForAllUsers`', () => {
  it('passes a true declaration, although the rule denies a user', () =>
    checkConvergence(serviceWith(all), workload()));

  it('rejects an answer that depends on the caller', () =>
    rejects(checkConvergence(serviceWith(own), workload()), WRONG));

  it('rejects a query that itself refuses some callers', () => {
    const service = serviceWith((authors) => (caller === 'ann' ? authors : refuse('no')));
    return rejects(checkConvergence(service, workload()), WRONG);
  });

  it('asks for a second reader', () =>
    rejects(checkConvergence(serviceWith(all), workload(['ann', 'eve'])), /several users/));

  it('takes arguments that no update has from the promises', async () => {
    const service = serviceWith(own, 'name');
    await rejects(checkConvergence(service, workload()), /`ask` for authors/);
    const checked = checkConvergence(service, {
      ...workload(),
      promises: { 'a team is small': (ask) => ask('authors', { name: 'red' }, 'ann').length < 4 },
    });
    await rejects(checked, WRONG);
  });
});
