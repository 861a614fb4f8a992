/**
 * A reader's project, which follows the code blocks of the pages. A block's language and the line above it select the action:
 *
 * | Block | Action |
 * | --- | --- |
 * | below "… `FILE`:" | writes the file, or changes it if the block is a `diff` |
 * | below "… to `KEY` in `FILE`:" | inserts the block after the line `KEY: {` |
 * | `sh` | runs each line; a line that ends in `&` keeps running, and a new cluster replaces the running one |
 * | `console` | runs the commands in one shell, and compares their output; `…` matches any text in a line |
 * | `js` | the blocks of a page form one module, which must print what the comments after `console.log` show |
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect } from 'chai';
import { ProjectCopy } from '../tooling/project-copy.js';
import { until } from '../tools/cli/hearsay-process.js';
import { withFewerTrials } from './fewer-trials.js';
import { read, ROOT } from './pages.js';

interface Block {
  readonly language: string;
  readonly text: string;
  readonly file: string | undefined;
  readonly key: string | undefined;
}

/** The lookahead lets a block's last line serve as the line above the next block. */
const BLOCK = /^(?=(.*)\n\n *```(\w*)\n([^]*?)^ *```$)/gm;
const CAPTION = /(?:to `(\w+)` in )?`([\w.-]*\.\w+)`:$/;
const LAST_LINE = 'the module has ended';

/** The pages' ports move into the block of ports that this test process owns. */
const PORT_OFFSETS: Readonly<Record<string, number>> = {
  7100: 0,
  7200: 100,
  3000: 90,
  4173: 91,
  5173: 93,
  8025: 92,
};
const PORT = new RegExp(`\\b(${Object.keys(PORT_OFFSETS).join('|')})\\b`, 'g');

export const portFor = (shown: number): number =>
  Number(process.env['HEARSAY_FIRST_PORT']) + (PORT_OFFSETS[shown] ?? NaN);

