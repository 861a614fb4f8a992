/** A scope's `allow` also guards its queries at a replica (rule A40). */

import { expect } from 'chai';
import { z } from 'zod';
import type { Arguments } from '../../src/engine/contract/contract.js';
import { Engine } from '../../src/engine/engine.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { defineService, refuse } from '../../src/index.js';
import { inWorlds } from '../world/world.js';

const team = z.string();
const titles = { args: z.object({ team }), run: () => ['Salaries'] };

const service = defineService({
  name: 'issues',
  tables: {
    issues: { key: { team, id: z.string() } },
    banned: { key: { user: z.string() } },
    drafts: { key: { user: z.string(), id: z.string() } },
  },
  scopes: {
    ofTeam: {
      by: ['team'],
      tables: ['issues'],
      queries: ['list', 'search', 'withDrafts'],
      allow(db, key, { user }) {
        if (db.get('SELECT 1 FROM banned WHERE user = ?', [user]) !== undefined) return false;
        if (user === 'eve') refuse('not for eve');
        return user === 'eve' || user.endsWith(`@${key['team']}`);
      },
    },
    ofUser: {
      by: ['user'],
      tables: ['drafts'],
      queries: [],
      allow: (_db, key, { user }) => key['user'] === user,
    },
  },
  queries: {
    list: titles,
    search: { ...titles, args: z.object({ team: team.optional() }) },
    count: {
      args: z.object({ teams: z.array(team) }),
      needs: ({ teams }) => teams.map((each) => ({ ofTeam: { team: each } })),
      run: () => 1,
    },
    withDrafts: {
      args: z.object({ team, author: z.string() }),
      needs: ({ author }) => [{ ofUser: { user: author } }],
      run: () => 2,
    },
    forGuests: titles,
  },
  updates: {
    ban: {
      ordering: 'causal',
      args: z.object({ user: z.string() }),
      apply: (db, row) => db.put('banned', row),
    },
  },
});

describe("a scope's query at a replica", () => {
  let engine: Engine;

  before(async () => {
    const database = await openSqlDatabase();
    service.createTables(database);
    engine = new Engine({ service, database });
  });

  const read = (user: string, operation: string, args: Arguments) =>
    engine.read({ operation, args, user, precondition: null });
  const kindsOf = (operation: string, ...all: Arguments[]) =>
    all.map((args) => read('fay@north', operation, args).kind);

  it('answers only a caller whom `allow` admits', () => {
    expect(kindsOf('list', { team: 'north' }, { team: 'south' })).to.deep.equal([
      'value',
      'denied',
    ]);
    expect(read('eve', 'list', { team: 'north' })).to.deep.equal({
      kind: 'denied',
      message: 'not for eve',
    });
  });

  it('needs every scope of its `needs`, besides the scope that lists it', () => {
    expect(kindsOf('count', { teams: ['north'] }, { teams: ['north', 'south'] })).to.deep.equal([
      'value',
      'denied',
    ]);
    const own = { team: 'north', author: 'fay@north' };
    expect(
      kindsOf('withDrafts', own, { ...own, author: 'bob' }, { ...own, team: 'south' }),
    ).to.deep.equal(['value', 'denied', 'denied']);
  });

  it('fails without the argument that `allow` would judge', () => {
    expect(kindsOf('search', { team: 'north' })).to.deep.equal(['value']);
    expect(() => read('bob', 'search', {})).to.throw('the scope ofTeam needs team as text');
  });

  it('leaves a query that names no scope to the rule', () => {
    expect(read('bob', 'forGuests', { team: 'north' }).kind).to.equal('value');
  });
});

describe("the watch of a scope's query", () => {
  it("gets no run of another user, and ends when `allow` withdraws the caller's right", () =>
    inWorlds([1], { service, frontends: 1 }, async (world) => {
      const watchOf = async (user: string) =>
        (await world.client([], { user })).watchQuery('list', { team: 'north' });
      const [fay, bob] = [await watchOf('fay@north'), await watchOf('bob')];
      const codeOf = (next: Promise<unknown>): Promise<string> =>
        next.then(
          () => 'answered',
          ({ code }: { code: string }) => code,
        );
      const first = await world.until(Promise.all([fay.next(), bob.next()].map(codeOf)));
      expect(first).to.deep.equal(['answered', 'UNAUTHORIZED']);
      const next = codeOf(fay.next());
      const admin = await world.client([], { user: 'admin' });
      await world.until(admin.update('ban', { user: 'fay@north' }));
      expect(await world.until(next)).to.equal('UNAUTHORIZED');
    }));
});
