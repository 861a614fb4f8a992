/** No edit ends as done because its row is missing (rule A47). */

import { expect } from 'chai';
import { z } from 'zod';
import { MemoryLogs } from '../../lab/sim/hosts/memory-logs.js';
import { refuse } from '../../src/base/refusal.js';
import type { ApplyContext } from '../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import type { Store } from '../../src/offline/api.js';
import { DAY_MS } from '../offline/scene.js';
import { backUp } from '../../lab/sim/scenarios/restore.js';
import { recordWarnings, RowScene, type RowTab } from './scene.js';

const [about, ordering, text] = ['A test', 'causal', z.string()] as const;
const key = { ws: text, id: text };

const KEYS: Record<string, (context: ApplyContext) => string> = {
  stamp: ({ stamp }) => stamp,
  random: ({ random }) => random().toString(36).slice(2, 8),
  own: ({ id }) => id,
  time: ({ timeMs }) => new Date(timeMs).toISOString(),
  ms: ({ timeMs }) => String(timeMs),
  second: ({ timeMs }) => new Date(timeMs).toISOString().slice(0, 19),
  day: ({ timeMs }) => new Date(timeMs).toISOString().slice(0, 10),
};

let isClosed = false;
const check = () => (isClosed ? refuse('closed') : undefined);

/** Version 2 has one more argument, and one more update. */
const reportsOf = (version: number, hasUrgent = version > 1): Service =>
  defineService({
    ...{ name: 'reports', edition: 3, version, migrations: version > 1 ? { 2: '' } : {} },
    tables: {
      reports: { key, columns: { notes: text.max(20).default('') } },
      cards: { key, counters: ['points'] },
      photos: { key, columns: { link: text } },
    },
    scopes: {
      workspace: {
        by: ['ws'],
        tables: ['reports', 'photos', 'cards'],
        queries: ['all'],
        allow: () => true,
      },
    },
    queries: {
      all: {
        about,
        args: z.object({ ws: text, table: text.default('reports') }),
        run: (db, { ws, table }) => db.all(`SELECT * FROM ${table} WHERE ws = ? ORDER BY id`, [ws]),
      },
    },
    updates: {
      start: {
        ...{ about, ordering, check },
        args: z.object({
          ...key,
          notes: text.optional(),
          // A default is part of the digest in a stamp.
          title: text.max(5).default(''),
          ...(hasUrgent && { urgent: z.boolean().optional() }),
        }),
        apply: (db, { ws, id, notes }, context) =>
          db.put('reports', { ws, id: KEYS[id]?.(context) ?? id, notes }),
      },
      share: {
        ...{ about, ordering, check, args: z.object({ ws: text }) },
        apply(db, { ws }, { random }) {
          const id = String(random());
          for (const each of [ws, 'other']) db.put('reports', { ws: each, id });
        },
      },
      book: {
        ...{ about, ordering: 'forced', args: z.object(key) },
        apply(db, { ws, id }, context) {
          if (id === 'reading') db.get('SELECT 1');
          const isOwn = id === 'own' || id === 'reading';
          return check() ?? db.put('reports', { ws, id: isOwn ? context.id : id }) ?? null;
        },
      },
      approve: {
        ...{ about, ordering: 'forced', args: z.object({ ...key, notes: text }) },
        apply: (db, { notes, ...row }) => db.patch('reports', row, { notes }) ?? null,
      },
      write: {
        ...{ about, ordering, args: z.object({ ...key, notes: text }) },
        apply: (db, { notes, ...row }) => db.patch('reports', row, { notes }),
      },
      writeToday: {
        ...{ about, ordering, args: z.object({ ws: text, notes: text }) },
        apply: (db, { ws, notes }, context) =>
          db.patch('reports', { ws, id: KEYS['day']?.(context) ?? '' }, { notes }),
      },
      register: {
        about,
        ordering,
        check,
        args: z.object(key),
        apply: (db, card) => db.put('cards', card),
      },
      sell: {
        ...{ about, ordering, args: z.object(key) },
        apply(db, { ws, id }, context) {
          const card = { ws, id: KEYS[id]?.(context) ?? id };
          db.put('reports', { ws, id: context.id, notes: 'sold' });
          if (id === 'day') db.ensure('cards', card);
          if (id === 'patched') db.patch('reports', card, { notes: 'seen' });
          else db.add('cards', card, { points: 1 });
        },
      },
      ensureDay: {
        ...{ about, ordering, args: z.object({ ws: text, link: text, sells: z.boolean() }) },
        apply(db, { ws, link, sells }, context) {
          db.ensure('photos', {
            ws,
            id: KEYS['day']?.(context) ?? '',
            link: KEYS[link]?.(context) ?? link,
          });
          if (sells) db.put('reports', { ws, id: context.id, notes: 'sold' });
        },
      },
      mark: {
        ...{ about, ordering, args: z.object({ ws: text, by: text, link: text, also: text }) },
        apply(db, { ws, by, link, also }, context) {
          const marker = { ws, id: KEYS[by]?.(context) ?? '' };
          if (link === '') db.put('cards', marker);
          else db.put('photos', { ...marker, link });
          if (also === 'put') db.put('reports', { ws, id: context.id, notes: 'sold' });
          if (also === 'patch') db.patch('reports', { ws, id: 'old' }, { notes: 'seen' });
          if (also === 'remove') db.remove('reports', { ws, id: 'old' });
        },
      },
      drop: {
        ...{ about, ordering, args: z.object(key) },
        apply: (db, row) => db.remove('reports', row),
      },
      attach: {
        ...{ about, ordering, args: z.object({ ...key, link: text }) },
        apply: (db, photo) => db.put('photos', photo),
      },
    },
  });

