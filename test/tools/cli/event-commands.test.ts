/** The commands that read what the processes noted: `hearsay log` and `hearsay trace`. */

import { expect } from 'chai';
import type { TraceEvent } from '../../../src/wire/messages.js';
import { runLine } from './command-line.js';
import { settle } from './fake-parts.js';
import { EVENT, fakeClient, FakeSurroundings } from './fake-surroundings.js';

describe('commands that show events', () => {
  let world: FakeSurroundings;

  beforeEach(() => {
    world = new FakeSurroundings();
  });

  const run = (line: string): Promise<number> => runLine(line, world);

  describe('hearsay log', () => {
    let tell: (event: TraceEvent) => void;
    let isWatching: boolean;
    let isClosed: boolean;

    beforeEach(() => {
      isWatching = false;
      isClosed = false;
      world.client = fakeClient({
        watch: (listener) => {
          tell = listener;
          isWatching = true;
          return () => {
            isWatching = false;
          };
        },
        close: async () => {
          isClosed = true;
        },
      });
    });

    it('prints events as they come until a signal', async () => {
      const done = run('log --format json');
      await settle();
      tell(EVENT);
      tell({ ...EVENT, at: EVENT.at - 5, event: 'before it, told later' });
      expect(world.stdout.text, 'lines of several processes wait for each other').to.equal('');
      world.scheduler.runUntil(1000);
      const lines = world.stdout.text.trimEnd().split('\n');
      const events = lines.map((line) => (JSON.parse(line) as TraceEvent).event);
      expect(events).to.deep.equal(['before it, told later', 'started']);
      world.signal('SIGINT');
      expect(await done).to.equal(0);
      expect([isWatching, isClosed]).to.deep.equal([false, true]);
    });

    it('prints everything at the end for ShiViz', async () => {
      const done = run('log --format shiviz');
      await settle();
      tell(EVENT);
      expect(world.stdout.text).to.equal('');
      world.signal('SIGTERM');
      expect(await done).to.equal(0);
      expect(world.stdout.text).to.contain('rm-1 {"rm-1":1}');
    });

    it('shows a process that is watched anew as the one that it is', async () => {
      const done = run('log --format shiviz');
      await settle();
      const later = { ...EVENT, at: 5, event: 'connected' };
      // As the recent events come again through another front end, with what happened meanwhile.
      for (const event of [EVENT, later, EVENT, later, { ...later, at: 9 }]) tell(event);
      world.scheduler.runUntil(1000);
      tell({ ...EVENT, at: 2000 });
      world.signal('SIGINT');
      expect(await done).to.equal(0);
      const processes = world.stdout.text.split('\n').filter((line) => line.endsWith('}'));
      expect(processes).to.deep.equal([
        'rm-1 {"rm-1":1}',
        'rm-1 {"rm-1":2}',
        'rm-1 {"rm-1":3}',
        'rm-1~2 {"rm-1~2":1}',
      ]);
    });

    it('ends well when nobody reads it any more, and prints no more', async () => {
      const done = run('log --format shiviz');
      await settle();
      tell(EVENT);
      world.closeOutput();
      expect(await done).to.equal(0);
      expect(world.stdout.text).to.equal('');
    });

    it('shows only what is asked for, and ends where it shall not follow', async () => {
      const done = run('log --format json --from rm-1 --since 1s --follow off');
      await settle();
      world.scheduler.runUntil(10_000);
      const now = world.scheduler.wallMs();
      tell({ ...EVENT, at: now - 100, event: 'is shown' });
      tell({ ...EVENT, at: now - 100, host: 'rm-2', event: 'of another' });
      tell({ ...EVENT, at: now - 20_000, event: 'is too old' });
      for (let i = 0; i < 5; i++) {
        world.scheduler.runUntil(world.scheduler.monotonicMs() + 1000);
        await settle();
      }
      expect(await done).to.equal(0);
      const lines = world.stdout.text.trimEnd().split('\n');
      expect(lines.map((line) => (JSON.parse(line) as TraceEvent).event)).to.deep.equal([
        'is shown',
      ]);
      expect([isWatching, isClosed]).to.deep.equal([false, true]);
    });

    it('can be stopped while it connects', async () => {
      world.client = null;
      const done = run('log');
      await settle();
      world.signal('SIGINT');
      expect(await done).to.equal(0);
    });
  });

  describe('hearsay trace', () => {
    const A = 'rm-1.aa~1';
    const EVENTS: readonly TraceEvent[] = [
      {
        at: 1,
        host: 'rm-1',
        event: 'accepted set',
        id: 'firstone:1',
        before: {},
        after: { [A]: 1 },
      },
      { at: 10, host: 'fe-1', event: 'update set', id: 'secondone:1', to: 'rm-1 rm-2' },
      {
        ...{ at: 11, host: 'rm-1', event: 'accepted set', id: 'secondone:1' },
        ...{ before: { [A]: 1 }, after: { [A]: 2 } },
      },
      { at: 14, host: 'fe-1', event: 'update set done', id: 'secondone:1', before: { [A]: 1 } },
    ];

    async function traced(line: string): Promise<number> {
      world.client = fakeClient({
        watch: (listener) => {
          for (const event of EVENTS) listener(event);
          return () => {};
        },
      });
      const done = run(line);
      for (let i = 0; i < 5; i++) {
        await settle();
        world.scheduler.runUntil(world.scheduler.monotonicMs() + 1000);
      }
      return done;
    }

    it("tells the last update's way, and its dependencies", async () => {
      expect(await traced('trace')).to.equal(0);
      const text = world.stdout.text;
      expect(text).to.match(/^set secondone:1\ndone +\+4 ms\naccepted by +rm-1 \+1 ms\n/);
      expect(text).to.match(/\ndepends on +set firsto:1\n/);
      expect(text).to.contain('fe-1  update set second:1 → rm-1 rm-2');
    });

    it('finds one by what the log shows of its id, as an object for programs', async () => {
      expect(await traced('trace firsto:1 --json')).to.equal(0);
      expect(JSON.parse(world.stdout.text)).to.deep.include({ id: 'firstone:1', past: [] });
    });

    it('says where to look when there is none of that id', async () => {
      expect(await traced('trace other:1')).to.equal(2);
      expect(world.stderr.text).to.match(
        /no update other:1 is among the recent events.*hearsay log/,
      );
    });
  });
});
