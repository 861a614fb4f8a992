import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import { IdTable } from '../../src/log/id-table.js';
import type { UpdateBody } from '../../src/log/record.js';
import { ResultsTable } from '../../src/log/results-table.js';
import { EMPTY_SNAPSHOT } from '../../src/replica/state.js';
import { decodeSnapshot, encodeSnapshot } from '../../src/server/replica/disk/snapshot.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { joinTables, splitTables } from '../../src/wire/carried-tables.js';

const TTL_MS = 1000;
const at = (physicalMs: number) => ({ physicalMs, logical: 0 });

const updateOf = (session: string, n: number, stampMs: number): UpdateBody => ({
  ...{ session: session as SessionId, n, digest: '', stamp: at(stampMs) },
  ...{ operation: 'put', args: {}, user: '' },
});

/** Executes forced updates, and returns the table that has received the expired ids. */
function idsAfter(bodies: readonly UpdateBody[]): IdTable {
  const ids = new IdTable(EMPTY_SNAPSHOT);
  const results = new ResultsTable(TTL_MS, undefined, ids);
  for (const body of bodies)
    results.add(
      { body, answered: 0 },
      { outcome: { kind: 'value', value: null }, timestamp: VectorTimestamp.zero },
    );
  return ids;
}

describe('the table of ids (rule L6)', () => {
  const old = updateOf('session-1', 1, 10);
  const later = (count: number) =>
    Array.from({ length: count }, (_, index) => updateOf('session-2', index + 1, 5000));

  it('keeps the ids that a sweep of the results has dropped, until the horizon passes them', () => {
    const ids = idsAfter([old, ...later(5000)]);
    expect([ids.hasExpired(old), ids.hasExpired({ ...old, n: 2 })]).to.deep.equal([true, false]);
    ids.forgetBefore(10, at(5000));
    expect([ids.hasExpired(old), ids.isComplete(old.stamp)]).to.deep.equal([true, true]);
    ids.forgetBefore(11, at(5000));
    expect([ids.hasExpired(old), ids.isComplete(old.stamp)]).to.deep.equal([false, false]);
  });

  it('keeps the ids of a session that has expired twice', () => {
    const again = updateOf('session-1', 2, 5000);
    const last = [updateOf('session-2', 2, 9000), updateOf('session-1', 3, 9000)];
    const ids = idsAfter([old, ...later(1), again, ...last]);
    expect([old, again].map((body) => ids.hasExpired(body))).to.deep.equal([true, true]);
  });

  it('stays complete for later updates if a wrong clock has raised the horizon', () => {
    const ids = new IdTable(EMPTY_SNAPSHOT);
    ids.forgetBefore(1e12, at(70));
    expect([70, 71].map((ms) => ids.isComplete(at(ms)))).to.deep.equal([false, true]);
  });

  it('travels in a snapshot, but claims nothing for the time in which an earlier release had the state', () => {
    const state = { ...EMPTY_SNAPSHOT, ids: idsAfter([old, ...later(5000)]).kept() };
    const loaded = new IdTable(decodeSnapshot(encodeSnapshot(state, new Uint8Array())).state);
    expect(loaded.hasExpired(old)).to.equal(true);
    const passedOn = new ResultsTable(TTL_MS, joinTables(state)).kept();
    const renewed = new IdTable({ ...splitTables(passedOn), latest: at(70) });
    expect([70, 71].map((ms) => renewed.isComplete(at(ms)))).to.deep.equal([false, true]);
  });
});
