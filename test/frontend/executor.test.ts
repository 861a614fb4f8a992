/** One replica runs a fresh query, and the other members stand by (rule A10). */

import { expect } from 'chai';
import type { FrontendEffect } from '../../src/frontend/events.js';
import type { ClientQuery } from '../../src/wire/messages.js';
import { expectIdle, nameOf, replies, reply, sends, TestFrontend, ts } from './support.js';

const FRESH = { consistency: 'fresh', timeoutMs: 10_000 } as const;
const WATCHED = { ...FRESH, watch: { id: 1, waitedMs: 0 } };

/** Lists the sent queries as `replica role`. */
const roles = (effects: readonly FrontendEffect[]): string[] =>
  sends(effects, 'query').map(({ to, message: { executor = nameOf(to), reportsOnly } }) => {
    const role = reportsOnly === true ? 'reports' : executor === nameOf(to) ? 'runs' : 'helps';
    return `${to} ${role}`;
  });

/** A front end whose replicas have these round trips. `first` and `second` are its pair. */
function frontendAt(roundTripsMs = [1, 1, 1], ownReplica?: string) {
  const frontend = new TestFrontend({ members: roundTripsMs.length });
  Object.assign(frontend.state.self, { ownReplica });
  for (const [index, roundTripMs] of roundTripsMs.entries())
    frontend.step({ kind: 'round-trip', link: 11 + index, roundTripMs });
  const pair = sends(frontend.query(), 'query').map(({ to }) => to) as [number, number];
  for (const number of pair) frontend.answers(number);
  const [first, second] = pair;
  return { frontend, first, second, third: 6 - first - second };
}

/** A query whose standby has reported, and whose executor has not. */
function standingBy(fields: Partial<ClientQuery> = {}) {
  const scene = frontendAt();
  scene.frontend.query({ ...FRESH, ...fields });
  scene.frontend.standsBy(scene.second);
  return scene;
}

describe('a fresh query with one executor', () => {
  it('goes to two replicas, and needs one answer and one report', () => {
    const { frontend, first, second } = frontendAt();
    expect(roles(frontend.query(FRESH))).to.deep.equal([`${first} runs`, `${second} helps`]);
    expect(replies(frontend.answers(first))).to.deep.equal([]);
    expect(reply(frontend.standsBy(second), 'answered').guarantee).to.equal('fresh');
    expect(frontend.flush(), 'nothing to cancel').to.deep.equal([]);
    expectIdle(frontend);
  });

  it('runs at both replicas if the faster answer is enough', () => {
    const all = (effects: FrontendEffect[]) => roles(effects).map((each) => each.slice(2));
    expect(all(frontendAt().frontend.query())).to.deep.equal(['runs', 'runs']);
    expect(all(frontendAt([1, 1]).frontend.query(FRESH))).to.deep.equal(['runs', 'runs']);
  });

  it('is not answered by an executor that lacks a reported record', () => {
    const { frontend, first, second } = frontendAt();
    frontend.query(FRESH);
    frontend.answers(first);
    const effects = frontend.standsBy(second, ts({ 3: 1 }));
    expect(replies(effects)).to.deep.equal([]);
    expect(roles(effects)).to.deep.equal([`${second} runs`, `${first} reports`]);
    const answered = reply(frontend.answers(second, { valueTimestamp: ts({ 3: 1 }) }), 'answered');
    expect(answered).to.include({ guarantee: 'fresh', value: `of rm-${second}` });
  });

  it('needs no hold request for records that the standby has executed', () => {
    const { frontend, first, second } = frontendAt();
    const records = ts({ [first]: 1 });
    frontend.query(FRESH);
    frontend.standsBy(second, ts({}), { standsByAt: records });
    reply(frontend.answers(first, { valueTimestamp: records, unshared: records }), 'answered');
  });

  it('runs at the standby if the executor is late, while a third member reports', () => {
    const { frontend, first, second, third } = standingBy();
    frontend.hushed.add(first);
    expect(roles(frontend.wait(140))).to.deep.equal([]);
    expect(roles(frontend.wait(60))).to.deep.equal([`${second} runs`, `${third} reports`]);
    expect(roles(frontend.standsBy(third)), 'no second round meanwhile').to.deep.equal([]);
    expect(reply(frontend.answers(second), 'answered').guarantee).to.equal('fresh');
  });

  it('runs at no third replica while it may be blocking two (A25)', () => {
    const { frontend, first, second, third } = standingBy();
    frontend.hushed.add(first).add(second);
    frontend.wait(200);
    frontend.standsBy(third);
    expect(roles(frontend.wait(2700))).to.deep.equal([]);
    expect(roles(frontend.wait(400))).to.include(`${third} runs`);
  });

  it('runs at the standby if the executor declines, and no other member is left', () => {
    const { frontend, first, second, third } = standingBy({ consistency: 'auto' });
    frontend.down(third);
    expect(roles(frontend.declines(first, 'OVERLOADED'))).to.deep.equal([`${second} runs`]);
    expect(replies(frontend.standsBy(second)), 'a repeated report').to.deep.equal([]);
    expect(reply(frontend.answers(second), 'answered').guarantee).to.equal('causal');
  });

  it('runs at the standby if the executor is late, and no other member is left', () => {
    const { frontend, first, second, third } = standingBy({ consistency: 'auto' });
    frontend.down(third);
    frontend.hushed.add(first);
    expect(roles(frontend.wait(200))).to.deep.equal([`${second} runs`]);
  });

  it('runs at the standby if the answer stays unshared', () => {
    const { frontend, first, second } = standingBy({ consistency: 'auto' });
    const records = ts({ [first]: 1 });
    frontend.answers(first, { valueTimestamp: records, unshared: records });
    const { requestId } = sends(frontend.wait(200), 'query').find(
      ({ message }) => message.operation === 'get',
    )?.message ?? { requestId: 0 };
    frontend.answers(second, { requestId });
    const answered = reply(frontend.wait(900), 'answered');
    expect(answered).to.include({ guarantee: 'causal', value: `of rm-${second}` });
  });

  it('starts anew at once if the executor dies', () => {
    const { frontend, first, second, third } = standingBy();
    expect(roles(frontend.down(first))).to.deep.equal([`${second} runs`, `${third} helps`]);
  });

  it('does not wait for an executor that has to fetch', () => {
    const prev = ts({ 3: 1 });
    const { frontend, first, second } = frontendAt();
    frontend.query({ ...FRESH, prev });
    frontend.standsBy(second, prev);
    expect(roles(frontend.collected(first))).to.include(`${second} runs`);
  });

  it('does not give the second round to a replica that has not reported', () => {
    const { frontend, first, second, third } = standingBy();
    frontend.hushed.add(first);
    frontend.answers(first, { requestId: 1, valueTimestamp: ts({ 3: 1 }) });
    frontend.wait(200);
    frontend.standsBy(third, ts({ 3: 1 }));
    expect(roles(frontend.answers(second))).to.deep.equal([`${second} runs`]);
  });

  it('never runs at a distant member whose answer would be passed over (A20)', () => {
    const { frontend, first, second } = frontendAt([1, 1, 80, 200]);
    const cast = roles(frontend.query(FRESH));
    expect(cast).to.deep.equal([`${first} runs`, `${second} helps`, '3 reports']);
  });
});

