import { expect } from 'chai';
import { GuestBudget } from '../../../src/server/replica/work/guest-budget.js';

describe("the guests' part of a replica's time", () => {
  it('is half, however many queries wait', () => {
    const budget = new GuestBudget();
    let spentMs = 0;
    for (let nowMs = 0; nowMs < 60_000; nowMs += 50) {
      if (budget.isSpent(nowMs)) continue;
      budget.charge(nowMs, nowMs + 50);
      spentMs += 50;
    }
    expect(spentMs).to.be.within(30_000, 30_500);
  });
});
