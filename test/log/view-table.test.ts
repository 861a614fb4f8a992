import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import { LIMITS } from '../../src/base/limits.js';
import { ResultsTable } from '../../src/log/results-table.js';
import { ViewTable } from '../../src/log/view-table.js';
import { EMPTY_SNAPSHOT } from '../../src/replica/state.js';
import { decodeSnapshot, encodeSnapshot } from '../../src/server/replica/disk/snapshot.js';
import { joinTables, splitTables } from '../../src/wire/carried-tables.js';

/** In a log, `|` is the no-op of a view, and each letter is another update. */
function tableOf(log: string): ViewTable {
  const table = new ViewTable();
  for (const [index, entry] of log.split('').entries()) {
    if (entry === '|') table.addView(index + 1);
    else table.addUpdate(index + 1, { session: 'session-1' as SessionId, n: 1, digest: entry });
  }
  return table;
}

/** Returns the branch's updates behind the last view that it shares with the backup. */
function lostOf(branch: string, backup: string): string | null {
  const ends = new Map(tableOf(backup).ends(backup.length));
  const end = tableOf(branch)
    .ends(branch.length)
    .flatMap(([mark, own]) => (ends.has(mark) ? Math.min(own, ends.get(mark) ?? 0) : []))
    .at(-1);
  return end === undefined ? null : branch.slice(end).replaceAll('|', '');
}

describe('the table of views (rule L6)', () => {
  it('finds what a backup lacks, wherever the office was copied and the branch has stopped', () => {
    const original = '|ab||c|de';
    for (let copied = 2; copied <= original.length; copied++) {
      for (let seen = 2; seen <= original.length; seen++) {
        const lost = original.slice(copied, seen).replaceAll('|', '');
        for (const later of ['', '|', '|x', '||xyz|uvwst'])
          expect(lostOf(original.slice(0, seen), original.slice(0, copied) + later)).to.equal(lost);
      }
    }
  });

  it('has no common view with a backup that has forgotten it', () => {
    const views = (count: number) =>
      Array.from({ length: count }, (_, index) => `|${String.fromCodePoint(0x100 + index)}`).join(
        '',
      );
    expect(lostOf('|ab', `|a${views(LIMITS.markedViews - 1)}`)).to.equal('b');
    expect(lostOf('|ab', `|a${views(LIMITS.markedViews)}`)).to.equal(null);
    expect(lostOf('|ab', `|a${'|'.repeat(LIMITS.markedViews)}`)).to.equal('b');
  });

  it('travels in a snapshot, but not through an earlier release, which would not continue it', () => {
    const state = { ...EMPTY_SNAPSHOT, views: tableOf('|a|').kept() };
    expect(decodeSnapshot(encodeSnapshot(state, new Uint8Array())).state).to.deep.equal(state);
    const passedOn = new ResultsTable(1000, joinTables(state)).kept();
    expect(splitTables(passedOn)).to.deep.equal({ results: EMPTY_SNAPSHOT.results });
  });
});
