/** Local queries that read several scopes (rule A45), with simulated tabs. */

import { expect } from 'chai';
import { z } from 'zod';
import { LIMITS } from '../../src/base/limits.js';
import type { Query, ScopeDefinition } from '../../src/engine/contract/contract.js';
import { defineService, inputOfService } from '../../src/engine/service/define.js';
import type { QueryState } from '../../src/offline/api.js';
import { checkConvergence } from '../../src/tools/kit/check-convergence.js';
import { changesOf } from '../offline/scene.js';
import { OFFICE } from './office.js';
import { RowScene } from './scene.js';

const play = (test: (rows: RowScene) => Promise<void>): Promise<void> =>
  RowScene.playIn({ service: OFFICE }, test);

const workspaces = (count: number): string[] => Array.from({ length: count }, (_, n) => `w${n}`);

/** Returns the answers as text, without repeats. */
const answersIn = (shown: readonly QueryState[]): string[] =>
  changesOf(
    shown.flatMap(({ value }) =>
      value === undefined
        ? []
        : (value as object[]).map((row) => Object.values(row).join(' ')).join(', '),
    ),
  );

describe('a query of several scopes', function () {
  this.timeout(30_000);

  it('answers without a network if it needs no scope', () =>
    play(async (rows) => {
      const { tab, watch } = await rows.open({ isOffline: true });
      const shown = watch('mine', { all: [] });
      expect((await rows.answered(shown)).value).to.deep.equal([]);
      tab.goOnline();
      await rows.agrees(shown, 'mine', { all: [] });
      expect(shown.some(({ isMissing }) => isMissing)).to.equal(false);
    }));

  it('joins a shared table, also offline after a restart', () =>
    play(async (rows) => {
      await rows.update('name', { user: 'bob', name: 'Bob' });
      await rows.update('create', { id: 'old' });
      const first = await rows.open();
      await rows.agrees(first.watch('list'), 'list');
      await first.store.close();
      const { store, watch } = await rows.open({ isOffline: true });
      const shown = watch('list');
      await rows.answered(shown);
      await store.update('name', { ws: 'w', user: 'ann', name: 'Ann' });
      await store.update('create', { ws: 'w', id: 'new' });
      expect(answersIn(shown)).to.deep.equal(['old Bob', 'new Ann, old Bob']);
    }));

  it('shows a row that moves among 20 workspaces exactly once, and fetches only that row', () =>
    play(async (rows) => {
      const all = workspaces(20);
      for (const ws of all) await rows.update('create', { ws, id: 'other', count: 100 });
      const { tab, store, watch, received } = await rows.open();
      await store.update('create', { ws: 'w0', id: 'x' });
      const shown = watch('mine', { all });
      await rows.drained(store);
      const moveTo = async (from: number, to: number): Promise<void> =>
        rows.update('move', { ws: `w${from}`, to: `w${to}`, id: 'x', owner: 'ann' });
      const showsIn = (ws: string): Promise<void> =>
        rows.scene.becomes(`the issue in ${ws}`, () => answersIn(shown).at(-1) === `${ws} x 0`);
      await showsIn('w0');
      for (let n = 0; n < 10; n++) await moveTo(n, n + 1);
      await showsIn('w10');
      tab.goOffline();
      for (const ws of all) await rows.update('create', { ws, id: 'later', count: 2 });
      await moveTo(10, 19);
      const before = received.rows;
      tab.goOnline();
      await showsIn('w19');
      expect(received.rows - before).to.be.within(41, 2 * 41);
      await store.update('move', { ws: 'w19', to: 'w3', id: 'x', owner: 'ann' });
      expect(answersIn(shown).at(-1)).to.equal('w3 x 0');
      for (const answer of answersIn(shown)) expect(answer).to.match(/^w\d+ x 0$/);
    }));

  it('reaches one state although each answer finds another workspace changed', () =>
    play(async (rows) => {
      const all = workspaces(6);
      for (const ws of all) await rows.update('create', { ws, id: 'i', count: 400 });
      const shown = (await rows.open({ user: 'bob' })).watch('mine', { all });
      let writes = 0;
      const write = async (ws: string): Promise<void> => {
        for (; shown.at(-1)?.value === undefined && writes < 600; writes++)
          await rows.update('vote', { ws, id: 'i0' });
      };
      await Promise.all(all.map(write));
      expect(writes).to.be.below(600);
    }));

  it('has private rows beside shared ones, under the `allow` of their own scope', () =>
    play(async (rows) => {
      await rows.update('draft', { id: 'of Bob' });
      const { store, watch } = await rows.open();
      const [own, others] = [watch('withDrafts'), watch('withDrafts', { of: 'bob' })];
      await rows.answered(own);
      await store.outcome(await store.update('draft', { ws: 'w', id: 'plan' }));
      await store.outcome(await store.update('publish', { ws: 'w', id: 'plan' }));
      await rows.becomes(own, 'confirmed rows', ({ isOptimistic }) => !isOptimistic);
      expect(answersIn(own)).to.deep.equal(['', 'plan 1', 'plan 0']);
      const { error } = await rows.answered(others);
      expect(error).to.include({ code: 'UNAUTHORIZED' });
      expect(error?.message).to.equal('you may not hold these rows of the scope ownDrafts');
      expect([rows.holds('of Bob'), rows.holds('plan')]).to.deep.equal([false, true]);
    }));

  it('deletes a refused scope from every stored group at once, and keeps the other groups', () =>
    play(async (rows) => {
      for (const ws of ['w', 'w2']) await rows.update('create', { ws, id: `In ${ws}.` });
      const first = await rows.open();
      await rows.answered(first.watch('ids'));
      await rows.answered(first.watch('ids', { ws: 'w2' }));
      await rows.answered(first.watch('list'));
      await first.store.close();
      const { tab, watch } = await rows.open();
      const shown = watch('mine', { all: ['w', 'w2'] });
      await rows.answered(shown);
      await rows.scene.world.pause(10_000);
      await rows.update('ban');
      await rows.becomes(shown, 'a refusal', ({ error }) => error?.code === 'UNAUTHORIZED');
      tab.goOffline();
      await rows.scene.becomes('no rows', () => !rows.holds('In w.'), 1000);
      const [refused, kept] = [watch('list'), watch('ids', { ws: 'w2' })];
      await rows.answered(kept);
      await rows.becomes(refused, 'missing rows', ({ isMissing }) => isMissing === true);
    }));

  it('stays stored beside a page that lacks its scopes, until the right ends', () =>
    play(async (rows) => {
      await rows.update('name', { user: 'bob', name: 'Bob' });
      const first = await rows.open();
      await rows.answered(first.watch('list'));
      await first.store.close();
      const input = inputOfService(OFFICE);
      const { workspace } = input.scopes as { workspace: ScopeDefinition };
      const service = defineService({ ...input, scopes: { workspace } });
      const tab = await rows.open({ service });
      await rows.scene.world.pause(10_000);
      expect(rows.holds('Bob')).to.equal(true);
      await rows.update('ban');
      await tab.store.close();
      await rows.open({ service });
      await rows.scene.becomes('no rows', () => !rows.holds('Bob'));
    }));

  it('takes its rows from other stored groups, but answers only from one state', () =>
    play(async (rows) => {
      for (const ws of workspaces(3)) await rows.update('create', { ws, id: 'i', count: 1500 });
      const first = await rows.open({ user: 'bob' });
      await rows.answered(first.watch('mine', { all: ['w0', 'w1'] }));
      await first.store.close();
      await rows.update('move', { ws: 'w1', to: 'w2', id: 'i0', owner: 'bob' });
      const second = await rows.open({ user: 'bob' });
      await rows.answered(second.watch('ids', { ws: 'w2' }));
      await second.store.close();
      const { tab, watch, received } = await rows.open({ user: 'bob', isOffline: true });
      const [one, all] = [watch('ids', { ws: 'w1' }), watch('mine', { all: workspaces(3) })];
      expect((await rows.answered(one)).value).to.have.length(1500);
      await rows.becomes(all, 'missing rows', ({ isMissing }) => isMissing === true);
      tab.goOnline();
      await rows.agrees(all, 'mine', { all: workspaces(3) });
      await rows.agrees(one, 'ids', { ws: 'w1' });
      expect(received.rows).to.be.below(10);
      tab.crash();
      const offline = await rows.open({ user: 'bob', isOffline: true });
      const stored = await rows.answered(offline.watch('mine', { all: workspaces(3) }));
      expect(stored.value).to.deep.equal(all.at(-1)?.value);
    }));

  it('predicts a write once if two scopes have its row', () =>
    play(async (rows) => {
      await rows.update('create', { id: 'x' });
      const { store, watch } = await rows.open();
      const scopes = [{ workspace: { ws: 'w' } }, { everything: {} }];
      const shown = watch('raw', { scopes, sql: "SELECT votes FROM issues WHERE ws = 'w'" });
      await rows.answered(shown);
      await store.outcome(await store.update('vote', { ws: 'w', id: 'x' }));
      await rows.becomes(shown, 'confirmed rows', ({ isOptimistic }) => !isOptimistic);
      expect(answersIn(shown)).to.deep.equal(['0', '1']);
    }));

  it('may read the tables of its scopes, with any conditions', () =>
    play(async (rows) => {
      const { store, watch } = await rows.open();
      const scopes = [
        ...['a', 'b'].map((ws) => ({ workspace: { ws } })),
        { ownDrafts: { ws: 'a', user: 'ann' }, directory: {} },
      ];
      await rows.answered(watch('raw', { scopes, sql: 'SELECT 1' }));
      const errorOf = (sql: string, ...params: string[]): string =>
        store.query('raw', { ws: 'w', scopes, sql, params }).get().error?.message ?? 'none';
      const [listed, drafts] = [
        'SELECT id FROM issues WHERE ws IN (SELECT value FROM json_each(?))',
        "drafts ON drafts.ws = issues.ws AND user = 'ann'",
      ];
      for (const [sql = '', ...params] of [
        ["SELECT id FROM issues WHERE ws IN ('a', 'b', 'c')"],
        [listed, '["a", "c"]'],
        [listed, '{"a": "c"}'],
        ["SELECT id FROM drafts WHERE ws = 'a'"],
        ["SELECT id FROM drafts WHERE ws = 'b' AND user = 'ann'"],
        [`SELECT 1 FROM issues LEFT JOIN ${drafts} WHERE issues.ws IN ('a', 'b')`],
        ['SELECT 1 FROM people CROSS JOIN issues ON ws = name'],
        ['SELECT 1 FROM people CROSS JOIN issues ON ws = user'],
      ])
        expect(errorOf(sql, ...params), sql).to.equal('none');
      expect(errorOf('SELECT 1 FROM bans')).to.include('reads bans, which none of its scopes');
      for (const [sql = '', ...params] of [
        ['SELECT id FROM issues WHERE ws IN (?, ?) AND owner = ?', 'a', 'b', 'ann'],
        [listed, '["b", "a"]'],
        ["SELECT 1 FROM drafts CROSS JOIN issues USING (ws) WHERE ws = 'a' AND user = 'ann'"],
        ["SELECT name FROM issues LEFT JOIN people ON user = owner WHERE ws IN ('a', 'b')"],
        [
          "SELECT 1 FROM issues i CROSS JOIN issues j ON j.ws = i.ws AND j.owner = i.owner WHERE i.ws IN ('a', 'b')",
        ],
      ])
        expect(errorOf(sql, ...params), sql).to.equal('none');
      await rows.agrees(watch('mine', { all: [] }), 'mine', { all: [] });
    }));

  it('names the mistake in a wrong list of scopes', () =>
    play(async (rows) => {
      const { store } = await rows.open();
      for (const [scopes, words] of [
        [{ directory: {} }, 'write it like [{ workspace: { ws } }'],
        [[{ workspaces: { ws: 'w' } }], 'there is no scope "workspaces"'],
        [[{ workspace: { ws: 1 } }], 'the scope workspace needs ws as text'],
        [[{ workspace: { ws: 'w', id: 'x' } }], 'the scope workspace takes { ws }'],
      ] as const) {
        const { error } = store.query('raw', { ws: 'w', scopes, sql: 'SELECT 1' }).get();
        expect(error?.message).to.include('`needs` of the query raw').and.include(words);
      }
    }));

  it('holds the most scopes that one query may need, and no more', () =>
    play(async (rows) => {
      await rows.update('create', { ws: 'w0', id: 'Held' });
      const { store, watch } = await rows.open({ user: 'bob' });
      const [most, more] = [LIMITS.neededScopes, LIMITS.neededScopes + 1].map(workspaces);
      await rows.agrees(watch('mine', { all: more }), 'mine', { all: more });
      expect(store.status.get().error?.message).to.include('needs more than 64 scopes');
      expect(rows.holds('Held')).to.equal(false);
      await rows.agrees(watch('mine', { all: most }), 'mine', { all: most });
      expect(rows.holds('Held')).to.equal(true);
    }));
});

