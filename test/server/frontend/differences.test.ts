import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import type { LinkId } from '../../../src/platform/runtime/links.js';
import { Differences } from '../../../src/server/frontend/live/differences.js';
import type { Answered, ClientQuery, Failed } from '../../../src/wire/messages.js';

const LINK = 1 as LinkId;
const rowsOf = (...ids: number[]) => ids.map((id) => ({ id, title: 'x'.repeat(40) }));

describe('the differences of a front end', () => {
  let differences: Differences;
  let requestId = 0;

  beforeEach(() => {
    differences = new Differences();
  });

  function ask(id: number, base = ''): void {
    const request = { requestId: ++requestId, watch: { id, waitedMs: 0, base } };
    differences.onRequest(LINK, request as ClientQuery);
  }

  function answer(id: number, value: unknown, held?: Answered): Answered {
    ask(id, held?.digest);
    return differences.shorten(LINK, {
      kind: 'answered',
      requestId,
      value,
    } as Answered) as Answered;
  }

  it('read a new value once for all watches with one base', () => {
    const held = [1, 2, 3].map((id) => answer(id, rowsOf(1, 2, 3)));
    let reads = 0;
    const next = new Proxy(rowsOf(1, 3), {
      get: (...read) => (reads++, Reflect.get(...read) as unknown),
    });
    const first = answer(1, next, held[0]);
    reads = 0;
    const others = [answer(2, next, held[1]), answer(3, next, held[2])];
    expect(reads).to.equal(0);
    for (const each of [first, ...others])
      expect(each).to.include({ value: null, difference: '[[0,1],[2,1]]' });
  });

  it('count with their own size, so that many watchers of a long list share one turn', () => {
    const next = rowsOf(1, 3);
    ask(1, answer(1, rowsOf(1, 2, 3)).digest);
    expect(differences.sizeFor(LINK, requestId, next)).to.equal('[[0,1],[2,1]]'.length);
    ask(2);
    expect(differences.sizeFor(LINK, requestId, next)).to.equal(JSON.stringify(next).length);
  });

  it('are not sent if the whole answer is shorter', () => {
    expect(answer(1, [2, 1], answer(1, [1, 2]))).not.to.have.property('difference');
  });

  it('keep a value only while a watch holds it', () => {
    const held = answer(1, rowsOf(1, 2));
    const { bytes } = differences;
    answer(2, rowsOf(1, 2));
    answer(3, rowsOf(1, 2));
    expect(differences.bytes).to.equal(bytes);
    answer(1, rowsOf(1, 3), held);
    differences.unwatch(LINK, 2);
    expect(differences.bytes).to.be.above(2 * bytes);
    ask(3);
    differences.shorten(LINK, { kind: 'failed', requestId } as Failed);
    expect(differences.bytes).to.equal(bytes);
    differences.onClientDown(LINK);
    expect(differences.bytes).to.equal(0);
  });

  it('forget the oldest values beyond their limit', () => {
    const old = answer(0, rowsOf(1, 2));
    // `toJSON` spares the test from hashing so much text.
    const large = Object.defineProperty({ text: 'x'.repeat(LIMITS.baseBytes / 4) }, 'toJSON', {
      value: () => 'large',
    });
    for (const id of [1, 2, 3, 4]) answer(id, [id, large]);
    const recent = answer(5, rowsOf(5, 6));
    expect(differences.bytes).to.be.within(LIMITS.baseBytes / 2, LIMITS.baseBytes);
    expect(answer(0, rowsOf(1), old)).not.to.have.property('difference');
    expect(answer(5, rowsOf(5), recent)).to.have.property('difference');
  });
});
