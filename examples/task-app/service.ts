// The page imports this file, so it must contain no secret and no server-only import.

import { type Database, defineService, file, refuse } from 'hearsay';
import { withKysely } from 'hearsay/kysely';
import { z } from 'zod';

const id = z.string().min(1).max(64);
const list = id;
const name = z.string().trim().min(1).max(40);
const title = z.string().min(1).max(200);
const nickname = z.string().trim().toLowerCase().min(1).max(30);
export const PHOTO_LIMITS = { maxBytes: 20e6, types: ['image/jpeg', 'image/png', 'image/webp'] };
const photo = file(PHOTO_LIMITS);
const thumbnail = file({ ...PHOTO_LIMITS, maxBytes: 200e3 })
  .nullable()
  .default(null);

/** All users share this list, and nobody has to create it. */
export const COMMON_LIST = 'everyone';

/** A row with this reference needs its task, and is removed with it. */
const OF_TASK = { columns: ['list', 'task'], table: 'tasks', onRemove: 'cascade' } as const;

const { tables, kysely, all, get } = withKysely({
  tables: {
    lists: { ordering: 'forced', key: { list }, columns: { name } },
    // A scope selects rows by the start of their keys, so each membership has a row for the list and a row for the user.
    members: { ordering: 'forced', key: { list, user: z.string() } },
    memberships: { ordering: 'forced', key: { user: z.string(), list }, columns: { name } },
    tasks: {
      key: { list, id },
      columns: {
        title,
        author: z.string(),
        added: z.string(),
        done: z.boolean().default(false),
        assignee: z.string().nullable().default(null),
      },
    },
    photos: { key: { list, task: id }, columns: { photo, thumbnail }, references: [OF_TASK] },
    stars: {
      key: { list, task: id, user: z.string() },
      columns: { starred: z.boolean() },
      references: [OF_TASK],
    },
    // Only forced updates write this table. They run one after another, so a column can be unique.
    people: {
      ordering: 'forced',
      key: { user: z.string() },
      columns: { nickname },
      unique: [['nickname']],
    },
  },
});

function isMember(db: Database, list: string, user: string) {
  const member = kysely.selectFrom('members').select('user').where('list', '=', list);
  return list === COMMON_LIST || get(db, member.where('user', '=', user)) !== undefined;
}

const nameOf = (db: Database, list: string) =>
  get(db, kysely.selectFrom('lists').select('name').where('list', '=', list))?.name;

function taskOf(db: Database, { list, id }: { list: string; id: string }) {
  const task = kysely.selectFrom('tasks').select(['author', 'assignee']);
  return get(db, task.where('list', '=', list).where('id', '=', id));
}

