/**
 * What the project reads, and what must hold whatever comes: it is read, or refused with an error in words; soon; and
 * what was read can be written and read again. `fuzz.test.ts` tries each a little with the same seed, `npm run fuzz` for as
 * long as it is told.
 */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { FatalError, HearsayError } from '../../src/base/errors.js';
import { SeededRandom } from '../../src/base/random.js';
import { runLines } from '../../src/tools/lines/line-mode.js';
import { Api } from '../../src/server/http/api.js';
import { recoverReplica } from '../../src/server/replica/disk/recovery.js';
import { encodeSnapshot } from '../../src/server/replica/disk/snapshot.js';
import type { Source } from '../../src/platform/ports/source.js';
import { EMPTY_SNAPSHOT } from '../../src/replica/state.js';
import { csvLine } from '../../src/imports/cells/text.js';
import { exportsOf } from '../../src/services/csv/exports.js';
import { serviceByName } from '../../src/services/registry.js';
import { MemoryDisk, MemoryJournal } from '../../src/platform/journal/memory-journal.js';
import { openSqlDatabase, type SqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { tableRows } from '../../src/imports/formats/table-rows.js';
import { ZERO_STAMP } from '../../src/timestamp/stamp.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { decodeFrame, encodeFrames } from '../../src/wire/codec.js';
import { encodeGroup } from '../../src/wire/journal-group.js';
import { VirtualScheduler } from '../../lab/sim/hosts/virtual-scheduler.js';
import { FakeClient } from '../tools/terminal/fake-client.js';
import { aBody, aNoOp, anUpdateEntry, aRecord, ballot, originAt } from '../log/support.js';
import { ask } from '../server/api/support.js';
import { SMALL_FILES } from '../services/movies/small-data.js';
import { aMessage } from '../wire/arbitraries.js';
import { damagedBytes, damagedText } from './damaged.js';

export interface Target {
  readonly property: fc.Property<unknown>;
  /** Inputs that the tests try each time: about half a second. */
  readonly runs: number;
}

/** Processor time for one input of a few kilobytes, ms: others may have the processor meanwhile. */
const TIME_MS = 1000;

/** Runs it in time; answers undefined where it refuses in words. Any other error is a find. */
async function inWords<Result>(read: () => Result | Promise<Result>): Promise<Result | undefined> {
  const before = process.cpuUsage();
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof HearsayError || error instanceof FatalError)) throw error;
    expect(error.message).not.to.equal('');
    return undefined;
  } finally {
    expect(process.cpuUsage(before).user / 1000, 'ms of processor time').to.be.lessThan(TIME_MS);
  }
}

const targetOf = <Input>(
  runs: number,
  input: fc.Arbitrary<Input>,
  check: (input: Input) => Promise<void>,
): Target => ({ runs, property: fc.property(input, check) });

const frames = targetOf(
  800,
  damagedBytes(
    fc
      .array(aMessage, { minLength: 1, maxLength: 3 })
      .map((messages) => encodeFrames(messages)[0] ?? new Uint8Array()),
  ),
  async (bytes) => {
    const messages = await inWords(() => decodeFrame(bytes));
    if (messages === undefined) return;
    const again = encodeFrames(messages).flatMap((frame) => decodeFrame(frame));
    expect(again).to.deep.equal(messages);
  },
);

const RECORDS = [1, 2, 3].map((seq) => aRecord(originAt(0), seq, aBody(0, seq)));
const TRANSITIONS = [
  { mayVote: true, view: ballot(1) },
  { lnv: ballot(1), entries: [aNoOp(1), anUpdateEntry(2)], commit: 1 },
];

/** A journal of two groups and a snapshot; its parts are damaged as no checksum would let them be. */
const JOURNAL = [
  encodeGroup({
    records: RECORDS.slice(0, 2),
    transitions: TRANSITIONS.slice(0, 1),
    place: { records: 0, transitions: 0 },
  }),
  encodeGroup({
    records: RECORDS.slice(2),
    transitions: TRANSITIONS.slice(1),
    place: { records: 2, transitions: 1 },
  }),
];

