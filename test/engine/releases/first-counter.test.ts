/** A migration gives a table its first counter (rule N26). */

import { expect } from 'chai';
import { z } from 'zod';
import { SeededRandom } from '../../../src/base/random.js';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { recordCall } from '../../../src/engine/execution/record-call.js';
import { unstorableIn, unstorableRowsOf } from '../../../src/engine/recorded/layout.js';
import { decodeWrites } from '../../../src/engine/recorded/format.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { stampTextFrom } from '../../../src/timestamp/stamp.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { randomOrder } from '../merged/tasks.js';
import { bodyOf, build, Replica, type Write } from '../spare/builds.js';

const key = { blog: z.string(), id: z.int() };
const postsWith = (...counters: string[]): TableDefinitions => ({
  posts: { key, columns: { title: z.string() }, removeBy: [['blog']], counters },
});
const COUNT = 'ALTER TABLE posts COUNT likes';
const [PLAIN, COUNTING] = [build(postsWith()), build(postsWith('likes'), COUNT)];

const post = (id: number) => ({ blog: 'b', id });
const put = (id: number, title = 'tea'): Write => ['put', 'posts', { ...post(id), title }];
const like = (id: number, likes = 1): Write => ['add', 'posts', post(id), { likes }];

/** The specification: all writes in the order of their times, and a count that only a removal resets. */
function specified(writes: readonly Write[]): object[] {
  return [0, 1].flatMap((id) => {
    let [title, likes]: [unknown, number] = [undefined, 0];
    for (const [method, , fields, changes] of writes as [
      string,
      string,
      ...Record<string, never>[],
    ][]) {
      if (method !== 'removeAll' && fields?.id !== id) continue;
      if (method.startsWith('remove')) [title, likes] = [undefined, 0];
      else if (method === 'add') likes += changes?.likes ?? 0;
      else if (method === 'patch') title &&= changes?.title;
      else if (method === 'put' || title === undefined) title = fields?.title;
    }
    return title === undefined ? [] : { ...post(id), title, likes };
  });
}

