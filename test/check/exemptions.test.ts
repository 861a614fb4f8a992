import { expect } from 'chai';
import { markLosses } from '../../lab/check/exemptions.js';
import { Script } from './support.js';

describe('markLosses', () => {
  it('marks only the updates that have a destroyed record and fewer than two copies', () => {
    const args = { key: 'k', value: 1 };
    const script = new Script().unknown('a', 'set', args).unknown('a', 'set', args);
    script.updated('a', 'set', args, 1).updated('a', 'set', args, 2).unknown('b', 'set', args);
    const losses = new Map(['a:2', 'a:3', 'a:4'].map((id) => [id, 'lost disk'] as const));
    const { operations } = markLosses(script.history(), losses);
    expect(operations.map((each) => 'mayBeLost' in each).join()).to.equal(
      'false,true,true,false,false',
    );
  });
});
