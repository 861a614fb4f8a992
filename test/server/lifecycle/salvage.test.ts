/** The order in which a branch saves its own records from a damaged journal and from its history (rule L3). */

import { expect } from 'chai';
import type { MemberId, Origin } from '../../../src/base/ids.js';
import { type LogRecord, timestampOf } from '../../../src/log/record.js';
import type { OpenStorage } from '../../../src/platform/ports/replica-storage.js';
import { salvage } from '../../../src/server/replica/rejoin/salvage.js';
import { readUpdates, SALVAGED } from '../../../src/server/replica/rejoin/stored-updates.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { encodeSegment } from '../../../src/wire/history/segment.js';
import { encodeGroup } from '../../../src/wire/journal-group.js';
import { aBody, aRecord } from '../../log/support.js';

const BRANCH = 'br-1.x7' as MemberId;

/** The records of call n. The branch has restarted after call 4. */
const own = (n: number): LogRecord =>
  aRecord(`${BRANCH}~${n > 4 ? 2 : 1}` as Origin, n > 4 ? n - 4 : n, aBody(1, n));
const peers = (n: number): LogRecord => aRecord('rm-1.x7~1' as Origin, n, aBody(1, n));

/** Returns the calls in the salvaged list. Each readable record has a group of its own. */
async function salvagedCalls(
  inJournal: number[],
  inHistory: LogRecord[],
  before = VectorTimestamp.zero,
): Promise<number[]> {
  const position = { dropped: 0, counts: before };
  const range = { earliestMs: 0, latestMs: 9 };
  const positions = { before: position, needed: position, after: position };
  const segment = encodeSegment({
    head: { ...range, ...positions, openedMs: 0, closedMs: 0 },
    entries: inHistory.map((record) => ({ ...range, record, executions: [{ keys: [] }] })),
  });
  const readable = inJournal.map((n) => ({
    number: n + 1,
    bytes: encodeGroup({ records: [own(n)], transitions: [] }),
  }));
  const meta = new Map<string, Uint8Array>();
  const openStorage = {
    journal: {
      damage: { firstGroup: 1, reason: 'a test', groupsLost: true, movedTo: '', readable },
      async *groups() {},
      readMeta: async (key: string) => meta.get(key) ?? null,
      writeMeta: async (key: string, value: Uint8Array) => void meta.set(key, value),
    },
    history: { list: async () => [{ number: 1 }], read: async () => segment },
  } as unknown as OpenStorage;
  await salvage(openStorage, BRANCH, true);
  const records = await readUpdates(openStorage.journal, SALVAGED);
  return records.map(({ body }) => body.n);
}

describe('the salvage of a branch keeps the call order', () => {
  it("if an update has executed by a peer's record", async () => {
    const history = [own(1), peers(2), own(3)];
    expect(await salvagedCalls([2, 3, 4], history)).to.deep.equal([1, 2, 3, 4]);
  });

  it('if the history begins later than the journal', async () => {
    expect(await salvagedCalls([1, 2, 3, 4], [3, 4].map(own))).to.deep.equal([1, 2, 3, 4]);
  });

  it('if the history begins in a start that has no readable group', async () => {
    const calls = await salvagedCalls([1, 2, 3, 4], [5, 6].map(own), timestampOf(own(4)));
    expect(calls).to.deep.equal([1, 2, 3, 4, 5, 6]);
  });

  it('whichever records only the history has', async () => {
    const calls = [1, 2, 3, 4, 5, 6, 7, 8];
    for (let lost = 0; lost < 2 ** calls.length; lost++) {
      const readable = calls.filter((n) => (lost & (1 << (n - 1))) === 0);
      expect(await salvagedCalls(readable, calls.map(own)), readable.join()).to.deep.equal(calls);
    }
  });
});
