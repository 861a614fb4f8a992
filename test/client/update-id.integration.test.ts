import { deepStrictEqual } from 'node:assert';
import { expect } from 'chai';
import { z } from 'zod';
import { connect, defineService, startCluster } from '../../src/index.js';
import { runCommand } from '../tools/cli/run-command.js';

const args = z.object({ n: z.int() });
const service = defineService({
  name: 'books',
  tables: { books: { key: { id: z.string() }, columns: args.shape } },
  queries: {
    ids: {
      args: z.object({}),
      run: (db) => db.all<{ id: string }>('SELECT id FROM books ORDER BY n').map(({ id }) => id),
    },
  },
  updates: {
    add: { ordering: 'causal', args, apply: (db, { n }, { id }) => db.put('books', { id, n }) },
    order: {
      ordering: 'forced',
      args,
      apply(db, { n }, { id }) {
        db.put('books', { id, n });
        return null;
      },
    },
  },
});

describe("an update's id", () => {
  it('reaches the caller of the library, of HTTP and of the command', async () => {
    await using cluster = await startCluster({ service, replicas: 1 });
    await using ann = await connect(cluster.frontends, { user: 'ann' });
    await using other = await connect(cluster.frontends, { user: 'ann' });
    const [address = ''] = cluster.frontends;
    const post = async (n: number, option: string): Promise<{ id?: string }> => {
      const url = `${address.replace('ws:', 'http:')}/v1/update/add?user=ann${option}`;
      return (await fetch(url, { method: 'POST', body: JSON.stringify({ n }) })).json() as never;
    };
    const print = async (...words: string[]): Promise<string> =>
      (
        await runCommand(
          'update',
          'add',
          ...words,
          '--print-id',
          '--user',
          'ann',
          '--frontend',
          address,
        )
      ).stdout;

    const prepared = await ann.prepare('add', { n: 0 });
    const first = await other.send(prepared);
    const answers = [
      first,
      ...(await Promise.all([1, 2].map((n) => ann.update('add', { n })))),
      await ann.update('order', { n: 3 }),
      await post(4, '&withId=true'),
      { id: (await print('n=5')).trim() },
      JSON.parse(await print('n=6', '--json')) as { id: string },
    ];
    expect(answers.map(({ id }) => id)).to.deep.equal((await ann.query('ids')).value);
    expect((await ann.send(prepared)).id).to.equal(first.id);

    expect(Object.keys(first)).to.include('id');
    deepStrictEqual(await post(7, ''), { result: null, copies: 1 });
  });
});
