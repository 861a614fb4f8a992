/** More is asked than replicas can do: they take requests in turn, at their pace. */

import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import { replies, sends, TestFrontend } from './support.js';

const TIMEOUT_MS = 1000;
const STEP_MS = 10;

/** A front end whose replicas do `capacity` updates a second, whether somebody still waits for them or not. */
class Crowd {
  readonly frontend = new TestFrontend();
  readonly ends: Record<string, number> = {};
  capacity: number;
  readonly #queue: { readonly requestId: number; readonly to: readonly number[] }[] = [];
  #sent = 0;
  #room = 0;

  constructor(capacity: number) {
    this.capacity = capacity;
  }

  send(count: number): void {
    for (let each = 0; each < count; each++) {
      const requestId = ++this.#sent;
      const session = `session-${requestId}` as SessionId;
      const effects = this.frontend.update({ requestId, session, timeoutMs: TIMEOUT_MS });
      const updates = sends(effects, 'update');
      const [first] = updates;
      if (first === undefined) this.#note(effects);
      else {
        const to = updates.map((update) => update.to);
        this.#queue.push({ requestId: first.message.requestId, to });
      }
    }
  }

  run(forMs: number, perSecond: number): void {
    for (let passedMs = 0; passedMs < forMs; passedMs += STEP_MS) {
      this.send((perSecond * STEP_MS) / 1000);
      this.#note(this.frontend.wait(STEP_MS));
      this.#room = Math.min(this.#room, 0) + (this.capacity * STEP_MS) / 1000;
      for (; this.#room > 0 && this.#queue.length > 0; this.#room--) {
        const { requestId, to } = this.#queue.shift() ?? { requestId: 0, to: [] };
        for (const number of to) {
          this.#note(this.frontend.acknowledges(number, { requestId }));
        }
      }
    }
  }

  #note(effects: Parameters<typeof replies>[0]): void {
    for (const reply of replies(effects)) {
      const end = reply.kind === 'failed' ? reply.code : reply.kind;
      this.ends[end] = (this.ends[end] ?? 0) + 1;
    }
  }
}

describe('a front end that is asked for too much', () => {
  for (const times of [1.5, 5]) {
    it(`has as much done in time as replicas can do, at ${times} times that`, () => {
      const crowd = new Crowd(1000);
      crowd.run(5000, 1000 * times);
      const { updated = 0, OVERLOADED = 0, UNAVAILABLE = 0 } = crowd.ends;
      expect(updated).to.be.greaterThan(4400);
      expect(UNAVAILABLE, 'too late').to.be.below(300);
      expect(OVERLOADED).to.be.closeTo(5000 * (times - 1), 900);
    });
  }

  it('refuses nothing that can be done, in a burst after a calm time neither', () => {
    const crowd = new Crowd(2000);
    crowd.run(5000, 100);
    crowd.send(600);
    crowd.run(3000, 100);
    crowd.run(5000, 1900);
    crowd.run(100, 0);
    expect(crowd.ends).to.deep.equal({ updated: 500 + 600 + 300 + 9500 });
  });

  it('refuses nothing because replicas stand still', () => {
    const crowd = new Crowd(1000);
    crowd.run(2000, 500);
    crowd.capacity = 0;
    crowd.run(3000, 500);
    expect(crowd.ends).to.have.all.keys('updated', 'UNAVAILABLE');
  });

  it('counts each request once, however it ends', () => {
    const crowd = new Crowd(500);
    crowd.run(3000, 2000);
    crowd.run(3000, 0);
    const { pending, paces } = crowd.frontend.state;
    expect(pending.size).to.equal(0);
    expect(Object.values(paces).map(({ underWay }) => underWay)).to.deep.equal([0, 0, 0, 0]);
  });
});
