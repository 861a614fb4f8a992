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

/** The refusals of this service, which the page shows as they are. */
export const REASONS = {
  listExists: 'This list already exists.',
  notShared: 'This list is not shared with you.',
  noMembers: 'This list is open to everyone.',
  lastMember: 'The last member of a list cannot leave.',
  unknownUser: 'Nobody has logged in with this name yet.',
  notAuthor: 'Only its author can remove a task.',
  removed: 'This task was removed.',
  taken: 'This task is already taken.',
  notAssignee: 'Another member has taken this task.',
  loginName: "This nickname is another user's login name.",
};

/** `title` only lets the page name the task if the update is refused, perhaps because the task is gone. */
const ofTask = z.object({ list, id, title: title.optional() });
const member = z.object({ list, user: z.string().min(1).max(64) });

/** A row with this reference needs its task, and is removed with it. */
const OF_TASK = { columns: ['list', 'task'], table: 'tasks', onRemove: 'cascade' } as const;

const { tables, kysely, all, get } = withKysely({
  tables: {
    lists: { ordering: 'forced', key: { list }, columns: { name } },
    members: { ordering: 'forced', key: { list, user: z.string() } },
    tasks: {
      key: { list, id },
      columns: {
        title,
        author: z.string(),
        added: z.string(),
        done: z.boolean().default(false),
        assignee: z.string().nullable().default(null),
        // A removed task stays until it is purged, so that an undo also brings back its photo and stars.
        removed: z.boolean().default(false),
      },
      search: ['title'],
    },
    photos: { key: { list, task: id }, columns: { photo, thumbnail }, references: [OF_TASK] },
    stars: {
      key: { list, task: id, user: z.string() },
      columns: { starred: z.boolean() },
      references: [OF_TASK],
    },
    // Everybody who has logged in, and so can be invited.
    users: { key: { user: z.string() } },
    // Only forced updates write this table. They run one after another, so a column can be unique.
    people: {
      ordering: 'forced',
      key: { user: z.string() },
      columns: { nickname, chosenAtMs: z.int() },
      unique: [['nickname']],
    },
  },
});

function isMember(db: Database, list: string, user: string) {
  const members = kysely.selectFrom('members').select('user').where('list', '=', list);
  return list === COMMON_LIST || get(db, members.where('user', '=', user)) !== undefined;
}

const membersOf = (db: Database, list: string) =>
  all(db, kysely.selectFrom('members').select('user').where('list', '=', list).orderBy('user'));

/** Returns whether `user` may act for a task's author or assignee. Any member stands in for a user who has left. */
function rightsOf(db: Database, list: string, user: string) {
  const members = new Set(membersOf(db, list).map((each) => each.user));
  return (owner: string) => owner === user || (list !== COMMON_LIST && !members.has(owner));
}

const usersWithNicknames = kysely
  .selectFrom('users')
  .leftJoin('people', 'people.user', 'users.user')
  .select(['users.user', 'nickname', 'chosenAtMs']);

const personOf = (db: Database, user: string) =>
  get(db, usersWithNicknames.where('users.user', '=', user));

const nameOf = (db: Database, list: string) =>
  get(db, kysely.selectFrom('lists').select('name').where('list', '=', list))?.name;

function taskOf(db: Database, { list, id }: { list: string; id: string }) {
  const task = kysely.selectFrom('tasks').select(['author', 'assignee', 'removed']);
  return get(db, task.where('list', '=', list).where('id', '=', id));
}

const KEPT_MS = 30 * 86_400_000;

/** A later job with this key replaces the earlier job. */
const expiryOf = (list: string, id: string) => JSON.stringify(['expiry', list, id]);

