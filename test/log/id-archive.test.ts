/** The ids of forgotten sessions (rule D14). */

import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import { LIMITS } from '../../src/base/limits.js';
import type { ExecutedEntries, Interval } from '../../src/log/executed-table.js';
import { IdArchive } from '../../src/log/id-archive.js';
import { joinTables, splitTables } from '../../src/wire/carried-tables.js';
import { aBody } from './support.js';

const at = (physicalMs: number) => ({ physicalMs, logical: 0 });
const update = (session: string, n: number, stampMs = 1) => ({
  ...aBody(1, n),
  ...{ session: session as SessionId, stamp: at(stampMs) },
});
const entry = (session: string, latestMs: number, ...executed: Interval[]) =>
  [session as SessionId, executed, at(latestMs)] satisfies ExecutedEntries[number];
const empty = (): IdArchive => new IdArchive({ sinceMs: 1, records: [] });

describe('the archive of ids', () => {
  it('joins the numbers of a session that was forgotten twice', () => {
    const archive = empty();
    archive.add([entry('a', 10, [1, 2], [5, 5])]);
    archive.add([entry('a', 20, [3, 3], [7, 8])]);
    const numbers = [1, 2, 3, 4, 5, 6, 7, 8, 9].filter((n) => archive.has(update('a', n)));
    expect(numbers).to.deep.equal([1, 2, 3, 5, 7, 8]);
    expect(archive.has(update('b', 1))).to.equal(false);
  });

  it('takes a later stamp under a known number for another update', () => {
    const archive = empty();
    archive.add([entry('a', 10, [1, 1])]);
    const verdicts = [update('a', 1, 10), update('a', 1, 11), update('a', 2, 11)];
    expect(verdicts.map((each) => archive.hasOtherBody(each))).to.deep.equal([false, true, false]);
  });

  it('drops the oldest sessions at its limit, and claims to know only the time after them', () => {
    const archive = empty();
    const name = (index: number): string => `${index}`.padStart(1000, 's');
    const count = Math.ceil((1.5 * LIMITS.idArchiveBytes) / 1000);
    const indexes = Array.from({ length: count }, (_, index) => index + 1);
    archive.add(indexes.map((index) => entry(name(index), index, [1, 1])));
    expect(archive.kept().records.join('').length).to.be.at.most(LIMITS.idArchiveBytes);
    const known = indexes.filter((index) => archive.has(update(name(index), 1)));
    expect(known.length).to.be.within(count / 2, count - 1);
    expect(indexes.filter((index) => archive.isComplete(at(index)))).to.deep.equal(known);
  });

  it('passes through a snapshot', () => {
    const archive = empty();
    archive.add([entry('a', 10, [1, 2])]);
    const results = { latest: at(0), sessions: [] };
    const tables = splitTables(joinTables({ results, archive: archive.kept() }));
    expect(tables).to.deep.equal({ results, archive: archive.kept() });
  });
});
