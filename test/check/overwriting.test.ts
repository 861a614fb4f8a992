/** A write that is done shows: its own session never reads what it has overwritten (docs/internals/rules.md, A8). */

import { encodeHistory, parseHistory } from '../../lab/check/history-file.js';
import { checkHistory } from '../../lab/check/check-history.js';
import type { History, HistoryOperation } from '../../lab/check/history.js';
import { expect } from 'chai';
import { expectBroken, expectKept, Script } from './support.js';

const set = (value: number) => ({ key: 'x', value });
const x = { key: 'x' };

/** Session b overwrites what a has written, and then reads `seen`. */
const overwritten = (seen: number, first: { called: number; returned: number }): Script =>
  new Script()
    .updated('a', 'set', set(1), 2, first)
    .updated('b', 'set', set(2), 2, { called: 10, returned: 20 })
    .causal('b', 'get', x, seen, { called: 30, returned: 40 });

const BEFORE = { called: 1, returned: 5 };
const BESIDE = { called: 1, returned: 15 };
const history = (script: Script, rest: Partial<History> = { clocksHold: true }): History =>
  script.history('kv', rest);

describe('check: what is done shows', () => {
  it('rejects an older write that was done before the own one was sent', () => {
    expectKept(history(overwritten(2, BEFORE)));
    const broken = history(overwritten(1, BEFORE));
    expectBroken(broken, 'overwriting', 'showed what #0', 'was done before #1', 'is done');
    expect(parseHistory([...encodeHistory(broken), ''].join('\n'))).to.deep.equal(broken);
  });

  it('lets either of two win that were under way together, and any where clocks were wrong', () => {
    expectKept(history(overwritten(1, BESIDE)));
    expectKept(history(overwritten(1, BEFORE), {}));
  });

  /** Sends the second write `gapMs` after the first was acknowledged, and returns the exemptions that apply. */
  function excuses(gapMs: number, fields: Partial<HistoryOperation>): string[] {
    const base = history(overwritten(1, BEFORE));
    const calledMs = (base.operations[0]?.returnedMs ?? 0) + gapMs;
    const operations = base.operations.map((each, index) =>
      index === 1 ? { ...each, calledMs, ...fields } : each,
    );
    const { violations, exemptions } = checkHistory({ ...base, operations });
    const applied = Object.keys(exemptions).filter((name) => exemptions[name] === 1);
    return [...applied, ...violations.map(({ promise }) => promise)];
  }

  it('excuses an interrupted write for one second only', () => {
    expect(excuses(1000, { wasInterrupted: true })).to.deep.equal(['broken connection']);
    expect(excuses(1001, { wasInterrupted: true })).to.deep.equal(['overwriting']);
  });

  it('excuses skewed clocks only across front ends, and only by the skew', () => {
    const elsewhere = { clockSkewMs: 50, answeredBy: 'another' };
    expect(excuses(40, elsewhere)).to.deep.equal(['skewed clocks']);
    expect(excuses(60, elsewhere)).to.deep.equal(['overwriting']);
    expect(excuses(40, { clockSkewMs: 50 })).to.deep.equal(['overwriting']);
  });

  it('excuses a write that may be lost', () => {
    expect(excuses(40, { mayBeLost: 'lost disk' })).to.deep.equal(['lost disk']);
    expectKept(
      history(overwritten(1, BEFORE), { clocksHold: true, takesBack: true, leastCopies: 3 }),
    );
  });

  it("rejects the older write in another session's fresh read", () => {
    expectBroken(
      history(
        new Script()
          .updated('a', 'set', set(1), 2)
          .updated('b', 'set', set(2), 2)
          .fresh('c', 'get', x, 1),
      ),
      'overwriting',
    );
  });
});
