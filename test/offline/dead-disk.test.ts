/** A store whose done updates have died with their only disk (rule K13). */

import { expect } from 'chai';
import type { StoredIdentity } from '../../src/server/storage/memory-storage.js';
import { between, cut, mend } from '../world/crowd.js';
import { DAY_MS, Scene, type Step, type Tab } from './scene.js';

const TEA = { item: 'tea' };
const SITES = { replicas: 1, branches: 1, frontends: 1 };
const LINK = between(['br-1'], ['rm-1']);

describe("a store whose updates have died with a branch's disk", function () {
  this.timeout(60_000);
  let tab: Tab;
  let oldDisk: StoredIdentity | null;

  const sell = (count: number): Promise<string[]> =>
    Promise.all(Array.from({ length: count }, () => tab.store.update('sell', TEA)));

  /** The first sale reaches the office, and the link then fails. */
  async function open(scene: Scene): Promise<void> {
    tab = await scene.open({ site: 'br-1' });
    await sell(1);
    await scene.world.pause(2000);
    cut(scene.world, LINK, 0);
  }

  const sellAlone =
    (count: number): Step =>
    async (scene) => {
      await sell(count);
      await scene.drained(tab);
    };

  async function loseDisk({ world }: Scene): Promise<void> {
    await world.crash('br-1');
    oldDisk = world.replica('br-1').copyDisk();
    world.loseDisk('br-1');
    mend(world, LINK);
  }

  async function replace({ world }: Scene): Promise<void> {
    await world.startReplica('br-1');
    await world.pause(30_000);
  }

  it('sends them again, in their order, and with their generated values', () =>
    Scene.play(async (scene) => {
      await open(scene);
      const shown = tab.watch();
      await sell(300);
      await tab.store.update('label', { ...TEA, label: 'first' });
      await tab.store.update('scan', TEA);
      await scene.drained(tab);
      await scene.world.pause(1000);
      const { label } = shown.at(-1)?.value ?? {};
      await loseDisk(scene);
      await sell(1);
      await replace(scene);
      expect(await scene.item()).to.include({ sold: 303, label });
      expect(shown.at(-1)?.value).to.include({ sold: 303, label });
      expect(Math.max(...shown.map(({ value }) => value?.sold ?? 0))).to.equal(303);
      expect(tab.store.status.get()).to.deep.include({ pending: [], failed: [], lost: [] });
    }, SITES));

  it('doubles none if the old disk returns', () =>
    Scene.play(
      [
        open,
        sellAlone(3),
        loseDisk,
        replace,
        async (scene) => {
          const { world } = scene;
          expect(await scene.item()).to.include({ sold: 4 });
          const bodies = tab.sentUpdates.map(({ n, stamp }) => JSON.stringify([n, stamp]));
          expect(new Set(bodies).size, 'one stamp for each id').to.equal(4);
          await world.replica('br-1').shutDown();
          if (oldDisk !== null) world.replica('br-1').putBack(oldDisk);
          await replace(scene);
          expect(world.said.join()).to.include('updates of the previous identity');
          expect(await scene.item()).to.include({ sold: 4 });
        },
      ],
      SITES,
    ));

  it('sends them again after days', () =>
    Scene.play(
      [
        open,
        sellAlone(200),
        loseDisk,
        3 * DAY_MS,
        replace,
        DAY_MS / 12,
        DAY_MS / 12,
        async (scene) => {
          await scene.drained(tab);
          expect(await scene.item()).to.include({ sold: 201 });
          expect(tab.failed).to.deep.equal([]);
        },
      ],
      SITES,
    ));

  for (const [title, reopens] of [
    ['sends those again that a branch without a link has had for days', false],
    ['keeps those across a summary of the log', true],
  ] as const)
    it(title, () =>
      Scene.play(
        [
          open,
          sellAlone(300),
          2 * DAY_MS,
          sellAlone(300),
          async (scene) => {
            if (!reopens) return;
            await tab.store.close();
            tab = await scene.open({ site: 'br-1' });
          },
          loseDisk,
          replace,
          DAY_MS / 12,
          DAY_MS / 12,
          async (scene) => {
            await scene.drained(tab);
            expect(tab.store.status.get()).to.deep.include({ failed: [], lost: [] });
            expect(await scene.item()).to.include({ sold: 601 });
          },
        ],
        SITES,
      ),
    );

  it('counts those whose contents a logout has erased', () =>
    Scene.play(
      [
        open,
        sellAlone(3),
        () => tab.store.erase(),
        loseDisk,
        replace,
        async (scene) => {
          const { store } = await scene.open({ site: 'br-1' });
          await scene.becomes('the report', () => store.status.get().error !== null);
          expect(store.status.get().lost.map(({ count }) => count)).to.deep.equal([3]);
        },
      ],
      SITES,
    ));

  const ABSENCES: Record<string, [leave: Step, comeBack: Step]> = {
    'a branch that was retired while it was away': [
      async ({ world }) => world.until((await world.client(['fe-1'])).retire('br-1')),
      async ({ world }) => {
        mend(world, LINK);
        await world.pause(30_000);
      },
    ],
    'the old disk': [
      async (scene) => {
        await loseDisk(scene);
        await replace(scene);
      },
      async (scene) => {
        await scene.world.replica('br-1').shutDown();
        if (oldDisk !== null) scene.world.replica('br-1').putBack(oldDisk);
        await replace(scene);
      },
    ],
  };

  for (const [absent, [leave, comeBack]] of Object.entries(ABSENCES))
    it(`warns against entering erased updates again while ${absent} may bring them`, () =>
      Scene.play(
        [
          open,
          sellAlone(3),
          () => tab.store.erase(),
          leave,
          async (scene) => {
            const { status } = (await scene.open()).store;
            await scene.becomes('the report', () => status.get().error !== null);
            expect(status.get().error?.message).to.include('wait until each absent branch');
            expect(await scene.item()).to.include({ sold: 1 });
          },
          comeBack,
          async (scene) => expect(await scene.item()).to.include({ sold: 4 }),
        ],
        SITES,
      ));

  it('waits at another site, and sends nothing again, while the branch is only cut off', () =>
    Scene.play(
      [
        open,
        sellAlone(3),
        async (scene) => {
          await tab.store.close();
          tab = await scene.open();
          await sell(1);
          await scene.world.pause(30_000);
          mend(scene.world, LINK);
          await scene.drained(tab);
          expect(tab.sentUpdates).to.have.length(1);
          expect(await scene.item()).to.include({ sold: 5 });
        },
      ],
      SITES,
    ));
});

