import { expect } from 'chai';
import { TestFrontend } from './support.js';

describe('the agenda of a front end', () => {
  it('schedules no work for requests that are not due', () => {
    const frontend = new TestFrontend();
    for (let n = 0; n < 100; n++) frontend.update({ timeoutMs: 60_000 });
    frontend.wait(1500);
    const { agenda, pending } = frontend.state;
    expect(pending.size).to.equal(100);
    // All replicas have the requests, so nothing is due until a replica falls silent or a deadline passes.
    expect(agenda.nextMs - frontend.nowMs).to.be.greaterThan(400);
    expect(agenda.size).to.equal(100);
  });

  it('is empty if no request is pending', () => {
    const frontend = new TestFrontend();
    frontend.update();
    frontend.query();
    frontend.wait(20_000);
    expect(frontend.state.agenda.size).to.equal(0);
  });
});
