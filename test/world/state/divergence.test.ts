/** Replicas notice by themselves that their states differ (rule A17), and one command repairs a replica (C6). */

import { expect } from 'chai';
import { z } from 'zod';
import type { Client } from '../../../src/client/api.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { World } from '../world.js';

let draws = 0;

const NOTES = defineService({
  name: 'notes',
  version: 1,
  schema: { causal: 'CREATE TABLE notes (text TEXT PRIMARY KEY) STRICT, WITHOUT ROWID' },
  visibleState: ['SELECT text FROM notes ORDER BY text'],
  queries: {
    count: {
      about: 'Counts the notes',
      args: z.object({}),
      run: (db) => db.get<{ count: number }>('SELECT count(*) AS count FROM notes')?.count ?? 0,
    },
  },
  updates: {
    add: {
      about: 'Adds a note; "draw" becomes another text at each replica',
      ordering: 'causal',
      logs: 'call',
      args: z.object({ text: z.string() }),
      apply: (db, { text }) => {
        db.run('INSERT INTO notes VALUES (?)', [text === 'draw' ? `draw ${draws++}` : text]);
      },
    },
    clear: {
      about: 'Deletes all notes',
      ordering: 'causal',
      logs: 'call',
      args: z.object({}),
      apply: (db) => void db.run('DELETE FROM notes'),
    },
  },
});

describe('replicas with different states', () => {
  let world: World;
  let client: Client;
  let hashesBegun: number;

  const service: Service = {
    ...NOTES,
    hashing(db) {
      hashesBegun++;
      return NOTES.hashing(db);
    },
  };

  const add = (text: string) => client.update('add', { text });
  const reports = (): string[] => world.said.filter((line) => line.includes('DIVERGED'));
  const comparisonsAt = (name: string) => world.replica(name).driver?.figures.comparisons ?? [];
  const differingAt = (name: string): string[] =>
    comparisonsAt(name).flatMap((member) => (member.differs ? [member.name] : []));
  const table = async (): Promise<string> =>
    statusTable('notes', await world.until(client.status()));
  const outcomeOf = (name: string, from: string): Promise<string> =>
    client.rebuild(name, { from }).then(
      ({ message }) => message,
      (error: Error) => error.message,
    );

  async function start(init: Partial<WorldInit> = {}): Promise<void> {
    hashesBegun = 0;
    world = new World({ seed: 1, service, replicas: 3, frontends: 1, ...init });
    await world.start();
    client = await world.client(['fe-1'], { user: 'writer' });
    await world.run(5000);
  }

  async function startDiverged(init: Partial<WorldInit> = {}): Promise<void> {
    await start(init);
    await world.until(add('draw'));
    await world.run(2000);
  }

  async function untilSaid(words: string): Promise<void> {
    for (let ms = 0; !world.said.some((line) => line.includes(words)); ms++) {
      expect(ms, words).to.be.below(20_000);
      await world.run(1);
    }
  }

  afterEach(() => world.close());

  it('report it unasked and once, until the states are equal again', async () => {
    await startDiverged();
    expect(differingAt('rm-1')).to.deep.equal(['rm-2', 'rm-3']);
    await world.until(add('later'));
    expect(await table()).to.contain('DIVERGED: the state of rm-1 differs from rm-2, rm-3');
    await world.run(5000);
    expect(reports()).to.have.length(6);
    await world.until(client.update('clear', {}));
    await world.run(2000);
    expect(await table()).not.to.contain('DIVERGED');
  });

  it('report it again after a restart', async () => {
    await startDiverged();
    await world.crash('rm-2');
    await world.until(world.startReplica('rm-2'));
    await world.run(5000);
    expect(differingAt('rm-2')).to.deep.equal(['rm-1', 'rm-3']);
  });

  it('hash an idle state once', async () => {
    await start();
    hashesBegun = 0;
    await world.until(add('one'));
    await world.run(60_000);
    expect(hashesBegun).to.equal(3);
    expect(reports()).to.deep.equal([]);
    expect(comparisonsAt('rm-1').map(({ uncomparedMs }) => uncomparedMs)).to.deep.equal([0, 0]);
  });

  it('do not take a member that lags for one that differs', async () => {
    await start();
    await world.crash('rm-3');
    await world.until(add('one'));
    await world.run(10_000);
    expect(comparisonsAt('rm-1').at(-1)?.uncomparedMs).to.be.within(10_000, 12_000);
    await world.until(world.startReplica('rm-3'));
    await world.run(5000);
    expect(comparisonsAt('rm-1').at(-1)?.uncomparedMs).to.equal(0);
    expect(reports()).to.deep.equal([]);
  });

  for (const replicas of [2, 3, 5]) {
    it(`are rebuilt under load, primary included, and lose no update (${replicas} members)`, async () => {
      await startDiverged({ replicas });
      const from = `rm-${replicas}`;
      let isDone = false;
      let acknowledged = 1;
      const writing = (async () => {
        for (; ; acknowledged++) {
          if (isDone) return;
          await add(`note ${acknowledged}`);
        }
      })();
      for (let number = 1; number < replicas; number++) {
        await world.until(client.rebuild(`rm-${number}`, { from }));
      }
      isDone = true;
      await world.until(writing);
      await world.run(3000);
      expect(new Set(Object.values(world.stateHashes())).size).to.equal(1);
      expect((await world.until(client.query('count', {}))).value).to.equal(acknowledged);
      expect(await table()).not.to.contain('DIVERGED');
    });
  }

  for (const moment of ['to be rebuilt from', 'was retired in epoch']) {
    it(`continue a rebuild from the chosen member after a crash at "${moment}"`, async () => {
      await startDiverged();
      const wanted = world.stateHashes()['rm-3'];
      void outcomeOf('rm-2', 'rm-3');
      await untilSaid(moment);
      await world.crash('rm-2');
      await world.run(1000);
      await world.until(world.startReplica('rm-2'));
      await world.run(20_000);
      expect(world.replica('rm-2').isMember).to.equal(true);
      expect(world.stateHashes()['rm-2']).to.equal(wanted);
    });
  }

  it('do not wait for each other if each is to be rebuilt from the other', async () => {
    await startDiverged();
    const both = Promise.all([outcomeOf('rm-2', 'rm-3'), outcomeOf('rm-3', 'rm-2')]);
    const outcomes = (await world.until(both)).join('\n');
    expect(outcomes).to.contain('is a member again').and.to.contain('left the cluster first');
    expect(world.stateHashes()['rm-2']).to.equal(world.stateHashes()['rm-3']);
  });

  it('can be retired for good after a rebuild', async () => {
    await startDiverged();
    const host = world.replica('rm-2');
    await world.until(client.rebuild('rm-2', { from: 'rm-3' }));
    await world.until(client.retire('rm-2'));
    await world.run(10_000);
    expect(host.isUp).to.equal(false);
  });

  it('refuse a rebuild that could not be completed', async () => {
    await start();
    expect(await world.until(outcomeOf('rm-1', 'rm-9'))).to.contain('there is no member rm-9');
    expect(await world.until(outcomeOf('rm-1', 'rm-1'))).to.contain('from another member');
    await world.crash('rm-3');
    await world.run(3000);
    expect(await world.until(outcomeOf('rm-1', 'rm-3'))).to.contain('rm-3 cannot be reached');
    expect(await world.until(outcomeOf('rm-1', 'rm-2'))).to.contain('start or retire rm-3 first');
  });
});