describe('a store whose update a member has acknowledged alone', function () {
  this.timeout(60_000);
  const OTHERS = ['rm-1', 'rm-2'];
  const ONE_FRONTEND = { replicas: 3, frontends: 1 };

  async function sellAtLoneMember(scene: Scene): Promise<Tab> {
    const tab = await scene.open();
    await scene.world.pause(2000);
    for (const name of OTHERS) await scene.world.crash(name);
    const outcome = await tab.store.outcome(await tab.store.update('sell', TEA));
    expect(outcome).to.include({ outcome: 'done', copies: 1 });
    return tab;
  }

  async function loseMember({ world }: Scene): Promise<void> {
    await world.crash('rm-3');
    world.loseDisk('rm-3');
    await Promise.all(OTHERS.map((name) => world.startReplica(name)));
    await world.pause(5000);
  }

  async function expectSold(scene: Scene, tab: Tab, sold: number): Promise<void> {
    await scene.world.startReplica('rm-3');
    await scene.world.pause(60_000);
    expect(tab.store.status.get()).to.deep.include({ pending: [], failed: [], lost: [] });
    expect(await scene.item()).to.include({ sold });
  }

  it('sends it again on the same connection, also behind a later update', () =>
    Scene.play(async (scene) => {
      const tab = await sellAtLoneMember(scene);
      await loseMember(scene);
      await tab.store.update('sell', TEA);
      await expectSold(scene, tab, 2);
    }, ONE_FRONTEND));

  it('sends it again at its next opening', () =>
    Scene.play(async (scene) => {
      await (await sellAtLoneMember(scene)).store.close();
      await loseMember(scene);
      await expectSold(scene, await scene.open(), 1);
    }, ONE_FRONTEND));

  it('sends nothing again, and stops asking, once the update has a second copy', () =>
    Scene.play(async (scene) => {
      const { world } = scene;
      const tab = await sellAtLoneMember(scene);
      await Promise.all(OTHERS.map((name) => world.startReplica(name)));
      await world.pause(20_000);
      const questions = (): number => tab.sent.filter(({ kind }) => kind === 'client-query').length;
      const asked = questions();
      await world.crash('rm-3');
      world.loseDisk('rm-3');
      await expectSold(scene, tab, 1);
      expect([tab.sentUpdates.length, questions()]).to.deep.equal([1, asked]);
    }, ONE_FRONTEND));

  it('asks only once if the cluster has no other member', () =>
    Scene.play(
      async (scene) => {
        const tab = await scene.open();
        await tab.store.update('sell', TEA);
        await scene.world.pause(60_000);
        expect(tab.sent.filter(({ kind }) => kind === 'client-query')).to.have.length(1);
      },
      { replicas: 1, frontends: 1 },
    ));
});
