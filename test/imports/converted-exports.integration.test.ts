/** An export from before a conversion enters a cluster only if its values cannot be misread (rule N22). */

import { cpSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { runSql } from '../../src/client/admin/sql.js';
import { type Client, type Cluster, connect, startCluster } from '../../src/index.js';
import { loadService } from '../../src/tools/service-file/own-service.js';
import { ShopFolder, succeed } from '../tools/cli/guarded-shop.js';
import { runCommand } from '../tools/cli/run-command.js';

const ITEM = 'id,price,mail,size\n1,12,ann@example.com,s';
const TO_CENTS =
  'ALTER TABLE items CONVERT price FROM REAL TO INTEGER USING round(price * 100) ELSE 0';

describe('an export after a conversion from euros to cents', () => {
  let shop: ShopFolder;
  let cluster: Cluster | undefined;
  let client: Client | undefined;
  let frontend: string[];
  let cents: string[];

  async function stop(): Promise<void> {
    await client?.close();
    await cluster?.close();
  }

  async function start([, file = '']: readonly string[]): Promise<void> {
    await stop();
    const service = await loadService(file);
    cluster = await startCluster({ service, replicas: 1, dataDir: shop.path('data') });
    client = await connect(cluster.frontends, { user: 'admin' });
    frontend = ['--frontend', cluster.frontends.join()];
  }

  const price = async (): Promise<unknown> =>
    (await runSql(client as Client, 'SELECT price FROM items')).rows[0]?.[0];

  const importing = (name: string, ...flags: string[]): string[] => [
    'import',
    shop.path(name),
    '--replace',
    ...flags,
    ...cents,
    ...frontend,
  ];

  async function expectRefused(cause: string, name: string, ...flags: string[]): Promise<void> {
    expect((await runCommand(...importing(name, ...flags))).stderr).to.include(cause);
    expect(await price()).to.equal(1200);
  }

  before(async () => {
    shop = new ShopFolder();
    const euros = shop.service({ columns: { price: 'z.number()' } });
    const columns = { price: 'z.int()' };
    cents = shop.service({ columns, migrations: [TO_CENTS, ''] });
    await start(euros);
    await succeed('import', shop.file('items.csv', ITEM), ...euros, ...frontend);
    await succeed('export', shop.path('euros.sqlite'), ...frontend);
    await succeed('export', shop.path('euros'), '--format', 'csv', ...frontend);
    await start(shop.service({ columns, migrations: [TO_CENTS] }));
    await succeed('export', shop.path('cents'), '--format', 'csv', ...frontend);
    await succeed('export', shop.path('one.sqlite'), '--where', 'id=1', ...frontend);
    await start(cents);
  });

  after(async () => {
    await stop();
    shop.remove();
  });

  it('is refused in each format, whatever --values says', async () => {
    const cause = 'exported from version 1, and migration 2 converts items.price';
    await expectRefused(cause, 'euros');
    await expectRefused(cause, 'euros/items.csv', '--values', 'input');
    await expectRefused(cause, 'euros.sqlite', '--values', 'stored');
  });

  it('is refused if its mark names no version', async () => {
    cpSync(shop.path('euros'), shop.path('unknown'), { recursive: true });
    const mark = JSON.parse(readFileSync(shop.path('euros/hearsay-export.json'), 'utf8')) as object;
    shop.write('unknown/hearsay-export.json', JSON.stringify({ ...mark, version: undefined }));
    await expectRefused('exported from an unknown version', 'unknown');
  });

  it('is accepted without the converted column', async () => {
    await succeed(...importing('euros.sqlite', '--ignore', 'price'));
    expect(await price()).to.equal(1200);
  });

  it('is accepted from an earlier version that has run the conversion, and by that version', async () => {
    await succeed(...importing('cents'));
    const second = shop.service({ columns: { price: 'z.int()' }, migrations: [TO_CENTS] });
    await succeed('import', shop.path('cents'), '--replace', ...second, ...frontend);
    expect(await price()).to.equal(1200);
  });

  it('keeps its versions under --where', async () => {
    await succeed(...importing('one.sqlite'));
    const founding = [
      'import',
      shop.path('one.sqlite'),
      '--data',
      shop.path('new'),
      ...shop.service(),
    ];
    expect((await runCommand(...founding)).stderr).to.include(
      'after the conversion of migration 2',
    );
  });

  it('becomes a new project, whose printed import runs', async () => {
    const { stdout } = await runCommand(
      'new',
      shop.path('next'),
      '--from',
      shop.path('one.sqlite'),
    );
    const flags = /--service next\.js(.*)/.exec(stdout)?.[1]?.split(' ').slice(1) ?? [];
    const file = shop.path('next/next.js');
    const next = await startCluster({ service: await loadService(file), replicas: 1 });
    const place = ['--service', file, '--frontend', next.frontends.join()];
    await succeed('import', shop.path('one.sqlite'), ...place, ...flags).finally(() =>
      next.close(),
    );
  });

  it('needs --converted after an edit', async () => {
    shop.write('euros/items.csv', 'id,price\n1,1300');
    await expectRefused('pass --converted', 'euros/items.csv');
    await succeed(...importing('euros/items.csv', '--converted'));
    expect(await price()).to.equal(1300);
  });
});
