/** Reads histories that hold the same records in different orders (rule A30). */

import { expect } from 'chai';
import type { Origin, SessionId } from '../../../src/base/ids.js';
import { type Random, SeededRandom } from '../../../src/base/random.js';
import { cursorText, readCursor } from '../../../src/wire/history/cursor.js';
import {
  decodeAs,
  type HistoryEntry,
  rangeOf,
  SECOND_BODY,
} from '../../../src/wire/history/entry.js';
import { changesIn, decodeBatch, encodeBatch } from '../../../src/wire/history/batch.js';
import { Positions } from '../../../src/wire/history/position.js';
import { type ReadableSegment, selectEntries } from '../../../src/server/replica/history/reader.js';
import {
  bodyOfAll,
  keyOf,
  type LogRecord,
  type UpdateBody,
  updatesIn,
} from '../../../src/log/record.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { bodyDigest } from '../../../src/wire/digest.js';
import { anything } from '../../../src/wire/fields.js';
import { pack } from '../../../src/wire/msgpack.js';

const ORIGINS = ['a', 'b', 'c'].map((name) => `${name}.aaaaaaaa~1` as Origin);
const SESSION = 'session-aaaaaaaaaaaa' as SessionId;
const UPDATES = 40;
const START = { clusterId: 'c', lastDropped: '', dropped: 0, counts: VectorTimestamp.zero };

function updateOf(n: number, args = {}): UpdateBody {
  const stamp = { physicalMs: n, logical: 0 };
  const digest = bodyDigest('set', args, '', stamp, SESSION);
  return { session: SESSION, n, stamp, operation: 'set', args, user: '', digest };
}

/** Each group has one to three records, and some groups also carry a retry of an earlier update. */
function drawLogs(random: Random, retryOf = updateOf): LogRecord[][] {
  const logs = ORIGINS.map((): LogRecord[] => []);
  for (let n = 1; n <= UPDATES;) {
    const retried = n > 1 && random.chance(1, 3) ? [retryOf(1 + random.below(n - 1))] : [];
    const size = Math.min(1 + random.below(4), UPDATES + 1 - n);
    const fresh = Array.from({ length: size }, (_, index) => updateOf(n + index));
    n += size;
    const body = bodyOfAll(
      random.pick([
        [...retried, ...fresh],
        [...fresh, ...retried],
      ]),
    );
    const first = random.pick(logs);
    for (const [index, log] of logs.entries()) {
      const origin = ORIGINS[index] as Origin;
      if (log === first || random.chance(1, 2))
        log.push({ origin, seq: log.length + 1, prev: VectorTimestamp.zero, body });
    }
  }
  return logs;
}

/** Executes the logs in long runs of one origin, as after a partition. */
function drawHistory(random: Random, logs: readonly LogRecord[][]): ReadableSegment[] {
  const left = logs.map((log) => [...log]);
  const [bodies, executed, calls] = [new Set<string>(), new Set<string>(), new Set<number>()];
  const entryOf = ({ body, ...place }: LogRecord): HistoryEntry => {
    const updates = updatesIn(body);
    const range = rangeOf(updates.map(({ n }) => ({ earliestMs: n, latestMs: n })));
    if (bodies.has(keyOf(body)))
      return { record: { ...place, id: body }, executions: [], ...range };
    bodies.add(keyOf(body));
    const executions = updates.map((update) => {
      if (executed.has(keyOf(update))) return null;
      const keys = [{ table: `${update.n}`, key: null }];
      return calls.has(update.n) ? { keys, result: SECOND_BODY } : { keys };
    });
    for (const update of updates) executed.add(keyOf(update));
    for (const { n } of updates) calls.add(n);
    return { record: { ...place, body }, executions, ...range };
  };
  const order: HistoryEntry[] = [];
  while (left.some(({ length }) => length > 0))
    order.push(
      ...random
        .pick(left)
        .splice(0, 1 + random.below(12))
        .map(entryOf),
    );
  const segments: ReadableSegment[] = [];
  for (let { counts } = START; order.length > 0;) {
    const entries = order.splice(0, 1 + random.below(8));
    const before = { dropped: 0, counts };
    for (const { record } of entries) counts = counts.with(record.origin, record.seq);
    const bounds = { before, needed: before, after: { dropped: 0, counts } };
    segments.push({
      head: { ...bounds, ...rangeOf(entries), openedMs: 0, closedMs: 0 },
      load: async () => entries,
    });
  }
  return segments;
}

async function pageAfter(segments: readonly ReadableSegment[], after: string) {
  const cursor = readCursor(after);
  const history = { segments, positions: new Positions(new Map()), isShared: () => true };
  const selection = await selectEntries(history, cursor, cursor.begun);
  if (selection === null) throw new Error('the history is complete');
  let { counts } = selection.start;
  for (const { record } of selection.entries) counts = counts.with(record.origin, record.seq);
  const start = cursorText({ ...START, ...selection.start });
  return decodeBatch(
    encodeBatch({
      ...selection,
      after,
      start,
      cursor: cursorText({ ...START, counts }),
      isEnd: false,
    }),
  );
}

/** Returns the lines of a consumer that changes its replica at any line. */
async function readAll(random: Random, logs: readonly LogRecord[][]) {
  const histories = ORIGINS.map(() => drawHistory(random, logs));
  const lines = [];
  for (let cursor = cursorText(START); ;) {
    const batch = await pageAfter(random.pick(histories), cursor);
    if (batch.records.length === 0) return lines;
    const taken = changesIn(batch).slice(0, 1 + random.below(6));
    for (const { timeMs, keys } of taken) expect(keys[0]?.table).to.equal(`${timeMs}`);
    lines.push(...taken);
    cursor = taken.at(-1)?.cursor ?? batch.cursor;
  }
}

const ALL = Array.from({ length: UPDATES }, (_, index) => index + 1);

describe('a consumer', () => {
  it('gets each update once, although it changes its replica at any line', async () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = new SeededRandom(seed);
      const got = (await readAll(random, drawLogs(random))).map(({ timeMs }) => timeMs);
      expect(
        got.sort((one, other) => one - other),
        `seed ${seed}`,
      ).to.deep.equal(ALL);
    }
  });

  it('gets a second body as `!rewrite`, whichever body its replicas have executed first', async () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = new SeededRandom(seed);
      const logs = drawLogs(random, (n) => updateOf(n, { isRetry: true }));
      const lines = await readAll(random, logs);
      const bodies = logs.flat().flatMap(({ body }) => updatesIn(body).map(keyOf));
      expect(lines, `seed ${seed}`).to.have.length(new Set(bodies).size);
      const seen = new Set();
      for (const { id, operation } of lines) {
        expect(operation, `seed ${seed}`).to.equal(seen.has(id) ? '!rewrite' : 'set');
        seen.add(id);
      }
    }
  });

  it('cannot continue with a shortened cursor', () => {
    const text = cursorText({
      ...START,
      counts: VectorTimestamp.of(ORIGINS.map((each) => [each, 12])),
    });
    for (let cut = 1; cut <= text.length; cut++)
      expect(() => readCursor(text.slice(0, -cut))).to.throw('not a cursor');
  });

  it('is told to upgrade for a newer format', () => {
    expect(() => readCursor(`0.${btoa('[2]')}`)).to.throw('format 2');
    expect(() => decodeAs(anything, pack([[], [], 3, null]))).to.throw('format 3');
  });
});
