/** The process of a reader (rule A49). It loads the service, and runs one job at a time on pages that it requests. */

import { readSync, writeSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { thrownText } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { Service } from '../../engine/service/define.js';
import { StatementWarnings, withLoggedLeftovers } from '../../engine/execution/index.js';
import {
  omitNotices,
  residentOrPeakBytes,
  shieldProcess,
  threadWatchdog,
} from '../../engine/limits/index.js';
import { allowMoreMemory, awaitingStorage, shielded } from '../../engine/environment/index.js';
import { openView } from '../../engine/sqlite/index.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { ReaderEvent } from '../../platform/ports/readers.js';
import type { Watchdog } from '../../platform/ports/watchdog.js';
import { RealScheduler } from '../../platform/runtime/system.js';
import { readView } from '../../server/replica/work/view-reader.js';
import { cachedView } from './cached-view.js';
import { loadBuild, type ReaderBuild } from './reader-build.js';
import {
  type FromReader,
  type JobMessage,
  LIFELINE_FD,
  PAGES_FD,
  packEvent,
  type ToReader,
} from './reader-messages.js';

/** SQLite's cache, the cache of its file, and the garbage of both. A replica has these before a query begins. */
const PAGE_CACHES_BYTES = 160 * 1024 * 1024;
/** A page passes through so many buffers. */
const COPIES_OF_PAGE = 5;

/** WebAssembly never returns memory, so a larger reader ends with its job. */
const IDLE_BYTES = 512 * 1024 * 1024;

/** Uses the parts of SQLite that most reports need, so that their compilation does not count for the first query. */
const WARM_UP = `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100)
  SELECT i % 7, count(*), sum(i) FROM n WHERE i || '' > '1' GROUP BY 1 ORDER BY 3 LIMIT 1`;

/**
 * A busy main thread notices nothing, so another thread waits for the end of the replica. That thread must not block in a
 * read, because an exit of this process waits for it.
 */
const LIFELINE = `new (require('node:net').Socket)({ fd: ${LIFELINE_FD}, writable: false })
  .on('error', () => {}).on('close', () => process.kill(process.pid, 'SIGKILL')).resume();`;

const channel = process.send?.bind(process);
// The service's file must not take this process for a worker of its own program.
Reflect.deleteProperty(process, 'send');
const send = (message: FromReader): void => void shielded(() => channel?.(message));
const report = (event: ReaderEvent): void =>
  send({ kind: 'event', event: packEvent(event), isLarge: residentOrPeakBytes() > IDLE_BYTES });
const sink: Pick<EventSink, 'say'> = { say: (...line) => send({ kind: 'say', line }) };
const warnings = new StatementWarnings((warning, topic) => sink.say('warn', warning, topic));
const scheduler = new RealScheduler();

new Worker(LIFELINE, { eval: true, execArgv: [], env: {} }).unref();
shieldProcess();
omitNotices();
const thread = threadWatchdog();

function fetchRange(start: number, end: number): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(end - start);
  try {
    writeSync(PAGES_FD, Float64Array.of(start, end));
    for (let at = 0; at < bytes.length;) {
      const count = readSync(PAGES_FD, bytes, at, bytes.length - at, null);
      if (count === 0) throw new Error('the replica has ended');
      at += count;
    }
  } catch {
    // Service code could catch an error, and may not call `process.exit`.
    process.kill(process.pid, 'SIGKILL');
  }
  return bytes;
}

/** A state in memory has no waits for pages, so they must not count here. */
const watchdog: Watchdog = {
  spareBytes: thread.spareBytes,
  supervise: (batch) => thread.supervise(batch),
  limit: (allowance, work) => thread.limit({ ...allowance, countsStorage: false }, work),
};

async function load(build: ReaderBuild): Promise<Service> {
  const service = withLoggedLeftovers(await loadBuild(build), sink);
  const database = await openView(new Uint8Array(), true);
  database.all(WARM_UP);
  database.close();
  return service;
}

async function run(service: Service, { calls, length, isInMemory }: JobMessage): Promise<void> {
  const cacheBytes = isInMemory ? length : Math.min(length, LIMITS.readerCacheBytes);
  // The caches of pages do not count as the query's memory.
  let uncountedBytes = cacheBytes + PAGE_CACHES_BYTES;
  const subarray = (start: number, end: number): Uint8Array => {
    const bytes = Math.min(uncountedBytes, COPIES_OF_PAGE * (end - start));
    uncountedBytes -= bytes;
    allowMoreMemory(bytes);
    return awaitingStorage(() => fetchRange(start, end));
  };
  const view = cachedView({ length, subarray }, cacheBytes);
  const database = warnings.observe(await openView(view, isInMemory));
  readView({ service, database, scheduler, watchdog, report }, calls);
}

let loading: Promise<Service> | null = null;
process.on('message', (message: ToReader) => {
  if ('build' in message) {
    loading = load(message.build);
    loading.then(
      () => send({ kind: 'ready' }),
      (error: unknown) => send({ kind: 'unloadable', why: thrownText(error) }),
    );
    return;
  }
  loading
    ?.then((service) => run(service, message.job))
    .catch((error: unknown) => report({ kind: 'lost', why: thrownText(error) }));
});
