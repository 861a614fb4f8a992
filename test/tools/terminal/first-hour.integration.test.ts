/** Both founding services as a new user meets them: the packed command, in a real terminal. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from 'chai';
import { installPacked } from '../../tooling/packed.js';
import { ProjectCopy } from '../../tooling/project-copy.js';
import { hasTmux, isAlive, Tmux, until } from './tmux.js';

interface Member {
  name: string;
  pid: number;
  address: string;
  role: string;
}

describe('the packed command in a terminal', () => {
  let project: ProjectCopy | undefined;
  let folder: string;
  let hearsay: string;
  let terminal: Tmux;
  let members: Member[];
  let joiner: ChildProcess | undefined;
  let postcodeServer: Server | undefined;

  before(async function () {
    if (!hasTmux()) this.skip();
    project = new ProjectCopy([]);
    folder = project.folder;
    hearsay = await installPacked(project);
  });
  after(() => project?.remove());

  beforeEach(() => {
    terminal = new Tmux(folder);
    members = [];
  });
  afterEach(async () => {
    joiner?.kill('SIGKILL');
    postcodeServer?.close();
    terminal.close();
    await until(
      () => !members.some(({ pid }) => isAlive(pid)),
      () => 'a replica outlives its terminal',
    );
  });

  async function up(words: string, service: string, ready: RegExp): Promise<void> {
    const flags = `--service ${service} --data '${mkdtempSync(`${folder}/data-`)}' --no-restart`;
    terminal.start(140, 40, `'${hearsay}' up ${words} ${flags}; sleep 600`);
    await terminal.see(ready);
    const status = await project?.run(hearsay, ['status', '--json', '--service', service]);
    ({ members } = JSON.parse(status?.stdout ?? '') as { members: Member[] });
  }

  /** Keys that arrive together with an Enter count as a paste, so each step waits for its screen. */
  async function press(key: string, expected: RegExp): Promise<string> {
    terminal.press(key);
    return terminal.see(expected);
  }

  async function type(text: string, expected: RegExp): Promise<void> {
    terminal.type(text);
    await terminal.see(expected);
  }

  /** Starts a server in place of the postcode services, and returns its address. */
  async function mockPostcodes(server: Server): Promise<string> {
    postcodeServer = server;
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  function kill(role: string): string {
    const victim = members.find((member) => member.role === role);
    if (victim === undefined) throw new Error(`no ${role} in ${JSON.stringify(members)}`);
    process.kill(victim.pid, 'SIGKILL');
    return victim.name;
  }

  /** Types into the first fields of an empty form. */
  async function fill(fields: Record<string, string>): Promise<void> {
    for (const [index, [name, value]] of Object.entries(fields).entries()) {
      if (index > 0) terminal.press('Down');
      await type(value, new RegExp(`│${name}[ *]+${value} `));
    }
  }

  /** Runs an operation, and returns to the list of operations. */
  async function run(operation: string, fields: Record<string, string>, answer: RegExp) {
    await press('/', /Enter keep/);
    terminal.press('C-u');
    await type(operation, new RegExp(`▸ ${operation} `));
    await press('Enter', /Enter open/);
    await press('Enter', new RegExp(`▸2 ${operation} `));
    await fill(fields);
    await press('Enter', answer);
    await press('Escape', /Enter open/);
  }

  it('rates films while a replica is drained, killed and added', async () => {
    await up('2 4 42', 'movies', /▸ average[\s\S]*user 42/);
    await run('search', { title: 'toy story' }, /1 +Toy Story \(1995\)/);
    await run(
      'rate',
      { movieId: '1', rating: '4.5' },
      /rate movieId=1 Toy Story \(1995\) rating=4\.5 +2 copies/,
    );
    // On a slow machine, the front end sends the update to all replicas before any gossip.
    await terminal.see(/rm-\d .*(?:gossip ← rm|update ← fe)-\d.* rm-\d:0→1/);
    await run('rating', { movieId: '1' }, /rating movieId=1 Toy Story \(1995\) +\w+.*\n.*4\.5/);

    await press('s', /set rm-1 to/);
    await press('End', /set rm-4 to/);
    terminal.press('Right', 'Right');
    await terminal.see(/OFFLINE: /);
    await press('Enter', /rm-4 +\w+ +OFFLINE/);
    const killed = kill('backup');
    await terminal.see(new RegExp(`${killed} .*UNREACHABLE`));
    await press('Escape', /Enter open/);
    await run('update', { movieId: '1', rating: '2' }, /update movieId=1 .* rating=2 +2 copies/);

    const joining = `replica --name rm-5 --service movies --listen 127.0.0.1:0 --ephemeral --join ${members[0]?.address}`;
    joiner = spawn(hearsay, joining.split(' '), { stdio: 'ignore' });
    await press('s', /rm-5 +backup +ACTIVE +0 +yes/);
    await press('Escape', /Enter open/);
    await run('average', { movieId: '1' }, /mean +3\.966[\s\S]*count +105/);
  });

  it('shows a stale replica, its fetch and its current answer', async () => {
    await up('2 4 42', 'movies', /▸ average[\s\S]*user 42/);
    terminal.resize(80, 24);
    await press('s', /set rm-1 to/);
    await press('End', /set rm-4 to/);
    await press('x', /rm-4 is cut off/);
    await press('Escape', /Enter open/);
    await press('Enter', /▸2 average/);
    await type('jumanj', /▸ +300 +Jumanji/);
    await press('Enter', /movieId \* 300 +Jumanji/);
    await press('Enter', /average movieId=300 Jumanji \(1995\) +fresh/);
    await press('Escape', /Enter open/);
    await run('search', { title: 'toy story' }, /1 +Toy Story \(1995\)/);
    await press('3', /▸ +1 +Toy Story/);
    await press('Down', /▸ +\d+ +Toy Story 2/);
    await press('Enter', /▸2 rate[\s\S]*Toy Story 2/);
    await type('0.5', /rating +\* 0\.5/);
    await press('Enter', /rm-4, cut off +at .*rm-\d:0 rm-\d:0 +2 records behind/);
    await press(
      'F7',
      /rm-4 +waits: it lacks rm-\d:\d+.*\n.*rm-4 +fetches .* from rm-\d.*\n.*rm-4 +is current at/,
    );
    await terminal.see(/rating movieId=\d+ Toy Story 2.* rm-4: causal.*\n.*│ +0\.5 /);

    await press('F5', /rm-4 +backup +ACTIVE +0 /);
    await press('End', /set rm-4 to/);
    await press('K', /rm-4 +- +UNREACHABLE \(down\)/);
    await press('r', /rm-4 +backup +ACTIVE +0 +yes/);
    await press('x', /\(cut off\)/);
    await press('c', /rm-4 +backup +ACTIVE +0 /);
  });

  it('keeps the customer of the shop across starts', async () => {
    const url = await mockPostcodes(createServer((_, response) => response.writeHead(503).end()));
    const start = `'${hearsay}' up 1 1 --service hungry --data '${folder}/kept' --postcodes-io ${url} --getthedata ${url}`;
    const home = `export XDG_DATA_HOME='${folder}/home'`;
    terminal.start(80, 24, `${home}; ${start}; ${start}; ${start} --no-screen; sleep 600`);
    await terminal.see(/User code {10}/);
    await type('Zoë', /User code +Zoë/);
    await press('Enter', /Bhajis[\s\S]*user Zoë/);
    await press('Enter', /cart: 1 dish/);
    await press('2', /┌─ bill/);
    terminal.press('Down', 'Down');
    await terminal.see(/▸ \(.\) collect/);
    await press('Enter', /delivery: collect/);
    await press('End', /▸ Place the order: £/);
    await press('Enter', /1 +placed/);
    await press('q', /User code +Zoë/);
    await press('Enter', /Bhajis[\s\S]*user Zoë/);
    await press('3', /1 +placed/);
    await press('u', /User code +Zoë/);
    await type('bob', /User code +bob/);
    await press('Enter', /Bhajis[\s\S]*user bob/);
    await press('3', /You have not ordered anything yet/);
    await press('q', /user code \[bob\]:/);
    await press('Enter', /user bob: \d+ operations/);
  });

  it('orders food with each delivery and a tip, down to the last replica', async () => {
    const asked: string[] = [];
    const postcodes = createServer(({ url = '' }, response) => {
      asked.push(url);
      const [latitude, longitude] = [51.5, -0.12];
      if (url === '/postcodes/SW1A%202AA')
        response.end(
          JSON.stringify({ status: 200, result: { latitude, longitude, country: 'England' } }),
        );
      else if (url === '/postcode/EH11YZ')
        response.end(JSON.stringify({ status: 'match', data: { latitude: '55.95', longitude } }));
      else response.writeHead(503).end();
    });
    const url = await mockPostcodes(postcodes);
    await up(
      `2 3 alice --postcodes-io ${url} --getthedata ${url}`,
      'hungry',
      /▸ Three-Onion Bhajis/,
    );

    await press('4', /first \(required\)/);
    const details = { first: 'Zoë', last: 'Roe', phone: '0131 496 0123', postcode: 'sw1a 2aa' };
    await fill({ ...details, address: '10 High St' });
    await press('Enter', /SW1A 2AA[\s\S]*England, at 51\.5/);
    await press('Up', /postcode \(required\)/);
    terminal.press('C-u');
    await fill({ postcode: 'eh1 1yz' });
    await press('Enter', /EH1 1YZ[\s\S]*55\.95/);
    expect(asked).to.deep.equal([
      '/postcodes/SW1A%202AA',
      '/postcodes/EH1%201YZ',
      '/postcode/EH11YZ',
    ]);
    await press('Escape', /┌─ 1 menu/);

    const ORDERS = [
      ['standard', '1.50', '£9.24'],
      ['express', '£2', '£12.24'],
      ['collect', '', '£4.75'],
    ] as const;
    for (const [index, [delivery, tip, total]] of ORDERS.entries()) {
      if (delivery === 'collect') kill('primary');
      await press('1', /┌─ 1 menu/);
      await press('Enter', /cart: 1 dish/);
      await press('2', /┌─ bill/);
      terminal.press('Home', ...Array<string>(index).fill('Down'));
      await terminal.see(new RegExp(`▸ \\(.\\) ${delivery}`));
      await press('Enter', new RegExp(`delivery: ${delivery}`));
      terminal.press(...Array<string>(ORDERS.length - index).fill('Down'));
      await terminal.see(/▸ Tip/);
      terminal.press('C-u');
      if (tip !== '') terminal.type(tip);
      terminal.press('Down', 'Down');
      await terminal.see(new RegExp(`▸ Place the order: ${total}`));
      await press('Enter', new RegExp(`${index + 1} +placed +1 dish +${total}`));
    }

    await press('End', /order 1, placed[\s\S]*tip +£1\.50/);
    await press('x', /Cancel order 1/);
    await press('n', /You keep order 1/);
    await press('x', /Cancel order 1/);
    await press('x', /3 +placed.*\n.* 2 +placed.*\n.* 1 +cancelled/);

    kill('backup');
    await terminal.see(/F7: Restart rm-\d and rm-\d/);
    await press('Home', /order 3, placed/);
    await press('x', /Cancel order 3/);
    await press('x', /Order 3 was not cancelled: too few replicas are running/);
    await press('F8', /will be lost for good/);
    await press('F9', /The shop continues with rm-\d.* gone for good/);
    await press('s', /after recovery 1[\s\S]*rm-\d +gone.*\n.*rm-\d +gone/);
    await press('s', /The shop continues/);
    await press('Escape', /Just Hungry is open/);
    await press('Home', /order 3, placed/);
    await press('x', /Cancel order 3/);
    await press('x', /3 +cancelled/);

    await press('a', /Enter open/);
    await press('/', /Enter keep/);
    await type('checkout', /postcode +EH1 1YZ.*\n.*address +10 High St/);

    const address = /via (\S+)/.exec(terminal.screen())?.[1];
    const status = await project?.run(hearsay, ['status', '--frontend', `ws://${address}`]);
    expect(status?.stdout).to.match(/epoch 10{8}\d,[\s\S]* COUNTED [\s\S]* !1:\d/);
    const other = new Tmux(project?.path('node_modules') ?? '');
    const command = (words: string): string => `'${hearsay}' ${words} --frontend ws://${address}`;
    other.start(
      200,
      500,
      `${command('log --follow off')}; ${command('status')}; echo end; sleep 600`,
    );
    const screen = await other.see(/^end$/m).finally(() => other.close());
    expect(screen).to.match(
      /executed cancel .*order~1[\s\S]*epoch \d after recovery 1,[\s\S]* IN SYNC .*\n.* order~1:\d/,
    );
    expect(screen).not.to.match(/1000000|!\d|COUNTED/);
  });
});
