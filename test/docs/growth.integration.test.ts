/** Follows docs/operating/growth.md with two clusters behind the shipped nginx, and with a store that is offline during the move. */

import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { LonePostgres } from '../../bench/beside/lone-postgres.js';
import { makeAuthority, makeCertificate } from '../../lab/processes/certificates.js';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { onDevice } from 'hearsay/device';
import {
  connect,
  createToken,
  describeFile,
  downloadFile,
  startCluster,
  uploadFile,
} from 'hearsay';
import { addFile, openStore, withFiles } from 'hearsay/offline';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import { loadService } from '../../src/tools/service-file/own-service.js';
import { nginxPath } from '../integration/support/nginx.js';
import { PROGRAM } from '../tools/cli/hearsay-process.js';
import { desk } from '../tools/export/desk-service.js';
import { blocks, read, ROOT } from './pages.js';

const PAGE = 'docs/operating/growth.md';
const [STOP = '', COPY = '', SWITCH = '', REPORT = ''] = blocks(PAGE, 'sh');
const [RESEND = ''] = blocks(PAGE, 'js');

describe(`${PAGE} (left out without nginx, curl, jq or psql)`, () => {
  let folder: string;
  const endings: (() => unknown)[] = [];
  const at = (name: string): string => join(folder, name);

  before(function () {
    if (
      nginxPath === undefined ||
      ['curl', 'jq', 'psql'].some((name) => spawnSync(name, ['--version']).error)
    )
      this.skip();
  });
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-growth-'));
    mkdirSync(at('bin'));
    symlinkSync(PROGRAM, at('bin/hearsay'));
  });
  afterEach(async () => {
    for (const end of endings.splice(0).reverse()) await end();
    rmSync(folder, { recursive: true });
  });

  async function twoClusters(options: Parameters<typeof startCluster>[0]) {
    const start = async (name: string) => {
      const cluster = await startCluster({
        ...options,
        replicas: 1,
        dataDir: at(name),
        keepHistoryMs: 86_400_000,
      });
      endings.push(() => cluster.close());
      return new URL(cluster.frontends[0] ?? '').host;
    };
    const [north, south] = [await start('north'), await start('south')];
    const placed = (text: string): string =>
      text.replace(/127\.0\.0\.1:71(\d)\d/g, (_, cluster) => (cluster === '0' ? north : south));
    async function shell(script: string, variables: object = {}): Promise<string> {
      const PATH = [at('bin'), dirname(nginxPath ?? ''), process.env['PATH']].join(delimiter);
      const env = { ...process.env, PATH, ...variables };
      return (
        await promisify(execFile)('bash', ['-eo', 'pipefail', '-c', placed(script)], {
          cwd: folder,
          env,
        })
      ).stdout;
    }
    return { north, south, placed, shell };
  }

  it('moves a tenant whose offline store then sends each update once, while another tenant loses no call', async () => {
    const key = drawSecret();
    writeFileSync(at('token.key'), key, { mode: 0o600 });
    const { north, placed, shell } = await twoClusters({
      service: desk,
      tokenKey: at('token.key'),
    });
    const [port, authority] = [await reservePort(), await makeAuthority('proxy authority')];
    const { cert, key: secret } = await makeCertificate(authority);
    // No name server knows the tenants' hosts, so each gets one of this machine's two names.
    const HOSTS = { acme: '127.0.0.1', globex: 'localhost' };
    const site = placed(read('deploy/nginx-tenants.conf'))
      .replace(
        /(acme|globex)\.api\.example\.com/g,
        (_, tenant: keyof typeof HOSTS) => HOSTS[tenant],
      )
      .replace('listen 443', `listen 127.0.0.1:${port}`)
      .replaceAll(/\/etc\/hearsay|\/var\/log\/nginx/g, folder);
    const spools = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path spool;`,
    );
    const files = {
      'ca.pem': authority.cert,
      'public.pem': cert,
      'public.key': secret,
      'hearsay.conf': site,
      'nginx.conf': `pid nginx.pid; worker_shutdown_timeout 100ms; events {} http { access_log off; ${spools.join(' ')} include hearsay.conf; }`,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(at(name), text);
    symlinkSync(join(ROOT, 'dist/test/tools/export/desk-service.js'), at('desk.js'));
    const NGINX = `nginx -p ${folder} -e error.log -c nginx.conf`;
    await shell(`${NGINX} > /dev/null 2>&1`);
    endings.push(() => shell(`${NGINX} -s stop`));

    const HEARSAY_TOKEN = await createToken({ key, user: 'admin', role: 'admin' });
    const here = (script: string): string =>
      script
        .replace('/etc/nginx/conf.d/', '')
        .replace('nginx -s', `${NGINX} -s`)
        .replace('route acme', 'route 127')
        .replace(' && sleep 30', '');
    const [ROUTE] = STOP.split('\n');
    const follow = (script: string) => shell(here(`${ROUTE}\n`) + here(script), { HEARSAY_TOKEN });
    const access = async (tenant: keyof typeof HOSTS) =>
      [
        `https://${HOSTS[tenant]}:${port}`,
        {
          user: `ann@${tenant}`,
          token: await createToken({ key, user: `ann@${tenant}` }),
          ca: authority.cert,
        },
      ] as const;
    async function clientOf(tenant: keyof typeof HOSTS) {
      const client = await connect(...(await access(tenant)));
      endings.push(() => client.close());
      await client.update('admit', { tenant });
      await client.update('open', { tenant, id: '1', title: 'First' });
      return client;
    }

    const tenant = 'acme';
    const [acme, globex] = [await clientOf(tenant), await clientOf('globex')];
    const [early, late] = ['early', 'late'].map(
      (text) => new Blob([text], { type: 'image/png' }),
    ) as [Blob, Blob];
    await acme.update('open', {
      tenant,
      id: '2',
      title: 'Photo',
      photo: await describeFile(early),
    });
    await uploadFile(acme, early, 'ofTenant', { tenant });
    const { token } = (await access(tenant))[1];
    const curl = `curl -s --cacert ca.pem -H 'Authorization: Bearer ${token}' https://${HOSTS.acme}:${port}/v1`;
    const voteWith = (id: string) =>
      shell(`${curl}/update/vote -H 'Idempotency-Key: ${id}' -d '{"tenant":"acme","id":"2"}'`);
    const newKey = async () => (await shell(`${curl}/key`)).trim();
    const prepared = await acme.prepare('vote', { tenant, id: '2' });
    const earlyKeys = [await newKey(), prepared.key];
    for (const id of earlyKeys) await voteWith(id);
    const votedAtMs = Date.now();
    await acme.close();
    let votes = 0;
    const closing = new AbortController();
    const voting = (async () => {
      for (; !closing.signal.aborted; votes++)
        await globex.update('vote', { tenant: 'globex', id: '1' });
    })();

    const [url, options] = await access(tenant);
    const store = await openStore(url, {
      ...options,
      storage: at('device'),
      device: onDevice(desk),
      files: withFiles(),
    });
    endings.push(() => store.close());
    runInNewContext(RESEND, { store });
    const tickets = store.query('tickets', { tenant });
    tickets.subscribe(() => {});
    await store.outcome(await store.update('vote', { tenant, id: '1' }));

    await follow(STOP);
    await until('the store is offline', async () => store.status.get().connection !== 'connected');
    await store.update('open', {
      tenant,
      id: '3',
      title: 'Third',
      photo: await addFile(store, late, 'ofTenant', { tenant }),
    });
    for (let count = 0; count < 40; count++)
      await store.update('vote', { tenant, id: count % 2 ? '1' : '3' });
    await follow(COPY);
    await until('the next second', async () => Date.now() > votedAtMs + 1000);
    await follow(SWITCH);

    await until('the store has sent everything', async () => {
      const { connection, pending, failed, files: held } = store.status.get();
      return (
        connection === 'connected' &&
        pending.length + failed.length + (held?.unsent.length ?? 0) === 0
      );
    });
    closing.abort();
    await voting;
    const moved = await connect(url, options);
    endings.push(() => moved.close());
    for (const id of earlyKeys) expect(await voteWith(id)).to.include('"EXPIRED"');
    expect(await moved.send(prepared).catch(String)).to.include('was prepared at cluster');
    await voteWith(await newKey());
    const rows = [
      { title: 'First', votes: 21 },
      { title: 'Photo', votes: 3 },
      { title: 'Third', votes: 20 },
    ];
    expect((await moved.query('tickets', { tenant })).value).to.deep.equal(rows);
    for (const blob of [early, late])
      expect(
        await (await downloadFile(moved, await describeFile(blob), 'ofTenant', { tenant })).text(),
      ).to.equal(await blob.text());
    expect((await globex.query('tickets', { tenant: 'globex' })).value).to.deep.equal([
      { title: 'First', votes },
    ]);

    // A write that has passed by nginx must stop the switch.
    await follow('route acme paused');
    await shell(`hearsay update vote tenant=acme id=1 --frontend ${north}`, { HEARSAY_TOKEN });
    await follow(SWITCH).catch(() => {});
    expect(readFileSync(at('hearsay.conf'), 'utf8')).to.include('127.0.0.1 paused;');
  });

  it('sums the mirrors of both clusters', async () => {
    const service = await loadService(join(ROOT, 'examples/postgres-mirror/service.js'));
    const { north, south, shell } = await twoClusters({ service });
    const postgres = (await LonePostgres.start()) ?? expect.fail('PostgreSQL is missing');
    endings.push(() => postgres.close());
    symlinkSync(join(ROOT, 'dist/examples/postgres-mirror/mirror.js'), at('mirror.js'));
    for (const [address, sales] of [
      [north, 2],
      [south, 3],
    ] as const) {
      const client = await connect(`ws://${address}`);
      await client.update('offer', { id: 'tea', price: 1 });
      for (let count = 0; count < sales; count++) await client.update('sell', { id: 'tea' });
      await client.close();
    }
    expect(await shell(REPORT, { REPORTS: postgres.url })).to.match(/sum *\n-+\n +5\n/);
  });
});
