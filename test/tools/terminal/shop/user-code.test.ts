/** The shop's question for a user code. */

import { expect } from 'chai';
import { hungry } from '../../../../src/services/hungry/hungry.js';
import { initialState, type StateInit } from '../../../../src/tools/terminal/state.js';
import { press, pressed, screenOf, SMALL, typing } from '../support.js';

const shopOf = (init: Partial<StateInit>) =>
  initialState({
    ...{ size: SMALL, user: '317', service: hungry.name, operations: hungry.operations },
    ...{ frontend: null, timestamp: {}, ...init },
  });

const switchTo = (user: string) => [{ kind: 'switch-user', user }];

describe("the shop's user code", () => {
  it('is offered at a start, and typing replaces it', () => {
    const state = shopOf({ offeredUser: 'alice' });
    expect(screenOf(state))
      .to.match(/User code +alice/)
      .and.not.to.include('317');
    expect(press(state, 'escape', 'enter').requests).to.deep.equal(switchTo('alice'));
    expect(press(state, ...typing('q bob '), 'enter').requests).to.deep.equal(switchTo('q bob'));
    expect(press(state, 'backspace', 'x', 'enter').requests).to.deep.equal(switchTo('alicx'));
  });

  it('must be a code that the service accepts', () => {
    const state = shopOf({ offeredUser: '' });
    expect(screenOf(pressed(state, 'enter'))).to.include('! Type a name or a number.');
    expect(press(state, ...typing('x'.repeat(64)), 'enter').requests).to.have.length(1);
    expect(screenOf(pressed(state, ...typing('x'.repeat(65)), 'enter'))).to.include('at most 64');
  });

  it('can be switched later, unless a token names the user', () => {
    expect(press(shopOf({}), 'u', ...typing('bob'), 'enter').requests).to.deep.equal(
      switchTo('bob'),
    );
    for (const key of ['enter', 'escape'])
      expect(press(shopOf({}), 'u', key)).to.deep.equal({ state: shopOf({}), requests: [] });
    expect(pressed(shopOf({ maySwitchUser: false }), 'u').hint).to.include('token');
  });
});
