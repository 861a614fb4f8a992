/** A service in two versions: guests and what they said, and tables that are kept for them. */

import { z } from 'zod';
import { refuse } from '../../src/base/refusal.js';
import { defineQuery } from '../../src/engine/contract/contract.js';
import { defineService } from '../../src/engine/service/define.js';

const TABLES = 3;
const GUEST = z.string();

const COUNT = 'SELECT count(*) AS count FROM kept';

const WRITE = `
  INSERT INTO notes (guest, text, stamp) VALUES (?, ?, ?)
  ON CONFLICT DO UPDATE SET text = excluded.text, stamp = excluded.stamp WHERE excluded.stamp > stamp`;

const taken = defineQuery({
  about: 'How many tables are kept',
  anonymous: true,
  args: z.object({}),
  run: (db) => db.get<{ count: number }>(COUNT)?.count ?? 0,
});

export const guestsOne = defineService({
  name: 'guests',
  version: 1,
  schema: {
    causal:
      'CREATE TABLE notes (guest TEXT PRIMARY KEY, text TEXT NOT NULL, stamp TEXT NOT NULL) WITHOUT ROWID',
    forced: 'CREATE TABLE kept (number INTEGER PRIMARY KEY, guest TEXT NOT NULL) WITHOUT ROWID',
  },
  visibleState: [
    'SELECT guest, text FROM notes ORDER BY guest',
    'SELECT number, guest FROM kept ORDER BY number',
  ],
  queries: { taken },
  updates: {
    note: {
      about: 'Note what a guest said',
      anonymous: true,
      ordering: 'causal',
      logs: 'call',
      args: z.object({ guest: GUEST, text: z.string() }),
      apply: (db, { guest, text }, { stamp }) => void db.run(WRITE, [guest, text, stamp]),
    },
    keep: {
      about: 'Keep a table',
      anonymous: true,
      ordering: 'forced',
      args: z.object({ guest: GUEST }),
      apply(db, { guest }) {
        const count = db.get<{ count: number }>(COUNT)?.count ?? 0;
        if (count === TABLES) return refuse('there is no table left');
        db.run('INSERT INTO kept (number, guest) VALUES (?, ?)', [count + 1, guest]);
        return count + 1;
      },
    },
  },
});

const MIGRATION = `
  ALTER TABLE notes ADD COLUMN length INTEGER NOT NULL DEFAULT 0;
  UPDATE notes SET length = length(text);
  ALTER TABLE kept ADD COLUMN seats INTEGER NOT NULL DEFAULT 2;`;

/** Notes have their length beside them, and tables a number of seats. */
export const versionTwo = (migration: string, seats: z.ZodType<number | undefined>, ofNote = {}) =>
  defineService({
    name: 'guests',
    version: 2,
    migrations: { 2: migration },
    schema: {
      causal: `
      CREATE TABLE notes (
        guest TEXT PRIMARY KEY,
        text TEXT NOT NULL,
        stamp TEXT NOT NULL,
        length INTEGER NOT NULL DEFAULT 0
      ) WITHOUT ROWID;
      CREATE INDEX notes_by_length ON notes (length);`,
      forced: `
      CREATE TABLE kept (
        number INTEGER PRIMARY KEY,
        guest TEXT NOT NULL,
        seats INTEGER NOT NULL DEFAULT 2
      ) WITHOUT ROWID;`,
    },
    visibleState: [
      'SELECT guest, text, length FROM notes ORDER BY guest',
      'SELECT number, guest, seats FROM kept ORDER BY number',
    ],
    queries: { taken },
    updates: {
      note: {
        about: 'Note what a guest said',
        anonymous: true,
        ordering: 'causal',
        logs: 'call',
        args: z.object({ guest: GUEST, text: z.string(), ...ofNote }),
        apply(db, { guest, text }, { stamp }) {
          db.run(WRITE, [guest, text, stamp]);
          db.run('UPDATE notes SET length = length(text) WHERE guest = ?', [guest]);
        },
      },
      keep: {
        about: 'Keep a table',
        anonymous: true,
        ordering: 'forced',
        args: z.object({ guest: GUEST, seats }),
        apply(db, { guest, seats: wanted = 2 }) {
          const count = db.get<{ count: number }>(COUNT)?.count ?? 0;
          if (count === TABLES) return refuse('there is no table left');
          db.run('INSERT INTO kept (number, guest, seats) VALUES (?, ?, ?)', [
            count + 1,
            guest,
            wanted,
          ]);
          return count + 1;
        },
      },
    },
  });

export const guestsTwo = versionTwo(MIGRATION, z.number().optional());
