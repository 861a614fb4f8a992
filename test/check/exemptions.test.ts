import { expect } from 'chai';
import { markLosses } from '../../lab/check/exemptions.js';
import { expectBroken, expectKept, Script } from './support.js';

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

describe('an update whose first record was lost, and whose retry got two copies', () => {
  const KEY = { key: 'k' };
  const LOST = new Map([['a:2', 'lost disk' as const]]);

  /** Session b sees the open update. Further requests follow at the given positions. */
  const seenOnce = (): Script =>
    new Script()
      .updated('a', 'set', { ...KEY, value: 'old' })
      .updated('a', 'set', { ...KEY, value: 'new' }, 2, { called: 10, returned: 20 })
      .causal('b', 'get', KEY, 'new', { called: 11 });

  it('may vanish until it is acknowledged', () => {
    const history = seenOnce().causal('b', 'get', KEY, 'old', { called: 13 }).history();
    expect(expectKept(markLosses(history, LOST)).exemptions['lost disk']).to.equal(1);
    expectBroken(markLosses(history, new Map()), 'monotonic reads');
  });

  it('must stay once it is acknowledged', () => {
    const marked = (script: Script) => markLosses(script.history(), LOST);
    const seenAgain = seenOnce().causal('b', 'get', KEY, 'new');
    expectBroken(marked(seenAgain.causal('b', 'get', KEY, 'old')), 'monotonic reads');
    expectBroken(marked(seenOnce().causal('a', 'get', KEY, 'old')), 'read your writes');
    expectBroken(marked(seenOnce().fresh('c', 'get', KEY, 'old')), 'fresh');
  });
});
