import { Worker } from 'node:worker_threads';
import { expect } from 'chai';
import { blockWhile } from '../../../../src/engine/sqlite/pages/block-while.js';

/** Wakes a waiting thread twice without a change, and only then changes the word. */
const LATE_NOTIFIER = `
  const { workerData: words } = require('node:worker_threads');
  for (let woken = 0; woken < 2; ) woken += Atomics.notify(words, 0);
  Atomics.store(words, 0, 1);
  Atomics.notify(words, 0);`;

describe('a thread that waits for its pages', function () {
  this.timeout(30_000);

  it('ignores the late notification of an earlier answer', async () => {
    const words = new Int32Array(new SharedArrayBuffer(4));
    const worker = new Worker(LATE_NOTIFIER, { eval: true, workerData: words });
    blockWhile(words, 0, 0);
    const seen = Atomics.load(words, 0);
    await worker.terminate();
    expect(seen).to.equal(1);
  });
});
