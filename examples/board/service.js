/**
 * A task board. Names must be unique, so accounts, boards and members change in forced (totally ordered) updates.
 * Tasks are causal: they merge by themselves, and stay writable while replicas are down.
 * The page imports this file, so it must contain no secret.
 */

import { defineService, refuse } from 'hearsay';
import { withKysely } from 'hearsay/kysely';
import { z } from 'zod';

const USER = z.string().regex(/^[a-z0-9]{1,20}$/).describe('1 to 20 lower-case letters or digits');
/** The user of server.js. No person can have this name. */
export const LOGIN_SERVER = 'login-server';

const BOARD = z.string().trim().min(1).max(40).describe('1 to 40 characters');
const TITLE = z.string().trim().min(1).max(200).describe('1 to 200 characters');
const NOTE = z.string().max(100_000).describe('at most 100,000 characters');
/** The board is part of the key, so a member of one board cannot reach the tasks of another. */
const TASK = { board: BOARD, id: z.string().max(64) };

const { tables, kysely, all, get } = withKysely({
  tables: {
    tasks: {
      key: TASK,
      columns: { title: TITLE, note: NOTE.default(''), done: z.boolean().default(false), author: z.string(), created: z.string() },
      counters: ['likes'],
      indexes: [['board', 'created', 'id']],
    },
    // No scope lists these tables, so their rows never reach a device.
    accounts: { ordering: 'forced', key: { name: USER }, columns: { salt: z.string(), hash: z.string() } },
    members: { ordering: 'forced', key: { board: BOARD, user: z.string() }, indexes: [['user']] },
  },
});

const PAGE_ROWS = 50;
/** A position in the list: the stamp in `created`. It is unique and never changes, so a task never moves to another page. */
const CURSOR = z.string().max(200).describe('the `next` of a page');

/** Without `through`, a page has a limit, and `next` is its end if more tasks follow. */
function pageOf(db, { board, before, through }) {
  const page = kysely
    .selectFrom('tasks')
    .select(['board', 'id', 'title', 'done', 'author', 'created', 'likes'])
    .where('board', '=', board)
    .where('created', '<', before ?? '~')
    .where('created', '>=', through ?? '')
    .orderBy('created', 'desc')
    .orderBy('id', 'desc');
  const rows = all(db, through ? page : page.limit(PAGE_ROWS + 1));
  if (through || rows.length <= PAGE_ROWS) return { tasks: rows, next: null };
  return { tasks: rows.slice(0, PAGE_ROWS), next: rows[PAGE_ROWS - 1].created };
}

const members = kysely.selectFrom('members');
const membersOf = (db, board) =>
  all(db, members.select('user').where('board', '=', board).orderBy('user')).map(({ user }) => user);

/** Runs before every operation, and before a device gets rows. A new operation is for a board's members, unless you list it here. */
function authorize(db, { operation, args: { board = '' }, user }) {
  if (['boards', 'createBoard'].includes(operation)) return undefined;
  if (['account', 'register'].includes(operation))
    return user === LOGIN_SERVER ? undefined : refuse('only the login server may use accounts');
  return membersOf(db, board).includes(user) ? undefined : refuse(`you are not a member of ${board}`);
}

const accountOf = (db, name) =>
  get(db, kysely.selectFrom('accounts').select(['salt', 'hash']).where('name', '=', name)) ?? null;

export const service = defineService({
  name: 'board',
  version: 1,
  tables,
  // A member's device holds all tasks of a board, and runs these queries and the causal updates itself.
  scopes: {
    boardTasks: {
      by: ['board'],
      tables: ['tasks'],
      queries: ['tasks', 'note'],
      allow: (db, { board }, { user }) => membersOf(db, board).includes(user),
    },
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
        all(db, members.select('board').where('user', '=', user).orderBy('board')).map(({ board }) => board),
    },
    members: {
      about: 'The members of a board',
      args: z.object({ board: BOARD }),
      sameForAllUsers: true,
      run: (db, { board }) => membersOf(db, board),
    },
    tasks: {
      about: 'A page of the tasks of a board, newest first',
      args: z.object({ board: BOARD, before: CURSOR.optional(), through: CURSOR.optional() }),
      sameForAllUsers: true,
      run: pageOf,
    },
    note: {
      about: 'The note of a task, which is too long for the list',
      args: z.object(TASK),
      sameForAllUsers: true,
      run: (db, { board, id }) =>
        get(db, kysely.selectFrom('tasks').select('note').where('board', '=', board).where('id', '=', id))?.note ?? '',
    },
  },
  updates: {
    register: {
      about: 'Create an account',
      ordering: 'forced',
      args: z.object({ name: USER, salt: z.string(), hash: z.string() }),
      apply(db, { name, salt, hash }) {
        if (accountOf(db, name)) return refuse(`the name ${name} is taken`);
        return db.put('accounts', { name, salt, hash });
      },
    },
    createBoard: {
      about: 'Create a private board',
      ordering: 'forced',
      args: z.object({ board: BOARD }),
      apply(db, { board }, { user }) {
        if (membersOf(db, board).length > 0) return refuse(`the name ${board} is taken`);
        return db.put('members', { board, user });
      },
    },
    invite: {
      about: 'Add a member to a board',
      ordering: 'forced',
      args: z.object({ board: BOARD, name: USER }),
      apply(db, { board, name }) {
        if (!accountOf(db, name)) return refuse(`${name} has no account`);
        return db.put('members', { board, user: name });
      },
    },
    addTask: {
      about: 'Add a task',
      ordering: 'causal',
      args: z.object({ board: BOARD, title: TITLE }),
      // Stamps keep the order of a device's updates. `timeMs` is only the device's clock.
      apply: (db, task, { id, user, stamp }) => db.put('tasks', { ...task, id, author: user, created: stamp }),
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
      // Nobody needs to hear that a removed task has missed a like.
      apply: (db, task) => db.add('tasks', task, { likes: 1 }, { ifMissing: 'skip' }),
    },
    removeTask: {
      about: 'Remove a task',
      ordering: 'causal',
      args: z.object(TASK),
      apply: (db, task) => db.remove('tasks', task),
    },
  },
});
