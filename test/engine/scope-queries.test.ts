/** A scope's `allow` also guards its queries at a replica (rule A40). */

import { expect } from 'chai';
import { z } from 'zod';
import type { Arguments } from '../../src/engine/contract/contract.js';
import { Engine } from '../../src/engine/engine.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { defineService, refuse } from '../../src/index.js';

const team = z.string();
const titles = { args: z.object({ team }), run: () => ['Salaries'] };

const service = defineService({
  name: 'issues',
  tables: {
    issues: { key: { team, id: z.string() } },
    drafts: { key: { user: z.string(), id: z.string() } },
  },
  scopes: {
    ofTeam: {
      by: ['team'],
      tables: ['issues'],
      queries: ['list', 'search', 'withDrafts'],
      allow(_db, key, { user }) {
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
  updates: {},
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
