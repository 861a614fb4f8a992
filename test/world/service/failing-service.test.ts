/** A service with a fault of its own: what its author sees, and what becomes of everybody else. */

import { expect } from 'chai';
import { z } from 'zod';
import { HearsayError } from '../../../src/base/errors.js';
import type { BackupClient } from '../../../src/client/api.js';
import { listFailed, resolveFailed } from '../../../src/client/admin/failed-updates.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService } from '../../../src/engine/service/define.js';
import { World } from '../world.js';

/** Its author may mend it while it runs. */
const faults = { query: true, apply: true };

const failWhere = (isBroken: boolean): void => {
  if (isBroken) throw new TypeError('notes is not a function');
};

/** Counts each run, so that a write that was not rolled back shows, and so does a second run. */
function write(db: Database, table: string, text: string): null {
  db.run(`INSERT INTO ${table} VALUES (?, 1) ON CONFLICT DO UPDATE SET runs = runs + 1`, [text]);
  failWhere(faults.apply && text.startsWith('odd'));
  return null;
}

const NOTES = defineService({
  name: 'notes',
  version: 1,
  schema: {
    causal: 'CREATE TABLE notes (text TEXT PRIMARY KEY, runs INTEGER) STRICT, WITHOUT ROWID',
    forced: 'CREATE TABLE pins (text TEXT PRIMARY KEY, runs INTEGER) STRICT, WITHOUT ROWID',
  },
  visibleState: ['SELECT * FROM notes ORDER BY text', 'SELECT * FROM pins ORDER BY text'],
  queries: {
    count: {
      about: 'How many there are',
      args: z.object({}),
      run: (db) => db.get<{ count: number }>('SELECT count(*) AS count FROM notes')?.count ?? 0,
    },
    newest: {
      about: 'Never written rightly',
      args: z.object({}),
      run: () => {
        failWhere(faults.query);
        return null;
      },
    },
  },
  updates: {
    add: {
      about: 'Adds a note',
      ordering: 'causal',
      logs: 'call',
      args: z.object({ text: z.string() }),
      apply: (db, { text }) => {
        if (text === 'rude') return refuse('not in this tone');
        write(db, 'notes', text);
        if (text === 'huge') throw new RangeError('Array buffer allocation failed');
        return text === 'late' ? refuse('too late') : undefined;
      },
    },
    pin: {
      about: 'Pins a note',
      ordering: 'forced',
      args: z.object({ text: z.string() }),
      apply: (db, { text }) => write(db, 'pins', text),
    },
    addFirst: {
      about: 'Has a schema that rejects its own result',
      ordering: 'causal',
      logs: 'call',
      args: z.object({ text: z.string().transform((text) => text.split(',')) }),
      apply: (db, { text: [first = ''] }) => write(db, 'notes', first),
    },
    addSorted: {
      about: 'Changes its own arguments',
      ordering: 'causal',
      logs: 'call',
      args: z.object({ words: z.array(z.string()) }),
      apply: (db, { words }) => write(db, 'notes', words.splice(0).sort().join(' ')),
    },
  },
});

