/** A branch that reaches its office only through nginx with TLS. The tests are the steps of one day, in order. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { Proxy } from '../../lab/chaos/proxy.js';
import { OPEN } from '../../lab/chaos/conditions.js';
import { type Keys, makeKeys } from '../../lab/processes/credentials.js';
import { PartProcess } from '../../lab/processes/part-process.js';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { type Client, connect, type QueryResult } from '../../src/index.js';
import { type Nginx, nginxPath, startNginx } from './support/nginx.js';

const SERVICE = fileURLToPath(new URL('../../lab/chaos/branches/shop-service.js', import.meta.url));
const ANN = { till: 'ann' };
/** The deadline of a request that cannot succeed. */
const BRIEFLY = { timeoutMs: 700 };

const freeAddress = async (): Promise<string> => `127.0.0.1:${await reservePort()}`;
const salesIn = ({ value }: QueryResult): string[] =>
  (value as { sale: string; runs: number }[]).flatMap(({ sale, runs }) =>
    Array<string>(runs).fill(sale),
  );
const nextSalesOf = async (watch: AsyncIterator<QueryResult>): Promise<string[]> =>
  salesIn((await watch.next()).value as QueryResult);
const outcomeOf = (request: Promise<unknown>): Promise<string> =>
  request.then(
    () => 'done',
    ({ code }: { code: string }) => code,
  );

