/** A shown key is final, and an edit reaches its row or is listed (rules A47, N8, N9). */

import { expect } from 'chai';
import { z } from 'zod';
import { refuse } from '../../src/base/refusal.js';
import { applyContextOf } from '../../src/engine/contract/apply-context.js';
import type { ApplyContext } from '../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { entryText } from '../../src/offline/log/format.js';
import type { NewKey } from '../../src/offline/log/state.js';
import { recordWarnings, RowScene } from './scene.js';

const [about, ordering, text] = ['A test', 'causal', z.string()] as const;
const key = { ws: text, id: text };
let [serial, isClosed] = [0, false];

const KEYS: Record<string, (context: ApplyContext) => unknown> = {
  id: ({ id }) => id,
  timeMs: ({ timeMs }) => timeMs,
  date: () => new Date().toISOString(),
  random: ({ random }) => random(),
  math: () => Math.random(),
};
const MOVING: typeof KEYS = {
  stamp: ({ stamp }) => stamp.slice(-4),
  day: ({ writeTimeMs }) => new Date(writeTimeMs).toISOString().slice(0, 10),
  crypto: () => crypto.randomUUID(),
};

const serviceOf = (setting: string, logs: 'writes' | 'call' = 'writes'): Service =>
  defineService({
    ...{ name: 'notes' },
    tables: { notes: { key, columns: { note: text.default('') } } },
    scopes: { workspace: { by: ['ws'], tables: ['notes'], queries: ['all'], allow: () => true } },
    queries: {
      all: {
        ...{ about, args: z.object({ ws: text }) },
        run: (db, { ws }) => db.all('SELECT id, note FROM notes WHERE ws = ? ORDER BY id', [ws]),
      },
    },
    updates: {
      start: {
        ...{ about, ordering, logs, args: z.object({ ws: text, by: text }) },
        check: () => (isClosed ? refuse('closed') : undefined),
        apply: (db, { ws, by }, context) =>
          db.put('notes', { ws, id: String((KEYS[by] ?? MOVING[by])?.(context)) }),
      },
      defaults: {
        ...{ about, ordering, logs },
        args: z.object({
          ws: text,
          counted: z.int().default(() => serial++),
          chance: z.number().default(() => Math.random()),
          lines: z.array(
            z.object({
              setting: text.default(() => setting),
              at: z.int().default(() => Date.now()),
            }),
          ),
          doubled: z
            .int()
            .transform((n) => 2 * n)
            .default(1),
        }),
        apply: (db, { ws, ...rest }) => db.put('notes', { ws, id: JSON.stringify(rest) }),
      },
      write: {
        ...{ about, ordering, logs, args: z.object({ ...key, note: text }) },
        apply: (db, { note, ...row }) => db.patch('notes', row, { note }),
      },
      sell: {
        ...{ about, ordering, args: z.object({ ws: text, ensures: z.boolean() }) },
        check: () => (isClosed ? refuse('closed') : undefined),
        apply(db, { ws, ensures }, { id }) {
          db.put('notes', { ws, id });
          if (ensures) db.ensure('notes', { ws, id: 'total' });
          db.patch('notes', { ws, id: 'total' }, { note: 'sold' });
        },
      },
      stamp: {
        ...{ about, ordering, args: z.object(key) },
        apply: (db, row, { stamp }) => db.put('notes', { ...row, note: stamp }),
      },
      tally: {
        ...{ about, ordering, logs, args: z.object({ ws: text }) },
        apply(db, { ws }, { id, timeMs }) {
          db.put('notes', { ws, id });
          db.ensure('notes', { ws, id: new Date(timeMs).toISOString().slice(0, 10) });
        },
      },
      drop: {
        ...{ about, ordering, args: z.object(key) },
        apply: (db, row) => db.remove('notes', row),
      },
      buggy: {
        ...{ about, ordering, args: z.object({ ws: text }) },
        apply: () => void JSON.parse('{'),
      },
      close: {
        ...{ about, ordering, args: z.object(key) },
        apply(db, row) {
          db.patch('notes', row, { note: 'closed' });
          db.remove('notes', row);
        },
      },
      order: {
        ...{ about, ordering: 'forced', args: z.object(key) },
        apply(db, row, { timeMs, writeTimeMs }) {
          if (isClosed) return refuse('closed');
          db.put('notes', row);
          return [timeMs, Date.now(), writeTimeMs - timeMs >= 5000];
        },
      },
    },
  });

