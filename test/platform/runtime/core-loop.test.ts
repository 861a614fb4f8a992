import { expect } from 'chai';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import { FatalError } from '../../../src/base/errors.js';
import { CoreLoop } from '../../../src/platform/runtime/core-loop.js';

type Event =
  | { readonly kind: 'count'; readonly left: number }
  | { readonly kind: 'throw'; readonly error: Error };

describe('the loop of a core', () => {
  function open() {
    const scheduler = new VirtualScheduler();
    const startMs = scheduler.monotonicMs();
    const log: string[] = [];
    const loop: CoreLoop<Event, number> = new CoreLoop<Event, number>(scheduler, {
      step: (event) => {
        if (event.kind === 'throw') throw event.error;
        log.push(event.kind === 'tick' ? `tick ${event.nowMs - startMs}` : 'count');
        return event.kind === 'count' && event.left > 1 ? [event.left - 1] : [];
      },
      perform: ([left]) => (left === undefined ? null : { kind: 'count', left }),
      beforeFlush: () => loop.flushSoon(),
      flush: () => log.push('flush'),
      halt: ({ message }) => {
        log.push(message);
        loop.stop();
      },
    });
    const finish = (): string[] => {
      scheduler.runUntil(startMs + 1000);
      return log;
    };
    return { loop, startMs, finish };
  }

  it('flushes once, after all input of a turn', () => {
    const { loop, finish } = open();
    loop.flushSoon();
    loop.handle({ kind: 'count', left: 1 });
    loop.flushSoon();
    expect(finish()).to.deep.equal(['count', 'flush']);
  });

  it('ticks once, at the earliest time asked for', () => {
    const { loop, startMs, finish } = open();
    for (const ms of [50, 20, 80]) loop.wakeAt(startMs + ms);
    expect(finish()).to.deep.equal(['tick 20']);
  });

  it('runs a chain of steps that is deeper than the stack', () => {
    const { loop, finish } = open();
    loop.handle({ kind: 'count', left: 100_000 });
    expect(finish()).to.have.length(100_000);
  });

  it('halts once on a fatal error, and then neither steps nor flushes', () => {
    const { loop, startMs, finish } = open();
    loop.wakeAt(startMs + 10);
    loop.flushSoon();
    loop.handle({ kind: 'throw', error: new FatalError('disk full') });
    loop.fail(new FatalError('again'));
    loop.handle({ kind: 'count', left: 1 });
    expect(finish()).to.deep.equal(['disk full']);
  });

  it('throws any other error', () => {
    expect(() => open().loop.handle({ kind: 'throw', error: new Error('bug') })).to.throw('bug');
  });
});
