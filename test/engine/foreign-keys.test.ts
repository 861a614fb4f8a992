import { expect } from 'chai';
import { z } from 'zod';
import type { StateDatabase } from '../../src/platform/ports/database.js';
import type { Schemas, ServiceDefinition } from '../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { schemaHashOf } from '../../src/engine/sql/schema.js';
import { openPagedDatabase } from '../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { stampTextFrom } from '../../src/timestamp/stamp.js';
import { MemoryStore } from '../../lab/sim/hosts/memory-store.js';

const NOTES = 'CREATE TABLE Notes (id TEXT PRIMARY KEY) WITHOUT ROWID';
const TAGS =
  'CREATE TABLE tags (note TEXT PRIMARY KEY REFERENCES "Notes" ON DELETE CASCADE) WITHOUT ROWID';

type Changes = Partial<
  Pick<ServiceDefinition<Schemas, Schemas>, 'foreignKeys' | 'schema' | 'version' | 'migrations'>
>;

const notes = (changes: Changes = {}): Service =>
  defineService({
    name: 'notes',
    version: 1,
    schema: { forced: `${NOTES}; ${TAGS}` },
    visibleState: ['SELECT note FROM tags ORDER BY note'],
    queries: {},
    updates: {
      run: {
        about: 'Runs SQL',
        ordering: 'forced',
        args: z.object({ sql: z.string() }),
        apply: (db, { sql }) => db.run(sql),
      },
    },
    ...changes,
  });

describe('foreign keys', () => {
  it('are never ignored unasked', () => {
    expect(() => notes()).to.throw(/\(tags to notes\) would be ignored.*`foreignKeys: true`/);
    expect(() => notes({ schema: { causal: `${NOTES}; ${TAGS}` } })).to.throw('remove REFERENCES');
    const none = {
      forced: `CREATE TABLE tags ("references" TEXT PRIMARY KEY DEFAULT 'it references x') WITHOUT ROWID`,
    };
    for (const changes of [{ foreignKeys: true }, { foreignKeys: false }, { schema: none }]) {
      expect(notes(changes).warnings).to.deep.equal([]);
    }
  });

  it('change the schema hash only if they are enforced', () => {
    const { schemaHash } = notes({ foreignKeys: false });
    expect(schemaHash).to.equal(schemaHashOf('notes', 1, { forced: `${NOTES}; ${TAGS}` }));
    expect(notes({ foreignKeys: true }).schemaHash).not.to.equal(schemaHash);
  });

  it('cannot be enforced on causal tables, or deferred', () => {
    for (const schema of [
      { causal: NOTES, forced: TAGS },
      { causal: TAGS, forced: NOTES },
    ]) {
      expect(() => notes({ schema, foreignKeys: true })).to.throw('both must be forced');
    }
    const forced = `${NOTES}; ${TAGS.replace('CASCADE', 'CASCADE DEFERRABLE INITIALLY DEFERRED')}`;
    expect(() => notes({ schema: { forced }, foreignKeys: true })).to.throw('DEFERRED');
  });

  const engines = { memory: openSqlDatabase, pages: () => openPagedDatabase(new MemoryStore()) };
  for (const [engine, open] of Object.entries(engines)) {
    describe(`in ${engine}`, () => {
      let db: StateDatabase;
      const run = (service: Service, sql: string) =>
        db.atomically(() =>
          service.applyForced(
            db,
            'run',
            { sql },
            { user: 'ann', id: 'a:1', stamp: stampTextFrom(1) },
          ),
        );

      /** Writes a note with a tag, then loads the state as a restart does. */
      async function restart(before: Service, after: Service): Promise<void> {
        db = await open();
        before.createTables(db);
        for (const table of ['notes', 'tags']) run(before, `INSERT INTO ${table} VALUES ('a')`);
        db.load(db.export());
        after.bringForward(db);
      }

      afterEach(() => db.close());

      it('cascade and reject orphans, also after a restart and a snapshot', async () => {
        const service = notes({ foreignKeys: true });
        await restart(service, service);
        db.export();
        run(service, 'DELETE FROM notes');
        expect(() => run(service, "INSERT INTO tags VALUES ('b')")).to.throw('FOREIGN KEY');
        expect(db.all('SELECT * FROM tags')).to.have.length(0);
      });

      it('stay ignored on request, and cannot be turned on for such data', async () => {
        const service = notes({ foreignKeys: false });
        await restart(service, service);
        run(service, 'DELETE FROM notes');
        expect(db.all('SELECT * FROM tags')).to.have.length(1);
        expect(() => notes({ foreignKeys: true }).bringForward(db)).to.throw(
          '`foreignKeys: false`',
        );
      });

      it('let a migration rebuild a parent table, but leave no orphans', async () => {
        const migrations = { 2: `DROP TABLE notes; ${NOTES}; INSERT INTO notes VALUES ('a')` };
        await restart(
          notes({ foreignKeys: true }),
          notes({ foreignKeys: true, version: 2, migrations }),
        );
        expect(db.all('SELECT * FROM tags')).to.have.length(1);
        const third = notes({
          foreignKeys: true,
          version: 3,
          migrations: { ...migrations, 3: 'DELETE FROM notes' },
        });
        expect(() => third.bringForward(db)).to.throw('without its parent');
      });
    });
  }
});
