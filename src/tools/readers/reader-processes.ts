/** Starts the processes that run a replica's long queries, and serves their requests for pages (rule A49). */

import { type ChildProcess, fork } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { ByteSource } from '../../base/byte-source.js';
import { thrownText } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import type { ReaderEvent, ReaderJob, Readers } from '../../platform/ports/readers.js';
import type { ReadersHost } from '../../server/shared/options.js';
import { READER_MAIN, type ReaderBuild, replacedFileOf } from './reader-build.js';
import {
  type FromReader,
  LIFELINE_FD,
  PAGES_FD,
  RANGE_BYTES,
  type ToReader,
  unpackEvent,
} from './reader-messages.js';

type Environment = Readonly<Record<string, string | undefined>>;

/** A reader without a job ends after this time, unless it is the warm one. */
const IDLE_MS = 60_000;

/** After a reader has failed to start, queries stay on the replica's thread for this long. */
const RETRY_MS = 60_000;

/** The variables from which hearsay takes keys and passwords. The service may need any other variable. */
const SECRETS =
  /^(?:HEARSAY_(?:CLUSTER_KEY|TOKEN_KEY|TOKEN|PROXY)|PG(?:PASSWORD|PASSFILE|SSLKEY)|AWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|WEB_IDENTITY_TOKEN_FILE|SHARED_CREDENTIALS_FILE))$/;

/** These options of Node.js would make a reader wait for a debugger, read the omitted variables again, or run other code. */
const OPTIONS_OF_REPLICA =
  /^(?:--(?:inspect|debug|env[-_]file|eval|print|input[-_]type)|-(?:e|p|pe)$)/;

interface Job {
  readonly view: ByteSource;
  readonly onEvent: (event: ReaderEvent) => void;
  resultsLeft: number;
}

interface Reader {
  readonly child: ChildProcess;
  isReady: boolean;
  job: Job | null;
  idleSinceMs: number;
}

export interface ReaderProcessesInit extends ReadersHost {
  readonly build: ReaderBuild;
  readonly environment: Environment;
}

export class ReaderProcesses implements Readers {
  isUsable = true;
  readonly #init: ReaderProcessesInit;
  readonly #readers = new Set<Reader>();
  #failedAtMs = 0;
  #isClosed = false;

  constructor(init: ReaderProcessesInit) {
    this.#init = init;
  }

