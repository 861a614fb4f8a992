/**
 * Keeps a service's state in PostgreSQL. SQLite reads pages synchronously, but the PostgreSQL client is
 * asynchronous. A worker thread therefore runs the client, and this thread blocks until the worker answers.
 */

import { once } from 'node:events';
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { FatalError } from '../../../base/errors.js';
import { hasCode } from '../../../platform/files/atomic-file.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import { blockWhile } from './block-while.js';
import { PAGE_BYTES, type PageChanges, type PageStore } from './page-file.js';
import { openPagedDatabase } from './paged-database.js';
import {
  type PostgresPlace,
  type ReadAnswer,
  type ReadRequest,
  READS,
  SAVES,
  type ThreadAnswer,
  type ThreadData,
} from './postgres-messages.js';
import { describeUrl } from './postgres-url.js';

/** Rejects with FatalError if PostgreSQL is unusable, or another process has the state open. */
export const openPostgresDatabase = async (place: PostgresPlace): Promise<StateDatabase> =>
  openPagedDatabase(await openPostgresStore(place));

const ENDED: ThreadAnswer = { kind: 'failed', message: 'the PostgreSQL worker thread has exited' };

const NO_DRIVER =
  'a state in PostgreSQL needs the package pg: run "npm install pg" in the project that has hearsay, ' +
  '"npm install --global pg" if hearsay is global, or "npm install" in a clone of hearsay';

/** Opens or creates the store. Rejects with FatalError. */
export async function openPostgresStore(place: PostgresPlace): Promise<PageStore> {
  const { port1: reads, port2 } = new MessageChannel();
  const answered = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  const workerData: ThreadData = { ...place, reads: port2, answered };
  const thread = new Worker(new URL('./postgres-main.js', import.meta.url), {
    workerData,
    transferList: [port2],
  });
  const store = new PostgresStore(
    thread,
    reads,
    answered,
    `${describeUrl(place.url)}, schema ${place.schema}`,
  );
  try {
    await store.open();
    return store;
  } catch (error) {
    store.close();
    throw hasCode(error, 'MODULE_NOT_FOUND') ? new FatalError(NO_DRIVER, { cause: error }) : error;
  }
}

class PostgresStore implements PageStore {
  readonly #thread: Worker;
  readonly #reads: MessageChannel['port1'];
  readonly #answered: Int32Array;
  readonly where: string;
  /** Number of saves started. */
  #saves = 0;
  head: Uint8Array | null = null;
  pageCount = 0;

  constructor(thread: Worker, reads: MessageChannel['port1'], answered: Int32Array, where: string) {
    this.#thread = thread;
    this.#reads = reads;
    this.#answered = answered;
    this.where = where;
  }

  async open(): Promise<void> {
    const answer = await this.#answer();
    if (answer.kind !== 'opened') throw this.#failure('open', answer);
    this.head = answer.head;
    this.pageCount = answer.pageCount;
  }

  read(first: number, count: number): readonly Uint8Array[] {
    return this.readScattered(Array.from({ length: count }, (_, index) => first + index));
  }

  readScattered(numbers: readonly number[]): readonly Uint8Array[] {
    const before = Atomics.load(this.#answered, READS);
    this.#reads.postMessage({ numbers } satisfies ReadRequest);
    blockWhile(this.#answered, READS, before);
    const { message } = receiveMessageOnPort(this.#reads) as { readonly message: ReadAnswer };
    if (message.kind === 'failed') throw this.#failure('read', message);
    const { bytes } = message;
    return Array.from({ length: bytes.length / PAGE_BYTES }, (_, index) =>
      bytes.slice(index * PAGE_BYTES, (index + 1) * PAGE_BYTES),
    );
  }

  async save(changes: PageChanges): Promise<void> {
    this.#saves += 1;
    this.#thread.postMessage(changes);
    const answer = await this.#answer();
    if (answer.kind !== 'saved') throw this.#failure('save', answer);
  }

  wait(): void {
    // Saves never overlap, so only the last can be running.
    blockWhile(this.#answered, SAVES, this.#saves - 1);
  }

  close(): void {
    this.#thread.postMessage(null);
    this.#reads.close();
  }

  async #answer(): Promise<ThreadAnswer> {
    const over = new AbortController();
    const { signal } = over;
    const ended = once(this.#thread, 'exit', { signal }).then(() => ENDED);
    ended.catch(() => {});
    try {
      const answers = once(this.#thread, 'message', { signal }) as Promise<[ThreadAnswer]>;
      return await Promise.race([answers.then(([answer]) => answer), ended]);
    } finally {
      over.abort();
    }
  }

  #failure(what: string, answer: ThreadAnswer | ReadAnswer): FatalError {
    const why = answer.kind === 'failed' ? answer.message : answer.kind;
    return new FatalError(`cannot ${what} the state in ${this.where}: ${why}`);
  }
}
