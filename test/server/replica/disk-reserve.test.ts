import { expect } from 'chai';
import { DiskReserve } from '../../../src/server/replica/disk/disk-reserve.js';

const GIB = 2 ** 30;
const UPDATE = { args: { key: 'tea' } };

function reserveOn(freeBytes: number) {
  const machine = { freeBytes, nowMs: 0, measurements: 0 };
  const reserve = new DiskReserve({
    name: 'rm-1',
    measure() {
      machine.measurements++;
      return { freeBytes: machine.freeBytes, sizeBytes: 100 * GIB, snapshotBytes: 0 };
    },
    service: { usedBytes: 0, fileBytes: 0, isInMemory: true },
    scheduler: { monotonicMs: () => machine.nowMs },
    sink: { say() {} },
    onFullChange() {},
  });
  reserve.eachSecond();
  return { machine, reserve };
}

describe('the disk reserve', () => {
  it('measures a disk with ample room each second, and not for an update', () => {
    const { machine, reserve } = reserveOn(50 * GIB);
    machine.nowMs = 900;
    expect([reserve.shortageFor(UPDATE), machine.measurements]).to.deep.equal([null, 1]);
    Object.assign(machine, { nowMs: 1000, freeBytes: 0 });
    reserve.eachSecond();
    expect(reserve.shortageFor(UPDATE)).to.include('the disk of rm-1 is nearly full');
  });

  it('notices within the second that a disk with little room has filled', () => {
    const { machine, reserve } = reserveOn(2 * GIB);
    expect(reserve.shortageFor(UPDATE)).to.equal(null);
    Object.assign(machine, { nowMs: 100, freeBytes: 0 });
    expect(reserve.shortageFor(UPDATE)).to.include('the disk of rm-1 is nearly full');
  });
});
