/** A client that writes its own messages cannot get an update past the service's check (rule A9). */

import { expect } from 'chai';
import * as z from 'zod';
import { defineService, refuse } from '../../../src/index.js';
import { decodeFrame, encodeFrames } from '../../../src/wire/codec.js';
import type { ClientUpdate, Message } from '../../../src/wire/messages.js';
import { clientUpdate } from '../../frontend/support.js';
import { startWorld, type World } from '../world.js';

const LIST = 'SELECT title FROM tasks ORDER BY title';

const board = defineService({
  name: 'board',
  version: 1,
  schema: {
    causal: 'CREATE TABLE tasks (title TEXT PRIMARY KEY) WITHOUT ROWID',
    forced: 'CREATE TABLE pings (n INTEGER PRIMARY KEY) WITHOUT ROWID',
  },
  visibleState: [LIST],
  queries: { tasks: { about: 'All tasks', args: z.object({}), run: (db) => db.all(LIST) } },
  updates: {
    add: {
      about: 'Add the only task',
      ordering: 'causal',
      logs: 'call',
      args: z.object({ title: z.string() }),
      check: (db, { title }) =>
        title === 'forbidden' || db.all(LIST).length > 0 ? refuse('no') : undefined,
      apply: (db, { title }) => void db.run('INSERT OR IGNORE INTO tasks VALUES (?)', [title]),
    },
    ping: { about: 'Do nothing', ordering: 'forced', args: z.object({}), apply: () => null },
  },
});

describe('the check of an update', () => {
  let world: World;
  let send: (fields: Partial<ClientUpdate>) => Promise<Message>;
  const add = (title: string) => send({ operation: 'add', args: { title }, attempt: 2 });

  async function tasks() {
    const client = await world.client([], { user: 'ann' });
    return (await world.until(client.query('tasks'))).value;
  }

  beforeEach(async () => {
    // Without gossip one replica does not know the numbers that the other two have executed.
    world = await startWorld({ service: board, frontends: 1, tuning: { gossip: 'off' } });
    const address = world.frontends[0]?.address ?? '';
    const connection = await world.until(world.network.transport('raw').dial(address));
    const exchange = (message: Message, ...kinds: string[]) =>
      world.until(
        new Promise<Message>((resolve) => {
          connection.onFrame = (frame) => {
            for (const each of decodeFrame(frame)) if (kinds.includes(each.kind)) resolve(each);
          };
          for (const frame of encodeFrames([message])) connection.send(frame);
        }),
      );
    await exchange({ kind: 'hello', role: 'client', protocol: [13, 13], service: '' }, 'hello');
    connection.accepted();
    const stamp = { physicalMs: world.scheduler.wallMs(), logical: 0 };
    send = (fields) => exchange(clientUpdate({ stamp, ...fields }), 'updated', 'failed');
  });

  afterEach(() => world.close());

  it('runs whatever attempt number the client states', async () => {
    expect(await add('forbidden')).to.include({ code: 'REFUSED', definite: false });
    expect(await tasks()).to.deep.equal([]);
  });

  it('does not refuse the retry of an executed update', async () => {
    await add('first');
    expect(await add('first')).to.include({ kind: 'updated', copies: 2 });
  });

  it('is not skipped for another body under an executed number', async () => {
    await add('first');
    expect(await add('forbidden')).to.include({ code: 'INVALID' });
    expect(await tasks()).to.deep.equal([{ title: 'first' }]);
  });

  it('is not skipped under the number of an executed forced update', async () => {
    expect(await send({ operation: 'ping', args: {} })).to.include({ kind: 'updated' });
    expect(await add('forbidden')).to.include({ code: 'INVALID' });
    expect(await tasks()).to.deep.equal([]);
  });
});