describe("a table's first counter", () => {
  let db: StateDatabase;
  before(async () => (db = await openSqlDatabase()));
  after(() => db.close());

  it('starts at 0 in the existing rows, and survives a put', () => {
    const replica = new Replica(db, PLAIN);
    for (const id of [0, 1]) replica.engine.apply(bodyOf(PLAIN, id + 1, put(id)));
    replica.start(COUNTING).engine.apply(bodyOf(COUNTING, 3, like(0, 5)));
    replica.engine.apply(bodyOf(PLAIN, 4, put(0, 'jam')));
    expect(replica.rows).to.deep.equal([
      [
        { ...post(0), title: 'jam', likes: 5 },
        { ...post(1), title: 'tea', likes: 0 },
      ],
    ]);
  });

  it('is the same in any order, wherever a replica migrates, and however early it forgets', function () {
    this.timeout(60_000);
    const random = new SeededRandom(1);
    const drawWrite = (n: number): Write => {
      const [id, title] = [random.below(2), `title ${n}`];
      return random.pick<Write>([
        ...[put(id, title), put(id, title), like(id, 2 ** n), like(id, 2 ** n), like(id, 2 ** n)],
        ['ensure', 'posts', { ...post(id), title }],
        ['patch', 'posts', post(id), { title }],
        ['remove', 'posts', post(id)],
        ['removeAll', 'posts', { blog: 'b' }],
      ]);
    };
    let held = 0;
    for (let round = 0; round < 300; round++) {
      const writes = Array.from({ length: 12 }, (_, n) => drawWrite(n));
      const bodies = writes.map((write, n) => bodyOf(COUNTING, n + 1, write));
      const order = randomOrder(random, writes.length);
      // The earlier build cannot execute an addition, so the additions wait for its upgrade.
      const early = order.slice(0, random.below(12)).filter((n) => writes[n]?.[0] !== 'add');
      const late = order.filter((n) => !early.includes(n));
      const replica = new Replica(db, PLAIN);
      for (const n of early) replica.engine.apply(bodies[n] as never);
      replica.start(COUNTING);
      for (const [at, n] of late.entries()) {
        replica.engine.apply(bodies[n] as never);
        const rest = late.slice(at + 1);
        COUNTING.forget(db, stampTextFrom(Math.min(99, ...rest) + 1));
        expect(replica.rows, JSON.stringify({ writes, early, late, at })).to.deep.equal([
          specified(writes.filter((_, each) => !rest.includes(each))),
        ]);
      }
      const kinds = db.all('SELECT DISTINCT kind FROM hearsay_writes').map(({ kind }) => kind);
      expect(kinds.filter((kind) => kind !== 'held')).to.deep.equal([]);
      held += kinds.length;
    }
    expect(held).to.be.above(50);
  });

  it('counts one body of a call that two builds have recorded, even if its row is missing', () => {
    for (const isMissing of [false, true]) {
      const replica = new Replica(db, COUNTING);
      if (!isMissing) replica.engine.apply(bodyOf(COUNTING, 1, put(0)));
      for (const likes of [10, 20]) replica.engine.apply(bodyOf(COUNTING, 2, like(0, likes)));
      replica.engine.apply(bodyOf(COUNTING, 3, put(0)));
      expect(db.get('SELECT likes FROM posts')?.likes).to.be.oneOf([10, 20]);
    }
  });

  it('keeps its count through a rename, and lets a further counter follow', () => {
    const renames = 'ALTER TABLE posts RENAME likes TO votes; ALTER TABLE posts COUNT views';
    const third = build(postsWith('votes', 'views'), COUNT, renames);
    const replica = new Replica(db, COUNTING);
    replica.engine.apply(bodyOf(COUNTING, 1, like(0, 2)));
    replica.start(third).engine.apply(bodyOf(COUNTING, 2, put(0), like(0, 3)));
    replica.engine.apply(bodyOf(third, 3, ['add', 'posts', post(0), { views: 7 }]));
    expect(db.all('SELECT votes, views FROM posts')).to.deep.equal([{ votes: 5, views: 7 }]);
  });

  it('lists an addition that arrives after its drop', () => {
    const third = build(postsWith(), COUNT, 'ALTER TABLE posts DROP COLUMN likes');
    const { engine } = new Replica(db, PLAIN).start(third);
    engine.apply(bodyOf(COUNTING, 1, put(0), like(0)));
    expect(db.all('SELECT title FROM posts')).to.deep.equal([{ title: 'tea' }]);
    expect(engine.failed.count).to.equal(1);
  });

  it('cannot be stored by a build that lacks the counter, or the whole table', () => {
    const args = { writes: [like(0)] };
    const writes = decodeWrites(
      recordCall(COUNTING.recording, bodyOf(COUNTING, 1), args).writes,
      args,
    );
    expect(unstorableIn(COUNTING.recording.layout, writes, true)).to.equal(null);
    for (const { recording } of [PLAIN, build({ tags: { key } })])
      expect(unstorableIn(recording.layout, writes, true)).to.include('posts');
    expect(unstorableRowsOf(COUNTING.recording.layout, PLAIN.recording.layout)).to.equal(
      'the counter posts.likes',
    );
  });

  const REFUSED_STARTS = [
    ['a counter without its statement', PLAIN, build(postsWith('likes'), ''), `needs "${COUNT}"`],
    ['a counter that exists', build(postsWith('likes')), COUNTING, 'posts.likes exists already'],
    ['a deleted statement', COUNTING, build(postsWith('likes'), ''), 'put that migration back'],
    ['a rollback', COUNTING, PLAIN, 'version 2'],
  ] as const;

  for (const [what, earlier, later, message] of REFUSED_STARTS)
    it(`refuses the start with ${what}`, () => {
      expect(() => new Replica(db, earlier).start(later)).to.throw(message);
    });

  const REFUSED_SERVICES = [
    ['a misspelled counter', ['likes'], 'ALTER TABLE posts COUNT like', 'correct the name'],
    ['a column', [], 'ALTER TABLE posts COUNT title', 'list it in `counters`'],
    ['a second counter without COUNT', ['likes', 'views'], COUNT, 'ALTER TABLE posts COUNT views'],
    ['two counters in one statement', ['likes', 'views'], `${COUNT}, views`, 'once for each'],
    ['a repeated statement', ['likes'], `${COUNT}; ${COUNT}`, 'twice'],
  ] as const;

  for (const [what, counters, sql, message] of REFUSED_SERVICES)
    it(`refuses a service with ${what}`, () => {
      expect(() => build(postsWith(...counters), sql)).to.throw(message);
    });

  it('refuses to skip a missing row, whose addition would count later', () => {
    expect(() => bodyOf(COUNTING, 1, [...like(0), { ifMissing: 'skip' }])).to.throw(
      'call db.ensure first',
    );
  });
});
