/** Local queries and predictions (rule A43), with simulated tabs. */

import { expect } from 'chai';
import type { Query } from '../../src/engine/contract/contract.js';
import { inputOfService } from '../../src/engine/service/define.js';
import { STATEMENTS_MAX } from '../../src/engine/guard/statement-guard.js';
import type { QueryState } from '../../src/offline/api.js';
import { changesOf } from '../offline/scene.js';
import { RowScene, TRACKER } from './scene.js';

const votesIn = (shown: readonly QueryState[]): unknown[] =>
  changesOf(shown.map(({ value }) => (value as { votes: number } | undefined)?.votes));

describe('local queries', function () {
  this.timeout(30_000);

  it('answer any arguments offline, with the pending updates applied', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 8 });
      const { tab, store, watch } = await rows.open();
      await rows.answered(watch('counts'));
      tab.goOffline();
      const id = await store.update('create', { ws: 'w', title: 'New' });
      await store.update('edit', { ws: 'w', id: 'i0', status: 'closed' });
      await store.update('remove', { ws: 'w', id: 'i3' });
      await store.update('vote', { ws: 'other', id: 'i0' });
      const calls = [
        ['detail', { id }],
        ['detail', { id: 'i3' }],
        ['list', { status: 'closed' }],
        ['list', { status: 'open', assignee: 'user4' }],
        ['search', { words: 'Issue 7' }],
        ['counts', {}],
      ] as const;
      const shown = calls.map(([operation, args]) => watch(operation, args));
      expect(shown[0]?.[0]).to.include({ isOptimistic: true, progress: null });
      tab.goOnline();
      await rows.drained(store);
      for (const [at, [operation, args]] of calls.entries()) {
        await rows.agrees(shown[at] as QueryState[], operation, args);
        const values = changesOf(shown[at]?.map(({ value }) => value) ?? []);
        expect(values, operation).to.deep.equal([await rows.query(operation, args)]);
      }
    }));

  it('show each update once, also if its reply is lost', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 1 });
      const { tab, store, watch } = await rows.open();
      const shown = watch('detail', { id: 'i0' });
      await rows.answered(shown);
      tab.loses = ['updated'];
      await store.update('vote', { ws: 'w', id: 'i0' });
      await rows.becomes(shown, 'the confirmed vote', ({ isOptimistic }) => !isOptimistic);
      expect(store.status.get().pending).to.have.length(1);
      tab.loses = [];
      for (let n = 0; n < 40; n++) await store.update('vote', { ws: 'w', id: 'i0' });
      await rows.drained(store);
      await rows.agrees(shown, 'detail', { id: 'i0' });
      expect(votesIn(shown)).to.deep.equal([undefined, ...Array.from({ length: 42 }, (_, n) => n)]);
    }));

  it('undo a withdrawn update, and predict neither a forced nor an invalid update', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 1 });
      const { tab, store, watch } = await rows.open();
      const shown = watch('detail', { id: 'i0' });
      await rows.answered(shown);
      tab.goOffline();
      await rows.becomes(shown, 'a cached answer', ({ guarantee }) => guarantee === 'cached');
      const first = await store.update('vote', { ws: 'w', id: 'i0', votes: 10 });
      await store.update('vote', { ws: 'w', id: 'i0' });
      await store.update('vote', { ws: 'w', id: 'i0', votes: 0.5 });
      await store.update('pay', { ws: 'w', id: 'i0', amount: 5 });
      await store.withdraw(first);
      expect(votesIn(shown)).to.deep.equal([undefined, 0, 10, 11, 1]);
      expect(shown.at(-1)?.value).to.include({ status: 'open' });
      tab.goOnline();
      await rows.drained(store);
      await rows.agrees(shown, 'detail', { id: 'i0' });
      expect(shown.at(-1)?.value).to.include({ status: 'paid', votes: 1 });
    }));

  it('end the prediction of an update that has changed no row', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 1 });
      const { store, watch } = await rows.open();
      const shown = watch('detail', { id: 'i0' });
      await rows.answered(shown);
      await store.outcome(await store.update('edit', { ws: 'w', id: 'i0', status: 'open' }));
      await rows.agrees(shown, 'detail', { id: 'i0' });
    }));

  it('see only their scope, and report each statement that reads another table', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 2 });
      await rows.update('fill', { ws: 'other', from: 0, count: 5 });
      const { store, watch } = await rows.open();
      await rows.answered(watch('counts'));
      const errorOf = (sql: string, ...params: string[]): string =>
        store.query('raw', { ws: 'w', sql, params }).get().error?.message ?? 'none';
      const joined =
        'SELECT text FROM issues JOIN comments ON issue = issues.id WHERE issues.ws = ?';
      for (const [where, n] of [
        ['1', 2],
        ["ws = 'other'", 0],
        ["ws = 'x' OR id IN ('i1', 'i4')", 1],
      ] as const) {
        const args = { sql: `SELECT count(*) AS n FROM issues WHERE ${where}` };
        expect(store.query('raw', { ws: 'w', ...args }).get().value).to.deep.equal([{ n }]);
        expect(await rows.query('raw', args)).to.deep.equal([{ n }]);
      }
      expect(errorOf('SELECT * FROM salaries WHERE ws = ?', 'w')).to.include(
        'reads salaries, which the scope workspace does not list',
      );
      for (const sql of [
        `${joined} AND comments.ws = issues.ws`,
        "SELECT * FROM issues WHERE ws = ? AND status IN ('open', 'closed') ORDER BY id DESC",
        "SELECT * FROM issues WHERE ws = ? AND (id = 'i1' OR status = 'open')",
        'SELECT max(id), count(DISTINCT status) FROM issues WHERE ws = ?',
        'SELECT id, (SELECT count(*) FROM comments c WHERE c.ws = i.ws AND issue = i.id) FROM issues i WHERE ws = ?',
        'SELECT i.id, text FROM issues i LEFT JOIN comments c ON c.ws = i.ws AND issue = i.id WHERE i.ws = ?',
      ])
        expect(errorOf(sql, 'w'), sql).to.equal('none');
      expect(store.query('list', { ws: 'w' }).get().error?.message).to.include('needs status');
    }));

  it('return odd text and 64-bit counters as a replica does', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 1 });
      await rows.update('edit', {
        id: 'i0',
        title: '\ufeffa\u0000b"\n😀',
        body: 'é'.repeat(50_000),
      });
      for (const votes of [2 ** 53 - 1, 2 ** 53 - 1, 1])
        await rows.update('vote', { id: 'i0', votes });
      const { watch } = await rows.open();
      const sql = 'SELECT title, body, CAST(votes AS TEXT) AS votes FROM issues WHERE ws = ?';
      const shown = watch('raw', { sql, params: ['w'] });
      await rows.agrees(shown, 'raw', { sql, params: ['w'] });
      expect(shown.at(-1)?.value).to.have.nested.property('0.votes', '18014398509481983');
    }));

  it('run more distinct statements than a replica keeps', () =>
    RowScene.play(async (rows) => {
      const { store, watch } = await rows.open();
      await rows.answered(watch('counts'));
      for (let n = 0; n <= STATEMENTS_MAX; n++) {
        const { value } = store.query('raw', { ws: 'w', sql: `SELECT ${n} AS n` }).get();
        expect(value).to.deep.equal([{ n }]);
      }
    }));

  it('get fresh arguments for each run', () =>
    RowScene.play(async (rows) => {
      const input = inputOfService(TRACKER);
      const raw: Query = {
        ...(input.queries['raw'] as Query),
        run: (db, { sql, params }) => db.all(sql as string, (params as string[]).splice(0)).length,
      };
      const service = {
        ...TRACKER,
        scopes: { definition: { ...input, queries: { ...input.queries, raw } } },
      };
      const { store, watch } = await rows.open({ service: service as never });
      const shown = watch('raw', { sql: 'SELECT id FROM issues WHERE ws = ?', params: ['w'] });
      await rows.answered(shown);
      await store.update('create', { ws: 'w', title: 'New' });
      expect(shown.at(-1)).to.include({ value: 1, error: null });
    }));

  it('leave other queries to the cluster', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 1 });
      await rows.update('pay', { id: 'i0', amount: 73_519 });
      const { watch } = await rows.open();
      await rows.agrees(watch('counts'), 'counts');
      await rows.agrees(watch('payroll'), 'payroll');
      expect(rows.holds('Issue 0')).to.equal(true);
      expect(rows.holds('73519')).to.equal(false);
    }));
});
