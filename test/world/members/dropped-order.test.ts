/** A record omits the dropped origins of its dependencies, so only the order of the log puts it after them (rule D9). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../../src/index.js';
import { between, cut, mend } from '../crowd.js';
import { startWorld, type World } from '../world.js';

/** Hand-written SQL without write times, so the last execution wins. */
const service = defineService({
  name: 'notes',
  schema: { causal: 'CREATE TABLE notes (id TEXT PRIMARY KEY, text TEXT) WITHOUT ROWID' },
  queries: {
    text: {
      args: z.object({}),
      run: (db) => db.get<{ text: string }>('SELECT text FROM notes')?.text ?? null,
    },
  },
  updates: {
    write: {
      ordering: 'causal',
      logs: 'call',
      args: z.object({ text: z.string() }),
      apply: (db, { text }) => void db.run("INSERT OR REPLACE INTO notes VALUES ('a', ?)", [text]),
    },
  },
});

describe('an update whose dependencies are dropped', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  function reachOnly(name: string): void {
    const others = world.replicas.map((each) => each.name).filter((each) => each !== name);
    mend(world, between(['fe-1'], [name]));
    cut(world, between(['fe-1'], others), 0);
  }

  async function restart(name: string): Promise<void> {
    await world.until(world.crash(name));
    await world.until(world.startReplica(name));
    await world.run(5000);
  }

  it('still executes after them when a replica replays its log', async () => {
    world = await startWorld({ frontends: 1, service });
    const client = await world.client(['fe-1'], { user: 'ann', timeoutMs: 10_000 });
    const writeAt = async (name: string, text: string): Promise<void> => {
      reachOnly(name);
      await world.until(client.update('write', { text }));
      await world.run(500);
    };
    await writeAt('rm-3', 'first');
    await writeAt('rm-1', 'second');
    await restart('rm-1');
    await writeAt('rm-3', 'last');
    await restart('rm-2');
    reachOnly('rm-2');
    expect((await world.until(client.query('text', {}))).value).to.equal('last');
  });
});
