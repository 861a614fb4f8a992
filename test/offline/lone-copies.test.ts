/** The log keeps done updates with one copy beyond their day (rule K13). */

import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import { LIMITS } from '../../src/base/limits.js';
import { readEntry, stateOf, summaryText } from '../../src/offline/log/format.js';
import { hasLoneCopies, loneCopiesOf } from '../../src/offline/log/lone-copies.js';
import { emptyStore, type Entry, type StoreState } from '../../src/offline/log/state.js';
import { stepStore } from '../../src/offline/log/step.js';

const SESSION = 'session-1' as SessionId;
const HOUR_MS = 3_600_000;

const step = (state: StoreState, entry: Entry) => stepStore(state, entry, 1, (_, value) => value);

/** One sale an hour, so that only the latest 256 stay in `done`. */
function afterSales(count: number, copies = 1): StoreState {
  const state = emptyStore();
  step(state, { kind: 'open', session: SESSION });
  for (let n = 1; n <= count; n++) {
    const call = { operation: 'sell', args: { item: 'secret' }, timeMs: 0, dependsOn: null };
    step(state, { kind: 'queue', reads: state.format, ...call });
    const body = { stamp: { physicalMs: n * HOUR_MS, logical: 0 } };
    step(state, { kind: 'claim', era: 0, claim: n, updates: [{ n, body }] });
    const attempts = [{ kind: 'done', n, result: null, copies }] as const;
    step(state, { kind: 'report', era: 0, claim: n, attempts });
  }
  return state;
}

const numbersOf = (state: StoreState): number[] => loneCopiesOf(state).map(({ n }) => n);

describe('done updates with one copy', () => {
  it('stay until they have a second copy, and no others do', () => {
    const state = afterSales(300);
    expect(numbersOf(state)).to.have.length(300);
    step(state, { kind: 'report', era: 0, claim: -1, attempts: [], sharedUpTo: 298 });
    expect([numbersOf(state), state.olderLone]).to.deep.equal([[299, 300], []]);
    expect(hasLoneCopies(afterSales(300, 2))).to.equal(false);
  });

  it('pass through a summary, but not into the state of a tab that cannot erase them', () => {
    const text = summaryText(afterSales(300));
    const state = stateOf(readEntry(text) as never);
    expect([numbersOf(state).length, hasLoneCopies(state)]).to.deep.equal([300, true]);
    const [format, summary] = JSON.parse(text) as [number, object];
    expect([format, 'olderLone' in summary]).to.deep.equal([1, false]);
    step(state, { kind: 'erase', updates: false });
    expect(summaryText(state)).not.to.include('secret');
  });

  it('return to the queue up to a limit, and the earlier ones count as lost', () => {
    const count = LIMITS.outboxUpdates + 300;
    const state = afterSales(count);
    const [lost, runs] = [numbersOf(state), state.doneRuns.map((run) => ({ ...run }))];
    step(state, { kind: 'resend', era: 0, lost, runs, hasOlder: true });
    expect(state.pending).to.have.length(LIMITS.outboxUpdates + 256);
    expect(state.lost.reduce((sum, each) => sum + each.count, 0)).to.equal(44);
    expect([state.lost[0]?.id, state.format]).to.deep.equal([`${SESSION}:1`, 8]);
  });
});
