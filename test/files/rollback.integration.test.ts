/** A rollback hides a file column, and loses none of its files (rule N14). */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { mock as spies } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { z } from 'zod';
import { inputOfService } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { defineService, describeFile } from '../../src/index.js';
import { hashIn } from '../../src/server/files/file-ids.js';
import { FollowedUpdates } from '../../src/server/files/followed-updates.js';
import { NamedFiles } from '../../src/server/files/named-files.js';
import { type Ask, pageOf, replyOf } from '../../src/server/files/pieces.js';
import { Upkeep } from '../../src/server/files/upkeep.js';
import { RealScheduler } from '../../src/platform/runtime/system.js';
import type { FilesContext } from '../../src/server/replica/components.js';
import { withoutFiles } from '../../src/server/replica/files-part.js';
import { bodyOf, build, Replica } from '../engine/spare/builds.js';
import { runCommand } from '../tools/cli/run-command.js';
import { service as photos } from './photos-service.js';
import {
  add,
  cleanUp,
  closedLater,
  expectStored,
  newFolder,
  photo,
  start,
  untilAllHave,
} from './support.js';

const barred = { key: { team: z.string() } };
const WITHOUT = defineService({
  name: 'photos',
  tables: { barred },
  queries: {},
  updates: {},
});
const WITH = defineService({ ...inputOfService(photos), version: 2, migrations: { 2: '' } });

