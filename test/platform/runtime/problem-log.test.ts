/** What is said of problems with connections, and how often. */

import { expect } from 'chai';
import { type LinkProblem, ProblemLog } from '../../../src/platform/runtime/problem-log.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';

describe('the log of problems with connections', () => {
  let scheduler: VirtualScheduler;
  let said: string[];
  let log: ProblemLog;

  beforeEach(() => {
    scheduler = new VirtualScheduler();
    said = [];
    log = new ProblemLog(scheduler, { say: (level, line) => said.push(`${level} ${line}`) });
  });

  const pass = (ms: number): void => scheduler.runUntil(scheduler.monotonicMs() + ms);

  const problem = (place: string, words: string, level: LinkProblem['level'] = 'warn') => ({
    ...{ level, place, words },
    line: `${place}: ${words}`,
  });

  it('does not say the same of one place again within a minute', () => {
    for (let second = 0; second < 59; second++) {
      log.tell(problem('rm-1', 'away'));
      log.tell(problem('rm-2', 'away'));
      pass(1000);
    }
    expect(said).to.deep.equal(['warn rm-1: away', 'warn rm-2: away']);
    pass(1000);
    log.tell(problem('rm-1', 'away'));
    expect(said).to.have.length(3);
  });

  it('says it again once something else was said of it', () => {
    for (const words of ['away', 'away', 'full', 'away']) log.tell(problem('rm-1', words));
    expect(said).to.deep.equal(['warn rm-1: away', 'warn rm-1: full', 'warn rm-1: away']);
  });

  it('counts what is left out, and ordinary life leaves no warning out', () => {
    for (let port = 1; port <= 60; port++) log.tell(problem(`h:${port}`, 'gone', 'detail'));
    log.tell(problem('h:1', 'broken'));
    expect(said).to.have.length(51);
    expect(said.at(-1)).to.equal('warn h:1: broken');
    pass(1000);
    expect(said.slice(51)).to.deep.equal(['detail 10 more such lines within 1000 ms are left out']);
  });

  it('remembers a bounded number of places', () => {
    for (let place = 0; place < 65; place++) {
      log.tell(problem(`h:${place}`, 'gone'));
      pass(100);
    }
    said = [];
    log.tell(problem('h:64', 'gone'));
    log.tell(problem('h:0', 'gone'));
    expect(said).to.deep.equal(['warn h:0: gone']);
  });

  it('tells where a service failed, in its own files, on one line', () => {
    const error = new TypeError('no text');
    error.stack = [
      'TypeError: no text',
      '    at Object.run (file:///app/notes.mjs:11:79)',
      '    at Object.query (file:///app/node_modules/hearsay/dist/src/library/chunk.js:2612:28)',
      '    at process.processTicksAndRejections (node:internal/process/task_queues:95:5)',
    ].join('\n');
    log.tellFault('read', error);
    expect(said).to.deep.equal([
      'warn read of the service failed: TypeError: no text at Object.run (file:///app/notes.mjs:11:79)',
    ]);
  });
});
