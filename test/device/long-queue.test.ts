/** An update costs the same behind any queue, and `replaces` keeps one unsent update for a field (rules A29, A43). */

import { expect } from 'chai';
import { reportsOf } from '../../lab/device/reports.js';
import { SeededRandom } from '../../src/base/random.js';
import { DeviceDatabase } from '../../src/device/device-database.js';
import { LocalService } from '../../src/device/local-service.js';
import { defineService } from '../../src/engine/service/define.js';
import type { QueryState, QueueOptions } from '../../src/offline/api.js';
import { RowScene, type RowTab } from './scene.js';

interface Page extends RowTab {
  readonly rows: RowScene;
  readonly shown: QueryState[];
  readonly type: (notes: string, id?: string, more?: QueueOptions) => Promise<string>;
  readonly pendingNotes: () => unknown[];
  readonly send: () => Promise<void>;
}

async function openOffline(rows: RowScene): Promise<Page> {
  const opened = await rows.open();
  const { store, tab } = opened;
  const shown = opened.watch('page');
  await rows.agrees(shown, 'page');
  tab.goOffline();
  await rows.scene.becomes('no connection', () => store.status.get().connection === 'offline');
  store.status.subscribe(() => {});
  return {
    ...{ ...opened, rows, shown },
    type: (notes, id = 'a', more = {}) =>
      store.update('write', { ws: 'w', id, notes }, { replaces: 'notes', ...more }),
    pendingNotes: () => store.status.get().pending.map(({ args }) => args['notes']),
    send: () => (tab.goOnline(), rows.drained(store)),
  };
}

/** The test begins offline, with the reports `a` and `b`. */
const play = (test: (page: Page) => Promise<void>): Promise<void> =>
  RowScene.playIn({ service: reportsOf(defineService), replicas: 1 }, async (rows) => {
    for (const id of 'ab') await rows.update('start', { id });
    await test(await openOffline(rows));
  });

const notesIn = (value: unknown): string[] =>
  (value as { notes: string }[]).map(({ notes }) => notes);

/** Counts the device's looks at a prediction, and its writes to SQLite. */
async function stepsOf(work: () => Promise<void>): Promise<number> {
  let steps = 0;
  const methods = [
    [LocalService.prototype, 'predict'],
    [DeviceDatabase.prototype, 'run'],
  ] as const;
  const ends = methods.map(([owner, name]) => {
    const method = Reflect.get(owner, name) as () => unknown;
    Reflect.set(
      owner,
      name,
      new Proxy(method, { apply: (...call): unknown => (steps++, Reflect.apply(...call)) }),
    );
    return () => Reflect.set(owner, name, method);
  });
  await work().finally(() => ends.map((end) => end()));
  return steps;
}

describe('a long queue', function () {
  this.timeout(60_000);

  it('takes steps in proportion to its length, to fill, to type behind and to drain', async () => {
    const steps: number[][] = [];
    for (const length of [128, 512])
      await play(async ({ store, type, send }) => {
        const ids = Array.from({ length }, (_, n) => `r${n}`);
        steps.push([
          await stepsOf(async () => {
            for (const id of ids) await store.update('start', { ws: 'w', id });
            for (const id of ids) await type('edited', id);
          }),
          await stepsOf(async () => {
            for (const text of ids) await type(text);
          }),
          await stepsOf(send),
        ]);
      });
    const [short = [], long = []] = steps;
    for (const [at, count] of short.entries())
      expect(long[at], `phase ${at}`).to.be.within(count + 1, 5.5 * count);
  });

  it('shows exactly its updates in two tabs, through bursts, replacements and withdrawals', () =>
    play(async (first) => {
      const { rows } = first;
      const [pages, random] = [[first, await openOffline(rows)], new SeededRandom(1)];
      function act(text: string): Promise<unknown> {
        const { store, type } = pages[random.below(2)] as Page;
        const [choice, id] = [random.below(10), random.below(4) === 0 ? 'b' : 'a'];
        const recent = store.status.get().pending.at(-1 - random.below(2));
        if (choice === 0 && recent !== undefined) return store.withdraw(recent.id);
        return choice < 3 ? store.update('view', { ws: 'w', id }) : type(text, id);
      }
      let expected: unknown;
      for (let round = 0; round < 150; round++) {
        await Promise.all(
          Array.from({ length: 1 + random.below(3) }, (_, n) => act(`${round}.${n}`)),
        );
        await rows.scene.world.pause(10);
        expected = ['a', 'b'].map((id) => {
          const own = first.store.status.get().pending.filter(({ args }) => args['id'] === id);
          const notes = own.flatMap(({ args }) => args['notes'] ?? []);
          return { id, notes: notes.at(-1) ?? '', views: own.length - notes.length };
        });
        for (const { shown } of pages) expect(shown.at(-1)?.value).to.deep.equal(expected);
      }
      const before = first.shown.length;
      await first.send();
      await rows.agrees(first.shown, 'page');
      for (const { value } of first.shown.slice(before)) expect(value).to.deep.equal(expected);
    }));
});

describe('an update with `replaces`', () => {
  it('takes the place of the last update, whose id then has its outcome and dependants', () =>
    play(async ({ rows, store, type, pendingNotes, shown, send }) => {
      const first = await type('t');
      const outcome = store.outcome(first);
      await Promise.all([type('ti'), type('til')]);
      await type('tile');
      expect([pendingNotes(), notesIn(shown.at(-1)?.value)]).to.deep.equal([
        ['tile'],
        ['tile', ''],
      ]);
      await type('later', 'b', { dependsOn: first });
      await send();
      expect(await outcome).to.include({ outcome: 'done' });
      expect(await (await rows.open()).store.outcome(first)).to.include({ outcome: 'done' });
      expect(notesIn(await rows.query('page'))).to.deep.equal(['tile', 'later']);
    }));

  const KEEPERS: Record<string, (page: Page, id: string) => Promise<unknown>> = {
    'patches another row': ({ type }) => type('next', 'b'),
    'has another name': ({ type }) => type('next', 'a', { replaces: 'other' }),
    'is invalid': ({ type }) => type('x'.repeat(10_001)),
    'depends on it': ({ type }, dependsOn) => type('next', 'a', { dependsOn }),
    'follows another update': ({ type }) => Promise.all([type('between', 'b'), type('next')]),
  };
  for (const [cause, call] of Object.entries(KEEPERS))
    it(`keeps the earlier update if it ${cause}`, () =>
      play(async (page) => {
        await call(page, await page.type('kept'));
        expect(page.pendingNotes()[0]).to.equal('kept');
      }));

  it('never replaces an addition to a counter', () =>
    play(async ({ store, pendingNotes }) => {
      for (const id of 'aa') await store.update('view', { ws: 'w', id }, { replaces: 'views' });
      expect(pendingNotes()).to.have.length(2);
    }));

  it('keeps an update that another tab may have sent', () =>
    play(async ({ rows, type, pendingNotes }) => {
      (await rows.open()).tab.loses = ['updated'];
      await type('sent');
      while (notesIn(await rows.query('page'))[0] !== 'sent') await rows.scene.world.pause(50);
      await type('next');
      expect(pendingNotes()).to.deep.equal(['sent', 'next']);
    }));

  it('reaches the cluster while the calls come faster than the replies', () =>
    play(async ({ rows, store, type, send }) => {
      await type('');
      await send();
      let isDone = false;
      void store.outcome(await type('first')).then(() => (isDone = true));
      for (let count = 0; count < 300; count++) {
        await type(String(count));
        await rows.scene.world.pause(0.5);
      }
      expect(isDone).to.equal(true);
    }));
});
