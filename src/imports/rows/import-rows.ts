/** Imports files into declared tables: checks all rows, and then sends them with their parents first (rule N21). */

import { describeBytes } from '../../base/bytes.js';
import { HearsayError } from '../../base/errors.js';
import type { ImportArguments, ImportProgress } from '../../base/import-update.js';
import { LIMITS } from '../../base/limits.js';
import { counted } from '../../base/text/phrases.js';
import type { MergedTable } from '../../engine/merged/index.js';
import { IMPORTS_NOTE, PLAIN_TABLES_NOTE } from '../../engine/recorded/index.js';
import type { Service } from '../../engine/service/define.js';
import type { openScratchDatabase } from '../../engine/sqlite/index.js';
import type { RecordOptions } from '../../platform/ports/source.js';
import { type Batch, batchesOf, entriesOf } from './batches.js';
import { ClusterRows } from './cluster-rows.js';
import { CodeCheck } from './code-check.js';
import { Corrections } from './corrections.js';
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
  /** With `replaces`, existing rows also get the files' counts. */
  readonly setsCounters?: boolean;
  /** The files' codes are right, even if they look like a spreadsheet's version of the cluster's codes. */
  readonly hasNewCodes?: boolean;
  /** The homes that the office is to run, although their names resemble those of branches. */
  readonly newHomes?: readonly string[] | undefined;
  /** Also adds the rows that were removed after an earlier run of this import. */
  readonly isAgain?: boolean;
  readonly isDryRun?: boolean;
  /** Stores the bytes of the rows' files, and returns the lines to print. Absent if the import has no such folder. */
  readonly storeFiles?: (() => Promise<string[]>) | undefined;
}

interface World {
  /** Opens the database for the checked rows. */
  readonly openScratch: () => ReturnType<typeof openScratchDatabase>;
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
  /** Each update has these arguments beside its rows. */
  readonly terms: Pick<ImportArguments, 'overwrites'>;
}

/** The part of the check's progress that reading takes. */
const READING_SHARE = 0.8;

/** An import leaves this part of the quota to other updates, and to the error of its estimate. */
const SPARED_SHARE = 0.1;

/** Returns the lines of the summary. Throws HearsayError, before any row is written, if a row has a fault or the cluster would decline one. */
export async function importRows(
  destination: Destination,
  request: ImportRequest,
  world: World,
): Promise<string[]> {
  using resources = new DisposableStack();
  const checked = await check(destination, request, world, resources);
  const { tables, terms } = checked;
  await expectRoom(destination, checked, request.service);
  if (terms.overwrites) await destination.expectTerms(terms);
  for (const staged of tables) await expectHomes(destination, staged, request.newHomes ?? []);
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
  const {
    path,
    service,
    notation,
    values,
    replaces = false,
    setsCounters = false,
    hasNewCodes = false,
  } = request;
  const found = await findInputs(path, notation, resources);
  const [names, findings] = [
    new Names(request.renames, notation.ignore),
    new Findings(found.inputs),
  ];
  const assignments = assign(found, service.recording.tables, request.table, names, findings);
  await destination.expectFit(assignments.map(({ table }) => table));
  const cluster = new ClusterRows(destination);
  // The rows of a concurrent run must not pass for removed rows, so its progress is read first.
  const progress = ((await cluster.note(IMPORTS_NOTE)) ?? {}) as ImportProgress;
  const overwrites =
    replaces &&
    assignments.some(({ table }) => !table.isForced) &&
    (await destination.mayLackEdits());
  const wish = {
    values,
    replaces,
    overwrites,
    notation,
    service,
    isConverted: request.isConverted === true,
    hasFiles: request.storeFiles !== undefined,
  };

  const { database, release } = await world.openScratch();
  resources.defer(release);
  resources.defer(() => database.close());
  database.begin();
  const reader = new InputReader(database as ScratchDatabase, names, findings, wish);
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
    const codes = new CodeCheck(cluster, findings, found.inputs, { replaces, hasNewCodes });
    const corrections = replaces
      ? new Corrections(cluster, findings, codes, { setsCounters, overwrites })
      : null;
    for await (const done of relations.markExisting(corrections))
      await step(READING_SHARE, half, done);
    order.resume(progress, request.isAgain === true);
    for (const staged of tables) await codes.checkKeys(staged);
    for await (const done of relations.findFaults()) await step(READING_SHARE + half, half, done);
    await onProgress(1);
    return { tables, order, progress, terms: overwrites ? { overwrites } : {} };
  });
  for (const { origin, rows } of checked.order.longCycles())
    findings.faultAt(
      origin,
      `${rows} rows refer to each other in a cycle, which fits into no update: leave one of their references empty, and set it afterwards`,
    );
  findings.conclude(world.print);
  return checked;
}

