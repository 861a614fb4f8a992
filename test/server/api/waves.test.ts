import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import { FULL_WAVE, Waves } from '../../../src/server/http/waves.js';

/** Lets this many requests join in each turn, and returns the sizes of the waves. */
async function wavesOf(arrivals: readonly number[]): Promise<number[]> {
  const waves = new Waves({ soon: setImmediate });
  const sizes = new Map<Promise<void>, number>();
  for (const count of arrivals) {
    // Sockets are read before the turn's immediates run.
    const turn = nextTurn();
    for (let left = count; left > 0; left--) {
      const wave = waves.join();
      sizes.set(wave, (sizes.get(wave) ?? 0) + 1);
    }
    await turn;
  }
  await Promise.all(sizes.keys());
  return [...sizes.values()];
}

describe('waves of requests', () => {
  it('grow while each turn adds a request', async () => {
    expect(await wavesOf([1, 3, 1, 2])).to.deep.equal([7]);
  });

  it('are released when the input pauses', async () => {
    expect(await wavesOf([1, 0, 0, 2, 1, 0, 0, 1])).to.deep.equal([1, 3, 1]);
  });

  it('are released under steady traffic', async () => {
    const sizes = await wavesOf(Array.from({ length: 4 * FULL_WAVE }, () => 1));
    expect(Math.max(...sizes)).to.be.within(FULL_WAVE, FULL_WAVE + 1);
  });
});
