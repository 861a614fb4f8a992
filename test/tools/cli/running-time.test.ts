import { expect } from 'chai';
import { afterRunning } from '../../../src/tools/cli/running-time.js';

describe('the time limit for loading a service', () => {
  it('is not used up by a pause of the process, and ends afterwards', async () => {
    const events: string[] = [];
    await new Promise((resolve) => {
      afterRunning(100, () => resolve(events.push('over')));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
      setTimeout(() => events.push('resumed'), 1);
    });
    expect(events).to.deep.equal(['resumed', 'over']);
  });
});