  keepWarm(isWanted: boolean): void {
    const nowMs = performance.now();
    for (const reader of this.#readers) {
      const isSpare = !isWanted || !this.isUsable || this.#readers.size > 1;
      if (isSpare && reader.job === null && nowMs >= reader.idleSinceMs + IDLE_MS)
        this.#end(reader);
    }
    const isDue = this.isUsable ? isWanted : nowMs >= this.#failedAtMs + RETRY_MS;
    if (isDue && !this.#isClosed && this.#readers.size === 0) this.#start();
  }

  run({ view, ...rest }: ReaderJob, onEvent: Job['onEvent']): () => void {
    const job: Job = { view, onEvent, resultsLeft: rest.calls.length };
    const idle = [...this.#readers].filter((each) => each.job === null);
    const reader = idle.find(({ isReady }) => isReady) ?? idle[0] ?? this.#start();
    if (reader === null) {
      const timer = setImmediate(() => onEvent({ kind: 'lost', why: 'no reader can start' }));
      return () => clearImmediate(timer);
    }
    reader.job = job;
    reader.child.send({ job: { ...rest, length: view.length } } satisfies ToReader);
    return () => {
      if (reader.job === job) this.#end(reader);
    };
  }

  close(): void {
    this.#isClosed = true;
    for (const reader of this.#readers) this.#end(reader);
  }

  #start(): Reader | null {
    const { build, environment } = this.#init;
    try {
      const replaced = replacedFileOf(build);
      if (replaced !== undefined) throw new Error(`${replaced} has changed since the start`);
      const child = forkReader(environment);
      const reader: Reader = { child, isReady: false, job: null, idleSinceMs: performance.now() };
      child.on('error', (error) => this.#onLost(reader, thrownText(error)));
      child.on('exit', (status, signal) => this.#onLost(reader, signal ?? `exit status ${status}`));
      child.on('message', (message: FromReader) => this.#onMessage(reader, message));
      this.#servePages(reader);
      child.send({ build } satisfies ToReader);
      this.#readers.add(reader);
      return reader;
    } catch (error) {
      this.#onUnusable(thrownText(error));
      return null;
    }
  }

  #servePages(reader: Reader): void {
    const pages = reader.child.stdio[PAGES_FD] as Socket;
    // The reader's exit follows.
    pages.on('error', () => {});
    pages.on('readable', () => {
      const range = pages.read(RANGE_BYTES) as Buffer | null;
      if (range?.length !== RANGE_BYTES || reader.job === null) return;
      try {
        pages.write(reader.job.view.subarray(range.readDoubleLE(0), range.readDoubleLE(8)));
      } catch (error) {
        this.#onLost(reader, thrownText(error));
      }
    });
  }

  #onMessage(reader: Reader, message: FromReader): void {
    const { sink } = this.#init;
    if (!this.#readers.has(reader)) return;
    if (message.kind === 'say') sink.say(...message.line);
    else if (message.kind === 'ready') reader.isReady = this.isUsable = true;
    else if (message.kind === 'unloadable') {
      this.#onUnusable(message.why);
      this.#onLost(reader, message.why);
    } else this.#onEvent(reader, message.event, message.isLarge);
  }

  #onEvent(reader: Reader, packed: ReaderEvent, isLarge: boolean): void {
    const { job } = reader;
    if (job === null) return;
    let event: ReaderEvent;
    try {
      event = unpackEvent(packed);
    } catch (error) {
      return this.#onLost(reader, thrownText(error));
    }
    const isDone = event.kind === 'result' && --job.resultsLeft === 0;
    if (isDone) Object.assign(reader, { job: null, idleSinceMs: performance.now() });
    // A stop may have damaged the reader's SQLite.
    if (event.kind === 'overrun' || event.kind === 'lost' || (isDone && isLarge)) this.#end(reader);
    job.onEvent(event);
  }

  #onLost(reader: Reader, why: string): void {
    const { job, isReady } = reader;
    if (!this.#readers.has(reader)) return;
    this.#end(reader);
    // An operator's signal says nothing about the next start.
    if (!isReady && !['SIGKILL', 'SIGTERM', 'SIGINT', 'SIGHUP'].includes(why))
      this.#onUnusable(why);
    job?.onEvent({ kind: 'lost', why });
  }

  #onUnusable(why: string): void {
    const line = `long queries block this replica, because it cannot start a reader: ${why}; remove the cause, or restart the replica`;
    if (this.isUsable) this.#init.sink.say('warn', line);
    this.isUsable = false;
    this.#failedAtMs = performance.now();
  }

  #end(reader: Reader): void {
    reader.job = null;
    this.#readers.delete(reader);
    reader.child.kill('SIGKILL');
  }
}

/** A value may be the word after its option. Node.js would run a value without its option as the program. */
export function optionsForReader(words: readonly string[]): string[] {
  let isKept = true;
  return words.filter((word) => {
    if (word.startsWith('-')) isKept = !OPTIONS_OF_REPLICA.test(word);
    return isKept;
  });
}

function forkReader(environment: Environment): ChildProcess {
  const child = fork(READER_MAIN, [], {
    stdio: ['ignore', 'inherit', 'inherit', 'pipe', 'pipe', 'ipc'],
    serialization: 'advanced',
    env: Object.fromEntries(Object.entries(environment).filter(([name]) => !SECRETS.test(name))),
    // V8 cannot optimize a statement that is already running, so it must compile SQLite well at once.
    execArgv: [...optionsForReader(process.execArgv), '--no-liftoff'],
  });
  // If memory runs out, Linux then ends the reader before the replica.
  orElse(() => writeFileSync(`/proc/${child.pid}/oom_score_adj`, '1000'), undefined);
  const pipes = [PAGES_FD, LIFELINE_FD].map((fd) => child.stdio?.[fd] as Socket | undefined);
  pipes[1]?.on('error', () => {});
  for (const handle of [child, child.channel, ...pipes]) handle?.unref();
  return child;
}