const PAGE = serviceOf('page');

async function offlinePage(rows: RowScene, init: Parameters<RowScene['open']>[0] = {}) {
  const { tab, store, watch } = await rows.open({ service: PAGE, ...init });
  const states = watch('all');
  await rows.answered(states);
  tab.goOffline();
  return {
    ...{ tab, store },
    shown: () => states.at(-1)?.value as { id: string; note: string }[],
    call: (operation: string, args: object) => store.update(operation, { ws: 'w', ...args }),
    send: async (): Promise<void> => {
      await rows.scene.world.pause(5000);
      tab.goOnline();
      await rows.drained(store);
    },
  };
}

const play = (
  test: (rows: RowScene) => Promise<void>,
  service = serviceOf('server'),
): Promise<void> => RowScene.playIn({ service }, test);

describe('an update on a device', function () {
  this.timeout(60_000);
  const warnings = recordWarnings();
  beforeEach(() => void (isClosed = false));

  it('keeps every shown key, also if two tabs call within one millisecond', () =>
    play(async (rows) => {
      const [page, other] = [await offlinePage(rows), await offlinePage(rows)];
      await Promise.all(
        [page, other, page].flatMap(({ call }) => [
          ...Object.keys(KEYS).map((by) => call('start', { by })),
          call('defaults', { lines: [{}] }),
        ]),
      );
      await rows.scene.becomes('all rows', () => page.shown().length === 18);
      for (const { id } of page.shown()) await page.call('write', { id, note: 'edited' });
      const shown = page.shown();
      expect(JSON.parse(shown.at(-1)?.id ?? '')).to.nested.include({
        doubled: 1,
        'lines.0.setting': 'page',
      });
      await page.send();
      expect(await rows.query('all')).to.deep.equal(shown);
    }));

  it('has the time of a corrected clock', () =>
    play(async (rows) => {
      const { tab, call, shown, send } = await offlinePage(rows);
      const wallMs = tab.scheduler.wallMs.bind(tab.scheduler);
      tab.scheduler.wallMs = () => wallMs() + 1e10;
      await call('start', { by: 'timeMs' });
      tab.scheduler.wallMs = wallMs;
      const nowMs = Math.floor(wallMs());
      await Promise.all([1, 2].map(() => call('start', { by: 'timeMs' })));
      const before = shown();
      expect(before.map(({ id }) => Number(id) - nowMs)).to.include.members([0, 1]);
      await send();
      expect(await rows.query('all')).to.deep.equal(before);
    }));

  it('sorts by its stamp after the rows that arrive while it is pending', () =>
    play(async (rows) => {
      const { tab, call, shown } = await offlinePage(rows);
      for (const id of 'bc') await call('stamp', { id });
      await rows.scene.world.pause(5000);
      await rows.update('stamp', { id: 'a' });
      tab.loses = ['client-update'];
      tab.goOnline();
      await rows.scene.becomes('the other row', () => shown().length === 3);
      const stamps = shown().map(({ note }) => note);
      expect(stamps).to.deep.equal(stamps.toSorted());
    }));

  it('is rejected at its call if its key would change', () =>
    play(async (rows) => {
      const { call, store } = await offlinePage(rows);
      for (const by of Object.keys(MOVING))
        expect(await call('start', { by }).catch(String)).to.include('another key of notes');
      expect(store.status.get().pending).to.deep.equal([]);
    }));

  it('stays queued with one warning if its apply throws', () =>
    play(async (rows) => {
      const { call, store } = await offlinePage(rows);
      await call('buggy', {});
      await call('buggy', {});
      expect(store.status.get().pending).to.have.length(2);
      expect(warnings).to.deep.equal([
        'hearsay: the update buggy is queued but not shown, because its apply threw',
      ]);
    }));

  it('takes its time to the primary, beside the write time', () =>
    play(async (rows) => {
      const { call, store, send } = await offlinePage(rows);
      const id = await call('order', { id: 'a' });
      const [queued] = store.status.get().pending;
      expect(queued).to.have.keys('id', 'operation', 'args', 'timeMs');
      await send();
      expect(await store.outcome(id)).to.deep.include({
        result: [queued?.timeMs, queued?.timeMs, true],
      });
    }));

  it('is listed with its arguments without its row, and a retry in order restores both', () =>
    play(async (rows) => {
      const { call, store, send, shown } = await offlinePage(rows);
      await call('start', { by: 'timeMs' });
      await call('order', { id: 'a' });
      const edits = [shown()[0]?.id, 'a'].map((id) => ({ id, note: 'a day of work' }));
      for (const edit of edits) await call('write', edit);
      isClosed = true;
      await send();
      const { failed } = store.status.get();
      const listed = failed.filter(({ operation }) => operation === 'write');
      expect(listed.map(({ outcome, args }) => [outcome, args])).to.deep.equal(
        edits.map((edit) => ['refused', { ws: 'w', ...edit }]),
      );
      isClosed = false;
      for (const { id } of failed) await store.retry(id);
      await send();
      expect(await rows.query('all')).to.deep.equal(edits);
    }));

  it('is done after a lost answer, although its row is gone since', () =>
    play(async (rows) => {
      await rows.update('order', { id: 'a' });
      const { call, store, tab } = await offlinePage(rows);
      const id = await call('close', { id: 'a' });
      tab.loses = ['updated'];
      tab.goOnline();
      while (((await rows.query('all')) as object[]).length > 0) await rows.scene.world.pause(500);
      tab.loses = [];
      expect(await store.outcome(id)).to.include({ outcome: 'done' });
    }));

  it('does not overtake the waiting update that creates its row', () =>
    play(async (rows) => {
      const { call, store, tab, send } = await offlinePage(rows, { order: 'dependencies' });
      const replica = rows.scene.world.replica('rm-2');
      await replica.shutDown();
      await rows.scene.world.pause(10_000);
      await call('order', { id: 'a' });
      await call('write', { id: 'a', note: 'later' });
      const unrelated = await call('start', { by: 'id' });
      tab.goOnline();
      await store.outcome(unrelated);
      await replica.start();
      await send();
      expect(await rows.query('all')).to.deep.include({ id: 'a', note: 'later' });
    }));

  it('overtakes a waiting update if it creates their common row itself', () =>
    play(async (rows) => {
      const { call, store, tab } = await offlinePage(rows, { order: 'dependencies' });
      await rows.scene.world.replica('rm-2').shutDown();
      await rows.scene.world.pause(10_000);
      await call('order', { id: 'total' });
      await call('sell', { ensures: true });
      tab.goOnline();
      await rows.scene.world.pause(60_000);
      expect(store.status.get().pending.map(({ operation }) => operation)).to.deep.equal(['order']);
    }));

  for (const ensures of [true, false]) {
    it(`keeps its key in a retry, beside a later update of a row that it ${ensures ? 'ensures' : 'edits'}`, () =>
      play(async (rows) => {
        await rows.update('order', { id: 'total' });
        const { call, store, send, tab } = await offlinePage(rows);
        const id = await call('sell', { ensures });
        const edit = await call('write', { id, note: 'paid' });
        isClosed = true;
        await send();
        isClosed = false;
        tab.goOffline();
        await call('sell', { ensures: true });
        expect(await store.retry(id)).to.equal(id);
        await store.retry(edit);
        await send();
        expect(await rows.query('all')).to.deep.include({ id, note: 'paid' });
      }));
  }
});

