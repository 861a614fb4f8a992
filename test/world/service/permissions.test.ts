/** A service's claims and its rule hold for every kind of request, also during an upgrade (rule A9). */

import { expect } from 'chai';
import { z } from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import type { Claims } from '../../../src/base/claims.js';
import type { HearsayError } from '../../../src/base/errors.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Client, QueryResult } from '../../../src/client/api.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineUpdate } from '../../../src/engine/contract/contract.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { startWorld, type World } from '../world.js';

const NAME = z.object({ name: z.string() });
let runs = 0;
let lookups = 0;

const open = defineService({
  name: 'club',
  version: 1,
  tables: { notes: { key: { name: z.string() } }, banned: { key: { name: z.string() } } },
  queries: {
    notes: {
      about: 'All notes',
      args: z.object({}),
      run: (db) =>
        db.all<{ name: string }>('SELECT name FROM notes ORDER BY name').map((row) => row.name),
    },
    me: {
      about: 'The claims',
      args: z.object({}),
      run(_db, _args, { claims }) {
        runs++;
        return JSON.stringify(claims);
      },
    },
  },
  updates: {
    note: {
      about: 'Notes',
      ordering: 'causal',
      args: NAME,
      apply: (db, row) => db.put('notes', row),
    },
    ban: {
      about: 'Bans',
      ordering: 'causal',
      args: NAME,
      apply: (db, row) => db.put('banned', row),
    },
    context: {
      ...{ about: 'Lists the context', ordering: 'forced', args: z.object({}) },
      apply: (_db, _args, context) => Object.keys(context),
    },
    locate: defineUpdate({
      ...{ about: 'Looks up', ordering: 'causal', args: NAME },
      lookup: { found: z.object({ at: z.int() }), look: async () => ({ at: ++lookups }) },
      apply() {},
    }),
  },
});

const CLAIMS = z.object({ role: z.string() });

const guardedBy = (claims: z.ZodObject): Service =>
  defineService({
    ...inputOfService(open),
    claims,
    authorize(db, { user, claims: { role } }) {
      if (role === 'throws') throw new Error('a typo');
      if (role === 'loops') spend(() => Number.POSITIVE_INFINITY);
      if (role === 'false') return false as never;
      if (role === 'async') return Promise.resolve() as never;
      if (role === 'writes') db.run('DELETE FROM banned');
      if (db.get('SELECT 1 FROM banned WHERE name = ?', [user])) return refuse('you are banned');
      return role === 'guest' ? refuse('members only') : undefined;
    },
  });

const guarded = guardedBy(CLAIMS);
const MEMBER = { role: 'member' };

