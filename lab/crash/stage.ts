/** The processes of one run, on one folder. They are the shipped command, and a program that uses the shipped library. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { until } from '../processes/until.js';
import type { Product } from './product.js';
import type { Failure, Recording } from './recording.js';
import { type Call, KV, RECEIPTS, type SaleKind, type SalesService } from './services.js';
import type { TillReading, TillRequest } from './till-main.js';
import { hasReceipt, sendReceipt } from './receipts.js';

const TILL = fileURLToPath(new URL('./till-main.js', import.meta.url));

/** The process whose files are under test. Its folder has this name too. */
export const SUBJECT = 'subject';

export const NAMES = [SUBJECT, 'first', 'second'] as const;
export type ProcessName = (typeof NAMES)[number];

const FINDS_DAMAGE = /damage|corrupt/i;
const REPORTS_FAILURE = /EIO|ENOSPC|Input\/output error|No space left/;

export interface Sale {
  readonly id: string;
  readonly times: number;
}

export interface StageInit {
  readonly product: Product;
  readonly root: string;
  /** Two for each name: for replicas, and for clients. */
  readonly ports: readonly number[];
  readonly recording: Recording | null;
  /** Hits the subject. */
  readonly failure: Failure | null;
  /** Distinguishes the updates of this run from all earlier updates. */
  readonly idPrefix: string;
}

/** A process has ended by itself, or a till's call has failed. */
export class Stopped extends Error {}

export class Stage {
  readonly #init: StageInit;
  readonly #running = new Map<ProcessName, ChildProcess>();
  readonly #outputs = new Map<ProcessName, string>();
  #stopped: Stopped | null = null;
  #lastRejection = '';
  #service = KV;
  #updates = 0;
  /** The ids of this run's acknowledged updates. */
  readonly acknowledged: string[] = [];

  constructor(init: StageInit) {
    this.#init = init;
  }