describe('a logged call on a device', function () {
  this.timeout(60_000);
  const init = { service: serviceOf('page', 'call') };
  const service = serviceOf('server', 'call');
  beforeEach(() => void (isClosed = false));

  it('keeps the keys from its id, its random numbers and its defaults, and hides its mark', () =>
    RowScene.playIn({ service, keepHistoryMs: 60_000 }, async (rows) => {
      const { call, shown, send, store } = await offlinePage(rows, init);
      for (const by of ['id', 'random', 'math']) await call('start', { by });
      await call('defaults', { lines: [{}] });
      for (const { id } of shown()) await call('write', { id, note: 'edited' });
      const [before, { pending }] = [shown(), store.status.get()];
      expect(before.map(({ note }) => note)).to.deep.equal(Array(4).fill('edited'));
      await send();
      expect(await rows.query('all')).to.deep.equal(before);
      const changes = [];
      for await (const change of (await rows.scene.client()).changes()) changes.push(change);
      for (const args of [pending[0]?.args, changes[0]?.args])
        expect(args).to.deep.equal({ ws: 'w', by: 'id' });
    }));

  it('shows a row whose key comes from the time only once it is done', () =>
    play(async (rows) => {
      const { call, shown, send } = await offlinePage(rows, init);
      for (const by of ['timeMs', 'date', 'stamp']) await call('start', { by });
      const id = await call('tally', {});
      expect(shown()).to.deep.equal([{ id, note: '' }]);
      await send();
      const stored = await rows.query('all');
      expect(stored).to.have.length(5);
      await rows.scene.becomes(
        'all rows',
        () => JSON.stringify(shown()) === JSON.stringify(stored),
      );
    }, service));

  it('draws from its id alone, in the same way in every release', () => {
    const drawn = (stamp: string) =>
      applyContextOf({ user: 'ann', id: 'session1:1', stamp, isMarked: true }).random();
    expect(drawn('a')).to.equal(drawn('b')).and.equal(0.20315659876980519);
  });

  it('is listed if it misses its row', () =>
    play(async (rows) => {
      const { call, send, store } = await offlinePage(rows, init);
      await call('write', { id: await call('start', { by: 'id' }), note: 'kept' });
      isClosed = true;
      await send();
      expect(store.status.get().failed.map(({ args }) => args['note'])).to.deep.equal([
        undefined,
        'kept',
      ]);
    }, service));
});

