/** An issue tracker whose workspaces live on devices, for tests and the benchmark. A page can import this file. */

import { z } from 'zod';
import type * as Hearsay from '../../src/index.js';

const [about, ordering, text] = ['A test', 'causal', z.string()] as const;
const WS = z.object({ ws: text });
const ISSUE = WS.extend({ id: text });

export const STATUSES = ['open', 'started', 'review', 'closed'];

export const issueOf = (n: number) => ({
  id: `i${n}`,
  title: `Issue ${n}: the export of report ${n % 97} stops after page ${n % 13}`,
  status: STATUSES[n % STATUSES.length] as string,
  assignee: `user${n % 25}`,
  body: `Steps to see issue ${n}. `.repeat(8),
});

export const commentOf = (n: number, at: number) => ({
  issue: `i${n}`,
  id: `c${at}`,
  text: `Comment ${at} on issue ${n}: it also happens with the second account, since Tuesday.`,
});

export const COMMENTS_AN_ISSUE = 4;

/** The two functions differ between a page and a server. With `hasLabel`, the issues have one more column. */
export const trackerOf = (
  { defineService, refuse }: Pick<typeof Hearsay, 'defineService' | 'refuse'>,
  hasLabel = false,
) =>
  defineService({
    name: 'tracker',
    version: hasLabel ? 2 : 1,
    ...(hasLabel && {
      migrations: { 2: '' },
    }),
    tables: {
      issues: {
        key: { ws: text, id: text },
        columns: {
          title: text,
          status: text.default('open'),
          assignee: text.default(''),
          body: text.default(''),
          ...(hasLabel ? { label: text.default('none') } : {}),
        },
        counters: ['votes'],
        indexes: [['status', 'assignee']],
        removeBy: [[], ['ws']],
      },
      comments: {
        key: { ws: text, issue: text, id: text },
        columns: { text },
        removeBy: [['ws', 'issue']],
      },
      salaries: { key: { ws: text, id: text }, columns: { amount: z.int() } },
      bans: { key: { ws: text, user: text } },
    },
    scopes: {
      workspace: {
        by: ['ws'],
        tables: ['issues', 'comments'],
        queries: ['list', 'detail', 'counts', 'search', 'raw'],
        allow: (_db, _args, { user }) => user !== 'guest',
      },
    },
    authorize(db, { call, user }) {
      if (call.operation === 'ban' || call.operation === 'wipe') return undefined;
      const ban = db.get('SELECT 1 FROM bans WHERE ws = ? AND user = ?', [
        call.args.ws ?? '',
        user,
      ]);
      return ban && refuse(`${user} is no member`);
    },
    queries: {
      list: {
        about,
        args: WS.extend({ status: text, assignee: text.optional() }),
        sameForAllUsers: true,
        run: (db, { ws, status, assignee }) =>
          db.all<{ id: string; title: string; votes: number }>(
            `SELECT id, title, votes FROM issues WHERE ws = ? AND status = ?
             ${assignee === undefined ? '' : 'AND assignee = ?'} ORDER BY title, id LIMIT 50`,
            [ws, status, ...(assignee === undefined ? [] : [assignee])],
          ),
      },
      detail: {
        about,
        args: ISSUE,
        sameForAllUsers: true,
        run(db, { ws, id }) {
          const issue = db.get<{ title: string; body: string; votes: number }>(
            'SELECT * FROM issues WHERE ws = ? AND id = ?',
            [ws, id],
          );
          const comments = db.all<{ text: string }>(
            'SELECT text FROM comments WHERE ws = ? AND issue = ? ORDER BY id',
            [ws, id],
          );
          return issue === undefined ? null : { ...issue, comments };
        },
      },
      counts: {
        about,
        args: WS,
        sameForAllUsers: true,
        run: (db, { ws }) =>
          db.all<{ status: string; count: number; votes: number }>(
            'SELECT status, count(*) AS count, sum(votes) AS votes FROM issues WHERE ws = ? GROUP BY status',
            [ws],
          ),
      },
      search: {
        about,
        args: WS.extend({ words: text }),
        run: (db, { ws, words }) =>
          db.all<{ id: string }>(
            'SELECT id FROM issues WHERE ws = ? AND instr(title, ?) ORDER BY id LIMIT 50',
            [ws, words],
          ),
      },
      raw: {
        about: 'Runs any statement, and hides its error',
        args: WS.extend({ sql: text, params: z.array(text).default([]) }),
        run(db, { sql, params }) {
          try {
            return db.all<Record<string, string | number | null>>(sql, params);
          } catch {
            return [];
          }
        },
      },
      payroll: {
        about,
        args: WS,
        run: (db, { ws }) =>
          db.all<{ amount: number }>('SELECT amount FROM salaries WHERE ws = ?', [ws]),
      },
    },
    updates: {
      create: {
        about,
        ordering,
        args: WS.extend({ title: text }),
        apply: (db, issue, { id }) => db.put('issues', { ...issue, id }),
      },
      edit: {
        about,
        ordering,
        args: ISSUE.extend({
          title: text.optional(),
          status: text.optional(),
          body: text.optional(),
        }),
        apply: (db, { ws, id, ...changes }) => db.patch('issues', { ws, id }, changes),
      },
      vote: {
        about,
        ordering,
        args: ISSUE.extend({ votes: z.int().default(1) }),
        apply: (db, { ws, id, votes }) => db.add('issues', { ws, id }, { votes }),
      },
      remove: {
        about,
        ordering,
        args: ISSUE,
        apply(db, { ws, id }) {
          db.remove('issues', { ws, id });
          db.removeAll('comments', { ws, issue: id });
        },
      },
      wipe: {
        about,
        ordering,
        args: z.object({ ws: text.optional() }),
        apply: (db, { ws }) => db.removeAll('issues', ws === undefined ? {} : { ws }),
      },
      fill: {
        about: 'Adds issues with their comments',
        ordering,
        args: WS.extend({ from: z.int(), count: z.int() }),
        apply(db, { ws, from, count }) {
          for (let n = from; n < from + count; n++) {
            db.put('issues', { ws, ...issueOf(n) });
            for (let at = 0; at < COMMENTS_AN_ISSUE; at++)
              db.put('comments', { ws, ...commentOf(n, at) });
          }
        },
      },
      pay: {
        about,
        ordering: 'forced',
        args: ISSUE.extend({ amount: z.int() }),
        apply(db, { ws, id, amount }) {
          db.put('salaries', { ws, id, amount });
          db.patch('issues', { ws, id }, { status: 'paid' });
          return null;
        },
      },
      ban: {
        about,
        ordering,
        args: WS.extend({ user: text }),
        apply: (db, ban) => db.put('bans', ban),
      },
    },
  });
