/** `hearsay export --where` and `--files` move one tenant into another cluster. */

import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import type { BackupClient } from '../../../src/client/api.js';
import {
  type Client,
  type Cluster,
  connect,
  describeFile,
  downloadFile,
  startCluster,
  uploadFile,
} from '../../../src/index.js';
import { inSqliteFile } from '../../../src/imports/rows/sqlite-inputs.js';
import { decodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { inDatabase } from '../../../src/tools/cli/backups.js';
import { runCommand } from '../cli/run-command.js';
import { desk } from './desk-service.js';

const SERVICE = fileURLToPath(new URL('./desk-service.js', import.meta.url));
const TENANT = "o'neil";
const PHOTOS = {
  large: new Blob([Buffer.alloc(1_300_000, 'large')], { type: 'image/png' }),
  empty: new Blob([], { type: 'image/png' }),
  secret: new Blob(['of another tenant'], { type: 'image/png' }),
};

describe("a tenant's export", () => {
  let folder: string;
  let [north, south]: Cluster[] = [];
  const clients: Client[] = [];
  const at = (name: string): string => join(folder, name);

  async function clientOf(cluster: Cluster | undefined, tenant: string): Promise<Client> {
    clients.push(await connect(cluster?.frontends ?? [], { user: `ann@${tenant}` }));
    return clients.at(-1) as Client;
  }

  async function open(client: Client, tenant: string, id: keyof typeof PHOTOS, uploads = true) {
    await client.update('admit', { tenant });
    await client.update('open', { tenant, id, title: id, photo: await describeFile(PHOTOS[id]) });
    if (uploads) await uploadFile(client, PHOTOS[id], 'ofTenant', { tenant });
  }

  const run = (cluster: Cluster | undefined, ...words: string[]) =>
    runCommand(...words, '--service', SERVICE, '--frontend', cluster?.frontends.join() ?? '');

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-tenant-'));
    north = await startCluster({ service: desk, replicas: 1, dataDir: at('north') });
    south = await startCluster({ service: desk, replicas: 2, dataDir: at('south') });
    for (const cluster of [north, south])
      await open(await clientOf(cluster, 'globex'), 'globex', 'secret');
    const ann = await clientOf(north, TENANT);
    await open(ann, TENANT, 'large');
    await open(ann, TENANT, 'empty');
    await open(ann, TENANT, 'secret', false);
    await ann.update('vote', { tenant: TENANT, id: 'large' });
  });

  after(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await Promise.all([north?.close(), south?.close()]);
    rmSync(folder, { recursive: true });
  });

  it('moves its rows, counters and files once, and no file whose hash it merely knows', async () => {
    const files = ['--files', at('files')];
    const exported = await run(
      north,
      'export',
      at('a.sqlite'),
      '--where',
      `tenant=${TENANT}`,
      ...files,
    );
    expect(exported.stdout, exported.stderr).to.match(
      /\nrows tenants 1, tickets 3\nleft empty, for lack of tenant: plans\nfiles 2 in .*\nlacks 1 of .*\ncursor \S+\n$/,
    );
    expect((await run(south, 'import', at('a.sqlite'))).stderr).to.include('in --files');
    const imported = await run(south, 'import', at('a.sqlite'), ...files);
    expect(imported.stdout, imported.stderr).to.match(
      /tickets: added 3 rows.*\n(?:.*\n)*files 2 stored\n$/,
    );
    expect((await run(south, 'import', at('a.sqlite'), ...files)).stdout).to.include(
      'tickets: added 0 rows',
    );

    const ann = await clientOf(south, TENANT);
    expect((await ann.query('tickets', { tenant: TENANT })).value).to.deep.equal([
      { title: 'empty', votes: 0 },
      { title: 'large', votes: 1 },
      { title: 'secret', votes: 0 },
    ]);
    const sizeOf = async (blob: Blob): Promise<unknown> =>
      downloadFile(ann, await describeFile(blob), 'ofTenant', { tenant: TENANT }).then(
        ({ size }) => size,
        () => 'missing',
      );
    expect(await Promise.all(Object.values(PHOTOS).map(sizeOf))).to.deep.equal([
      1_300_000,
      0,
      'missing',
    ]);
  });

  it('selects CSV files too, and names a file that was cut off', async () => {
    const where = ['--where', 'tenant=globex', '--files', at('cut')];
    expect((await run(north, 'export', at('csv'), '--format', 'csv', ...where)).stdout).to.include(
      'tickets 1',
    );
    const [name = ''] = readdirSync(at('cut'));
    writeFileSync(at(`cut/${name}`), 'of another');
    const { status, stderr } = await run(south, 'import', at('csv'), '--files', at('cut'));
    expect(stderr).to.include('10 bytes instead of 17');
    expect(status).to.equal(2);
  });

  it("downloads only the tenant's rows, and gives them their references", async () => {
    const client = (await connect(north?.frontends ?? [], { user: 'admin' })) as BackupClient;
    clients.push(client);
    const tenantsIn = async (value: string): Promise<unknown> => {
      const { bytes } = await client.snapshotPart('rm-1', null, { column: 'tenant', value });
      return inDatabase(
        decodeSnapshot(bytes).database,
        () => {},
        (db) => db.all('SELECT DISTINCT tenant FROM tickets'),
      );
    };
    expect(await tenantsIn('globex')).to.deep.equal([{ tenant: 'globex' }]);
    expect(await tenantsIn(TENANT)).to.deep.equal([{ tenant: TENANT }]);
    await run(north, 'export', at('c.sqlite'), '--where', 'tenant=globex');
    const keys = await inSqliteFile(at('c.sqlite'), (db) =>
      db.all("SELECT [table], on_delete FROM pragma_foreign_key_list('tickets')"),
    );
    expect(keys).to.deep.equal([{ table: 'tenants', on_delete: 'CASCADE' }]);
  });

  it('writes nothing for a mistyped column or value', async () => {
    for (const [where, cause] of [
      ['tenat=globex', /no table has a column "tenat".*tenant/],
      ['tenant=Globex', /no row has tenant "Globex"/],
    ] as const)
      expect((await run(north, 'export', at('b.sqlite'), '--where', where)).stderr).to.match(cause);
    expect(existsSync(at('b.sqlite'))).to.equal(false);
  });
});
