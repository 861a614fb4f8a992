import { expect } from 'chai';
import { SeededRandom } from '../../../src/base/random.js';
import { Diagram, type Dot, DOTS_MAX } from '../../../src/tools/page/diagram.js';
import type { TraceEvent } from '../../../src/wire/messages.js';
import { eventsOfRating } from '../terminal/log/rating.js';

const GOSSIP: readonly TraceEvent[] = [
  { at: 5, host: 'rm-2', event: 'gossip received', id: 'rm-1.h:1', from: 'rm-1' },
  { at: 4, host: 'rm-1', event: 'gossip sent', id: 'rm-1.h:1', to: 'rm-2' },
];

describe('the space-time diagram', () => {
  it('draws a message as an arrow that points forward, whatever order the events come in', () => {
    const diagram = new Diagram();
    diagram.add(GOSSIP);
    const [arrow] = diagram.arrows;
    expect(diagram.arrows).to.have.length(1);
    expect(arrow?.kind).to.equal('gossip');
    expect(arrow?.from.event.host).to.equal('rm-1');
    expect(arrow?.to.x).to.be.greaterThan(arrow?.from.x ?? 0);
  });

  it('has a lane a process, front ends first, in the order of their numbers', () => {
    const diagram = new Diagram();
    diagram.know(['fe-2', 'fe-1'], ['rm-10', 'rm-2']);
    diagram.add([{ at: 1, host: 'fe-1', event: 'started' }]);
    expect(diagram.lanes).to.deep.equal(['fe-1', 'fe-2', 'rm-2', 'rm-10']);
  });

  it('removes a lane with its events and arrows', () => {
    const diagram = new Diagram();
    diagram.add(GOSSIP);
    diagram.remove(['rm-2']);
    expect(diagram.lanes).to.deep.equal(['rm-1']);
    expect(diagram.dots).to.have.length(1);
    expect(diagram.arrows).to.have.length(0);
  });

  it('sorts front ends first, whatever they are called', () => {
    const diagram = new Diagram();
    diagram.know(['b-fe', 'a-fe'], ['fern', 'a']);
    expect(diagram.lanes).to.deep.equal(['a-fe', 'b-fe', 'a', 'fern']);
  });

  it('is the same whether the events of a process arrive early or late', () => {
    const events = [
      ...eventsOfRating(0),
      ...GOSSIP.map((each) => ({ ...each, at: each.at + 5000 })),
    ];
    const pictureOf = (...batches: readonly TraceEvent[][]): string[] => {
      const diagram = new Diagram();
      for (const batch of batches) diagram.add(batch);
      const text = ({ event, x }: Dot): string => `${events.indexOf(event)} at ${x}`;
      return [
        ...diagram.dots.map(text),
        ...diagram.arrows.map(({ from, to }) => `${text(from)} to ${text(to)}`),
        ...diagram.pauses.map(({ x }) => `pause at ${x}`),
      ].sort();
    };
    for (const late of ['fe-1', 'rm-1', 'rm-3']) {
      const isLate = ({ host }: TraceEvent): boolean => host === late;
      const [early, rest] = [events.filter((each) => !isLate(each)), events.filter(isLate)];
      expect(pictureOf(early, rest), late).to.deep.equal(pictureOf([...early, ...rest]));
    }
  });

  it("draws a request whose front end's clock is ahead", () => {
    const diagram = new Diagram();
    diagram.add([{ at: 1000, host: 'rm-1', event: 'accepted set', id: 's:1', from: 'fe-2' }]);
    const [accepted] = diagram.dots;
    diagram.add([{ at: 1200, host: 'fe-2', event: 'update set', id: 's:1', to: 'rm-1' }]);
    expect(diagram.arrows).to.have.length(1);
    expect(diagram.arrows[0]?.to, 'a selected dot stays selected').to.equal(accepted);
    expect(accepted?.x).to.be.above(diagram.arrows[0]?.from.x ?? Infinity);
  });

  it('draws a forced update from the front end through a backup to the primary', () => {
    const diagram = new Diagram();
    diagram.add([
      { at: 1, host: 'rm-1', event: 'ordered take', id: 's:1', from: 'rm-2' },
      { at: 1, host: 'rm-2', event: 'forwarded take', id: 's:1', from: 'fe-2', to: 'rm-1' },
      { at: 1, host: 'fe-2', event: 'update take', id: 's:1', to: 'rm-2' },
    ]);
    const ways = diagram.arrows.map(({ from, to }) => `${from.event.host} ${to.event.host}`);
    expect(ways).to.deep.equal(['fe-2 rm-2', 'rm-2 rm-1']);
  });

  it('draws a burst before the pause that follows it', () => {
    const diagram = new Diagram();
    diagram.add(Array.from({ length: 100 }, () => ({ at: 0, host: 'rm-1', event: 'connected' })));
    const { width } = diagram;
    diagram.add([{ at: 3000, host: 'rm-2', event: 'started' }]);
    expect(diagram.pauses[0]?.x).to.be.within(width, diagram.dots.at(-1)?.x ?? 0);
  });

  it('presses a pause together and says how long it was', () => {
    const diagram = new Diagram();
    diagram.add([{ at: 0, host: 'rm-1', event: 'started' }]);
    diagram.add([{ at: 60_000, host: 'rm-1', event: 'committed' }]);
    expect(diagram.pauses.map(({ ms }) => ms)).to.deep.equal([60_000]);
    expect(diagram.width).to.be.lessThan(200);
  });

  it('leads the order from the primary to those who hold it, and back', () => {
    const diagram = new Diagram();
    diagram.add([
      { at: 1, host: 'rm-1', event: 'prepare sent', to: 'rm-2' },
      { at: 2, host: 'rm-2', event: 'prepare answered', to: 'rm-1' },
      { at: 3, host: 'rm-1', event: 'committed' },
    ]);
    const ways = diagram.arrows.map(({ from, to }) => `${from.event.host} ${to.event.event}`);
    expect(ways).to.deep.equal(['rm-1 prepare answered', 'rm-2 committed']);
  });

  it('keeps the order of each process, and a bounded number of events', () => {
    const random = new SeededRandom(1);
    const diagram = new Diagram();
    const hosts = ['fe-1', 'rm-1', 'rm-2', 'rm-3'];
    for (let at = 0; at < 2 * DOTS_MAX; at += 100) {
      diagram.add(
        Array.from({ length: 100 }, (_, index) => {
          const host = hosts[random.below(hosts.length)] ?? '';
          return { at: at + index, host, event: 'gossip sent', id: `${at + index}`, to: 'rm-1' };
        }),
      );
    }
    expect(diagram.dots.length).to.be.within(DOTS_MAX, DOTS_MAX * 1.25);
    for (const host of hosts) {
      const places = diagram.dots.filter(({ event }) => event.host === host).map(({ x }) => x);
      expect(places).to.deep.equal(places.toSorted((one, other) => one - other));
    }
  });
});
