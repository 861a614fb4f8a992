/** One suite of behaviours, on the three hosts of a service. Tests are worthless if they store other rows than production. */

import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import { reservePorts } from '../../lab/processes/ports.js';
import type * as Library from '../../src/index.js';
import type * as Testing from '../../src/testing.js';
import { Installation } from '../compat/installation.js';

const SOURCE = `
import { defineService, refuse } from 'hearsay';
import { z } from 'zod';
const args = z.object({ id: z.string(), amount: z.number().default(1).transform((n) => Math.round(n)) });
const call = (apply) => ({ ordering: 'causal', args, apply, logs: 'call' });
const causal = (apply) => ({ ordering: 'causal', args, apply });
const forced = (apply) => ({ ordering: 'forced', args, apply });
const see = (db, { id }) => db.run('INSERT OR IGNORE INTO seen VALUES (?)', [id]);
const book = (db, { id }) => db.run('INSERT OR IGNORE INTO booked VALUES (?)', [id]);
const put = (db, { id, amount }) => db.put('notes', { id, amount });
const fail = () => { throw new Error('a bug'); };
export default defineService({
  name: 'hosts',
  tables: { notes: { key: { id: z.string() }, columns: { amount: z.int(), text: z.string().trim().default('none') } } },
  schema: {
    causal: 'CREATE TABLE seen (id TEXT PRIMARY KEY) WITHOUT ROWID',
    forced: 'CREATE TABLE booked (id TEXT PRIMARY KEY) WITHOUT ROWID',
  },
  queries: {
    rows: { args: z.object({ id: z.string() }), run: (db, { id }) => db.all(
      "SELECT 'seen' AS row FROM seen WHERE id = ?1 UNION ALL SELECT 'booked' FROM booked WHERE id = ?1 " +
      "UNION ALL SELECT amount || ' ' || text FROM notes WHERE id = ?1", [id]).map(({ row }) => row).sort() },
  },
  updates: {
    callWrites: call((db, given) => void see(db, given)),
    callRefusesAfterSql: call((db, given) => (see(db, given), refuse('no'))),
    callRefusesAfterPut: call((db, given) => (put(db, given), refuse('no'))),
    putPatches: causal((db, given) => (put(db, given), db.patch('notes', { id: given.id }, { amount: 7, text: ' tea ' }))),
    putRefuses: causal((db, given) => (put(db, given), refuse('no'))),
    forcedWrites: forced((db, given) => (book(db, given), put(db, given), null)),
    forcedRefusesAfterPut: forced((db, given) => (book(db, given), put(db, given), refuse('no'))),
    callThrows: call((db, given) => (see(db, given), fail())),
  },
});`;

const ROWS = {
  callWrites: ['seen'],
  callRefusesAfterSql: [],
  callRefusesAfterPut: [],
  putPatches: ['7 tea'],
  putRefuses: [],
  forcedWrites: ['1 none', 'booked'],
  forcedRefusesAfterPut: [],
  callThrows: [],
};

type RowsAfter = (operation: string) => Promise<unknown>;

describe('the hosts of a service', function () {
  this.timeout(120_000);
  let project: Installation;
  let library: typeof Library;
  let service: Library.Service;
  const closers: (() => Promise<void>)[] = [];

  before(async () => {
    project = new Installation();
    writeFileSync(project.path('hosts.mjs'), SOURCE);
    library = await project.load('hearsay');
    ({ default: service } = await project.load<{ default: Library.Service }>(
      pathToFileURL(project.path('hosts.mjs')).href,
    ));
  });
  after(async () => {
    for (const close of closers.toReversed()) await close();
    await project.close();
  });

  async function through(urls: readonly string[]): Promise<RowsAfter> {
    const client = await library.connect([...urls], { user: 'ann' });
    closers.push(() => client.close());
    return async (id) => {
      await client
        .update(id, { id })
        .catch(({ code }: Library.HearsayError) => expect(code).to.equal('REFUSED'));
      return (await client.query('rows', { id })).value;
    };
  }

  const HOSTS: Record<string, () => Promise<RowsAfter>> = {
    async serve() {
      const flags = [
        '--init',
        '--service',
        project.path('hosts.mjs'),
        '--data',
        project.path('data'),
      ];
      return through([(await project.serve('a', await reservePorts(2), flags)).url]);
    },
    async startCluster() {
      const cluster = await library.startCluster({ service, replicas: 1 });
      closers.push(() => cluster.close());
      return through(cluster.frontends);
    },
    async 'the kit'() {
      const { checkConvergence } = await project.load<typeof Testing>('hearsay/testing');
      return async (id) => {
        let rows: unknown = [];
        const keep = (ask: (name: string, args: object, user: string) => unknown[]): boolean => {
          const found = ask('rows', { id }, 'ann');
          if (found.length > 0) rows = found;
          return true;
        };
        const makeUpdate = () => ({ operation: id, args: { id }, user: 'ann' });
        const options = { makeUpdate, histories: 1, updates: 1, orders: 0, promises: { keep } };
        // The kit fails some mistakes, in place of storing anything.
        await checkConvergence(service, options as never).catch((error: unknown) => {
          if (ROWS[id as keyof typeof ROWS].length > 0) throw error;
        });
        return rows;
      };
    },
  };

  for (const [host, start] of Object.entries(HOSTS)) {
    it(`${host} stores the rows of the manual`, async () => {
      const rowsAfter = await start();
      const found: Record<string, unknown> = {};
      for (const operation of Object.keys(ROWS)) found[operation] = await rowsAfter(operation);
      expect(found).to.deep.equal(ROWS);
    });
  }
});
