/** The outbox sends each update once and in order, or lists it as failed (rule A29). */

import { expect } from 'chai';
import { MemoryDevice, type StorageStep } from '../../lab/sim/hosts/memory-log.js';
import { HearsayError } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import { TAKE_OVER_MS } from '../../src/offline/sending/sender.js';
import { between, cut } from '../world/crowd.js';
import { PLACES } from '../world/updates/places.js';
import { DAY_MS, errorOf, Scene, type Tab } from './scene.js';
import { shopOf } from './shop.js';
import { withoutProof } from '../../src/wire/lookup-proof.js';

const TEA = { item: 'tea' };
const NEVER = new Promise<void>(() => {});

describe('the outbox', function () {
  this.timeout(60_000);

  it('keeps updates through a reload offline, and sends them in order', () =>
    Scene.play(async (scene) => {
      const first = await scene.open({ isOffline: true });
      await first.store.update('create', { ...TEA, label: 'a' });
      await first.store.update('sell', TEA);
      const ticket = await first.store.update('ticket');
      await first.store.update('label', { ...TEA, label: 'b' });
      await first.store.update('label', { ...TEA, label: 'c' });
      first.crash();
      const second = await scene.open({ isOffline: true });
      const { connection, pending } = second.store.status.get();
      expect(connection).to.equal('offline');
      expect(pending.map(({ operation }) => operation).join(' ')).to.equal(
        'create sell ticket label label',
      );
      second.goOnline();
      expect(await second.store.outcome(ticket)).to.include({ outcome: 'done', result: 1 });
      await scene.drained(second);
      expect(await scene.item()).to.deep.equal({ label: 'c', sold: 1, tickets: 1 });
      expect(second.failed).to.deep.equal([]);
    }));

  it('works behind a proxy, as in reactive state', () =>
    Scene.play(async (scene) => {
      const store = new Proxy((await scene.open()).store, {});
      const id = await store.update('create', new Proxy({ ...TEA, label: 'a' }, {}));
      expect(await store.outcome(id)).to.include({ outcome: 'done' });
    }));

  it('lists the invalid arguments of a failed update, also after a reload', () =>
    Scene.play(async (scene) => {
      const first = await scene.open();
      const issues = [{ path: ['label'], message: 'must be text' }];
      const id = await first.store.update('create', { ...TEA, label: 7 as never });
      expect(await first.store.outcome(id)).to.deep.include({ code: 'INVALID', issues });
      first.crash();
      expect((await scene.open()).store.status.get().failed[0]).to.deep.include({ issues });
    }));

  it('gives each stored update one effect, at whichever storage step its tab dies', () =>
    Scene.play(async (scene) => {
      for (let fatal = 1, isReached = true; isReached; fatal++) {
        const [device, item] = [new MemoryDevice(), `item-${fatal}`];
        const tab = scene.newTab();
        let steps = 0;
        const step = () => (++steps === fatal ? (tab.crash(), NEVER) : undefined);
        let isDone = false;
        void scene
          .open({ device, hooks: { before: step, after: step } }, tab)
          .then(async ({ store }) => {
            const ids = await Promise.all([
              store.update('sell', { item }),
              store.update('scan', { item }),
            ]);
            await store.outcome(ids[1]);
            isDone = true;
          });
        await scene.becomes('the crash or the end', () => isDone || steps >= fatal);
        isReached = !isDone;
        if (isDone) expect(fatal).to.be.above(10);
        tab.crash();
        const stored = device.entries.filter(({ text }) => text.includes('"queue"')).length;
        const next = await scene.open({ device });
        await scene.drained(next);
        expect([(await scene.item(item)).sold, next.failed], `step ${fatal}`).to.deep.equal([
          stored,
          [],
        ]);
        await next.store.close();
      }
    }));

  it('lets another tab send what a frozen tab has claimed, and counts it once', () =>
    Scene.play(async (scene) => {
      let thaw = (): void => {};
      const frozen = await scene.open({
        hooks: {
          after: ({ texts }) =>
            texts.some((text) => text.includes('"claim"') && text.includes('"updates"'))
              ? new Promise((resolve) => (thaw = resolve))
              : undefined,
        },
      });
      await Promise.all([frozen.store.update('scan', TEA), frozen.store.update('sell', TEA)]);
      await scene.world.pause(500);
      const other = await scene.open();
      await scene.becomes(
        'the takeover',
        () => other.store.status.get().pending.length === 0,
        TAKE_OVER_MS + 500,
      );
      const before = await scene.item();
      thaw();
      await scene.drained(frozen);
      await scene.world.pause(1000);
      expect(frozen.sentUpdates).to.have.length(2);
      expect(await scene.item())
        .to.deep.equal(before)
        .and.include({ sold: 2 });
    }));

  it('sends each update from one tab while all tabs are healthy', () =>
    Scene.play(async (scene) => {
      const tabs = [await scene.open(), await scene.open(), await scene.open()];
      for (let round = 0; round < 5; round++)
        await Promise.all(
          tabs.map(async ({ store }) => store.outcome(await store.update('sell', TEA))),
        );
      expect(tabs.flatMap(({ sentUpdates }) => sentUpdates)).to.have.length(15);
      expect((await scene.item()).sold).to.equal(15);
    }));

  it('lists a refused update with its dependants, and sends the others', () =>
    Scene.play(async (scene) => {
      await (await scene.client()).update('create', { ...TEA, label: 'theirs' });
      const tab = await scene.open({ isOffline: true });
      const { store } = tab;
      await store.update('sell', TEA);
      const create = await store.update('create', { ...TEA, label: 'mine' });
      const edit = await store.update('label', { ...TEA, label: 'edited' }, { dependsOn: create });
      await store.update('sell', TEA);
      await store.update('sell', TEA, { dependsOn: edit });
      tab.goOnline();
      await scene.drained(tab);
      await store.update('ticket', {}, { dependsOn: create });
      expect(await scene.item()).to.deep.equal({ label: 'theirs', sold: 2, tickets: 0 });
      await store.close();

      const reloaded = await scene.open();
      expect(reloaded.failed).to.deep.equal(
        ['create', 'label', 'sell', 'ticket'].map((name) => `${name} refused REFUSED`),
      );
      const [refused, dependant] = reloaded.store.status.get().failed;
      expect(refused).to.deep.include({
        id: create,
        args: { ...TEA, label: 'mine' },
        message: 'tea exists',
      });
      expect(dependant?.message).to.contain(`depends on the failed update create (${create})`);
      await reloaded.store.dismiss(create);
      expect((await scene.open()).failed).to.have.length(3);
    }));

  it('refuses an update that depends on a dismissed update', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const { store } = tab;
      const done = await store.update('sell', TEA);
      const invalid = await store.update('sell', { ...TEA, count: 101 });
      await scene.drained(tab);
      await store.dismiss(invalid);
      for (const dependsOn of [invalid, done]) await store.update('ticket', {}, { dependsOn });
      await scene.drained(tab);
      expect(tab.failed).to.deep.equal(['ticket refused REFUSED']);
      expect((await scene.item()).tickets).to.equal(1);
    }));

  it('refuses it also after a logout has forgotten the later done updates', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const { store } = tab;
      const done = await store.update('sell', TEA);
      const invalid = await store.update('sell', { ...TEA, count: 101 });
      await store.update('sell', TEA);
      await scene.drained(tab);
      await store.dismiss(invalid);
      await store.erase();
      const next = await scene.open();
      for (const dependsOn of [invalid, done]) await next.store.update('ticket', {}, { dependsOn });
      await scene.drained(next);
      expect(next.failed).to.deep.equal(['ticket refused REFUSED']);
      expect((await scene.item()).tickets).to.equal(1);
    }));

  it('sends an update that depends on a replaced update, whose successor is done and forgotten', () =>
    Scene.play(async (scene) => {
      const type = ({ store }: Tab, label: string) =>
        store.update('label', { ...TEA, label }, { replaces: 'label' });
      const tab = await scene.open({ isOffline: true });
      await tab.store.update('sell', TEA);
      const dependsOn = await type(tab, 'a');
      await type(tab, 'ab');
      tab.goOnline();
      await scene.drained(tab);
      await tab.store.erase();
      const next = await scene.open({ isOffline: true });
      for (const label of ['abc', 'abcd']) await type(next, label);
      await next.store.update('ticket', {}, { dependsOn });
      next.goOnline();
      await scene.drained(next);
      expect(next.failed).to.deep.equal([]);
      expect((await scene.item()).tickets).to.equal(1);
    }));

  it('never sends an update in the batch of the update that it depends on', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open({ isOffline: true });
      const invalid = await tab.store.update('sell', { ...TEA, count: 101 });
      await tab.store.update('sell', TEA, { dependsOn: invalid });
      tab.goOnline();
      await scene.drained(tab);
      expect(tab.failed).to.deep.equal(['sell refused INVALID', 'sell refused REFUSED']);
      expect(tab.sentUpdates).to.have.length(1);
    }));

  it('sends old updates to a new version of the service, or lists them as refused', () =>
    Scene.play(async (scene) => {
      const { world } = scene;
      const tab = await scene.open({ isOffline: true });
      for (const count of [1, 50, 2, 60, 70, 3]) await tab.store.update('sell', { ...TEA, count });
      await tab.store.update('removed' as 'ticket');
      for (const host of [...world.replicas, ...world.frontends]) {
        await host.crash();
        host.service = shopOf(2, 10);
        await host.start();
        await world.pause(3000);
      }
      tab.goOnline();
      await scene.drained(tab);
      expect((await scene.item()).sold).to.equal(6);
      const failed = tab.store.status
        .get()
        .failed.map(({ args, outcome, code }) => [
          'count' in args ? args.count : undefined,
          outcome,
          code,
        ]);
      expect(failed).to.deep.equal(
        [50, 60, 70, undefined].map((count) => [count, 'refused', 'INVALID']),
      );
    }));

  it('reports a forced refusal as definite after a lost reply, and a failed apply as unknown', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      await tab.store.update('ticket');
      await tab.store.outcome(await tab.store.update('ticket'));
      tab.loses = ['failed'];
      await tab.store.update('ticket');
      await tab.store.update('crash');
      await scene.world.pause(1000);
      tab.loses = [];
      await scene.drained(tab);
      expect(tab.sentUpdates.map(({ n }) => n)).to.deep.equal([1, 2, 3, 3, 4]);
      expect(tab.failed).to.deep.equal(['ticket refused REFUSED', 'crash unknown REFUSED']);
    }));

  it('does not run a check again for an update that has taken effect', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      tab.loses = ['updated'];
      const id = await tab.store.update('create', { ...TEA, label: 'a' });
      await scene.world.pause(1000);
      tab.loses = [];
      expect(await tab.store.outcome(id)).to.include({ outcome: 'done' });
    }));

  it('sends unsent updates after 30 days, and learns that an unanswered update is done', async () => {
    const scene = await Scene.start({ snapshotEvery: 1 });
    const { world } = scene;
    const tab = await world.until(scene.open());
    const shown = tab.watch();
    await world.run(1000);
    tab.loses = ['updated', 'answer-changed'];
    await world.until(tab.store.update('sell', TEA));
    await world.run(1000);
    tab.goOffline();
    await world.until(tab.store.update('sell', { ...TEA, count: 10 }));
    await world.until(tab.store.update('label', { ...TEA, label: 'offline' }));
    await world.until(tab.store.update('ticket'));
    await scene.skip(30 * DAY_MS);
    await world.until(
      (await world.until(scene.client())).update('label', { ...TEA, label: 'online' }),
    );
    await world.until(world.crash('rm-1').then(() => world.startReplica('rm-1')));
    await scene.skip(DAY_MS);
    tab.loses = ['time'];
    tab.goOnline();
    await world.run(10_000);
    expect(shown.at(-1)?.guarantee).to.equal('fresh');
    tab.loses = [];
    await world.until(scene.drained(tab));
    await world.until(scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh'));
    expect(tab.failed).to.deep.equal([]);
    expect(await world.until(scene.item())).to.deep.equal({
      label: 'offline',
      sold: 11,
      tickets: 1,
    });
    expect(Math.max(...shown.map(({ value }) => value?.sold ?? 0))).to.equal(11);
    await scene.close();
  });

  it('stamps an update anew if the connection ended before it was sent', async () => {
    const scene = await Scene.start();
    const { world } = scene;
    const tab = scene.newTab();
    let claims = 0;
    const after = async ({ texts }: { texts: readonly string[] }): Promise<void> => {
      if (!texts.some((text) => text.includes('"kind":"claim"')) || ++claims > 1) return;
      tab.goOffline();
      await world.pause(100);
    };
    await world.until(scene.open({ hooks: { after } }, tab));
    const id = await world.until(tab.store.update('sell', TEA));
    await world.run(1000);
    expect([claims, tab.sentUpdates]).to.deep.equal([1, []]);
    await scene.skip(2 * DAY_MS);
    tab.goOnline();
    expect(await world.until(tab.store.outcome(id))).to.include({ outcome: 'done' });
    await scene.close();
  });

  it('waits while the cluster has too few members for its copies', () =>
    Scene.play(
      async (scene) => {
        const tab = await scene.open({ options: { minCopies: 2 } });
        const id = await tab.store.update('sell', TEA);
        await scene.becomes('the reason', () =>
          /only 1 replica/.test(String(tab.store.status.get().error)),
        );
        await scene.world.addReplica().start();
        expect(await tab.store.outcome(id)).to.include({ outcome: 'done', copies: 2 });
      },
      { replicas: 1 },
    ));

  it('stamps nothing while the front ends reach no replica', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      await scene.becomes('a connection', () => tab.store.status.get().connection === 'connected');
      for (const replica of scene.world.replicas) await replica.crash();
      await scene.world.pause(1000);
      await tab.store.update('sell', TEA);
      await scene.becomes('the reason', () =>
        /reaches no replica/.test(String(tab.store.status.get().error)),
      );
      expect(tab.sentUpdates).to.deep.equal([]);
      for (const replica of scene.world.replicas) await replica.start();
      await scene.drained(tab);
      expect(tab.store.status.get().error).to.equal(null);
    }));

  it('keeps showing why it waits for lost data, until it is reset', async () => {
    let device = new MemoryDevice();
    const init = { clusterId: 'samenamenewdata', frontends: 3 } as const;
    await Scene.play(async (scene) => {
      device = scene.device;
      const { store } = await scene.open();
      await store.outcome(await store.update('sell', TEA));
    }, init);
    await Scene.play(
      async (scene) => {
        const { store } = await scene.open({ device });
        await store.update('sell', TEA);
        await scene.becomes(
          'the reason',
          () => /still lacks/.test(String(store.status.get().error)),
          15_000,
        );
        const errors = new Set<string | undefined>();
        store.status.subscribe(
          ({ connection, error }) => connection === 'connected' && errors.add(error?.code),
        );
        await scene.world.pause(30_000);
        expect([...errors]).to.deep.equal(['TIMEOUT']);
        await store.erase({ updates: true });
        const reset = (await scene.open({ device })).store;
        expect(await reset.outcome(await reset.update('sell', TEA))).to.include({
          outcome: 'done',
        });
      },
      { ...init, seed: 2 },
    );
  });

  it('moves to a front end that reaches a majority', () =>
    Scene.play(async (scene) => {
      const { store } = await scene.open();
      await store.outcome(await store.update('sell', TEA));
      await scene.world.pause(1000);
      cut(scene.world, between(['fe-1', 'rm-1'], ['fe-2', 'rm-2', 'rm-3']), 0);
      expect(await store.outcome(await store.update('ticket'))).to.include({ result: 1 });
    }));

  it('reports optimistic functions whose query and update are swapped', () =>
    Scene.play(async (scene) => {
      const { store } = await scene.open({
        options: { optimistic: { sell: { item: () => 1 } } as never },
      });
      await scene.becomes('the error', () =>
        /has no query "sell"/.test(String(store.status.get().error)),
      );
    }));

  it('leaves a frozen front end', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      await tab.store.outcome(await tab.store.update('sell', TEA));
      scene.world.frontend('fe-1').freeze();
      const beganMs = scene.world.scheduler.monotonicMs();
      await tab.store.outcome(await tab.store.update('sell', TEA));
      expect(scene.world.scheduler.monotonicMs() - beganMs).to.be.within(3000, 5000);
    }));

  it('looks an update up when it is sent, and waits while the outside service is down', () => {
    let isUp = false;
    const get = async (url: string) => {
      if (!isUp) throw new HearsayError('UNAVAILABLE', 'the atlas is down');
      return url.endsWith('x') ? { status: 404, body: '' } : { status: 200, body: 'Ayr' };
    };
    const outside = { get, settings: { atlas: 'http://atlas' } };
    return Scene.play(
      async (scene) => {
        const tab = await scene.open();
        for (const code of ['x', 'a'])
          await tab.store.update('move' as 'ticket', { code } as never);
        await scene.becomes('the reason', () =>
          /atlas is down/.test(String(tab.store.status.get().error)),
        );
        isUp = true;
        await scene.drained(tab);
        expect(tab.failed).to.deep.equal(['move refused INVALID']);
        expect(tab.sentUpdates.map(({ args }) => withoutProof(args))).to.deep.equal([
          { code: 'a', town: 'Ayr' },
        ]);
      },
      { service: PLACES, outside },
    );
  });

  it('rejects an update that the storage has not taken, and continues when the storage works', () =>
    Scene.play(async (scene) => {
      let isBroken = false;
      const before = ({ texts }: StorageStep): void => {
        if (isBroken && texts.length > 0)
          throw new HearsayError('UNAVAILABLE', 'the disk is gone', { definite: true });
      };
      const tab = await scene.open({ hooks: { before } });
      const shown = tab.watch();
      await tab.store.outcome(await tab.store.update('sell', TEA));
      isBroken = true;
      expect(await errorOf(tab.store.update('sell', TEA))).to.equal(
        'UNAVAILABLE: the disk is gone',
      );
      expect(tab.store.status.get()).to.deep.include({ pending: [] });
      await (await scene.client()).update('sell', { ...TEA, count: 10 });
      await scene.becomes('a live answer', () => shown.at(-1)?.value?.sold === 11);
      expect(tab.store.status.get().error?.message).to.equal('the disk is gone');
      isBroken = false;
      await tab.store.outcome(await tab.store.update('sell', TEA));
      expect([(await scene.item()).sold, tab.store.status.get().error]).to.deep.equal([12, null]);
    }));

  it('gives the new updates of a copied storage their own ids', () =>
    Scene.play(async (scene) => {
      const original = await scene.open();
      await original.store.outcome(await original.store.update('sell', TEA));
      const device = new MemoryDevice();
      await device.open().exchange(
        0,
        scene.device.entries.map(({ text }) => text),
      );
      for (const { store } of [original, await scene.open({ device })])
        expect(await store.outcome(await store.update('sell', TEA))).to.include({
          outcome: 'done',
        });
      expect((await scene.item()).sold).to.equal(3);
    }));

  it('sends nothing to a cluster that has replaced its own', async () => {
    let device = new MemoryDevice();
    await Scene.play(async (scene) => {
      device = scene.device;
      const tab = await scene.open();
      const shown = tab.watch();
      await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
      tab.goOffline();
      await scene.world.pause(100);
      await tab.store.update('sell', TEA);
    });
    await Scene.play(
      async (scene) => {
        const tab = await scene.open({ device });
        await scene.drained(tab);
        expect(tab.failed).to.deep.equal(['sell refused UNAVAILABLE']);
        expect(tab.store.query('item', TEA).get().value).to.equal(undefined);
        await tab.store.outcome(await tab.store.update('sell', { ...TEA, count: 5 }));
        expect((await scene.item()).sold).to.equal(5);
      },
      { seed: 2 },
    );
  });

  it('is bounded, and stores each update at a constant cost', () =>
    Scene.play(async (scene) => {
      let [written, calls] = [0, 0];
      const tab = await scene.open({
        hooks: { before: ({ texts }) => void (written += texts.join('').length) },
        options: { optimistic: { item: { sell: (value) => (calls++, { ...value }) } } },
      });
      const shown = tab.watch();
      await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
      tab.goOffline();
      await scene.world.pause(100);
      for (let left = LIMITS.outboxUpdates; left > 0; left--) await tab.store.update('sell', TEA);
      expect(calls).to.equal(LIMITS.outboxUpdates);
      expect(written / LIMITS.outboxUpdates).to.be.below(600);
      expect(await errorOf(tab.store.update('sell', TEA))).to.match(
        /^TOO_LARGE: the outbox is full \(10000 updates/,
      );
      expect(scene.device.entries.length).to.be.below(LIMITS.outboxUpdates);
      expect((await scene.open({ isOffline: true })).store.status.get().pending).to.have.length(
        LIMITS.outboxUpdates,
      );
    }));

  for (const operation of ['sell', 'scan'] as const) {
    it(`sends 3,000 updates (${operation}) in less than a tenth of their round trips`, () =>
      Scene.play(async (scene) => {
        const { world } = scene;
        world.network.distanceMs = (from, to) => ([from, to].includes('tab-1') ? 40 : 0);
        const tab = await scene.open({ isOffline: true });
        await Promise.all(Array.from({ length: 3000 }, () => tab.store.update(operation, TEA)));
        tab.goOnline();
        await scene.becomes(
          'an empty outbox',
          () => tab.store.status.get().pending.length === 0,
          (3000 * 80) / 10,
        );
        expect([(await scene.item()).sold, tab.sentUpdates.length]).to.deep.equal([3000, 3000]);
      }));
  }

  it('names the cause of wrong use', () =>
    Scene.play(async (scene) => {
      const { store } = await scene.open();
      const unawaited = store.update('sell', TEA) as never;
      for (const [wrong, words] of [
        [scene.open({ options: { storage: '' } }), /^INVALID: openStore needs the option storage/],
        [
          scene.open({ options: { user: '', token: () => 't' } }),
          /^INVALID: openStore needs the option user/,
        ],
        [
          scene.open({ options: { optimistic: { item: () => 1 } as never } }),
          /^INVALID: optimistic needs a function for each/,
        ],
        [store.update('sell', { item: 1n as never }), /^INVALID: argument item has 1n/],
        [
          store.update('sell', TEA, { dependsOn: unawaited }),
          /^INVALID: dependsOn .* await the update first/,
        ],
        [
          store.update<'ticket'>({ type: 'sell' } as never),
          /^INVALID: the first argument must be the name/,
        ],
        [
          store.update('sell', { item: Array(120_000).fill(0.1) as never }),
          /^TOO_LARGE: the arguments/,
        ],
        [
          scene.open({ options: { optimistc: {} } as never }),
          /^INVALID: .* did you mean optimistic/,
        ],
        [store.update('sell', { item: new Date() as never }), /^INVALID: .* the class Date/],
        [scene.open({ options: { order: 'any' as never } }), /^INVALID: order must be 'queue' or/],
        [scene.open({ options: { keep: 'item' as never } }), /^INVALID: keep must be a list/],
        [scene.open({ options: { cacheVersion: {} as never } }), /^INVALID: cacheVersion must be/],
        [store.withdraw(unawaited), /^INVALID: withdraw takes the id/],
        [store.retry(unawaited), /^INVALID: retry takes the id/],
        [store.outcome('7'), /^INVALID: outcome takes the id/],
      ].map(
        ([promise, pattern]) => [errorOf(promise as Promise<unknown>), pattern as RegExp] as const,
      ))
        expect(await wrong).to.match(words);
      await store.close();
      expect(await errorOf(store.update('sell', TEA))).to.match(
        /^UNAVAILABLE: the store is closed/,
      );
    }));

  it('refuses a storage of a newer format by name, and leaves it unchanged', () =>
    Scene.play(async (scene) => {
      await scene.device.open().exchange(0, ['[9,{}]']);
      expect(await errorOf(scene.open())).to.match(/^VERSION: the offline storage has format 9/);
      expect(scene.device.entries).to.have.length(1);
    }));
});
