/** A release renames an argument, while old pages and old processes still use the former name. */

import { expect } from 'chai';
import { z } from 'zod';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { startWorld, type World } from '../world.js';

function notes(name: 'title' | 'text', words: z.ZodType = z.string().trim()): Service {
  const common = {
    args: z.object({ [name]: words, tag: z.string().default(() => crypto.randomUUID()) }),
    ...(name === 'text' && { renamedArgs: { title: 'text' } }),
  };
  const apply = (db: object, args: Record<string, unknown>, { id }: { id: string }) =>
    (db as { put(table: string, row: object): void }).put('notes', { id, words: args[name] });
  return defineService({
    ...{ name: 'notes' },
    tables: { notes: { key: { id: z.string() }, columns: { words: z.string() } } },
    authorize: (_, { args }) =>
      (args as Record<string, unknown>)[name] === 'spam' ? refuse('no spam') : undefined,
    queries: {
      count: {
        ...common,
        run: (db, args) =>
          db.all('SELECT 1 FROM notes WHERE words = ?', [args[name] as string]).length,
      },
    },
    updates: {
      causal: { ...common, ordering: 'causal', apply },
      call: { ...common, ordering: 'causal', logs: 'call', apply },
      forced: { ...common, ordering: 'forced', apply },
    },
  });
}

describe('a renamed argument', () => {
  let world: World;
  afterEach(() => world.close());

  async function upgrade(replica: ReplicaHost, service: Service): Promise<void> {
    await world.until(replica.shutDown());
    replica.service = service;
    await world.until(replica.start());
    await world.run(5000);
  }

  it('keeps its former name working at each step of a rollout, and the rule sees its value', async () => {
    world = await startWorld({ service: notes('title'), replicas: 3, frontends: 0, serves: true });
    let saved = 0;
    for (const upgraded of world.replicas) {
      await upgrade(upgraded, notes('text'));
      for (const { name } of world.replicas) {
        const client = await world.client([name], { user: 'ann' });
        for (const operation of ['causal', 'call', 'forced']) {
          const outcomeOf = (title: string) =>
            world.until(client.update(operation, { title })).then(
              () => 'done',
              ({ code, message }: Error & { code: string }) =>
                code === 'UNAUTHORIZED' ? code : message,
            );
          const title = `${operation} at ${name} after ${upgraded.name}`;
          expect([await outcomeOf(' tea '), await outcomeOf(' spam ')], title).to.deep.equal([
            'done',
            'UNAUTHORIZED',
          ]);
          saved++;
        }
        expect((await world.until(client.query('count', { title: 'tea' }))).value).to.equal(saved);
      }
    }
    await world.run(3000);
    for (const { database } of world.replicas)
      expect(database?.all('SELECT words, count(*) AS n FROM notes GROUP BY 1')).to.deep.equal([
        { words: 'tea', n: saved },
      ]);
  });

  it('logs no call under a name that a member lacks', async () => {
    const words = z.string().default('tea');
    world = await startWorld({
      service: notes('title', words),
      replicas: 3,
      frontends: 0,
      serves: true,
    });
    await upgrade(world.replicas[0] as ReplicaHost, notes('text', words));
    const client = await world.client(['rm-1'], { user: 'ann' });
    for (const args of [{ text: 'tea' }, {}])
      expect(
        await world.until(client.update('call', args)).catch(({ code }: { code: string }) => code),
      ).to.equal('VERSION');
  });
});