describe('the files of an undone release', function () {
  this.timeout(120_000);
  afterEach(cleanUp);

  it('reach a member that lacks them, a backup, and the next release', async () => {
    const [dataDir, restored, backup] = [newFolder(), newFolder(), join(newFolder(), 'backup')];
    await (await start({ service: WITHOUT, dataDir, replicas: 2 })).cluster.close();
    const forward = await start({ service: WITH, dataDir, replicas: 2 });
    const blob = await add(forward.ann);
    await forward.cluster.close();
    rmSync(join(dataDir, 'rm-2.files', 'whole'), { recursive: true });
    const back = await start({ service: WITHOUT, dataDir, replicas: 2 });
    await untilAllHave(back.ann, 1);
    expect(await runCommand('backup', backup, '--frontend', back.url)).to.include({ status: 0 });
    expect(await runCommand('restore', backup, '--data', restored)).to.include({ status: 0 });
    await expectStored((await start({ service: WITH, dataDir: restored, replicas: 1 })).ann, blob);
  });

  it('reach each new member of the earlier build, and a backup there', async () => {
    const [dataDir, restored, backup] = [newFolder(), newFolder(), join(newFolder(), 'backup')];
    await (await start({ service: WITHOUT, dataDir, replicas: 1 })).cluster.close();
    const forward = await start({ service: WITH, dataDir, replicas: 1 });
    const blob = await add(forward.ann);
    await forward.cluster.close();
    const { cluster, ann, url } = await start({ service: WITHOUT, dataDir, replicas: 1 });
    await cluster.addReplica();
    await untilAllHave(ann, 1);
    const metrics = await fetch(`http://${(await ann.status()).members[1]?.address}/metrics`);
    expect(await metrics.text()).to.match(/^hearsay_files\{process="rm-2"\} 1$/m);
    await cluster.retire('rm-1');
    expect(await runCommand('backup', backup, '--frontend', url)).to.include({ status: 0 });
    await cluster.close();
    await expectStored((await start({ service: WITH, dataDir, replicas: 1 })).ann, blob);
    expect(await runCommand('restore', backup, '--data', restored)).to.include({ status: 0 });
    await expectStored((await start({ service: WITH, dataDir: restored, replicas: 1 })).ann, blob);
  });

  describe('at a member that copies them', () => {
    const idOf = (digit: string): string => `${digit.repeat(64)}-${'0'.repeat(32)}-1`;
    const [early, late] = [idOf('a'), idOf('b')];

    /** The other members list both files once `listing` resolves. */
    function member(listing: Promise<unknown>) {
      const named = { ids: new Set(), spareHashes: new Set([hashIn(early)]) };
      const sought: string[] = [];
      const ask: Ask = async ({ action, id }) => {
        if (action === 'read') sought.push(id);
        if (action !== 'list') return replyOf('missing');
        await listing;
        return pageOf([early, late], id);
      };
      const notes = { moves: new Map(), isErased: () => false };
      const nothing = async (): Promise<void> => {};
      const shelf = {
        ...{ ids: new Set(), folder: { ids: new Set() }, notes },
        ...{ listBucket: nothing, removeErased: nothing, isInBucket: nothing },
      };
      const state = { membership: { configuration: { members: [] } } };
      const context = { init: {}, loop: { nowMs: () => 1 }, state };
      const upkeep = new Upkeep(context as never, { shelf, named, ask, erase: nothing } as never);
      return { upkeep, named, sought };
    }

    it('delay a retirement until the other members have listed them', async () => {
      const listing = Promise.withResolvers<void>();
      const { upkeep } = member(listing.promise);
      const round = upkeep.advance('1');
      await setImmediate();
      expect(upkeep.isCopying).to.equal(true);
      listing.resolve();
      await round;
      expect(upkeep.isCopying).to.equal(false);
    });

    it('are fetched at once if their row arrives after that list', async () => {
      const { upkeep, named, sought } = member(Promise.resolve());
      await upkeep.advance('1');
      expect(sought).to.deep.equal([early]);
      named.spareHashes.add(hashIn(late));
      await upkeep.advance('1');
      expect(sought).to.deep.equal([early, late]);
    });
  });

  it('cost a forced update a query only while the service has a file column', async () => {
    const bar = { ...inputOfService(photos).updates['bar'], ordering: 'forced' };
    const { mock } = spies.method(FollowedUpdates.prototype, 'onUpdate');
    closedLater({ close: () => mock.restore() });
    const counts: number[] = [];
    for (const base of [WITHOUT, WITH]) {
      const service = defineService({ ...inputOfService(base), updates: { bar } } as never);
      await (await start({ service, replicas: 1 })).ann.update('bar', { team: 'a' });
      counts.push(mock.callCount());
    }
    // An update that is sent back for a later stamp arrives twice.
    expect(counts.map((count) => count > 0)).to.deep.equal([false, true]);
  });

  it('get an empty list of each kind from a member without a file column', () => {
    const replies: unknown[] = [];
    const links = { send: (_link: number, reply: unknown) => replies.push(reply) };
    const part = withoutFiles({ links, init: { name: 'rm-3' } } as never);
    for (const action of ['list', 'missing', 'unnamed', 'erased', 'moves'])
      part.onMessage?.(1, { kind: 'stored-file', action, requestId: 1 } as never);
    expect(replies).to.have.length(5);
    for (const reply of replies) expect(reply).to.include({ kind: 'file-reply', outcome: 'done' });
  });

  it('count as named for the sweep, until their rows are removed', async () => {
    const database = closedLater(await openSqlDatabase());
    const later = build(
      { barred, photos: { key: { id: z.int() }, columns: { image: z.string() } } },
      '',
    );
    const { engine } = new Replica(database, build({ barred }));
    const loop = { isStopped: false, nowMs: () => 0 };
    const context = {
      database,
      loop,
      scheduler: new RealScheduler(),
      service: { settle: () => true },
    };
    const named = new NamedFiles(context as unknown as FilesContext, []);
    const image = await describeFile(photo(10));
    const isNamed = async () => {
      await named.refresh();
      return [named.spareHashes.has(image.hash), named.mayBeNamed(`${image.hash}-`)];
    };
    expect(await isNamed()).to.deep.equal([false, false]);
    engine.apply(bodyOf(later, 1, ['put', 'photos', { id: 1, image: JSON.stringify(image) }]));
    expect(await isNamed()).to.deep.equal([true, true]);
    engine.apply(bodyOf(later, 2, ['remove', 'photos', { id: 1 }]));
    expect(await isNamed()).to.deep.equal([false, false]);
  });
});
