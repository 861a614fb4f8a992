/** Documents that users own, share and hand over. Each version of the service selects other rows for a user's device. */

import { z } from 'zod';
import type { defineService, Service } from '../../../../src/engine/service/define.js';
import type { Database } from '../../../../src/platform/ports/database.js';

export const LAST_VERSION = 3;
/** The last version leaves out the documents that were due earlier. */
export const FIRST_DAY = '2027-01-02T00:00:00Z';

const DOCS = 'SELECT id, owner, title, due FROM docs WHERE';
const COMMENTS = 'SELECT * FROM comments WHERE doc IN (SELECT id FROM docs)';
const SHARES = 'SELECT * FROM shares WHERE doc IN (SELECT id FROM docs)';
const IS_READ = 'owner = :user OR id IN (SELECT doc FROM shares)';

const TABLES_BY_VERSION = [
  ['shares', `${DOCS} owner = :user`, COMMENTS],
  ['shares', `${DOCS} ${IS_READ}`, SHARES, COMMENTS],
  ['shares', `${DOCS} (${IS_READ}) AND due >= '${FIRST_DAY}'`, SHARES, COMMENTS],
];

const [text, int] = [z.string(), z.int()];

/** A method of `db` with its arguments, such as `['remove', 'docs', { id: 1 }]`. */
export type Write = readonly [method: string, table: string, ...fields: object[]];

const linesOf = (db: Database, sql: string): string[] =>
  db.all(sql).map((row) => Object.values(row).join(' '));

/** `onAdmit` runs in the state from which a replica answers. */
export const sharingService = (
  define: typeof defineService,
  version = LAST_VERSION,
  onAdmit: (user: string) => void = () => {},
): Service =>
  define({
    name: 'sharing',
    version,
    migrations: Object.fromEntries(
      [2, 3].filter((each) => each <= version).map((each) => [each, '']),
    ),
    tables: {
      docs: {
        key: { id: int },
        columns: { owner: text, title: text, due: z.iso.datetime({ offset: true }), price: text },
      },
      shares: { key: { user: text, doc: int }, removeBy: [['user']] },
      comments: { key: { id: int }, columns: { doc: int, text } },
    },
    scopes: {
      mine: {
        by: ['user'],
        tables: TABLES_BY_VERSION[version - 1] as string[],
        queries: ['all', 'read'],
        allow(_db, key, { user }) {
          onAdmit(key.user);
          return key.user === user || user === 'auditor';
        },
      },
    },
    queries: {
      all: {
        args: z.object({ user: text }),
        run: (db) =>
          [
            ...linesOf(db, "SELECT 'docs', * FROM docs"),
            ...linesOf(db, "SELECT 'shares', * FROM shares"),
            ...linesOf(db, "SELECT 'comments', * FROM comments"),
          ].sort(),
      },
      read: {
        args: z.object({
          user: text,
          sql: text,
          params: z.array(z.union([text, int])).default([]),
        }),
        run: (db, { sql, params }) => db.all(sql, params),
      },
    },
    updates: {
      write: {
        ordering: 'causal',
        args: z.object({ writes: z.array(z.array(z.json())) }),
        apply(db, { writes }) {
          for (const [method, ...given] of writes)
            Reflect.apply(Reflect.get(db, method as string) as () => void, db, given);
        },
      },
    },
  });
