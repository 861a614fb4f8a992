/** An update that must wait holds back only its dependants, and can be withdrawn while it has had no effect (rule A29). */

import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import { between, cut, mend } from '../world/crowd.js';
import { PLACES } from '../world/updates/places.js';
import { changesOf, DAY_MS, Scene, type Tab } from './scene.js';

const TEA = { item: 'tea' };
const OVERTAKING = { options: { order: 'dependencies' } } as const;
const SITE = between(['fe-1', 'fe-2', 'rm-1'], ['rm-2', 'rm-3']);

const waitingIn = ({ store }: Tab): string[] =>
  store.status.get().waiting.map(({ operation, code }) => `${operation} ${code}`);

async function cutOffSite({ world }: Scene): Promise<void> {
  cut(world, SITE, 0);
  await world.pause(8000);
}

describe('an update that must wait', function () {
  this.timeout(60_000);

  it('holds back only its dependants at a site without a majority, through a reload', () =>
    Scene.play(async (scene) => {
      await cutOffSite(scene);
      const first = await scene.open(OVERTAKING);
      const ticket = await first.store.update('ticket');
      await first.store.update('sell', { ...TEA, count: 10 }, { dependsOn: ticket });
      await first.store.outcome(await first.store.update('sell', TEA));
      await first.store.close();
      const tab = await scene.open(OVERTAKING);
      const shown = tab.watch();
      const beganMs = scene.world.scheduler.monotonicMs();
      await tab.store.outcome(await tab.store.update('sell', TEA));
      expect(scene.world.scheduler.monotonicMs() - beganMs).to.be.below(1000);
      const { pending, waiting, error } = tab.store.status.get();
      expect([pending.length, waitingIn(tab), error]).to.deep.equal([
        2,
        ['ticket UNAVAILABLE'],
        null,
      ]);
      expect(waiting[0]?.message).to.match(/needs 2 of 3 .* not rm-2, rm-3/);
      await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'causal');
      mend(scene.world, SITE);
      await scene.drained(tab);
      expect(await scene.item()).to.include({ sold: 12, tickets: 1 });
      expect(
        changesOf(shown.map(({ value }) => value && `${value.sold} ${value.tickets}`)).at(-1),
      ).to.equal('12 1');
      expect([waitingIn(tab), tab.failed]).to.deep.equal([[], []]);
    }));

  it('holds back the whole queue by default, until it is withdrawn', () =>
    Scene.play(async (scene) => {
      await cutOffSite(scene);
      const [tab, other] = [await scene.open(), await scene.open()];
      const shown = tab.watch();
      const ticket = await tab.store.update('ticket');
      await tab.store.update('label', { ...TEA, label: 'paid' }, { dependsOn: ticket });
      await tab.store.update('sell', TEA);
      await scene.world.pause(20_000);
      expect([...tab.sentUpdates, ...other.sentUpdates]).to.deep.equal([]);
      expect(tab.store.status.get().error?.message).to.contain('a forced operation needs');
      const outcome = tab.store.outcome(ticket);
      const results = await Promise.all([tab, other].map(({ store }) => store.withdraw(ticket)));
      expect(results).to.deep.equal([true, true]);
      expect(await outcome).to.include({ outcome: 'refused', message: 'the update was withdrawn' });
      await scene.drained(tab);
      expect(tab.failed).to.deep.equal(['label refused REFUSED']);
      expect(shown.at(-1)?.value).to.deep.equal({ label: '', sold: 1, tickets: 0 });
      mend(scene.world, SITE);
      await scene.world.pause(10_000);
      expect(await scene.item()).to.deep.equal({ label: '', sold: 1, tickets: 0 });
    }));

  for (const [hasExecuted, title] of [
    [false, 'shows once if it has not executed'],
    [true, 'shows once if it has executed'],
  ] as const) {
    it(`cannot be withdrawn in doubt, and ${title}`, () =>
      Scene.play(async (scene) => {
        const tab = await scene.open(OVERTAKING);
        const shown = tab.watch();
        await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
        const late = { kind: 'failed', code: 'TIMEOUT', message: 'late', definite: false } as const;
        tab.change = (message) =>
          message.kind === 'updated' && message.result !== null
            ? { ...late, requestId: message.requestId }
            : message;
        if (!hasExecuted) cut(scene.world, SITE, 0);
        const ticket = await tab.store.update('ticket');
        await tab.store.outcome(await tab.store.update('sell', TEA));
        expect([tab.sentUpdates[0]?.operation, await tab.store.withdraw(ticket)]).to.deep.equal([
          'ticket',
          false,
        ]);
        await (await scene.client()).update('sell', { ...TEA, count: 10 });
        await scene.becomes("another user's sale", () => shown.at(-1)?.value?.sold === 11);
        expect(shown.at(-1)?.isOptimistic).to.equal(!hasExecuted);
        tab.change = (message) => message;
        mend(scene.world, SITE);
        expect(await tab.store.outcome(ticket)).to.include({ outcome: 'done', result: 1 });
        await scene.becomes('the real answer', () => shown.at(-1)?.isOptimistic === false);
        expect(changesOf(shown.map(({ value }) => value?.tickets))).to.deep.equal([
          undefined,
          0,
          1,
        ]);
      }));
  }

  it('delays no other update while its lookup hangs, and no other lookup while it fails', async () => {
    let pause: (ms: number) => Promise<void>;
    const down = new Set(['a', 'b']);
    const get = async (url: string) => {
      if (!down.has(url.slice(-1))) return { status: 200, body: 'Ayr' };
      await pause(2500);
      throw new HearsayError('UNAVAILABLE', 'the atlas is down');
    };
    await Scene.play(
      async (scene) => {
        const { world } = scene;
        pause = (ms) => world.pause(ms);
        const tab = await scene.open({ options: { ...OVERTAKING.options, optimistic: {} } });
        const move = (code: string) => tab.store.update('move' as 'ticket', { code } as never);
        const [, second] = [await move('a'), await move('b')];
        await scene.becomes('two reasons', () => waitingIn(tab).length === 2);
        for (let round = 0; round < 10; round++) {
          const beganMs = world.scheduler.monotonicMs();
          await tab.store.outcome(await move('c'));
          expect(world.scheduler.monotonicMs() - beganMs).to.be.below(500);
          await world.pause(700);
        }
        down.delete('b');
        expect(await tab.store.outcome(second)).to.include({ outcome: 'done' });
        expect(waitingIn(tab)).to.deep.equal(['move UNAVAILABLE']);
      },
      { service: PLACES, outside: { get, settings: { atlas: 'http://atlas' } } },
    );
  });

  for (const [order, title] of [
    [undefined, 'in the order of the queue'],
    ['dependencies', 'in the order of the dependencies'],
  ] as const) {
    it(`waits days for room at the quota, ${title}`, () => {
      const tuning = { quotaBytes: 1 };
      async function meetQuota(scene: Scene): Promise<void> {
        const tab = await scene.open({ isOffline: true, options: { ...(order && { order }) } });
        const labels = Array.from({ length: 300 }, (_, index) => String(index));
        await Promise.all(labels.map((label) => tab.store.update('label', { ...TEA, label })));
        const last = await tab.store.update('ticket');
        tab.goOnline();
        await scene.world.pause(10_000);
        const { waiting, error } = tab.store.status.get();
        expect(waiting).to.have.length(order === undefined ? 0 : 301);
        expect([(error ?? waiting[0])?.code, tab.failed]).to.deep.equal(['TOO_LARGE', []]);
        const isPausing = () => scene.device.entries.at(-1)?.text.includes('"report"') === true;
        await scene.becomes('a pause', isPausing);
        expect(await tab.store.withdraw(last)).to.equal(true);
        await tab.store.close();
      }
      async function raiseQuota(scene: Scene): Promise<void> {
        tuning.quotaBytes = 2 ** 30;
        await scene.world.crash('rm-1');
        await scene.world.startReplica('rm-1');
        const tab = await scene.open({ options: { ...(order && { order }) } });
        await scene.drained(tab);
        expect(tab.failed).to.deep.equal([]);
        expect(await scene.item()).to.include({ label: '299', tickets: 0 });
      }
      return Scene.play([meetQuota, 2 * DAY_MS, raiseQuota], { replicas: 1, tuning });
    });
  }

  it('leaves a bounded number of updates in doubt, if every update waits', () =>
    Scene.play(async (scene) => {
      await cutOffSite(scene);
      const options = { ...OVERTAKING.options, minCopies: 2, timeoutMs: 200 } as const;
      const tab = await scene.open({ options });
      await Promise.all(Array.from({ length: 400 }, () => tab.store.update('sell', TEA)));
      await scene.world.pause(40_000);
      const sent = new Set(tab.sentUpdates.map(({ n }) => n));
      expect(sent.size).to.be.within(LIMITS.outboxBatch + 1, LIMITS.soughtUpdates);
      mend(scene.world, SITE);
      await scene.drained(tab);
      expect((await scene.item()).sold).to.equal(400);
    }));

  for (const code of ['OVERLOADED', 'UNAVAILABLE'] as const) {
    it(`starves no update of its operation that has once met ${code}`, () =>
      Scene.play(async (scene) => {
        const tab = await scene.open(OVERTAKING);
        let isBusy = true;
        tab.change = (message) => {
          if (message.kind !== 'updated') return message;
          const { requestId } = message;
          const isFirst = tab.sentUpdates.findLast((each) => each.requestId === requestId)?.n === 1;
          const failed = { kind: 'failed', requestId, message: 'later', definite: false } as const;
          return isFirst || isBusy ? { ...failed, code: isFirst ? 'UNAVAILABLE' : code } : message;
        };
        for (let left = 8; left > 0; left--) await tab.store.update('sell', TEA);
        await scene.becomes('eight reasons', () => waitingIn(tab).length === 8);
        isBusy = false;
        await scene.becomes('one reason', () => waitingIn(tab).length === 1);
      }));
  }

  it('sends no update whose call an older tab has rejected, because it could not read the log', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open(OVERTAKING);
      const entry = { kind: 'queue', operation: 'sell', timeMs: 0, dependsOn: null };
      const queueInOlderTab = (count: number) =>
        scene.device
          .open()
          .exchange(0, [JSON.stringify([1, { ...entry, args: { ...TEA, count } }])]);
      await queueInOlderTab(10);
      await tab.store.update('sell', TEA);
      await queueInOlderTab(50);
      await tab.store.update('sell', TEA);
      await scene.drained(tab);
      expect([(await scene.item()).sold, tab.failed]).to.deep.equal([12, []]);
    }));

  it('leaves the log in format 1 until the application uses something new', () =>
    Scene.play(
      async (scene) => {
        const { store } = await scene.open({ options: { cacheVersion: 2, keep: ['item'] } });
        const formats = () => new Set(scene.device.entries.map(({ text }) => text[1]));
        store.query('item', TEA).subscribe(() => {});
        const sale = await store.update('sell', TEA, { edits: 'tea' });
        await scene.world.pause(3000);
        expect([...formats()]).to.deep.equal(['1']);
        await store.withdraw(sale);
        await store.erase();
        expect([...formats()]).to.deep.equal(['2']);
      },
      { replicas: 1, tuning: { quotaBytes: 1 } },
    ));
});
