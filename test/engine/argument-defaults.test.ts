import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { z } from 'zod';
import { ArgumentDefaults, lacksArgument } from '../../src/engine/contract/argument-defaults.js';

const line = z.object({ item: z.string(), count: z.int().default(1) });
const inbox = z.string().transform((name) => (name === 'no folder' ? undefined : name));
const defaultsOf = (value: z.ZodType) => new ArgumentDefaults(z.object({ value }));
const [bare, whole] = [{ item: 'tea' }, { item: 'tea', count: 1 }];

describe('the defaults of arguments that another build has parsed', () => {
  const card = line.extend({ kind: z.literal('card') });
  const cash = z.object({ kind: z.literal('cash') });
  for (const [place, schema, logged, wanted] of [
    ['at the top', z.int().default(1), undefined, 1],
    [
      'before a transform that declares its output',
      z
        .int()
        .default(1)
        .transform((n) => n * 100)
        .pipe(z.int()),
      undefined,
      100,
    ],
    ['after a transform', inbox.default('inbox'), undefined, 'inbox'],
    ['in an object', line.optional(), bare, whole],
    ['in a list', z.array(line), [bare, { item: 'a', count: 2 }], [whole, { item: 'a', count: 2 }]],
    ['in a record', z.record(z.string(), line), { a: bare }, { a: whole }],
    ['after a preprocess', z.preprocess((value) => value, line), bare, whole],
    [
      'in a union',
      z.discriminatedUnion('kind', [cash, card]),
      { kind: 'card', ...bare },
      { kind: 'card', ...whole },
    ],
  ] as const) {
    it(`are found and filled in ${place}`, () => {
      const [defaults, args] = [defaultsOf(schema), { value: structuredClone(logged) }];
      expect(defaults.paths.some((path) => lacksArgument(args, path))).to.equal(true);
      expect(defaults.addTo(args)).to.deep.equal({ value: wanted });
      expect(args).to.deep.equal({ value: logged });
    });
  }

  for (const [what, schema, given] of [
    [
      'an absent key that zod does not parse',
      z.preprocess((value) => value, z.string().default('inbox').optional()),
      undefined,
    ],
    ['an absent object', line.optional(), undefined],
    ['a transform that drops a default', line.transform(({ item }) => ({ item })), bare],
    ['an overwrite that drops a default', line.overwrite(() => bare as never), bare],
    ['a default that zod does not parse', line.default(bare as never), undefined],
    [
      'a cleared text',
      z
        .string()
        .default('inbox')
        .transform((text) => text || undefined),
      '',
    ],
    [
      'a cleared choice',
      z
        .enum(['low', 'none'])
        .default('low')
        .transform((level) => (level === 'none' ? undefined : level)),
      'none',
    ],
    ['a word that clears', inbox.prefault('inbox'), 'no folder'],
    ['an optional output', inbox.prefault('inbox').pipe(z.string().optional()), 'no folder'],
    ['an undefined fallback', z.int().default(3).optional().catch(undefined), 'many'],
    [
      'a transform into another option',
      z.union([z.string().transform((item) => ({ item })), line]),
      'tea',
    ],
    ['a fallback', line.catch(bare as never), 5],
    ['another option of a union', z.union([z.strictObject({ item: z.string() }), line]), bare],
  ] as const) {
    it(`leave this build's own parse alone, with ${what}`, () => {
      const parsed = z.object({ value: schema }).parse(given === undefined ? {} : { value: given });
      expect(defaultsOf(schema).addTo(parsed)).to.equal(parsed);
    });
  }

  it('are not filled in if they vary', () => {
    for (const make of [() => randomUUID(), () => String(Date.now())]) {
      const defaults = defaultsOf(z.string().default(make));
      expect([defaults.addTo({}), defaults.paths]).to.deep.equal([{}, [['value']]]);
    }
  });
});
