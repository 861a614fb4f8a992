import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type Client, connect } from '../../../src/index.js';
import { problemAt } from '../../../src/tools/cli/ports.js';
import { HearsayProcess, hearsay, until } from './hearsay-process.js';
import { runCommand } from './run-command.js';

describe('hearsay serve', () => {
  const data = mkdtempSync(join(tmpdir(), 'hearsay-serve-'));
  const ANY = '127.0.0.1:0';
  const machines: Awaited<ReturnType<typeof start>>[] = [];
  let client: Client;

  const words = (name: string, peers = ANY, clients = ANY) => [
    ...['serve', '--name', name, '--service', 'kv', '--data', data],
    ...['--listen', peers, '--client-listen', clients],
  ];

  async function start(...all: string[]) {
    const process = new HearsayProcess(...all);
    const [, peers = ''] = await process.untilSaid(/^\w+: is ready at ws:..(\S+)/m);
    const [, clients = ''] = await process.untilSaid(/-fe: is ready at ws:..(\S+)/);
    return { process, peers, clients };
  }

  const machine = (index: number) => machines[index] ?? expect.fail('it did not start');
  const add = () => client.update('add', { key: 'n', amount: 1 }, { timeoutMs: 60_000 });
  const untilInSync = (count: number) =>
    until(`${count} members in sync`, async () => {
      const { members } = await client.status();
      return members.filter(({ counted }) => counted).length === count || null;
    });

  after(async () => {
    await client.close();
    await HearsayProcess.endAll();
    rmSync(data, { recursive: true });
  });

  it('serves alone, without a socket to its own replica', async () => {
    machines.push(await start(...words('a'), '--init'));
    const { peers, clients } = machine(0);
    client = await connect([clients]);
    await add();
    if (process.platform !== 'linux') return;
    const socketsTo = (address: string) =>
      execFileSync('ss', ['-Htn', 'state', 'established', 'dst', address], { encoding: 'utf8' });
    expect(socketsTo(clients)).not.to.equal('');
    expect(socketsTo(peers)).to.equal('');
  });

  it('forms a cluster from three commands, and stores two copies', async () => {
    const joining = ['b', 'c'].map((name) => start(...words(name), '--join', machine(0).peers));
    machines.push(...(await Promise.all(joining)));
    await untilInSync(3);
    expect((await add()).copies).to.equal(2);
    const { frontends } = await client.status();
    expect(frontends.map(({ name }) => name)).to.deep.equal(['a-fe', 'b-fe', 'c-fe']);
  });

  it('loses no update when a machine dies, and restarts from its data alone', async () => {
    const { process, peers, clients } = machine(0);
    const updates = Array.from({ length: 20 }, add);
    await updates[0];
    process.kill('SIGKILL');
    await Promise.all([...updates, process.ended]);
    machines[0] = await start(...words('a', peers, clients));
    await untilInSync(3);
    const { stdout } = await runCommand('query', 'count', 'key=n', '--frontend', clients);
    expect(stdout.trim()).to.equal('22');
  });

  it('does not join if its client port is taken', async () => {
    const { peers, clients } = machine(0);
    const { status, stderr } = await hearsay(...words('d', ANY, clients), '--join', peers);
    expect(status).to.equal(4);
    expect(stderr).to.include(clients);
    expect(existsSync(join(data, 'd'))).to.equal(false);
  });

  it('names the remedy for one port used twice', async () => {
    const { status, stderr } = await hearsay(...words('d', '127.0.0.1:1', '127.0.0.1:1'), '--init');
    expect(status).to.equal(2);
    expect(stderr).to.include('use two ports');
  });

  it('can be retired through its own front end', async () => {
    const { process, clients } = machine(2);
    const { status, stderr } = await runCommand('retire', 'c', '--frontend', clients);
    expect(status, stderr).to.equal(0);
    expect((await process.ended).status).to.equal(0);
  });

  it('answers an accepted HTTP request after SIGTERM, and exits with status 0', async () => {
    const { process, clients } = machine(1);
    const url = `http://${clients}/v1/update/add?minCopies=2`;
    const update = request(url, { method: 'POST', headers: { Expect: '100-continue' } });
    await once(update, 'continue');
    process.kill('SIGTERM');
    await until('a closed port', () => problemAt(`ws://${clients}`));
    update.end('{"key":"n","amount":1}');
    const [response] = (await once(update, 'response')) as [IncomingMessage];
    expect([response.statusCode, response.headers.connection]).to.deep.equal([200, 'close']);
    expect((await process.ended).status).to.equal(0);
  });
});
