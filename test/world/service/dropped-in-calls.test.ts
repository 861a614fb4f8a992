/** A logged call whose execution makes a refusal and drops it writes nothing, unless it is older than the data's note (rule A19). */

import { expect } from 'chai';
import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { CLUSTER_VERSIONS } from '../../../src/compat/release.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { BranchScene } from '../branches/branch-scene.js';
import { expectRest } from '../crowd.js';

const isUsed = (db: Database, code: string): boolean =>
  db.get('SELECT 1 FROM used WHERE code = ?', [code]) !== undefined;
const use = (db: Database, code: string): number =>
  db.run('INSERT OR IGNORE INTO used VALUES (?)', [code]);
const credit = (db: Database, code: string): number =>
  db.run('INSERT INTO credit VALUES (?, 500) ON CONFLICT DO UPDATE SET cents = cents + 500', [
    code,
  ]);

const APPLIES: Record<string, (db: Database, code: string) => unknown> = {
  byRead: (db, code) => [isUsed(db, code) && refuse('used'), use(db, code), credit(db, code)],
  byCount: (db, code) => [credit(db, code), use(db, code) === 0 && refuse('used')],
  caught(db, code) {
    try {
      // oxlint-disable-next-line typescript/only-throw-error -- service code throws its refusals alike
      if (use(db, code) === 0) throw refuse('used');
    } catch {
      use(db, code);
    }
    credit(db, code);
  },
};

const vouchers = defineService({
  name: 'vouchers',
  schema: {
    causal: `CREATE TABLE used (code TEXT PRIMARY KEY) WITHOUT ROWID;
      CREATE TABLE credit (code TEXT PRIMARY KEY, cents INTEGER NOT NULL) WITHOUT ROWID`,
  },
  queries: {},
  updates: {
    redeem: {
      ordering: 'causal',
      logs: 'call',
      args: z.object({ code: z.string(), how: z.string() }),
      apply: (db, { code, how }) => void APPLIES[how]?.(db, code),
    },
  },
});

describe('a logged call that drops its refusal in a race', function () {
  this.timeout(60_000);
  let scene: BranchScene;
  afterEach(() => scene.world.close());

  async function start(
    service: Service,
    newestVersion: number = CLUSTER_VERSIONS[1],
  ): Promise<void> {
    scene = new BranchScene({ service, replicas: 3, branches: 1, snapshotEvery: 1000 });
    scene.world.versions = [1, newestVersion];
    for (const host of scene.world.sites) host.versions = scene.world.versions;
    await scene.world.start();
  }

  async function race(code: string, how = 'byRead'): Promise<void> {
    await scene.cutOff('br-1');
    for (const site of ['rm-1', 'br-1'])
      await scene.world.until((await scene.clientAt(site)).update('redeem', { code, how }));
    scene.reconnect('br-1');
    await expectRest(scene.world, 60_000);
  }

  function expectCredits(cents: Record<string, number>): void {
    for (const { name, database } of scene.world.sites) {
      const rows = database?.all<{ code: string; cents: number }>('SELECT * FROM credit') ?? [];
      expect(Object.fromEntries(rows.map((row) => [row.code, row.cents])), name).to.deep.equal(
        cents,
      );
    }
  }

  it('writes nothing', async () => {
    await start(vouchers);
    for (const how of Object.keys(APPLIES)) await race(how, how);
    expectCredits({ byRead: 500, byCount: 500, caught: 500 });
    expect(scene.report('rm-1')['valueTS']).not.to.have.property('!0');
  });

  it('replays as it ran in upgraded data, and fails once every replica has the release', async () => {
    const createTables: Service['createTables'] = (db) => {
      vouchers.createTables(db);
      db.exec('DROP VIEW hearsay_heeds_refusals; DROP VIEW hearsay_undoes_refusals');
    };
    await start({ ...vouchers, createTables, keepsRefusedWrites: true }, 9);
    const { world } = scene;
    await world.run(90_000);
    await race('before');
    for (const host of world.sites) {
      host.versions = CLUSTER_VERSIONS;
      await world.until(host.crash());
      await world.until(host.start());
    }
    await world.run(90_000);
    await race('after');
    for (const host of world.sites) await world.until(host.crash());
    await world.until(Promise.all(world.sites.map((host) => host.start())));
    await expectRest(world, 60_000);
    expectCredits({ before: 1000, after: 500 });
  });
});
