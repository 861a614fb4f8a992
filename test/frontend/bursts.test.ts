/** Which followers a front end forwards, and which it returns to their session (rule A27). */

import { expect } from 'chai';
import { asked, reply, sends, TestFrontend } from './support.js';

const at = (physicalMs: number) => ({ physicalMs, logical: 0 });
const follower = (n: number, requestId = n) => ({
  n,
  requestId,
  follows: n - 1,
  stamp: at(1000 + n),
});

describe('a follower at a front end (A27)', () => {
  let frontend: TestFrontend;

  beforeEach(() => {
    frontend = new TestFrontend();
    frontend.step({ kind: 'client-up', client: 1 });
  });

  it('goes to the replicas of its predecessor', () => {
    const pair = asked(frontend.update(), 'update');
    const sent = sends(frontend.update(follower(2)), 'update');
    expect(sent.map(({ to, message }) => [to, message.follows])).to.deep.equal(
      pair.map((to) => [to, 1]),
    );
  });

  it('is returned if it overtook its predecessor, and so is a late copy', () => {
    expect(reply(frontend.update(follower(2)), 'failed')).to.include({
      code: 'UNAVAILABLE',
      definite: true,
    });
    frontend.update();
    expect(reply(frontend.update(follower(2)), 'failed').definite).to.equal(true);
    expect(asked(frontend.update(follower(2, 3)), 'update')).to.have.length(2);
    expect(reply(frontend.update(follower(2, 3)), 'failed').definite).to.equal(false);
  });

  it('is restamped with its predecessor, whatever its own stamp', () => {
    frontend.message(1, { kind: 'applied', latest: at(1001) });
    for (const update of [{}, follower(2), follower(3)]) reply(frontend.update(update), 'restamp');
  });

  it('is returned after one replica declines it, and does not settle for one copy', () => {
    frontend.update();
    const [first = 0, second = 0] = asked(frontend.update(follower(2)), 'update');
    frontend.acknowledges(first);
    expect(reply(frontend.declines(second, 'UNAVAILABLE'), 'failed').definite).to.equal(false);
  });

  it('is returned if it has a check or is forced', () => {
    frontend.update();
    expect(reply(frontend.update(follower(2), true), 'failed').definite).to.equal(true);
    expect(reply(frontend.forced(follower(2, 3)), 'failed').definite).to.equal(true);
  });
});