  get output(): string {
    return [...this.#outputs.values(), this.#lastRejection].join('');
  }

  get reportsDamage(): boolean {
    return FINDS_DAMAGE.test(this.output);
  }

  /** Whether all processes have been stopped. */
  get isIdle(): boolean {
    return this.#running.size === 0;
  }

  hasSent(id: string): boolean {
    return id.startsWith(`${this.#init.idPrefix}-`);
  }

  address(name: ProcessName, side: 'replicas' | 'clients' = 'replicas'): string {
    return `127.0.0.1:${this.#init.ports[2 * NAMES.indexOf(name) + (side === 'clients' ? 1 : 0)]}`;
  }

  /** Starts a replica with its front end. */
  serve(name: ProcessName, service: SalesService, flags: readonly string[]): void {
    const { product, root } = this.#init;
    this.#service = service;
    this.#spawn(name, [
      ...[product.command, 'serve', '--name', name, '--data', join(root, name)],
      ...[
        '--service',
        service.name === 'kv' ? 'kv' : product.service(service.name),
        '--client-listen',
        this.address(name, 'clients'),
      ],
      ...[
        '--log-dir',
        `${root}.logs`,
        '--gossip-log',
        'off',
        '--no-metrics',
        '--no-page',
        ...flags,
      ],
    ]);
  }

  /** Runs an operator's command at the front end of `name`. */
  async command(name: ProcessName, ...words: readonly string[]): Promise<void> {
    const all = [this.#init.product.command, ...words, '--frontend', this.address(name, 'clients')];
    const child = spawn(process.execPath, all, { stdio: 'ignore' });
    try {
      await this.until(`hearsay ${words.join(' ')}`, () => child.exitCode !== null);
      if (child.exitCode !== 0)
        throw this.#stopped ?? new Error(`hearsay ${words.join(' ')} failed`);
    } finally {
      child.kill('SIGKILL');
    }
  }

  /** Like `until`, but rejects with Stopped once a process has ended by itself. */
  until(what: string, look: () => boolean | Promise<boolean>): Promise<void> {
    return until(what, async () => {
      if (this.#stopped !== null) throw this.#stopped;
      return look();
    });
  }

  /** A process that has reported a failed write may retry only much later, so that ends the wait too. */
  says(name: ProcessName, text: string): Promise<void> {
    return this.until(`${name} to log "${text}"`, () => {
      const output = this.#outputs.get(name) ?? '';
      if (this.#init.failure !== null && REPORTS_FAILURE.test(output))
        throw new Stopped(`${name} has reported the failure`);
      return output.includes(text);
    });
  }

  /** Returns all sales, or null if the front end has no answer at present. */
  async sales(name: ProcessName, consistency: 'fresh' | 'causal'): Promise<readonly Sale[] | null> {
    const options = `consistency=${consistency}&copies=${consistency === 'causal' ? 1 : 2}`;
    const value = (await this.#post(name, this.#service.list, options))?.value;
    if (this.#service === RECEIPTS && value !== undefined) {
      const sales = value as Sale[];
      const found = await Promise.all(
        sales.map(({ id }) => hasReceipt(this.address(name, 'clients'), id)),
      );
      return sales.filter((_, at) => found[at]);
    }
    if (value === undefined || Array.isArray(value)) return (value as Sale[] | undefined) ?? null;
    const { rows } = value as { rows: [id: string, times: number][] };
    return rows.map(([id, times]) => ({ id, times }));
  }

  /** Sends updates one after the other, until so many are acknowledged. */
  async sell(name: ProcessName, count: number, kind: SaleKind = 'small'): Promise<void> {
    const send = async (): Promise<boolean> => {
      const id = this.#newId();
      const answer = await this.#post(name, this.#service.sell(kind, id), 'minCopies=1');
      if (
        answer !== null &&
        this.#service === RECEIPTS &&
        !(await sendReceipt(this.address(name, 'clients'), id))
      ) {
        // A replica outlives a failed write of a file.
        if (this.#init.failure !== null) throw new Stopped(`${name} has refused a file`);
        return false;
      }
      if (answer !== null) this.#acknowledge(id);
      return answer !== null;
    };
    for (let done = 0; done < count; done++)
      await this.until(`${name} to acknowledge a ${kind} update`, send);
  }

  async openTill(office: ProcessName | null): Promise<void> {
    if (!this.#running.has(SUBJECT)) this.#spawn(SUBJECT, [TILL, this.#init.product.tillLibrary]);
    const url = `ws://${this.address(office ?? SUBJECT, 'clients')}`;
    await this.askTill({
      kind: 'open',
      url,
      storage: join(this.#init.root, SUBJECT),
      hasRows: office !== null,
    });
  }

  async sellAtTill(count: number, bytes = 10): Promise<void> {
    for (let done = 0; done < count; done++) await this.sellAtOnce(1, bytes);
  }

  /** The till stores these updates with one write. */
  async sellAtOnce(count: number, bytes: number): Promise<void> {
    const ids = Array.from({ length: count }, () => this.#newId());
    await this.askTill({ kind: 'sell', ids, padding: 'x'.repeat(bytes) });
    for (const id of ids) this.#acknowledge(id);
  }

  async askTill(request: TillRequest): Promise<TillReading> {
    let reply = null as { value: TillReading; error?: string } | null;
    const till = this.#running.get(SUBJECT);
    till?.once('message', (message) => (reply = message as typeof reply)).send(request, () => {});
    await this.until(`the till to ${request.kind}`, () => reply !== null);
    if (reply === null || reply.error !== undefined)
      throw new Stopped(`the till cannot ${request.kind}: ${reply?.error}`);
    return reply.value;
  }

  /** Takes over the idle till of an earlier stage, which saves its start. */
  adoptTill(earlier: Stage): void {
    const till = earlier.#running.get(SUBJECT);
    if (till === undefined) return;
    earlier.#running.delete(SUBJECT);
    this.#running.set(SUBJECT, till);
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL', ...names: readonly ProcessName[]): Promise<void> {
    const stopped = names.length > 0 ? names : [...this.#running.keys()];
    const ends = stopped.map(async (name) => {
      const child = this.#running.get(name);
      this.#running.delete(name);
      if (child?.kill(signal) === true) await once(child, 'exit');
    });
    await Promise.all(ends);
  }

  #newId(): string {
    const id = `${this.#init.idPrefix}-${++this.#updates}`;
    this.#init.recording?.note('sent', id);
    return id;
  }

  #acknowledge(id: string): void {
    this.#init.recording?.note('acknowledged', id);
    this.acknowledged.push(id);
  }

  async #post(
    name: ProcessName,
    { route, args }: Call,
    options: string,
  ): Promise<{ value?: unknown } | null> {
    const url = `http://${this.address(name, 'clients')}/v1/${route}?${options}&user=admin&timeoutMs=3000`;
    try {
      const response = await fetch(url, { method: 'POST', body: JSON.stringify(args) });
      const answer = (await response.json()) as { value?: unknown };
      if (!response.ok)
        this.#lastRejection = `The last rejection by ${name}: ${JSON.stringify(answer)}\n`;
      return response.ok ? answer : null;
    } catch {
      return null;
    }
  }

  #spawn(name: ProcessName, words: readonly string[]): void {
    const { recording, failure } = this.#init;
    const env = { ...process.env, ...recording?.environment(name === SUBJECT ? failure : null) };
    const channel = words[0] === TILL ? 'ipc' : 'ignore';
    const child = spawn(process.execPath, words, {
      env,
      stdio: ['ignore', 'pipe', 'pipe', channel],
    });
    this.#running.set(name, child);
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (text: Buffer) =>
        this.#outputs.set(name, `${this.#outputs.get(name) ?? ''}${text.toString()}`),
      );
    child.on('close', (status, signal) => {
      if (this.#running.get(name) !== child) return;
      this.#running.delete(name);
      this.#stopped ??= new Stopped(`${name} has ended with ${status ?? signal}`);
    });
  }
}