describe("a service's permissions", () => {
  let world: World;
  let made = 0;

  async function clientWith(claims: Claims, user = 'ann', frontend = 'fe-1'): Promise<Client> {
    const name = `caller-${++made}`;
    world.tokens.set(name, { user, claims });
    const { client } = world.newClient([frontend], { user }, name);
    await world.until(client.ready());
    return client;
  }

  const outcome = (request: Promise<unknown>): Promise<string> =>
    world.until(
      request.then(
        () => 'done',
        ({ code, message }: HearsayError) => `${code}: ${message}`,
      ),
    );

  const notes = async (): Promise<unknown> =>
    (await world.until((await clientWith(MEMBER, 'reader')).query('notes'))).value;

  /** One request of each kind. The causal updates form a burst. */
  const everything = (client: Client): Promise<string[]> =>
    world.until(
      Promise.all(
        [
          client.query('notes'),
          client.query('notes', {}, { consistency: 'causal' }),
          client.watchQuery('notes').next(),
          ...['a', 'b', 'c'].map((name) => client.update('note', { name })),
          client.update('context'),
          client.update('locate', { name: 'a' }),
          client.prepare('note', { name: 'd' }).then((update) => client.send(update)),
        ].map((request) =>
          request.then(
            () => 'done',
            ({ code, message }: HearsayError) => `${code}: ${message}`,
          ),
        ),
      ).then((all) => [...new Set(all)]),
    );

  afterEach(() => world.close());

  describe('in one version', () => {
    beforeEach(async () => {
      world = await startWorld({ service: guarded, frontends: 1 });
      [runs, lookups] = [0, 0];
    });

    it('hold for queries, watches, bursts, forced and prepared updates, and lookups', async () => {
      const guest = await clientWith({ role: 'guest' });
      expect(await everything(guest)).to.deep.equal(['UNAUTHORIZED: members only']);
      expect([await notes(), lookups]).to.deep.equal([[], 0]);
      expect(await everything(await clientWith(MEMBER))).to.deep.equal(['done']);
      expect([await notes(), lookups]).to.deep.equal([['a', 'b', 'c', 'd'], 1]);
    });

    it('reject a token whose claims are missing, malformed or too large', async () => {
      const errorsOf = async (claims: Claims) =>
        (await everything(await clientWith(claims))).join();
      expect(await errorsOf({})).to.match(/^UNAUTHORIZED: club needs a token with the claim role;/);
      expect(await errorsOf({ role: 7 })).to.match(/^UNAUTHORIZED: .* claim role \(.*string/);
      const large = 'x'.repeat(LIMITS.claimsBytes);
      expect(await errorsOf({ role: large })).to.match(/^TOO_LARGE: .* 8203 bytes/);
      expect(await notes()).to.deep.equal([]);
      expect(await errorsOf({ ...MEMBER, undeclared: large })).to.equal('done');
    });

    for (const [role, error] of [
      ['throws', /^INVALID: .*a typo; this is a bug in the service/],
      ['false', /^INVALID: .*authorize of club must return refuse/],
      ['async', /^INVALID: .*authorize returned a promise/],
      ['writes', /^INVALID: .*authorize/],
      ['loops', /^TOO_LARGE: .*was stopped/],
    ] as const) {
      it(`fail closed if the rule ${role === 'false' || role === 'async' ? `is ${role}` : role}`, async () => {
        const client = await clientWith({ role });
        expect(await outcome(client.query('notes'))).to.match(error);
        expect(await outcome(client.update('note', { name: 'a' }))).to.match(error);
        expect(await notes()).to.deep.equal([]);
      });
    }

    it('keep claims out of apply', async () => {
      const { result } = await world.until((await clientWith(MEMBER)).update('context'));
      expect(result).to.have.members(['user', 'stamp', 'id', 'timeMs', 'random']);
    });

    it('let tokens share a watch if only undeclared claims differ', async () => {
      const claims = [
        ...Array.from({ length: 8 }, (_, jti) => ({ ...MEMBER, jti })),
        { role: 'chair' },
      ];
      const clients: Client[] = [];
      for (const each of claims) clients.push(await clientWith(each));
      runs = 0;
      const watches = clients.map((client) => client.watchQuery('me'));
      const first = await world.until(Promise.all(watches.map((watch) => watch.next())));
      expect(first.map(({ value }) => (value as QueryResult).value)).to.deep.equal(
        claims.map(({ role }) => JSON.stringify({ role })),
      );
      await world.run(1000);
      // The query reads the claims, so without sharing each of the nine watches would need its own run.
      expect(runs).to.be.within(2, 8);
    });

    it('end a watch when a table that the rule reads withdraws the right', async () => {
      const watch = (await clientWith(MEMBER)).watchQuery('notes');
      await world.until(watch.next());
      const next = watch.next();
      next.catch(() => {});
      await world.until((await clientWith(MEMBER, 'bob')).update('ban', { name: 'ann' }));
      expect(await outcome(next)).to.equal('UNAUTHORIZED: you are banned');
    });

    it('answer the retry of an executed update after the right is gone', async () => {
      const client = await clientWith(MEMBER);
      const update = await world.until(client.prepare('ban', { name: 'ann' }));
      await world.until(client.send(update));
      expect(await outcome(client.query('notes'))).to.equal('UNAUTHORIZED: you are banned');
      expect(await outcome(client.send(update))).to.equal('done');
    });

    it('fail closed if a front end passes no claims', async () => {
      const db = await openSqlDatabase();
      guarded.createTables(db);
      expect(() => guarded.query(db, 'notes', {}, 'ann')).to.throw(/passes no claims/);
      expect(() => guarded.check(db, 'note', { name: 'a' }, 'ann')).to.throw(/passes no claims/);
      db.close();
    });
  });

  describe('during an upgrade', () => {
    async function upgrade(service: Service, ...names: string[]): Promise<void> {
      for (const name of names) {
        const host = name.startsWith('fe') ? world.frontend(name) : world.replica(name);
        await world.until(host.shutDown());
        host.service = service;
        await world.until(host.start());
        await world.run(3000);
      }
    }

    const guest = (frontend: string) => clientWith({ role: 'guest' }, 'ann', frontend);

    it('are never skipped by an older replica', async () => {
      world = await startWorld({ service: open, frontends: 1 });
      await upgrade(guarded, 'fe-1');
      for (const each of await everything(await guest('fe-1')))
        expect(each).to.match(/^VERSION: .* has the rule authorize yet; upgrade rm-/);
      await upgrade(guarded, 'rm-3');
      expect(await everything(await guest('fe-1'))).to.deep.equal(['UNAUTHORIZED: members only']);
      expect(await notes()).to.deep.equal([]);
      expect(await everything(await clientWith(MEMBER))).to.deep.equal(['done']);
    });

    it('are never skipped by an older front end, once all replicas have them', async () => {
      world = await startWorld({ service: open, frontends: 2 });
      await upgrade(guarded, 'rm-1');
      const member = await clientWith(MEMBER, 'ann', 'fe-2');
      expect(await outcome(member.query('notes'))).to.equal('done');
      expect(await outcome(member.update('note', { name: 'early' }))).to.equal('done');
      expect(await outcome(member.update('context'))).to.equal('done');
      await upgrade(guarded, 'fe-1', 'rm-2', 'rm-3');
      expect(await everything(await guest('fe-2'))).to.deep.equal([
        'VERSION: the front end fe-2 does not have the rule authorize yet; upgrade fe-2, then retry',
      ]);
      expect(await notes()).to.deep.equal(['early']);
    });

    it('never judge by the default of a claim that an older front end drops', async () => {
      world = await startWorld({ service: guarded, frontends: 1 });
      const next = guardedBy(CLAIMS.extend({ isBlocked: z.literal(false).default(false) }));
      const blocked = () => clientWith({ ...MEMBER, isBlocked: true });
      await upgrade(next, 'rm-1', 'rm-2', 'rm-3');
      expect((await everything(await blocked())).join()).to.match(
        /^VERSION: .*claim isBlocked yet/,
      );
      await upgrade(next, 'fe-1');
      expect((await everything(await blocked())).join()).to.match(/^UNAUTHORIZED: .*isBlocked/);
      expect(await notes()).to.deep.equal([]);
    });
  });
});