function blocksOf(page: string): Block[] {
  const text = read(page).replace(PORT, (port) => String(portFor(Number(port))));
  const blocks = Array.from(text.matchAll(BLOCK), (match) => {
    const [, key, file] = CAPTION.exec(match[1] ?? '') ?? [];
    return { language: match[2] ?? '', text: match[3] ?? '', file, key };
  });
  expect(blocks, `blocks of ${page}`).to.have.length((text.match(/^ *```/gm) ?? []).length / 2);
  return blocks;
}

const patternOf = (shown: string): string =>
  shown.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&').replaceAll('…', '.*');

class Command {
  output = '';
  readonly #line: string;
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(line: string, folder: string) {
    this.#line = line;
    const PATH = [join(folder, 'node_modules/.bin'), process.env['PATH']].join(delimiter);
    this.#child = spawn('bash', ['-ec', `exec 2>&1\n${line.replace(/\bnpx /g, '')}`], {
      cwd: folder,
      env: { ...process.env, PATH, NO_COLOR: '1' },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#child.stdout?.setEncoding('utf8').on('data', (text: string) => (this.output += text));
    this.#closed = once(this.#child, 'close');
  }

  async succeed(): Promise<string> {
    await this.#closed;
    expect(this.#child.exitCode, `${this.#line}\n${this.output}`).to.equal(0);
    return this.output;
  }

  async untilPrinted(pattern: RegExp): Promise<void> {
    const printed = until(String(pattern), () => pattern.exec(this.output));
    await Promise.race([printed, this.#closed]).catch(() => {});
    expect(this.output, `${this.#line}\n${this.output}`).to.match(pattern);
  }

  async stop(): Promise<void> {
    this.#child.kill();
    await this.#closed;
  }
}

export class ExampleProject extends ProjectCopy {
  #cluster: Command | undefined;
  #servers: Command[] = [];

  /** Writes the files of all pages first, so that the pages can share a cluster. */
  constructor(pages: readonly string[]) {
    super([]);
    const blocks = pages.flatMap(blocksOf);
    for (const { file, key, text, language } of blocks) {
      if (file === undefined || language === 'diff') continue;
      if (key === undefined) this.write(file, withFewerTrials(text));
      else this.#replace(file, `\n  ${key}: {\n`, `\n  ${key}: {\n${text}`);
    }
    const uses = blocks.map(({ text }) => text).join('\n');
    const unused = blocks.flatMap(({ file }) => (file && !uses.includes(file) ? [file] : []));
    expect(unused, 'files that no command or import names').to.deep.equal([]);
  }

  /** Runs every block of a page. `prelude` defines what its module leaves to the reader. */
  async follow(page: string, prelude = ''): Promise<void> {
    let module = '';
    for (const { language, text, file } of blocksOf(page)) {
      if (file !== undefined) {
        if (language === 'diff') this.#change(file, text);
      } else if (language === 'js') module += text;
      else if (language === 'console') await this.#compare(text);
      else if (language === 'sh') for (const line of text.trim().split('\n')) await this.type(line);
      // conversion.test.ts runs the one block of SQL.
      else if (!text.includes(' CONVERT '))
        throw new Error(`no test runs this block of ${page}:\n${text}`);
    }
    if (module !== '') await this.#runModule(prelude + module);
  }

  /** What the commands in the background have printed. */
  get serverOutput(): string {
    return this.#servers.map(({ output }) => output).join('');
  }

  async type(line: string): Promise<void> {
    if (line.startsWith('npm install ')) this.#link(line.split(' ').slice(2));
    else if (/^(npx |node_modules\/.bin\/)hearsay (up|serve) /.test(line)) {
      await this.#cluster?.stop();
      // No page needs the third replica, which `up` starts by default.
      const smaller = line.replace(' up --', ' up 1 2 --');
      this.#cluster = new Command(`exec ${smaller.replace(/ &$/, '')}`, this.folder);
      await this.#cluster.untilPrinted(/^ready$|-fe: is ready/m);
    } else if (line.endsWith(' &')) {
      const server = new Command(`exec ${line.slice(0, -2)}`, this.folder);
      this.#servers.push(server);
      await server.untilPrinted(/http:\/\//);
    } else await new Command(line, this.folder).succeed();
  }

  /** Types the page's first command that begins with `start`. */
  typeFrom(page: string, start: string): Promise<void> {
    const lines = blocksOf(page).flatMap(({ text }) => text.split('\n'));
    return this.type(lines.find((line) => line.startsWith(start)) ?? 'false');
  }

  async stopAll(): Promise<void> {
    await Promise.all(
      [this.#cluster, ...this.#servers.splice(0)].map(async (each) => each?.stop()),
    );
  }

  /** Stands in for `npm install`, which needs a network. */
  #link(packages: readonly string[]): void {
    mkdirSync(this.path('node_modules/.bin'), { recursive: true });
    for (const name of packages) {
      const folder =
        name === '../hearsay-*.tgz'
          ? ROOT
          : join(ROOT, 'node_modules', name.replace(/@[\d.]+$/, ''));
      const manifest = readFileSync(join(folder, 'package.json'), 'utf8');
      const { name: installed, bin } = JSON.parse(manifest) as { name: string; bin?: object };
      symlinkSync(folder, this.path(`node_modules/${installed}`));
      for (const [program, path] of Object.entries(bin ?? {}))
        symlinkSync(join(folder, String(path)), this.path(`node_modules/.bin/${program}`));
    }
  }

  #replace(file: string, before: string, after: string): void {
    const parts = readFileSync(this.path(file), 'utf8').split(before);
    expect(parts, `${file} has these lines once:\n${before}`).to.have.length(2);
    this.write(file, parts.join(after));
  }

  #change(file: string, diff: string): void {
    const without = (mark: string): string =>
      diff.replace(/^(.)(.*\n)/gm, (_, first: string, line: string) =>
        first === mark ? '' : line,
      );
    this.#replace(file, without('+'), without('-'));
  }

  async #compare(block: string): Promise<void> {
    const commands = Array.from(block.matchAll(/^\$ (.*)/gm), ([, line]) => line);
    // curl ends its output without a newline, and some commands show an error.
    const script = commands.map((line) => `{ ${line}\n} || true; echo`).join('\n');
    const output = await new Command(script, this.folder).succeed();
    const shown = patternOf(block.replace(/^\$ .*\n/gm, '').trim());
    expect(output.replace(/\n+/g, '\n').trim(), block).to.match(new RegExp(`^${shown}$`));
  }

  async #runModule(code: string): Promise<void> {
    this.write('page.js', `${code}console.log('${LAST_LINE}');`);
    const shown = Array.from(
      code.matchAll(/console\.log\(.*; \/\/ (.*)/g),
      ([, line = '']) => line,
    );
    const lines = [...shown.map(patternOf), LAST_LINE].map((line) => `(?=[^]*^${line}$)`);
    const command = new Command('exec node --experimental-eventsource page.js', this.folder);
    try {
      await command.untilPrinted(new RegExp(`^${lines.join('')}`, 'm'));
    } finally {
      await command.stop();
    }
  }
}
