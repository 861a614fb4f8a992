/** Rule A23: the order in which a front end starts watched queries, and the time that a replica gives them. */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { KeptValues } from '../../../src/server/frontend/live/kept-values.js';
import { type Runnable, RunQueue } from '../../../src/server/frontend/live/run-queue.js';
import { WatchBudget } from '../../../src/server/replica/work/watch-budget.js';

const queryOf = (operation: string, topic: string | number): Runnable => ({
  operation,
  topic: `${operation} ${topic}`,
});

describe("a front end's queue of watched queries", () => {
  let queue: RunQueue<Runnable>;

  function fill(operation: string, length: number): Runnable[] {
    const queries = Array.from({ length }, (_, n) => queryOf(operation, n));
    for (const query of queries) queue.add(query, false);
    return queries;
  }

  beforeEach(() => {
    queue = new RunQueue();
  });

  it('starts equal queries together, also those that pause or stand far behind', () => {
    const [first] = fill('list', 1000);
    const [behind, pausing] = [queryOf('list', 0), queryOf('list', 0)];
    queue.add(behind, false);
    queue.offer(pausing);
    queue.offer(queryOf('list', 'other'));
    const taken = queue.take(0);
    expect(taken).to.have.length(LIMITS.watchRuns);
    expect(taken.slice(0, 3)).to.have.ordered.members([first, behind, pausing]);
  });

  it('starts a running query no second time', () => {
    const [query] = fill('list', 1) as [Runnable];
    queue.take(0);
    queue.add(query, true);
    const equal = queryOf('list', 0);
    queue.add(equal, false);
    expect(queue.take(0)).to.have.ordered.members([equal]);
  });

  it('keeps the position of a postponed query behind first answers, and runs other operations meanwhile', () => {
    const [postponed] = fill('slow', 1) as [Runnable];
    queue.take(0);
    const later = queryOf('slow', 'later');
    const urgent = queryOf('slow', 'urgent');
    queue.add(later, false);
    queue.add(urgent, true);
    queue.onEnded(postponed);
    queue.add(postponed, false);
    queue.rest(postponed, 100);
    const quick = fill('quick', 1);
    expect(queue.take(99)).to.have.ordered.members(quick);
    expect(queue.take(100)).to.have.ordered.members([urgent, postponed, later]);
  });

  it('gives a free slot to the next operation', () => {
    const [first] = fill('many', 1000) as [Runnable];
    const few = fill('few', 1);
    queue.take(0);
    queue.onEnded(first);
    queue.delete(first);
    expect(queue.take(0)).to.have.ordered.members(few);
  });
});

describe("a replica's budget for watched queries", () => {
  it('gives front ends that always have work equal parts of half the time', () => {
    const budget = new WatchBudget();
    const frontends = [1, 30, 200].map((costMs, link) => ({ link, costMs, usedMs: 0 }));
    for (let nowMs = 0; nowMs < 60_000; nowMs++) {
      for (const frontend of frontends) {
        if (budget.restMsOf(frontend.link, 'list', false, nowMs) > 0) continue;
        budget.charge(frontend.link, 'list', false, nowMs, (nowMs += frontend.costMs));
        frontend.usedMs += frontend.costMs;
      }
    }
    for (const { usedMs } of frontends) expect(usedMs).to.be.within(7000, 12_000);
  });

  it('lets further users share a slow run, but only for a moment', () => {
    const budget = new WatchBudget();
    budget.charge(1, 'list', false, 0, 500);
    expect(budget.restMsOf(1, 'list', false, 500)).to.equal(500);
    expect(budget.restMsOf(1, 'list', true, 500)).to.equal(0);
    budget.charge(1, 'list', true, 500, 550);
    expect(budget.restMsOf(1, 'list', true, 550)).to.equal(550);
  });
});

describe('the answers that a front end keeps', () => {
  it('count a shared value once, until its last holder has released it', () => {
    const kept = new KeptValues();
    const [shared, other, bytes] = [{}, {}, LIMITS.watchedBytes];
    expect([kept.hold(shared, bytes), kept.hold(shared, bytes)]).to.deep.equal([true, true]);
    kept.release(shared, bytes);
    expect(kept.hold(other, 1)).to.equal(false);
    kept.release(shared, bytes);
    expect(kept.hold(other, bytes)).to.equal(true);
  });
});
