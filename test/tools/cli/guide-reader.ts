/**
 * Somebody who reads a page and does what it says: types its commands, changes files as its diffs show, and
 * compares what is printed. npm and npx are stand-ins that need no network: they install this very build.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { withFewerTrials } from '../../docs/fewer-trials.js';
import { read, ROOT } from '../../docs/pages.js';

const NPM = `#!/bin/sh
PATH="$PWD/node_modules/.bin:$PATH"
if [ "$1" = link ]; then
  ln -sfn '${ROOT}/dist/src/program/main.js' "$(dirname "$0")/hearsay"
elif [ "$1" = install ]; then
  mkdir -p node_modules/.bin
  ln -sfn '${ROOT}' node_modules/hearsay
  ln -sfn '${ROOT}/node_modules/zod' node_modules/zod
  ln -sfn '${ROOT}/dist/src/program/main.js' node_modules/.bin/hearsay
else
  exec $(node -p 'require("./package.json").scripts[process.argv[1]]' "$1")
fi
`;

const NPX = `#!/bin/sh
PATH="$PWD/node_modules/.bin:$PATH" exec "$@"
`;

/** The real launcher would build, and keep its data in this checkout. .ci/launch-line runs the real one. */
const LAUNCH = `#!/bin/sh
exec '${ROOT}/dist/src/program/main.js' up --data data "$@"
`;

const STARTS_CLUSTER = /^(npm start|\.\/launch\.sh|hearsay up)\b/;

interface Printed {
  readonly status: number | null;
  /** Of both outputs, as they came. */
  readonly text: string;
}

export class GuideReader {
  readonly #home = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-guide-')));
  #folder = join(this.#home, 'empty');
  /** What the first terminal runs. */
  #cluster: ChildProcess | null = null;

  constructor() {
    mkdirSync(this.#folder);
    for (const [name, text] of Object.entries({ npm: NPM, npx: NPX })) {
      mkdirSync(join(this.#home, 'bin'), { recursive: true });
      writeFileSync(join(this.#home, 'bin', name), text);
      chmodSync(join(this.#home, 'bin', name), 0o755);
    }
  }

  /** Makes the reader's folder look like a clone that is built. */
  enterClone(): void {
    writeFileSync(join(this.#folder, 'launch.sh'), LAUNCH, { mode: 0o755 });
    symlinkSync(join(ROOT, 'dist'), join(this.#folder, 'dist'));
  }

  /** Does all that stands in the page's blocks, one after the other. */
  async follow(page: string): Promise<void> {
    const text = read(page);
    for (const { 1: language, 2: block = '', index } of text.matchAll(BLOCK)) {
      const before = text.slice(0, index);
      if (language === 'sh') await this.#type(block);
      else if (language === 'console') await this.#compare(block);
      else if (language === 'js') writeFileSync(this.#fileNamedIn(before), withFewerTrials(block));
      else if (language === 'diff') this.#change(block, this.#fileNamedIn(before));
      // A `ts` block is part of an example that the page runs, and a `text` block is a drawing.
      else expect(language).to.be.oneOf(['ts', 'text']);
    }
  }

  async close(): Promise<void> {
    await this.#end();
    rmSync(this.#home, { recursive: true, force: true });
  }

  async #type(block: string): Promise<void> {
    for (const line of block.trimEnd().split('\n')) {
      const [, folder] = /^cd (\S+)$/.exec(line) ?? [];
      if (folder !== undefined) this.#folder = join(this.#folder, folder);
      else if (STARTS_CLUSTER.test(line)) await this.#start(line);
      else {
        const { status, text } = await this.#run(line);
        expect(status, `${line}: ${text}`).to.equal(0);
      }
    }
  }

  async #compare(block: string): Promise<void> {
    for (const command of block.split(/^\$ /m).slice(1)) {
      const [line = ''] = command.split('\n', 1);
      const { text } = await this.#run(line);
      expect(`${line}\n${text}`).to.equal(command);
    }
  }

  /** Returns the path of the file that the text names last. */
  #fileNamedIn(text: string): string {
    return join(this.#folder, [...text.matchAll(/`([\w-]+(?:\.test)?\.js)`/g)].at(-1)?.[1] ?? '');
  }

  #change(diff: string, path: string): void {
    const side = (other: string): string =>
      diff.replace(/^(.)(.*\n)/gm, (_, mark: string, line: string) => (mark === other ? '' : line));
    const parts = readFileSync(path, 'utf8').split(side('+'));
    expect(parts, `${path} has these lines once:\n${side('+')}`).to.have.length(2);
    writeFileSync(path, withFewerTrials(parts.join(side('-'))));
  }

  async #start(line: string): Promise<void> {
    await this.#end();
    const cluster = this.#spawn(line);
    this.#cluster = cluster;
    await new Promise<void>((resolve, reject) => {
      let text = '';
      cluster.stderr?.on('data', (chunk: string) => {
        text += chunk;
        if (/^ready$/m.test(text)) resolve();
      });
      cluster.once('close', () => reject(new Error(`${line} ended: ${text}`)));
    });
  }

  /** As `q` does in the client. */
  async #end(): Promise<void> {
    const cluster = this.#cluster;
    if (cluster === null || cluster.exitCode !== null) return;
    const ended = new Promise((resolve) => cluster.once('close', resolve));
    cluster.stdin?.end();
    await ended;
  }

  #run(line: string): Promise<Printed> {
    const child = this.#spawn(`{ ${line}\n} 2>&1`);
    child.stdin?.end();
    let text = '';
    child.stdout?.on('data', (chunk: string) => (text += chunk));
    return new Promise((resolve) => {
      child.once('close', (status) => resolve({ status, text }));
    });
  }

  #spawn(line: string): ChildProcess {
    const { PATH = '', ...environment } = process.env;
    const firstPort = Number(environment['HEARSAY_FIRST_PORT']);
    const local = line.replace(/(?<=127\.0\.0\.1:)71\d\d/g, (port) =>
      String(firstPort + Number(port) - 7100),
    );
    const child = spawn('bash', ['-c', local], {
      cwd: this.#folder,
      env: {
        ...environment,
        PATH: `${join(this.#home, 'bin')}:${PATH}`,
        XDG_DATA_HOME: join(this.#home, 'data'),
      },
    });
    child.stdout.setEncoding('utf8');
    child.stderr.setEncoding('utf8');
    return child;
  }
}

const BLOCK = /^```(\w*)\n(.*?)^```$/gms;
