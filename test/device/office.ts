/** A service whose queries read several scopes. */

import { z } from 'zod';
import { defineService, type Service } from '../../src/engine/service/define.js';

const [about, ordering, text] = ['A test', 'causal', z.string()] as const;
const WS = z.object({ ws: text });
const ISSUE = WS.extend({ id: text });

export const OFFICE = defineService({
  name: 'office',
  version: 1,
  tables: {
    issues: {
      key: { ws: text, id: text },
      columns: { owner: text },
      counters: ['votes'],
      indexes: [['owner']],
    },
    drafts: { key: { ws: text, user: text, id: text } },
    people: { key: { user: text }, columns: { name: text } },
    bans: { key: { ws: text } },
  },
  scopes: {
    workspace: {
      by: ['ws'],
      tables: ['issues'],
      queries: ['ids', 'list'],
      allow: (db, { ws }) => db.get('SELECT 1 FROM bans WHERE ws = ?', [ws]) === undefined,
    },
    ownDrafts: {
      by: ['ws', 'user'],
      tables: ['drafts'],
      queries: [],
      allow: (_db, args, { user }) => args.user === user,
    },
    directory: { by: [], tables: ['people'], queries: [], allow: () => true },
    everything: { by: [], tables: ['issues'], queries: [], allow: () => true },
  },
  queries: {
    ids: {
      about,
      args: WS,
      run: (db, { ws }) => db.all('SELECT id FROM issues WHERE ws = ? ORDER BY id', [ws]),
    },
    list: {
      about,
      args: WS,
      needs: () => [{ directory: {} }],
      run: (db, { ws }) =>
        db.all('SELECT id, name FROM issues JOIN people ON user = owner WHERE ws = ? ORDER BY id', [
          ws,
        ]),
    },
    mine: {
      about,
      args: WS.extend({ all: z.array(text) }),
      needs: ({ all }) => all.map((ws) => ({ workspace: { ws } })),
      run: (db, { all }, { user }) =>
        db.all(
          'SELECT ws, id, votes FROM issues WHERE ws IN (SELECT value FROM json_each(?)) AND owner = ? ORDER BY id, ws',
          [JSON.stringify(all), user],
        ),
    },
    withDrafts: {
      about,
      args: WS.extend({ of: text.optional() }),
      needs: ({ ws, of }, { user }) => [
        { workspace: { ws } },
        { ownDrafts: { ws, user: of ?? user } },
      ],
      run: (db, { ws, of }, { user }) =>
        db.all(
          `SELECT id, 0 AS isDraft FROM issues WHERE ws = ?1
           UNION ALL SELECT id, 1 FROM drafts WHERE ws = ?1 AND user = ?2 ORDER BY id`,
          [ws, of ?? user],
        ),
    },
    raw: {
      about: 'Runs any statement on any scopes',
      args: WS.extend({ scopes: z.any(), sql: text, params: z.array(text).default([]) }),
      needs: ({ scopes }) => scopes as [],
      run: (db, { sql, params }) => db.all(sql, params),
    },
  },
  updates: {
    create: {
      about,
      ordering,
      args: ISSUE.extend({ count: z.int().optional() }),
      apply(db, { ws, id, count }, { user: owner }) {
        if (count === undefined) db.put('issues', { ws, id, owner });
        for (let n = 0; n < (count ?? 0); n++) db.put('issues', { ws, id: `${id}${n}`, owner });
      },
    },
    vote: { about, ordering, args: ISSUE, apply: (db, key) => db.add('issues', key, { votes: 1 }) },
    move: {
      about,
      ordering,
      args: ISSUE.extend({ to: text, owner: text }),
      apply(db, { ws, id, to, owner }) {
        db.remove('issues', { ws, id });
        db.put('issues', { ws: to, id, owner });
      },
    },
    draft: {
      about,
      ordering,
      args: ISSUE,
      apply: (db, key, { user }) => db.put('drafts', { ...key, user }),
    },
    publish: {
      about,
      ordering,
      args: ISSUE,
      apply(db, key, { user }) {
        db.remove('drafts', { ...key, user });
        db.put('issues', { ...key, owner: user });
      },
    },
    name: {
      about,
      ordering,
      args: WS.extend({ user: text, name: text }),
      apply: (db, { user, name }) => db.put('people', { user, name }),
    },
    ban: { about, ordering, args: WS, apply: (db, ban) => db.put('bans', ban) },
  },
}) as Service;
