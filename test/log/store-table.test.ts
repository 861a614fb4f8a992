import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import { SeededRandom } from '../../src/base/random.js';
import { expectOwnSession, newStoreSession } from '../../src/base/session-owner.js';
import type { SessionId } from '../../src/base/ids.js';
import { ResultsTable } from '../../src/log/results-table.js';
import { StoreTable } from '../../src/log/store-table.js';
import { EMPTY_SNAPSHOT } from '../../src/replica/state.js';
import { decodeSnapshot, encodeSnapshot } from '../../src/server/replica/disk/snapshot.js';
import { joinTables, splitTables } from '../../src/wire/carried-tables.js';

const HOUR_MS = 3_600_000;
const random = new SeededRandom(1);

const updateOf = (session: SessionId, n: number, hours = 0, user = 'ann') => ({
  session,
  n,
  user,
  stamp: { physicalMs: 1.8e12 + hours * HOUR_MS, logical: 0 },
});

describe('the table of stores (rule A39)', () => {
  it('stays small through 90 days of reloads, refusals and results, and is never wrong', () => {
    const table = new StoreTable(EMPTY_SNAPSHOT);
    const calls: [ReturnType<typeof updateOf>, boolean][] = [];
    let session = newStoreSession(random, 'ann', null);
    for (let n = 1; n <= 21_600; n++) {
      if (random.chance(1, 50)) session = newStoreSession(random, 'ann', session);
      const update = updateOf(session, n, n / 10);
      const isExecuted = random.chance(49, 50);
      calls.push([update, isExecuted]);
      if (isExecuted && n % 3 === 0) table.addForced(update, { kind: 'value', value: n }, n, n - 1);
      else if (isExecuted) table.addCausal(update);
    }
    expect(table.kept().records.join().length).to.be.below(1000);
    for (const [update, isExecuted] of calls) {
      const right = isExecuted ? ['executed', 'ordered'] : ['absent'];
      expect(table.recall(update).kind).to.be.oneOf(
        update.n > 21_360 ? right : [...right, 'unknown'],
      );
    }
  });

  it("takes no update of a copied storage for the original's, and binds a store to its user", () => {
    const table = new StoreTable(EMPTY_SNAPSHOT);
    const original = newStoreSession(random, 'ann', null);
    const copy = newStoreSession(random, 'ann', original);
    table.addCausal(updateOf(original, 1));
    expect(table.recall(updateOf(copy, 1)).kind).to.equal('absent');
    expectOwnSession(copy, 'ann');
    expect(() => expectOwnSession(copy, 'bob')).to.throw('do not belong');
  });

  it('keeps the records of others, through a snapshot, if one user has over 100,000 stores', () => {
    const table = new StoreTable(EMPTY_SNAPSHOT);
    const sale = updateOf(newStoreSession(random, 'ann', null), 1);
    table.addCausal(sale);
    for (let store = 0; store <= LIMITS.userStores; store++)
      table.addCausal(updateOf(`${100_000 + store}first_12345678` as SessionId, 1, 0, 'bob'));
    const bytes = encodeSnapshot({ ...EMPTY_SNAPSHOT, stores: table.kept() }, new Uint8Array());
    const loaded = new StoreTable(decodeSnapshot(bytes).state);
    expect(bytes.length).to.be.below(8e6);
    expect([loaded.recall(sale).kind, loaded.sinceMsOf('ann')]).to.deep.equal(['executed', 1]);
    expect(loaded.sinceMsOf('bob')).to.be.above(sale.stamp.physicalMs);
  }).timeout(60_000);

  it('claims no knowledge of the time in which an earlier release had the state', () => {
    const stores = new StoreTable(EMPTY_SNAPSHOT).kept();
    const passedOn = new ResultsTable(HOUR_MS, joinTables({ ...EMPTY_SNAPSHOT, stores })).kept();
    const table = new StoreTable({
      ...splitTables(passedOn),
      latest: { physicalMs: 70, logical: 0 },
    });
    expect(table.sinceMsOf('ann')).to.equal(71);
  });
});
