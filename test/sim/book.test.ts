/** Violations of the book of invariants that audit.test.ts does not plant. */

import { expect } from 'chai';
import { type CountHolders, InvariantBook } from '../../lab/invariants/book.js';
import { Names } from '../../lab/invariants/names.js';
import { memberIdOf, type Name, type Origin } from '../../src/base/ids.js';
import type { ForcedEntry } from '../../src/log/forced-log.js';
import { founded, type MembershipChange } from '../../src/log/membership.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';

const NAME = 'rm-1' as Name;
const MEMBER = memberIdOf(NAME, 'aa');
const ORIGIN = `${MEMBER}~11` as Origin;
const VIEW = { n: 1, owner: MEMBER };

const allHold: CountHolders = (_, members) => members.length;

const upTo = (seq: number): VectorTimestamp => VectorTimestamp.of([[ORIGIN, seq]]);

const noOp = (seq: number, prev = VectorTimestamp.zero): ForcedEntry => ({
  kind: 'no-op',
  seq,
  born: VIEW,
  committed: 0,
  prev,
});

/** Entry 2 activates epoch 2, and closes the origin after its first record. */
function bookInSecondEpoch(): InvariantBook {
  const book = new InvariantBook();
  const first = founded([{ name: NAME, id: MEMBER, address: '' }], 1);
  book.found(first);
  const changes: MembershipChange[] = [
    { kind: 'configure', configuration: { ...first.configuration, epoch: 2, closing: [ORIGIN] } },
    { kind: 'activate', epoch: 2, cut: upTo(1), finals: [{ origin: ORIGIN, final: 1 }] },
  ];
  for (const [index, change] of changes.entries()) {
    expect(
      book.commit(NAME, { ...noOp(index + 1), kind: 'change', change }, VIEW, allHold),
    ).to.equal(null);
  }
  return book;
}

describe('the book of invariants', () => {
  it('finds two entries with one name', () => {
    const names = new Names();
    expect([names.addEntry(noOp(1)), names.addEntry(noOp(1))]).to.deep.equal([null, null]);
    expect(names.addEntry(noOp(1, upTo(1)))).to.match(/^I21: entry 1 /);
  });

  it('finds a committed entry that is replaced, or that a later view lacks', () => {
    const book = new InvariantBook();
    book.commit(NAME, noOp(1), VIEW, allHold);
    expect(book.commit(NAME, noOp(1, upTo(1)), VIEW, allHold)).to.match(
      /^I11: rm-1 has another entry 1/,
    );
    expect(book.checkLog(NAME, { ...VIEW, n: 2 }, () => false)).to.match(/^I14: view 2 /);
  });

  it('finds a gap in the commits', () => {
    expect(new InvariantBook().commit(NAME, noOp(2), VIEW, allHold)).to.match(/^I11: /);
  });

  it('finds a view that begins twice', () => {
    const book = new InvariantBook();
    expect(book.beginView(VIEW, 'original')).to.equal(null);
    expect(book.beginView(VIEW, 'clone')).to.match(/^I14: .* original and clone/);
  });

  it('finds an acknowledgement in an epoch that was already cut', () => {
    const book = bookInSecondEpoch();
    expect(book.acknowledge('session-1:1', MEMBER, 2)).to.equal(null);
    expect(book.acknowledge('session-1:2', MEMBER, 1)).to.match(/^I22: /);
  });

  it('finds an answer with a record that the replica knows to be void', () => {
    const book = bookInSecondEpoch();
    expect(book.checkAnswer(NAME, upTo(1), 2)).to.equal(null);
    expect(book.checkAnswer(NAME, upTo(2), 1)).to.equal(null);
    expect(book.checkAnswer(NAME, upTo(2), 2)).to.match(/^I23: /);
  });
});
