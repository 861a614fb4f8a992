/** One child process that runs the functions of jobs. */

import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { JobContext } from '../../engine/service/index.js';
import { afterRunning } from '../cli/running-time.js';
import { optionsForReader } from '../readers/reader-processes.js';
import type { CompiledService } from '../service-file/compiled.js';
import { LOAD_LIMIT_MS } from '../service-file/own-service.js';
import type { FromJobs, ToJobs } from './job-messages.js';
import { packError, unpackError } from './sent-errors.js';

const JOB_MAIN = fileURLToPath(new URL('./job-main.js', import.meta.url));

/** A job that ignores its signal for this long ends with its process, once the other jobs there have ended. */
const STUCK_MS = 5000;

interface Run extends PromiseWithResolvers<void> {
  readonly context: JobContext;
}

export class JobProcess {
  /** Resolves with the names of the functions. */
  readonly loaded: Promise<readonly string[]>;
  /** False once further jobs need another process. */
  isUsable = true;
  readonly #child: ChildProcess;
  readonly #loading = Promise.withResolvers<readonly string[]>();
  readonly #runs = new Map<number, Run>();
  #lastRun = 0;
  #ending: Error | null = null;

  constructor(compiled: CompiledService) {
    this.#child = fork(JOB_MAIN, [], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      serialization: 'advanced',
      execArgv: optionsForReader(process.execArgv),
    });
    this.#child.on('message', (message: FromJobs) => this.#onMessage(message));
    this.#child.on('error', (error) => this.end(error));
    // Unlike `exit`, this event follows the last message.
    this.#child.on('close', (status, signal) =>
      this.end(new Error(`the process of the jobs ended with ${signal ?? `status ${status}`}`)),
    );
    const cancel = afterRunning(LOAD_LIMIT_MS, () =>
      this.end(new Error(`it is still loading after ${LOAD_LIMIT_MS / 1000} s`)),
    );
    this.loaded = this.#loading.promise.finally(cancel);
    this.#send({ kind: 'load', compiled });
  }

  async run(name: string, args: unknown, context: JobContext): Promise<void> {
    await this.loaded;
    const { signal, idempotencyKey, attempt, user, atMs } = context;
    signal.throwIfAborted();
    if (this.#ending !== null) throw this.#ending;
    const run = ++this.#lastRun;
    const ending = Promise.withResolvers<void>();
    this.#send({ kind: 'run', run, name, args, context: { idempotencyKey, attempt, user, atMs } });
    this.#runs.set(run, { ...ending, context });
    signal.addEventListener('abort', () => {
      this.#send({ kind: 'abort', run, error: packError(signal.reason) });
      setTimeout(() => this.#abandon(run), STUCK_MS).unref();
    });
    return ending.promise;
  }

  /** Kills the process, and fails its jobs. */
  end(cause = new Error('the front end is stopping')): void {
    this.isUsable = false;
    this.#ending ??= cause;
    this.#child.kill('SIGKILL');
    this.#loading.reject(this.#ending);
    for (const { reject } of this.#runs.values()) reject(this.#ending);
    this.#runs.clear();
  }

  #abandon(run: number): void {
    if (!this.#runs.has(run)) return;
    this.isUsable = false;
    this.#onEnded(run, new Error('the job has ignored its signal'));
  }

  #onEnded(run: number, error: Error | undefined): void {
    const ended = this.#runs.get(run);
    this.#runs.delete(run);
    if (error === undefined) ended?.resolve();
    else ended?.reject(error);
    if (!this.isUsable && this.#runs.size === 0) this.end();
  }

  #onMessage(message: FromJobs): void {
    switch (message.kind) {
      case 'loaded':
        return this.#loading.resolve(message.names);
      case 'broken':
        return this.end(unpackError(message.error));
      case 'ended':
        return this.#onEnded(message.run, message.error && unpackError(message.error));
      case 'call':
        return void this.#answer(message);
    }
  }

  async #answer({
    run,
    call,
    method,
    name,
    args,
  }: Extract<FromJobs, { kind: 'call' }>): Promise<void> {
    try {
      const context = this.#runs.get(run)?.context;
      if (context === undefined)
        throw new Error(`the job has ended before its ${method}: await that call`);
      const value = await context[method](name, JSON.parse(args) as Record<string, unknown>);
      this.#send({ kind: 'answer', call, value });
    } catch (error) {
      this.#send({ kind: 'answer', call, error: packError(error) });
    }
  }

  /** The event `close` reports a process that has ended. */
  #send(message: ToJobs): void {
    this.#child.send(message, () => {});
  }
}