describe('the test kit', function () {
  this.timeout(30_000);
  const input = inputOfService(OFFICE);
  const { raw: _, ...queries } = input.queries;
  const common = { about: '', args: z.object({ ws: z.string() }), run: () => null };
  const update = { operation: 'create', args: { ws: 'w', id: 'x' }, user: 'ann' };
  const workload = { histories: 1, updates: 2, makeUpdate: () => update };
  const check = (more: Record<string, Partial<Query>> = {}): Promise<string> => {
    const added = Object.entries(more).map(
      ([name, query]) => [name, { ...common, ...query }] as const,
    );
    const service = defineService({
      ...input,
      queries: { ...queries, ...Object.fromEntries(added) },
    });
    return checkConvergence(service, workload).then(
      () => 'passes',
      ({ message }: Error) => message,
    );
  };

  it('fails a local query that reads outside its scopes, also only after it has found a row', async () => {
    expect(await check()).to.equal('passes');
    const owner: Partial<Query> = {
      needs: ({ ws }) => [{ workspace: { ws: ws as string } }],
      run(db, { ws }) {
        const issue = db.get('SELECT owner FROM issues WHERE ws = ?', [ws as string]);
        return issue ? db.all('SELECT name FROM people').length : 0;
      },
    };
    expect(await check({ owner })).to.include(
      'the local query owner reads people, which the scope workspace does not list',
    );
    expect(await check({ typo: { needs: () => [{ dirctory: {} }] } })).to.include('no scope');
  });

  it('also fails such a query without `needs`', async () => {
    const service = defineService({
      ...input,
      scopes: { all: { by: ['ws'], tables: ['issues'], queries: ['people'], allow: () => true } },
      queries: { people: { ...common, run: (db) => db.all('SELECT name FROM people').length } },
    });
    expect(await checkConvergence(service, workload).catch(String)).to.include(
      'the local query people reads people, which the scope all does not list',
    );
  });
});
