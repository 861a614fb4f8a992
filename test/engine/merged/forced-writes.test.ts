/** A forced `apply` writes merged tables (rule B4). */

import { expect } from 'chai';
import type { Random } from '../../../src/base/random.js';
import type { UpdateBody } from '../../../src/log/record.js';
import { ServiceState } from '../../../src/server/replica/state/service-state.js';
import { checkConvergence, type RandomUpdate, simulate } from '../../../src/testing.js';
import type { Arguments, Update } from '../../../src/wire/messages.js';
import { openService } from '../support.js';
import { randomWrites, tasksService } from './tasks.js';
import { tillService } from './till.js';

const states: ServiceState[] = [];

async function openTill() {
  const { service, db } = await openService(tillService());
  const state = new ServiceState(service, db, { tellFault() {} });
  states.push(state);
  const bodyOf = (operation: string, args: Arguments, physicalMs: number): UpdateBody =>
    state.engine.judge({
      ...{ operation, args, user: '', session: 'session-1', n: physicalMs },
      stamp: { physicalMs, logical: 0 },
    } as Update);
  return {
    state,
    bodyOf,
    pay: (timeMs: number, id: string, total: number, ending = 'result') =>
      state.execute(bodyOf('pay', { id, total, ending }, timeMs)),
    cancel: (timeMs: number, id: string) => state.apply(bodyOf('cancel', { id }, timeMs)),
    rows: (table: string) => db.all(`SELECT * FROM ${table}`),
  };
}

describe('a forced update that writes merged tables', function () {
  this.timeout(60_000);
  afterEach(() => {
    for (const state of states.splice(0)) state.close();
  });

  it('changes both kinds of tables, and returns its result', async () => {
    const { pay, rows } = await openTill();
    expect(pay(1, 'a', 30)).to.deep.equal({ kind: 'value', value: 70 });
    expect(rows('cards')).to.deep.equal([{ card: 'gift', balance: 70 }]);
    expect(rows('sales')).to.deep.equal([{ id: 'a', total: 30 }]);
  });

  for (const [ending, message] of Object.entries({
    refusal: /^declined$/,
    throw: /changed nothing: .*broken/,
    'bad row': /sales.total cannot be 0.5/,
    'bad result': /not JSON/,
  })) {
    it(`changes neither after a ${ending}`, async () => {
      const { pay, rows } = await openTill();
      pay(1, 'a', 30);
      const all = () => ['cards', 'sales', 'receipts', 'hearsay_writes'].map(rows);
      const before = all();
      const result = pay(2, 'b', 10, ending);
      expect(result).to.have.keys('kind', 'message');
      expect(result).to.have.property('message').that.matches(message);
      expect(all()).to.deep.equal(before);
    });
  }

  it('wins over earlier forced updates, whatever their stamps', async () => {
    const { pay, rows } = await openTill();
    for (const [index, timeMs] of [5, 3, 4, 6, 2].entries()) {
      pay(timeMs, 'a', 1);
      expect(rows('receipts')).to.deep.equal([
        { card: 'gift', balance: 99 - index, uses: index + 1 },
      ]);
    }
  });

  it('meets causal writes at its write time, in either order', async () => {
    // The second payment has the stamp 3, and the write time of the first.
    for (const [cancelMs, sales] of [
      [4, ['a', 'b']],
      [6, ['a']],
    ] as const) {
      for (const cancelsFirst of [true, false]) {
        const { pay, cancel, rows } = await openTill();
        if (cancelsFirst) cancel(cancelMs, 'b');
        pay(5, 'a', 1);
        pay(3, 'b', 1);
        if (!cancelsFirst) cancel(cancelMs, 'b');
        expect(rows('sales').map(({ id }) => id)).to.deep.equal(sales);
      }
    }
  });

  it('leaves no entry beyond the horizon', async () => {
    const { state, pay, rows } = await openTill();
    pay(1, 'a', 1);
    state.forget(2);
    expect(rows('hearsay_writes')).to.deep.equal([]);
  });

  it('counts its merged rows in a trial for the quota, which leaves no trace', async () => {
    const { state, bodyOf, pay, rows } = await openTill();
    pay(1, 'a', 1);
    const before = rows('hearsay_writes');
    expect(state.growthBy(bodyOf('pay', { id: 'b', total: 1 }, 9)).rows).to.be.above(0);
    expect(
      state.growthBy(bodyOf('pay', { id: 'b', total: 1, ending: 'refusal' }, 9)).rows,
    ).to.equal(0);
    expect(rows('hearsay_writes')).to.deep.equal(before);
  });

  it('gives a copy of the state the same hash', async () => {
    const { state, pay, cancel } = await openTill();
    pay(5, 'a', 1);
    const copy = state.copy();
    cancel(4, 'b');
    pay(3, 'b', 1);
    pay(7, 'c', 1, 'refusal');
    copy.select(() => true);
    state.readForHash(() => false);
    expect(copy.readForHash(() => false))
      .to.be.a('string')
      .that.equals(state.hash);
  });

  it('cannot use SQL on them', async () => {
    const open = await openService(tasksService());
    for (const sql of ['DELETE FROM tasks', 'SELECT done FROM tasks'])
      expect(() => open.update('sqlForced', { sql })).to.throw('the merged table tasks with SQL');
    const sql = 'SELECT * FROM hearsay_writes';
    expect(() => open.update('sqlForced', { sql })).to.throw('not a table of the service');
    open.db.close();
  });

  it('converges with causal writes in any order, also if replicas forget early', async () => {
    const makeUpdate = (random: Random): RandomUpdate => ({
      operation: random.pick(['write', 'writeForced']),
      args: { writes: randomWrites(random) },
    });
    const service = tasksService();
    await checkConvergence(service, { makeUpdate, histories: 10 });
    expect((await simulate(service, { makeUpdate }, { seeds: 1 })).updates).to.be.above(0);
  });
});
