import { expect } from 'chai';
import { TestFrontend } from './support.js';

describe('the agenda of a front end', () => {
  it('looks only at requests for which it is time, however many are under way', () => {
    const frontend = new TestFrontend();
    for (let n = 0; n < 100; n++) frontend.update({ timeoutMs: 60_000 });
    frontend.wait(1500);
    const { agenda, pending } = frontend.state;
    expect(pending.size).to.equal(100);
    // All replicas were asked: until one falls silent, or the time is up, nothing is to be done.
    expect(agenda.nextMs - frontend.nowMs).to.be.greaterThan(400);
    expect(agenda.size).to.equal(100);
  });

  it('is empty when no request is under way', () => {
    const frontend = new TestFrontend();
    frontend.update();
    frontend.query();
    frontend.wait(20_000);
    expect(frontend.state.agenda.size).to.equal(0);
  });
});