describe('a fresh query that expects a second round', () => {
  it('is a watched query, which runs only once the reports are in', () => {
    const { frontend, first, second } = frontendAt();
    expect(roles(frontend.query(WATCHED))).to.deep.equal([`${first} reports`, `${second} reports`]);
    frontend.standsBy(first);
    expect(roles(frontend.standsBy(second))).to.deep.equal([`${first} runs`]);
    expect(reply(frontend.answers(first), 'answered').guarantee).to.equal('fresh');
  });

  it('still falls back at the level auto if no replica can reach the target', () => {
    const { frontend, first, second } = frontendAt();
    frontend.query({ ...WATCHED, consistency: 'auto' });
    frontend.standsBy(first, ts({ [first]: 1 }));
    frontend.standsBy(second, ts({ [second]: 1 }));
    frontend.wait(950);
    expect(roles(frontend.wait(100))).to.include.members([`${first} runs`, `${second} runs`]);
    frontend.answers(first, { valueTimestamp: ts({ [first]: 1 }) });
    expect(reply(frontend.wait(60), 'answered').guarantee).to.equal('causal');
    const hurried = frontend.query({ ...WATCHED, consistency: 'auto', timeoutMs: 600 });
    expect(roles(hurried)[0]).to.equal(`${first} runs`);
  });

  it('is no watched query whose pair is distant, or that may lack a quorum', () => {
    expect(roles(frontendAt([1, 80, 80]).frontend.query(WATCHED))[0]).to.equal('1 runs');
    const { frontend, first, second } = frontendAt([1, 1, 1, 1]);
    for (const number of [1, 2, 3, 4])
      if (number !== first && number !== second) frontend.down(number);
    expect(roles(frontend.query(WATCHED))[0]).to.equal(`${first} runs`);
  });

  /** Returns the roles of the next query after a read in which each replica lacked a record of the other. */
  function afterSecondRound({ frontend, first, second }: ReturnType<typeof frontendAt>): string[] {
    frontend.query(FRESH);
    frontend.answers(first, { valueTimestamp: ts({ [first]: 1 }) });
    frontend.answers(second, { valueTimestamp: ts({ [second]: 1 }) });
    reply(frontend.answers(first, { valueTimestamp: ts({ [first]: 1, [second]: 1 }) }), 'answered');
    return roles(frontend.query(FRESH));
  }

  it('follows a second round, if its executor shares the process', () => {
    const scene = frontendAt([1, 1, 1], 'rm-1');
    const { frontend, second } = scene;
    expect(afterSecondRound(scene)).to.deep.equal(['1 reports', `${second} reports`]);
    frontend.standsBy(1);
    expect(roles(frontend.standsBy(second, ts({ 3: 1 })))).to.deep.equal(['1 runs']);
    frontend.answers(1, { valueTimestamp: ts({ 3: 1 }) });
    expect(roles(frontend.query(FRESH))[0], 'one replica was up to date').to.equal('1 runs');
  });

  it('is none that would pay a round trip for a wrong guess', () => {
    const scene = frontendAt();
    expect(afterSecondRound(scene)[0]).to.equal(`${scene.first} runs`);
  });
});
