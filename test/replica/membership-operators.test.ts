/** Concurrent requests of operators to change the members: which succeed, which are cancelled, and their answers. */

import { expect } from 'chai';
import type { Name } from '../../src/base/ids.js';
import { FRONTEND_LINK } from '../../lab/cores/network.js';
import { clusterOf, type FoundedCluster } from '../../lab/cores/founded-cluster.js';

/** Returns five members, of which `rm-1` is the primary and the last two have crashed. */
function halfGone(): FoundedCluster {
  const cluster = clusterOf(5);
  expect(cluster.primary?.place).to.equal('rm-1');
  for (const gone of ['rm-4', 'rm-5']) cluster.crash(gone);
  cluster.run(3000);
  return cluster;
}

describe('a request to retire a member', () => {
  it('blocks no other request while it cannot proceed', () => {
    const cluster = halfGone();
    // Only two of the four remaining members answer.
    const blocked = cluster.retire('rm-3');
    cluster.run(2000);
    const other = cluster.retire('rm-4', true);
    cluster.answer(other, 'members-changed');
    // With rm-5 back, the first request can proceed.
    cluster.start('rm-5');
    cluster.answer(blocked, 'members-changed');
    cluster.settleAt('rm-1', 'rm-2', 'rm-5');
  });

  it('names the missing members when it times out, and has no later effect', () => {
    const cluster = halfGone();
    const asked = cluster.retire('rm-3');
    cluster.run(54_000);
    expect(cluster.answerTo(asked)).to.equal(null);
    cluster.run(2000);
    expect(cluster.answer(asked, 'declined')).to.include({
      code: 'TIMEOUT',
      message:
        'rm-3 was not retired in time; the primary waited for a majority of the remaining members to answer ' +
        '(no answer from rm-4, rm-5). The request is cancelled and will have no effect',
    });
    for (const name of ['rm-4', 'rm-5']) cluster.start(name);
    cluster.run(10_000);
    expect(cluster.members).to.include('rm-3');
  });

  it('reports the change in progress, and the members that have not reported', () => {
    const cluster = halfGone();
    const asked = cluster.retire('rm-5');
    cluster.run(3000);
    const behind = cluster.retire('rm-3');
    cluster.run(57_000);
    const waited =
      /wait(?:s|ed) for epoch \d+ to be in force: 4 of 5 members must report, and rm-4, rm-5 have not/;
    const told = cluster.answer(asked, 'declined');
    expect(told.message)
      .to.match(waited)
      .and.match(/^rm-5 is being retired, .* The retirement continues/);
    const given = cluster.answer(behind, 'declined');
    expect(given.message)
      .to.match(waited)
      .and.match(/^rm-3 was not retired in time.* cancelled/);
    cluster.start('rm-4');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3', 'rm-4');
  });

  it('succeeds with force although too few members report', () => {
    const cluster = halfGone();
    cluster.answer(cluster.retire('rm-5', true), 'members-changed');
  });

  it('can be repeated with force while the retirement waits for reports', () => {
    const cluster = halfGone();
    const first = cluster.retire('rm-5');
    cluster.run(5000);
    expect(cluster.answerTo(first)).to.equal(null);
    cluster.answer(cluster.retire('rm-5', true), 'members-changed');
    cluster.answer(first, 'members-changed');
  });

  it('returns the same answer if it is repeated after the retirement', () => {
    const cluster = clusterOf(3);
    const first = cluster.answer(cluster.retire('rm-2'), 'members-changed');
    const again = cluster.answer(cluster.retire('rm-2'), 'members-changed');
    expect(again.message).to.equal('rm-2 is no longer a member; the members are rm-1, rm-3');
    expect([again.epoch, again.message]).to.deep.equal([first.epoch, first.message]);
  });

  it('lists the members in sorted order', () => {
    const cluster = clusterOf(3);
    cluster.answer(cluster.retire('rm-2'), 'members-changed');
    cluster.run(500);
    cluster.join('rm-2');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3');
    expect(cluster.answer(cluster.retire('rm-9'), 'declined')).to.include({
      code: 'INVALID',
      message: 'there is no member rm-9; there are rm-1, rm-2, rm-3',
    });
    const lists = { survivors: ['rm-1' as Name], lost: [] };
    const message = {
      kind: 'recover',
      requestId: 900,
      plan: 'plan',
      abort: false,
      ...lists,
    } as const;
    cluster.step(cluster.node('rm-1'), { kind: 'message', link: FRONTEND_LINK, message });
    expect(cluster.answer(900, 'declined').message).to.match(/members are rm-1, rm-2, rm-3$/);
    const changes = cluster.node('rm-1').trace.filter(({ event }) => event === 'members changed');
    expect(changes.map(({ detail }) => detail).filter((each) => each?.includes(': rm'))).to.satisfy(
      (told: readonly string[]) => told.at(-1)?.match(/: rm-1\.\w+ rm-2\.\w+ rm-3\.\w+$/) !== null,
    );
  });
});
