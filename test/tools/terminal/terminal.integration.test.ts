import { expect } from 'chai';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { hasTmux, isAlive, Tmux, until } from './tmux.js';

const HEARSAY = fileURLToPath(new URL('../../../src/program/main.js', import.meta.url));
const DEMO = fileURLToPath(new URL('./demo-main.js', import.meta.url));

/** Runs a program, then says how it ended and whether the terminal takes lines again. */
const watched = (command: string): string =>
  `${command}; echo "ended with $?"; stty -a | grep -o '[-]*icanon'; sleep 600`;

const quoted = (path: string): string => `'${path.replaceAll("'", "'\\''")}'`;
const NODE = quoted(process.execPath);

describe('the terminal client in a terminal', () => {
  let terminal: Tmux;
  let folder: string;
  /** Processes to be ended where a test could not. */
  let pids: number[];

  before(function () {
    if (hasTmux()) return;
    // A machine for tests has to have it; others may do without.
    if (process.env.CI !== undefined) throw new Error('this test needs tmux');
    this.skip();
  });

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-terminal-'));
    terminal = new Tmux(folder);
    pids = [];
  });

  afterEach(() => {
    terminal.close();
    for (const pid of pids.filter(isAlive)) process.kill(pid, 'SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  });

  it('sets the status of a replica that is chosen from a list', async () => {
    terminal.start(80, 24, watched(`${NODE} ${quoted(DEMO)}`));
    await terminal.see(/user 42/);
    terminal.press('s');
    await terminal.see(/▸ rm-1 +primary +ACTIVE/);
    terminal.press('Down');
    await terminal.see(/set rm-2 to/);
    terminal.press('Right');
    terminal.press('Right');
    await terminal.see(/OFFLINE: drained; takes no requests/);
    terminal.press('Enter');
    await terminal.see(/rm-2 +backup +OFFLINE \(manual\)/);
    terminal.press('End');
    await terminal.see(/set rm-3 to/);
    terminal.press('Enter');
    await terminal.see(/cannot set rm-3 to OFFLINE: rm-3 cannot be reached/);
    // Both bars are cut to the width.
    terminal.resize(60, 18);
    await terminal.see(/no updates seen\n x cut off/);
    terminal.press('Escape');
    await terminal.see(/1 movies/);
  });

  it('asks, writes, explains itself and shows gossip on a cluster, and leaves nothing behind', async () => {
    terminal.start(100, 30, watched(`${NODE} ${quoted(HEARSAY)} up 1 3 42 --ephemeral`));
    await terminal.see(/▸ average[\s\S]*gossip and timestamps[\s\S]*user 42/);

    terminal.press('Enter');
    await terminal.see(/Enter run/);
    terminal.press('1');
    await terminal.see(/movieId \* 1 /);
    // A new or busy cluster may answer `causal`. Ask again only after an answer, because waiting queries
    // push the answers off the screen.
    const answered = /3 results.*\n.*average movieId=1 .* [0-9]+ ms/;
    const fresh =
      /3 results.*\n.*average movieId=1 .* fresh.*\n.*mean +[0-9.]+[\s\S]*level auto → fresh/;
    terminal.press('Enter');
    await until(
      () => {
        const screen = terminal.screen();
        if (answered.test(screen) && !screen.includes(' fresh ')) terminal.press('Enter');
        return fresh.test(screen);
      },
      () => `no fresh answer:\n${terminal.screen()}`,
    );

    terminal.press('Escape');
    await terminal.see(/Enter open/);
    terminal.press('?');
    await terminal.see(/help \(arrow keys scroll\)/);
    terminal.press('Escape');
    await terminal.see(/1 movies/);

    terminal.press('/');
    terminal.type('rate');
    await terminal.see(/▸ rate/);
    terminal.press('Enter');
    await terminal.see(/Enter open/);
    terminal.press('Enter');
    await terminal.see(/Enter run/);
    terminal.press('1');
    terminal.press('Tab');
    terminal.type('4.5');
    terminal.press('Enter');
    expect(await terminal.see(/rate movieId=1 .* rating=4\.5 +[0-9]+ cop/)).to.match(/rm-[1-3]:1/);

    terminal.press('Escape');
    await terminal.see(/Enter open/);
    terminal.press('4');
    await terminal.see(/p pause/);
    terminal.press('/');
    // Keys that arrive together with an Enter between them count as a paste, so wait for each screen.
    await until(
      () => !terminal.screen().includes('p pause'),
      () => `no prompt:\n${terminal.screen()}`,
    );
    terminal.type('gossip');
    await terminal.see(/rm-[1-3] +gossip (sent|received)/);
    terminal.press('Enter');
    await terminal.see(/p pause/);

    terminal.press('q');
    const end = await terminal.see(/ended with [0-9]+\n/);
    pids = Array.from(end.matchAll(/ pid (\d+)/g), ([, pid]) => Number(pid));
    expect(end).to.include('ended with 0');
    expect(pids).to.have.length(4);
    await until(
      () => !pids.some(isAlive),
      () => `still alive: ${pids.filter(isAlive).join(', ')}`,
    );
  });

  /** Starts the client without a cluster, and gives its process id once it is drawn. */
  async function startDemo(): Promise<number> {
    const file = join(folder, 'pid');
    // What systems say of this one, blessed cannot read: it must not be asked for.
    const demo = `TERM=screen-256color exec ${NODE} ${quoted(DEMO)}`;
    const inner = `echo $$ > ${quoted(file)}; ${demo}`;
    terminal.start(80, 24, watched(`sh -c ${quoted(inner)}`));
    await terminal.see(/4 gossip/);
    const pid = Number(readFileSync(file, 'utf8'));
    pids = [pid];
    return pid;
  }

  it('shows what the launcher says', async () => {
    process.kill(await startDemo(), 'SIGUSR2');
    await terminal.see(/rm-2 ended with signal SIGKILL; starting again in 1 s/);
  });

  it('gives the terminal back when it is asked to end', async () => {
    process.kill(await startDemo(), 'SIGTERM');
    const screen = await terminal.see(/icanon/);
    expect(screen.trim()).to.equal('the terminal was given back\nended with 0\nicanon');
  });

  it('gives the terminal back before it reports a defect', async () => {
    process.kill(await startDemo(), 'SIGUSR1');
    const screen = await terminal.see(/icanon/);
    expect(screen).to.include('Error: a defect').and.include('ended with 1\nicanon');
    expect(screen).to.not.include('4 gossip');
  });

  for (const [how, signal] of [
    ['a signal', 'SIGTERM'],
    ['a defect', 'SIGUSR1'],
  ] as const) {
    it(`leaves no mode behind, after ${how}`, async () => {
      const pid = await startDemo();
      const file = join(folder, 'written');
      terminal.record(file);
      // What is switched on is told again when the screen is drawn anew.
      terminal.press('C-l');
      await until(
        () => existsSync(file) && readFileSync(file, 'utf8').includes('\u001b[?2004h'),
        () => 'pasted text is not asked to be marked',
      );
      process.kill(pid, signal);
      await terminal.see(/icanon/);
      const modes = new Map(
        Array.from(readFileSync(file, 'utf8').matchAll(/\u001b\[\?(\d+)([hl])/g), (found) => [
          found[1],
          found[2],
        ]),
      );
      // No other screen, no marks, and the cursor is there again.
      expect(Object.fromEntries(modes)).to.include({ 25: 'h', 1049: 'l', 2004: 'l' });
    });
  }

  it('takes pasted lines into a field as one, marked or not, and never as keys', async () => {
    await startDemo();
    for (const marks of [true, false]) {
      terminal.paste('quit\nx', marks);
      await terminal.see(/Not pasted: go to a field first/);
      terminal.press('Down');
      await terminal.see(/▸ search/);
      terminal.press('Enter');
      await terminal.see(/Enter run/);
      terminal.paste('Toy\nStory', marks);
      await terminal.see(/title +Toy, Story /);
      terminal.press('C-u', 'Escape');
      await terminal.see(/Enter open/);
      terminal.press('Up');
      await terminal.see(/▸ average/);
    }
  });

  it('draws without colours where none are wanted', async () => {
    const file = join(folder, 'written');
    terminal.start(80, 24, watched(`NO_COLOR=1 ${NODE} ${quoted(DEMO)}`));
    await terminal.see(/4 gossip/);
    terminal.record(file);
    terminal.press('C-l', '?');
    await terminal.see(/help \(arrow/);
    terminal.press('C-c');
    await terminal.see(/icanon/);
    expect(readFileSync(file, 'utf8'))
      .to.include('\u001b[1m')
      .and.not.match(/\u001b\[(?:[0-9]+;)*(?:[39][0-7]|[34]8)[;m]/);
  });

  it('ends when its terminal is closed', async () => {
    const pid = await startDemo();
    terminal.close();
    await until(
      () => !isAlive(pid),
      () => `process ${pid} goes on without a terminal`,
    );
  });

  it('fits itself to the terminal', async () => {
    await startDemo();
    terminal.resize(50, 10);
    await terminal.see(/hearsay needs 60\s+columns/);
    terminal.resize(120, 40);
    await terminal.see(/ user 42 [^\n]*\n Enter open/);
    expect(terminal.screen().trimEnd().split('\n')).to.have.length(40);
  });
});