describe('a service that fails', () => {
  let world: World;
  let client: BackupClient;

  beforeEach(async () => {
    Object.assign(faults, { query: true, apply: true });
    world = new World({ seed: 1, service: NOTES, replicas: 3, frontends: 1 });
    await world.start();
    client = (await world.client([], { user: 'ann' })) as BackupClient;
  });
  afterEach(() => world.close());

  it('on a query fails that request alone, and says where', async () => {
    const error = await world.until(client.query('newest')).catch((thrown: unknown) => thrown);
    expect(error).to.be.instanceOf(HearsayError).and.to.include({ code: 'INVALID' });
    expect(error).to.have.property(
      'message',
      'newest of the service notes failed: notes is not a function; this is a bug in the service',
    );
    await world.until(client.update('add', { text: 'even' }));
    expect((await world.until(client.query('count'))).value).to.equal(1);
  });

  const errorOf = (operation: string, text: string) =>
    world.until(client.update(operation, { text })).catch((thrown: unknown) => thrown);
  const listed = async () => (await world.until(listFailed(client))).updates;
  const resolve = async (action: 'retry' | 'discard', ids: readonly string[]) =>
    (await world.until(resolveFailed(client, action, ids, (ms) => world.pause(ms)))).updates;

  async function expectEverywhere(rows: readonly string[]): Promise<void> {
    await world.run(3000);
    expect(world.halted).to.deep.equal([]);
    for (const { name, database } of world.replicas) {
      const held = database?.all<{ text: string; runs: number }>(
        'SELECT * FROM notes UNION ALL SELECT * FROM pins',
      );
      expect(
        held?.map(({ text, runs }) => `${text} ${runs}`),
        name,
      ).to.deep.equal(rows);
    }
  }

  async function crashAll(): Promise<void> {
    for (const { name } of world.replicas) await world.until(world.crash(name));
    for (const { name } of world.replicas) await world.until(world.startReplica(name));
  }

  it('on a causal update rolls it back, tells its client, and keeps it at every replica', async () => {
    await world.until(client.update('add', { text: 'even' }));
    const error = await errorOf('add', 'odd');
    expect(error).to.include({ code: 'REFUSED', definite: false });
    expect(String(error)).to.match(
      /add failed: notes is not a function; update \S+:2 was rolled back/,
    );
    await expectEverywhere(['even 1']);
    expect((await listed())[0]).to.deep.include({
      operation: 'add',
      args: { text: 'odd' },
      user: 'ann',
      error: 'notes is not a function',
      replicas: ['rm-1', 'rm-2', 'rm-3'],
    });
    const { members } = await world.until(client.status());
    expect(members.map(({ failedUpdates }) => failedUpdates)).to.deep.equal([1, 1, 1]);
  });

  it('by refusing in a causal apply does not look like success', async () => {
    expect(String(await errorOf('add', 'rude'))).to.contain('not in this tone');
    await expectEverywhere([]);
    expect(await listed()).to.have.lengthOf(1);
  });

  it('by refusing after a write undoes the write', async () => {
    expect(String(await errorOf('add', 'late')))
      .to.contain('too late')
      .and.not.to.contain('remain');
    await crashAll();
    await expectEverywhere([]);
    expect(await listed()).to.have.lengthOf(1);
  });

  /** Founds the cluster as release 0.7.0 has done, which noted no rule for refusals. */
  async function beginWithEarlierData(keepsRefusedWrites: boolean): Promise<void> {
    await world.close();
    const createTables: typeof NOTES.createTables = (db) => {
      NOTES.createTables(db);
      db.exec('DROP VIEW hearsay_undoes_refusals');
    };
    const service = { ...NOTES, createTables, keepsRefusedWrites };
    world = new World({ seed: 1, service, replicas: 3, frontends: 1 });
    await world.start();
    client = (await world.client([], { user: 'ann' })) as BackupClient;
  }

  it('by refusing after a write undoes the write in earlier data of the command', async () => {
    await beginWithEarlierData(false);
    await errorOf('add', 'late');
    await expectEverywhere([]);
  });

  it('by refusing after a write keeps the write in earlier data of startCluster, and never doubles it', async () => {
    await beginWithEarlierData(true);
    const error = String(await errorOf('add', 'late'));
    expect(error).to.contain('too late (its writes before refuse() remain)');
    await expectEverywhere(['late 1']);
    expect(await listed()).to.deep.equal([]);
    await crashAll();
    await expectEverywhere(['late 1']);
  });

  it('by a transform that peers would reject works until a second replica joins', async () => {
    await world.close();
    world = new World({ seed: 1, service: NOTES, replicas: 1, frontends: 1 });
    await world.start();
    client = (await world.client([], { user: 'ann' })) as BackupClient;
    await world.until(client.update('addFirst', { text: 'a,b' }));
    await crashAll();
    await world.until(world.addReplica().start());
    await expectEverywhere(['a 1']);
    expect(await errorOf('addFirst', 'c,d')).to.include({ code: 'INVALID' });
    expect(await errorOf('add', 'even')).to.include({ copies: 2 });
  });

  it('on a forced update gives the error as its result, which a fix and a crash do not change', async () => {
    expect(await errorOf('pin', 'odd')).to.include({
      code: 'REFUSED',
      definite: true,
      message: 'pin of the service notes failed and changed nothing: notes is not a function',
    });
    await world.until(client.update('pin', { text: 'even' }));
    await expectEverywhere(['even 1']);
    faults.apply = false;
    await crashAll();
    await expectEverywhere(['even 1']);
    expect(await listed()).to.deep.equal([]);
  });

  it('keeps the update through crashes and a join, and runs it once however often it is retried', async () => {
    await errorOf('add', 'odd');
    await expectEverywhere([]);
    const ids = (await listed()).map(({ id }) => id);
    expect(await resolve('retry', ids), 'before the fix').to.have.lengthOf(1);
    await world.run(61_000);
    faults.apply = false;
    await crashAll();
    await world.until(world.addReplica().start());
    await expectEverywhere([]);
    expect((await listed())[0]?.replicas).to.have.lengthOf(4);
    expect(await resolve('retry', [...ids, ...ids])).to.deep.equal([]);
    await crashAll();
    await expectEverywhere(['odd 1']);
  });

  it('at some replicas only is retried at those only', async () => {
    await world.until(world.crash('rm-3'));
    await errorOf('add', 'odd');
    // The second replica may execute after the answer (rule A48).
    await world.run(200);
    faults.apply = false;
    await world.until(world.startReplica('rm-3'));
    await world.run(3000);
    const updates = await listed();
    expect(updates[0]?.replicas).to.deep.equal(['rm-1', 'rm-2']);
    await resolve(
      'retry',
      updates.map(({ id }) => id),
    );
    await expectEverywhere(['odd 1']);
  });

  it('lists large updates in pages, and never runs a discarded one', async () => {
    for (let n = 0; n < 12; n++) await errorOf('add', `odd ${'x'.repeat(100_000)}`);
    const ids = (await listed()).map(({ id }) => id);
    expect(ids).to.have.lengthOf(12);
    expect(await resolve('discard', ids)).to.deep.equal([]);
    faults.apply = false;
    await resolve('retry', ids);
    await expectEverywhere([]);
  });

  it('by changing its arguments still runs the update as it was sent', async () => {
    await world.until(client.update('addSorted', { words: ['b', 'a'] }));
    await expectEverywhere(['a b 1']);
  });

  it('for lack of memory at every replica fails the update, and stops no replica', async () => {
    expect(await errorOf('add', 'huge')).to.include({ code: 'REFUSED' });
    await expectEverywhere([]);
  });
});
