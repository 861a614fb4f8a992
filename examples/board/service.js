/**
 * A task board. Names must be unique, so accounts, boards and members change in forced (totally ordered) updates.
 * Tasks are causal: they merge by themselves, and stay writable while replicas are down.
 */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const USER = z.string().regex(/^[a-z0-9]{1,20}$/).describe('1 to 20 lower-case letters or digits');
/** The user of server.js. No person can have this name. */
export const LOGIN_SERVER = 'login-server';

const BOARD = z.string().trim().min(1).max(40).describe('1 to 40 characters');
const TITLE = z.string().trim().min(1).max(200).describe('1 to 200 characters');
const NOTE = z.string().max(100_000).describe('at most 100,000 characters');
/** The board is part of the key, so a member of one board cannot reach the tasks of another. */
const TASK = { board: BOARD, id: z.string().max(64) };

const PAGE_ROWS = 50;
/** A place in the list. It consists of columns that never change, so a task never moves to another page. */
const CURSOR = z.string().regex(/^\d{1,15}:.{0,64}$/).describe('the `next` of a page');
const columnsOf = (cursor) => [parseInt(cursor), cursor.slice(cursor.indexOf(':') + 1)];

/** Without `through`, a page has a limit, and `next` is its end if more tasks follow. */
function pageOf(db, { board, before, through }) {
  const rows = db.all(
    `SELECT board, id, title, done, author, created, likes FROM tasks
     WHERE board = ? AND (created, id) < (?, ?) AND (created, id) >= (?, ?)
     ORDER BY created DESC, id DESC LIMIT ?`,
    [board, ...columnsOf(before ?? '999999999999999:'), ...columnsOf(through ?? '0:'), through ? -1 : PAGE_ROWS + 1],
  );
  if (through || rows.length <= PAGE_ROWS) return { tasks: rows, next: null };
  const { created, id } = rows[PAGE_ROWS - 1];
  return { tasks: rows.slice(0, PAGE_ROWS), next: `${created}:${id}` };
}

const membersOf = (db, board) =>
  db.all('SELECT user FROM members WHERE board = ? ORDER BY user', [board]).map(({ user }) => user);

/** Runs before every operation. A new operation is for a board's members, unless you list it here. */
function authorize(db, { operation, args: { board = '' }, user }) {
  if (['boards', 'createBoard'].includes(operation)) return undefined;
  if (['account', 'register'].includes(operation))
    return user === LOGIN_SERVER ? undefined : refuse('only the login server may use accounts');
  return membersOf(db, board).includes(user) ? undefined : refuse(`you are not a member of ${board}`);
}

const accountOf = (db, name) => db.get('SELECT salt, hash FROM accounts WHERE name = ?', [name]) ?? null;

export const service = defineService({
  name: 'board',
  version: 2,
  migrations: { 2: '' },
  edition: 2,
  tables: {
    tasks: {
      key: TASK,
      columns: { title: TITLE, note: NOTE.default(''), done: z.boolean().default(false), author: z.string(), created: z.int() },
      counters: ['likes'],
      indexes: [['board', 'created', 'id']],
    },
  },
  schema: {
    forced: `
      CREATE TABLE accounts (name TEXT PRIMARY KEY, salt TEXT NOT NULL, hash TEXT NOT NULL) WITHOUT ROWID;
      CREATE TABLE members (board TEXT, user TEXT, PRIMARY KEY (board, user)) WITHOUT ROWID;
      CREATE INDEX members_by_user ON members (user)`,
  },
  authorize,
  queries: {
    account: {
      about: 'The password hash of a user',
      args: z.object({ name: USER }),
      run: (db, { name }) => accountOf(db, name),
    },
    boards: {
      about: 'The names of your boards',
      args: z.object({}),
      run: (db, _, { user }) =>
        db.all('SELECT board FROM members WHERE user = ? ORDER BY board', [user]).map(({ board }) => board),
    },
    members: {
      about: 'The members of a board',
      args: z.object({ board: BOARD }),
      run: (db, { board }) => membersOf(db, board),
    },
    tasks: {
      about: 'A page of the tasks of a board, newest first',
      args: z.object({ board: BOARD, before: CURSOR.optional(), through: CURSOR.optional() }),
      run: pageOf,
    },
    note: {
      about: 'The note of a task, which is too long for the list',
      args: z.object(TASK),
      run: (db, { board, id }) => db.get('SELECT note FROM tasks WHERE board = ? AND id = ?', [board, id])?.note ?? '',
    },
  },
  updates: {
    register: {
      about: 'Create an account',
      ordering: 'forced',
      args: z.object({ name: USER, salt: z.string(), hash: z.string() }),
      apply(db, { name, salt, hash }) {
        if (accountOf(db, name)) return refuse(`the name ${name} is taken`);
        db.run('INSERT INTO accounts (name, salt, hash) VALUES (?, ?, ?)', [name, salt, hash]);
        return null;
      },
    },
    createBoard: {
      about: 'Create a private board',
      ordering: 'forced',
      args: z.object({ board: BOARD }),
      apply(db, { board }, { user }) {
        if (membersOf(db, board).length > 0) return refuse(`the name ${board} is taken`);
        db.run('INSERT INTO members (board, user) VALUES (?, ?)', [board, user]);
        return null;
      },
    },
    invite: {
      about: 'Add a member to a board',
      ordering: 'forced',
      args: z.object({ board: BOARD, name: USER }),
      apply(db, { board, name }) {
        if (!accountOf(db, name)) return refuse(`${name} has no account`);
        db.run('INSERT OR IGNORE INTO members (board, user) VALUES (?, ?)', [board, name]);
        return null;
      },
    },
    addTask: {
      about: 'Add a task',
      ordering: 'causal',
      args: z.object({ board: BOARD, title: TITLE }),
      apply: (db, task, { id, user, timeMs }) => db.put('tasks', { ...task, id, author: user, created: timeMs }),
    },
    editTask: {
      about: 'Rename a task, or mark it as done',
      ordering: 'causal',
      args: z.object({ ...TASK, title: TITLE.optional(), done: z.boolean().optional() }),
      apply: (db, { board, id, ...changes }) => db.patch('tasks', { board, id }, changes),
    },
    writeNote: {
      about: 'Replace the note of a task',
      ordering: 'causal',
      args: z.object({ ...TASK, note: NOTE }),
      apply: (db, { board, id, note }) => db.patch('tasks', { board, id }, { note }),
    },
    likeTask: {
      about: 'Like a task',
      ordering: 'causal',
      args: z.object(TASK),
      apply: (db, task) => db.add('tasks', task, { likes: 1 }),
    },
    removeTask: {
      about: 'Remove a task',
      ordering: 'causal',
      args: z.object(TASK),
      apply: (db, task) => db.remove('tasks', task),
    },
  },
});