export const service = defineService({
  name: 'task-app',
  version: 1,
  tables,
  // A device gets all that its scopes select. A table's name selects the rows whose columns equal `by`.
  scopes: {
    ofList: {
      by: ['list'],
      tables: ['lists', 'members', 'tasks', 'photos', 'stars'],
      queries: ['list', 'search', 'members'],
      allow: (db, { list }, { user }) => isMember(db, list, user),
    },
    ofUser: {
      by: ['user'],
      tables: ['members', 'SELECT * FROM lists WHERE list IN (SELECT list FROM members)'],
      queries: [],
      allow: (_db, key, { user }) => key.user === user,
    },
    directory: {
      by: [],
      tables: ['users', 'people'],
      queries: ['people', 'me'],
      allow: () => true,
    },
  },
  queries: {
    myLists: {
      about: "The caller's lists",
      args: z.object({}),
      needs: (_args, { user }) => [{ ofUser: { user } }],
      run: (db) => all(db, kysely.selectFrom('lists').selectAll().orderBy('name').orderBy('list')),
    },
    list: {
      about: "The tasks of a list, with the caller's stars and rights",
      args: z.object({ list }),
      run(db, { list }, { user }) {
        const actsFor = rightsOf(db, list, user);
        const tasks = all(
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
            .select('removed')
            .where('tasks.list', '=', list)
            .orderBy('added'),
        );
        return tasks
          .map((task) => ({
            ...task,
            mayRemove: actsFor(task.author),
            mayRelease: task.assignee !== null && actsFor(task.assignee),
          }))
          .filter(({ removed, mayRemove }) => !removed || mayRemove);
      },
    },
    search: {
      about: 'The ids of the tasks that have all words, best first',
      args: z.object({ list, words: z.string().max(200) }),
      run: (db, { list, words }) =>
        db
          .search<{ id: string }>('tasks', words, { where: { list, removed: false } })
          .map((task) => task.id),
    },
    members: {
      about: 'The users who share a list',
      args: z.object({ list }),
      run: (db, { list }) => membersOf(db, list),
    },
    people: {
      about: 'All users, with their nicknames',
      args: z.object({}),
      run: (db) => all(db, usersWithNicknames.orderBy('users.user')),
    },
    me: {
      about: "The caller's nickname, or null before `join`",
      args: z.object({}),
      run: (db, _args, { user }) => personOf(db, user) ?? null,
    },
  },
  updates: {
    join: {
      about: 'Make yourself known, so that others can invite you',
      ordering: 'causal',
      args: z.object({}),
      apply: (db, _args, { user }) => db.ensure('users', { user }),
    },
    create: {
      about: 'Create a list',
      ordering: 'forced',
      predict: true,
      args: z.object({ list, name }),
      // The device shows the list at once, and sends its tasks after this update has succeeded.
      creates: ({ list }) => [{ ofList: { list } }],
      apply(db, { list, name }, { user }) {
        if (list === COMMON_LIST || nameOf(db, list)) return refuse(REASONS.listExists);
        db.put('lists', { list, name });
        return db.put('members', { list, user });
      },
    },
    invite: {
      about: 'Share a list with another user',
      ordering: 'forced',
      predict: true,
      args: member,
      // Otherwise whoever later takes that name could read the list.
      check: (db, guest) => (personOf(db, guest.user) ? undefined : refuse(REASONS.unknownUser)),
      apply(db, guest) {
        if (!nameOf(db, guest.list)) return refuse(REASONS.noMembers);
        return db.put('members', guest);
      },
    },
    dismiss: {
      about: 'Remove a member from a list, or leave it yourself',
      ordering: 'forced',
      predict: true,
      args: member,
      apply(db, leaver) {
        if (leaver.list === COMMON_LIST) return refuse(REASONS.noMembers);
        if (membersOf(db, leaver.list).every((each) => each.user === leaver.user))
          return refuse(REASONS.lastMember);
        return db.remove('members', leaver);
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
      args: ofTask.extend({ done: z.boolean() }),
      apply: (db, { list, id, done }) => db.patch('tasks', { list, id }, { done }),
    },
    star: {
      about: 'Star a task for yourself',
      ordering: 'causal',
      args: ofTask.extend({ starred: z.boolean() }),
      apply: (db, { list, id, starred }, { user }) =>
        db.put('stars', { list, task: id, user, starred }),
    },
    attach: {
      about: 'Attach a photo to a task',
      ordering: 'causal',
      args: ofTask.extend({ photo, thumbnail }),
      apply: (db, { list, id, photo, thumbnail }) =>
        db.put('photos', { list, task: id, photo, thumbnail }),
    },
    detach: {
      about: "Remove a task's photo",
      ordering: 'causal',
      args: ofTask,
      apply: (db, { list, id }) => db.remove('photos', { list, task: id }),
    },
    remove: {
      about: 'Hide a task until it is restored or purged',
      ordering: 'causal',
      args: ofTask,
      apply(db, { list, id }) {
        db.patch('tasks', { list, id }, { removed: true });
        db.schedule('expire', { list, id }, { key: expiryOf(list, id), afterMs: KEPT_MS });
      },
    },
    restore: {
      about: 'Undo the removal of a task',
      ordering: 'causal',
      args: ofTask,
      apply(db, { list, id }) {
        db.patch('tasks', { list, id }, { removed: false });
        db.unschedule(expiryOf(list, id));
      },
    },
    purge: {
      about: 'Delete a removed task for good, unless it was restored',
      ordering: 'forced',
      predict: true,
      args: ofTask,
      apply(db, { list, id }) {
        if (taskOf(db, { list, id })?.removed) db.remove('tasks', { list, id });
      },
    },
    expire: {
      about: 'Purge a task that was removed 30 days ago',
      // No client can call this update. The cluster runs it once, at the time that `remove` has chosen.
      internal: true,
      ordering: 'forced',
      args: z.object({ list, id }),
      apply(db, task) {
        if (taskOf(db, task)?.removed) db.remove('tasks', task);
      },
    },
    take: {
      about: 'Take on a task that nobody else has taken',
      // An update that reads is forced. So if two users take a task at once, one of them is refused.
      ordering: 'forced',
      // The page shows the likely result until the cluster has decided.
      predict: true,
      args: ofTask,
      apply(db, { list, id }, { user }) {
        const task = taskOf(db, { list, id });
        if (!task || task.removed) return refuse(REASONS.removed);
        if (task.assignee && task.assignee !== user) return refuse(REASONS.taken);
        return db.patch('tasks', { list, id }, { assignee: user });
      },
    },
    release: {
      about: 'Give up a task that you, or a former member, have taken',
      ordering: 'forced',
      predict: true,
      args: ofTask,
      apply(db, { list, id }, { user }) {
        const task = taskOf(db, { list, id });
        if (!task) return refuse(REASONS.removed);
        const actsFor = rightsOf(db, list, user);
        if (task.assignee && !actsFor(task.assignee)) return refuse(REASONS.notAssignee);
        return db.patch('tasks', { list, id }, { assignee: null });
      },
    },
    rename: {
      about: 'Choose a nickname that nobody else has',
      ordering: 'forced',
      predict: true,
      args: z.object({ nickname }),
      apply(db, { nickname }, { user, timeMs }) {
        const others = all(db, kysely.selectFrom('users').select('user').where('user', '!=', user));
        if (others.some((other) => other.user.toLowerCase() === nickname))
          return refuse(REASONS.loginName);
        return db.put('people', { user, nickname, chosenAtMs: timeMs });
      },
    },
  },
  authorize(db, { call, user }) {
    if (
      call.operation !== 'create' &&
      'list' in call.args &&
      !isMember(db, String(call.args.list), user)
    )
      return refuse(REASONS.notShared);
    if (
      call.operation !== 'add' &&
      call.operation !== 'remove' &&
      call.operation !== 'restore' &&
      call.operation !== 'purge'
    )
      return undefined;
    const task = taskOf(db, call.args);
    if (task === undefined || task.author === user) return undefined;
    const actsFor = rightsOf(db, call.args.list, user);
    return call.operation !== 'add' && actsFor(task.author) ? undefined : refuse(REASONS.notAuthor);
  },
});
