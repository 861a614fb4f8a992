/** A device gets rows only if the scope's own `allow` has decided so (rule A40). */

import { expect } from 'chai';
import { z } from 'zod';
import { refuse } from '../../src/base/refusal.js';
import { ROWS } from '../../src/base/rows/rows-query.js';
import type { ScopeDefinition } from '../../src/engine/contract/contract.js';
import { defineService, inputOfService, type Service } from '../../src/engine/service/define.js';
import { Engine } from '../../src/engine/engine.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { RowScene, TRACKER } from './scene.js';

const { scopes, ...UNGUARDED } = inputOfService(TRACKER);
delete UNGUARDED.authorize;
const { workspace } = scopes as { workspace: ScopeDefinition };

const trackerWith = (allow: ScopeDefinition['allow'], more: object = {}): Service =>
  defineService({ ...UNGUARDED, scopes: { workspace: { ...workspace, allow } }, ...more });

async function engineOf(service: Service): Promise<Engine> {
  const database = await openSqlDatabase();
  service.createTables(database);
  return new Engine({ service, database });
}

function outcomeOf(engine: Engine, user: string): unknown {
  const args = { scope: 'workspace', prefix: ['w'], layouts: {} };
  return engine.read({ operation: ROWS.name, args, user, precondition: null });
}

describe('the right to a scope', function () {
  this.timeout(30_000);

  it('gives no rows to a caller whom only the rule lets pass', () =>
    RowScene.play(async (rows) => {
      await rows.update('create', { title: 'Secret' });
      const { store, watch, received } = await rows.open({ user: 'guest' });
      const { value, error } = await rows.answered(watch('counts'));
      expect([value, error?.code, received.rows]).to.deep.equal([undefined, 'UNAUTHORIZED', 0]);
      expect(error?.message).to.equal('you may not hold these rows of the scope workspace');
      await store.outcome(await store.update('create', { ws: 'w', title: 'Passes the rule' }));
    }));

  it('needs exactly true from `allow`', async () => {
    const verdicts: Record<string, unknown> = {
      ...{ yes: true, no: false, refused: refuse('only members') },
      ...{ row: { member: 0 }, text: 'false', promise: Promise.resolve(true) },
    };
    const engine = await engineOf(trackerWith((_db, _args, { user }) => verdicts[user] as never));
    expect(outcomeOf(engine, 'yes')).to.have.nested.property('value.kind', 'rows');
    for (const user of ['no', 'nothing'])
      expect(outcomeOf(engine, user)).to.include({ kind: 'denied' });
    expect(outcomeOf(engine, 'refused')).to.deep.equal({ kind: 'denied', message: 'only members' });
    for (const user of ['row', 'text'])
      expect(() => outcomeOf(engine, user)).to.throw(
        'allow of workspace must return true, false or',
      );
    expect(() => outcomeOf(engine, 'promise')).to.throw('allow of workspace returned a promise');
  });

  it('begins and ends with the tables that `allow` reads, also in a service without a rule', () => {
    const service = trackerWith(
      (db, { ws }, { user }) =>
        db.all('SELECT 1 FROM comments WHERE ws = ?', [`${ws} ${user}`]).length > 0,
    );
    return RowScene.playIn({ service }, async (rows) => {
      await rows.update('create', { title: 'Secret' });
      const shown = (await rows.open()).watch('counts');
      expect((await rows.answered(shown)).error?.code).to.equal('UNAUTHORIZED');
      await rows.update('fill', { ws: 'w ann', from: 0, count: 1 });
      await rows.scene.becomes('the rows', () => shown.at(-1)?.value !== undefined, 1000);
      await rows.update('remove', { ws: 'w ann', id: 'i0' });
      await rows.scene.becomes('no rows', () => !rows.holds('Secret'), 1000);
      expect(shown.at(-1)?.value).to.equal(undefined);
    });
  });

  it('is never judged by the default of a claim that an older front end drops', () => {
    const claims = z.object({ role: z.string().optional() });
    const service = trackerWith(() => true, { claims });
    const next = trackerWith((_db, _args, caller) => caller.claims['isBlocked'] === false, {
      claims: claims.extend({ isBlocked: z.boolean().default(false) }),
    });
    return RowScene.playIn({ service }, async (rows) => {
      await rows.update('create', { title: 'Secret' });
      for (const host of rows.scene.world.replicas) {
        await host.shutDown();
        host.service = next;
        await host.start();
      }
      const { watch, received } = await rows.open({ claims: { isBlocked: true } });
      const { error } = await rows.answered(watch('counts'));
      expect(error?.message).to.include('does not have the claim isBlocked yet');
      expect(received.rows).to.equal(0);
    });
  });

  it('gives `allow`, the rule and `needs` the types of the key columns and the claims', () => {
    const common = { name: 'teams', version: 1, queries: {}, updates: {} } as const;
    const tables = { tasks: { key: { team: z.string(), year: z.int(), id: z.string() } } };
    const query = { about: '', args: z.object({ team: z.string(), year: z.int() }), run: () => 0 };
    const byTeam = defineService({
      ...common,
      tables,
      claims: z.object({ teams: z.array(z.string()) }),
      scopes: {
        teamTasks: {
          by: ['team', 'year'],
          tables: ['tasks'],
          queries: [],
          allow(_db, args, { claims }) {
            // @ts-expect-error -- the scope is not by this column
            void args.id;
            // @ts-expect-error -- the year is a number
            void (args.year satisfies string);
            return claims.teams.includes(args.team) && args.year > 2000;
          },
        },
        everything: { by: [], tables: ['tasks'], queries: [], allow: () => true },
      },
      authorize(_db, { call, claims }) {
        // @ts-expect-error -- only the other scope is by the team
        if (call.operation === 'everything') void (call.args.team satisfies string);
        if (call.operation !== 'teamTasks') return undefined;
        return claims.teams.includes(call.args.team) ? undefined : refuse(call.args.year.toFixed());
      },
      updates: { none: { about: '', ordering: 'causal', args: query.args, apply() {} } },
      queries: {
        right: { ...query, needs: (args) => [{ teamTasks: args }, { everything: {} }] },
        // @ts-expect-error -- there is no such scope
        misspelt: { ...query, needs: () => [{ everythng: {} }] },
        // @ts-expect-error -- the year is missing
        partial: { ...query, needs: ({ team }) => [{ teamTasks: { team } }] },
      },
    });
    const whole = defineService({
      ...common,
      tables,
      scopes: { all: { by: [], tables: ['tasks'], queries: [], allow: () => true } },
    });
    expect([byTeam, whole].map((each) => each.scopes?.byName.size)).to.deep.equal([2, 1]);
  });

  it('does not exist in a service without scopes, whose writes note nothing for devices', async () => {
    const engine = await engineOf(defineService(UNGUARDED));
    expect(outcomeOf(engine, 'ann')).to.deep.equal({ kind: 'value', value: { kind: 'foreign' } });
    expect(engine.database.onMergedWrite).to.equal(undefined);
  });
});
