/** Stored rows outlast a new version of the service, in the old page and in the new one (rule A44). */

import { expect } from 'chai';
import { z } from 'zod';
import type { WithLayouts } from '../../src/base/rows/rows-query.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import type {
  MergedDatabase,
  TableDefinitions,
} from '../../src/engine/contract/table-definition.js';
import type { QueryState } from '../../src/offline/api.js';
import type { Message } from '../../src/wire/messages.js';
import { type RowTab, RowScene } from './scene.js';

const [about, ordering, text] = ['A test', 'causal', z.string()] as const;
const key = { ws: text, id: text };
const TASKS = { key, columns: { title: text.default(''), done: z.boolean().default(false) } };

interface Release {
  readonly tables?: TableDefinitions;
  readonly listed?: readonly string[];
  readonly migration?: string;
  /** Version 3 follows, with an empty migration or with `conversion`. */
  readonly isThird?: true;
  readonly conversion?: string;
  /** The columns of the query `titles`. */
  readonly select?: string;
  /** The name of the column `title`. */
  readonly title?: string;
}

/** Without a release, returns version 1. */
const todoOf = (release?: Release): Service =>
  defineService({
    ...{ name: 'todo', version: release?.isThird ? 3 : release ? 2 : 1 },
    migrations: release
      ? { 2: release.migration ?? '', ...(release.isThird && { 3: release.conversion ?? '' }) }
      : {},
    tables: { tasks: TASKS, tags: { key }, unlisted: { key }, ...release?.tables },
    scopes: {
      workspace: {
        ...{ by: ['ws'], queries: ['all', 'some', 'titles', 'titled'], allow: () => true },
        tables: ['tasks', 'tags', ...(release?.listed ?? [])],
      },
    },
    queries: {
      all: {
        about,
        args: z.object({ ws: text, table: text.default('tasks') }),
        run: (db, { ws, table }) => db.all(`SELECT * FROM ${table} WHERE ws = ? ORDER BY id`, [ws]),
      },
      some: {
        about,
        args: z.object({ ws: text, columns: text }),
        run: (db, { ws, columns }) =>
          db.all(`SELECT ${columns} FROM tasks WHERE ws = ? ORDER BY id`, [ws]),
      },
      titled: {
        about,
        args: z.object({ ws: text }),
        run: (db, { ws }) =>
          db.all(`SELECT id FROM tasks WHERE ws = ? AND ${release?.title ?? 'title'} <> ''`, [ws]),
      },
      titles: {
        about,
        args: z.object({ ws: text }),
        run: (db, { ws }) =>
          db.all(`SELECT ${release?.select ?? 'id, title'} FROM tasks WHERE ws = ? ORDER BY id`, [
            ws,
          ]),
      },
    },
    updates: {
      put: {
        about,
        ordering,
        args: z.object({
          ws: text,
          table: text.default('tasks'),
          rows: z.array(z.looseObject({ id: text })),
        }),
        apply(db, { ws, table, rows }) {
          for (const row of rows) db.put(table as 'tags', { ws, ...row });
        },
      },
    },
  });

const FIRST = todoOf();

/** The new column comes first, so that appending it would show. */
const SECOND = todoOf({
  tables: {
    tasks: {
      key,
      columns: { note: text.nullable().default('none'), ...TASKS.columns },
      indexes: [['note']],
    },
    labels: { key, columns: { colour: text } },
  },
  listed: ['labels', 'unlisted'],
});

const play = (test: (rows: RowScene) => Promise<void>): Promise<void> =>
  RowScene.playIn({ service: FIRST }, test);

/** A long title makes the device store an image, and not only steps. */
const tasksWith = (titleLength: number) =>
  Array.from({ length: 40 }, (_, n) => ({ id: `t${n + 10}`, title: 'x'.repeat(titleLength) }));

async function fill(rows: RowScene, titleLength: number): Promise<void> {
  for (const task of tasksWith(titleLength)) await rows.update('put', { rows: [task] });
}

async function visit(rows: RowScene, init: Parameters<RowScene['open']>[0]): Promise<RowTab> {
  const tab = await rows.open(init);
  await rows.becomes(tab.watch('all'), 'a live answer', ({ guarantee }) => guarantee === 'fresh');
  await tab.store.close();
  return tab;
}

