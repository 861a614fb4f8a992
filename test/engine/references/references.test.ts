/** Declared references, on one engine (rule N20). */

import { expect } from 'chai';
import { z } from 'zod';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { countOrphans } from '../../../src/engine/merged/references/orphans.js';
import type { Reference } from '../../../src/engine/merged/table.js';
import { defineService } from '../../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { sourceOf } from '../support.js';
import { type Apply, OneReplica, serviceOf } from './one-replica.js';

const text = z.string();
const TABLES = {
  boards: { key: { board: text } },
  labels: { key: { label: text } },
  cards: {
    key: { board: text, card: text },
    columns: { label: text.optional() },
    references: [
      { columns: ['board'], table: 'boards', onRemove: 'cascade' },
      { columns: ['label'], table: 'labels', onRemove: 'refuse' },
    ],
  },
  comments: {
    key: { board: text, card: text, id: text },
    columns: { replyTo: text.optional() },
    references: [
      { columns: ['board', 'card'], table: 'cards', onRemove: 'cascade' },
      { columns: ['board', 'card', 'replyTo'], table: 'comments', onRemove: 'cascade' },
    ],
  },
  links: {
    key: { id: text },
    columns: { board: text.optional(), card: text.optional() },
  },
} as const satisfies TableDefinitions;

const fill =
  (board: string): Apply =>
  (db) => {
    for (const [id, replyTo] of [['1'], ['2', '1'], ['3', '2'], ['4']])
      db.put('comments', { board, card: 'c', id, replyTo });
    db.put('cards', { board, card: 'c', label: board });
    db.put('boards', { board });
    db.put('labels', { label: board });
  };

describe('a reference', () => {
  let database: SqlDatabase;
  let replica: OneReplica;
  const service = serviceOf(TABLES);
  before(async () => void (database = await openSqlDatabase()));
  after(() => database.close());
  beforeEach(() => {
    replica = new OneReplica(database, service);
    expect([replica.causal(fill('x')), replica.causal(fill('y'))]).to.deep.equal([null, null]);
  });

  const ORPHANING: Record<string, Apply> = {
    put: (db) => db.put('cards', { board: 'x', card: 'd', label: 'none' }),
    ensure: (db) => db.ensure('cards', { board: 'x', card: 'd', label: 'none' }),
    patch: (db) => db.patch('cards', { board: 'x', card: 'c' }, { label: 'none' }),
  };

  for (const [method, apply] of Object.entries(ORPHANING)) {
    it(`refuses a ${method} without its parent, and names only the columns`, () => {
      const message =
        'cards (label) refers to a row of labels that was removed or never created; create the row, then retry';
      const issues = [{ path: ['label'], message: 'does not exist' }];
      expect(replica.causal(apply)).to.equal(message);
      expect(replica.tried(false, apply)).to.equal('missing-row');
      expect(replica.forced(apply)).to.deep.equal([{ kind: 'refused', message, issues }]);
      expect(replica.rows('cards')).to.equal('x:c:x y:c:y');
      expect(replica.call(apply).refusal).to.equal(message);
    });
  }

  it('judges only the last value of a reference', () => {
    const corrected: Apply = (db) => {
      db.put('cards', { board: 'x', card: 'd', label: 'none' });
      db.patch('cards', { board: 'x', card: 'd' }, { label: null });
    };
    expect(replica.causal(corrected)).to.equal(null);
    const late: Apply = (db) => {
      db.remove('boards', { board: 'x' });
      db.put('cards', { board: 'x', card: 'd' });
    };
    expect(replica.causal(late)).to.include('cards (board) refers');
  });

  it('cascades by prefixes in a causal update, also past the references inside them', () => {
    replica.causal((db) => db.remove('boards', { board: 'x' }));
    expect(replica.rows('cards')).to.equal('y:c:y');
    expect(replica.rows('comments')).to.equal('y:c:1:null y:c:2:1 y:c:3:2 y:c:4:null');
  });

  it('needs a forced update to read the children', () => {
    const prune: Apply = (db) => db.remove('comments', { board: 'x', card: 'c', id: '1' });
    expect(() => replica.causal(prune)).to.throw("declare `ordering: 'forced'`");
    replica.forced(prune);
    expect(replica.rows('comments')).to.match(/^x:c:4:null y:/);
    const [refused] = replica.forced((db) => db.remove('labels', { label: 'x' }));
    expect(refused)
      .to.have.property('message')
      .that.includes('rows of cards still refer to this row of labels');
  });

  it('cascades into a causal table only after a quorum read', () => {
    expect(replica.tried(false, (db) => db.remove('boards', { board: 'x' }))).to.equal(
      'causal-read',
    );
    expect(replica.tried(false, (db) => db.remove('links', { id: 'x' }))).to.equal('done');
  });

  it('refuses a new logged call that removes a parent, and executes a logged one as before', () => {
    const { refusal, error } = replica.call((db) => db.remove('boards', { board: 'x' }));
    expect(refusal).to.include('a logged call cannot remove its rows');
    expect([error, replica.rows('boards'), replica.rows('cards')]).to.deep.equal([
      undefined,
      'y',
      'x:c:x y:c:y',
    ]);
  });

  it('rejects a patch of a part of a reference', () => {
    const references = [
      { columns: ['board', 'card'], table: 'cards', onRemove: 'refuse' },
    ] as const;
    replica.start(serviceOf({ ...TABLES, links: { ...TABLES.links, references } }));
    expect(() => replica.causal((db) => db.patch('links', { id: 'a' }, { card: 'c' }))).to.throw(
      'must set board and card together',
    );
  });

  it('counts its orphans in slices', () => {
    database.exec(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 12000)
      INSERT INTO cards SELECT iif(i % 3, 'x', 'gone'), i, iif(i % 4, NULL, 'gone') FROM n`);
    const found = service.recording.references.slice(0, 2).map((reference: Reference) => {
      const slices = countOrphans(database, reference);
      for (let pauses = 0; ; pauses++) {
        const { done, value } = slices.next();
        if (done === true) return [value, pauses];
      }
    });
    expect(found).to.deep.equal([
      [4000, 2],
      [3000, 2],
    ]);
  });

  it('fails a seed that leaves a row without its parent', () => {
    const seeded = defineService({
      ...{ name: 'boards', tables: TABLES, queries: {}, updates: {} },
      seed(db) {
        for (const board of 'abc') db.put('cards', { board, card: 'c' });
        db.put('boards', { board: 'a' });
      },
    });
    const { db } = new OneReplica(database, seeded);
    expect(() => seeded.seed(db, sourceOf({}), () => {})).to.throw(
      'the row {"board":"b","card":"c"} of cards refers to a missing row of boards, as do 1 further rows',
    );
  });

  const MISTAKES: Record<string, object> = {
    'did you mean boards': { columns: ['board'], table: 'board', onRemove: 'cascade' },
    'unknown column "bord"': { columns: ['bord'], table: 'boards', onRemove: 'cascade' },
    'one column for each of board, card': {
      columns: ['board'],
      table: 'cards',
      onRemove: 'cascade',
    },
    'is malformed': { columns: ['board'], table: 'boards', onDelete: 'cascade' },
  };

  for (const [words, reference] of Object.entries(MISTAKES)) {
    it(`explains a wrong declaration: ${words}`, () => {
      const links = { ...TABLES.links, references: [reference as never] };
      expect(() => serviceOf({ ...TABLES, links })).to.throw(words);
    });
  }
});
