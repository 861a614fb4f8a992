/** Imports files into a running cluster: checks all rows, and then sends them with their parents first (rule N21). */

import { tmpdir } from 'node:os';
import { HearsayError } from '../../base/errors.js';
import { counted } from '../../base/text/phrases.js';
import type { RecordOptions } from '../../platform/ports/source.js';
import type { MergedTable, MergedTables } from '../../engine/merged/index.js';
import { openScratchDatabase } from '../../engine/sqlite/index.js';
import { pause } from '../../platform/runtime/retry.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { batchesOf } from './batches.js';
import { ClusterRows, type ImportClient } from './cluster-rows.js';
import { Findings } from './findings.js';
import { findInputs } from './inputs.js';
import { Names, type Rename } from './names.js';
import { assign, InputReader } from './read-inputs.js';
import { RelationCheck } from './relations.js';
import { RowOrder } from './row-order.js';
import type { ScratchDatabase, StagedRow, StagedTable } from './stage.js';

export interface ImportRequest {
  readonly path: string;
  readonly service: string;
  readonly tables: MergedTables;
  /** The only table to fill. */
  readonly table: string | undefined;
  readonly renames: readonly Rename[];
  readonly notation: RecordOptions;
  /** Stores the bytes of the rows' files, and returns the lines to print. Absent if the import has no such folder. */
  readonly storeFiles: (() => Promise<string[]>) | undefined;
  readonly isDryRun: boolean;
}

interface World {
  readonly scheduler: Scheduler;
  readonly print: (line: string) => void;
  /** Runs `work` with a display of its progress, from 0 to 1. */
  readonly showing: <Result>(
    verb: string,
    work: (onProgress: (done: number) => void) => Promise<Result>,
  ) => Promise<Result>;
}

/** The part of the check's progress that reading takes. */
const READING_SHARE = 0.8;

/** The longest time without a turn of the event loop, in which the client answers pings. */
const BUSY_MS = 200;

/** Returns the summary. Throws HearsayError INVALID, before any row is written, if a row has a fault. */
export async function importRows(
  client: ImportClient,
  request: ImportRequest,
  world: World,
): Promise<string> {
  const cleanUps: (() => void)[] = [];
  try {
    const cluster = new ClusterRows(client);
    const { tables, order } = await check(cluster, request, world, (each) => cleanUps.push(each));
    if (request.isDryRun)
      return summaryOf(tables, ({ count, present }) => count - present, ['would add', 'skip']);
    // The files go first, so that no row shows without its bytes.
    const stored = (await request.storeFiles?.()) ?? [];
    const added = await world.showing('importing', (onProgress) =>
      send(cluster, tables, order, onProgress),
    );
    const summary = summaryOf(tables, ({ table }) => added.get(table) ?? 0, ['added', 'skipped']);
    return [summary, ...stored].join('\n');
  } finally {
    for (const cleanUp of cleanUps) cleanUp();
  }
}

async function check(
  cluster: ClusterRows,
  request: ImportRequest,
  { print, showing, scheduler }: World,
  onEnd: (cleanUp: () => void) => void,
): Promise<{ tables: readonly StagedTable[]; order: RowOrder }> {
  const { path, service, notation, isDryRun } = request;
  const found = await findInputs(path, notation, onEnd);
  const [names, findings] = [
    new Names(request.renames, notation.ignore),
    new Findings(found.inputs),
  ];
  const assignments = assign(found, request.tables, request.table, names, findings);
  cluster.expectService(service);
  if (!isDryRun) await cluster.expectWritable();
  await cluster.expectTables(assignments.map(({ table }) => table));

  const { database, release } = await openScratchDatabase(tmpdir());
  onEnd(() => database.close());
  onEnd(release);
  database.begin();
  const reader = new InputReader(
    database as ScratchDatabase,
    names,
    findings,
    request.storeFiles !== undefined,
  );
  const checkAll = async (onProgress: (done: number) => void): Promise<void> => {
    let restedAtMs = scheduler.monotonicMs();
    const step = async (done: number): Promise<void> => {
      onProgress(Math.min(done, 0.99));
      if (scheduler.monotonicMs() - restedAtMs < BUSY_MS) return;
      await pause(scheduler, 1);
      restedAtMs = scheduler.monotonicMs();
    };
    for (const done of reader.read(assignments)) await step(READING_SHARE * done);
    for await (const done of new RelationCheck(reader.staged, cluster, findings).run())
      await step(READING_SHARE + (1 - READING_SHARE) * done);
    onProgress(1);
  };
  await showing('checking', checkAll);

  const tables = [...reader.staged.values()];
  const order = new RowOrder(tables);
  for (const { origin, rows } of order.longCycles())
    findings.faultAt(
      origin,
      `${rows} rows refer to each other in a cycle, which fits into no update: leave one of their references empty, and set it afterwards`,
    );
  findings.conclude(print);
  return { tables, order };
}

/** Sends one batch at a time, so that parents arrive first, and other clients wait for one batch at most. */
async function send(
  cluster: ClusterRows,
  tables: readonly StagedTable[],
  order: RowOrder,
  onProgress: (done: number) => void,
): Promise<ReadonlyMap<MergedTable, number>> {
  const total = tables.reduce((sum, { count, present }) => sum + count - present, 0);
  const added = new Map<MergedTable, number>();
  let sent = 0;
  for (const batch of batchesOf(order.groups())) {
    const byTable = rowsByTable(batch);
    const counts = await cluster
      .add([...byTable].map(([{ name }, rows]) => ({ name, rows })))
      .catch((error: unknown) => {
        throw error instanceof HearsayError ? interruption(error, sent, total) : error;
      });
    for (const [at, table] of [...byTable.keys()].entries())
      added.set(table, (added.get(table) ?? 0) + (counts[at] ?? 0));
    onProgress((sent += batch.length) / total);
  }
  return added;
}

function rowsByTable(batch: readonly StagedRow[]): ReadonlyMap<MergedTable, unknown[]> {
  const byTable = new Map<MergedTable, unknown[]>();
  for (const { table, json } of batch) {
    if (!byTable.has(table)) byTable.set(table, []);
    byTable.get(table)?.push(JSON.parse(json));
  }
  return byTable;
}

const interruption = (cause: HearsayError, sent: number, total: number): HearsayError =>
  new HearsayError(
    cause.code,
    `${cause.message}; the import has stopped after ${sent} of ${counted(total, 'row')}, and a repeat adds only the missing rows`,
    { cause },
  );

const summaryOf = (
  tables: readonly StagedTable[],
  addedTo: (staged: StagedTable) => number,
  [add, skip]: readonly [string, string],
): string =>
  tables
    .map((staged) => {
      const [added, skipped] = [addedTo(staged), staged.count - addedTo(staged)];
      return `${staged.table.name}: ${add} ${counted(added, 'row')}, ${skip} ${counted(skipped, 'existing row')}`;
    })
    .join('\n');
