/** Makes the mistakes that docs/reference/errors.md lists, and compares the errors with that page. */

import { expect } from 'chai';
import * as z from 'zod';
import { FatalError } from '../../src/base/errors.js';
import { defineService, defineUpdate, HearsayError, type Lookup } from '../../src/index.js';
import { prepareInitialState } from '../../src/server/process/initial-state.js';
import { inputOfService } from '../../src/engine/service/define.js';
import { startWorld, type World } from '../world/world.js';
import { tableRows } from './pages.js';

const OPERATION = { about: 'A mistake', anonymous: true, args: z.object({}) } as const;
const CAUSAL = { ...OPERATION, ordering: 'causal' } as const;
const FORCED = { ...OPERATION, ordering: 'forced' } as const;

const FOUND = z.object({ x: z.int() });
const lookingUp = (look: Lookup<typeof OPERATION.args, typeof FOUND>['look']) =>
  defineUpdate({ ...CAUSAL, lookup: { found: FOUND, look }, apply: () => {} });

/** The casts allow what the compiler would reject, as in a service in JavaScript. */
const shop = defineService({
  name: 'shop',
  version: 1,
  tables: { items: { key: { id: z.string() }, columns: { n: z.int() } } },
  schema: { forced: 'CREATE TABLE cards (id TEXT PRIMARY KEY) WITHOUT ROWID' },
  queries: {
    typo: { ...OPERATION, run: (db) => db.all('SELECT nme FROM items') },
    verb: { ...OPERATION, run: (db) => db.all('SELEC 1') },
    write: { ...OPERATION, run: (db) => db.run('DELETE FROM cards') },
    noRow: { ...OPERATION, run: (db) => db.get('SELECT id FROM items') as never },
    omitted: { ...OPERATION, run: (db) => db.all('SELECT ?', [undefined as never]) },
    promise: { ...OPERATION, run: () => Promise.resolve(1) as never },
  },
  updates: {
    check: { ...CAUSAL, check: () => false as never, apply: () => {} },
    read: { ...CAUSAL, apply: (db) => void db.all('SELECT id FROM items') },
    sqlWrite: { ...CAUSAL, logs: 'call', apply: (db) => void db.run('DELETE FROM items') },
    otherKind: { ...CAUSAL, logs: 'call', apply: (db) => void db.run('DELETE FROM cards') },
    column: { ...CAUSAL, apply: (db) => db.put('items', { id: 'a', n: 'x' as never }) },
    prefix: { ...CAUSAL, apply: (db) => db.removeAll('items', {} as never) },
    date: { ...FORCED, apply: () => new Date(0) as never },
    forcedVerb: { ...FORCED, apply: (db) => db.run('DELET FROM cards') },
    lookBug: lookingUp(() => Promise.reject(new TypeError('boom'))),
    lookResult: lookingUp(() => Promise.resolve({ x: 'a' as never })),
    lookOutside: lookingUp(async (_, outside) => ({
      x: (await outside.get('http://127.0.0.1/', 1)).status,
    })),
  },
});

/** For each operation: the code, whether the error is definite, and the words that the page quotes. */
const EXPECTED = [
  ['typo', 'INVALID', true, 'no such column'],
  ['write', 'INVALID', true, 'may not use DELETE here'],
  ['verb', 'INVALID', true, 'no statement begins with "SELEC"'],
  ['noRow', 'INVALID', true, 'that is not JSON'],
  ['omitted', 'INVALID', true, 'passes Undefined as parameter 1'],
  ['promise', 'INVALID', true, 'returned a promise'],
  ['check', 'INVALID', true, 'must return refuse(…) or nothing'],
  ['read', 'REFUSED', true, 'a causal apply has no SQL'],
  ['sqlWrite', 'REFUSED', false, 'the merged table items with SQL'],
  ['otherKind', 'REFUSED', false, 'a forced table, in a causal update'],
  ['column', 'REFUSED', true, 'items.n cannot be "x"'],
  ['prefix', 'REFUSED', true, 'db.removeAll on items'],
  ['date', 'REFUSED', true, 'that is not JSON'],
  ['forcedVerb', 'REFUSED', true, 'may not use DELET here'],
  ['lookBug', 'UNAVAILABLE', true, 'this is a bug in the service'],
  ['lookResult', 'INVALID', true, 'returned a result that'],
] as const;

/** Returns a service with some parts replaced. */
const serviceWith = (parts: object) =>
  defineService({
    name: 'shop',
    version: 1,
    schema: { forced: 'CREATE TABLE cards (id TEXT PRIMARY KEY) WITHOUT ROWID' },
    queries: {},
    updates: {},
    ...parts,
  });

