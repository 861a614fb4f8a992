import { expect } from 'chai';
import { outlivesTerminal } from '../../../src/tools/cli/surroundings.js';

describe('a process that is to outlive its terminal', () => {
  for (const [environment, expected] of [
    [{}, false],
    [{ _: '/usr/bin/node' }, false],
    [{ _: '/usr/bin/nohup' }, true],
    [{ _: 'nohup' }, true],
    [{ _: '/home/me/bin/my-nohup' }, false],
    [{ HEARSAY_HANGUP: 'ignored', _: '/usr/bin/node' }, true],
    // launch.sh has tried it: whoever started launch.sh had a nohup somewhere before.
    [{ HEARSAY_HANGUP: 'ends', _: '/usr/bin/nohup' }, false],
  ] as const) {
    it(`${expected ? 'is' : 'is not'} one started with ${JSON.stringify(environment)}`, () => {
      expect(outlivesTerminal(environment)).to.equal(expected);
    });
  }
});