describe('the queue of a page that has guessed its keys', function () {
  this.timeout(60_000);
  beforeEach(() => void (isClosed = false));

  /** Such a page has shown a time in a key this much before the call. */
  const SHOWN_EARLIER_MS = 1013;
  const SHOWN: Record<string, (timeMs: number) => string> = {
    timeMs: (timeMs) => String(timeMs - SHOWN_EARLIER_MS),
    date: (timeMs) => new Date(timeMs - SHOWN_EARLIER_MS).toISOString(),
  };

  /**
   * Stores a new row and `edit` as that page has. The row's update is queued, or is sent without a time of its own.
   * Returns the shown key.
   */
  async function store(rows: RowScene, by: string, state: string, edit: string): Promise<string> {
    const { tab, store } = await rows.open({ service: null });
    await rows.scene.becomes('a connection', () => store.status.get().connection === 'connected');
    tab.goOffline();
    const creator = await store.update('start', { ws: 'w', by });
    const { timeMs = 0 } = store.status.get().pending[0] ?? {};
    await rows.scene.world.pause(5000);
    if (state !== 'queued') {
      tab.loses = state === 'sent' ? ['updated'] : [];
      tab.goOnline();
      while (((await rows.query('all')) as object[]).length === 0)
        await rows.scene.world.pause(100);
      if (state === 'done') await rows.drained(store);
    }
    await store.close();
    const id = SHOWN[by]?.(timeMs) ?? '';
    const args = { ws: 'w', id, ...(edit === 'write' && { note: 'edited' }) };
    const newKeys: NewKey[] = [{ key: ['w', id], creator, isProvisional: true }, { key: [id] }];
    const entry = { operation: edit, args, timeMs, dependsOn: null, newKeys, reads: 7 } as const;
    await rows.logs
      .named('tracker')
      .open()
      .exchange(0, [entryText({ kind: 'queue', ...entry })]);
    return id;
  }

  for (const by of Object.keys(SHOWN)) {
    for (const edit of ['write', 'drop']) {
      it(`arrives with the key that it has shown from ${by}, and ${edit} reaches that row`, () =>
        play(async (rows) => {
          const id = await store(rows, by, 'queued', edit);
          const page = await rows.open({ service: PAGE });
          await rows.drained(page.store);
          expect(page.store.status.get().failed).to.deep.equal([]);
          expect(await rows.query('all')).to.deep.equal(
            edit === 'write' ? [{ id, note: 'edited' }] : [],
          );
        }));

      for (const state of ['sent', 'done']) {
        const kind = [edit, by, state].join('/');
        it(`lists an edit whose row has got its write time as key: ${kind}`, () =>
          play(async (rows) => {
            await store(rows, by, state, edit);
            const before = await rows.query('all');
            const page = await rows.open({ service: PAGE });
            await rows.drained(page.store);
            const { failed } = page.store.status.get();
            expect(failed.map(({ operation, outcome }) => [operation, outcome])).to.deep.equal([
              [edit, 'refused'],
            ]);
            expect(await rows.query('all')).to.deep.equal(before);
          }));
      }
    }
  }
});
