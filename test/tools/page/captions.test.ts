import { expect } from 'chai';
import { captionsOf, namedDots, queryDots } from '../../../src/tools/page/captions.js';
import { Diagram } from '../../../src/tools/page/diagram.js';
import type { TraceEvent } from '../../../src/wire/messages.js';

function captionsFor(events: readonly TraceEvent[]): string[] {
  const diagram = new Diagram();
  diagram.add(events);
  return captionsOf(
    namedDots(diagram.dots),
    ({ x }) => x,
    (text) => 7 * text.length,
  ).map(({ host, text }) => `${host}: ${text}`);
}

const sent = (at: number, host: string, operation: string, id: string): TraceEvent => ({
  ...{ at, host, id },
  event: `update ${operation}`,
  to: 'rm-1',
});

describe('the names of updates in the diagram', () => {
  it('stand at each front end that sent the update, whatever the front end is called', () => {
    expect(
      captionsFor([
        sent(0, 'east-fe', 'add', 's:1'),
        { at: 1, host: 'rm-1', event: 'accepted add', id: 's:1', from: 'east-fe' },
        sent(2000, 'east-fe', 'add', 's:1'),
        sent(4000, 'gateway', 'add', 's:1'),
        { at: 6000, host: 'gateway', event: 'update add done', id: 's:1', from: 'rm-1' },
      ]),
    ).to.deep.equal(['east-fe: add', 'gateway: add']);
  });

  it("stand at the first replica if the front end's events are missing", () => {
    expect(
      captionsFor([
        { at: 0, host: 'rm-1', event: 'ordered configure' },
        { at: 0, host: 'rm-2', event: 'update waits', id: 's:1', from: 'fe-2' },
        { at: 1, host: 'rm-2', event: 'accepted set', id: 's:1', from: 'fe-2' },
        { at: 2, host: 'rm-1', event: 'executed set', id: 's:1' },
      ]),
    ).to.deep.equal(['rm-2: set']);
  });

  it('count the updates of a group', () => {
    const adds = Array.from({ length: 12 }, (_, n) => sent(0, 'fe-1', 'add', `s:${n}`));
    const captions = captionsFor([sent(0, 'fe-1', 'set', 't:1'), ...adds.slice(0, 5)]);
    expect(captions).to.deep.equal(['fe-1: set, add ×5']);
    const counts = captionsFor(adds).map((text) => Number(/×(\d+)/.exec(text)?.[1] ?? 1));
    expect(counts.reduce((sum, count) => sum + count)).to.equal(12);
  });
});

describe('the names of queries in the diagram', () => {
  it('stand once, where the front end first sends the query or check', () => {
    const diagram = new Diagram();
    diagram.add([
      { at: 0, host: 'fe-1', event: 'query average', id: '1', to: 'rm-1' },
      { at: 1, host: 'rm-1', event: 'query average', id: '1', from: 'fe-1' },
      { at: 200, host: 'fe-1', event: 'query average', id: '1', to: 'rm-2' },
      { at: 2000, host: 'fe-1', event: 'check rate', id: '2', to: 'rm-1' },
    ]);
    const captions = captionsOf(
      queryDots(diagram.dots),
      ({ x }) => x,
      () => 1,
    );
    expect(captions.map(({ text }) => text)).to.deep.equal(['average', 'check']);
  });
});
