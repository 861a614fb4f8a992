/** The order in which a successor gets its predecessor's records, if the history has gaps (rule L2). */

import { expect } from 'chai';
import type { MemberId, Origin } from '../../../src/base/ids.js';
import { type LogRecord, updatesIn } from '../../../src/log/record.js';
import {
  InheritedRecords,
  type Predecessor,
} from '../../../src/server/replica/rejoin/inherited-records.js';
import { newNote } from '../../../src/server/replica/rejoin/rejoin-note.js';
import { encodeUpdates, SALVAGED } from '../../../src/server/replica/rejoin/stored-updates.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { Positions } from '../../../src/wire/history/position.js';
import { aBody, aRecord } from '../../log/support.js';

const BRANCH = 'br-1.x7' as MemberId;
const [OWN, PEER] = [`${BRANCH}~1`, 'rm-1.x7~1'] as [Origin, Origin];

/** One session's calls 1 to 6. A peer has accepted the odd calls. */
const RECORDS = [1, 2, 3, 4, 5, 6].map((n) =>
  aRecord(n % 2 === 1 ? PEER : OWN, Math.ceil(n / 2), aBody(1, n)),
);

/** The history's segment k has the calls 2k - 1 and 2k. */
function segment(k: number, dropped: ReadonlyMap<Origin, number>) {
  const at = (count: number) =>
    new Positions(dropped).shorten({
      dropped: 0,
      counts: VectorTimestamp.of(
        count === 0 ? [] : [OWN, PEER].map((origin) => [origin, count] as const),
      ),
    });
  const entries = RECORDS.slice(2 * k - 2, 2 * k).map((record) => ({ record, executions: [] }));
  return { head: { before: at(k - 1), after: at(k) }, entries };
}

/** Returns the calls in the order of their first offer. */
async function offered(
  origins: 'own' | 'all',
  segments: number[],
  unshared: LogRecord[],
  salvaged: LogRecord[] = [],
  dropped = new Map<Origin, number>(),
): Promise<number[]> {
  const predecessor = {
    journal: {
      readMeta: async (key: string) => (key === SALVAGED ? encodeUpdates(salvaged) : null),
    },
    dropped: () => dropped,
    async *history() {
      yield* segments.map((k) => segment(k, dropped));
    },
    async *unshared() {
      yield unshared;
    },
  } as unknown as Predecessor;
  const inherited = new InheritedRecords(predecessor, BRANCH, newNote('damaged', 'a test'));
  const calls = new Set<number>();
  for (const parts of [inherited.history(() => origins === 'all'), inherited.unshared()]) {
    for await (const records of parts)
      for (const { n } of records.flatMap(({ body }) => updatesIn(body))) calls.add(n);
  }
  return [...calls];
}

describe('a inherited keeps the call order', () => {
  for (const segments of [[], [1], [2], [3], [1, 2], [1, 3], [2, 3], [1, 2, 3]]) {
    it(`in a refill with the segments [${segments.join()}]`, async () => {
      expect(await offered('all', segments, RECORDS)).to.deep.equal([1, 2, 3, 4, 5, 6]);
    });
  }

  it("of a peer's record in a gap, which the cluster may lack", async () => {
    expect(await offered('own', [3], RECORDS.slice(0, 4))).to.deep.equal([1, 2, 3, 4, 6]);
  });

  it('of a dropped origin in a gap', async () => {
    const calls = await offered('own', [3], RECORDS.slice(0, 4), [], new Map([[PEER, 2]]));
    expect(calls).to.deep.equal([1, 2, 3, 4, 6]);
  });

  it('of a salvaged record in a gap', async () => {
    const own = RECORDS.filter(({ origin }) => origin === OWN);
    expect(await offered('own', [3], own.slice(0, 1), own.slice(1))).to.deep.equal([2, 4, 6]);
  });
});
