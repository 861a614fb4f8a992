/** Released processes decide by these words, so each test repeats the released check literally. */

import { expect } from 'chai';
import { expired } from '../../src/platform/access/tokens.js';
import { LifecycleWorld } from '../server/lifecycle/lifecycle-world.js';

describe('the words that released processes search for', () => {
  it('are in the rejection of an expired token', () => {
    expect(expired().message).to.include('this token has expired');
  });

  it('are in the rejections of joiners', async () => {
    const world = new LifecycleWorld();
    try {
      await world.cluster(['rm-1']);
      const [twin, other] = [world.machine('rm-1b'), world.machine('rm-2')];
      await world.start(twin, {}, null, 'rm-1');
      await world.start(other, {}, 'another');
      await world.until('both are refused', () => twin.halted !== null && other.halted !== null);
      expect(twin.halted?.message).to.match(/^rm-1 cannot join: DUPLICATE_NAME/);
      expect(other.halted?.message).to.include('was given the initial state');
    } finally {
      await world.close();
    }
  });
});
