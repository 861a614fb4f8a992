/** After weeks away, a store learns what became of its unanswered updates (rule A39). */

import { expect } from 'chai';
import type { StorageStep } from '../../lab/sim/hosts/memory-log.js';
import { between, cut, mend } from '../world/crowd.js';
import { DAY_MS, Scene, type Tab } from './scene.js';

const TEA = { item: 'tea' };
const SMALL = { replicas: 2, frontends: 1, snapshotEvery: 1 };

const FORGOTTEN = { kind: 'absent', result: null, copies: 0 } as const;

type Calls = (store: Tab['store']) => Promise<string>[];

let ids: string[];

const sales: Calls = (store) => Array.from({ length: 20 }, () => store.update('sell', TEA));

/** Sends a batch without getting a reply, and switches the device off. */
const leaveAfter = (calls: Calls, arrives: boolean) => async (scene: Scene) => {
  const tab = scene.newTab();
  const after = ({ texts }: StorageStep): void => {
    if (!arrives && texts.some((text) => text.includes('"claim"'))) tab.goOffline();
  };
  await scene.open({ hooks: { after } }, tab);
  tab.loses = ['updated', 'failed'];
  ids = await Promise.all(calls(tab.store));
  await scene.world.pause(1000);
  tab.crash();
};

/** Another user's ticket expires the results, and the restarts leave only what snapshots have. */
async function workAndRestart(scene: Scene): Promise<void> {
  const { world } = scene;
  await (await scene.client()).update('ticket', {}).catch(() => null);
  for (const { name } of world.replicas) {
    await world.pause(2000);
    await world.crash(name);
    await world.startReplica(name);
  }
}

describe('a store that returns after weeks', function () {
  this.timeout(60_000);

  const ticket: Calls = (store) => [store.update('ticket')];
  const created: Calls = (store) => [store.update('create', { ...TEA, label: 'new' })];
  const done = { outcome: 'done' };
  const unknown = { outcome: 'unknown' };

  for (const [title, calls, arrives, days, outcome, item] of [
    ['learns that its sales are done', sales, true, 90, { ...done, copies: 2 }, { sold: 20 }],
    ['sends the sales that never arrived', sales, false, 90, done, { sold: 20 }],
    ['gets the result of a forced update', ticket, true, 90, { result: 1 }, { tickets: 2 }],
    ['sends a forced update that never arrived', ticket, false, 90, { result: 2 }, { tickets: 2 }],
    ['is not refused by the effect of its own update', created, true, 90, done, { label: 'new' }],
    [
      'takes no failed apply as done',
      ((store) => [store.update('crash')]) as Calls,
      true,
      9,
      unknown,
      { sold: 0 },
    ],
    [
      'lists sales as unknown once the cluster has forgotten them',
      sales,
      true,
      110,
      unknown,
      { sold: 20 },
    ],
  ] as const) {
    it(title, () => {
      async function comeBack(scene: Scene): Promise<void> {
        const tab = await scene.open();
        const shown = tab.watch();
        for (const id of ids) expect(await tab.store.outcome(id)).to.include(outcome);
        expect(await scene.item()).to.include(item);
        await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
        for (const { value } of shown.slice(1)) expect(value).to.include(item);
      }
      return Scene.play(
        [leaveAfter(calls, arrives), days * DAY_MS, workAndRestart, comeBack],
        SMALL,
      );
    });
  }

  for (const [title, calls, item, arrives, lagMs] of [
    ['void sales', sales, { sold: 20 }, false, 0],
    ['done sales', sales, { sold: 20 }, true, 0],
    ['a void creation', created, { label: 'new' }, false, 0],
    ['a done creation', created, { label: 'new' }, true, 0],
    ['void sales on a device whose clock lags', sales, { sold: 20 }, false, 90 * DAY_MS],
    ['done sales on a device whose clock lags', sales, { sold: 20 }, true, 90 * DAY_MS],
  ] as const)
    it(`always shows ${title} once, although one replica has forgotten the store`, () =>
      Scene.play(
        [
          async (scene) => {
            const tab = await scene.open();
            const shown = tab.watch();
            await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
            await tab.store.close();
          },
          leaveAfter(calls, arrives),
          90 * DAY_MS,
          workAndRestart,
          async (scene) => {
            const tab = lagMs > 0 ? scene.newTab().misleadClock(-lagMs) : scene.newTab();
            const { change } = tab;
            let forgetfulAnswers = 0;
            // The sender learns nothing yet, and the watch asks a replica that has forgotten the store.
            tab.loses = ['failed', 'updated'];
            tab.change = (message) => {
              if (message.kind !== 'answered' || message.receipts === undefined)
                return change(message);
              forgetfulAnswers++;
              const updates = message.receipts.updates.map(() => FORGOTTEN);
              const sinceMs = scene.world.scheduler.wallMs();
              const found = updates.map(() => false);
              return { ...message, found, receipts: { ...message.receipts, updates, sinceMs } };
            };
            await scene.open({}, tab);
            const shown = tab.watch();
            await scene.becomes('two answers', () => forgetfulAnswers >= 2);
            tab.loses = [];
            tab.change = change;
            for (const id of ids) expect(await tab.store.outcome(id)).to.include(done);
            await scene.becomes('an answer', () => shown.at(-1)?.guarantee === 'fresh');
            for (const { value } of shown) expect(value).to.include(item);
          },
        ],
        SMALL,
      ));

  it('gets the refusal of a forced update', () =>
    Scene.play(
      [
        workAndRestart,
        workAndRestart,
        leaveAfter(ticket, true),
        9 * DAY_MS,
        workAndRestart,
        async (scene) => {
          const outcome = await (await scene.open()).store.outcome(ids[0] as string);
          expect(outcome).to.include({ outcome: 'refused', message: 'sold out' });
        },
      ],
      SMALL,
    ));

  it('sends no sale again that a cut-off replica may have, and works on meanwhile', () => {
    const far = between(['rm-1'], ['rm-2', 'fe-2']);
    const near = between(['fe-1'], ['rm-2']);
    async function split({ world }: Scene): Promise<void> {
      cut(
        world,
        [...far, ...near, ...between(['tab-1'], ['fe-2']), ...between(['tab-2'], ['fe-1'])],
        0,
      );
      await world.pause(8000);
    }
    async function comeBack(scene: Scene): Promise<void> {
      const tab = await scene.open();
      const shown = tab.watch();
      const later = await tab.store.update('sell', { ...TEA, count: 100 });
      expect(await tab.store.outcome(later)).to.include(done);
      expect(tab.store.status.get().pending).to.have.length(20);
      await scene.becomes('an answer', () => shown.at(-1)?.value?.sold === 120);
      mend(scene.world, [...far, ...near]);
      await scene.drained(tab);
      expect([(await scene.item()).sold, tab.failed]).to.deep.equal([120, []]);
    }
    return Scene.play([split, leaveAfter(sales, true), 3 * DAY_MS, comeBack], { replicas: 2 });
  });
});
