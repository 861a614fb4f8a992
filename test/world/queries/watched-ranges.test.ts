/** Rule A23: a change repeats only the watched queries whose ranges it touches. */

import { expect } from 'chai';
import * as z from 'zod';
import { type Tap, TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { refuse } from '../../../src/base/refusal.js';
import type { Client } from '../../../src/client/api.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { Message } from '../../../src/wire/messages.js';
import { startWorld, type World } from '../world.js';

/** The lists for which a replica has run a query. */
const ran = new Set<number>();

const list = z.object({ list: z.int() });
const task = list.extend({ id: z.int() });

const service = defineService({
  name: 'tasks',
  version: 1,
  tables: {
    tasks: {
      key: { id: z.int() },
      columns: { list: z.int(), owner: z.string() },
      indexes: [['list']],
    },
    notes: { key: { list: z.int(), id: z.int() }, removeBy: [['list']] },
  },
  schema: { forced: 'CREATE TABLE users (id TEXT PRIMARY KEY, name TEXT) WITHOUT ROWID' },
  queries: {
    tasks: {
      about: 'The tasks of a list, with the names of their owners',
      args: list,
      run(db, args) {
        ran.add(args.list);
        const join = 'tasks LEFT JOIN users ON users.id = owner';
        const rows = db.all(`SELECT tasks.id, name FROM ${join} WHERE list = ? ORDER BY 1`, [
          args.list,
        ]);
        return rows.map(({ id, name }) => `${Number(id)} ${String(name)}`).join();
      },
    },
    notes: {
      about: 'Counts the notes of a list',
      args: list,
      run(db, args) {
        ran.add(args.list);
        return Number(db.get('SELECT count(*) AS n FROM notes WHERE list = ?', [args.list])?.['n']);
      },
    },
    page: {
      about: 'Counts the notes on one page of list 0',
      args: list,
      run(db, { list: page }) {
        ran.add(page);
        return db.all('SELECT id FROM notes WHERE list = 0 AND id >= ? AND id < ?', [
          10 * page,
          10 * page + 10,
        ]).length;
      },
    },
    first: {
      about: 'The first note of a list',
      args: list,
      run(db, args) {
        ran.add(args.list);
        return (
          db.get<{ id: number }>('SELECT id FROM notes WHERE list = ?', [args.list])?.id ??
          refuse('none')
        );
      },
    },
    owned: {
      about: 'Counts the tasks of the user, without an index',
      args: z.object({}),
      run: (db, _, { user }) => db.all('SELECT id FROM tasks WHERE owner = ?', [user]).length,
    },
  },
  updates: {
    put: {
      about: 'Creates a task, or moves it',
      ordering: 'causal',
      args: task,
      apply: (db, args) => db.put('tasks', { ...args, owner: `user ${args.id}` }),
    },
    name: {
      about: 'Names the owner of a task',
      ordering: 'forced',
      args: z.object({ id: z.int(), name: z.string() }),
      apply: (db, { id, name }) => db.run('REPLACE INTO users VALUES (?, ?)', [`user ${id}`, name]),
    },
    note: {
      about: 'Adds a note',
      ordering: 'causal',
      args: task,
      apply: (db, args) => db.put('notes', args),
    },
    clear: {
      about: 'Removes the notes of a list',
      ordering: 'causal',
      args: list,
      apply: (db, args) => db.removeAll('notes', args),
    },
  },
});

const tapping = (prefix: string, tap: Tap): Pick<WorldInit, 'wrapTransport'> => ({
  wrapTransport: (host, transport) =>
    host.startsWith(prefix) ? new TappedTransport(transport, tap) : transport,
});

describe('watched ranges', function () {
  this.timeout(60_000);
  let world: World;
  let reader: Client;
  let writer: Client;

  async function start(init: Partial<WorldInit> = {}): Promise<void> {
    world = await startWorld({ service, ...init });
    reader = await world.client(['fe-1'], { user: 'ann' });
    writer = await world.client([`fe-${world.frontends.length}`], { user: 'bob' });
  }

  /** Returns the latest value of each list's watch. */
  async function watchLists(query: string, count: number): Promise<unknown[]> {
    const shown = new Array<unknown>(count);
    const follow = async (number: number): Promise<void> => {
      for await (const { value } of reader.watchQuery(query, { list: number }))
        shown[number] = value;
    };
    for (let number = 0; number < count; number++)
      follow(number).catch((error: Error) => (shown[number] = error));
    await world.run(1000);
    return shown;
  }

  /** Returns the lists whose queries the update has repeated. */
  async function write(update: string, args: Record<string, unknown>): Promise<number[]> {
    ran.clear();
    await world.until(writer.update(update, args));
    await world.run(500);
    return [...ran].sort((a, b) => a - b);
  }

  afterEach(() => world.close());

  for (const usesPages of [false, true]) {
    const storage = usesPages ? 'on pages' : 'in memory';
    it(`repeat the queries of a row's old and new list, and of a joined row, ${storage}`, async () => {
      await start({ usesPages: () => usesPages });
      const shown = await watchLists('tasks', 4);
      expect(await write('put', { id: 7, list: 1 })).to.deep.equal([1]);
      expect(await write('name', { id: 7, name: 'Ann' })).to.deep.equal([1]);
      expect(shown).to.deep.equal(['', '7 Ann', '', '']);
      expect(await write('name', { id: 8, name: 'Bob' })).to.deep.equal([]);
      expect(await write('put', { id: 7, list: 3 })).to.deep.equal([1, 3]);
      expect(await write('name', { id: 7, name: 'Anna' })).to.deep.equal([3]);
      expect(shown).to.deep.equal(['', '', '', '7 Anna']);
    });
  }

  it('repeat only the query of a prefix that is removed', async () => {
    await start();
    const shown = await watchLists('notes', 3);
    for (const number of [1, 2]) await write('note', { list: number, id: 1 });
    expect(await write('clear', { list: 2 })).to.deep.equal([2]);
    expect(shown).to.deep.equal([0, 1, 0]);
  });

  it('repeat only the page of a row', async () => {
    await start();
    const shown = await watchLists('page', 20);
    expect(await write('note', { list: 0, id: 55 })).to.deep.equal([5]);
    expect(await write('note', { list: 1, id: 55 })).to.deep.equal([]);
    expect(shown[5]).to.equal(1);
    expect(await write('clear', { list: 0 })).to.deep.equal([5]);
    expect(shown[5]).to.equal(0);
  });

  it('repeat a page that changes between its answer and its follow', async () => {
    let isLosing = true;
    const onSend = (messages: readonly Message[]): boolean =>
      !isLosing || messages.every(({ kind }) => kind !== 'follow-ranges');
    await start(tapping('fe-1', { onSend }));
    await world.until(writer.watchQuery('page', { list: 9 }).next());
    await world.run(300);
    const shown = await watchLists('page', 2);
    await write('note', { list: 0, id: 15 });
    isLosing = false;
    await world.run(5000);
    expect(shown).to.deep.equal([0, 1]);
  });

  it('repeat a query that refuses only if its rows change', async () => {
    // A store keeps such a watch, while a client would end it.
    await start({
      wrapTransport: (_, transport) =>
        new TappedTransport(transport, {
          onReceive: (messages) => messages.every(({ kind }) => kind !== 'unwatch'),
        }),
    });
    expect((await watchLists('first', 1))[0]).to.include({ code: 'REFUSED' });
    expect(await write('note', { list: 1, id: 1 })).to.deep.equal([]);
    expect(await write('note', { list: 0, id: 1 })).to.deep.equal([0]);
  });

  it('cost no message for each watch while nothing changes', async () => {
    let names = 0;
    const count = (messages: readonly Message[]): boolean => {
      for (const message of messages) {
        if (message.kind === 'follow-ranges') names += message.add.length;
        if (message.kind === 'ranges-changed') names += message.names.length;
      }
      return true;
    };
    await start(tapping('fe-1', { onSend: count, onReceive: count }));
    await watchLists('notes', 50);
    expect(names).to.be.above(150);
    names = 0;
    ran.clear();
    await world.run(11_000);
    expect([names, ran.size]).to.deep.equal([0, 0]);
  });

  for (const [list, runs] of [
    [1, [1]],
    [2, []],
  ] as const) {
    it(`repeat ${runs.length} queries if list ${list} changes between an answer for list 1 and its follow`, async () => {
      let isLosing = false;
      const onSend = (messages: readonly Message[]): boolean =>
        !isLosing || messages.every(({ kind }) => kind !== 'follow-ranges');
      await start(tapping('fe-1', { onSend }));
      // The watch at the other front end keeps the changes of the grouping recorded.
      await world.until(writer.watchQuery('notes', { list: 0 }).next());
      await world.run(300);
      isLosing = true;
      const shown = await watchLists('notes', 2);
      await write('note', { list, id: 1 });
      isLosing = false;
      await world.run(5000);
      expect([...ran]).to.deep.equal(runs);
      expect(shown).to.deep.equal([0, runs.length]);
    });
  }

  it('name a query that follows a whole table, in the log and in a metric', async () => {
    await start({ replicas: 1, frontends: 1 });
    await watchLists('tasks', 1);
    const answers = reader.watchQuery('owned');
    await world.until(answers.next());
    await write('put', { id: 1, list: 0 });
    expect(world.said.filter((line) => line.includes('watched query'))).to.deep.equal([
      'info rm-1: the watched query owned runs again after every change of the table tasks: add an index on tasks (owner)',
    ]);
    expect(world.replicas[0]?.driver?.figures.wholeTableRuns).to.deep.equal([
      { operation: 'owned', table: 'tasks', runs: 2 },
    ]);
  });
});