async function recovered(parts: readonly Uint8Array[]): Promise<void> {
  const [first, second, snapshot] = parts as [Uint8Array, Uint8Array, Uint8Array];
  const disk = new MemoryDisk();
  disk.groups.push(first, second);
  disk.snapshots.set(0, snapshot);
  const database = await openSqlDatabase();
  try {
    const found = await inWords(() => recoverReplica(new MemoryJournal(disk), database));
    if (found !== undefined) expect(found.lastGroup).to.equal(2);
  } finally {
    database.close();
  }
}

const SNAPSHOT = encodeSnapshot(
  { ...EMPTY_SNAPSHOT, executed: [[aBody(0, 1).session, [[1, 4]], ZERO_STAMP]] },
  new Uint8Array(0),
);

const journal = targetOf(
  150,
  fc
    .tuple(
      fc.nat({ max: 2 }),
      ...[...JOURNAL, SNAPSHOT].map((part) => damagedBytes(fc.constant(part))),
    )
    .map(([which, ...damaged]) =>
      [...JOURNAL, SNAPSHOT].map((part, index) => (index === which ? damaged[index] : part)),
    ) as fc.Arbitrary<Uint8Array[]>,
  recovered,
);

const SMALL_TEXTS = Object.values(SMALL_FILES).map((rows) =>
  rows.map((row) => csvLine(row)).join(''),
);

/** Signs that mean something in tables, or that programs put there. */
const TABLE_SIGNS = [
  ...[',', ';', '\t', '|', '"', '""', '\\"', '\r', '\n', '\r\n', ' ', '\u0000', '\ufeff'],
  ...['=', '="', '-', '1e5', '0', '.', '99999999999999999999', 'Ã©', 'é', '\ud800', 'sep=;\n'],
];

const movies = serviceByName('movies');

