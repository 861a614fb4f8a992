import { expect } from 'chai';
import { Ledger, type Row } from '../../lab/soak/ledger.js';

const task = (name: string, likes = 0, title = 'old'): Row => ({ name, fields: { likes, title } });

function ledgerAfterWork(isCertain: boolean): Ledger {
  const ledger = new Ledger([task('a'), task('b')]);
  ledger.record({ kind: 'count', name: 'a', field: 'likes' }, true);
  ledger.record({ kind: 'count', name: 'a', field: 'likes' }, isCertain);
  ledger.record({ kind: 'set', name: 'a', fields: { title: 'new' } }, isCertain);
  ledger.record({ kind: 'remove', name: 'b' }, isCertain);
  ledger.record({ kind: 'add', ...task('c') }, isCertain);
  return ledger;
}

describe("the soak test's ledger", () => {
  const withAll = [task('a', 2, 'new'), task('c')];
  const withLosses = [task('a', 1), task('b')];

  it('reports each kind of lost update', () => {
    expect(ledgerAfterWork(true).differencesFrom(withAll)).to.deep.equal([]);
    expect(ledgerAfterWork(true).differencesFrom(withLosses)).to.have.members([
      'a: likes is 1, not 2',
      'a: title is "old", not "new"',
      'b: rows is 1, not 0',
      'c: rows is 0, not 1',
    ]);
  });

  it('allows an uncertain update one effect or none', () => {
    expect(ledgerAfterWork(false).differencesFrom(withAll)).to.deep.equal([]);
    expect(ledgerAfterWork(false).differencesFrom(withLosses)).to.deep.equal([]);
  });

  it('reports doubled updates and unknown rows, also among uncertain updates', () => {
    const rows = [task('a', 3), task('c'), task('c'), task('d')];
    expect(ledgerAfterWork(false).differencesFrom(rows)).to.have.members([
      'a: likes is 3, not 1 or 2',
      'c: rows is 2, not 0 or 1',
      'd: rows is 1, not 0',
    ]);
  });

  it('requires a certain write that follows an uncertain write', () => {
    const ledger = ledgerAfterWork(false);
    ledger.record({ kind: 'set', name: 'a', fields: { title: 'last' } }, true);
    expect(ledger.differencesFrom(withAll)).to.deep.equal(['a: title is "new", not "last"']);
  });
});
