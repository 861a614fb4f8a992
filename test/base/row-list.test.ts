/** The JSON form of several rows (rule A44). */

import { expect } from 'chai';
import { headingOf, type RowList, rowListOf, rowsInList } from '../../src/base/rows/row-list.js';
import type { SentRow } from '../../src/base/rows/rows-query.js';

const listOf = (rows: readonly SentRow[]): string =>
  rowListOf(
    rows.map(([id, table, key, values]) => ({
      heading: headingOf(table, values),
      text: JSON.stringify([id, ...key, ...Object.values(values)]),
    })),
  );

describe('a list of rows', () => {
  it('returns each row, whichever columns it omits', () => {
    const rows: SentRow[] = [
      ['01', 'issues', ['i1'], { title: '],["', votes: 2 }],
      ['02', 'comments', ['i1', 7], { text: null }],
      ['03', 'issues', ['i2'], { votes: 3 }],
      ['04', 'issues', ['i3'], {}],
      ['05', 'teams', [], {}],
      ['06', 'issues', ['i4'], { title: '', votes: 0.5 }],
    ];
    expect(rowsInList(JSON.parse(listOf(rows)) as RowList)).to.have.deep.members(rows);
  });

  it('names a table and its columns once', () => {
    const rows = ['a', 'b'].map((id): SentRow => [id, 'issues', [id], { title: id }]);
    expect(listOf(rows)).to.equal('[[["issues","title"],["a","a","a"],["b","b","b"]]]');
    expect(listOf([])).to.equal('[]');
  });
});
