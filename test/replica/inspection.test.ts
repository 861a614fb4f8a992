/** What an administrator sees inside a replica, as the rows and words that the page and the terminal show. */

import { expect } from 'chai';
import { summarise } from '../../src/base/inspection.js';
import { LIMITS } from '../../src/base/limits.js';
import { labelOf, omissionNote, sectionsOf } from '../../src/client/status/inspection-notes.js';
import { inspect } from '../../src/replica/inspection.js';
import { reflectedBy } from '../../src/replica/snapshots.js';
import {
  aliasOf,
  applied,
  body,
  connectedReplica,
  origin,
  record,
  TestReplica,
  ts,
  updateOf,
  WALL_MS,
} from './support.js';

function section(replica: TestReplica, start: string) {
  const found = sectionsOf(inspect(replica.state)).find(({ heading }) =>
    heading?.startsWith(start),
  );
  return found ?? expect.fail(`no section ${start}`);
}

const notesIn = (replica: TestReplica, start = 'Update log'): string[] =>
  section(replica, start).rows.map(({ title, note }) => `${title} ${note}`);

describe('an inspection of a replica', () => {
  it('has both timestamps and the table, with a column for each running replica', () => {
    const replica = connectedReplica();
    replica.gossip(2, [record('rm-2', 1), record('rm-2', 2)]);
    replica.durable(1);
    expect(inspect(replica.state)).to.deep.include({
      origins: ['rm-1', 'rm-2', 'rm-3'].map((name) => origin(name)),
      replicaTimestamp: [0, 1, 0],
      valueTimestamp: [0, 2, 0],
      table: [
        { name: 'rm-2', timestamp: [0, 2, 0] },
        { name: 'rm-3', timestamp: [0, 0, 0] },
      ],
    });
  });

  it('follows a record until compaction removes exactly the discardable records', () => {
    const replica = connectedReplica();
    replica.update(body(1));
    expect(notesIn(replica)).to.deep.equal(['rm-1:1 waits for the disk']);
    replica.update(body(2));
    replica.durable();
    replica.hears(2, ts({ 'rm-1': 1 }));
    expect(notesIn(replica)).to.deep.equal([
      'rm-1:2 executed; not known to be at rm-2, rm-3',
      'rm-1:1 executed; not known to be at rm-3',
    ]);
    replica.hears(3, ts({ 'rm-1': 2 }));
    const kept = 'rm-1:2 executed; not known to be at rm-2';
    expect(notesIn(replica)).to.deep.equal([kept, 'rm-1:1 can be discarded at the next snapshot']);
    replica.step({ kind: 'snapshot-saved', ...reflectedBy(replica.state) });
    expect(notesIn(replica)).to.deep.equal([kept]);
  });

  it('explains a record that all peers hold, and that must stay', () => {
    const replica = connectedReplica();
    replica.update(body(1));
    replica.durable();
    replica.gossip(3, [record('rm-3', 1)]);
    replica.hears(2, ts({ 'rm-1': 1, 'rm-3': 1 }));
    replica.hears(3, ts({ 'rm-1': 1, 'rm-3': 2 }));
    expect(notesIn(replica)).to.deep.equal([
      'rm-3:1 executed; kept behind an earlier record',
      'rm-1:1 executed; kept until this replica catches up with rm-3',
    ]);
    replica.gossip(2, [record('rm-3', 2)], ts({ 'rm-1': 1, 'rm-3': 1 }));
    expect(notesIn(replica).at(-1)).to.equal('rm-1:1 executed; kept until the next report of rm-3');
    replica.hears(3, ts({ 'rm-1': 1, 'rm-3': 2 }));
    expect(notesIn(replica).at(-1)).to.equal('rm-1:1 can be discarded at the next snapshot');
  });

  it('names what a record waits for, inside and outside the log', () => {
    const replica = connectedReplica();
    replica.gossip(2, [record('rm-2', 2, body(7), ts({ 'rm-3': 3 }))]);
    replica.gossip(3, [aliasOf(record('rm-3', 1))]);
    expect(notesIn(replica, 'Records not in the log')).to.deep.equal([
      'rm-2:2 waits for rm-3:1..3, rm-2:1',
      'rm-3:1 waits for the first record of its update',
    ]);
    replica.update(body(1));
    replica.gossip(2, [record('rm-2', 1, body(1), ts({ 'rm-1': 1 }))]);
    expect(section(replica, 'Update log').rows[0]).to.deep.include({
      ...{ title: 'rm-2:1', counts: [1, 0, 0], unmet: [0], note: 'waits for rm-1:1' },
      call: 'same update as an earlier record: set key="k" value=1 by ann',
    });
  });

  it('names an earlier record of a closing origin, until both execute in the order of the log', () => {
    const settled = [[origin('rm-3', 's0'), { final: 1, cut: ts({}) }] as const];
    const membership = { ...new TestReplica().state.membership.kept(), settled };
    const replica = connectedReplica({ recovered: { snapshot: { membership } } });
    replica.update(body(1));
    replica.gossip(2, [record(origin('rm-3', 's0'), 1, body(2), ts({ 'rm-1': 1 }))]);
    expect(applied(replica.gossip(2, [record('rm-2', 1, body(3))]))).to.deep.equal([]);
    expect(notesIn(replica)[0]).to.equal('rm-2:1 waits for rm-3~s0:1');
    expect(applied(replica.durable())).to.deep.equal([1, 2, 3]);
  });

  it('lists each kind of waiting request until it is served', () => {
    const replica = connectedReplica();
    const prev = ts({ 'rm-2': 1 });
    replica.query({ requestId: 1, prev, alternative: ts({ 'rm-3': 2 }) });
    replica.query({ requestId: 2, prev, precondition: { session: body(1).session, n: 1 } });
    replica.update(body(3), { prev });
    const forced = { body: body(4), request: updateOf(body(4), { prev }), wallMs: WALL_MS };
    replica.step({ kind: 'update', link: 1, ordering: 'forced', ...forced });
    expect(notesIn(replica, 'Waiting requests: 4')).to.deep.equal([
      'query waits for rm-2:1 or rm-3:1..2',
      'check waits for rm-2:1',
      'update waits for rm-2:1',
      'forced update waits for rm-2:1',
    ]);
    replica.gossip(2, [record('rm-2', 1)]);
    expect(notesIn(replica, 'Waiting requests: 1')).to.deep.equal([
      'forced update waits for the total order',
    ]);
  });

  it('counts the rows and origins beyond its limits, and keeps the columns that explain a wait', () => {
    const replica = connectedReplica();
    const many = LIMITS.inspectedOrigins + 10;
    const starts = Array.from({ length: many }, (_, n) => origin('rm-2', `e${n}`));
    replica.gossip(
      2,
      starts.map((start, n) => record(start, 1, body(n + 1))),
    );
    const awaited = origin('rm-9');
    for (let requestId = 1; requestId <= many; requestId++)
      replica.query({ requestId, prev: ts({ [awaited]: 1 }) });
    const inspection = inspect(replica.state);
    expect(inspection.origins).to.have.length(LIMITS.inspectedOrigins).and.include(awaited);
    expect(omissionNote(inspection)).to.equal('Origins without a column: 14');
    expect(section(replica, `Waiting requests: first 20 of ${many}`).rows).to.have.length(20);
    const { rows } = section(replica, `Update log: newest 20 of ${many}`);
    expect([rows.length, rows[0]?.title]).to.deep.equal([20, `rm-2~e${many - 1}:1`]);
  });

  it('calls the forced log "order"', () => {
    expect(labelOf({ origins: ['!0', origin('rm-1')] }, '!0')).to.equal('order');
  });
});

describe('the summary of a call', () => {
  const textOf = (args: Record<string, unknown>): string =>
    summarise([{ operation: 'set', args, user: '' }]).text;

  it('has each argument as JSON, without control characters', () => {
    expect(textOf({ a: [1, { b: null }], '\u001b[2J': '\u009b\u202e\n' })).to.equal(
      'set a=[1,{"b":null}] \\u001b[2J="\\u009b\\u202e\\n"',
    );
  });

  it('cuts long texts, and reads nothing beyond the cut', () => {
    const unread = {
      get late(): never {
        return expect.fail('read beyond the cut');
      },
    };
    const long = 'x'.repeat(100_000);
    const { text, user } = summarise([
      { operation: 'set', args: { a: [long, unread] }, user: long },
    ]);
    for (const each of [text, user])
      expect(each)
        .to.have.length(LIMITS.inspectedLength + 1)
        .and.match(/x…$/);
  });
});