export const service = defineService({
  name: 'task-app',
  version: 1,
  tables,
  // A device gets all rows and columns of each scope that it may hold. Keep private rows in other tables.
  scopes: {
    ofList: {
      by: ['list'],
      tables: ['lists', 'members', 'tasks', 'photos', 'stars'],
      queries: ['list', 'members'],
      allow: (db, { list }, { user }) => isMember(db, list, user),
    },
    ofUser: {
      by: ['user'],
      tables: ['memberships'],
      queries: [],
      allow: (_db, key, { user }) => key.user === user,
    },
    directory: { by: [], tables: ['people'], queries: ['people', 'me'], allow: () => true },
  },
  queries: {
    myLists: {
      about: "The caller's lists",
      args: z.object({}),
      needs: (_args, { user }) => [{ ofUser: { user } }],
      run: (db, _args, { user }) =>
        all(
          db,
          kysely
            .selectFrom('memberships')
            .select(['list', 'name'])
            .where('user', '=', user)
            .orderBy('name')
            .orderBy('list'),
        ),
    },
    list: {
      about: "The tasks of a list, with the caller's stars",
      args: z.object({ list }),
      run: (db, { list }, { user }) =>
        all(
          db,
          kysely
            .selectFrom('tasks')
            .leftJoin('stars', (join) =>
              join
                .on('stars.list', '=', list)
                .onRef('stars.task', '=', 'tasks.id')
                .on('stars.user', '=', user),
            )
            .leftJoin('photos', (join) =>
              join.on('photos.list', '=', list).onRef('photos.task', '=', 'tasks.id'),
            )
            .select(['id', 'title', 'author', 'done', 'starred', 'assignee', 'photo', 'thumbnail'])
            .where('tasks.list', '=', list)
            .orderBy('added'),
        ),
    },
    members: {
      about: 'The users who share a list',
      args: z.object({ list }),
      run: (db, { list }) =>
        all(
          db,
          kysely.selectFrom('members').select('user').where('list', '=', list).orderBy('user'),
        ),
    },
    people: {
      about: 'All nicknames',
      args: z.object({}),
      run: (db) =>
        all(db, kysely.selectFrom('people').select(['user', 'nickname']).orderBy('user')),
    },
    me: {
      about: "The caller's nickname",
      args: z.object({}),
      run: (db, _args, { user }) =>
        get(db, kysely.selectFrom('people').select('nickname').where('user', '=', user)) ?? null,
    },
  },
  updates: {
    create: {
      about: 'Create a list',
      ordering: 'forced',
      predict: true,
      args: z.object({ list, name }),
      // The device shows the list at once, and sends its tasks after this update has succeeded.
      creates: ({ list }) => [{ ofList: { list } }],
      apply(db, { list, name }, { user }) {
        if (list === COMMON_LIST || nameOf(db, list)) return refuse('This list already exists.');
        db.put('lists', { list, name });
        db.put('members', { list, user });
        return db.put('memberships', { user, list, name });
      },
    },
    invite: {
      about: 'Share a list with another user',
      ordering: 'forced',
      predict: true,
      args: z.object({ list, user: z.string().min(1).max(64) }),
      apply(db, member) {
        const name = nameOf(db, member.list);
        if (!name) return refuse('This list takes no invitations.');
        db.put('members', member);
        return db.put('memberships', { ...member, name });
      },
    },
    add: {
      about: 'Add a task',
      ordering: 'causal',
      args: z.object({ list, id, title }),
      // Stamps are unique, and keep the order of a device's updates. `timeMs` is only the device's clock.
      apply: (db, task, { user, stamp }) =>
        db.put('tasks', { ...task, author: user, added: stamp }),
    },
    mark: {
      about: 'Mark a task as done or open',
      ordering: 'causal',
      args: z.object({ list, id, done: z.boolean() }),
      apply: (db, { done, ...key }) => db.patch('tasks', key, { done }),
    },
    star: {
      about: 'Star a task for yourself',
      ordering: 'causal',
      args: z.object({ list, id, starred: z.boolean() }),
      apply: (db, { id, ...star }, { user }) => db.put('stars', { ...star, task: id, user }),
    },
    attach: {
      about: 'Attach a photo to a task',
      ordering: 'causal',
      args: z.object({ list, id, photo, thumbnail }),
      apply: (db, { id, ...row }) => db.put('photos', { ...row, task: id }),
    },
    detach: {
      about: "Remove a task's photo",
      ordering: 'causal',
      args: z.object({ list, id }),
      apply: (db, { list, id }) => db.remove('photos', { list, task: id }),
    },
    remove: {
      about: 'Remove a task',
      ordering: 'causal',
      args: z.object({ list, id }),
      apply: (db, key) => db.remove('tasks', key),
    },
    take: {
      about: 'Take on a task that nobody else has taken',
      // An update that reads is forced. So if two users take a task at once, one of them is refused.
      ordering: 'forced',
      // The page shows the likely result until the cluster has decided.
      predict: true,
      args: z.object({ list, id }),
      apply(db, key, { user }) {
        const task = taskOf(db, key);
        if (!task) return refuse('This task was removed.');
        if (task.assignee && task.assignee !== user) return refuse('This task is already taken.');
        return db.patch('tasks', key, { assignee: user });
      },
    },
    rename: {
      about: 'Choose a nickname that nobody else has',
      ordering: 'forced',
      predict: true,
      args: z.object({ nickname }),
      apply: (db, { nickname }, { user }) => db.put('people', { user, nickname }),
    },
  },
  authorize(db, { call, user }) {
    if (
      call.operation !== 'create' &&
      'list' in call.args &&
      !isMember(db, String(call.args.list), user)
    )
      return refuse('This list is not shared with you.');
    if (call.operation !== 'add' && call.operation !== 'remove') return undefined;
    const task = taskOf(db, call.args);
    return task && task.author !== user
      ? refuse(`This task belongs to ${task.author}.`)
      : undefined;
  },
});
