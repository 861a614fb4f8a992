import { expect } from 'chai';
import { z } from 'zod';
import type { Json, Update } from '../../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { expectFoundable } from '../../../src/engine/service/founding.js';
import { openService } from '../support.js';

const escape = (text: string): string => text.replaceAll('&', '&amp;');
const escaped = () => z.string().transform(escape).pipe(z.string());
const ESCAPED = escaped();
const CENTS = z.codec(z.number(), z.int(), {
  decode: (euros) => Math.round(euros * 100),
  encode: (cents) => cents / 100,
});

type Db = Record<
  'put' | 'ensure' | 'patch' | 'remove' | 'removeAll' | 'run' | 'get',
  (...given: unknown[]) => unknown
>;

interface Desk {
  readonly argument: z.ZodType;
  /** @default the schema of the argument */
  readonly column?: z.ZodType;
  readonly isKey?: boolean;
  readonly apply?: (db: Db, args: { value: never; mode: string }) => unknown;
  readonly update?: Partial<Update>;
}

function deskOf({ argument, column = argument, isKey, apply, update }: Desk): Service {
  const id = z.string();
  return defineService({
    ...{ name: 'desk', version: 1, queries: {} },
    tables: {
      tickets: isKey ? { key: { value: column, id } } : { key: { id }, columns: { value: column } },
    },
    updates: {
      open: {
        ...{ about: '', ordering: 'causal', anonymous: true },
        args: z.object({ value: argument, mode: z.enum(['a', 'b', 'c']).default('a') }),
        apply: (apply ??
          ((db: Db, { value }: { value: unknown }) =>
            db.put('tickets', { id: 'a', value }))) as never,
        ...update,
      },
    },
  });
}

async function storedBy(service: Service, value: Json): Promise<unknown> {
  const open = await openService(service);
  open.update('open', { value });
  return open.db.get('SELECT value FROM tickets')?.['value'];
}

const LOGS_CALL = { logs: 'call' } as Partial<Update>;

const TREE: z.ZodType = z.object({ text: ESCAPED, children: z.array(z.lazy(() => TREE)) });

const REPEATED: Record<string, Desk> = {
  transform: { argument: ESCAPED },
  'a copy of the schema': { argument: escaped(), column: escaped() },
  'a transform without a pipe': { argument: z.string().trim().transform(escape), column: ESCAPED },
  preprocess: { argument: z.preprocess((value) => Number(value) * 100, z.number()) },
  overwrite: { argument: z.string().max(5).overwrite(encodeURIComponent) },
  codec: { argument: CENTS },
  'a codec that changes the type': { argument: z.stringbool() },
  'a format': { argument: z.email().overwrite((address) => `x-${address}`) },
  'a boolean': { argument: z.boolean().overwrite((value) => !value) },
  'a transform inside catch and default': { argument: ESCAPED.catch('').default('') },
  'a transform after coerce': { argument: z.coerce.number().overwrite((n) => n + 1) },
  'a key': { argument: ESCAPED, isKey: true },
  'nested JSON': { argument: z.object({ lines: z.array(z.object({ text: ESCAPED.optional() })) }) },
  'recursive JSON': { argument: TREE },
  'a transform of an object': {
    argument: z.object({ n: z.number() }).overwrite(({ n }) => ({ n: 2 * n })),
  },
  'an argument inside JSON': {
    ...{ argument: ESCAPED, column: z.array(ESCAPED) },
    apply: (db, { value }) => db.ensure('tickets', { id: 'a', value: [value] }),
  },
  'an argument inside a text': {
    argument: ESCAPED,
    apply: (db, { value }) => db.put('tickets', { id: 'a', value: `Re: ${String(value)}` }),
  },
  'a patch in one branch': {
    ...{ argument: ESCAPED.optional(), column: ESCAPED },
    apply: (db, { value, mode }) =>
      mode === 'c' && db.get('SELECT 1') && db.patch('tickets', { id: 'a' }, { value }),
  },
  'the prefix of a removal': {
    ...{ argument: ESCAPED, isKey: true },
    apply: (db, { value }) => db.removeAll('tickets', { value }),
  },
  'the result of a lookup': {
    argument: ESCAPED,
    update: {
      args: z.object({}),
      lookup: { found: z.object({ value: ESCAPED }), look: async () => ({ value: '' }) },
    },
  },
};

const ONCE: Record<string, [Desk, given: Json, stored: unknown]> = {
  'only on the column': [{ argument: z.string(), column: ESCAPED }, 'R&D', 'R&amp;D'],
  'only on the argument': [{ argument: ESCAPED, column: z.string() }, 'R&D', 'R&amp;D'],
  'after another one': [{ argument: z.string().trim(), column: ESCAPED }, ' R&D', 'R&amp;D'],
  'after one with a common value': [
    { argument: z.number().overwrite((n) => n + 2), column: z.number().overwrite((n) => n * 2) },
    3,
    10,
  ],
  'that trims': [{ argument: z.string().min(3).trim().toLowerCase() }, ' Ann ', 'ann'],
  'that rounds': [{ argument: z.number().transform(Math.round).pipe(z.int()) }, 1.6, 2],
  'that sorts': [
    { argument: z.array(z.int()).overwrite((all) => all.sort((a, b) => a - b)) },
    [2, 1],
    '[1,2]',
  ],
  'that coerces': [{ argument: z.coerce.number() }, '7', 7],
  'that catches': [{ argument: z.int().catch(0) }, 'x', 0],
  'that throws for other values': [
    { argument: z.string().overwrite((text) => new URL(text).href) },
    'http://A.example',
    'http://a.example/',
  ],
};

describe('a transform in both args and a column', () => {
  for (const [what, desk] of Object.entries(REPEATED)) {
    const FAULT = /open transforms its argument value.*give the column a schema without it/;

    it(`is refused, and in a logged call founds no cluster: ${what}`, () => {
      expect(() => deskOf(desk)).to.throw(FAULT);
      const service = deskOf({ ...desk, update: { ...desk.update, ...LOGS_CALL } as never });
      expect(service.warnings).to.have.length(1);
      expect(service.warnings[0]).to.contain('the column tickets.value has the same transform');
      expect(() => expectFoundable(service))
        .to.throw(FAULT)
        .with.property('code', 'INVALID');
    });
  }

  it('is shown with an example, and a logged call still runs as in earlier releases', async () => {
    const service = deskOf({ argument: ESCAPED, update: LOGS_CALL });
    expect(service.foundingFaults()).to.have.length(1);
    expect(() => expectFoundable(service)).to.throw('"&" becomes "&amp;" and then "&amp;amp;"');
    expect(await storedBy(service, 'R&D')).to.equal('R&amp;amp;D');
  });

  it('may found a cluster if apply does not write the transformed value', async () => {
    const service = deskOf({
      argument: CENTS,
      apply: (db, { value }) => db.put('tickets', { id: 'a', value: CENTS.encode(value) }),
    });
    expectFoundable(service);
    expect(await storedBy(service, 1.5)).to.equal(150);
    expectFoundable(
      deskOf({
        argument: ESCAPED,
        apply(db, { value, mode }) {
          db.put('tickets', { id: value, value: mode });
          while (db.run('DELETE FROM others') !== 0);
        },
      }),
    );
  });
});

describe('a transform that takes effect once', () => {
  for (const [what, [desk, given, stored]] of Object.entries(ONCE)) {
    it(`works without a warning: ${what}`, async () => {
      const service = deskOf(desk);
      expect(service.warnings).to.deep.equal([]);
      expectFoundable(service);
      expect(await storedBy(service, given)).to.equal(stored);
    });
  }
});
