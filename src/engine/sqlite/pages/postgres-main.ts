/** The thread that talks to PostgreSQL for a replica, which waits for pages that it reads and not for saves. */

import { writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { printable } from '../../../base/text/printable.js';
import { describeFailure } from './postgres-connection.js';
import {
  type ReadAnswer,
  type ReadRequest,
  READS,
  type SaveRequest,
  SAVES,
  type ThreadAnswer,
  type ThreadData,
} from './postgres-messages.js';
import { PostgresTables } from './postgres-tables.js';
import { describeUrl } from './postgres-url.js';

const { reads, answered, ...place } = workerData as ThreadData;
const tables = new PostgresTables({ ...place, environment: process.env, warn });

/** Writes directly to stderr, because the log belongs to the main thread, which may be blocked in a read. */
function warn(words: string): void {
  try {
    writeSync(2, `${place.schema}: ${describeUrl(place.url)}: ${printable(words)}\n`);
  } catch {
    // A closed or full pipe must not end this thread.
  }
}

const failed = (error: unknown) => ({ kind: 'failed', message: describeFailure(error) }) as const;

function tell(answer: ThreadAnswer): void {
  parentPort?.postMessage(answer);
}

async function read({ numbers }: ReadRequest): Promise<ReadAnswer> {
  try {
    return { kind: 'pages', bytes: await tables.read(numbers) };
  } catch (error) {
    return failed(error);
  }
}

async function save(changes: SaveRequest): Promise<void> {
  try {
    await tables.save(changes);
    tell({ kind: 'saved' });
  } catch (error) {
    tell(failed(error));
  }
  wake(SAVES);
}

function wake(place: typeof READS | typeof SAVES): void {
  Atomics.add(answered, place, 1);
  Atomics.notify(answered, place);
}

reads.on('message', (request: ReadRequest) => {
  void read(request).then((answer) => {
    reads.postMessage(answer);
    wake(READS);
  });
});

parentPort?.on('message', (changes: SaveRequest | null) => {
  if (changes === null) void tables.close().finally(() => process.exit());
  else void save(changes);
});

try {
  const row = await tables.open();
  tell({ kind: 'opened', head: row?.head ?? null, pageCount: row?.page_count ?? 0 });
} catch (error) {
  tell(failed(error));
}
