import { expect } from 'chai';
import { Heartbeat, type Pulse } from '../../../src/platform/transport/heartbeat.js';
import { eventually } from './support.js';

/** A connection whose peer answers pings or does not. */
class FakePulse implements Pulse {
  receivedBytes = 0;
  pings = 0;
  isDead = false;
  quietMs = (): number => 0;
  readonly #answers: boolean;

  constructor(answers: boolean) {
    this.#answers = answers;
  }

  ping(): void {
    this.pings += 1;
    if (this.#answers) this.receivedBytes += 2;
  }

  presumeDead(): void {
    this.isDead = true;
  }
}

describe('Heartbeat', () => {
  let heartbeat: Heartbeat;

  // Rounds are called by hand; the timer would come in an hour.
  beforeEach(() => {
    heartbeat = new Heartbeat({ roundMs: 3_600_000, silentRounds: 3 });
  });

  function rounds(count: number): void {
    for (let i = 0; i < count; i++) heartbeat.round();
  }

  it('gives up a peer that was silent for the number of rounds, not before', () => {
    const pulse = new FakePulse(false);
    heartbeat.add(pulse);
    rounds(2);
    expect(pulse).to.include({ pings: 2, isDead: false });
    rounds(1);
    expect(pulse.isDead).to.equal(true);
    heartbeat.remove(pulse);
  });

  it('keeps a peer that answers pings', () => {
    const pulse = new FakePulse(true);
    heartbeat.add(pulse);
    rounds(20);
    expect(pulse.isDead).to.equal(false);
    expect(pulse.pings).to.equal(10);
    heartbeat.remove(pulse);
  });

  it('does not ping where something came anyway', () => {
    const pulse = new FakePulse(true);
    heartbeat.add(pulse);
    for (let i = 0; i < 5; i++) {
      pulse.receivedBytes += 1;
      heartbeat.round();
    }
    expect(pulse.pings).to.equal(0);
    heartbeat.remove(pulse);
  });

  it('pings a quiet peer only after its quiet time, and then gives it up as usual', () => {
    const pulse = new FakePulse(false);
    pulse.quietMs = () => 10 * 3_600_000;
    heartbeat.add(pulse);
    rounds(10);
    expect(pulse.pings).to.equal(0);
    rounds(2);
    expect(pulse).to.include({ pings: 2, isDead: false });
    rounds(1);
    expect(pulse.isDead).to.equal(true);
    heartbeat.remove(pulse);
  });

  it('probes a quiet peer once something waits for it, also if the wait ends', () => {
    const pulse = new FakePulse(false);
    const quiet = (): number => 100 * 3_600_000;
    pulse.quietMs = quiet;
    heartbeat.add(pulse);
    rounds(5);
    pulse.quietMs = () => 0;
    rounds(2);
    expect(pulse).to.include({ pings: 1, isDead: false });
    pulse.quietMs = quiet;
    rounds(2);
    expect(pulse.isDead).to.equal(true);
    heartbeat.remove(pulse);
  });

  it('spreads the pings of a crowd, and counts each round once', async () => {
    const crowd = Array.from({ length: 1000 }, () => new FakePulse(false));
    const pinged = (): number => crowd.filter(({ pings }) => pings > 0).length;
    for (const pulse of crowd) heartbeat.add(pulse);
    rounds(3);
    expect(pinged()).to.be.within(1, 200);
    await eventually(() => pinged() === crowd.length, 'all are pinged');
    expect(crowd.filter(({ pings, isDead }) => pings > 1 || isDead)).to.deep.equal([]);
    for (const pulse of crowd) heartbeat.remove(pulse);
  });

  it('leaves a removed connection alone, also when it goes during a round', () => {
    const doomed = new FakePulse(false);
    const other = new FakePulse(false);
    doomed.presumeDead = () => heartbeat.remove(other);
    heartbeat.add(doomed);
    heartbeat.add(other);
    rounds(3);
    expect(other).to.include({ pings: 2, isDead: false });
    heartbeat.remove(doomed);
    rounds(3);
    expect(doomed.pings).to.equal(2);
  });
});