const [FIRST, SECOND] = [reportsOf(1), reportsOf(2)];

interface Page extends RowTab {
  readonly rows: RowScene;
  readonly call: (operation: string, args: object) => Promise<string>;
  /** The ids of the reports that the page shows. */
  readonly shownIds: () => string[];
}

type Init = NonNullable<Parameters<RowScene['open']>[0]>;

/** The first step begins offline, with the report `old` on the device. */
function play(init: Init, ...steps: (number | ((page: Page) => Promise<void>))[]): Promise<void> {
  let page: Page;
  async function begin(rows: RowScene): Promise<void> {
    isClosed = false;
    await rows.update('start', { id: 'old' });
    const opened = await rows.open(init);
    const shown = opened.watch('all');
    await rows.agrees(shown, 'all');
    opened.tab.goOffline();
    page = {
      ...{ ...opened, rows },
      call: (operation, args) => opened.store.update(operation, { ws: 'w', ...args }),
      shownIds: () => ((shown.at(-1)?.value ?? []) as { id: string }[]).map(({ id }) => id),
    };
  }
  const rest = steps.map((step) => (typeof step === 'number' ? step : () => step(page)));
  return RowScene.playIn({ service: FIRST }, begin, ...rest);
}

const failedOf = ({ status }: Store) => status.get().failed.map(({ operation }) => operation);

const newIdIn = ({ shownIds }: Page): string => shownIds().find((each) => each !== 'old') ?? '';

type Sender = Pick<Page, 'tab' | 'rows' | 'store'>;

async function send({ tab, rows, store }: Sender): Promise<void> {
  tab.goOnline();
  await rows.drained(store);
}

/** Sends most of the queue, and leaves the last updates to a new tab. */
async function reloadNearEnd({ tab, rows, store }: Sender): Promise<Sender> {
  const { pending } = store.status.get();
  const sent = store.outcome(pending.at(-15)?.id ?? '');
  tab.goOnline();
  await sent;
  tab.goOffline();
  expect(store.status.get().pending.length).to.be.above(1);
  await store.close();
  return { rows, ...(await rows.open()) };
}

async function retryAll(page: Sender): Promise<void> {
  for (const { id } of page.store.status.get().failed) await page.store.retry(id);
  await send(page);
}

async function storedNotes({ rows }: Sender): Promise<string[]> {
  return ((await rows.query('all')) as { notes: string }[])
    .map(({ notes }) => notes)
    .filter(Boolean);
}

