/** A replica's state in a real PostgreSQL. */

import { cp, mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { LonePostgres } from '../../../../bench/beside/lone-postgres.js';
import { wholeOf } from '../../../../src/base/byte-source.js';
import { FatalError } from '../../../../src/base/errors.js';
import { connect } from '../../../../src/client/connect.js';
import { withDefaults } from '../../../../src/platform/flags/options.js';
import { reservePort } from '../../../../lab/processes/ports.js';
import type { StateDatabase } from '../../../../src/platform/ports/database.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS } from '../../../../src/server/flags.js';
import { runFrontend } from '../../../../src/server/process/frontend.js';
import { runReplica } from '../../../../src/server/process/replica.js';
import type { Running } from '../../../../src/server/shared/options.js';
import { kv } from '../../../../src/services/kv/kv.js';
import {
  openImage,
  openPagedDatabase,
} from '../../../../src/engine/sqlite/pages/paged-database.js';
import { openPostgresStore } from '../../../../src/engine/sqlite/pages/postgres-database.js';
import { databaseContract } from '../../../platform/contract/database-contract.js';

describe('a state in PostgreSQL (left out where that is not installed)', () => {
  let server: LonePostgres;
  let schemas = 0;

  before(async function () {
    const started = await LonePostgres.start();
    if (started === null) return this.skip();
    server = started;
  });

  after(() => server?.close());

  const open = async (schema: string): Promise<StateDatabase> =>
    openPagedDatabase(await openPostgresStore({ url: server.url, schema }));

  databaseContract('one in PostgreSQL', () => open(`contract-${++schemas}`));

  it('is there again with its head as it was saved, and is read page by page', async () => {
    const first = await open('rm-1.x');
    expect(first.kept?.head).to.equal(null);
    first.exec('CREATE TABLE item (id INTEGER PRIMARY KEY, text TEXT)');
    first.begin();
    for (let id = 0; id < 20_000; id++) {
      first.run('INSERT INTO item VALUES (?, ?)', [id, `item ${id}`.padEnd(100)]);
    }
    const save = first.kept?.freeze();
    first.run("UPDATE item SET text = 'later' WHERE id = 7");
    await save?.(new Uint8Array([1, 2, 3]));
    expect(first.get('SELECT text FROM item WHERE id = 7')).to.deep.equal({ text: 'later' });
    first.close();

    const second = await open('rm-1.x');
    try {
      expect([...(second.kept?.head ?? [])]).to.deep.equal([1, 2, 3]);
      const text = (id: number) => second.get('SELECT text FROM item WHERE id = ?', [id]);
      expect(text(7)).to.deep.equal({ text: 'item 7'.padEnd(100) });
      expect(text(19_999)).to.deep.equal({ text: 'item 19999'.padEnd(100) });
      expect(second.get('SELECT count(*) AS n FROM item')).to.deep.equal({ n: 20_000 });
    } finally {
      second.close();
    }
  });

  it('shrinks, and returns the same rows after a restart and in a live view', async () => {
    const first = await open('shrinking');
    first.exec(`CREATE TABLE item (id PRIMARY KEY, text) WITHOUT ROWID;
      WITH RECURSIVE row (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM row LIMIT 4000)
      INSERT INTO item SELECT n * 7919 % 4001, format('%*d', iif(n % 9, 700, 9000), n) FROM row`);
    first.run('DELETE FROM item WHERE id % 10 > 0');
    const [rows, bytes] = [first.all('SELECT * FROM item'), first.fileBytes()];
    const save = () => first.kept?.freeze()(Uint8Array.of(1));
    do await save();
    while (first.shrink());
    await save();
    first.close();

    const second = await open('shrinking');
    const view = second.liveView();
    const image = await openImage(wholeOf(view));
    try {
      expect(second.fileBytes()).to.be.below(bytes / 4);
      for (const each of [second, image]) {
        expect(each.all('PRAGMA integrity_check')).to.deep.equal([{ integrity_check: 'ok' }]);
        expect(each.all('SELECT * FROM item')).to.deep.equal(rows);
      }
    } finally {
      for (const each of [image, view, second]) each.close();
    }
  });

  it('is not read from a server that has another save, after a failover or a failback', async () => {
    const saveAndReopen = async (text: string): Promise<StateDatabase> => {
      const database = await open('failover');
      database.exec('CREATE TABLE IF NOT EXISTS item (id INTEGER PRIMARY KEY, text TEXT)');
      database.begin();
      for (let id = 0; id < 300; id++) {
        database.run('REPLACE INTO item VALUES (?, ?)', [id, text.repeat(1000)]);
      }
      await database.kept?.freeze()(new Uint8Array([1]));
      database.close();
      return open('failover');
    };
    (await saveAndReopen('OLD')).close();
    await server.makeStandby();
    // In the second round both servers have had two saves.
    for (const text of ['NEW', 'TWO']) {
      const database = await saveAndReopen(text);
      try {
        await server.failOver();
        expect(() => database.all('SELECT text FROM item')).to.throw(FatalError, 'failover to a');
      } finally {
        database.close();
      }
    }
  });

  it('is what a replica goes on with after a crash, a restart of PostgreSQL, and a failover', async () => {
    const data = await mkdtemp(join(tmpdir(), 'hearsay-kept-'));
    const port = await reservePort();
    const address = `127.0.0.1:${port}`;
    const common = {
      ...({ service: 'kv', logDirectory: null, gossipLog: 'off', metrics: false } as const),
      members: [{ name: 'rm-1', address }],
    };
    const start = (state?: string, previousState?: string): Promise<Running> =>
      runReplica(
        {
          ...withDefaults(REPLICA_FLAGS, { ...common, name: 'rm-1', listen: address, data }),
          ...(state === undefined ? {} : { state }),
          ...(previousState === undefined ? {} : { previousState }),
          service: kv,
        },
        { onHalt: (error) => expect.fail(error.message), onRemoved: () => {} },
      );
    const frontend = await runFrontend({
      ...withDefaults(FRONTEND_FLAGS, { ...common, name: 'fe-1', listen: '127.0.0.1:0' }),
      ...{ service: kv, settings: {}, page: false },
    });
    const client = await connect<typeof kv>([`ws://${frontend.address}`]);
    const add = () => client.update('add', { key: 'visits', amount: 1 });
    try {
      // It begins in memory and moves.
      const first = await start();
      await add();
      await first.close();
      const folder = join(data, 'rm-1');
      await cp(folder, `${folder}.outdated`, { recursive: true });
      const second = await start(server.url);
      await add();
      await second.close();
      const third = await start(server.url);
      await add();
      await third.kill();
      const fourth = await start(server.url);
      expect(await client.query('count', { key: 'visits' })).to.have.property('value', 3);
      await server.kill();
      await add();
      await server.startAgain();
      await fourth.close();
      const fifth = await start(server.url);
      expect(await client.query('count', { key: 'visits' })).to.have.property('value', 4);
      await server.makeStandby();
      await add();
      await fifth.close();
      await server.failOver();
      const sixth = await start(server.url);
      expect(await client.query('count', { key: 'visits' })).to.have.property('value', 5);
      await sixth.close();
      // An outdated copy of the directory must neither delete nor overwrite the newer pages.
      await rename(folder, `${folder}.current`);
      await rename(`${folder}.outdated`, folder);
      for (const [state, previous] of [
        ['memory', server.url],
        ['disk', server.url],
        [server.url],
      ]) {
        const outcome = await start(state, previous).then((running) => running.kill(), String);
        expect(outcome).to.match(/PostgreSQL.* is newer than the data directory/);
      }
      await rm(folder, { recursive: true });
      await rename(`${folder}.current`, folder);
      // Without the journal's snapshots, only the move can bring the state.
      await rm(join(data, 'rm-1', 'journal', 'snapshots'), { recursive: true });
      for (const [state, previous] of [
        ['disk', server.url],
        [server.url],
        ['memory', server.url],
        ['memory', server.url],
      ]) {
        const moved = await start(state, previous);
        expect(await client.query('count', { key: 'visits' })).to.have.property('value', 5);
        await moved.kill();
      }
    } finally {
      await client.close();
      await frontend.close();
      await rm(data, { recursive: true, force: true });
    }
  });
});
