/** Released processes decide by these words, so each test repeats the released check literally. */

import { expect } from 'chai';
import { lacksOperation, lacksSql } from '../../src/compat/wording.js';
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

describe('the words of released processes', () => {
  it('show a missing operation only in an error INVALID', () => {
    const message = 'kv has no query "!sql"; choose from get';
    for (const lacks of [lacksSql, lacksOperation]) {
      expect(lacks({ code: 'INVALID', message })).to.equal(true);
      expect(lacks({ code: 'REFUSED', message })).to.equal(false);
      expect(lacks({ code: 'INVALID', message: 'the digest differs' })).to.equal(false);
    }
  });
});
