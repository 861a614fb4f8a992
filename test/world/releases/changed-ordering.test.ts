/** A release that changes how an update is ordered or logged splits no replicas, and doubles no call (rules N1, N13). */

import { expect } from 'chai';
import { z } from 'zod';
import type { PreparedUpdate } from '../../../src/client/api.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { between, cut, mend } from '../crowd.js';
import { startWorld, type World } from '../world.js';

type Kind = 'causal' | 'forced' | 'call';

const stock = (kind: Kind, version = 1, count = 1): Service =>
  defineService({
    ...{ name: 'stock', version, migrations: version === 2 ? { 2: '' } : {} },
    tables: { stock: { key: { item: z.string() }, counters: ['count'] } },
    queries: {},
    updates: {
      receive: {
        ordering: (kind === 'forced' ? kind : 'causal') as 'causal',
        ...(kind === 'call' && { logs: 'call' as const }),
        args: z.object({ item: z.string() }),
        apply(db, { item }) {
          db.ensure('stock', { item });
          db.add('stock', { item }, { count });
          return null;
        },
      },
    },
  });

const MEMBERS = ['rm-1', 'rm-2', 'rm-3'];

describe('a release that changes the ordering of an update', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function release(service: Service, ...names: string[]): Promise<void> {
    for (const name of names) {
      const host =
        [...world.sites, ...world.frontends].find((each) => each.name === name) ?? expect.fail();
      await world.until(host.shutDown());
      host.service = service;
      await world.until(host.start());
      await world.run(3000);
    }
  }

  const clientAt = (name: string) => world.client([name], { user: 'ann' });
  const prepare = async (name: string, item = 'tea') =>
    world.until((await clientAt(name)).prepare('receive', { item }));
  const send = async (name: string, update: PreparedUpdate) =>
    world.until((await clientAt(name)).send(update).then(() => 'done', String));

  async function expectTea(count: number): Promise<void> {
    await world.run(20_000);
    for (const { name, database } of world.sites)
      expect(database?.get("SELECT count FROM stock WHERE item = 'tea'"), name).to.deep.equal({
        count,
      });
    expect(new Set(world.sites.map((site) => site.stateHash())).size).to.equal(1);
  }

  for (const [before, after] of [
    ['causal', 'forced'],
    ['call', 'forced'],
    ['forced', 'call'],
  ] as const)
    it(`logs nothing of a front end that is ahead, from ${before} to ${after}`, async () => {
      world = await startWorld({ service: stock(before, 1), replicas: 3, frontends: 1 });
      const next = stock(after, 2);
      await release(next, 'fe-1');
      const update = await prepare('fe-1');
      expect(await send('fe-1', update)).to.match(
        /at the front end fe-1, but not at rm-\d; finish the release/,
      );
      expect([...world.book.loggedCalls]).to.deep.equal([]);
      await release(next, ...MEMBERS);
      expect(await send('fe-1', update)).to.equal('done');
      await expectTea(1);
    });

  it('logs no call of a front end that still forces the update, and answers its retries', async () => {
    world = await startWorld({ service: stock('forced'), replicas: 3, frontends: 1 });
    const first = await prepare('fe-1');
    await send('fe-1', first);
    await release(stock('causal'), ...MEMBERS);
    expect(await send('fe-1', first)).to.equal('done');
    expect(await send('fe-1', await prepare('fe-1'))).to.include(
      'receive is a forced update at the front end fe-1',
    );
    expect([...world.book.loggedCalls]).to.deep.equal([]);
    await expectTea(1);
  });

  for (const firstSite of ['br-1', 'rm-1'])
    for (const isMoved of [false, true])
      it(`counts a call once that both logs get, first at ${firstSite}${isMoved ? ', behind a later forced write' : ''}`, async () => {
        const size = { replicas: 3, frontends: 0, branches: 1, serves: true };
        world = await startWorld({ service: stock('causal'), ...size });
        await world.run(3000);
        await release(stock('forced'), ...MEMBERS);
        const update = await prepare('rm-1');
        const links = between(['br-1'], MEMBERS);
        cut(world, links, 0);
        if (isMoved) await send('rm-1', await prepare('rm-1', 'rum'));
        for (const site of [firstSite, firstSite === 'br-1' ? 'rm-1' : 'br-1'])
          expect(await send(site, update)).to.equal('done');
        mend(world, links);
        await world.run(30_000);
        await expectTea(1);
      });

  it("holds `logs: 'call'` back until no member records the update", async () => {
    world = await startWorld({ service: stock('causal'), replicas: 3, frontends: 1 });
    await release(stock('call', 2), 'fe-1', 'rm-1', 'rm-2');
    const update = await prepare('fe-1');
    expect(await send('fe-1', update)).to.match(/receive as a logged call yet.*rm-3/);
    await release(stock('call', 2), 'rm-3');
    expect(await send('fe-1', update)).to.equal('done');
    await expectTea(1);
  });

  it("serves an earlier front end after a release has removed `logs: 'call'`", async () => {
    world = await startWorld({ service: stock('call'), replicas: 3, frontends: 1 });
    for (const name of MEMBERS) {
      await release(stock('causal', 2), name);
      expect(await send('fe-1', await prepare('fe-1'))).to.equal('done');
    }
    await expectTea(3);
  });

  it('lets no later build replay such a call after a crash', async () => {
    world = await startWorld({ service: stock('call'), replicas: 3, frontends: 1 });
    await release(stock('causal', 2), ...MEMBERS);
    expect(await send('fe-1', await prepare('fe-1'))).to.equal('done');
    await expectTea(1);
    for (const host of world.replicas) {
      await world.until(host.crash());
      host.service = stock('causal', 2, 12);
      await world.until(host.start());
    }
    await expectTea(1);
  });
});