describe('the edit of a row that a pending update creates', () => {
  recordWarnings();

  for (const order of [undefined, 'dependencies'] as const) {
    for (const creator of ['start', 'book']) {
      it(`is listed with a refused ${creator}, and a retry restores the row (order ${order})`, () =>
        play({ order }, async (page) => {
          await Promise.all([
            page.call(creator, { id: 'new' }),
            page.call('write', { id: 'new', notes: 'tiles' }),
          ]);
          await page.call('write', { id: 'old', notes: 'other' });
          isClosed = true;
          await send(page);
          expect(failedOf(page.store)).to.deep.equal([creator, 'write']);
          expect(page.store.status.get().failed[1]).to.deep.include({
            outcome: 'refused',
            args: { ws: 'w', id: 'new', notes: 'tiles' },
          });
          isClosed = false;
          await retryAll(page);
          expect(await storedNotes(page)).to.deep.equal(['tiles', 'other']);
        }));
    }
  }

  it('is listed also if it is forced', () =>
    play({}, async (page) => {
      await page.call('start', { id: 'new' });
      await page.call('approve', { id: 'new', notes: 'tiles' });
      isClosed = true;
      await send(page);
      expect(failedOf(page.store)).to.deep.equal(['start', 'approve']);
      isClosed = false;
      await retryAll(page);
      expect(await storedNotes(page)).to.deep.equal(['tiles']);
    }));

  for (const id of ['own', 'reading']) {
    it(`follows the new id of a retried forced update (${id})`, () =>
      play({}, async (page) => {
        await page.call('write', { id: await page.call('book', { id }), notes: 'tiles' });
        isClosed = true;
        await send(page);
        expect(failedOf(page.store)).to.deep.equal(['book', 'write']);
        isClosed = false;
        await retryAll(page);
        expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['tiles']]);
      }));
  }

  it('is guarded again after a restore, which gives the row a third key', async () => {
    const logs = new MemoryLogs();
    let [backup, wallStartMs] = [{}, 0];
    await play({ logs }, async (page) => {
      const { world } = page.rows.scene;
      backup = await backUp(world);
      await page.call('start', { id: 'stamp' });
      await page.call('write', { id: newIdIn(page), notes: 'tiles' });
      await send(page);
      wallStartMs = world.scheduler.wallMs() + 60_000;
    });
    await RowScene.playIn({ ...backup, service: FIRST, wallStartMs, seed: 2 }, async (rows) => {
      const page = { ...(await rows.open({ logs })), rows };
      await rows.scene.becomes('the lost updates', () => failedOf(page.store).length === 2);
      isClosed = true;
      await retryAll(page);
      expect(failedOf(page.store)).to.deep.equal(['start', 'write']);
      isClosed = false;
      await retryAll(page);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['tiles']]);
    });
  });

  it('is listed after a withdrawal, until a later update creates the row', () =>
    play({}, async (page) => {
      const id = await page.call('start', { id: 'new' });
      await page.call('write', { id: 'new', notes: 'tiles' });
      await page.store.withdraw(id);
      await send(page);
      await retryAll(page);
      expect(failedOf(page.store)).to.deep.equal(['write']);
      await page.store.outcome(await page.call('start', { id: 'new' }));
      await retryAll(page);
      expect(await storedNotes(page)).to.deep.equal(['tiles']);
    }));

  it('takes effect if the refused update would only have replaced the row', () =>
    play({}, async (page) => {
      await page.call('start', { id: 'old' });
      await page.call('write', { id: 'old', notes: 'tiles' });
      isClosed = true;
      await send(page);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([['start'], ['tiles']]);
    }));

  for (const isReloaded of [false, true])
    it(`reaches the row that another user has created meanwhile (reloaded: ${isReloaded})`, () =>
      play({}, async (page) => {
        let sender: Sender = page;
        for (const id of ['roof', 'wall']) {
          sender.tab.goOffline();
          await sender.store.update('start', { ws: 'w', id });
          for (const notes of ['tiles', id])
            await sender.store.update('write', { ws: 'w', id, notes });
          isClosed = false;
          await page.rows.update('start', { id });
          isClosed = true;
          if (isReloaded && id === 'wall') {
            await page.store.close();
            sender = { ...page, ...(await page.rows.open()) };
          }
          await send(sender);
        }
        expect([failedOf(sender.store), await storedNotes(page)]).to.deep.equal([
          ['start', 'start'],
          ['roof', 'wall'],
        ]);
      }));

  it('is sent outside the open scopes, where the cluster may have the row', () =>
    play({}, async (page) => {
      const row = { ws: 'other', id: 'new' };
      await page.rows.update('start', row);
      await page.call('start', row);
      await page.call('write', { ...row, notes: 'tiles' });
      isClosed = true;
      await send(page);
      expect(failedOf(page.store)).to.deep.equal(['start']);
      expect(await page.rows.query('all', { ws: 'other' })).to.deep.equal([
        { ...row, notes: 'tiles' },
      ]);
    }));

  it("is listed outside the open scopes too, if its key is the creating update's id", () =>
    play({}, async (page) => {
      const id = await page.call('start', { ws: 'other', id: 'own' });
      await page.call('write', { ws: 'other', id, notes: 'tiles' });
      isClosed = true;
      await send(page);
      expect(failedOf(page.store)).to.deep.equal(['start', 'write']);
    }));

  it('is listed outside the open scopes too, if its key is random', () =>
    play({}, async (page) => {
      await page.call('share', {});
      await page.call('write', { ws: 'other', id: newIdIn(page), notes: 'tiles' });
      isClosed = true;
      await send(page);
      expect(failedOf(page.store)).to.deep.equal(['share', 'write']);
    }));

  it('is sent without that update if it only removes the row', () =>
    play({}, async (page) => {
      await page.call('start', { id: 'new' });
      await page.call('drop', { id: 'new' });
      isClosed = true;
      await send(page);
      expect(failedOf(page.store)).to.deep.equal(['start']);
    }));

  it("follows the row's day if it derives that day from its own time", () =>
    play(
      {},
      async (page) => {
        await page.call('start', { id: 'day' });
        await page.call('writeToday', { notes: 'tiles' });
      },
      2 * DAY_MS,
      async (page) => {
        await send(page);
        expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['tiles']]);
      },
    ));

  it('travels in one batch with that update', () =>
    play({}, async (page) => {
      for (const id of 'abcde') {
        await page.call('start', { id });
        await page.call('write', { id, notes: id });
      }
      await send(page);
      const claims = page.rows.logs
        .named('tracker')
        .entries.filter((each) => each.text.includes('"claim",'));
      expect(claims.length).to.be.within(1, 2);
      expect(await storedNotes(page)).to.deep.equal(['a', 'b', 'c', 'd', 'e']);
    }));

  for (const id of ['stamp', 'random', 'time', 'ms']) {
    it(`reaches the row although its key follows from the ${id}, and so does a link to the row`, () =>
      play({}, async (page) => {
        await page.call('start', { id });
        const shownId = newIdIn(page);
        await page.call('write', { id: shownId, notes: 'tiles' });
        await page.call('attach', { id: 'photo', link: `/reports/${shownId}` });
        await send(page);
        expect(await storedNotes(page)).to.deep.equal(['tiles']);
        // A form may still hold the key that the page has shown first.
        await page.call('write', { id: shownId, notes: 'gutter' });
        await send(page);
        const stored = (await page.rows.query('all')) as { id: string; notes: string }[];
        const report = stored.find(({ notes }) => notes === 'gutter');
        expect(await page.rows.query('all', { table: 'photos' })).to.deep.equal([
          { ws: 'w', id: 'photo', link: `/reports/${report?.id}` },
        ]);
      }));
  }

  it('reaches the row by its first key after hundreds of other updates', () =>
    play({}, async (page) => {
      await page.call('start', { id: 'stamp' });
      const shownId = newIdIn(page);
      await Promise.all(
        Array.from({ length: 300 }, () => page.call('write', { id: 'old', notes: '' })),
      );
      await send(page);
      await page.rows.agrees(page.watch('all'), 'all');
      await page.call('write', { id: shownId, notes: 'tiles' });
      await send(page);
      expect(await storedNotes(page)).to.deep.equal(['tiles']);
    }));

  it('is linked by its first key after hundreds of other updates and a reload', () =>
    play({}, async (page) => {
      await page.call('start', { id: 'stamp', notes: 'tiles' });
      const shownId = newIdIn(page);
      await page.call('start', { id: 'given' });
      await Promise.all(
        Array.from({ length: 300 }, () => page.call('write', { id: 'old', notes: '' })),
      );
      await send(page);
      await page.store.close();
      const later = { ...page, ...(await page.rows.open({})) };
      await later.store.update('attach', { ws: 'w', id: 'photo', link: `/reports/${shownId}` });
      await send(later);
      const stored = (await page.rows.query('all')) as { id: string; notes: string }[];
      const report = stored.find(({ notes }) => notes === 'tiles');
      expect(report?.id).to.not.equal(shownId);
      expect(await page.rows.query('all', { table: 'photos' })).to.deep.equal([
        { ws: 'w', id: 'photo', link: `/reports/${report?.id}` },
      ]);
    }));

  for (const isQueued of [true, false]) {
    it(`is found by its first key after 10 MB of other updates, ${isQueued ? 'in a queue that outlasts its tab' : 'in an open tab'}`, () =>
      play({}, async (page) => {
        await page.call('start', { id: 'stamp' });
        const shownId = newIdIn(page);
        for (let count = 0; count < 100; count++)
          await page.call('attach', { id: 'large', link: 'x'.repeat(100_000) });
        if (!isQueued) await send(page);
        await page.call('attach', { id: 'large', link: shownId });
        await page.call('write', { id: shownId, notes: 'tiles' });
        await send(isQueued ? await reloadNearEnd(page) : page);
        const stored = (await page.rows.query('all')) as { id: string; notes: string }[];
        const report = stored.find(({ notes }) => notes === 'tiles');
        expect(await page.rows.query('all', { table: 'photos' })).to.deep.equal([
          { ws: 'w', id: 'large', link: report?.id },
        ]);
      }));
  }

  it('shows all the time while the cluster gives its row another key', () =>
    play({}, async (page) => {
      await page.call('start', { id: 'stamp' });
      // A forced update ends the batch, so the row is done before its edit is sent.
      await page.call('approve', { id: 'old', notes: '' });
      await page.call('write', { id: newIdIn(page), notes: 'tiles' });
      const shown = page.watch('all');
      await page.rows.answered(shown);
      await send(page);
      const answers = shown.flatMap(({ value }) => (value ? [JSON.stringify(value)] : []));
      expect(new Set(answers).size, 'the key has changed').to.equal(2);
      for (const answer of answers) expect(answer).to.include('tiles');
    }));

  it('shows all the time while a backlog gives its row another key', () =>
    play({}, async (page) => {
      await Promise.all(Array.from({ length: 300 }, () => page.call('start', { id: 'stamp' })));
      await Promise.all(page.shownIds().map((id) => page.call('write', { id, notes: 'tiles' })));
      const shown = page.watch('all');
      await send(page);
      await page.rows.agrees(shown, 'all');
      const counts = shown.map(({ value }) => JSON.stringify(value).split('tiles').length - 1);
      expect([...new Set(counts)]).to.deep.equal([301]);
    })).timeout(30_000);

  it("leaves the page's own reading of the clock alone, although a new key has the same time", () =>
    play({}, async (page) => {
      const link = new Date(page.tab.scheduler.wallMs()).toISOString();
      await page.call('start', { id: 'time' });
      await page.call('attach', { id: 'photo', link });
      await page.rows.scene.world.pause(5000);
      await send(page);
      expect(await page.rows.query('all', { table: 'photos' })).to.deep.equal([
        { ws: 'w', id: 'photo', link },
      ]);
    }));

  it('stays with a stored row whose time a later row has had as its provisional key', () =>
    play({}, async (page) => {
      const { rows, store, tab, call } = page;
      const startInNextSecond = async (): Promise<void> => {
        await rows.scene.world.pause(1500 - (tab.scheduler.wallMs() % 1000));
        await store.outcome(await call('start', { id: 'second' }));
      };
      await send(page);
      await rows.scene.becomes('a connection', () => store.status.get().connection === 'connected');
      await startInNextSecond();
      await startInNextSecond();
      await rows.scene.world.pause(2000);
      await store.outcome(await call('write', { id: newIdIn(page), notes: 'tiles' }));
      const stored = (await rows.query('all')) as { notes: string }[];
      expect(stored.map(({ notes }) => notes)).to.deep.equal(['tiles', '', '']);
    }));

  it('takes effect after a logout has erased that done update', () =>
    play({}, async (page) => {
      const { rows, store, tab, call } = page;
      tab.goOnline();
      await store.outcome(await call('start', { id: 'new' }));
      // The new row has yet to arrive from the cluster.
      tab.goOffline();
      await call('write', { id: 'new', notes: 'tiles' });
      await store.erase();
      const next = await rows.open();
      await rows.drained(next.store);
      expect(await storedNotes(page)).to.deep.equal(['tiles']);
    }));

  it('is listed if a logout has erased the update that gave the row another key', () =>
    play({}, async (page) => {
      const { rows, store, tab, call } = page;
      await call('start', { id: 'stamp' });
      const id = newIdIn(page);
      await send(page);
      tab.goOffline();
      await call('write', { id, notes: 'tiles' });
      await store.erase();
      const next = await rows.open();
      await rows.drained(next.store);
      expect(failedOf(next.store)).to.deep.equal(['write']);
    }));

  it("is listed if the row's day has changed, and a retry sends it to the new day", () =>
    play(
      {},
      async (page) => {
        await page.call('start', { id: 'day' });
        await page.call('write', { id: page.shownIds()[0], notes: 'tiles' });
      },
      2 * DAY_MS,
      async (page) => {
        await send(page);
        expect(
          page.store.status
            .get()
            .failed.map(({ message }) => message)
            .join(),
        ).to.include('another key');
        await retryAll(page);
        expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['tiles']]);
      },
    ));
});

