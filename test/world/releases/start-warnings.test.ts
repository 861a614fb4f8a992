/** A start reports what its release may break, and a harmless start reports nothing (rules A35, N18). */

import { expect } from 'chai';
import { z } from 'zod';
import { Build } from '../../../lab/sim/releases/edits.js';
import { tillService } from '../../../lab/sim/releases/till-service.js';
import { addedConstraints, constraintsIn } from '../../../src/engine/releases/index.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { startWorld, type World } from '../world.js';
import { build } from './two-members.js';

describe('a start', () => {
  let world: World;
  afterEach(() => world.close());

  async function begin(service: Service, operation?: string, args = {}): Promise<void> {
    world = await startWorld({ service, replicas: 1, frontends: 0, serves: true });
    if (operation === undefined) return;
    const client = await world.client([], { user: 'ann' });
    await world.until(client.update(operation, args));
  }

  /** Returns the warnings of the start. */
  async function restart(
    service: Service,
    stop: 'shutDown' | 'crash' = 'shutDown',
  ): Promise<string> {
    const host = world.replica('rm-1');
    await world.until(host[stop]());
    world.said.length = 0;
    host.service = service;
    await world.until(host.start());
    return world.said.filter((line) => /^(warn|error) rm-1:/.test(line)).join('\n');
  }

  const sale = { call: 'a', item: 'tea', seat: 1, size: 1, parcels: [] };
  const [first, dearer] = [new Build(), new Build(['price'])];
  const withLoggedSales = (build: Build): Service =>
    tillService(build, (sell) => ({ ...sell, logs: 'call' }));

  it('warns if it replays a logged call with other code', async () => {
    await begin(withLoggedSales(first), 'sell', sale);
    expect(await restart(withLoggedSales(first), 'crash')).to.equal('');
    expect(await restart(withLoggedSales(dearer), 'crash')).to.include(
      'replays 1 of its logged updates (sell)',
    );
  });

  it('is silent about a logged call after an orderly stop', async () => {
    await begin(withLoggedSales(first), 'sell', sale);
    expect(await restart(withLoggedSales(dearer))).to.equal('');
  });

  it('is silent about a replay of recorded writes', async () => {
    await begin(tillService(first), 'sell', sale);
    expect(await restart(tillService(dearer), 'crash')).to.equal('');
  });

  describe('with a changed object column', () => {
    const people = (
      schema: z.ZodType,
      { table = 'people', column = 'settings', sql = null as string | null } = {},
    ): Service =>
      defineService({
        ...{ name: 'people', queries: {}, version: sql === null ? 1 : 2 },
        migrations: sql === null ? {} : { 2: sql },
        tables: { [table]: { key: { user: z.string() }, columns: { [column]: schema } } },
        updates: {
          join: {
            about: 'Creates a profile',
            ordering: 'causal',
            args: z.object({ value: z.json() }),
            apply: (db, { value }, { user }) => db.put(table, { user, [column]: value }),
          },
        },
      });
    const theme = z.object({ theme: z.enum(['dark', 'light']), font: z.string().optional() });
    const alerts = theme.extend({ alerts: z.boolean().default(true) });
    function tree(size: z.ZodType): z.ZodType {
      const node: z.ZodType = z.object({ size, children: z.lazy(() => z.array(node)) });
      return z.array(node);
    }
    const CHANGES: Record<string, [z.ZodType, z.ZodType, string?]> = {
      'a new default': [theme, alerts, 'settings.alerts is newly required'],
      'a field that was optional': [theme, theme.required(), 'settings.font is newly required'],
      'a default in a list': [
        z.array(theme).nullable(),
        z.array(alerts).nullable(),
        'settings[].alerts is',
      ],
      'a default in a record': [
        z.record(z.string(), theme),
        z.record(z.string(), alerts),
        'settings.*.alerts is',
      ],
      'fewer values': [
        theme,
        theme.extend({ theme: z.enum(['dark']) }),
        'settings.theme accepts fewer',
      ],
      'another type': [
        theme,
        theme.extend({ font: z.int().optional() }),
        'settings.font accepts fewer',
      ],
      'a renamed optional field': [
        theme,
        theme.omit({ font: true }).extend({ typeface: z.string().optional() }),
        'settings.typeface takes the place of font',
      ],
      'a longer tuple': [z.tuple([z.int()]), z.tuple([z.int(), z.int()]), 'settings accepts fewer'],
      'a default in a named schema': [
        z.array(theme),
        z.array(alerts.meta({ id: 'alerts' })),
        'settings[].alerts is',
      ],
      'a field of a recursive schema': [
        tree(z.number()),
        tree(z.int()),
        'settings[].size accepts fewer',
      ],
      'a wider recursive schema': [tree(z.int()), tree(z.number())],
      'a schema that loses its name': [z.array(theme.meta({ id: 'a/theme' })), z.array(theme)],
      'a new pattern': [z.array(z.string()), z.array(z.email())],
      'lower bounds': [z.array(z.string().max(9)), z.array(z.string().max(5)).max(3)],
      'an optional item of a tuple': [z.tuple([z.int()]), z.tuple([z.int(), z.int().optional()])],
      'a removed field': [theme, theme.omit({ font: true })],
      'an optional field': [theme, theme.extend({ alerts: z.boolean().optional() })],
      'more values': [theme, theme.extend({ theme: z.string().nullable() })],
      'a further variant': [theme, z.union([z.object({ preset: z.int() }), theme])],
      'a further type': [
        z.array(z.string().nullable()),
        z.array(z.union([z.string(), z.null(), z.int()])),
      ],
      'further values in a union': [
        z.array(z.enum(['a', 'b'])),
        z.array(z.union([z.literal('a'), z.literal('b'), z.literal('c')])),
      ],
      'a help text': [theme, theme.describe('The look')],
    };

    for (const [title, [before, after, refusal]] of Object.entries(CHANGES)) {
      it(`${refusal === undefined ? 'is silent about' : 'without rows, refuses'} ${title}`, async () => {
        await begin(people(before));
        const said = await restart(people(after)).catch((error: unknown) => `refused ${error}`);
        if (refusal === undefined) expect(said).to.equal('');
        else
          expect(said)
            .to.match(/^refused .*CONVERT/)
            .and.include(`COLUMN: people.${refusal}`);
      });
    }

    it('accepts a conversion, which also gives a late write the new form', async () => {
      world = await startWorld({ service: people(theme), replicas: 1, frontends: 1 });
      const sql = `ALTER TABLE people CONVERT settings FROM JSON TO JSON
        USING json_insert(settings, '$.alerts', json('true')) ELSE '{"theme":"dark","alerts":false}'`;
      expect(await restart(people(alerts, { sql }))).to.equal('');
      const client = await world.client([], { user: 'ann' });
      await world.until(client.update('join', { value: { theme: 'light' } }));
      await world.run(1000);
      expect(world.replica('rm-1').database?.all('SELECT settings FROM people')).to.deep.equal([
        { settings: '{"theme":"light","alerts":true}' },
      ]);
    });

    for (const usesPages of [false, true]) {
      it(`is refused, and leaves its ${usesPages ? 'pages' : 'snapshot'} to the earlier build`, async () => {
        const earlier = people(theme);
        world = await startWorld({
          service: earlier,
          replicas: 1,
          frontends: 1,
          usesPages: () => usesPages,
        });
        const client = await world.client([], { user: 'ann' });
        await world.until(client.update('join', { value: { theme: 'dark' } }));
        for (let attempt = 0; attempt < 2; attempt++)
          expect(await restart(people(alerts, { sql: '' })).catch(String)).to.match(
            /a stored row with no alerts.* the data are unchanged: .*\.optional\(\)/,
          );
        expect(await restart(earlier)).to.equal('');
        const harmless = theme.omit({ font: true }).extend({ alerts: z.boolean().optional() });
        expect(await restart(people(harmless, { sql: '' }))).to.equal('');
      });
    }

    it('only warns of a rollback, but refuses the same schema in a later version', async () => {
      await begin(people(theme.required()));
      await restart(people(theme));
      const client = await world.client([], { user: 'ann' });
      await world.until(client.update('join', { value: { theme: 'dark' } }));
      expect(await restart(people(theme.required(), { sql: '' })).catch(String)).to.include(
        'the data are unchanged',
      );
      expect(await restart(people(theme.required()))).to.match(
        /^warn .* a stored row with no font/,
      );
    });

    it('follows renames', async () => {
      await begin(people(theme));
      const sql =
        'ALTER TABLE people RENAME COLUMN settings TO look; ALTER TABLE people RENAME TO users';
      const renamed = people(alerts, { table: 'users', column: 'look', sql });
      expect(await restart(renamed).catch(String)).to.include('users.look.alerts is');
    });

    it('checks the rows of an earlier release, which has stored no shapes', async () => {
      await begin({ ...people(theme), objectColumns: [] }, 'join', { value: { theme: 'dark' } });
      expect(await restart(people(alerts, { sql: '' })).catch(String)).to.include(
        'a stored row with no alerts',
      );
    });

    it('accepts the rows of an earlier release that the same schema has written', async () => {
      const note = z
        .string()
        .optional()
        .transform((text) => text?.trim());
      const schema = z.object({ note, price: z.number().multipleOf(0.01) });
      const value = { price: 123456789.07 };
      await begin({ ...people(schema), objectColumns: [] }, 'join', { value });
      expect(await restart(people(schema, { sql: '' }))).to.equal('');
    });

    it('refuses a field that returns with another type, but not a new field of the old type', async () => {
      const bare = theme.omit({ font: true });
      await begin(people(theme));
      await restart(people(bare));
      expect(
        await restart(people(bare.extend({ font: z.int().optional() }))).catch(String),
      ).to.include('settings.font accepts fewer');
      world.replica('rm-1').service = people(bare.extend({ nickname: z.string().optional() }));
      await world.until(world.replica('rm-1').start());
    });

    it('refuses an undone column that returns in a narrower form', async () => {
      const withLook = (look?: z.ZodType) =>
        build(look ? 2 : 1, { rows: { key: { id: z.int() }, columns: look ? { look } : {} } });
      await begin(withLook());
      await restart(withLook(theme.optional()));
      await restart(withLook());
      expect(await restart(withLook(alerts.optional())).catch(String)).to.include('look.alerts is');
    });

    for (const [words, before, after, refusal] of [
      ['a narrower object', theme, alerts, 'settings.alerts is newly required'],
      ['a renamed value', z.enum(['open']), z.enum(['todo']), "allows 'open' in people.settings"],
      ['a wider object', theme, theme.extend({ alerts: z.boolean().optional() }), ''],
    ] as const) {
      it(`${refusal ? 'refuses' : 'admits'} a joiner with ${words} than its donor's`, async () => {
        await begin(people(before));
        const joiner = Object.assign(world.addReplica(), { service: people(after, { sql: '' }) });
        const error = await world.until(joiner.start()).then(() => '', String);
        await world.run(10_000);
        const reasons = [error, ...world.halted.splice(0)].join('');
        if (refusal === '') expect(reasons).to.equal('');
        else expect(reasons).to.include(refusal);
      });
    }

    it('checks the rows if a removed field returns with another type', async () => {
      await begin(people(theme), 'join', { value: { theme: 'dark', font: 'serif' } });
      await restart(people(theme.omit({ font: true })));
      expect(
        await restart(people(theme.extend({ font: z.int().optional() }))).catch(String),
      ).to.include('this value of font');
    });
  });

  describe('of a later version', () => {
    const stock = (version: number, ofTable: object, ofUpdate: object): Service =>
      defineService({
        ...{ name: 'stock', version, migrations: version === 2 ? { 2: '' } : {}, queries: {} },
        tables: { stock: { key: { shop: z.string() }, ...ofTable } },
        updates: {
          count: {
            ordering: 'forced',
            args: z.object({ shop: z.string() }),
            apply: () => null,
            ...ofUpdate,
          },
        },
      });
    const home = { home: 'shop' };

    for (const [next, verdict] of [
      [stock(2, {}, {}), 'can be undone'],
      [stock(2, {}, home), 'because it gives the update count a home'],
      [stock(2, { ordering: 'forced', ...home }, {}), 'because it gives the table stock a home'],
    ] as const) {
      it(`logs "${verdict}"`, async () => {
        await begin(stock(1, {}, {}));
        await restart(next);
        expect(world.said.join()).to.include(verdict);
      });
    }
  });

  describe('with a migration', () => {
    const COLUMNS = 'id TEXT PRIMARY KEY, mail TEXT, age INTEGER CHECK (age >= 0)';
    const table = (columns = COLUMNS, name = 'people'): string =>
      `CREATE TABLE ${name} (${columns}) WITHOUT ROWID;`;
    const service = (causal: string, sql?: string): Service =>
      defineService({
        ...{ name: 'people', schema: { causal }, queries: {}, updates: {} },
        ...(sql === undefined ? { version: 1 } : { version: 2, migrations: { 2: sql } }),
      });
    const rebuilt = (columns: string): Service =>
      service(
        table(columns),
        `${table(columns, 'next')} INSERT INTO next SELECT * FROM people; DROP TABLE people; ALTER TABLE next RENAME TO people`,
      );
    const index = 'CREATE UNIQUE INDEX mails ON people (mail)';
    const MIGRATIONS: Record<string, [Service, string?]> = {
      'a unique index': [service(table() + index, index), 'UNIQUE (mail)'],
      'a tighter check': [rebuilt(COLUMNS.replace('>= 0', '> (17)')), 'CHECK (age > (17))'],
      'a required column': [
        rebuilt(COLUMNS.replace('mail TEXT', 'mail TEXT NOT NULL')),
        'NOT NULL (mail)',
      ],
      'a rebuilt table': [rebuilt(COLUMNS)],
      'a new table': [service(table() + table(COLUMNS, 'guests'), table(COLUMNS, 'guests'))],
      'a renamed column': [
        service(
          table(COLUMNS.replaceAll('age', 'years')),
          'ALTER TABLE people RENAME age TO years',
        ),
      ],
    };

    it('is silent about a key that was the row id', async () => {
      const columns = 'id INTEGER PRIMARY KEY, mail TEXT';
      const [old, next] = [await openSqlDatabase(), await openSqlDatabase()];
      old.exec(`CREATE TABLE people (${columns})`);
      next.exec(table(`${columns} UNIQUE`));
      expect(addedConstraints(constraintsIn(old), constraintsIn(next))).to.deep.equal([
        'UNIQUE (mail) on people',
      ]);
    });

    for (const [title, [next, constraint]] of Object.entries(MIGRATIONS)) {
      it(`${constraint === undefined ? 'is silent about' : 'warns of'} ${title}`, async () => {
        await begin(service(table()));
        const said = await restart(next);
        if (constraint === undefined) expect(said).to.equal('');
        else expect(said).to.include(`adds ${constraint} on people;`).and.not.to.include('\n');
      });
    }
  });
});