/** Asks the primary about the homes of the rows to write, because only the primary knows who decides them (rule Q3). */
async function expectHomes(
  destination: Destination,
  staged: StagedTable,
  newHomes: readonly string[],
): Promise<void> {
  const table = staged.table.description.identity;
  let names: string[] = [];
  let length = 0;
  const ask = (): Promise<void> => {
    const confirmed = newHomes.filter((name) => names.includes(name));
    return destination
      .expectTerms({ homes: { table, names, confirmed } })
      .catch((cause: unknown) => {
        if (!(cause instanceof HearsayError)) throw cause;
        throw new HearsayError(
          cause.code,
          `nothing was written, because of a home in ${staged.table.name}: ${cause.message}`,
          { cause },
        );
      });
  };
  for (const name of staged.homes()) {
    const own = JSON.stringify(name).length;
    if (
      names.length === LIMITS.importRows ||
      (names.length > 0 && length + own > LIMITS.argumentBytes / 4)
    ) {
      await ask();
      names = [];
      length = 0;
    }
    names.push(name);
    length += own;
  }
  if (names.length > 0) await ask();
}

async function expectRoom(
  destination: Destination,
  { tables, terms }: Checked,
  service: Service,
): Promise<void> {
  const { bytes, quotaBytes, isBackdated } = await destination.room();
  const overwrites = terms.overwrites === true;
  if (!Number.isFinite(bytes)) return;
  const plain = ((await new ClusterRows(destination).note(PLAIN_TABLES_NOTE)) ?? []) as string[];
  const [growth, room] = [
    await growthBy(tables, service, { plain, isBackdated: isBackdated && !overwrites, overwrites }),
    Math.max(bytes - SPARED_SHARE * quotaBytes, 0),
  ];
  if (growth <= room) return;
  const otherRemedy = overwrites
    ? ', or give --replace only the rows and columns that need a correction'
    : isBackdated
      ? ''
      : ', or import when all replicas are connected, because each row then needs less room';
  throw new HearsayError(
    'TOO_LARGE',
    `the rows need about ${describeBytes(Math.ceil(growth))}, but only ${describeBytes(Math.floor(room))} are free below ${100 * (1 - SPARED_SHARE)}% of the quota, so nothing was written: ` +
      `raise --quota at all replicas${otherRemedy}`,
  );
}

type Written = Record<'added' | 'changed', number>;

/** Sends one batch at a time, so that parents arrive first, and other clients wait for one batch at most. */
async function send(
  destination: Destination,
  { tables, order, progress, terms }: Checked,
  onProgress: (done: number) => Promise<void>,
): Promise<ReadonlyMap<string, Written>> {
  const total = tables.reduce((sum, staged) => sum + staged.sentSize().rows, 0);
  const written = new Map(tables.map(({ table }) => [table.name, { added: 0, changed: 0 }]));
  const mayLackParents = (table: MergedTable): boolean =>
    tables.some((staged) => staged.table === table && staged.optionalParents.size > 0);
  let sent = 0;
  const sendBatch = async (
    batch: Batch,
    entries: ImportArguments['tables'],
  ): Promise<readonly number[]> => {
    const counts = await destination
      .send({ tables: entries, done: batch.done, ...terms })
      .catch((error: unknown) => {
        throw error instanceof HearsayError ? interruption(error, sent, total) : error;
      });
    if (!batch.isSequel) await onProgress(total === 0 ? 1 : (sent += batch.rows.length) / total);
    return counts;
  };
  for (const batch of batchesOf(order.groups(progress))) {
    const entries = entriesOf(batch, mayLackParents);
    const counts = await sendBatch(batch, entries);
    if (batch.isSequel) continue;
    for (const [at, entry] of entries.entries())
      (written.get(entry.name) as Written)['changes' in entry ? 'changed' : 'added'] +=
        counts[at] ?? 0;
    // The first part of a long row may change nothing.
    for (const { table, kind, json } of batch.rows)
      if (kind === 'changes' && Object.keys(JSON.parse(json) as object).length === table.key.length)
        (written.get(table.name) as Written).changed++;
  }
  // An equal row may be an orphan already.
  for (const staged of tables)
    for (const batch of batchesOf(staged.confirmedRows().map((row) => ({ rows: [row] }))))
      await sendBatch(
        batch,
        entriesOf(batch, () => true),
      );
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
