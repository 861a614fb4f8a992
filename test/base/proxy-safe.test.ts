import { expect } from 'chai';
import { makeProxySafe } from '../../src/base/proxy-safe.js';

describe('an instance that is safe behind a proxy', () => {
  it('uses a later mock on its prototype', () => {
    class Till {
      #price = 3;
      cost(count: number) {
        return this.#price * count;
      }
    }
    const till = new Till();
    makeProxySafe(till);
    const cost = Reflect.get(Till.prototype, 'cost');
    Till.prototype.cost = function (count) {
      return cost.call(this, count) + 1;
    };
    expect(new Proxy(till, {}).cost(2)).to.equal(7);
  });
});
