/** A cluster that the build in PREVIOUS_RELEASE has made from `--members` continues with this build (rule C7). */

import { rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../lab/processes/ports.js';
import { type Client, connect } from '../../src/index.js';
import { until } from '../tools/cli/hearsay-process.js';
import { agreedIdentity, PATIENT } from './answers.js';
import { Installation, type Server } from './installation.js';

const BUILD = process.env['PREVIOUS_RELEASE'];
const INDEXES = [0, 1, 2];
const ROW = { tenant: 'north', ticket: 1, id: 'liked' };

describe('a cluster from --members of the build in PREVIOUS_RELEASE', () => {
  let old: Installation;
  let now: Installation;
  let addresses: (readonly [peers: string, clients: string])[];
  let client: Client | undefined;
  let closed = 0;

  const flags = (build: Installation): string[] => [
    ...[
      '--service',
      build.serviceFile({ name: 'threads' }),
      '--user-claims',
      old.path('claims.json'),
      '--data',
      old.path('data'),
    ],
    ...['--members', addresses.map(([peers], index) => `rm-${index + 1}=${peers}`).join()],
  ];
  const serve = (build: Installation, index: number): Promise<Server> =>
    build.serve(
      `rm-${index + 1}`,
      addresses[index]?.map((address) => Number(address.split(':')[1])) ?? [],
      flags(build),
    );
  const connected = async (): Promise<Client> =>
    (client ??= await connect(
      addresses.map(([, clients]) => clients),
      { ...PATIENT, user: 'ann' },
    ));
  const add = async () => (await connected()).update('like', ROW, { minCopies: 2 });

  async function kill(process: Server['process'] | undefined): Promise<void> {
    process?.kill('SIGKILL');
    await process?.ended;
  }

  async function expectWhole(count: number): Promise<void> {
    const reader = await connected();
    await reader.update('close', { tenant: `closed ${closed++}` });
    const { value } = await reader.query('list', { tenant: ROW.tenant }, { consistency: 'fresh' });
    expect(value).to.deep.equal([{ id: ROW.id, text: '', likes: count }]);
  }

  beforeEach(async function () {
    if (!BUILD) return this.skip();
    [old, now, client] = [new Installation(resolve(BUILD)), new Installation(), undefined];
    writeFileSync(old.path('claims.json'), JSON.stringify({ ann: { shop: 'north' } }));
    const ports = await Promise.all(INDEXES.map(() => reservePorts(2)));
    addresses = ports.map(([peers, clients]) => [`127.0.0.1:${peers}`, `127.0.0.1:${clients}`]);
  });

  afterEach(async () => {
    await client?.close();
    await now?.close();
    await old?.close();
  });

  it('upgrades one process at a time, and then replaces the disk of its first member', async () => {
    const servers = await Promise.all(INDEXES.map((index) => serve(old, index)));
    await until('epoch 2', async () => (await (await connected()).status()).epoch > 1 || null);
    const identity = await agreedIdentity(await connected());
    for (const index of INDEXES) {
      await kill(servers[index]?.process);
      await add();
      servers[index] = await serve(now, index);
      await expectWhole(index + 1);
      expect(await agreedIdentity(await connected())).to.deep.equal(identity);
    }
    await kill(servers[0]?.process);
    rmSync(old.path('data/rm-1'), { recursive: true });
    await serve(now, 0);
    await expectWhole(INDEXES.length);
  });
});
