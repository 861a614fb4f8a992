/** A prepared update takes effect once, whichever clients send it (rule A28). */

import { expect } from 'chai';
import type { PreparedUpdate } from '../../src/client/api.js';
import { Api } from '../../src/server/http/api.js';
import { after, ask } from '../server/api/support.js';
import { DAY_MS, errorOf, Scene } from './scene.js';
import { SHOP } from './shop.js';

const TEA = { item: 'tea' };

describe('a prepared update', function () {
  this.timeout(60_000);

  it('takes effect once, from several clients at several front ends', () =>
    Scene.play(async (scene) => {
      const { world } = scene;
      const clients = ['fe-1', 'fe-2'].map((name) => world.newClient([name]).client);
      const author = await scene.client();
      const results = [];
      for (const [operation, args] of [
        ['create', { ...TEA, label: 'a' }],
        ['scan', TEA],
        ['sell', TEA],
        ['ticket', {}],
      ] as const) {
        const stored = JSON.parse(
          JSON.stringify(await author.prepare(operation, args)),
        ) as PreparedUpdate;
        // A later stamp exists by now, so an ordinary update would be sent back.
        await author.update('label', { item: 'milk', label: operation });
        await Promise.all(clients.map((client) => client.send(stored)));
        results.push((await author.send(stored)).result);
      }
      expect(results).to.deep.equal([null, null, null, 1]);
      expect(await scene.item()).to.include({ sold: 2, tickets: 1 });
    }));

  it('wins over earlier updates, and leaves the bursts and numbers of its sender intact', () =>
    Scene.play(async (scene) => {
      const { world } = scene;
      world.network.distanceMs = (from, to) => ([from, to].includes('far') ? 40 : 0);
      const host = world.newClient([], {}, 'far');
      host.stepClock(-DAY_MS);
      await host.client.ready();
      await (await scene.client()).update('label', { ...TEA, label: 'earlier' });
      await host.client.send(await host.client.prepare('label', { ...TEA, label: 'later' }));
      const beganMs = world.scheduler.monotonicMs();
      await Promise.all(Array.from({ length: 50 }, () => host.client.update('sell', TEA)));
      expect(world.scheduler.monotonicMs() - beganMs).to.be.below(5 * 80);
      expect(await scene.item()).to.include({ label: 'later', sold: 50 });
    }));

  it('depends on what its author had seen', () =>
    Scene.play(async (scene) => {
      const [author, sender] = [await scene.client(), await scene.client()];
      const { timestamp } = await author.update('ticket');
      const sent = await sender.send(await author.prepare('sell', TEA));
      expect(sent.timestamp['!0']).to.equal(timestamp['!0']);
    }));

  it('lets the timestamps of its senders shrink again, also over HTTP', () =>
    Scene.play(
      async (scene) => {
        const { world } = scene;
        const client = await scene.client();
        const frontend = world.frontend('fe-1').driver?.here;
        if (frontend === undefined) throw new Error('fe-1 does not run');
        const api = new Api({
          service: SHOP,
          scheduler: world.scheduler,
          random: world.random,
          frontend,
        });
        let headers = {};
        const sizes = [];
        for (let starts = 0; starts < 70; starts++) {
          await client.send(await client.prepare('sell', TEA));
          const key = { 'idempotency-key': (await ask(api, '/v1/key')).body.trim() };
          const seen = after(
            await ask(api, '/v1/update/sell', { body: TEA, headers: { ...key, ...headers } }),
          );
          headers = seen;
          sizes.push([
            Object.keys(client.timestamp).length,
            String(seen['hearsay-timestamp']).split('+').length,
          ]);
          await world.crash('rm-1');
          await world.startReplica('rm-1');
          await world.pause(2000);
        }
        expect(Math.min(...(sizes[60] ?? []))).to.be.above(60);
        expect(Math.max(...(sizes.at(-1) ?? []))).to.be.below(10);
      },
      { replicas: 1, frontends: 1 },
    ));

  it('is prepared although a front end dies', () =>
    Scene.play(async (scene) => {
      const client = await scene.client();
      const prepared = client.prepare('sell', TEA);
      scene.world.crashFrontend('fe-1');
      expect((await client.send(await prepared)).copies).to.equal(2);
    }));

  it('names the cause if it is changed, unknown or from another cluster', () =>
    Scene.play(async (scene) => {
      const client = await scene.client();
      const prepared = await client.prepare('sell', TEA);
      await client.send(prepared);
      const send = (change: object) => errorOf(client.send({ ...prepared, ...change }));
      expect(await send({ args: { item: 'milk' } })).to.match(
        /^INVALID: .* was sent before with other contents/,
      );
      expect(await send({ key: 'mine' })).to.match(
        /^INVALID: send takes the object that prepare returned/,
      );
      expect(await errorOf(client.send('sell' as never))).to.match(
        /^INVALID: send takes the object/,
      );
      expect(await send({ timestamp: 'other/0.0/0/' })).to.match(
        /^INVALID: the update was prepared at cluster other/,
      );
      expect(await errorOf(client.prepare('sel'))).to.equal(
        'INVALID: shop has no update "sel"; did you mean sell?',
      );
    }));
});
