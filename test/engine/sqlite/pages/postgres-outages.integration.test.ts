/** The page store against a real PostgreSQL that is silent, full, restarted, or requires TLS. */

import { dirname } from 'node:path';
import { expect } from 'chai';
import { LonePostgres } from '../../../../bench/beside/lone-postgres.js';
import { makeAuthority, makeCertificate } from '../../../../lab/processes/certificates.js';
import { until } from '../../../../lab/processes/until.js';
import { FatalError } from '../../../../src/base/errors.js';
import { PAGE_BYTES, type PageStore } from '../../../../src/engine/sqlite/pages/page-file.js';
import { openPostgresStore } from '../../../../src/engine/sqlite/pages/postgres-database.js';

const ACCESS = `
local all all scram-sha-256
hostssl all secure 127.0.0.1/32 scram-sha-256
host all secure 127.0.0.1/32 reject
hostnossl all all 127.0.0.1/32 scram-sha-256
`;

describe('a page store while PostgreSQL', () => {
  let server: LonePostgres;
  let caFile: string;
  let schemas = 0;
  const stores: PageStore[] = [];
  const frozen: number[] = [];

  before(async function () {
    const started = await LonePostgres.start();
    if (started === null) return this.skip();
    server = started;
    const authority = await makeAuthority('database authority');
    const { cert, key } = await makeCertificate(authority);
    caFile = server.writeFile('ca.pem', authority.cert);
    server.writeFile('server.crt', cert);
    server.writeFile('server.key', key);
    server.writeFile('pg_hba.conf', ACCESS);
    server.writeFile(
      'postgresql.auto.conf',
      `ssl = on\nunix_socket_directories = '${dirname(caFile)}'`,
    );
    await server.ask(`CREATE USER secure PASSWORD 'secret'; CREATE USER plain PASSWORD 'secret';
      GRANT CREATE ON DATABASE postgres TO secure, plain`);
    await server.kill();
    await server.startAgain();
  });

  afterEach(() => {
    for (const pid of frozen.splice(0)) process.kill(pid, 'SIGCONT');
    for (const store of stores.splice(0)) store.close();
    delete process.env['PGPASSFILE'];
  });

  after(() => server?.close());

  const urlFor = (login: string): string =>
    `postgres://${login}@${new URL(server.url).host}/postgres`;

  const save = (store: PageStore, byte: number): Promise<void> =>
    store.save({
      head: new Uint8Array(1),
      pageCount: 1,
      pages: new Map([[0, new Uint8Array(PAGE_BYTES).fill(byte)]]),
    });

  const read = (store: PageStore): number | undefined => store.read(0, 1)[0]?.[0];

  /** Opens a store with both of its connections. */
  async function open(url = server.url, patienceMs = 30_000): Promise<PageStore> {
    const place = { url, schema: `outage-${++schemas}`, patienceMs };
    const store = await openPostgresStore(place);
    stores.push(store);
    await save(store, 1);
    expect(read(store)).to.equal(1);
    return store;
  }

  const sessions = (): string =>
    `pg_stat_activity WHERE application_name = 'hearsay outage-${schemas}'`;

  async function freezeSessions(): Promise<void> {
    const rows = (await server.ask(`SELECT pid FROM ${sessions()}`)) as readonly { pid: number }[];
    for (const { pid } of rows) freeze(pid);
  }

  function freeze(pid: number): void {
    frozen.push(pid);
    process.kill(pid, 'SIGSTOP');
  }

  it('is silent: moves to a new connection, and gives up if that is silent too', async () => {
    const store = await open(server.url, 5000);
    await freezeSessions();
    expect(read(store)).to.equal(1);
    await freezeSessions();
    freeze(server.pid);
    const saving = save(store, 2).catch(String);
    expect(() => read(store)).to.throw(FatalError, 'does not answer (gave up after 5 s)');
    expect(await saving).to.include('does not answer');
    expect(await open(server.url, 400).catch(String)).to.include('does not answer');
  });

  it('is full: waits for a connection', async () => {
    const store = await open(urlFor('plain:secret'));
    await server.ask('ALTER USER plain CONNECTION LIMIT 0');
    await server.ask(`SELECT pg_terminate_backend(pid, 10000) FROM ${sessions()}`);
    const saving = save(store, 2).catch(String);
    const impatient = await open(urlFor('plain:secret'), 3000).catch(String);
    await server.ask('ALTER USER plain CONNECTION LIMIT -1');
    expect(await saving).to.equal(undefined);
    expect(read(store)).to.equal(2);
    expect(impatient).to.match(/too many connections.*gave up after 3 s/);
  });

  it('restarts: takes its lock again without waiting for a save', async () => {
    const store = await open();
    await server.kill();
    await server.startAgain();
    const locks = `SELECT FROM pg_locks WHERE locktype = 'advisory' AND pid IN (SELECT pid FROM ${sessions()})`;
    await until('the lock', async () => (await server.ask(locks)).length === 1, 100);
    await save(store, 2);
    expect(read(store)).to.equal(2);
  });

  it('requires TLS: encrypts by default, and verifies if the URL has an sslmode', async () => {
    const url = urlFor('secure:secret');
    await open(url);
    await open(`${url}?sslmode=require&sslrootcert=${caFile}`);
    for (const query of ['sslmode=require', 'sslmode=prefer', 'ssl=true', 'sslrootcert=system']) {
      expect(await open(`${url}?${query}`).catch(String), query).to.include('sslrootcert=FILE');
    }
    expect(await open(`${url}?sslmode=disable`).catch(String)).to.include('no encryption');
    const plain = `${urlFor('plain:secret')}?sslmode=no-verify`;
    expect(await open(plain).catch(String)).to.include('no pg_hba.conf entry');
  });

  it("is named in psql's ways: by a socket, by several hosts, and with a password file", async () => {
    const { port } = new URL(server.url);
    await open(`postgres://secure:secret@/postgres?host=${dirname(caFile)}&port=${port}`);
    await open(`postgresql://secure:secret@%2Fnowhere:1,127.0.0.1:${port}/postgres`);
    process.env['PGPASSFILE'] = server.writeFile('passwords', '*:*:postgres:secure:secret\n');
    await open(urlFor('secure'));
    expect(await open(urlFor('plain')).catch(String)).to.include('put it in PGPASSWORD');
    const failure = await open(urlFor('secure:mistyped')).catch(String);
    expect(failure).to.include('authentication failed').and.not.include('mistyped');
  });
});
