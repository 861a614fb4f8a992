import { expect } from 'chai';
import { z } from 'zod';
import { exampleOf, inputOf } from '../../../src/tools/page/examples.js';
import {
  type Definitions,
  type Field,
  fieldOf,
  type Schema,
  valueOf,
} from '../../../src/tools/page/fields.js';

function fieldFor(a: z.ZodType): Field {
  const {
    properties = {},
    required,
    $defs = {},
  } = z.toJSONSchema(z.object({ a }), { io: 'input' });
  return fieldOf(properties['a'] as Schema, $defs as Definitions, required !== undefined);
}

function exampleFor(schema: z.ZodType, name = 'a', service = 'own'): unknown {
  const field = fieldFor(schema);
  return valueOf(field, exampleOf(service, [name, field]), [name]);
}

const tree = z.object({
  get children() {
    return z.array(tree);
  },
  get next() {
    return tree.nullable();
  },
});

describe("the page's form", () => {
  const schemas: Record<Field['kind'], z.ZodType[]> = {
    text: [
      ...[
        z.string(),
        z.string().min(12),
        z.string().max(2),
        z.string().regex(/^\d+$/),
        z.email().nullable(),
      ],
      ...[
        z.url(),
        z.uuid(),
        z.ulid(),
        z.nanoid(),
        z.iso.time(),
        z.iso.duration(),
        z.ipv4(),
        z.ipv6(),
        z.e164(),
        z.base64(),
      ],
      z
        .string()
        .regex(/^#\d$/)
        .meta({ examples: ['#1'] }),
    ],
    date: [z.iso.date()],
    moment: [
      z.iso.datetime(),
      z.iso.datetime({ offset: true }),
      ...[0, 3, 6].map((precision) => z.iso.datetime({ precision })),
    ],
    number: [
      z.int().min(5).max(9),
      z.number().max(0),
      z.int().negative(),
      z.number().gt(0).lt(1),
      z.int().min(7).multipleOf(5),
    ],
    checkbox: [z.boolean(), z.boolean().default(true)],
    choice: [
      z.enum(['dairy', '1']),
      z.literal([1, 2]),
      z.boolean().optional(),
      z.enum(['a']).nullable(),
    ],
    list: [z.array(z.email()).min(2)],
    tuple: [z.tuple([z.int(), z.iso.date()])],
    object: [z.object({ to: z.email(), note: z.string().min(1).optional() }), tree],
    variants: [
      z.union([z.int(), z.email()]),
      z.union([z.object({ by: z.literal('cash') }), tree]).nullable(),
    ],
    json: [z.json(), z.record(z.string(), z.int())],
  };
  for (const [kind, list] of Object.entries(schemas)) {
    it(`starts a field of the kind ${kind} with a valid example`, () => {
      for (const [at, schema] of list.entries()) {
        expect(fieldFor(schema).kind, `schema ${at}`).to.equal(kind);
        expect(schema.safeParse(exampleFor(schema)).error?.message, `schema ${at}`).to.equal(
          undefined,
        );
      }
    });
  }

  it('has no example if the argument is optional, or a valid value is unknown', () => {
    expect(exampleFor(z.string().optional())).to.equal(undefined);
    expect(exampleFor(z.string().regex(/^#\d$/))).to.equal('');
    expect(exampleFor(z.string().describe('a postcode'), 'constructor', 'kv')).to.equal('');
  });

  it('returns the value of a row unchanged', () => {
    const payment = z.union([
      z.object({ by: z.literal('cash') }),
      z.object({ by: z.literal('card'), digits: z.string() }),
    ]);
    const samples: [z.ZodType, ...unknown[]][] = [
      [z.json(), 'word', '12', 'true', '{"a":', 12, null, { a: [1] }],
      [z.union([z.int(), z.string()]), 7, '7'],
      [payment.nullable(), { by: 'card', digits: '0042' }, { by: 'cash' }, null],
      [z.iso.datetime(), '2030-01-02T03:04:05Z', '2030-01-02T03:04:05.678Z'],
      [z.iso.datetime({ precision: 3 }), '2030-01-02T03:04:00.000Z'],
      [
        z.iso.datetime({ offset: true }),
        '2030-01-02T03:04:05+02:00',
        '2030-01-02T03:04:05.678901Z',
        'never',
      ],
      [z.iso.date().optional(), '1985-02-31', '3.2.1985'],
      [z.string().default('none'), '', 'a\r\nb'],
      [z.array(z.boolean().nullable()), [], [true, null]],
    ];
    for (const [schema, ...values] of samples) {
      const field = fieldFor(schema);
      expect(values.map((value) => valueOf(field, inputOf(field, value), []))).to.deep.equal(
        values,
      );
    }
  });

  it('rejects a number that JavaScript would round', () => {
    expect(() => valueOf(fieldFor(z.number()), '12345678901234567890', ['a']))
      .to.throw()
      .with.deep.nested.property('issues[0].path', ['a']);
  });
});
