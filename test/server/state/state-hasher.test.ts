/** The hash of a large state is found without holding up the replica. */

import { expect } from 'chai';
import type { UpdateBody } from '../../../src/log/record.js';
import { ServiceState } from '../../../src/server/replica/state/service-state.js';
import { StateHasher } from '../../../src/server/replica/state/hasher.js';
import { kv } from '../../../src/services/kv/kv.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';

const ROWS = 5000;

describe('the hash of a state', () => {
  let database: SqlDatabase;
  let state: ServiceState;

  const body = (n: number): UpdateBody =>
    ({
      ...{ session: 's', n, digest: 'd', operation: 'set', user: '' },
      stamp: { physicalMs: n, logical: 0 },
      args: { key: `key ${n}`, value: n },
    }) as unknown as UpdateBody;

  beforeEach(async () => {
    database = await openSqlDatabase();
    kv.createTables(database);
    state = new ServiceState(kv, database, { tellFault: () => {} });
    for (let n = 1; n <= ROWS; n++) state.apply(body(n));
    state.commit();
  });
  afterEach(() => state.close());

  it('is read in slices, and is that of the whole', () => {
    let slices = 1;
    while (!state.readForHash(() => true)) slices += 1;
    expect(slices).to.be.greaterThan(5);
    expect(state.hash).to.equal(kv.stateHash(database));
  });

  it('is read once for any number of requests', () => {
    state.readForHash(() => false);
    expect(state.readForHash(() => expect.fail('the state is read again'))).to.equal(true);
  });

  it('is read in more slices if rows are large', () => {
    database.run('UPDATE entries SET value = ? WHERE key LIKE ?', ['x'.repeat(60_000), '%0']);
    let slices = 1;
    while (!state.readForHash(() => true)) slices += 1;
    expect(slices).to.be.greaterThan(90);
  });

  it('begins anew after a change, and after an export', () => {
    expect(state.readForHash(() => true)).to.equal(false);
    state.apply(body(ROWS + 1));
    state.commit();
    expect(state.readForHash(() => true)).to.equal(false);
    state.export();
    expect(state.hash).to.equal(null);
    expect(state.readForHash(() => false)).to.equal(true);
    expect(state.hash).to.equal(kv.stateHash(database));
  });

  it('counts a restart when the quota tries an update', () => {
    state.readForHash(() => true);
    state.growthBy(body(ROWS + 1));
    expect(state.hashRestarts).to.equal(1);
  });

  it('is answered as unknown after a while, and known to who asks later', () => {
    const scheduler = new VirtualScheduler();
    let slicesLeft = 500;
    const slow = {
      hashRestarts: 0,
      readForHash: () => {
        scheduler.after(20, () => {});
        return --slicesLeft <= 0;
      },
    };
    const hasher = new StateHasher(
      {
        ...{ wallMs: () => 0, monotonicMs: () => scheduler.monotonicMs() },
        after: (delayMs, run) => scheduler.after(delayMs, run),
        // Each slice takes its time.
        soon: (run) => void scheduler.after(20, run),
      },
      slow,
    );
    const answered: number[] = [];
    const ask = (): void => hasher.ask(() => answered.push(slicesLeft));
    ask();
    scheduler.runUntil(2900);
    expect(answered).to.deep.equal([]);
    scheduler.runUntil(3100);
    expect(answered).to.have.length(1);
    scheduler.runUntil(9000);
    ask();
    scheduler.runUntil(11_000);
    expect(answered.at(-1)).to.equal(0);
  });

  it('is given up when no request waits and updates keep restarting it', () => {
    const scheduler = new VirtualScheduler();
    let slices = 0;
    const hasher = new StateHasher(
      {
        wallMs: () => 0,
        monotonicMs: () => scheduler.monotonicMs(),
        after: (delayMs, run) => scheduler.after(delayMs, run),
        soon: (run) => void scheduler.after(20, run),
      },
      {
        readForHash: () => ++slices < 0,
        get hashRestarts() {
          return slices;
        },
      },
    );
    hasher.ask(() => {});
    scheduler.runUntil(3100);
    const slicesUntilAnswer = slices;
    scheduler.runUntil(60_000);
    expect(slices).to.equal(slicesUntilAnswer);
  });

  it('is read no more once the state is closed', () => {
    expect(state.readForHash(() => true)).to.equal(false);
    state.close();
    expect(state.readForHash(() => false)).to.equal(true);
    expect(state.hash).to.equal(null);
  });
});
