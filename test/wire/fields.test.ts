import { expect } from 'chai';
import * as fc from 'fast-check';
import { InvariantError } from '../../src/base/assert.js';
import { HearsayError } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import {
  anything,
  args,
  ballot,
  type Field,
  fields,
  flag,
  list,
  memberId,
  name,
  nullable,
  oneOf,
  openMap,
  optional,
  origin,
  session,
  stamp,
  text,
  timestamp,
  tuple,
  whole,
} from '../../src/wire/fields.js';
import { tip } from '../../src/wire/messages/forced.js';
import { FrameReader, FrameWriter } from '../../src/wire/frame.js';
import { entry, forcedOutcome, record, transition } from '../../src/wire/log-fields.js';
import { type MessageKind, MESSAGES as TABLE } from '../../src/wire/messages.js';
import { pack, unpack } from '../../src/wire/msgpack.js';
import { UNROLLED } from '../../src/wire/unrolled.generated.js';
import { z } from 'zod';
import { DOCUMENTED, schemaOf, schemaOfMessage, textOf } from '../docs/wire-schemas.js';
import { MESSAGES } from './arbitraries.js';
import { aForcedOutcome, anEntry, aRecord, aTransition, json } from './field-arbitraries.js';

/** Values as unpackStrictly gives them, right and wrong ones, often at the edge of a rule. */
const atom: fc.Arbitrary<unknown> = fc.oneof(
  fc.constantFrom<unknown>(null, true, false, 0, -0, 1, -1, 0.5, Number.NaN, '', '0'),
  fc.constantFrom(
    2 ** 32 - 1,
    2 ** 32,
    2 ** 53 - 1,
    2 ** 53,
    -(2 ** 53),
    1e300,
    36 ** 9 - 1,
    36 ** 9,
  ),
  fc.constantFrom(Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, Number.MIN_VALUE),
  fc.constantFrom(
    'rm-1',
    'RM-1',
    'rm-1.x7',
    'rm-1.x7~3',
    '!0',
    'session-1',
    'short',
    'a',
    'b',
    'ACTIVE',
  ),
  fc.constantFrom(
    'f'.repeat(32),
    'F'.repeat(32),
    'x'.repeat(1024),
    'x'.repeat(1025),
    'value',
    'holds',
  ),
  fc.constantFrom<unknown>([], {}, [1, 0], [1, 0, 0]),
  fc.integer(),
  fc.double(),
  fc.string({ maxLength: 40 }),
  json,
);

const raw: fc.Arbitrary<unknown> = fc.oneof(
  atom,
  fc.array(atom, { maxLength: 5 }),
  fc.dictionary(fc.string({ maxLength: 3 }), atom, { maxKeys: 3, noNullPrototype: true }),
);

/** Reads a value that stands after these tables; all of it has to be taken. */
function readRaw(field: Field<unknown>, tables: readonly unknown[], value: unknown): void {
  const from = new FrameReader(pack([...tables, value]), LIMITS.messageBytes);
  from.fields(3);
  from.tables();
  field.read(from);
  from.end();
}

const TABLES = [
  ['rm-1.x7~1', 'rm-2.x7~1'],
  [
    [0, 5],
    [1, 2],
  ],
];

/** Whether the reader took it. Refusing has one form, whatever came. */
function isRead(field: Field<unknown>, value: unknown): boolean {
  try {
    readRaw(field, TABLES, value);
    return true;
  } catch (error) {
    expect(error).to.be.instanceOf(HearsayError);
    expect((error as HearsayError).message.length).to.be.below(300);
    return false;
  }
}

const isAllowed = (schema: z.ZodType, value: unknown): boolean => schema.safeParse(value).success;

const growing = z.looseObject({ a: z.number() });

