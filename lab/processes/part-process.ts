/**
 * One replica or front end: a real process of the real program, and the one after it when it is started
 * again with the same words. Ends with this process, for it holds the other end of its channel.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import {
  type ChildMessage,
  describeEnding,
  type Ending,
} from '../../src/tools/cluster/child-process.js';
import { PROGRAM } from '../../src/tools/cli/package.js';
import type { Credentials } from './credentials.js';
import { until } from './until.js';

/** A process that was asked to end and is still there then is broken; it is killed. */
const END_PATIENCE_MS = 30_000;

/** The same for one that has to find out by itself that it must end, however busy the machine is. */
const DOOMED_MS = 90_000;

/** Between two looks whether it is ready: each is a request that it has to answer. */
const READY_LOOK_MS = 50;
/** Each check reads the whole log. */
const LOG_LOOK_MS = 50;

/** Somebody who judges whatever a part does. */
export interface PartWatch {
  /** Tells the story. */
  readonly note: (what: string) => void;
  /** Told in words what must not be: that it ends when nobody ended it, or prints what no fault explains. */
  readonly onProblem: (problem: string) => void;
}

const NOBODY: PartWatch = { note: () => {}, onProblem: () => {} };

export interface PartProcessInit {
  readonly name: string;
  readonly role: 'replica' | 'frontend';
  /** `HOST:PORT` at which it listens. */
  readonly address: string;
  readonly words: readonly string[];
  /** The file that it logs to. */
  readonly log: string;
  /** For HTTP requests to a secure process. @default null */
  readonly credentials?: Credentials | null;
  /** @default nobody */
  readonly watch?: PartWatch;
}

/** How a process ended, and what it printed. */
export interface PartEnding extends Ending {
  readonly stderr: string;
}

/** What its end would be, were it to come now. */
type Prospect = 'none' | 'killed' | 'asked' | 'full-disk';

export class PartProcess {
  readonly name: string;
  readonly role: 'replica' | 'frontend';
  readonly address: string;
  readonly #words: readonly string[];
  readonly #log: string;
  readonly #credentials: Credentials | null;
  readonly #watch: PartWatch;
  #child: ChildProcess | null = null;
  #ended: Promise<PartEnding> | null = null;
  #prospect: Prospect = 'none';
  #isFrozen = false;
  /** The process that runs has served. */
  #hasListened = false;
  #stderr = '';
  #told = '';
  #starts = 0;

  constructor({
    name,
    role,
    address,
    words,
    log,
    credentials = null,
    watch = NOBODY,
  }: PartProcessInit) {
    this.name = name;
    this.role = role;
    this.address = address;
    this.#words = words;
    this.#log = log;
    this.#credentials = credentials;
    this.#watch = watch;
  }

  /** Null while it does not run. */
  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  get isFrozen(): boolean {
    return this.#isFrozen;
  }

