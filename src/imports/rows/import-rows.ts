/** Imports files into declared tables: checks all rows, and then sends them with their parents first (rule N21). */

import { describeBytes } from '../../base/bytes.js';
import { HearsayError } from '../../base/errors.js';
import type { ImportProgress } from '../../base/import-update.js';
import { counted } from '../../base/text/phrases.js';
import type { MergedTable } from '../../engine/merged/index.js';
import { IMPORTS_NOTE, PLAIN_TABLES_NOTE } from '../../engine/recorded/index.js';
import type { Service } from '../../engine/service/define.js';
import { openScratchDatabase } from '../../engine/sqlite/index.js';
import type { RecordOptions } from '../../platform/ports/source.js';
import { batchesOf, entriesOf } from './batches.js';
import { ClusterRows } from './cluster-rows.js';
import type { Destination } from './destination.js';
import { Findings } from './findings.js';
import { growthBy } from './growth.js';
import { findInputs } from './inputs.js';
import { Names, type Rename } from './names.js';
import { assign, InputReader } from './read-inputs.js';
import { RelationCheck } from './relations.js';
import { RowOrder } from './row-order.js';
import type { ScratchDatabase, StagedTable } from './stage.js';

export interface ImportRequest {
  readonly path: string;
  readonly service: Service;
  readonly notation: RecordOptions;
  readonly renames: readonly Rename[];
  /** The only table to fill. */
  readonly table?: string | undefined;
  /** Whether the values pass the schemas. @default those of an export do not */
  readonly values?: 'input' | 'stored' | undefined;
  /** The values of an export have the form that the service's conversions give. */
  readonly isConverted?: boolean;
  readonly replaces?: boolean;
  /** Also adds the rows that were removed after an earlier run of this import. */
  readonly isAgain?: boolean;
  readonly isDryRun?: boolean;
  /** Stores the bytes of the rows' files, and returns the lines to print. Absent if the import has no such folder. */
  readonly storeFiles?: (() => Promise<string[]>) | undefined;
}

interface World {
  /** For the checked rows. */
  readonly folder: string;
  readonly print: (line: string) => void;
  /** Runs `work` with a display of its progress, from 0 to 1. The promise of `onProgress` lets other work run. */
  readonly showing: <Result>(
    verb: string,
    work: (onProgress: (done: number) => Promise<void>) => Promise<Result>,
  ) => Promise<Result>;
}

interface Checked {
  readonly tables: readonly StagedTable[];
  readonly order: RowOrder;
  readonly progress: ImportProgress;
}

/** The part of the check's progress that reading takes. */
const READING_SHARE = 0.8;

/** An import leaves this part of the quota to other updates, and to the error of its estimate. */
const SPARED_SHARE = 0.1;

/** Returns the lines of the summary. Throws HearsayError, before any row is written, if a row has a fault or the rows cannot fit. */
export async function importRows(
  destination: Destination,
  request: ImportRequest,
  world: World,
): Promise<string[]> {
  using resources = new DisposableStack();
  const checked = await check(destination, request, world, resources);
  const { tables } = checked;
  await expectRoom(destination, tables, request.service);
  if (request.isDryRun)
    return tables.map((staged) =>
      summaryOf(
        staged,
        { added: staged.countOf('new'), changed: staged.countOf('changed') },
        request,
      ),
    );
  // The files go first, so that no row shows without its bytes.
  const stored = (await request.storeFiles?.()) ?? [];
  const written = await world.showing('importing', (onProgress) =>
    send(destination, checked, onProgress),
  );
  return [
    ...tables.map((staged) => summaryOf(staged, written.get(staged.table.name), request)),
    ...stored,
  ];
}