/** Each field with its schema and a valid value. */
const FIELDS: Record<string, readonly [Field<unknown>, z.ZodType, unknown]> = {
  'whole()': [whole(), schemaOf('whole'), 0],
  'whole(1, 10)': [whole(1, 10), z.int().min(1).max(10), 10],
  'text()': [text(), schemaOf('text'), 'x'.repeat(1024)],
  'text(3)': [text(3), textOf(3), 'abc'],
  name: [name, schemaOf('name'), 'rm-1'],
  memberId: [memberId, schemaOf('member id'), 'rm-1.x7'],
  session: [session, schemaOf('session'), 'session-1'],
  'oneOf(a, b)': [oneOf(['a', 'b']), schemaOf('a / b'), 'b'],
  flag: [flag, schemaOf('flag'), false],
  anything: [anything, schemaOf('any'), null],
  args: [args, schemaOf('args'), { a: [1] }],
  'list(whole, 2)': [list(whole(), 2), schemaOf('list of up to 2 whole'), [1, 2]],
  'list(list(flag))': [
    list(list(flag, 2), 2),
    schemaOf('list of up to 2 list of up to 2 flag'),
    [[], [true]],
  ],
  'nullable(flag)': [nullable(flag), schemaOf('flag or nil'), null],
  'optional(flag)': [optional(flag), schemaOf('flag or nil'), null],
  stamp: [stamp, schemaOf('stamp'), [36 ** 9 - 1, 2 ** 32 - 1]],
  ballot: [ballot, schemaOf('ballot'), [1, 'rm-1.x7']],
  'ballot before all views': [ballot, schemaOf('ballot'), [0, null]],
  tip: [tip, schemaOf('tip'), [[0, null], 0]],
  forcedOutcome: [forcedOutcome, schemaOf('result'), ['repeated', null]],
  tuple: [tuple(whole(), whole(1)), schemaOf('[whole, count]'), [0, 1]],
  'fields(a, b)': [
    fields({ a: whole(), b: nullable(text(3)) }),
    z.tuple([schemaOf('whole'), textOf(3).nullable()]),
    [1, null],
  ],
  'fields with anything last': [
    fields({ a: whole(), b: anything }),
    schemaOf('[whole, any]'),
    [1, null],
  ],
  openMap: [openMap(growing), growing, { a: 1, b: 2 }],
};

/** Rows of names and numbers where all is right: what random values would hit too rarely. */
const right: fc.Arbitrary<unknown> = fc.oneof(
  fc.tuple(fc.nat(), fc.nat()),
  fc.tuple(fc.nat(), fc.option(fc.string({ maxLength: 4 }))),
  fc.array(fc.array(fc.boolean(), { maxLength: 3 }), { maxLength: 3 }),
  fc.array(fc.nat(), { maxLength: 3 }),
  fc.tuple(fc.nat({ max: 2 }), fc.constantFrom(null, 'rm-1.x7', 'rm-1')),
  fc.tuple(fc.constantFrom('value', 'refused', 'repeated', 'holds'), fc.constantFrom('no', null)),
  fc.record({ a: fc.double() }, { noNullPrototype: true }),
  fc.constantFrom('rm-1.x7', 'rm-1', 'session-1', 'a', 'b'),
);

describe('a list', () => {
  it('that no reader would take stops its sender', () => {
    const two = list(whole(), 2);
    const to = new FrameWriter();
    expect(unpack(to.pack(two.encode([1, 2], to)))).to.deep.equal([[], [], [1, 2]]);
    expect(() => two.encode([1, 2, 3], new FrameWriter())).to.throw(InvariantError, 'a list of 3');
  });
});

describe('the reader of each field accepts what its schema accepts', () => {
  for (const [what, [field, schema, taken]] of Object.entries(FIELDS)) {
    it(what, async () => {
      expect([isRead(field, taken), isAllowed(schema, taken)]).to.deep.equal([true, true]);
      await fc.assert(
        fc.property(fc.oneof(raw, right), (value) => {
          expect(isRead(field, value)).to.equal(isAllowed(schema, value));
        }),
        { numRuns: 1000 },
      );
    });
  }

  for (const [what, field] of Object.entries({ timestamp, origin } as Record<
    string,
    Field<unknown>
  >)) {
    it(`${what}, for the two that the frame has`, async () => {
      await fc.assert(
        fc.property(raw, (value) => {
          const expected = isAllowed(schemaOf(what), value) && (value as number) < 2;
          expect(isRead(field, value)).to.equal(expected);
        }),
      );
    });
  }
});

/** Puts `value` in place of one part of a raw message, or takes the part away, or puts it twice. */
function mutated(message: unknown, path: readonly number[], value: unknown, how: number): unknown {
  const [first, ...rest] = path;
  if (first === undefined || typeof message !== 'object' || message === null) return value;
  if (!Array.isArray(message)) {
    const entries: [string, unknown][] = Object.entries(message);
    const [key, inner] = entries[first % Math.max(entries.length, 1)] ?? ['new', null];
    if (how === 1) return Object.fromEntries(entries.filter(([each]) => each !== key));
    return { ...message, [key]: mutated(inner, rest, value, how) };
  }
  const at = first % Math.max(message.length, 1);
  if (rest.length > 0 && message.length > 0)
    return message.with(at, mutated(message[at], rest, value, how));
  if (how === 0) return message.length === 0 ? [value] : message.with(at, value);
  return how === 1 ? message.toSpliced(at, 1) : message.toSpliced(at, 0, value);
}

