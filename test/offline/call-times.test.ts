/** The times of calls follow a corrected clock, and never repeat (rule N8). */

import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import { SeededRandom } from '../../src/base/random.js';
import { nextCallTime, takeCallTime } from '../../src/offline/log/call-times.js';
import { readEntry, stateOf, summaryText } from '../../src/offline/log/format.js';
import { emptyStore, type EntryOf, type StoreState } from '../../src/offline/log/state.js';

const [NOW_MS, HOUR_MS] = [1.8e12, 3_600_000];

function entryAt({ calledAtMs, usedTimes }: StoreState, wallMs: number): EntryOf<'queue'> {
  const rewinds = { calledAtMs, usedTimes };
  const timeMs = nextCallTime(rewinds, wallMs);
  const entry = { kind: 'queue', operation: 'a', args: {}, dependsOn: null, timeMs } as const;
  return timeMs < calledAtMs ? { ...entry, rewinds } : entry;
}

const callAt = (state: StoreState, wallMs: number): number =>
  takeCallTime(state, entryAt(state, wallMs));

describe('the time of a call', () => {
  it('ascends across a small step of the clock, and follows a correction after many calls', () => {
    const state = emptyStore();
    expect([callAt(state, NOW_MS), callAt(state, NOW_MS - 5000)]).to.deep.equal([
      NOW_MS,
      NOW_MS + 1,
    ]);
    for (let n = 0; n < 1000; n++) callAt(state, NOW_MS + 9000 * HOUR_MS + n * 1000);
    for (let n = 1; n < 1000; n++) expect(callAt(state, NOW_MS + n * 10)).to.equal(NOW_MS + n * 10);
    expect(state.usedTimes).to.have.length(LIMITS.callTimeSpans);
  });

  it('never repeats, although the clock jumps and two tabs call at once', () => {
    const [state, random, times] = [emptyStore(), new SeededRandom(1), new Set<number>()];
    for (let n = 0; n < 1000; n++) {
      const entry = entryAt(state, NOW_MS + random.below(4) * HOUR_MS + random.below(3000));
      times.add(takeCallTime(state, entry)).add(takeCallTime(state, entry));
    }
    expect(times.size).to.equal(2000);
  });

  it('follows the clock in a store that release 0.6.0 has left ahead', () => {
    const text = summaryText({ ...emptyStore(), n: 5, calledAtMs: NOW_MS + HOUR_MS });
    const state = stateOf(readEntry(text) as never);
    expect(callAt(state, NOW_MS)).to.equal(NOW_MS);
    expect(callAt(state, NOW_MS + HOUR_MS - 2)).to.equal(NOW_MS + HOUR_MS + 1);
  });
});
