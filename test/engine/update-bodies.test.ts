/** An update is judged once: no second replica, retry or peer makes another body or verdict (rule A24). */

import { randomInt, randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { nanoid } from 'nanoid';
import { z } from 'zod';
import type { UpdateBody } from '../../src/log/record.js';
import { UpdateBodies } from '../../src/engine/execution/update-bodies.js';
import type { Update as Definition } from '../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import type { Forward } from '../../src/wire/messages/forced.js';
import type { Arguments, Query } from '../../src/wire/messages.js';
import { aRecord, ORIGINS, session } from '../log/support.js';

const [ORIGIN] = ORIGINS as [(typeof ORIGINS)[0]];
const TIME_MS = Date.UTC(2001, 1, 3);
const OUTSIDE = { get: () => Promise.reject(new Error('unused')), settings: {} };
const CALL = {
  operation: 'sell',
  user: 'ann',
  session: session(1),
  n: 1,
  stamp: { physicalMs: TIME_MS, logical: 0 },
};

function serviceOf(args: z.ZodObject, more: Pick<Definition, 'lookup'> = {}): Service {
  return defineService({
    name: 'till',
    version: 1,
    tables: { sales: { key: { id: z.string() } } },
    queries: {},
    updates: { sell: { about: '', ordering: 'causal', args, apply() {}, ...more } },
  });
}

const withValue = (value: z.ZodType): Service => serviceOf(z.object({ value }));

const bodyOf = (service: Service, args: Arguments, hasPeers = true): UpdateBody =>
  new UpdateBodies(service).bodyOf({ kind: 'update', ...CALL, args }, hasPeers);

const completed = (service: Service, args: Arguments): Promise<Arguments> =>
  service.lookUp('sell', args, 'ann', OUTSIDE);

const ID = z.string().default(() => randomUUID());
const CENTS = z.number().transform((pounds) => pounds * 100);
let counter = 0;

/** For each schema, a value that lacks what the schema generates. */
const GENERATING: Readonly<Record<string, readonly [z.ZodType, unknown?]>> = {
  'a UUID': [ID],
  'a nanoid': [z.string().prefault(nanoid)],
  'a counter': [z.int().default(() => counter++)],
  'a coin': [z.int().default(() => randomInt(2))],
  'the function Date.now': [z.int().default(Date.now)],
  'the function Math.random': [z.number().default(Math.random)],
  'a default in a list': [z.array(z.object({ id: ID })), [{}, { id: 'given' }]],
  'a default in a record and a tuple': [z.record(z.string(), z.tuple([z.int(), ID])), { a: [1] }],
  'a default in a union': [
    z.union([
      z.object({ a: z.int(), n: z.int().default(() => counter++) }),
      z.strictObject({ id: ID }),
    ]),
    {},
  ],
  'a default in a lazy schema': [z.lazy(() => z.object({ id: ID })), {}],
  'a default in a prefault': [z.object({ id: ID }).prefault({})],
  'a transform': [
    z
      .string()
      .optional()
      .transform((id) => id ?? randomUUID()),
  ],
  'a transform of a list': [
    z.array(z.looseObject({})).transform((list) => list.map((each) => ({ id: nanoid(), ...each }))),
    [{}],
  ],
  'a preprocess': [z.preprocess((id) => (id === '' ? randomUUID() : id), z.string()), ''],
  'a catch': [z.uuid().catch(() => randomUUID()), 'wrong'],
};

describe('a schema that generates values', () => {
  for (const [name, [schema, value]] of Object.entries(GENERATING)) {
    it(`gives one body after the lookup, and is refused without it: ${name}`, async () => {
      const service = serviceOf(z.object({ value: schema, cents: CENTS }));
      const raw = { cents: 2, ...(value === undefined ? {} : { value }) };
      expect(service.operations[0]).to.include({ hasLookup: true, onlyGenerates: true });
      expect(() => bodyOf(service, raw)).to.throw('generates another value for value');
      const args = await completed(service, raw);
      expect(bodyOf(service, args)).to.deep.equal(bodyOf(service, args));
      expect(bodyOf(service, args).args).to.include({ cents: 200 });
    });
  }

  it('transforms a generated default once', async () => {
    const service = withValue(ID.transform((id) => `sale-${id}`));
    expect(bodyOf(service, await completed(service, {})).args['value']).to.match(
      /^sale-[\da-f-]{36}$/,
    );
  });

  it('is refused if it never keeps its result, except by a replica without peers', async () => {
    const service = withValue(z.string().transform((text) => text + randomUUID()));
    const args = await completed(service, { value: 'a' });
    expect(() => bodyOf(service, args)).to.throw('generate it in .default(() => …)');
    expect(bodyOf(service, args, false).args['value']).to.have.length(37);
  });

  it('is refused if it drops a nested property that an older peer would miss', () => {
    const login = z.object({ name: z.string(), password: z.string() });
    const service = withValue(login.transform(({ name }) => ({ name })));
    expect(() => bodyOf(service, { value: { name: 'ann', password: 'x' } })).to.throw(
      'must return JSON that the schema itself accepts',
    );
  });

  it('may use constants that its module declares after the service, and still makes no two bodies', () => {
    const byDefault = withValue(z.string().default(() => lateId()));
    const byLazy = withValue(z.lazy(() => LATE));
    const byGetter = withValue(
      z.object({
        get inner() {
          return LATE;
        },
      }),
    );
    const [lateId, LATE] = [randomUUID, z.object({ id: ID })] as const;
    expect(bodyOf(byLazy, { value: { id: 'a' } }).args).to.deep.equal({ value: { id: 'a' } });
    expect(() => bodyOf(byDefault, {})).to.throw('generates another value');
    expect(() => bodyOf(byLazy, { value: {} })).to.throw('generates another value');
    expect(() => bodyOf(byGetter, { value: { inner: {} } })).to.throw('generates another value');
  });

  it('shows no sample as its default', () => {
    const atMs = z
      .int()
      .default(() => Date.now())
      .describe('a time');
    const service = serviceOf(z.object({ id: ID, atMs, count: z.int().default(1) }));
    expect(service.operations[0]?.arguments.map((each) => each.default)).to.deep.equal([
      undefined,
      undefined,
      1,
    ]);
  });

  it('gives an outside lookup the final values, and transforms each once', async () => {
    const look = async ({ id, cents }: Arguments) => ({ seen: [id, cents], fee: 3 });
    const found = z.object({ seen: z.array(z.unknown()), fee: CENTS, receipt: ID });
    const service = serviceOf(z.object({ id: ID, cents: CENTS }), { lookup: { found, look } });
    const { args } = bodyOf(service, await completed(service, { cents: 2 }));
    expect(args).to.deep.include({ cents: 200, fee: 300, seen: [args['id'], 200] });
  });
});

describe('the body of an update', () => {
  const FUTURE = withValue(z.int().refine((ms) => ms > Date.now(), 'must be in the future'));

  it('takes time and chance from the update, without a lookup', () => {
    const atMs = z.int().default(() => Date.now());
    const service = serviceOf(
      z.object({ atMs, luck: z.number().default(() => Math.random()), cents: CENTS }),
    );
    expect(service.operations[0]).to.include({ hasLookup: false });
    const body = bodyOf(service, { cents: 1 });
    expect(body.args).to.include({ atMs: TIME_MS });
    expect(bodyOf(service, { cents: 1 })).to.deep.equal(body);
    const check = { ...CALL, args: { cents: 1 } } as unknown as Query;
    expect(new UpdateBodies(service).argumentsOfCheck(check, CALL)).to.include({
      luck: body.args['luck'],
    });
  });

  it('is judged at its write time, also by a replica with an older service', () => {
    const body = bodyOf(FUTURE, { value: TIME_MS + 1 });
    new UpdateBodies(FUTURE).checkRecords([aRecord(ORIGIN, 1, body)], true);
    expect(() => bodyOf(FUTURE, { value: TIME_MS })).to.throw('value must be in the future');
  });

  it('is not judged again in gossip, unless it may come from a newer service', () => {
    const records = [aRecord(ORIGIN, 1, bodyOf(withValue(z.int()), { value: 99 }))];
    const stricter = new UpdateBodies(withValue(z.int().max(9)));
    stricter.checkRecords(records, false);
    expect(() => stricter.checkRecords(records, true)).to.throw('cannot be executed here');
    const older = new UpdateBodies(serviceOf(z.object({})));
    expect(() => older.checkRecords(records, false)).to.throw('cannot be executed here');
  });

  it('stays the same when it is forwarded', () => {
    const service = withValue(CENTS);
    const body = bodyOf(service, { value: 2 });
    const forward = { kind: 'forward', ...body } as unknown as Forward;
    expect(new UpdateBodies(service).bodyOf(forward)).to.deep.equal(body);
  });

  it('has one conversion by a preprocess that changes its input, wherever that schema runs', async () => {
    const inCents = (line: { price: number }) => Object.assign(line, { price: line.price * 100 });
    const line = (most: number) => z.preprocess(inCents, z.object({ price: z.int().max(most) }));
    const lookup = { found: z.object({ shop: z.string() }), look: async () => ({ shop: 'a' }) };
    for (const service of [
      withValue(line(1e9)),
      withValue(line(1000)),
      serviceOf(z.object({ value: line(1e9), count: z.int().default(1) })),
      serviceOf(z.object({ value: z.union([line(1e9), z.null()]), id: ID })),
      serviceOf(z.object({ value: line(1e9) }), { lookup }),
    ]) {
      const args = await completed(service, { value: { price: 2.5 } });
      const body = bodyOf(service, args);
      new UpdateBodies(service).objectionTo(body, 'causal', true);
      expect([args['value'], body.args['value']]).to.deep.equal([{ price: 2.5 }, { price: 250 }]);
    }
  });

  it('omits a value that the schema turns into undefined', () => {
    const blank = z.preprocess((text) => (text === '' ? undefined : text), z.string().optional());
    expect(bodyOf(withValue(blank), { value: '' }).args).to.deep.equal({});
  });
});

describe('messages about arguments', () => {
  it('include the message of a rule across arguments', () => {
    const range = z.object({ from: z.int(), to: z.int() });
    const parse = (message?: string) => () =>
      bodyOf(serviceOf(range.refine(({ from, to }) => from <= to, message)), { from: 2, to: 1 });
    expect(parse('from must not be after to')).to.throw(/^from must not be after to$/);
    expect(parse()).to.throw('the arguments of sell must satisfy its schema');
  });

  it('do not blame the type of a value that fails a refine', () => {
    const even = withValue(z.number().refine((value) => value % 2 === 0));
    expect(() => bodyOf(even, { value: 1 })).to.throw('value must satisfy its schema, not 1');
  });

  it('name each optional argument that gets a default', () => {
    const DONE = z.boolean().default(false);
    const changes = z.object({ done: DONE }).partial();
    const right = DONE.unwrap().optional();
    expect(() =>
      serviceOf(z.object({ done: DONE.optional(), changes, plain: DONE, right })),
    ).to.throw(/^the argument done of .*\nthe argument changes.done of .*$/);
  });
});

describe('an update that is validated without the watchdog', () => {
  const isPlain = (value: z.ZodType) => new UpdateBodies(withValue(value)).isPlain('sell');

  it('has only types and bounds', () => {
    const item = z.object({ name: z.string().max(9), count: z.int().min(1).optional() });
    expect(isPlain(z.array(item).nonempty())).to.equal(true);
  });

  it('has no code and no regular expression, at any depth', () => {
    const withCode = [
      ...[z.string().regex(/(a+)+$/), z.email(), z.string().trim(), z.int().refine(Boolean)],
      ...[CENTS, ID, z.int().catch(0), z.custom(Boolean), z.int({ error: () => 'no' })],
    ];
    for (const value of withCode) expect(isPlain(z.array(z.object({ value })))).to.equal(false);
  });
});

describe('a logged update of an earlier version', () => {
  const body = bodyOf(serviceOf(z.object({ status: z.string(), note: z.string() })), {
    status: 'wontfix',
    note: '',
  });
  const replay = (args: z.ZodObject) => () =>
    new UpdateBodies(serviceOf(args)).calls.expectExecutable(body);

  it('executes if the service has dropped an argument and a value', () => {
    expect(replay(z.object({ status: z.enum(['open']) }))).not.to.throw();
  });

  it('fails if the service has renamed a required argument', () => {
    expect(replay(z.object({ status: z.string(), remark: z.string() }))).to.throw('needs remark');
  });
});
