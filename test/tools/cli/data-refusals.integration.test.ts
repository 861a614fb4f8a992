/**
 * Lists the refusals that protect data, and runs each once as users do: the packed command loads a service file.
 * One shop lives through all tests, so their order matters. Cheaper tests cover the variants of each refusal.
 */

import { cpSync, existsSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { reservePorts } from '../../../lab/processes/ports.js';
import { runSql } from '../../../src/client/admin/sql.js';
import { type Cluster, connect, startCluster } from '../../../src/index.js';
import { kv } from '../../../src/services/kv/kv.js';
import { readIndex } from '../../../src/tools/archive/archive-folder.js';
import {
  expectRefusal,
  expectRefusedStart,
  type ShopBuild,
  ShopFolder,
  stop,
  succeed,
  untilReady,
} from './guarded-shop.js';
import { hearsay, HearsayProcess, until } from './hearsay-process.js';

const ITEMS = 2000;
const HEADER = 'id,price,mail,size,fax';
const SPECIAL_ITEMS = ['1,"12,50",ann@example.com,s,123', '2,3,Ann@example.com,m,'];

const convert = (clauses: string): string => `ALTER TABLE items CONVERT ${clauses}`;
const TO_NUMBER = convert("price FROM TEXT TO REAL USING replace(price, ',', '.') ELSE 1");
const DROP_FAX = 'ALTER TABLE items DROP COLUMN fax';

const LOSSY: ShopBuild = {
  columns: { price: 'z.number()' },
  migrations: [convert('price FROM TEXT TO REAL ELSE 0')],
};
const SECOND: ShopBuild = {
  columns: { price: 'z.number()', fax: null },
  migrations: [`${TO_NUMBER}; ${DROP_FAX}`],
};

describe('the packed command refuses', () => {
  let shop: ShopFolder;
  let ports: number[];
  let frontend: string[];
  let first: string[];
  let second: string[];
  let member: HearsayProcess;
  let rowsAtFirst: unknown;

  const refuses = async (cause: RegExp, ...words: string[]): Promise<void> =>
    expectRefusal(await hearsay(...words), cause);

  async function start(...flags: string[]): Promise<void> {
    member = shop.serve('office', ['--keep-history', '1d', ...flags], ports);
    await untilReady(member);
  }

  async function select(sql: string): Promise<unknown> {
    const client = await connect([`127.0.0.1:${ports[1]}`], { user: 'admin' });
    try {
      return (await runSql(client, sql)).rows;
    } finally {
      await client.close();
    }
  }

  const summary = (): Promise<unknown> =>
    select(
      `SELECT count(*), max(iif(id = 1, price, NULL)), max(fax), (SELECT count(*) FROM sales) FROM items`,
    );

  before(async () => {
    shop = new ShopFolder();
    ports = await reservePorts(2);
    frontend = ['--frontend', `127.0.0.1:${ports[1]}`];
    first = shop.service();
    second = shop.service(SECOND);
    const others = Array.from({ length: ITEMS - 2 }, (_, at) => `${at + 3},5,${at}@example.com,s,`);
    shop.write('seed/items.csv', [HEADER, ...SPECIAL_ITEMS, ...others].join('\n'));
    await start(...first, '--init', '--import', shop.path('seed'));
    const archiver = new HearsayProcess('archive', shop.path('archive'), ...frontend);
    await archiver.untilSaid(/the archive in .* at /);
    await succeed('update', 'sell', 'id=1', 'item=1', '--user', 'ann', ...frontend);
    await succeed('backup', shop.path('first.hearsay'), ...frontend);
    await succeed('export', shop.path('first.sqlite'), ...frontend);
    await until(
      'the sale in the archive',
      () => readIndex(shop.path('archive')).segments[0] ?? null,
    );
    rowsAtFirst = await summary();
    expect(rowsAtFirst).to.deep.equal([[ITEMS, '12,50', '123', 1]]);
  });

  after(async () => {
    await HearsayProcess.endAll();
    shop.remove();
  });

  describe('a founding', () => {
    it('on an empty folder without --init', () =>
      expectRefusedStart(shop.serve('unasked', first), /has no data in .*--init/));

    it('on the folder of a running member', () =>
      expectRefusedStart(shop.serve('office', [...first, '--init']), /in use by another process/));

    const refusesState = (cause: RegExp, ...flags: string[]): Promise<void> =>
      refuses(cause, 'import', shop.path('wrong'), '--data', shop.path('unfounded'), ...flags);

    before(() => shop.write('wrong/items.csv', `${HEADER}\n1,1,a,xl,`));

    it('from a file with a wrong row', () => refusesState(/items\.csv, line 2: size/, ...first));

    it('whose seed fails', () => {
      const service = shop.service({ fields: "seed(db) { db.put('items', { id: 1 }); }" });
      return refusesState(/seed of the service shop failed/, ...service);
    });

    it('of a service that transforms a value twice', () => {
      const escaped =
        "z.string().transform((text) => text.replaceAll('&', '&amp;')).pipe(z.string())";
      const service = shop.service({
        fields: `tables: { notes: { key, columns: { text: ${escaped} } } },
          updates: { note: { ordering: 'causal', logs: 'call', args: z.object({ ...key, text: ${escaped} }), apply: (db, row) => db.put('notes', row) } }`,
      });
      return expectRefusedStart(
        shop.serve('twice', [...service, '--init']),
        /shop cannot found a cluster/,
      );
    });
  });

  describe('an import', () => {
    after(async () => expect(await summary()).to.deep.equal(rowsAtFirst));

    it('with a wrong value, a repeated key, a repeated unique value and a missing parent', async () => {
      const items = ['9001,1,a,s,', '9002,1,b,xl,', '9001,1,c,s,', '9003,1,ann@example.com,s,'];
      shop.write('faulty/items.csv', [HEADER, ...items].join('\n'));
      shop.write('faulty/sales.csv', 'id,item\n2,9999');
      const ended = await hearsay('import', shop.path('faulty'), ...first, ...frontend);
      for (const cause of [
        /line 3: size/,
        /line 4: .*same key/,
        /line 5: .*mail/,
        /sales\.csv, line 2: .*9999/,
      ])
        expectRefusal(ended, cause);
    });

    it('with a column that it would leave out', () =>
      refuses(
        /colour/,
        'import',
        shop.file('sales.csv', 'id,item,colour\n2,1,red'),
        ...first,
        ...frontend,
      ));

    it('by a build whose conversion the cluster has not run', () => {
      const file = shop.file('items.csv', 'id,price\n1,7');
      return refuses(
        /runs version 1, and migration 2 converts/,
        'import',
        file,
        '--replace',
        ...second,
        ...frontend,
      );
    });
  });

  describe('a copy of the data', () => {
    it('as a backup over another kind of file', () =>
      refuses(
        /not a backup, so it was not overwritten/,
        'backup',
        shop.path('first.sqlite'),
        ...frontend,
      ));

    it('as an export over an existing file', () =>
      refuses(
        /already exists and was not changed/,
        'export',
        shop.path('first.hearsay'),
        ...frontend,
      ));

    it('as an archive in a folder with other files', () =>
      refuses(/holds items\.csv and no archive/, 'archive', shop.path('seed'), ...frontend));
  });

  describe('a restore', () => {
    const refusesRestore = async (
      cause: RegExp,
      from: string,
      ...flags: string[]
    ): Promise<void> => {
      await refuses(cause, 'restore', shop.path(from), '--data', shop.path('unused'), ...flags);
      expect(existsSync(shop.path('unused/initial-state'))).to.equal(false);
    };

    it("into a cluster's folder", () =>
      refuses(
        /holds a cluster \(office\) and was not changed/,
        'restore',
        shop.path('first.hearsay'),
        '--data',
        shop.path('office'),
      ));

    it('of a damaged backup', () => {
      const bytes = readFileSync(shop.path('first.hearsay'));
      const middle = bytes.length >> 1;
      bytes.writeUInt8(bytes.readUInt8(middle) ^ 1, middle);
      writeFileSync(shop.path('damaged.hearsay'), bytes);
      return refusesRestore(/is damaged/, 'damaged.hearsay');
    });

    it('of an archive that lacks its last updates', () => {
      const segment = shop.path('cut/changes-000001');
      for (const name of ['archive', 'base.hearsay', 'changes-000001'])
        cpSync(shop.path(`archive/${name}`), shop.path(`cut/${name}`));
      truncateSync(segment, statSync(segment).size >> 1);
      return refusesRestore(/is cut off/, 'cut', ...first);
    });

    it('of an archive by a version that cannot convert a value', () =>
      refusesRestore(
        /NOT CONVERTED: .*"12,50" of items\.price/,
        'archive',
        ...shop.service(LOSSY),
      ));

    describe('of a backup', () => {
      before(() => succeed('restore', shop.path('first.hearsay'), '--data', shop.path('restored')));

      it('over another initial state', () =>
        refuses(
          /holds an initial state already/,
          'restore',
          shop.path('archive'),
          '--data',
          shop.path('restored'),
          ...first,
        ));

      it('at its start by a version that drops values', () =>
        expectRefusedStart(
          shop.serve('restored', [...second, '--init']),
          /would delete the values of items\.fax/,
        ));
    });
  });

  describe('a backup of three members', () => {
    let cluster: Cluster;
    const backUp = (cause: RegExp, file: string): Promise<void> =>
      refuses(cause, 'backup', shop.path(file), '--frontend', cluster.frontends.join());

    before(async () => (cluster = await startCluster({ service: kv, replicas: 3 })));
    after(() => cluster.close());

    it('over a backup of other data', () => backUp(/so it was not replaced/, 'first.hearsay'));

    it('without a majority', async () => {
      await Promise.all([cluster.kill('rm-1'), cluster.kill('rm-2')]);
      await backUp(/a copy could lack acknowledged updates/, 'stale.hearsay');
      expect(existsSync(shop.path('stale.hearsay'))).to.equal(false);
    });
  });

  describe('a release', () => {
    before(() => stop(member));
    after(async () => {
      await start(...first);
      expect(await summary()).to.deep.equal(rowsAtFirst);
    });

    const RELEASES: readonly (readonly [string, ShopBuild, RegExp])[] = [
      [
        'that cannot convert a value',
        LOSSY,
        /NOT CONVERTED: .*"12,50" of items\.price in the row \{"id":1\}/,
      ],
      [
        'that converts to a value outside a range',
        { columns: { price: 'z.number().max(10)' }, migrations: [TO_NUMBER] },
        /NOT CONVERTED: .*schema rejects, 12\.5 /,
      ],
      [
        'whose ELSE is outside a range',
        { columns: { price: 'z.number().min(2)' }, migrations: [TO_NUMBER] },
        /NOT CONVERTED: .*its ELSE 1/,
      ],
      [
        'that makes unique values equal',
        { migrations: [convert("mail FROM TEXT TO TEXT USING lower(mail) ELSE ''")] },
        /NOT CONVERTED: .*equal values despite `unique`/,
      ],
      [
        'that computes with a text',
        {
          columns: { price: 'z.number()' },
          migrations: [convert('price FROM TEXT TO REAL USING price * 100 ELSE 0')],
        },
        /would read the text in price as a number/,
      ],
      [
        'that misdescribes the earlier column',
        { migrations: [convert("note FROM TEXT TO TEXT ELSE ''")] },
        /misdescribes the earlier items\.note/,
      ],
      [
        'that changes a type without a conversion',
        { columns: { price: 'z.number()' }, migrations: [''] },
        /items\.price changes its type/,
      ],
      [
        'that changes a default',
        { columns: { note: "z.string().default('none')" } },
        /items\.note has another default/,
      ],
      [
        "that renames an enum's value",
        { columns: { size: "z.enum(['s', 'medium'])" } },
        /CHANGED COLUMN: .*items\.size/,
      ],
      [
        'that gives an object a required field',
        { columns: { box: 'z.object({ width: z.int(), height: z.int() }).optional()' } },
        /CHANGED COLUMN: .*items\.box/,
      ],
      [
        'that omits a column without a drop',
        { columns: { fax: null }, migrations: [''] },
        /items\.fax is missing from the definition/,
      ],
      [
        'that skips the version before a drop',
        { columns: { fax: null }, migrations: ['', DROP_FAX] },
        /would delete the values of items\.fax/,
      ],
      ['of another service', { fields: "name: 'bank'" }, /made for service shop, not service bank/],
    ];
    for (const [what, build, cause] of RELEASES)
      it(what, () => expectRefusedStart(shop.serve('office', shop.service(build), ports), cause));
  });

  describe('after a conversion and a drop', () => {
    let beforeReleaseMs: number;
    const price = (): Promise<unknown> => select('SELECT price FROM items WHERE id = 1');

    before(async () => {
      await stop(member);
      beforeReleaseMs = readIndex(shop.path('archive')).completeMs;
      await start(...second);
      expect(await price()).to.deep.equal([[12.5]]);
    });

    it('only the part of an archive before the release, although no update has followed it', async () => {
      const archive = shop.path('archive');
      await until('the release in the archive', () => readIndex(archive).versions?.[1] ?? null);
      const words = ['restore', archive, '--data', shop.path('replayed'), ...second];
      await refuses(
        /would delete the values of items\.fax/,
        ...words,
        '--until',
        String(beforeReleaseMs),
      );
      await succeed(...words);
    });

    it('an earlier export', () =>
      refuses(
        /exported from version 1, and migration 2 converts items\.price/,
        'import',
        shop.path('first.sqlite'),
        '--replace',
        '--ignore',
        'fax',
        ...second,
        ...frontend,
      ));

    it('an import by the earlier build', () =>
      refuses(
        /the cluster runs version 2/,
        'import',
        shop.file('items.csv', 'id,price\n1,7'),
        '--replace',
        ...shop.service({ columns: { fax: null } }),
        ...frontend,
      ));

    it('a founding of the earlier version from a later export', async () => {
      await succeed('export', shop.path('second.sqlite'), ...frontend);
      await refuses(
        /exported after the conversion of migration 2/,
        'import',
        shop.path('second.sqlite'),
        '--data',
        shop.path('earlier'),
        ...first,
      );
    });

    it('a rollback, and an edit of the conversion', async () => {
      await stop(member);
      await expectRefusedStart(shop.serve('office', first, ports), /these data are of version 2/);
      const edited = {
        ...SECOND,
        migrations: [`${TO_NUMBER.replace('ELSE 1', 'ELSE 2')}; ${DROP_FAX}`],
      };
      await expectRefusedStart(
        shop.serve('office', shop.service(edited), ports),
        /put that migration back unchanged/,
      );
    });
  });
});
