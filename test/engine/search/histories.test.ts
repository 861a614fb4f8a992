/** A replica's search equals a plain model, whatever has happened to its rows and however far its index is (rule A52). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { wholeOf } from '../../../src/base/byte-source.js';
import type { SessionId } from '../../../src/base/ids.js';
import { Engine } from '../../../src/engine/engine.js';
import { recordCall } from '../../../src/engine/execution/record-call.js';
import { foldedWordsOf, termsOf } from '../../../src/engine/merged/search/words.js';
import type { Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { SqlRow } from '../../../src/platform/ports/database.js';
import { bodyFrom } from '../../../src/wire/digest.js';
import { type Build, modelSearch, notesOf, typedWords, type Write, writes } from './notes.js';

const USUAL = ['title', 'body'];
const BUILDS: readonly Build[] = [
  { version: 1, search: USUAL },
  { version: 1 },
  { version: 1, search: ['body'] },
  { version: 2, search: USUAL },
  { version: 2, search: ['tag', 'title'] },
  { version: 3, search: USUAL },
];
const SERVICES = new Map(BUILDS.map((build) => [build, notesOf(build)]));

class Replica {
  readonly db: SqlDatabase;
  build = BUILDS[0] as Build;
  #engine: Engine;
  #calls = 0;
  #snapshot: Uint8Array;

  constructor(db: SqlDatabase) {
    this.db = db;
    this.service.createTables(db);
    this.#engine = new Engine({ service: this.service, database: db });
    this.#snapshot = db.export();
  }

  get service(): Service {
    return SERVICES.get(this.build) as Service;
  }

  write(args: Write, atMs: number): void {
    const stamp = { physicalMs: atMs, logical: 0 };
    const n = ++this.#calls;
    const call = { session: 'ann' as SessionId, n, stamp, operation: 'write', user: 'ann' };
    this.#engine.apply(bodyFrom(call, args, recordCall(this.service.recording, call, args).writes));
    expect(this.#engine.failures).to.equal(0);
  }

  index(steps: number): void {
    for (let left = steps; left > 0 && this.service.indexWords(this.db);) left--;
  }

  /** No build undoes a conversion. */
  start(build: Build, bytes = this.db.export()): void {
    if (this.build.version < 3) this.build = build;
    this.db.load(bytes);
    this.service.bringForward(this.db);
    this.#engine = new Engine({ service: this.service, database: this.db });
  }

  save(isForPeer: boolean): void {
    if (!isForPeer) return void (this.#snapshot = this.db.export());
    const view = this.db.liveView();
    this.#snapshot = wholeOf(view);
    view.close();
  }

  restore(): void {
    this.start(this.build, this.#snapshot);
  }

  /** Returns the number of found rows. */
  expectSearch(words: string): number {
    const { service, db, build } = this;
    if (build.search === undefined) return 0;
    const ask = (query: string) => service.query(db, query, { ws: 'w', words }, 'ann') as SqlRow[];
    const expected = modelSearch(ask('all'), build.search, words);
    for (const query of ['find', 'findAtCluster']) expect(ask(query), words).to.eql(expected);
    return expected.length;
  }

  /** A surplus term would keep a removed word. */
  expectExactIndex(): void {
    const { db, build } = this;
    const terms = 'hearsay_search_terms_notes';
    if (build.search === undefined)
      return void expect(db.all('SELECT 1 FROM sqlite_schema WHERE name = ?', [terms])).to.eql([]);
    this.index(Infinity);
    const expected = db.all('SELECT * FROM notes').flatMap((row) => {
      const words = foldedWordsOf(build.search?.map((name) => row[name]).join(' ') ?? '');
      return [...new Set(words.flatMap(termsOf))].map((term) => [row.ws, row.id, term].join());
    });
    const stored = `SELECT key0, key1, term FROM ${terms} LEFT JOIN hearsay_search_rows_notes USING (id)`;
    expect(db.arrays(stored, []).map(String).sort()).to.eql(expected.sort());
  }
}

type Step = (replica: Replica, words: string) => void;

/** Shows its inputs in the report of a failure. */
const stepOf = <Input>(
  name: string,
  inputs: fc.Arbitrary<Input>,
  run: (replica: Replica, input: Input, words: string) => void,
): fc.Arbitrary<Step> =>
  inputs.map((input) =>
    Object.assign<Step, object>((replica, words) => run(replica, input, words), {
      toString: () => `${name} ${JSON.stringify(input)}`,
    }),
  );

const timedWrites = (minLength: number, maxLength: number) =>
  fc.array(fc.tuple(writes, fc.integer({ min: 1, max: 200 })), { minLength, maxLength });

function writeAll(replica: Replica, all: readonly (readonly [Write, number])[]): void {
  for (const [write, atMs] of all) replica.write(write, atMs);
}

const steps = fc.oneof(
  { weight: 4, arbitrary: stepOf('write', timedWrites(1, 8), writeAll) },
  { weight: 4, arbitrary: stepOf('index', fc.nat(6), (replica, count) => replica.index(count)) },
  stepOf('put in bulk', timedWrites(30, 40), (replica, all) => {
    for (const [write, atMs] of all) replica.write({ ...write, method: 'put' }, atMs);
  }),
  stepOf('retitle indexed rows', timedWrites(8, 12), (replica, all) => {
    replica.index(Infinity);
    for (const [write, atMs] of all) replica.write({ ...write, method: 'title' }, atMs + 100);
  }),
  stepOf('try and undo', timedWrites(1, 5), (replica, all, words) =>
    replica.db.inTrial(() => {
      for (const [write] of all)
        replica.service.apply(replica.db, 'write', write, { user: '', id: 't:1', stamp: 'z' });
      replica.expectSearch(words);
    }),
  ),
  stepOf('save', fc.boolean(), (replica, isForPeer) => replica.save(isForPeer)),
  stepOf('restore', fc.constant(null), (replica) => replica.restore()),
  stepOf('start', fc.constantFrom(...BUILDS), (replica, build) => replica.start(build)),
  stepOf('visit', fc.tuple(fc.constantFrom(...BUILDS), timedWrites(1, 8)), (replica, visit) => {
    const { build } = replica;
    replica.start(visit[0]);
    writeAll(replica, visit[1]);
    replica.start(build);
  }),
);

describe('the search of a replica', function () {
  this.timeout(60_000);

  it('equals a plain model through merges, removals, trials, releases and restores', async () => {
    let found = 0;
    const history = fc.array(fc.tuple(steps, typedWords), { minLength: 12, maxLength: 24 });
    await fc.assert(
      fc.property(timedWrites(20, 30), history, async (first, all) => {
        const db = await openSqlDatabase();
        try {
          const replica = new Replica(db);
          writeAll(replica, first);
          replica.index(2);
          for (const [step, words] of all) {
            step(replica, words);
            found += replica.expectSearch(words);
          }
          replica.expectExactIndex();
        } finally {
          db.close();
        }
      }),
      { numRuns: 15 },
    );
    expect(found).to.be.above(50);
  });
});
