/** A device makes `random` final only if every replica can execute its mark (rule A24). */

import { expect } from 'chai';
import { z } from 'zod';
import { applyContextOf } from '../../src/engine/contract/apply-context.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import type { QueryState } from '../../src/offline/api.js';
import { withMark } from '../../src/wire/random-mark.js';
import { RowScene } from './scene.js';

const [about, text] = ['A test', z.string()];

const VOUCHERS: Service = defineService({
  ...{ name: 'vouchers', version: 1, edition: 3 },
  tables: { vouchers: { key: { ws: text, code: text }, columns: { luck: z.number() } } },
  scopes: { shop: { by: ['ws'], tables: ['vouchers'], queries: ['all'], allow: () => true } },
  queries: {
    all: {
      ...{ about, args: z.object({ ws: text }) },
      run: (db, { ws }) => db.all('SELECT * FROM vouchers WHERE ws = ? ORDER BY code', [ws]),
    },
  },
  updates: {
    issue: {
      ...{ about, ordering: 'causal', args: z.object({ ws: text }) },
      check: (_, args) => void expect(args).to.have.keys('ws'),
      apply: (db, args, { random }) =>
        db.put('vouchers', { ...args, code: random().toFixed(4), luck: Math.random() }),
    },
  },
});

const earlierScopes = {
  ...(VOUCHERS.scopes as NonNullable<Service['scopes']>),
  followsMark: false,
};
/** As release 0.4.0 defines the service. */
const EARLIER: Service = { ...VOUCHERS, scopes: earlierScopes };

const vouchersIn = (shown: readonly QueryState[]) => shown.at(-1)?.value as object[];

async function restart({ scene }: RowScene, name: string, service: Service): Promise<void> {
  const { replicas, branches } = scene.world;
  for (const host of [...replicas, ...branches].filter((each) => each.name === name)) {
    await host.shutDown();
    host.service = service;
    await host.start();
  }
  await scene.world.pause(5000);
}

/** Issues a voucher offline, and returns the vouchers that the page has shown for it and that the cluster has made of it. */
async function issue(rows: RowScene): Promise<{ shown: object[]; stored: object[] }> {
  const { tab, store, watch } = await rows.open({ service: VOUCHERS });
  const states = watch('all');
  await rows.agrees(states, 'all');
  const known = JSON.stringify(vouchersIn(states));
  const added = () => vouchersIn(states).filter((each) => !known.includes(JSON.stringify(each)));
  tab.goOffline();
  await store.update('issue', { ws: 'w' });
  const shown = added();
  expect(store.status.get().pending[0]?.args).to.deep.equal({ ws: 'w' });
  await rows.scene.world.pause(5000);
  tab.goOnline();
  await rows.drained(store);
  await rows.agrees(states, 'all');
  const stored = added();
  await store.close();
  expect(stored).to.have.length(1);
  return { shown, stored };
}

describe('the random numbers of a pending update', () => {
  for (const [name, init] of [
    ['rm-2', {}],
    ['br-1', { branches: 1 }],
  ] as const) {
    it(`stay hidden while ${name} would draw others, and are final after its upgrade`, () =>
      RowScene.playIn({ ...init, service: VOUCHERS }, async (rows) => {
        await restart(rows, name, EARLIER);
        expect((await issue(rows)).shown).to.deep.equal([]);
        await restart(rows, name, VOUCHERS);
        const { shown, stored } = await issue(rows);
        expect(shown).to.deep.equal(stored);
        // A replay draws the same numbers.
        const before = await rows.query('all');
        await rows.release(VOUCHERS);
        expect(await rows.query('all')).to.deep.equal(before);
      }));
  }

  for (const kind of ['addReplica', 'addBranch'] as const) {
    it(`let an earlier release join after a mark, and then stay hidden (${kind})`, () =>
      RowScene.playIn({ service: VOUCHERS, members: 'founded' }, async (rows) => {
        expect((await issue(rows)).shown).to.have.length(1);
        const { world } = rows.scene;
        const host = world[kind]();
        host.service = EARLIER;
        await host.start();
        await world.pause(15_000);
        expect(host.isMember).to.equal(true);
        expect((await issue(rows)).shown).to.deep.equal([]);
      }));
  }

  it('have a mark that enters no log while a member cannot execute it', () =>
    RowScene.playIn({ service: VOUCHERS }, async (rows) => {
      await restart(rows, 'rm-2', EARLIER);
      const error = await rows.update('issue', withMark({})).catch((each: unknown) => each);
      expect(error).to.include({ code: 'VERSION', definite: true });
    }));

  it('have a mark that the change feed omits', () =>
    RowScene.playIn({ service: VOUCHERS, keepHistoryMs: 60_000 }, async (rows) => {
      await issue(rows);
      const changes = [];
      for await (const { args } of (await rows.scene.client()).changes()) changes.push(args);
      expect(changes).to.deep.equal([{ ws: 'w' }]);
    }));

  it('follow from the id alone, in the same way in every release', () => {
    const drawn = (stamp: string) =>
      applyContextOf({ user: 'ann', id: 'session1:1', stamp, isMarked: true }).random();
    expect(drawn('a')).to.equal(drawn('b')).and.equal(0.20315659876980519);
  });
});