  /** After the first. */
  get restarts(): number {
    return Math.max(0, this.#starts - 1);
  }

  /** What it has printed since its start, and told its launcher, which would print it. */
  get printed(): string {
    return this.#stderr + this.#told;
  }

  /** Starts it, with more words for this time. */
  start(...more: readonly string[]): void {
    this.startBy([], ...more);
  }

  /** Starts it by another program, which is given Node's path and all that follows. */
  startBy(starter: readonly string[], ...more: readonly string[]): void {
    if (this.#child !== null) throw new Error(`${this.name} runs already`);
    this.#starts++;
    this.#prospect = 'none';
    this.#hasListened = false;
    this.#stderr = this.#told = '';
    const command = [...starter, process.execPath, PROGRAM, ...this.#words, ...more];
    const child = spawn(command[0] ?? '', command.slice(1), {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#child = child;
    this.#watch.note(`${[this.name, ...more].join(' ')} starts as process ${child.pid}`);
    child.stderr?.setEncoding('utf8').on('data', (text: string) => this.#onPrinted(text));
    child.on('message', (message) => this.#onMessage(message as ChildMessage));
    child.on('error', (error) => this.#watch.onProblem(`${this.name}: ${error.message}`));
    this.#ended = new Promise((resolve) => {
      child.once('close', (exitStatus, signal) => {
        this.#onEnd({ exitStatus, signal });
        resolve({ exitStatus, signal, stderr: this.#stderr });
      });
    });
  }

  /** Waits until it says that nothing is missing. */
  async ready(patienceMs?: number): Promise<void> {
    const look = async (): Promise<boolean> => {
      if (this.#child === null) throw new Error(`${this.name} ended: ${this.printed}`);
      // Before it listens there is nobody to ask.
      return this.#hasListened && (await this.readiness()) === 'ready';
    };
    await until(`${this.name} to be ready`, look, READY_LOOK_MS, patienceMs);
  }

  /** What it says of its being ready, `ready` or what it waits for; empty while it does not answer. */
  async readiness(): Promise<string> {
    return (await this.#get('/readyz').catch(() => '')).trim();
  }

  /** kill -9; resolves when it is gone. */
  async kill(): Promise<void> {
    await this.#endedBy('killed', (child) => child.kill('SIGKILL'));
  }

  /** SIGTERM, as for a restart; resolves when it is gone. */
  async end(): Promise<PartEnding> {
    await this.#endedBy('asked', (child) => child.kill('SIGTERM'));
    return this.ended();
  }

  /** Resolves when the last process that was started is gone, by itself or because it takes far too long. */
  async ended(): Promise<PartEnding> {
    if (this.#ended === null) throw new Error(`${this.name} was never started`);
    const late = setTimeout(() => this.#child?.kill('SIGKILL'), DOOMED_MS);
    const ending = await this.#ended;
    clearTimeout(late);
    return ending;
  }

  /**
   * What is done now leaves it no disk to write to; resolves when it is gone. Answers whether it ended
   * by itself: one that has nothing to write never notices.
   */
  async starve(takeDisk: (pid: number) => void): Promise<boolean> {
    return this.#endedBy('full-disk', ({ pid = 0 }) => takeDisk(pid));
  }

  /** Somebody else sees to it that it ends by itself; resolves when it is gone. */
  async leaves(): Promise<void> {
    await this.#endedBy('asked', () => {});
  }

  /** SIGSTOP: it does nothing any more, and its connections stay. */
  freeze(): void {
    this.#isFrozen = this.#child?.kill('SIGSTOP') ?? false;
  }

  thaw(): void {
    this.#child?.kill('SIGCONT');
    this.#isFrozen = false;
  }

  /** Without waiting for anything: this process ends. */
  killNow(): void {
    this.#child?.kill('SIGKILL');
  }

  /** A figure of its /metrics. */
  async metric(name: string): Promise<number> {
    return (await this.metrics())(name);
  }

  /** Reads /metrics once, and returns a lookup. */
  async metrics(): Promise<(name: string) => number> {
    const figures = await this.#get('/metrics');
    return (name) => {
      const value = new RegExp(`^${name}(?:\\{[^}]*\\})? (\\S+)`, 'm').exec(figures)?.[1];
      if (value === undefined) throw new Error(`${this.name} has no metric ${name}`);
      return Number(value);
    };
  }

  async #get(path: string): Promise<string> {
    if (this.#credentials === null) return (await fetch(`http://${this.address}${path}`)).text();
    const { tls, adminToken } = this.#credentials;
    const headers = { authorization: `Bearer ${adminToken}` };
    const asked = get(`https://${this.address}${path}`, { ...tls, headers, agent: false });
    const [answer] = (await once(asked, 'response')) as [IncomingMessage];
    return text(answer);
  }

  /** All that it has logged, over all its starts, one line a message. */
  get said(): string {
    if (!existsSync(this.#log)) return '';
    const lines = readFileSync(this.#log, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => (JSON.parse(line) as { msg: string }).msg).join('\n');
  }

  /** Waits until its log says this, which was not in the part before `from`. */
  async says(pattern: RegExp, from = 0): Promise<void> {
    const look = () => pattern.test(this.said.slice(from));
    await until(`${this.name} to log ${pattern}`, async () => look(), LOG_LOOK_MS).catch(
      (error: Error) => {
        throw new Error(`${error.message}; it says: ${this.said.slice(from).slice(-2000)}`);
      },
    );
  }

  /** Resolves when it is gone; answers whether it took no violence. */
  async #endedBy(prospect: Prospect, act: (child: ChildProcess) => void): Promise<boolean> {
    const child = this.#child;
    if (child === null) return false;
    this.#prospect = prospect;
    const late = setTimeout(() => {
      if (prospect === 'asked') {
        this.#watch.onProblem(`${this.name} does not end when it is asked to`);
      }
      this.#prospect = 'killed';
      child.kill('SIGKILL');
    }, END_PATIENCE_MS);
    act(child);
    await this.#ended;
    clearTimeout(late);
    return this.#prospect === prospect;
  }

  #onEnd(ending: Ending): void {
    this.#child = null;
    this.#isFrozen = false;
    const expected: Readonly<Record<Prospect, boolean>> = {
      none: false,
      killed: ending.signal === 'SIGKILL',
      // Until it listens to signals, the system ends it in its place.
      asked: ending.exitStatus === 0 || (!this.#hasListened && ending.signal === 'SIGTERM'),
      'full-disk': ending.exitStatus === 4,
    };
    if (expected[this.#prospect]) return;
    this.#watch.onProblem(`${this.name} ${describeEnding(ending)} (${this.#prospect})`);
  }

  #onPrinted(text: string): void {
    this.#stderr += text;
    // It prints only what somebody has to know: nothing, as long as its disk is not full.
    if (this.#prospect === 'full-disk') return;
    this.#watch.onProblem(`${this.name} printed: ${text.trim()}`);
  }

  #onMessage(message: ChildMessage): void {
    this.#told += `${JSON.stringify(message)}\n`;
    if (message.kind === 'listening') this.#hasListened = true;
    else if (message.kind === 'cannot-start') {
      this.#watch.onProblem(`${this.name} cannot start: ${message.obstacle.message}`);
    }
  }
}