/** Timestamps and origins are named by index: one that the frame lacks is beyond what a schema knows. */
const isUnknownIndex = (error: unknown): boolean =>
  error instanceof HearsayError && /there is no (origin|timestamp) /.test(error.message);

/** Each kind of message, and the contents of journals. A hello has no second schema: zod itself reads it. */
const WHOLES: Record<string, readonly [Field<unknown>, z.ZodType | null, fc.Arbitrary<unknown>]> = {
  ...Object.fromEntries(
    DOCUMENTED.map((documented) => {
      const { kind } = documented;
      const schema = kind === 'hello' ? null : schemaOfMessage(documented);
      return [
        kind,
        [UNROLLED[kind]?.(TABLE[kind] as never) ?? TABLE[kind].codec(kind), schema, MESSAGES[kind]],
      ];
    }),
  ),
  record: [record, schemaOf('record'), aRecord],
  entry: [entry, schemaOf('entry'), anEntry],
  transition: [transition, schemaOf('transition'), aTransition],
  'forced outcome': [forcedOutcome, schemaOf('result'), aForcedOutcome],
};

describe('the reader of each message agrees with its schema on mutated messages', () => {
  for (const [what, [body, schema, values]] of Object.entries(WHOLES)) {
    it(what, async () => {
      const seen = { read: 0, refused: 0 };
      await fc.assert(
        fc.property(
          values,
          fc.array(fc.nat({ max: 20 }), { minLength: 1, maxLength: 3 }),
          atom,
          fc.nat({ max: 3 }),
          (message, path, value, how) => {
            const to = new FrameWriter();
            const bytes = to.pack(body.encode(message, to));
            const [origins, timestamps, whole] = unpack(bytes) as unknown[];
            const changed = how === 3 ? whole : mutated(whole, path, value, how);
            let isTaken = true;
            try {
              readRaw(body, [origins, timestamps], changed);
            } catch (error) {
              expect(error).to.be.instanceOf(HearsayError);
              if (isUnknownIndex(error)) return;
              isTaken = false;
            }
            if (schema !== null) expect(isTaken).to.equal(isAllowed(schema, changed));
            seen[isTaken ? 'read' : 'refused']++;
          },
        ),
        { numRuns: 400 },
      );
      expect(Math.min(seen.read, seen.refused)).to.be.above(0);
    });
  }

  const LENGTHS: readonly (readonly [string, Field<unknown>, readonly number[]])[] = [
    ['record', record, [0, 1, 5, 7, 8, 10]],
    ['entry', entry, [0, 1, 3, 5, 10, 12]],
    ['transition', transition, [0, 5, 7]],
  ];
  for (const [what, body, lengths] of LENGTHS) {
    it(`${what}: of its own lengths only`, () => {
      const wrongLengths = lengths.map((length) => new Array<unknown>(length).fill(1));
      for (const value of [...wrongLengths, null, {}, what]) {
        expect(isRead(body, value)).to.equal(false);
        expect(isAllowed(schemaOf(what), value)).to.equal(false);
      }
    });
  }
});

describe('a generated codec matches its row (if not, run scripts/generate-codecs.mjs)', () => {
  for (const kind of Object.keys(UNROLLED) as MessageKind[]) {
    it(kind, async () => {
      const generated = UNROLLED[kind]?.(TABLE[kind] as never) as Field<unknown>;
      await fc.assert(
        fc.property(MESSAGES[kind], fc.constantFrom(3, 4), (message, version) => {
          const roundTrip = (codec: Field<unknown>): unknown => {
            const to = new FrameWriter(version);
            const bytes = to.pack(codec.encode(message, to));
            const from = new FrameReader(bytes, LIMITS.messageBytes);
            from.fields(3);
            from.tables();
            return [bytes, codec.read(from)];
          };
          expect(roundTrip(generated)).to.deep.equal(roundTrip(TABLE[kind].codec(kind)));
        }),
      );
    });
  }
});