describe('a branch behind nginx', function () {
  this.bail(true);

  let folder: string;
  let keys: Keys;
  let office: PartProcess;
  let shop: PartProcess;
  let nginx: Nginx;
  /** The shop's line to nginx. */
  let line: Proxy;
  let officeUrl: string;
  let shopUrl: string;
  let atOffice: Client;
  let atShop: Client;
  const clients: Client[] = [];

  function site(name: string, address: string, ...flags: string[]): PartProcess {
    const words = ['serve', '--name', name, '--service', SERVICE, '--data', folder, ...keys.words];
    const log = join(folder, 'log', `${name}.jsonl`);
    return new PartProcess({ name, role: 'replica', address, log, words: [...words, ...flags] });
  }

  async function clientOf(...urls: string[]): Promise<Client> {
    const client = await connect(urls, { token: await keys.tokenOf('ann'), timeoutMs: 60_000 });
    clients.push(client);
    return client;
  }

  /** Starts the branch at a new address. */
  async function openShop(): Promise<void> {
    shopUrl = await freeAddress();
    shop.startBy(['env', `NODE_EXTRA_CA_CERTS=${nginx.caFile}`], '--client-listen', shopUrl);
    atShop = await clientOf(shopUrl);
  }

  function setLine(passage: 'open' | 'swallowed'): void {
    for (const direction of ['there', 'back'] as const) line.set(direction, { ...OPEN, passage });
  }

  const untilSold = (client: Client, sale: string): Promise<void> =>
    until(`the sale ${sale}`, async () => salesIn(await client.query('sales', ANN)).includes(sale));

  before(async function () {
    if (nginxPath === undefined) return this.skip();
    folder = mkdtempSync(join(tmpdir(), 'hearsay-branch-'));
    keys = await makeKeys(join(folder, 'keys'));
    const address = await freeAddress();
    officeUrl = await freeAddress();
    // The office has no certificate, so the branch cannot use the advertised address.
    office = site('office', address, '--init', '--listen', address, '--client-listen', officeUrl);
    office.start();
    nginx = await startNginx({ frontends: [address] });
    line = await Proxy.listen({ host: '127.0.0.1', port: nginx.port });
    shop = site('shop', '', '--branch', '--join', `wss://${line.address}`);
    atOffice = await clientOf(officeUrl);
    await openShop();
  });

  after(async () => {
    if (nginxPath === undefined) return;
    await Promise.all(clients.map((client) => client.close()));
    await Promise.all([shop.kill(), office.kill(), line.close(), nginx.stop()]);
    rmSync(folder, { recursive: true });
  });

  it('exchanges updates with the office, and wakes its watches', async () => {
    const watch = atShop.watchQuery('sales', ANN);
    expect(await nextSalesOf(watch)).to.deep.equal([]);
    await atOffice.update('sell', { ...ANN, sale: 'a' });
    expect(await nextSalesOf(watch)).to.deep.equal(['a']);
    await watch.return?.();
    expect(await atShop.update('sell', { ...ANN, sale: 'b' })).to.include({ copies: 1 });
    await untilSold(atOffice, 'b');
  });

  it('runs a forced update, a fresh read and an update with two copies', async () => {
    await atShop.update('charge', { ...ANN, sale: 'c' });
    const copied = await atShop.update('sell', { ...ANN, sale: 'd' }, { minCopies: 2 });
    expect(copied.copies).to.equal(2);
    await atOffice.update('sell', { ...ANN, sale: 'e' });
    const answer = await atShop.query('sales', ANN, { consistency: 'fresh' });
    expect(answer.guarantee).to.equal('fresh');
    expect(salesIn(answer).join('')).to.equal('abcde');
  });

  it('reads, watches and writes without its link, and promises no more than that', async () => {
    setLine('swallowed');
    const watch = atShop.watchQuery('sales', ANN);
    await watch.next();
    expect(await atShop.update('sell', { ...ANN, sale: 'f' })).to.include({ copies: 1 });
    expect(await nextSalesOf(watch)).to.include('f');
    await watch.return?.();
    expect(await atShop.query('sales', ANN)).to.include({ guarantee: 'causal' });
    const [reader, writer] = [await clientOf(shopUrl), await clientOf(shopUrl)];
    const outcomes = await Promise.all([
      outcomeOf(reader.query('sales', ANN, { ...BRIEFLY, consistency: 'fresh' })),
      outcomeOf(writer.update('cancel', { ...ANN, sale: 'none' }, { ...BRIEFLY, minCopies: 2 })),
    ]);
    for (const outcome of outcomes) expect(outcome).to.be.oneOf(['TIMEOUT', 'UNAVAILABLE']);
    await atOffice.update('charge', { ...ANN, sale: 'g' });
    expect(salesIn(await atOffice.query('sales', ANN)).join('')).to.equal('abcdeg');
  });

  it('starts at another address without its link, and enforces tokens and the rule', async () => {
    await shop.kill();
    await openShop();
    await atShop.update('cancel', { ...ANN, sale: 'a' });
    expect(salesIn(await atShop.query('sales', ANN)).join('')).to.equal('bcdef');
    const refusal = await atShop.update('sell', { till: 'bob', sale: 'x' }).catch(String);
    expect(refusal).to.include('not your till');
    const failure = await connect(shopUrl, { user: 'ann' }).catch(String);
    expect(failure).to.include('token');
  });

  it('lets a client that moves to the office read its writes and its earlier reads, once the link is back', async () => {
    const door = await Proxy.listen({ host: '127.0.0.1', port: Number(shopUrl.split(':')[1]) });
    const traveller = await clientOf(door.address, officeUrl);
    const prepared = await traveller.prepare('sell', { ...ANN, sale: 'h' });
    await traveller.send(prepared);
    await traveller.query('sales', ANN);
    await door.close();
    await until('the move', async () => traveller.frontend?.endsWith(officeUrl) === true);
    const early = await outcomeOf(traveller.query('sales', ANN, BRIEFLY));
    expect(early).to.be.oneOf(['TIMEOUT', 'UNAVAILABLE']);
    setLine('open');
    expect(salesIn(await traveller.query('sales', ANN)).join('')).to.equal('bcdefgh');
    await traveller.send(prepared);
    await traveller.update('sell', { ...ANN, sale: 'i' });
    await untilSold(atShop, 'i');
    for (const client of [atShop, traveller])
      expect(salesIn(await client.query('sales', ANN)).join('')).to.equal('bcdefghi');
  });
});
