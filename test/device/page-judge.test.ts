/** The page's own service judges a pending update, beside a cluster that may run another version (rule A47). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService, type Service } from '../../src/engine/service/define.js';
import type { Store } from '../../src/offline/api.js';
import { DAY_MS } from '../offline/scene.js';
import { RowScene, type RowTab } from './scene.js';

const [about, ordering, text] = ['A test', 'causal', z.string()] as const;
const key = { ws: text, id: text };

/** Version 2 has one more argument. */
const reportsOf = (version: number, hasUrgent = version > 1): Service =>
  defineService({
    ...{ name: 'reports', version, migrations: version > 1 ? { 2: '' } : {} },
    tables: {
      reports: { key, columns: { notes: text.max(20).default('') } },
    },
    scopes: {
      workspace: {
        by: ['ws'],
        tables: ['reports'],
        queries: ['all'],
        allow: () => true,
      },
    },
    queries: {
      all: {
        about,
        args: z.object({ ws: text }),
        run: (db, { ws }) => db.all('SELECT * FROM reports WHERE ws = ? ORDER BY id', [ws]),
      },
    },
    updates: {
      start: {
        ...{ about, ordering },
        args: z.object({
          ...key,
          notes: text.optional(),
          title: text.max(5).default(''),
          ...(hasUrgent && { urgent: z.boolean().optional() }),
        }),
        apply: (db, { ws, id, notes }) => db.put('reports', { ws, id, notes }),
      },
      write: {
        ...{ about, ordering, args: z.object({ ...key, notes: text }) },
        apply: (db, { notes, ...row }) => db.patch('reports', row, { notes }),
      },
    },
  });

const [FIRST, SECOND] = [reportsOf(1), reportsOf(2)];

interface Page extends RowTab {
  readonly rows: RowScene;
  readonly call: (operation: string, args: object) => Promise<string>;
}

type Init = NonNullable<Parameters<RowScene['open']>[0]>;

/** The first step begins offline, with the report `old` on the device. */
function play(init: Init, ...steps: (number | ((page: Page) => Promise<void>))[]): Promise<void> {
  let page: Page;
  async function begin(rows: RowScene): Promise<void> {
    await rows.update('start', { id: 'old' });
    const opened = await rows.open(init);
    const shown = opened.watch('all');
    await rows.agrees(shown, 'all');
    opened.tab.goOffline();
    page = {
      ...{ ...opened, rows },
      call: (operation, args) => opened.store.update(operation, { ws: 'w', ...args }),
    };
  }
  const rest = steps.map((step) => (typeof step === 'number' ? step : () => step(page)));
  return RowScene.playIn({ service: FIRST }, begin, ...rest);
}

const failedOf = ({ status }: Store) => status.get().failed.map(({ operation }) => operation);

type Sender = Pick<Page, 'tab' | 'rows' | 'store'>;

async function send({ tab, rows, store }: Sender): Promise<void> {
  tab.goOnline();
  await rows.drained(store);
}

async function storedNotes({ rows }: Sender): Promise<string[]> {
  return ((await rows.query('all')) as { notes: string }[])
    .map(({ notes }) => notes)
    .filter(Boolean);
}

describe('an update of a page that has shipped before its cluster', () => {
  for (const [order, meanwhile] of [
    [undefined, ['other']],
    ['dependencies', ['other']],
    ['queue', []],
  ] as const) {
    it(`waits for the upgrade with the later updates of its rows (order ${order})`, () =>
      play(
        { service: SECOND, order },
        async (page) => {
          const { rows, store, call } = page;
          await call('start', { id: 'new', urgent: true });
          await call('write', { id: 'new', notes: 'tiles' });
          await call('start', { id: 'new', notes: 'anew' });
          await call('write', { id: 'old', notes: 'other' });
          page.tab.goOnline();
          await rows.scene.becomes('a reason', () => {
            const { error, waiting, pending } = store.status.get();
            return (
              (waiting[0] ?? error)?.code === 'VERSION' && pending.length === 4 - meanwhile.length
            );
          });
          await rows.scene.world.pause(10_000);
          expect(await storedNotes(page)).to.deep.equal(meanwhile);
        },
        2 * DAY_MS,
        async (page) => {
          await page.rows.release(SECOND);
          await page.rows.drained(page.store);
          expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([
            [],
            ['anew', 'other'],
          ]);
        },
      ));
  }

  const URGENT = reportsOf(1, true);

  it('also waits for a new argument of the same version', () =>
    play({ service: URGENT }, async (page) => {
      await page.call('start', { id: 'new', notes: 'tiles', urgent: true });
      page.tab.goOnline();
      await page.rows.scene.becomes('a wait', () => page.store.status.get().error !== null);
      await page.rows.release(URGENT);
      await page.rows.drained(page.store);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['tiles']]);
    }));

  for (const isReloaded of [false, true])
    it(`is listed if the cluster has dropped its argument (reloaded: ${isReloaded})`, () =>
      play({ service: URGENT, order: 'queue' }, async (page) => {
        await page.rows.release(URGENT);
        await page.call('start', { id: 'early', ...(isReloaded && { urgent: true }) });
        await send(page);
        page.tab.goOffline();
        await page.call('start', { id: 'new', urgent: true });
        await page.call('write', { id: 'old', notes: 'other' });
        await page.rows.release(FIRST);
        if (isReloaded) await page.store.close();
        const reloaded = isReloaded && (await page.rows.open({ service: URGENT, order: 'queue' }));
        const sender = { ...page, ...reloaded };
        await send(sender);
        expect([failedOf(sender.store), await storedNotes(page)]).to.deep.equal([
          ['start'],
          ['other'],
        ]);
      }));

  it("is refused if the page's service rejects it too", () =>
    play({ service: SECOND }, async (page) => {
      await page.call('start', { id: 'new', urgent: 'very' });
      await send(page);
      expect(failedOf(page.store)).to.deep.equal(['start']);
    }));
});

describe("an update that the page's own schema rejects", () => {
  const FAULTS = [
    ['an argument', { title: 'too long' }, 'title must be'],
    ['a column', { notes: 'x'.repeat(21) }, 'notes cannot be'],
  ] as const;
  for (const [part, args, cause] of FAULTS) {
    it(`is reported without a network for ${part}, and the edits of its row are listed`, () =>
      play({}, async (page) => {
        await page.call('start', { id: 'new', ...args });
        expect(page.store.status.get().error).to.include({ code: 'INVALID' });
        expect(page.store.status.get().error?.message).to.include(cause);
        await page.call('write', { id: 'new', notes: 'tiles' });
        await send(page);
        expect([page.store.status.get().error, failedOf(page.store)]).to.deep.equal([
          null,
          ['start', 'write'],
        ]);
      }));
  }
});
