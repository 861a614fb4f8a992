import { expect } from 'chai';
import { TimeSlots } from '../../src/base/collections/time-slots.js';

describe('slots of time', () => {
  it('give what is due once, by number, and leave the rest', () => {
    const slots = new TimeSlots(50);
    for (const id of [7, 3, 5]) slots.put(id, 100 * id);
    expect(slots.nextMs).to.equal(300);
    expect(slots.takeDue(299)).to.deep.equal([]);
    expect(slots.takeDue(500)).to.deep.equal([3, 5]);
    expect(slots.takeDue(500)).to.deep.equal([]);
    expect(slots.nextMs).to.equal(700);
  });

  it('give nothing before its time, and nothing later than they said', () => {
    const slots = new TimeSlots(50);
    const foundMs = slots.put(1, 101);
    expect(foundMs).to.be.within(101, 150);
    expect(slots.takeDue(101)).to.deep.equal([]);
    expect(slots.takeDue(foundMs)).to.deep.equal([1]);
  });

  it('keep a number in one place, and forget those that are removed', () => {
    const slots = new TimeSlots(50);
    slots.put(1, 100);
    slots.put(1, 900);
    slots.put(2, 100);
    slots.remove(2);
    expect(slots.takeDue(800)).to.deep.equal([]);
    expect(slots.takeDue(900)).to.deep.equal([1]);
    expect(slots.nextMs).to.equal(Number.POSITIVE_INFINITY);
  });
});
