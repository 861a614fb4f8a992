import { expect } from 'chai';
import * as fc from 'fast-check';
import { applyDifference, type Difference, type Step } from '../../src/base/json/difference.js';
import { findDifference, reusing } from '../../src/base/json/find-difference.js';
import { isContainer } from '../../src/base/json/same-values.js';
import { frozen } from '../../src/offline/log/state.js';
import { blocks } from '../docs/pages.js';

/** Few keys and leaves, so that equal parts are common. Keys that are numbers come first in an object. */
const key = fc.constantFrom('a', 'b', 'id', '2', '10', 'constructor', '');
const text = fc
  .array(fc.constantFrom('x'.repeat(20), 'é', '😀', '😁', '"'), { maxLength: 6 })
  .map((pieces) => pieces.join(''));
const { json } = fc.letrec((tie) => ({
  json: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(fc.constantFrom(null, true, 0, 1, 0.5), text),
    fc.array(tie('json'), { maxLength: 8 }),
    fc.dictionary(key, tie('json'), { noNullPrototype: true }),
  ),
}));

const edit = fc.record({
  kind: fc.constantFrom('insert', 'delete', 'move', 'replace', 'descend', 'descend'),
  picks: fc.array(fc.nat(), { minLength: 2, maxLength: 4 }),
  key,
  value: json,
});
type Edit = typeof edit extends fc.Arbitrary<infer Value> ? Value : never;

function edited(value: unknown, { kind, picks, ...added }: Edit): unknown {
  const [from = 0, to = 0] = picks;
  if (typeof value === 'string')
    return Array.from(value)
      .toSpliced(from % 50, to % 3, '😂')
      .join('');
  if (!isContainer(value)) return added.value;
  const entries = Object.entries(value);
  const taken = kind === 'insert' ? [] : entries.splice(from % entries.length, 1);
  if (kind === 'move') entries.splice(to % (entries.length + 1), 0, ...taken);
  else if (kind !== 'delete') {
    const [name, item] = taken[0] ?? [added.key];
    const inner = { ...added, kind: picks.length > 2 ? kind : 'move', picks: picks.slice(1) };
    const next = kind === 'descend' ? edited(item, inner as Edit) : added.value;
    entries.splice(from % (entries.length + 1), 0, [name, next]);
  }
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}

const copyOf = <Value>(value: Value): Value => JSON.parse(JSON.stringify(value)) as Value;

/** A value and a later value that share no objects, like two answers. */
const versions = fc
  .tuple(json, fc.array(edit, { maxLength: 5 }))
  .map(([base, edits]) => [frozen(copyOf(base)), copyOf(edits.reduce(edited, base))]);

const objectsIn = (value: unknown): unknown[] =>
  isContainer(value) ? [value, ...Object.values(value).flatMap(objectsIn)] : [];

/** Each way to omit one step, at any depth. */
const withoutOneStep = (difference: Difference): Difference[] =>
  difference.flatMap(([at, change], index) => [
    difference.toSpliced(index, 1),
    ...(Array.isArray(change) ? withoutOneStep(change) : []).map((inner) =>
      difference.with(index, [at, inner] as Step),
    ),
  ]);

const rowsOf = (count: number) =>
  Array.from({ length: count }, (_, id) => ({
    id,
    name: `Product ${id}`,
    tags: ['new'],
    price: 1,
  }));

describe('the difference between two JSON values', () => {
  it('builds the new value exactly, needs each step, and uses no object twice', async () => {
    let differences = 0;
    await fc.assert(
      fc.property(versions, ([base, next]) => {
        const expected = JSON.stringify(next);
        const difference = copyOf(findDifference(base, next));
        expect(difference?.length === 0).to.equal(JSON.stringify(base) === expected);
        if (difference === null) return;
        if (difference.length > 0) differences++;
        const result = applyDifference(base, difference);
        expect(JSON.stringify(result)).to.equal(expected);
        expect(new Set(objectsIn(result)).size).to.equal(objectsIn(result).length);
        for (const partial of withoutOneStep(difference))
          expect(JSON.stringify(applyDifference(base, partial))).not.to.equal(expected);
      }),
      { numRuns: 2000 },
    );
    expect(differences).to.be.above(400);
  });

  type Rows = ReturnType<typeof rowsOf>;
  const extra = (id: number) => ({ id, name: 'Tea', tags: [], price: 2 });
  const changes: Record<string, (rows: Rows) => Rows> = {
    'an edit': (rows) => rows.map((row) => (row.id === 70 ? { ...row, price: 2 } : row)),
    'edits at both ends': (rows) => rows.map((row) => (row.id % 4999 ? row : { ...row, price: 2 })),
    'inserts at both ends': (rows) => [extra(-2), extra(-1), ...rows, extra(5000)],
    'deletes of many rows': (rows) => rows.slice(100, -100).toSpliced(2000, 500),
    'a move': (rows) => [...rows.slice(4000), ...rows.slice(0, 4000)],
    'a sliding window': (rows) => [...rows.slice(1), extra(5000)],
  };
  for (const [name, change] of Object.entries(changes)) {
    it(`is short after ${name} among 5,000 rows, and keeps the other rows`, () => {
      const base = { rows: rowsOf(5000) };
      const rows = change(base.rows);
      const next = copyOf({ rows });
      expect(JSON.stringify(findDifference(base, next)).length).to.be.below(170);
      const known = new Set(base.rows);
      const result = reusing(base, next) as typeof base;
      expect(result.rows.every((row, at) => known.has(row) === (row === rows[at]))).to.equal(true);
      expect(result.rows.filter((row) => known.has(row))).to.have.length(
        rows.filter((row) => known.has(row)).length,
      );
      expect(JSON.stringify(result)).to.equal(JSON.stringify(next));
    });
  }

  it('omits the long texts of rows that have changed and moved', () => {
    const note = (id: number, seen: number) => ({ id, seen, body: String(id).repeat(100_000) });
    const base = [note(1, 0), note(2, 0), note(3, 0)];
    const next = [note(3, 1), { ...note(1, 1), body: `${note(1, 0).body}!` }, note(2, 0)];
    expect(JSON.stringify(findDifference(base, next)).length).to.be.below(120);
  });

  it('is short for a new key in a large map', () => {
    const entries = rowsOf(5000).map((row) => [row.name, row] as const);
    const next = Object.fromEntries(copyOf(entries).toSpliced(9, 0, ['Tea', extra(0)]));
    expect(findDifference(Object.fromEntries(entries), next)).to.deep.equal([
      [0, 9],
      [{ Tea: extra(0) }],
      [9, 4991],
    ]);
  });

  it('is right for values of any depth', () => {
    const nested = (leaf: number) =>
      Array.from({ length: 120 }).reduce((inner) => [{ same: [1] }, inner], leaf);
    expect(reusing(nested(1), nested(2))).to.deep.equal(nested(2));
    expect(findDifference({ deep: nested(1) }, { deep: nested(1) })).to.deep.equal([]);
  });

  it('is rejected if it reaches beyond its base', () => {
    expect(() => applyDifference([1, 2], [[1, 2]])).to.throw('must fit its base');
  });

  it('works as in docs/internals/protocol.md', () => {
    const example = blocks('docs/internals/protocol.md', 'text').find((block) =>
      block.startsWith('base '),
    );
    const [base, difference, result] = (example?.match(/\[.*/g) ?? []).map(
      (line) => JSON.parse(line) as unknown,
    );
    expect(applyDifference(base, difference as Difference)).to.deep.equal(result);
  });
});
