/** A batch of the change feed carries the mark of rule A24 outside the arguments. */

import { expect } from 'chai';
import type { Origin, SessionId } from '../../src/base/ids.js';
import { bodyOfAll, isAlias, type UpdateBody, updatesIn } from '../../src/log/record.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { bodyDigest } from '../../src/wire/digest.js';
import { changesIn, decodeBatch, encodeBatch } from '../../src/wire/history/batch.js';
import { cursorText } from '../../src/wire/history/cursor.js';
import type { HistoryEntry } from '../../src/wire/history/entry.js';
import { withHiddenMarks } from '../../src/wire/history/hidden-mark.js';
import { withMark } from '../../src/wire/random-mark.js';

const START = cursorText({
  ...{ clusterId: 'cluster1', dropped: 0, lastDropped: '' },
  counts: VectorTimestamp.zero,
});

function updateOf(n: number, args: UpdateBody['args']): UpdateBody {
  const [session, operation, user] = ['session-aaaaaaaaaaaa' as SessionId, 'issue', 'ann'];
  const stamp = { physicalMs: n, logical: 0 };
  const digest = bodyDigest(operation, args, user, stamp, session);
  return { session, n, stamp, operation, args, user, digest };
}

const entryOf = (updates: UpdateBody[]): HistoryEntry => ({
  record: {
    origin: 'a.aaaaaaaa~1' as Origin,
    seq: 1,
    prev: VectorTimestamp.zero,
    body: bodyOfAll(updates),
  },
  executions: updates.map(({ n }) => ({ keys: [], ...(n === 3 && { error: 'failed' }) })),
  ...{ earliestMs: 1, latestMs: 3 },
});

describe('a batch with marked updates', () => {
  const group = [withMark({ id: 1 }), { id: 2 }, withMark({ id: 3 })].map((args, at) =>
    updateOf(at + 1, args),
  );

  for (const updates of [group.slice(0, 1), group]) {
    const expected = updates.map(({ n }) => ({ id: n }));

    it(`has no mark in the arguments that an earlier reader shows (${updates.length} updates)`, () => {
      const { record } = withHiddenMarks(entryOf(updates));
      const sent = isAlias(record) ? [] : updatesIn(record.body);
      expect(sent.map(({ args }) => args)).to.deep.equal(expected);
    });

    it(`returns the bodies of the log for a replay (${updates.length} updates)`, () => {
      const bounds = { after: START, start: START, cursor: START, isCaughtUp: true, isEnd: false };
      const entries = [withHiddenMarks(entryOf(updates))];
      const batch = decodeBatch(encodeBatch({ ...bounds, entries }));
      expect(batch.records[0]?.updates.map(({ body }) => body)).to.deep.equal(updates);
      const changes = changesIn(batch);
      expect(changes.map(({ args }) => args)).to.deep.equal(expected);
      expect(changes.filter((change) => 'result' in change)).to.deep.equal([]);
    });
  }
});