/** Returns what a page shows of a table after a start without a network. */
async function offline(rows: RowScene, service: Service, table = 'tasks'): Promise<unknown> {
  const { store, watch } = await rows.open({ service, isOffline: true, cacheVersion: 2 });
  const isFinal = ({ value, isMissing }: QueryState): boolean => !!value || isMissing === true;
  const { value = 'missing' } = await rows.becomes(watch('all', { table }), 'an end', isFinal);
  await store.close();
  return value;
}

const asText = JSON.stringify;

describe('the rows on a device, after a release', function () {
  this.timeout(30_000);

  for (const [form, titleLength] of Object.entries({ steps: 1, 'an image': 10_000 })) {
    it(`serve a new page that comes before its cluster, from ${form}`, () =>
      play(async (rows) => {
        await fill(rows, titleLength);
        await visit(rows, {});
        const before = await rows.query('all');
        const tasks = await offline(rows, SECOND);
        expect(await offline(rows, SECOND, 'labels')).to.deep.equal([]);
        expect(await offline(rows, SECOND, 'unlisted')).to.equal('missing');
        expect((await visit(rows, { service: SECOND })).received.rows).to.equal(0);
        expect(asText(await offline(rows, FIRST))).to.equal(asText(before));
        await rows.release(SECOND);
        expect(asText(tasks)).to.equal(asText(await rows.query('all')));
        expect((await visit(rows, { service: SECOND })).received.rows).to.equal(0);
      }));

    it(`keep the new values that only the old page has fetched, in ${form}`, () =>
      play(async (rows) => {
        await rows.release(SECOND);
        const notes = ['a note', null, 'none', 'undone'].map((note, n) => ({ id: `n${n}`, note }));
        await rows.update('put', { rows: notes });
        await rows.update('put', { table: 'labels', rows: [{ id: 'l', colour: 'red' }] });
        await rows.update('put', { table: 'unlisted', rows: [{ id: 'u' }] });
        await visit(rows, { service: FIRST });
        await rows.update('put', { rows: [{ id: 'n3' }] });
        await fill(rows, titleLength);
        await visit(rows, { service: FIRST });
        for (const table of ['tasks', 'labels', 'unlisted'])
          expect(await offline(rows, SECOND, table)).to.deep.equal(
            await rows.query('all', { table }),
          );
        expect(await offline(rows, FIRST)).to.deep.include({
          ws: 'w',
          id: 'n0',
          title: '',
          done: 0,
        });
        expect(await offline(rows, SECOND)).to.deep.equal(await rows.query('all'));
      }));
  }

  it('serve both builds in two tabs, with one download', () =>
    play(async (rows) => {
      await fill(rows, 10_000);
      const old = await rows.open();
      const inOld = old.watch('all');
      await rows.answered(inOld);
      await rows.release(SECOND);
      const next = await rows.open({ service: SECOND, isOffline: true, cacheVersion: 2 });
      const inNext = next.watch('all');
      await rows.update('put', { rows: [{ id: 'a', note: 'from the cluster' }] });
      await rows.becomes(inNext, 'the note', ({ value }) =>
        asText(value ?? '').includes('from the'),
      );
      old.tab.goOffline();
      await next.store.update('put', { ws: 'w', rows: [{ id: 'b' }] });
      await rows.becomes(inOld, '42 tasks', ({ value }) => (value as object[]).length === 42);
      expect(old.received.rows + next.received.rows).to.be.within(41, 42);
      expect(old.store.status.get().error).to.equal(null);
    }));

  const RENAMING = {
    tables: { tasks: { key, columns: { name: text.default(''), done: TASKS.columns.done } } },
    migration: 'ALTER TABLE tasks RENAME COLUMN title TO name',
  };
  const renamed = todoOf(RENAMING);

  const CHANGES: Record<string, Release> = {
    'a column': RENAMING,
    'a column whose name is used again': {
      ...RENAMING,
      isThird: true,
      tables: { tasks: { key, columns: { ...TASKS.columns, name: text.default('') } } },
    },
  };
  for (const [form, titleLength] of Object.entries({ steps: 1, 'an image': 10_000 }))
    for (const [what, release] of Object.entries(CHANGES))
      it(`serve both pages before and after the rename of ${what}, from ${form}`, () => {
        const [first, next] = [todoOf(), todoOf(release)];
        return RowScene.playIn({ service: first }, async (rows) => {
          await fill(rows, titleLength);
          await visit(rows, {});
          const [before, early] = [await rows.query('all'), await offline(rows, next)];
          const { store, watch } = await rows.open({ service: first });
          const shown = watch('all');
          await rows.answered(shown);
          const answered = shown.length;
          await rows.release(next);
          await rows.scene.becomes('a notice', () => store.status.get().isOutdated === true);
          expect(early).to.deep.equal(await rows.query('all'));
          for (const { value, error } of shown.slice(answered))
            expect([value, error?.code === 'VERSION']).to.deep.equal([before, false]);
          await rows.update('put', { rows: [{ id: 'a', name: 'later' }] });
          const { value } = await rows.becomes(shown, 'the new row', (state) =>
            asText(state.value).includes('"title":"later"'),
          );
          await store.close();
          expect(await offline(rows, first)).to.deep.equal(value);
          expect(await offline(rows, next)).to.deep.equal(await rows.query('all'));
        });
      });

  const pricedOf = (columns: TableDefinitions[string]['columns'], conversion?: string): Service =>
    todoOf({
      tables: { tasks: { key, columns: { ...TASKS.columns, ...columns } } },
      ...(conversion && { conversion, isThird: true }),
    });
  const CONVERT = 'ALTER TABLE tasks CONVERT';
  const CONVERSIONS: Record<
    string,
    [before: z.ZodType, after: Record<string, z.ZodType>, sql: string, values: unknown[]]
  > = {
    'another unit and default': [
      z.number().default(1.5),
      { price: z.int().default(150) },
      `${CONVERT} price FROM REAL DEFAULT 1.5 TO INTEGER USING round(price * 100) ELSE 0`,
      [undefined, 150, 0.07],
    ],
    'numbers from texts that look like numbers': [
      text.optional(),
      { price: z.int().optional() },
      `${CONVERT} price FROM TEXT TO INTEGER USING length(price)`,
      [undefined, '007', '1e3'],
    ],
    'words, in two steps and under a new name': [
      z.boolean().default(false),
      { cost: text.default('no!') },
      `${CONVERT} price FROM INTEGER DEFAULT 0 TO TEXT USING iif(price, 'yes', 'no') ELSE 'no';
       ALTER TABLE tasks RENAME COLUMN price TO cost;
       ${CONVERT} cost FROM TEXT DEFAULT 'no' TO TEXT USING cost || '!' ELSE 'no!'`,
      [undefined, true],
    ],
  };
  for (const [what, [before, after, sql, values]] of Object.entries(CONVERSIONS))
    it(`serve a page that converts them to ${what}, before and after its cluster`, () => {
      const [first, next] = [pricedOf({ price: before }), pricedOf(after, sql)];
      return RowScene.playIn({ service: first }, async (rows) => {
        const put = (prefix: string) =>
          rows.update('put', {
            rows: values.map((price, n) => ({
              id: prefix + n,
              ...(price !== undefined && { price }),
            })),
          });
        await put('a');
        await fill(rows, 10_000);
        await visit(rows, {});
        const early = (await offline(rows, next)) as object[];
        const { watch, store, received } = await rows.open({ service: next });
        const shown = watch('all');
        await put('u');
        const count = early.length + values.length;
        const { value } = await rows.becomes(
          shown,
          'the new rows',
          (state) => (state.value as object[] | undefined)?.length === count,
        );
        expect([received.rows, store.status.get().error]).to.deep.equal([values.length, null]);
        await store.close();
        expect(await offline(rows, next)).to.deep.equal(value);
        expect(await offline(rows, first)).to.deep.equal(await rows.query('all'));
        await rows.release(next);
        const final = (await rows.query('all')) as object[];
        expect([early, value]).to.deep.equal([final.slice(0, early.length), final]);
        await visit(rows, { service: next });
        expect(await offline(rows, next)).to.deep.equal(final);
      });
    });

  /** Version 2 renames the table, its key and its counter. */
  function tallyOf(version: number): Service {
    const [table, id, n] = version === 1 ? ['tallies', 'id', 'n'] : ['counts', 'code', 'total'];
    const renames = ['id TO code', 'n TO total', 'TO counts'].map(
      (each) => `ALTER TABLE tallies RENAME ${each}`,
    );
    const update = (method: 'put' | 'add' | 'remove') => ({
      ...{ about, ordering, args: z.object(key) },
      apply: (db: MergedDatabase<TableDefinitions>, args: { id: string }) =>
        db[method](table, { ws: 'w', [id]: args.id }, { [n]: 1 } as never),
    });
    return defineService({
      ...{
        name: 'tally',
        version,
        migrations: version > 1 ? { 2: renames.join(';') } : {},
      },
      tables: { [table]: { key: { ws: text, [id]: text }, counters: [n] } },
      scopes: { workspace: { by: ['ws'], tables: [table], queries: ['all'], allow: () => true } },
      queries: {
        all: {
          about,
          args: z.object({ ws: text }),
          run: (db, { ws }) => db.all(`SELECT ${id}, ${n} FROM ${table} WHERE ws = ?`, [ws]),
        },
      },
      updates: { put: update('put'), add: update('add'), remove: update('remove') },
    });
  }

  for (const [title, page, cluster, row] of [
    [
      'show removals and pending updates in a renamed table, to an old page',
      1,
      2,
      { id: 'a', n: 2 },
    ],
    ['show them to a new page', 2, 1, { code: 'a', total: 2 }],
  ] as const)
    it(title, () =>
      RowScene.playIn({ service: tallyOf(cluster) }, async (rows) => {
        for (const id of 'ab') await rows.update('put', { id });
        await rows.update('add', { id: 'a' });
        const { tab, store, watch } = await rows.open({ service: tallyOf(page) });
        const shown = watch('all');
        expect((await rows.answered(shown)).value).to.have.length(2);
        await rows.update('remove', { id: 'b' });
        await rows.becomes(shown, 'one row', ({ value }) => (value as object[]).length === 1);
        tab.goOffline();
        await store.update('add', { ws: 'w', id: 'a' });
        expect(shown.at(-1)?.value).to.deep.equal([row]);
      }),
    );

  it('leave the last value to a query that loses a column, beside the error', () =>
    play(async (rows) => {
      await fill(rows, 1);
      const { watch } = await rows.open();
      const [shown, titles] = [watch('all'), watch('titles')];
      const [{ value }, titled] = [await rows.answered(shown), await rows.answered(titles)];
      const answered = shown.length;
      await rows.release(
        todoOf({
          tables: { tasks: { key, columns: { name: text.default('') } } },
          migration: `${RENAMING.migration}; ALTER TABLE tasks DROP COLUMN done`,
        }),
      );
      await rows.becomes(shown, 'an error', ({ error }) => error?.code === 'VERSION');
      for (const state of shown.slice(answered)) expect(state.value).to.equal(value);
      expect(titles.at(-1)).to.deep.include({ value: titled.value, error: null });
    }));

  /** Stored rows of release 0.5.0 say that a name has moved, but not where. */
  function withoutSteps(message: Message): Message {
    if (message.kind !== 'answered' || !asText(message.value ?? null).includes('"steps"'))
      return message;
    const { layouts, ...rows } = message.value as WithLayouts;
    const text = asText(layouts, (name, part: unknown) => (name === 'steps' ? undefined : part));
    return { ...message, value: { ...rows, layouts: JSON.parse(text) as unknown } };
  }
  const OLD_PAGE = { service: FIRST, change: withoutSteps };

  it('never stand in for a renamed column whose new name is unknown, but still serve the other columns', () =>
    play(async (rows) => {
      await fill(rows, 1);
      await visit(rows, {});
      await rows.release(renamed);
      const { store, watch } = await rows.open(OLD_PAGE);
      const shown = watch('all');
      await rows.becomes(shown, 'an error', ({ error }) => error?.code === 'VERSION');
      expect(shown.filter(({ value }) => asText(value ?? '').includes('"name"'))).to.deep.equal([]);
      expect(store.status.get().error?.code).to.equal('VERSION');
      await rows.agrees(watch('some', { columns: 'id, done' }), 'some', { columns: 'id, done' });
      await store.close();
      expect(await offline(rows, FIRST)).to.equal('missing');
      expect(await offline(rows, renamed)).to.deep.equal(await rows.query('all'));
    }));

  it('answer an old page, which learns of the release', () =>
    play(async (rows) => {
      await fill(rows, 1);
      const { store, watch } = await rows.open();
      const shown = watch('titles');
      await rows.answered(shown);
      expect(store.status.get()).to.include({ error: null }).and.not.have.property('isOutdated');
      await rows.release(SECOND);
      await rows.scene.becomes('a notice', () => store.status.get().isOutdated === true);
      await rows.agrees(shown, 'titles');
      expect(store.status.get().error).to.equal(null);
    }));
});
