/** Signatures tell which calls another version of a service can run (rules I). */

import { expect } from 'chai';
import { z } from 'zod';
import { LIMITS } from '../../../src/base/limits.js';
import { SeededRandom } from '../../../src/base/random.js';
import {
  decodeSignature,
  missingPart,
  obstacle,
  type Signature,
  signatureOf,
} from '../../../src/server/shared/signatures/signature.js';
import { defineUpdate } from '../../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';

function serviceWith(value: z.ZodType, found?: z.ZodObject): Service {
  const lookup = found === undefined ? {} : { lookup: { found, look: async () => ({}) } };
  const args = z.object({ value });
  return defineService({
    ...{ name: 'any', version: 1, queries: {} },
    schema: { causal: 'CREATE TABLE t (k TEXT PRIMARY KEY) WITHOUT ROWID' },
    updates: { put: defineUpdate({ about: '', ordering: 'causal', args, ...lookup, apply() {} }) },
  });
}

const signature = (value: z.ZodType, found?: z.ZodObject): Signature =>
  signatureOf(serviceWith(value, found));

const tree = (more: z.ZodRawShape): z.ZodType => {
  const node: z.ZodType = z.object({ ...more, below: z.lazy(() => z.array(node)) });
  return node;
};
const [text, size] = [z.string(), { size: z.int().optional() }];
const cash = z.object({ by: z.literal('cash') });

/** The older schema, the newer one, a value for both, and a value for the newer one alone. */
const WIDENED: Record<string, [z.ZodType, z.ZodType, unknown, unknown]> = {
  enum: [z.enum(['a']), z.enum(['a', 'b']), 'a', 'b'],
  range: [z.int().positive().max(5), z.int().min(0).max(9), 5, 0],
  fraction: [z.int(), z.number(), 2, 2.5],
  step: [z.number().multipleOf(0.5), z.number().multipleOf(0.1), 1.5, 0.3],
  length: [text.max(2), text.max(3), 'ab', 'abc'],
  pattern: [text.regex(/^\p{L}+$/u), text, 'é', '1'],
  'longer list': [z.array(text).max(1), z.array(text), ['a'], ['a', 'b']],
  null: [text, text.nullable(), 'a', null],
  optional: [text, text.optional(), 'a', undefined],
  'nested key': [z.object({}).nullable(), z.object(size).nullable(), {}, { size: 1 }],
  'key beside a format and a flag': [
    z.object({ url: z.url(), code: text.regex(/^a$/i) }).nullable(),
    z.object({ url: z.url(), code: text.regex(/^a$/i), ...size }).nullable(),
    { url: 'http://a.example', code: 'A' },
    { url: 'http://a.example', code: 'A', size: 1 },
  ],
  variant: [
    z.discriminatedUnion('by', [cash]),
    z.discriminatedUnion('by', [cash, z.object({ by: z.literal('card') })]),
    { by: 'cash' },
    { by: 'card' },
  ],
  record: [
    z.record(text, z.object({})),
    z.record(text, z.object(size)),
    { a: {} },
    { a: { size: 1 } },
  ],
  tuple: [z.tuple([z.enum(['a'])]), z.tuple([text]), ['a'], ['b']],
  intersection: [
    z.object({ a: text }).and(z.object({ b: text })),
    z.object({ a: text, ...size }).and(z.object({ b: text })),
    { a: '', b: '' },
    { a: '', b: '', size: 1 },
  ],
  recursion: [
    tree({}),
    tree(size),
    { below: [{ below: [] }] },
    { below: [{ below: [], size: 1 }] },
  ],
};

describe('the signature of a service', () => {
  for (const [what, [older, newer, common, added]] of Object.entries(WIDENED)) {
    it(`stops only the values that an older schema lacks: ${what}`, () => {
      const obstacleTo = (value: unknown): string | null =>
        obstacle(signature(older), signature(newer), { operation: 'put', args: { value } });
      expect(obstacleTo(common)).to.equal(null);
      expect(obstacleTo(added)).to.match(/^put with .*value/);
      expect(missingPart(signature(newer), signature(older))).to.equal(null);
    });
  }

  it('shows a joiner what it lacks', () => {
    for (const what of ['enum', 'range', 'length', 'null', 'nested key', 'variant', 'recursion']) {
      const [older = text, newer = text] = WIDENED[what] ?? [];
      expect(missingPart(signature(older), signature(newer)), what).to.match(/^put with /);
    }
  });

  it('covers the arguments that a lookup finds', () => {
    const [older, newer] = [signature(text, z.object({})), signature(text, z.object(size))];
    const call = { operation: 'put', args: { value: '', size: 1 } };
    expect(obstacle(older, newer, call)).to.equal('put with the argument size');
  });

  it('ignores help texts and defaults, which may differ in every process', () => {
    const [one, other] = ['a', 'b'].map((each) => signature(text.describe(each).default(each)));
    expect(one?.digest).to.equal(other?.digest);
  });

  it('survives the wire, and reads garbage as no signature', () => {
    const [own, other] = [signature(text), signature(z.int())];
    expect(decodeSignature(other.bytes, own)?.digest).to.equal(other.digest);
    expect(decodeSignature(Uint8Array.from(own.bytes), own)).to.equal(own);
    expect(decodeSignature(other.bytes.slice(0, 20), own)).to.equal(null);
  });

  it('keeps the names if the schemas are too large for a hello', () => {
    const random = new SeededRandom(1);
    const large = signature(z.enum(Array.from({ length: 3000 }, () => random.nonce(12))));
    expect(large.bytes.length).to.be.at.most(LIMITS.signatureBytes);
    expect(large.operations.get('put')?.args.properties).to.deep.equal({ value: {} });
  });
});