async function check(
  destination: Destination,
  request: ImportRequest,
  world: World,
  resources: DisposableStack,
): Promise<Checked> {
  const { path, service, notation, values, replaces = false, isDryRun = false } = request;
  const found = await findInputs(path, notation, resources);
  const [names, findings] = [
    new Names(request.renames, notation.ignore),
    new Findings(found.inputs),
  ];
  const assignments = assign(found, service.recording.tables, request.table, names, findings);
  const wish = {
    values,
    replaces,
    service,
    isConverted: request.isConverted === true,
    hasFiles: request.storeFiles !== undefined,
  };
  await destination.expectFit(
    assignments.map(({ table }) => table),
    { isDryRun },
  );

  const { database, release } = await openScratchDatabase(world.folder);
  resources.defer(release);
  resources.defer(() => database.close());
  database.begin();
  const reader = new InputReader(database as ScratchDatabase, names, findings, wish);
  const cluster = new ClusterRows(destination);
  const checked = await world.showing('checking', async (onProgress) => {
    const step = (from: number, share: number, done: number): Promise<void> =>
      onProgress(Math.min(from + share * done, 0.99));
    for (const done of reader.read(assignments)) await step(0, READING_SHARE, done);
    const tables = [...reader.staged.values()];
    const [order, relations, half] = [
      new RowOrder(tables),
      new RelationCheck(reader.staged, cluster, findings),
      (1 - READING_SHARE) / 2,
    ];
    // The rows of a concurrent run must not pass for removed rows, so its progress is read first.
    const progress = ((await cluster.note(IMPORTS_NOTE)) ?? {}) as ImportProgress;
    for await (const done of relations.markExisting(replaces))
      await step(READING_SHARE, half, done);
    order.resume(progress, request.isAgain === true);
    for await (const done of relations.findFaults()) await step(READING_SHARE + half, half, done);
    await onProgress(1);
    return { tables, order, progress };
  });
  for (const { origin, rows } of checked.order.longCycles())
    findings.faultAt(
      origin,
      `${rows} rows refer to each other in a cycle, which fits into no update: leave one of their references empty, and set it afterwards`,
    );
  findings.conclude(world.print);
  return checked;
}

async function expectRoom(
  destination: Destination,
  tables: readonly StagedTable[],
  service: Service,
): Promise<void> {
  const { bytes, quotaBytes, isBackdated } = await destination.room();
  if (!Number.isFinite(bytes)) return;
  const plain = ((await new ClusterRows(destination).note(PLAIN_TABLES_NOTE)) ?? []) as string[];
  const [growth, room] = [
    await growthBy(tables, service, plain, isBackdated),
    Math.max(bytes - SPARED_SHARE * quotaBytes, 0),
  ];
  if (growth <= room) return;
  throw new HearsayError(
    'TOO_LARGE',
    `the rows need about ${describeBytes(Math.ceil(growth))}, but only ${describeBytes(Math.floor(room))} are free below ${100 * (1 - SPARED_SHARE)}% of the quota, so nothing was written: ` +
      `raise --quota at all replicas${isBackdated ? '' : ', or import when all replicas are connected, because each row then needs less room'}`,
  );
}

type Written = Record<'added' | 'changed', number>;

/** Sends one batch at a time, so that parents arrive first, and other clients wait for one batch at most. */
async function send(
  destination: Destination,
  { tables, order, progress }: Checked,
  onProgress: (done: number) => Promise<void>,
): Promise<ReadonlyMap<string, Written>> {
  const total = tables.reduce((sum, staged) => sum + staged.writtenSize().rows, 0);
  const written = new Map(tables.map(({ table }) => [table.name, { added: 0, changed: 0 }]));
  const mayLackParents = (table: MergedTable): boolean =>
    tables.some((staged) => staged.table === table && staged.optionalParents.size > 0);
  let sent = 0;
  for (const batch of batchesOf(order.groups(progress))) {
    const entries = entriesOf(batch, mayLackParents);
    const counts = await destination
      .send({ tables: entries, done: batch.done })
      .catch((error: unknown) => {
        throw error instanceof HearsayError ? interruption(error, sent, total) : error;
      });
    if (batch.isSequel) continue;
    for (const [at, entry] of entries.entries())
      (written.get(entry.name) as Written)['changes' in entry ? 'changed' : 'added'] +=
        counts[at] ?? 0;
    // The first part of a long row may change nothing.
    for (const { table, kind, json } of batch.rows)
      if (kind === 'changes' && Object.keys(JSON.parse(json) as object).length === table.key.length)
        (written.get(table.name) as Written).changed++;
    await onProgress(total === 0 ? 1 : (sent += batch.rows.length) / total);
  }
  return written;
}

const interruption = (cause: HearsayError, sent: number, total: number): HearsayError =>
  new HearsayError(
    cause.code,
    `${cause.message}; the import has stopped after ${sent} of ${counted(total, 'row')}, and a repeat continues there`,
    { cause },
  );

function summaryOf(
  staged: StagedTable,
  { added, changed }: Written = { added: 0, changed: 0 },
  { isDryRun, replaces }: ImportRequest,
): string {
  const removed = staged.countOf('removed');
  const [add, change, skip] = isDryRun
    ? ['would add', 'change', 'skip']
    : ['added', 'changed', 'skipped'];
  return [
    `${staged.table.name}: ${add} ${counted(added, 'row')}`,
    ...(replaces || changed > 0 ? [`${change} ${counted(changed, 'row')}`] : []),
    `${skip} ${counted(staged.count - added - changed - removed, replaces ? 'equal row' : 'existing row')}`,
    ...(removed > 0
      ? [`and ${counted(removed, 'row')} removed since an earlier run, which --again adds`]
      : []),
  ].join(', ');
}
