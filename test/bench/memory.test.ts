import { expect } from 'chai';
import { forgetMost, mebibytesIn, memoryOf } from '../../bench/memory.js';

describe('bench memory', () => {
  it('reads the size of a process, now and at most', () => {
    const status = 'Name:\tnode\nVmPeak:\t 11610160 kB\nVmHWM:\t  204800 kB\nVmRSS:\t  102400 kB\n';
    expect(mebibytesIn(status, 'now')).to.equal(100);
    expect(mebibytesIn(status, 'most')).to.equal(200);
  });

  it('forgets how large a process once was', () => {
    const self = [{ name: 'test', role: 'client', pid: process.pid, address: null }] as const;
    const large = new Uint8Array(64 << 20).fill(1);
    const [before = 0] = memoryOf(self, 'most');
    expect(before).to.be.greaterThan(large.length >> 20);
    forgetMost(self);
    const [most = 0, now = 0] = [...memoryOf(self, 'most'), ...memoryOf(self, 'now')];
    expect(most).to.be.within(now * 0.8, now * 1.2);
  });
});