describe('a sale whose customer is refused', () => {
  it('counts if it only adds to that customer', () =>
    play({}, async (page) => {
      await page.call('register', { id: 'card' });
      await page.call('sell', { id: 'card' });
      isClosed = true;
      await send(page);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([
        ['register'],
        ['sold'],
      ]);
    }));

  it('is listed if it patches that customer, and counts at a retry after the dismissal', () =>
    play({}, async (page) => {
      const customer = await page.call('start', { id: 'patched' });
      await page.call('sell', { id: 'patched' });
      isClosed = true;
      await send(page);
      await retryAll(page);
      expect(failedOf(page.store)).to.deep.equal(['start', 'sell']);
      await page.store.dismiss(customer);
      await retryAll(page);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['sold']]);
    }));
});

describe('rows whose keys come from the time', () => {
  const warnings = recordWarnings();
  const startDay = (notes: string) => async (page: Page) =>
    void (await page.call('start', { id: 'day', notes }));

  it('stay apart if their keys have milliseconds, and cause one warning', async () => {
    await play({}, async (page) => {
      for (const notes of 'abc') {
        await page.call('start', { id: 'time', notes });
        await page.call('attach', { id: notes, link: '' });
        await page.rows.scene.world.pause(300);
      }
      await send(page);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['a', 'b', 'c']]);
    });
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.match(/start takes a row's key from the time.*edition 3/);
  });

  it('merge only at the retry of a listed update', () =>
    play({}, startDay('Monday'), DAY_MS, startDay('Tuesday'), async (page) => {
      await send(page);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([
        ['start'],
        ['Monday'],
      ]);
      await retryAll(page);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['Tuesday']]);
    }));

  it('are overwritten by a call that has seen the final key', () =>
    play({}, startDay('Monday'), DAY_MS, send, startDay('Tuesday'), async (page) => {
      await send(page);
      expect([failedOf(page.store), await storedNotes(page)]).to.deep.equal([[], ['Tuesday']]);
    }));

  for (const [what, links, sells, failed] of [
    ["hold back no sale that ensures its day's row", ['open', 'open'], true, []],
    ["hold back no sale whose day's row has the time", ['time', 'time'], true, []],
    ['list an `ensure` that would lose a value', ['one', 'two'], true, ['ensureDay']],
    ['list an `ensure` that is the whole update', ['open', 'open'], false, ['ensureDay']],
  ] as const) {
    it(what, () => {
      const ensure = (link: string) => async (page: Page) =>
        void (await page.call('ensureDay', { link, sells }));
      return play({}, ensure(links[0]), DAY_MS, ensure(links[1]), send, async (page) => {
        expect(failedOf(page.store)).to.deep.equal(failed);
        expect(await storedNotes(page)).to.have.length(sells ? 2 - failed.length : 0);
      });
    });
  }

  for (const [what, by, links, also, failed] of [
    ['hold back no note that marks its day with a `put`', 'day', ['', ''], 'put', []],
    ['hold back no removal that marks its day', 'day', ['', ''], 'remove', []],
    ['hold back no edit that marks its day', 'day', ['', ''], 'patch', []],
    ['list a `put` that could overwrite an edit', 'day', ['on', 'on'], 'put', ['mark']],
    ['list a `put` that is the whole update', 'day', ['', ''], '', ['mark']],
    ['list a `put` whose key stands for its call', 'second', ['', ''], 'patch', ['mark']],
  ] as const) {
    it(what, () => {
      const mark = (link: string) => async (page: Page) =>
        void (await page.call('mark', { by, link, also }));
      return play({}, mark(links[0]), DAY_MS, mark(links[1]), send, async (page) => {
        expect(failedOf(page.store)).to.deep.equal(failed);
      });
    });
  }

  it("hold back no sale if they are only a day's totals", () => {
    const sell = async (page: Page) => void (await page.call('sell', { id: 'day' }));
    return play({}, sell, DAY_MS, sell, send, async (page) => {
      expect(await storedNotes(page)).to.deep.equal(['sold', 'sold']);
    });
  });
});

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
