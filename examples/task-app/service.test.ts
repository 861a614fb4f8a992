import { connect, startCluster } from 'hearsay';
import { checkConvergence, type Workload } from 'hearsay/testing';
import { expect, test } from 'vitest';
import { COMMON_LIST, service } from './service.ts';

/** Random updates on only a few tasks, so that they conflict. */
const workload: Workload<typeof service> = {
  begin: [{ user: 'ann', operation: 'join', args: {} }],
  makeUpdate(random) {
    const list = random.pick([COMMON_LIST, 'home']);
    const id = random.pick(['a', 'b', 'c']);
    const user = random.pick(['ann', 'bob']);
    if (random.chance(1, 10)) return { user, operation: 'join', args: {} };
    return random.pick([
      { user, operation: 'create', args: { list, name: 'Home' } },
      { user, operation: 'invite', args: { list, user: random.pick(['ann', 'bob']) } },
      { user, operation: 'dismiss', args: { list, user: random.pick(['ann', 'bob']) } },
      { user, operation: 'add', args: { list, id, title: random.pick(['Milk', 'Tea']) } },
      { user, operation: 'mark', args: { list, id, done: random.pick([true, false]) } },
      { user, operation: 'star', args: { list, id, starred: random.pick([true, false]) } },
      { user, operation: 'remove', args: { list, id } },
      { user, operation: 'restore', args: { list, id } },
      { user, operation: 'purge', args: { list, id } },
      { user, operation: 'take', args: { list, id } },
      { user, operation: 'release', args: { list, id } },
      { user, operation: 'rename', args: { nickname: random.pick(['ace', 'bee']) } },
    ]);
  },
  // A star can cross the removal of its task. The query `list` shows no such star.
  allowOrphans: true,
};

test('replicas agree, whichever update they hear of first', () =>
  checkConvergence(service, workload));

test('stars are personal, and only the author removes and restores a task', async () => {
  await using cluster = await startCluster({ service, replicas: 1 });
  await using ann = await connect<typeof service>(cluster.frontends, { user: 'ann' });
  await using bob = await connect<typeof service>(cluster.frontends, { user: 'bob' });
  const list = COMMON_LIST;

  await ann.update('add', { list, id: 'a', title: 'Milk' });
  await bob.update('star', { list, id: 'a', starred: true });
  expect((await ann.query('list', { list })).value).toMatchObject([
    { title: 'Milk', starred: null },
  ]);
  expect((await bob.query('list', { list })).value).toMatchObject([
    { title: 'Milk', starred: true },
  ]);

  await expect(bob.update('remove', { list, id: 'a' })).rejects.toThrow('Only its author');
  await ann.update('remove', { list, id: 'a' });
  expect((await bob.query('list', { list })).value).toEqual([]);

  // A purge that crosses an undo deletes nothing.
  await ann.update('restore', { list, id: 'a' });
  await ann.update('purge', { list, id: 'a' });
  expect((await bob.query('list', { list })).value).toMatchObject([{ starred: true }]);
  await ann.update('remove', { list, id: 'a' });
  await ann.update('purge', { list, id: 'a' });
  expect((await ann.query('list', { list })).value).toEqual([]);
});

test('a removed task is purged after 30 days, unless it was restored', async () => {
  await using cluster = await startCluster({ service, replicas: 1 });
  await using ann = await connect<typeof service>(cluster.frontends, { user: 'ann' });
  const list = COMMON_LIST;
  const ids = async () => (await ann.query('list', { list })).value.map(({ id }) => id);

  for (const id of ['a', 'b']) {
    await ann.update('add', { list, id, title: 'Milk' });
    await ann.update('remove', { list, id });
  }
  await cluster.advance(29 * 86_400_000);
  await ann.update('restore', { list, id: 'b' });
  expect(await ids()).toEqual(['a', 'b']);
  await cluster.advance(2 * 86_400_000);
  expect(await ids()).toEqual(['b']);
});

test('one of two users gets a task, and a nickname is unique', async () => {
  await using cluster = await startCluster({ service, replicas: 1 });
  await using ann = await connect<typeof service>(cluster.frontends, { user: 'ann' });
  await using bob = await connect<typeof service>(cluster.frontends, { user: 'bob' });
  const list = COMMON_LIST;

  await ann.update('add', { list, id: 'a', title: 'Milk' });
  const race = await Promise.allSettled(
    [ann, bob].map((each) => each.update('take', { list, id: 'a' })),
  );
  expect(race.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);

  await ann.update('rename', { nickname: 'ace' });
  await expect(bob.update('rename', { nickname: 'Ace' })).rejects.toMatchObject({
    issues: [{ path: ['nickname'], message: 'is already taken' }],
  });
  await ann.update('join', {});
  await bob.query('people');
  await expect(bob.update('rename', { nickname: 'Ann' })).rejects.toThrow('login name');
});

test('only its members read a list, and only a known user becomes a member', async () => {
  await using cluster = await startCluster({ service, replicas: 1 });
  await using ann = await connect<typeof service>(cluster.frontends, { user: 'ann' });
  await using bob = await connect<typeof service>(cluster.frontends, { user: 'bob' });
  const list = 'home';

  await ann.update('create', { list, name: 'Home' });
  await ann.update('add', { list, id: 'a', title: 'Milk' });
  await expect(bob.query('list', { list })).rejects.toThrow('not shared');
  await expect(bob.update('invite', { list, user: 'bob' })).rejects.toThrow('not shared');
  await expect(bob.update('create', { list, name: 'Mine' })).rejects.toThrow('already exists');

  await expect(ann.update('invite', { list, user: 'bob' })).rejects.toThrow('Nobody has logged in');
  await bob.update('join', {});
  await ann.query('people');
  await ann.update('invite', { list, user: 'bob' });
  expect((await bob.query('myLists')).value).toEqual([{ list, name: 'Home' }]);
  expect((await bob.query('list', { list })).value).toMatchObject([{ title: 'Milk' }]);

  // Bob may release and remove Ann's task only once she has left.
  await ann.update('take', { list, id: 'a' });
  await expect(bob.update('release', { list, id: 'a' })).rejects.toThrow('Another member');
  await expect(bob.update('remove', { list, id: 'a' })).rejects.toThrow('Only its author');
  await bob.update('dismiss', { list, user: 'ann' });
  await bob.update('release', { list, id: 'a' });
  await bob.update('remove', { list, id: 'a' });
  expect((await bob.query('list', { list })).value).toMatchObject([
    { assignee: null, removed: true },
  ]);
  expect((await ann.query('myLists')).value).toEqual([]);
  await expect(ann.query('list', { list })).rejects.toThrow('not shared');
  await expect(bob.update('dismiss', { list, user: 'bob' })).rejects.toThrow('last member');
});
