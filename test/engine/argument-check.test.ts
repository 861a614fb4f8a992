/** A rejection names the broken rule, in its text and as data. */

import { expect } from 'chai';
import { z } from 'zod';
import type { HearsayError } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import { ArgumentCheck } from '../../src/engine/contract/argument-check.js';

function rejectionOf(args: z.ZodObject, raw: unknown): HearsayError {
  try {
    new ArgumentCheck('add', args).parse(raw);
  } catch (error) {
    return error as HearsayError;
  }
  return expect.fail('the arguments are valid');
}

const card = z.object({ by: z.literal('card'), digits: z.string().length(4) });
const cash = z.object({ by: z.literal('cash') });

describe('the rejection of an argument', () => {
  const cases: [z.ZodType, unknown, string][] = [
    [z.email(), 'ann@', 'x must be an e-mail address, not "ann@"'],
    [z.email(), undefined, 'add needs x: an e-mail address'],
    [z.email().nullable(), 5, 'x must be an e-mail address or null, not 5'],
    [z.email().describe('The contact'), 'a', 'x must be an e-mail address, not "a"'],
    [
      z.email().describe('the contact'),
      'a',
      'x must be the contact, not "a" (it must be an e-mail address)',
    ],
    [z.iso.date(), '1.2.', 'x must be a date as YYYY-MM-DD, not "1.2."'],
    [z.coerce.date(), 'soon', 'x must be a valid date, not "soon"'],
    [z.coerce.date().min(0), -1, 'x must be 1970-01-01T00:00:00.000Z or later, not -1'],
    [z.ulid(), 'a', 'x must be text in the format ulid, not "a"'],
    [z.string().regex(/^\d+$/), 'a', 'x must match /^\\d+$/, not "a"'],
    [z.string().startsWith('#'), 'a', 'x must begin with "#", not "a"'],
    [z.string().trim().min(1), ' ', 'x must have at least 1 character, not " "'],
    [z.string().min(8, 'use 8 characters'), 'a', 'x: use 8 characters'],
    [z.string({ error: 'Enter a name' }), undefined, 'x: Enter a name'],
    [z.string().transform(Number).pipe(z.int()), '1.5', 'x must be a whole number, not "1.5"'],
    [z.number().positive(), 0, 'x must be more than 0, not 0'],
    [z.number().multipleOf(5), 7, 'x must be a multiple of 5, not 7'],
    [z.array(z.int()).max(1), [1, 2], 'x must have at most 1 item, not [1,2]'],
    [z.tuple([z.int(), z.email()]), [1, 'a'], 'x[1] must be an e-mail address, not "a"'],
    [z.literal(true), false, 'x must be true, not false'],
    [z.record(z.uuid(), z.int()), { a: 1 }, 'x.a must be a UUID as a key, not "a"'],
    [z.union([z.int(), z.literal('all')]), 'a', 'x must be a number or "all", not "a"'],
    [
      z.union([cash, card]),
      { by: 'card', digits: 1 },
      'x.digits must be text of exactly 4 characters, not 1',
    ],
    [
      z.discriminatedUnion('by', [card, cash]),
      { by: 'a' },
      'x.by must be "card" or "cash", not "a"',
    ],
    [z.xor([z.int(), z.number()]), 1, 'x must match only one of its alternatives, not 1'],
  ];
  for (const [x, value, message] of cases)
    it(`reads: ${message}`, () =>
      expect(rejectionOf(z.object({ x }), { x: value }).message).to.equal(message));

  it('has one issue for each path', () => {
    const args = z.object({
      to: z.array(z.email().min(3)),
      name: z.string(),
      age: z.int().min(18, 'Adults only'),
    });
    expect(rejectionOf(args, { to: ['a', 'b'], age: 3, agee: 3 }).issues).to.deep.equal([
      { path: ['to', 0], message: 'must be an e-mail address' },
      { path: ['to', 1], message: 'must be an e-mail address' },
      { path: ['name'], message: 'is required' },
      { path: ['age'], message: 'Adults only' },
      { path: ['agee'], message: 'is unknown' },
    ]);
  });

  it('fits into a message, whatever the input', () => {
    const args = z.object({ to: z.array(z.int('long '.repeat(1000))) });
    const { issues = [] } = rejectionOf(args, { to: Array(1000).fill('a') });
    expect(JSON.stringify(issues)).to.have.length.below(10_000);
    const many = rejectionOf(z.object({ to: z.array(z.int()) }), { to: Array(1000).fill('a') });
    expect(many.issues).to.have.length(LIMITS.argumentIssues);
    expect(issues[0]?.message).to.have.length.at.most(LIMITS.stringLength);
  });
});