describe('mistakes in docs/reference/errors.md', () => {
  const quoted = tableRows('docs/reference/errors.md', 'Mistakes in a service').flat();
  let world: World;

  before(async () => {
    world = await startWorld({ service: shop, frontends: 1 });
  });

  after(() => world.close());

  async function errorOf(name: string): Promise<unknown> {
    const client = await world.client([]);
    const call: Promise<unknown> =
      name in inputOfService(shop).queries ? client.query(name) : client.update(name);
    return world.until(call.catch((thrown: unknown) => thrown));
  }

  const logOf = (name: string): string =>
    world.said.filter((line) => line.includes(`: ${name} of the service failed: `)).join('\n');

  for (const [name, code, definite, words] of EXPECTED) {
    it(`${name} fails as ${code} with "${words}"`, async () => {
      const error = await errorOf(name);
      expect(error).to.be.instanceOf(HearsayError).and.include({ code, definite });
      expect(error).to.have.property('message').that.includes(words);
      expect(quoted.join('\n')).to.include(`\`${words}\``);
    });
  }

  it('logs a mistake without the name of an error of hearsay', async () => {
    await errorOf('typo');
    expect(logOf('typo')).to.include('of the service failed: no such column: nme');
  });

  it('stores the released text for a misspelt statement, and logs the remedy', async () => {
    expect(await errorOf('forcedVerb')).to.have.property(
      'message',
      'forcedVerb of the service shop failed and changed nothing: shop.forcedVerb may not use DELET here; in SQL: DELET FROM cards',
    );
    expect(logOf('forcedVerb')).to.include('no statement begins with "DELET"; did you mean');
  });

  it('logs a bug in look, but not a failure outside', async () => {
    await errorOf('lookBug');
    expect(logOf('lookBug')).to.match(/TypeError: boom at .*mistakes\.test/);
    expect(await errorOf('lookOutside'))
      .to.include({ code: 'UNAVAILABLE' })
      .and.have.property('message')
      .that.matches(/^lookOutside needs a lookup outside the cluster, .*; try again$/);
    expect(logOf('lookOutside')).to.equal('');
  });

  it('names the right form of a schema that is a string', () => {
    const schema = 'CREATE TABLE notes (id TEXT PRIMARY KEY) WITHOUT ROWID';
    const tables = { items: { key: { id: z.string() } } };
    expect(() => serviceWith({ schema, tables })).to.throw('write schema: { forced:');
    expect(() => serviceWith({ schema, tables: {} })).to.throw('write schema: { forced:');
  });

  it('rejects operations that cannot run', () => {
    const apply = () => {};
    expect(() => serviceWith({ queries: { a: OPERATION } })).to.throw('a needs a function `run`');
    expect(() => serviceWith({ updates: { b: { ...OPERATION, apply } } })).to.throw(
      "the update b needs an `ordering`: add ordering: 'causal' or 'forced'",
    );
    expect(() => serviceWith({ updates: { c: CAUSAL } })).to.throw('c needs a function `apply`');
  });

  for (const [part, message] of [
    [{ ordering: 'casual' }, `ordering of a must be 'causal' or 'forced', not "casual"`],
    [{ args: { x: z.int() } }, 'args of a must be an object schema of zod: write z.object('],
    [{ args: undefined }, 'args of a must be an object schema of zod'],
    [{ lookup: { found: { x: z.int() } } }, 'lookup.found of a must be an object schema of zod'],
  ] as const) {
    it(`rejects a definition with "${message}"`, () => {
      const a = { ...CAUSAL, apply: () => {}, ...part };
      expect(() => serviceWith({ updates: { a } })).to.throw(message);
    });
  }

  for (const [part, message] of [
    [
      { seed: () => (undefined as unknown as string).length },
      /^seed of the service shop failed: TypeError: .* at .*mistakes\.test/,
    ],
    [
      { seed: () => Promise.reject(new Error('no tea')) },
      /^seed of the service shop failed: Error: no tea at .*mistakes\.test.*remove async and await/,
    ],
    [
      { visibleState: ['SELECT di FROM cards ORDER BY id'] },
      /^schema or visibleState of the service shop failed: no such column: di/,
    ],
  ] as const) {
    it(`names a mistake in ${Object.keys(part).join()} at the start`, async () => {
      const init = {
        service: serviceWith(part),
        data: null,
        importFrom: null,
        onProgress: () => {},
      };
      const error = await prepareInitialState(init).catch((thrown: unknown) => thrown);
      expect(error).to.be.instanceOf(FatalError).and.have.property('message').that.matches(message);
    });
  }
});