/** Reads tables into a database of its own, which is to be closed. */
async function imported(texts: readonly string[]): Promise<SqlDatabase> {
  const files = new Map(Object.keys(SMALL_FILES).map((name, index) => [name, texts[index] ?? '']));
  const source: Source = {
    label: 'here',
    has: (file) => files.has(file),
    rows: (file, isHeader, options) =>
      tableRows(
        [Buffer.from(files.get(file) ?? '')],
        { file, label: 'here', notice: () => {} },
        isHeader,
        options,
      ),
  };
  const database = await openSqlDatabase();
  try {
    movies.createTables(database);
    movies.seed(database, source, () => {});
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

/** The files that `hearsay export` writes. */
function exported(database: SqlDatabase): string[] {
  const statements = exportsOf('movies', []);
  return Object.keys(SMALL_FILES).map((name) => {
    const header = SMALL_FILES[name as keyof typeof SMALL_FILES][0] ?? [];
    const rows = database.all(statements[name] ?? '');
    const columns = header.filter((column) => column !== 'timestamp');
    return [columns, ...rows.map((row) => Object.values(row))].map((row) => csvLine(row)).join('');
  });
}

const tables = targetOf(
  100,
  fc
    .tuple(
      fc.nat({ max: SMALL_TEXTS.length - 1 }),
      ...SMALL_TEXTS.map((text) => damagedText(fc.constant(text), TABLE_SIGNS)),
    )
    .map(([which, ...damaged]) =>
      SMALL_TEXTS.map((text, index) => (index === which ? damaged[index] : text)),
    ) as fc.Arbitrary<string[]>,
  async (texts) => {
    const database = await inWords(() => imported(texts));
    if (database === undefined) return;
    try {
      const again = await imported(exported(database));
      expect(movies.visibleState(again)).to.deep.equal(movies.visibleState(database));
      again.close();
    } finally {
      database.close();
    }
  },
);

const LINES = [
  'average movieId=1',
  'search title="Toy Story" genre=Comedy limit=5',
  "tag movieId=1 tag='a b'",
  'rate movieId=1 rating=4.5',
  'search {"title": ["x", {"a": "b"}]}',
  'help rate',
  'status',
  'search title=C:\\temp\\new',
];

const LINE_SIGNS = [
  ...['"', "'", '\\', '=', ':', ' ', '\t', '{', '}', '[', ']', ',', '“', '”', '«', '‘', '`', '$'],
  ...['\u0000', '\u001b[2J', '\u2028', '\u00a0', '\ud800', '-0', '1e999', 'null', '__proto__', 'é'],
];

/** Signs that would move the cursor, or end the line. */
const CONTROL = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/;

const lines = targetOf(
  800,
  fc.array(damagedText(fc.constantFrom(...LINES), LINE_SIGNS), { minLength: 1, maxLength: 4 }),
  async (typed) => {
    const given = typed.map((line) => line.replaceAll(/[\r\n]/g, ' '));
    const answers: string[] = [];
    await inWords(() =>
      runLines(new FakeClient(), {
        lines: (async function* () {
          yield* given;
        })(),
        write: (text) => answers.push(text),
        json: false,
      }),
    );
    expect(answers).to.have.length(given.filter((line) => line.trim() !== '').length);
    for (const answer of answers) expect(answer.slice(0, -1)).not.to.match(CONTROL);
  },
);

const ADDRESSES = [
  '/v1/query/average?user=42&consistency=fresh',
  '/v1/update/rate?user=42&minCopies=2&timeoutMs=1000',
  '/v1/lookup/rate?user=4%202',
  '/v1/key',
  '/v1/openapi.json',
];

const ADDRESS_SIGNS = [
  '/',
  '?',
  '&',
  '=',
  '%',
  '%00',
  '%ff',
  '%C3%A9',
  '+',
  '..',
  '#',
  'é',
  '\u0000',
];

const BODIES = ['{"movieId":1}', '{"movieId":1,"rating":4.5}', ''];

const SEEN = 'c1/1700000000000.5/7/rm-1.ab~cd:12+!0:3/rm-2.ab~ef:7+!0:3';

const http = targetOf(
  1000,
  fc.record({
    address: damagedText(fc.constantFrom(...ADDRESSES), ADDRESS_SIGNS),
    body: fc.option(
      damagedBytes(fc.constantFrom(...BODIES).map((text) => new TextEncoder().encode(text))),
    ),
    seen: damagedText(fc.constant(SEEN), [
      '/',
      '+',
      ':',
      '.',
      ',',
      '~',
      '!',
      '-',
      '9999999999999999',
    ]),
    key: damagedText(fc.constant('anything'), ['.', '-', '/', ' ', '1']),
  }),
  async ({ address, body, seen, key }) => {
    const api = new Api({
      ...{ service: movies, scheduler: new VirtualScheduler(), random: new SeededRandom(1) },
      frontend: {
        clusterId: 'c1',
        stamps: { latest: ZERO_STAMP, clockMs: 1_700_000_000_000 },
        follow: () => () => {},
        batchFor: () => Promise.reject(new HearsayError('REFUSED', 'no replica keeps history')),
        explain: (_, error) => error,
        ask: async (request) => {
          const { requestId } = request;
          const told = { requestId, timestamp: VectorTimestamp.zero, latest: ZERO_STAMP };
          if (request.kind === 'client-lookup') {
            return { kind: 'looked-up', requestId, args: request.args };
          }
          return request.kind === 'client-query'
            ? { kind: 'answered', ...told, guarantee: 'fresh', value: null }
            : { kind: 'updated', ...told, copies: 2, result: null };
        },
      },
    });
    const headers = { 'hearsay-timestamp': seen, 'idempotency-key': key };
    const answer = await inWords(() =>
      ask(api, address, { headers, ...(body === null ? {} : { body }) }),
    );
    expect(answer, 'always an answer').not.to.equal(undefined);
    expect(answer?.status).to.be.oneOf([200, 400, 403, 404, 405, 409, 413]);
    const isJson = answer?.contentType === 'application/json';
    if (isJson) expect(() => JSON.parse(answer.body) as unknown).not.to.throw();
  },
);

export const TARGETS: Readonly<Record<string, Target>> = {
  ...{ frames, journal, tables, lines, http },
};
