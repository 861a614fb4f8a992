/** What the person at the terminal is told besides answers. */

import { expect } from 'chai';
import { FatalError, HearsayError } from '../../../src/base/errors.js';
import { StartError } from '../../../src/tools/cluster/runner.js';
import { errorText, exitStatusOf } from '../../../src/tools/cli/errors.js';
import { LoadError } from '../../../src/tools/service-file/load-error.js';
import { Notices, progressShower, showingProgress } from '../../../src/tools/cli/notices.js';
import { FakeSurroundings } from './fake-surroundings.js';

describe('notices', () => {
  it('go to stderr, but never onto a screen that is being drawn on', () => {
    const { stderr } = new FakeSurroundings();
    const notices = new Notices(stderr);
    const shown: string[] = [];
    notices.say('one');
    notices.showIn({ notice: (text) => shown.push(text), close: () => {} });
    notices.say('two');
    notices.showIn(null);
    notices.say('three\u001b[2J');
    expect(stderr.text).to.equal('one\nthree\\u001b[2J\n');
    expect(shown).to.deep.equal(['two']);
  });

  it("repeat the start's warnings in the client that covers them", () => {
    const notices = new Notices(new FakeSurroundings().stderr);
    const shown: string[] = [];
    for (const line of ['warning: a', 'ready', 'rm-1: warning: b']) notices.say(line);
    notices.showIn({ notice: (text) => shown.push(text), close: () => {} });
    expect(shown).to.deep.equal(['warning: a', 'rm-1: warning: b']);
  });

  it('leave nobody without a word for two seconds until all is ready', () => {
    const { stderr, scheduler } = new FakeSurroundings();
    const notices = new Notices(stderr);
    const isReady = notices.breakSilence(scheduler, () => 'starting …');
    scheduler.runUntil(1500);
    notices.say('rm-1 is there');
    scheduler.runUntil(3000);
    expect(stderr.text, 'there was word').to.equal('rm-1 is there\n');
    scheduler.runUntil(7000);
    expect(stderr.text).to.equal('starting …\n'.repeat(3));
    isReady();
    notices.say('ready');
    scheduler.runUntil(20_000);
    expect(stderr.text).to.equal('ready\n');
  });
});

describe('errors on the command line', () => {
  it('have the exit status of their kind', () => {
    expect(exitStatusOf(new HearsayError('REFUSED', 'x'))).to.equal(1);
    expect(exitStatusOf(new HearsayError('INVALID', 'x'))).to.equal(2);
    expect(exitStatusOf(new HearsayError('TIMEOUT', 'x'))).to.equal(3);
    expect(exitStatusOf(new FatalError('x'))).to.equal(4);
    expect(exitStatusOf(new StartError('x', 2, null))).to.equal(2);
    expect(exitStatusOf(new Error('x'))).to.equal(4);
  });

  it('are words, with a stack only where nobody foresaw them', () => {
    expect(errorText(new HearsayError('INVALID', 'x'))).to.equal('error INVALID: x');
    expect(errorText(new FatalError('x'))).to.equal('error: x');
    expect(errorText(new StartError('x', 4, null))).to.equal('error: x');
    expect(errorText(new TypeError('x'))).to.match(/^error: TypeError: x\n +at /);
  });

  it('keep the lines of a start error, and only one line of any other', () => {
    expect(errorText(new FatalError('add `x`\n  there: a\nerror: b'))).to.equal(
      'error: add `x`\n  there: a\n  error: b',
    );
    expect(errorText(new LoadError('s.js', 'in SQL: CREATE\r\nTABL'))).to.equal(
      'error INVALID: the service in s.js cannot be loaded: in SQL: CREATE\n  TABL',
    );
    expect(errorText(new HearsayError('INVALID', 'a\nb'))).to.equal('error INVALID: a\\nb');
  });

  it('cannot control the terminal', () => {
    const nasty = '\u001b[2J\u202e\u009b';
    for (const error of [
      new HearsayError('INVALID', nasty),
      new FatalError(nasty),
      new TypeError(nasty),
      nasty,
    ]) {
      expect(errorText(error)).to.match(/^error.*: \\u001b\[2J\\u202e\\u009b/);
    }
  });
});

describe('the progress of an import', () => {
  function shown(isTTY: boolean): string {
    const { stderr } = new FakeSurroundings();
    stderr.isTTY = isTTY;
    const show = progressShower('/some/folder', stderr);
    for (let row = 1; row <= 1000; row++) show(row / 1000);
    show(1);
    return stderr.text;
  }

  it('leaves its line when the import fails', async () => {
    for (const [isTTY, end] of [
      [true, ' 50 %\n'],
      [false, ': 50 %\n'],
    ] as const) {
      const { stderr } = new FakeSurroundings();
      stderr.isTTY = isTTY;
      const failed = showingProgress('/some/folder', stderr, async (onProgress) => {
        onProgress(0.5);
        throw new Error('wrong');
      });
      expect(await failed.catch(String)).to.equal('Error: wrong');
      expect(stderr.text.endsWith(end), stderr.text).to.equal(true);
    }
  });

  it('shows the name of a folder without what could control the terminal', () => {
    for (const isTTY of [true, false]) {
      const { stderr } = new FakeSurroundings();
      stderr.isTTY = isTTY;
      progressShower('/some/\u001b[2J', stderr)(1);
      expect(stderr.text).to.include('importing \\u001b[2J');
    }
  });

  it('is a few lines where there is no terminal', () => {
    const lines = [0, 25, 50, 75, 100].map((percent) => `importing folder: ${percent} %\n`);
    expect(shown(false)).to.equal(lines.join(''));
  });

  it('is one line that moves in a terminal', () => {
    const frames = shown(true).split('\r').slice(1);
    expect(frames).to.have.length(101);
    expect(frames[50]).to.equal(`importing folder [${'#'.repeat(15)}${' '.repeat(15)}]  50 %`);
    expect(frames.at(-1)).to.equal(`importing folder [${'#'.repeat(30)}] 100 %\n`);
  });
});
