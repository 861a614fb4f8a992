// The page imports this file, so it must contain no secret and no server-only import.

import { defineService, file, refuse } from 'hearsay';
import { withKysely } from 'hearsay/kysely';
import { z } from 'zod';

const id = z.string().min(1).max(64);
const title = z.string().min(1).max(200);
const nickname = z.string().trim().toLowerCase().min(1).max(30);
export const PHOTO_LIMITS = { maxBytes: 20e6, types: ['image/jpeg', 'image/png', 'image/webp'] };
const photo = file(PHOTO_LIMITS);
const thumbnail = file({ ...PHOTO_LIMITS, maxBytes: 200e3 })
  .nullable()
  .default(null);

const { tables, kysely, all, get } = withKysely({
  tables: {
    tasks: {
      key: { id },
      columns: {
        title,
        author: z.string(),
        added: z.string(),
        done: z.boolean().default(false),
        assignee: z.string().nullable().default(null),
      },
    },
    photos: { key: { task: id }, columns: { photo, thumbnail } },
    stars: {
      key: { task: id, user: z.string() },
      columns: { starred: z.boolean() },
      removeBy: [['task']],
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

export const service = defineService({
  name: 'task-app',
  version: 1,
  edition: 3,
  tables,
  // Each user's device gets all rows of these tables. Keep private rows in other tables.
  scopes: {
    everything: {
      by: [],
      tables: ['tasks', 'photos', 'stars', 'people'],
      queries: ['list', 'me'],
      allow: () => true,
    },
  },
  queries: {
    list: {
      about: "All tasks, with the caller's stars",
      args: z.object({}),
      run: (db, _args, { user }) =>
        all(
          db,
          kysely
            .selectFrom('tasks')
            .leftJoin('stars', (join) =>
              join.onRef('stars.task', '=', 'tasks.id').on('stars.user', '=', user),
            )
            .leftJoin('photos', 'photos.task', 'tasks.id')
            .leftJoin('people', 'people.user', 'tasks.assignee')
            .select(['id', 'title', 'author', 'done', 'starred', 'assignee', 'nickname'])
            .select(['photo', 'thumbnail'])
            .orderBy('added'),
        ),
    },
    me: {
      about: "The caller's nickname",
      args: z.object({}),
      run: (db, _args, { user }) =>
        get(db, kysely.selectFrom('people').select('nickname').where('user', '=', user)) ?? null,
    },
  },
  updates: {
    add: {
      about: 'Add a task',
      ordering: 'causal',
      args: z.object({ id, title }),
      // Stamps are unique, and keep the order of a device's updates. `timeMs` is only the device's clock.
      apply: (db, task, { user, stamp }) =>
        db.put('tasks', { ...task, author: user, added: stamp }),
    },
    mark: {
      about: 'Mark a task as done or open',
      ordering: 'causal',
      args: z.object({ id, done: z.boolean() }),
      apply: (db, { id, done }) => db.patch('tasks', { id }, { done }),
    },
    star: {
      about: 'Star a task for yourself',
      ordering: 'causal',
      args: z.object({ id, starred: z.boolean() }),
      apply: (db, { id, starred }, { user }) => db.put('stars', { task: id, user, starred }),
    },
    attach: {
      about: 'Attach a photo to a task',
      ordering: 'causal',
      args: z.object({ id, photo, thumbnail }),
      apply: (db, { id, ...files }) => db.put('photos', { task: id, ...files }),
    },
    detach: {
      about: "Remove a task's photo",
      ordering: 'causal',
      args: z.object({ id }),
      apply: (db, { id }) => db.remove('photos', { task: id }),
    },
    remove: {
      about: 'Remove a task',
      ordering: 'causal',
      args: z.object({ id }),
      apply(db, { id }) {
        db.remove('tasks', { id });
        db.remove('photos', { task: id });
        db.removeAll('stars', { task: id });
      },
    },
    take: {
      about: 'Take on a task that nobody else has taken',
      // An update that reads is forced. So if two users take a task at once, one of them is refused.
      ordering: 'forced',
      // The page shows the likely result until the cluster has decided.
      predict: true,
      args: z.object({ id }),
      apply(db, { id }, { user }) {
        const task = get(db, kysely.selectFrom('tasks').select('assignee').where('id', '=', id));
        if (!task) return refuse('This task was removed.');
        if (task.assignee && task.assignee !== user) return refuse('This task is already taken.');
        return db.patch('tasks', { id }, { assignee: user });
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
    if (call.operation !== 'add' && call.operation !== 'remove') return undefined;
    const task = get(
      db,
      kysely.selectFrom('tasks').select('author').where('id', '=', call.args.id),
    );
    return task && task.author !== user
      ? refuse(`This task belongs to ${task.author}.`)
      : undefined;
  },
});
