/** A scope begins on the device with an update that declares `creates` (rule N12). */

import { expect } from 'chai';
import type { QueryState } from '../../src/offline/api.js';
import { columnOf, openCounter, playCounter as play } from './counter-service.js';
import { recordWarnings, type RowScene } from './scene.js';

const NEW = { ws: 'new', isOffline: true };

const isRefused = ({ value, error }: QueryState): boolean =>
  value === undefined && error?.code === 'UNAUTHORIZED';

const isMissing = (state: QueryState): boolean => state.isMissing === true;

/** Queues a new workspace with one note, in a tab that has no query of that workspace. */
async function begin(rows: RowScene, operation = 'create') {
  const first = await openCounter(rows, ['rates'], { ws: 'new' });
  await first.call(operation);
  await first.call('note', { body: 'mine' });
  return first;
}

describe('a scope that begins on the device', function () {
  this.timeout(60_000);
  const warnings = recordWarnings();

  for (const order of ['queue', 'dependencies'] as const)
    it(
      `fills offline in two tabs, and goes live without a gap, in the order ${order}`,
      play(async (rows) => {
        (await begin(rows)).tab.crash();
        const ann = await openCounter(rows, ['notes', 'orders', 'both'], { ...NEW, order });
        const other = await openCounter(rows, ['notes'], { ...NEW, order });
        await ann.call('open');
        await ann.call('price', { n: 1, cents: 5 });
        await ann.call('pay');
        await rows.scene.becomes('the note in the other tab', () => other.value().length > 0);
        expect([
          ann.value(0).length,
          ann.value(1)[0]?.['cents'],
          ann.value(2).length,
        ]).to.deep.equal([2, 5, 2]);
        other.tab.goOnline();
        expect(await ann.send()).to.deep.equal([]);
        const all = {
          notes: [ann.states(0), ann.states(2), other.states()],
          orders: [ann.states(1)],
        };
        for (const [query, lists] of Object.entries(all))
          for (const states of lists) {
            await rows.agrees(states, query, { ws: 'new' }, 'ann');
            const since = states.slice(states.findIndex(({ value }) => value !== undefined));
            const lengths = since.map(
              ({ value }) => (value as unknown[] | undefined)?.length ?? -1,
            );
            expect(lengths).to.deep.equal(lengths.toSorted((one, two) => one - two));
            expect(
              states.filter((state) => state.error !== null || isMissing(state)),
            ).to.deep.equal([]);
          }
      }),
    );

  it(
    'shows after a crash between its acknowledgement and its rows, but not once its right has ended',
    play(async (rows) => {
      const first = await begin(rows);
      first.tab.loses = ['answered'];
      await first.send();
      first.tab.crash();
      const ann = await openCounter(rows, ['notes'], NEW);
      expect(ann.value()).to.have.length(1);
      await ann.send();
      await rows.agrees(ann.states(), 'notes', { ws: 'new' }, 'ann');
      await ann.call('leave');
      await rows.becomes(ann.states(), 'a refusal', isRefused);
      ann.tab.crash();
      const later = await rows.open({ isOffline: true });
      await rows.becomes(later.watch('notes', { ws: 'new' }), 'missing', isMissing);
    }),
  );

  for (const operation of ['create', 'createQuietly'])
    it(
      `reveals nothing of another user's scope with that name, and sends nothing there: ${operation}`,
      play(async (rows) => {
        await rows.update('create', { ws: 'new' });
        await rows.update('note', { ws: 'new', body: 'secret' });
        (await begin(rows, operation)).tab.crash();
        const ann = await openCounter(rows, ['notes'], NEW);
        await ann.call('open');
        expect((await ann.send()).slice(-2)).to.deep.equal(['note', 'open']);
        await rows.becomes(ann.states(), 'a refusal', isRefused);
        // The form is still open.
        await ann.call('note', { body: 'late' });
        expect((await ann.send()).slice(-2)).to.deep.equal(['open', 'note']);
        expect(await columnOf(rows, 'notes', 'body', { ws: 'new' })).to.deep.equal(['secret']);
        expect(await rows.query('orders', { ws: 'new' })).to.deep.equal([]);
        expect(JSON.stringify(ann.states()).includes('secret') || rows.holds('secret')).to.equal(
          false,
        );
      }),
    );

  it(
    'appears in a query that is already open, and ends with the withdrawal of its update',
    play(async (rows) => {
      const ann = await openCounter(rows, ['rates'], { ws: 'new' });
      const shown = ann.watch('notes', { ws: 'new' });
      await rows.becomes(shown, 'missing', isMissing);
      const [id] = await Promise.all([ann.call('create'), ann.call('note', { body: 'one' })]);
      await rows.becomes(shown, 'the note', ({ value }) =>
        JSON.stringify(value ?? '').includes('one'),
      );
      await ann.store.withdraw(id);
      await rows.becomes(shown, 'missing', isMissing);
      expect(ann.failed().map(({ operation }) => operation)).to.deep.equal(['note']);
    }),
  );

  it(
    "shows in the list of its user's scopes, and reaches the device, although no query opens it",
    play(async (rows) => {
      const first = await openCounter(rows, ['owned'], { ws: 'new' });
      await first.call('create');
      await first.call('open');
      await rows.scene.becomes('the scope in the list', () => first.value().length === 1);
      first.tab.crash();
      const ann = await openCounter(rows, ['owned'], NEW);
      await rows.scene.becomes('the scope after a reload', () => ann.value().length === 1);
      await ann.send();
      await rows.update('note', { ws: 'new', body: 'from elsewhere' });
      await rows.scene.becomes('the rows', () => rows.holds('from elsewhere'));
      expect(warnings).to.deep.equal([]);
    }),
  );

  it(
    'rejects the call if `creates` names no scope',
    play(async (rows) => {
      const ann = await openCounter(rows, ['rates']);
      const error = await ann.call('createWrongly').catch((thrown: unknown) => thrown);
      expect(error).to.include({ code: 'INVALID', definite: true });
      expect(String(error)).to.include(
        '`creates` of the update createWrongly is wrong: there is no scope',
      );
      expect(ann.store.status.get().pending).to.deep.equal([]);
    }),
  );
});
