import { expect } from 'chai';
import { Ways } from '../../../src/platform/observe/ways.js';
import type { TraceEvent } from '../../../src/wire/messages.js';

const A = 'rm-1.aa~1';
const B = 'rm-2.bb~1';

/** What replica and front end note when `id` is taken after `prev` as the next record of an origin. */
function taken(id: string, origin: string, seq: number, prev: Record<string, number>) {
  const host = origin.slice(0, 4);
  const after = { ...prev, [origin]: seq };
  return [
    { at: 10, host: 'fe-1', event: 'update set', id, to: 'rm-1 rm-2' },
    { at: 11, host, event: 'accepted set', id, from: 'fe-1', before: prev, after },
    { at: 12, host, event: 'executed set', id, from: origin, before: prev, after },
  ] satisfies TraceEvent[];
}

describe('the way of an update', () => {
  let ways: Ways;
  const add = (events: readonly TraceEvent[]) => {
    for (const event of events) ways.add(event);
  };

  beforeEach(() => {
    ways = new Ways();
  });

  it("has its name and start even if the front end's event comes last", () => {
    add([{ at: 11, host: 'rm-1', event: 'update waits', id: 's:1', from: 'fe-1' }]);
    add(taken('s:1', A, 1, {}).toReversed());
    expect(ways.get('s:1')).to.deep.include({
      operation: 'set',
      beganMs: 10,
      sent: [{ host: 'fe-1', atMs: 10 }],
    });
  });

  it('says who took it, who executed it, and when it was done', () => {
    add(taken('s:1', A, 1, {}));
    add([
      {
        at: 15,
        host: 'rm-3',
        event: 'executed set',
        id: 's:1',
        from: A,
        before: {},
        after: { [A]: 1 },
      },
      {
        at: 16,
        host: 'fe-1',
        event: 'update set done',
        id: 's:1',
        from: 'rm-1',
        before: {},
        after: {},
      },
    ]);
    const way = ways.get('s:1');
    expect(way).to.deep.include({ operation: 'set', beganMs: 10, doneMs: 16 });
    expect(way?.taken).to.deep.equal([{ host: 'rm-1', atMs: 11 }]);
    expect(way?.executed.map(({ host }) => host)).to.deep.equal(['rm-1', 'rm-3']);
  });

  it('has the updates in its past that it knew of, by either of their records', () => {
    add(taken('first:1', A, 1, {}));
    add(taken('first:1', B, 7, {}));
    add(taken('other:1', A, 2, {}));
    add(taken('later:1', A, 3, { [B]: 7 }));
    expect([...ways.pastOf('later:1')]).to.deep.equal(['first:1']);
    expect([...ways.pastOf('other:1')], 'concurrent').to.deep.equal([]);
    expect([...ways.pastOf('first:1')]).to.deep.equal([]);
  });

  it('has the updates of an origin that had left the timestamps, and their dependencies', () => {
    const C = 'rm-3.cc~1';
    const later = (events: readonly TraceEvent[]) =>
      events.map((each) => ({ ...each, at: each.at + 100 }));
    add([
      ...taken('cause:1', C, 1, {}),
      ...taken('old:1', A, 1, { [C]: 1 }),
      ...taken('early:1', B, 1, {}),
    ]);
    add(later(taken('late:1', B, 2, {})));
    // A restarted replica repeats the report.
    for (const at of [50, 500])
      add([{ at, host: 'rm-2', event: 'members changed', detail: `timestamps lose ${A}` }]);
    expect([...ways.pastOf('late:1')]).to.deep.equal(['cause:1', 'old:1']);
    expect([...ways.pastOf('early:1')]).to.deep.equal([]);
  });

  it('leaves queries and gossip out, and forgets the oldest', () => {
    ways.add({ at: 1, host: 'fe-1', event: 'query get', id: '17', to: 'rm-1' });
    ways.add({ at: 1, host: 'rm-1', event: 'gossip sent', id: 'rm-1.h:3', to: 'rm-2' });
    expect(ways.size).to.equal(0);
    for (let n = 0; n < 5001; n++) add(taken(`s:${n}`, A, n + 1, {}));
    expect(ways.size).to.equal(5000);
    expect(ways.get('s:0')).to.equal(null);
    expect(ways.get('s:5000')).to.not.equal(null);
  });
});
