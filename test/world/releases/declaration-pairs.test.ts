/** Draws two declarations of one name, and a mishap between them. No start may misread rows without a word (rule N18). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { build, Members } from './two-members.js';

const text = z.string();

/** Each schema, with values that a put may give. */
const COLUMNS = {
  text: [text.optional(), 'hot, green', undefined],
  'text with a default': [text.default('a'), 'b', undefined],
  roles: [z.enum(['owner', 'viewer']).optional(), 'owner', 'viewer'],
  'renamed roles': [z.enum(['owner', 'guest']).optional(), 'owner', 'guest'],
  integer: [z.int().optional(), 5, undefined],
  'default 14': [z.int().default(14), 1, undefined],
  'default 21': [z.int().default(21), 14, undefined],
  number: [z.number().optional(), 2, 2.5],
  boolean: [z.boolean().optional(), true, false],
  list: [z.array(text).optional(), ['hot'], undefined],
  object: [z.object({ a: z.int() }).optional(), { a: 1 }, undefined],
} satisfies Record<string, [z.ZodType, ...unknown[]]>;

interface Declaration {
  readonly column: keyof typeof COLUMNS;
  readonly isSwapped: boolean;
}

const MISHAPS = [
  'kill',
  'skip',
  'skip and kill',
  'rollback',
  'kill and rollback',
  "a peer's rollback and a kill",
] as const;

/** Version 1 either has the table without the column, or lacks the table. */
function tablesOf(hasTable: boolean, declaration?: Declaration): TableDefinitions {
  const base = { base: { key: { id: text } } };
  const key = declaration?.isSwapped && !hasTable ? { b: text, a: text } : { a: text, b: text };
  const columns = declaration ? { value: COLUMNS[declaration.column][0] } : {};
  return hasTable || declaration ? { ...base, rows: { key, columns } } : base;
}

/** Returns the rows as the service's code reads them, or as a fault if the schema rejects a value. */
function read(rows: readonly Record<string, unknown>[], { column }: Declaration): unknown[] {
  const isJson = column === 'list' || column === 'object';
  return rows
    .map(({ a, b, value }) => {
      const meant = isJson && value !== null ? (JSON.parse(value as string) as unknown) : value;
      const given = column === 'boolean' && (meant === 0 || meant === 1) ? meant === 1 : meant;
      return {
        a,
        b,
        value: meant,
        isValid: COLUMNS[column][0].safeParse(given ?? undefined).success,
      };
    })
    .sort((one, other) => String(one.a).localeCompare(String(other.a)));
}

const declarations = fc.record({
  column: fc.constantFrom(...(Object.keys(COLUMNS) as Declaration['column'][])),
  isSwapped: fc.nat(3).map((n) => n === 0),
});
const pairs = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(declarations, declarations) },
  { weight: 1, arbitrary: declarations.map((same) => [same, same] as const) },
);

describe('two declarations of one name', function () {
  this.timeout(300_000);

  it('end in a refusal, a warning, or the rows of a member that has run each version', async () => {
    const outcomes = new Set<string>();
    const property = fc.property(
      pairs,
      fc.boolean(),
      fc.constantFrom(...MISHAPS),
      async ([first, second], hasTable, mishap) => {
        const [base, canary] = [build(1, tablesOf(hasTable)), build(2, tablesOf(hasTable, first))];
        const members = await Members.start(base);
        try {
          await members.release('rm-2', canary);
          if (!/skip|peer/.test(mishap)) await members.release('rm-1', canary);
          const [, ...values] = COLUMNS[first.column];
          for (const [at, value] of values.entries())
            await members.put('rm-2', 'rows', {
              a: `a${at}`,
              b: `b${at}`,
              ...(value !== undefined && { value }),
            });
          const written = read(members.rowsAt('rm-2', 'rows'), first);
          expect(written).to.have.length(values.length);
          const stop = mishap.includes('kill') ? 'crash' : 'shutDown';
          const isUndone = mishap.includes('rollback');
          if (isUndone) expect(await members.release('rm-2', base)).to.equal('');
          if (mishap.endsWith('rollback'))
            expect(await members.release('rm-1', base, stop)).to.equal('');

          const said = await members.release(
            'rm-1',
            build(isUndone ? 2 : 3, tablesOf(hasTable, second)),
            stop,
          );
          outcomes.add(said.slice(0, 4));
          if (first === second) expect(said).to.equal('');
          if (said === '')
            expect(read(members.rowsAt('rm-1', 'rows'), second)).to.deep.equal(written);
          if (!said.startsWith('refused')) return;
          const again = await members.release(
            'rm-1',
            build(isUndone ? 2 : 3, tablesOf(hasTable, second)),
            'crash',
          );
          expect(again).to.match(/^refused/);
          expect(await members.release('rm-1', canary)).to.equal('');
          expect(read(members.rowsAt('rm-1', 'rows'), first)).to.deep.equal(written);
        } finally {
          await members.world.close();
        }
      },
    );
    await fc.assert(property, { numRuns: Number(process.env['PAIRS'] ?? 40), endOnFailure: true });
    expect([...outcomes]).to.have.members(['', 'warn', 'refu']);
  });
});
