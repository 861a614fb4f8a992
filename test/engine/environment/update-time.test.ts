/** Service code sees the time and the random numbers of its update (rule A24). */

import { runInThisContext } from 'node:vm';
import { expect } from 'chai';
import { RealScheduler } from '../../../src/platform/runtime/system.js';
import { restoreRealTime } from '../../../src/engine/environment/real-time.js';
import { atTime } from '../../../src/engine/environment/update-time.js';

const TIME_MS = Date.UTC(2001, 1, 3);

const globals = (): unknown[] => [Date, Math.random];

describe('the time of an update', () => {
  let real: unknown[];

  beforeEach(() => (real = globals()));
  afterEach(() => expect(globals()).to.have.ordered.members(real));

  it('shows in every reading of Date, and leaves the rest of Date alone', () => {
    const earlier = new Date(5);
    const made = atTime(TIME_MS, '', () => {
      class Day extends Date {}
      expect([Date.now(), new Date().getTime(), new Day().getTime()]).to.deep.equal([
        TIME_MS,
        TIME_MS,
        TIME_MS,
      ]);
      expect(Date()).to.equal(new Date(TIME_MS).toString());
      expect([new Date(7).getTime(), Date.UTC(1970), Date.parse('1970-01-01')]).to.deep.equal([
        7, 0, 0,
      ]);
      expect(earlier).to.be.instanceOf(Date);
      expect(new Day()).to.be.instanceOf(Day);
      expect(new RealScheduler().wallMs()).to.be.greaterThan(TIME_MS);
      return new Date();
    });
    expect(made).to.be.instanceOf(Date);
  });

  it('fixes the random numbers, which logs must replay in later releases', () => {
    const draw = (seed: string) => atTime(0, seed, () => [Math.random(), Math.random()]);
    expect(draw('a:1')).to.deep.equal([0.5168912566045696, 0.4567753721241732]);
    expect(draw('a:2')).not.to.deep.equal(draw('a:1'));
  });

  it('nests, and ends if the code throws', () => {
    const nested = (): never => {
      expect(atTime(2, '', () => Date.now())).to.equal(2);
      throw new Error(`at ${Date.now()}`);
    };
    expect(() => atTime(1, '', nested)).to.throw('at 1');
  });

  it('can be ended after the code was terminated', () => {
    const spin = (): void => {
      while (Date.now() === 2);
    };
    const endless = () => atTime(1, '', () => atTime(2, '', spin));
    Object.assign(globalThis, { endless });
    expect(() => runInThisContext('endless()', { timeout: 50 }) as unknown).to.throw('timed out');
    Reflect.deleteProperty(globalThis, 'endless');
    restoreRealTime();
    restoreRealTime();
  });
});
