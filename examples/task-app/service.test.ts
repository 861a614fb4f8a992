import { connect, startCluster } from 'hearsay';
import { checkConvergence, type Workload } from 'hearsay/testing';
import { expect, test } from 'vitest';
import { service } from './service.ts';

/** Random updates on only a few tasks, so that they conflict. */
const workload: Workload<typeof service> = {
  makeUpdate(random) {
    const id = random.pick(['a', 'b', 'c']);
    const user = random.pick(['ann', 'bob']);
    return random.pick([
      { user, operation: 'add', args: { id, title: random.pick(['Milk', 'Tea']) } },
      { user, operation: 'mark', args: { id, done: random.pick([true, false]) } },
      { user, operation: 'star', args: { id, starred: random.pick([true, false]) } },
      { user, operation: 'remove', args: { id } },
      { user, operation: 'take', args: { id } },
      { user, operation: 'rename', args: { nickname: random.pick(['ace', 'bee']) } },
    ]);
  },
};

test('replicas agree, whichever update they hear of first', () =>
  checkConvergence(service, workload));

test('stars are personal, and only the author removes a task', async () => {
  await using cluster = await startCluster({ service, replicas: 1 });
  await using ann = await connect<typeof service>(cluster.frontends, { user: 'ann' });
  await using bob = await connect<typeof service>(cluster.frontends, { user: 'bob' });

  await ann.update('add', { id: 'a', title: 'Milk' });
  await bob.update('star', { id: 'a', starred: true });
  expect((await ann.query('list')).value).toMatchObject([{ title: 'Milk', starred: null }]);
  expect((await bob.query('list')).value).toMatchObject([{ title: 'Milk', starred: true }]);

  await expect(bob.update('remove', { id: 'a' })).rejects.toThrow('belongs to ann');
  await ann.update('remove', { id: 'a' });
  expect((await bob.query('list')).value).toEqual([]);
});

test('one of two users gets a task, and a nickname is unique', async () => {
  await using cluster = await startCluster({ service, replicas: 1 });
  await using ann = await connect<typeof service>(cluster.frontends, { user: 'ann' });
  await using bob = await connect<typeof service>(cluster.frontends, { user: 'bob' });

  await ann.update('add', { id: 'a', title: 'Milk' });
  const race = await Promise.allSettled([ann, bob].map((each) => each.update('take', { id: 'a' })));
  expect(race.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);

  await ann.update('rename', { nickname: 'ace' });
  await expect(bob.update('rename', { nickname: 'Ace' })).rejects.toMatchObject({
    issues: [{ path: ['nickname'], message: 'is already taken' }],
  });
});
