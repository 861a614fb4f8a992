/** Loads the state that `restore` and `export` are given: a backup, or an archive replayed up to a time. */

import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Spool } from '../../base/byte-source.js';
import { digestOf } from '../../base/digest.js';
import { HearsayError } from '../../base/errors.js';
import { printable, printableJson } from '../../base/text/printable.js';
import { flag, type Values } from '../../platform/flags/options.js';
import { numberOf } from '../../log/record.js';
import { packSnapshot } from '../../server/replica/disk/snapshot.js';
import { REPLICA_FLAGS } from '../../server/flags.js';
import { Replay } from '../../server/replica/state/replay.js';
import type { Service } from '../../engine/service/define.js';
import { isRecordedBy } from '../../engine/execution/index.js';
import { TimestampBuilder } from '../../timestamp/vector-timestamp.js';
import { services } from '../../services/registry.js';
import { isFolder } from './archive-folder.js';
import { writeFileAtomically } from '../../platform/files/atomic-file.js';
import type { Backup } from '../../server/storage/backup-file.js';
import { openPagedDatabase, ScratchStore, UNSAVED_LIMITS } from '../../engine/sqlite/index.js';
import { Arithmetic } from '../../engine/environment/index.js';
import { shieldProcess, threadWatchdog } from '../../engine/limits/index.js';
import { inputName, loadBackup, writing } from '../cli/backups.js';
import { loadService } from '../service-file/own-service.js';
import type { Surroundings } from '../cli/surroundings.js';
import type { DiskTransfer } from '../cli/transfer.js';
import { type Archive, openArchive, batchesOf } from './archive.js';
import { type Choice, RestoreCut } from './restore-cut.js';
import { describeTime, isoTime, readPointInTime } from './point-in-time.js';
import { ReplayedMigrations } from './replayed-migrations.js';
import { ReplayReport } from './report.js';
import { withoutMark } from '../../wire/random-mark.js';
import { oneOf } from '../../platform/flags/values.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { afterRestore } from '../upgrade/advice.js';
import { openOldArchive } from '../upgrade/old-archive.js';
import { loadOldService, type OldService } from '../upgrade/old-service.js';
import { oldEditionOf } from '../upgrade/old-state.js';

export const POINT_FLAGS = {
  until: flag(
    '--until TIME',
    "replay an archive's updates before this time, such as 14:04 or 2026-03-01T13:04Z (default: all)",
  ),
  leftOut: flag('--left-out FILE', 'write the updates that --until leaves out, as JSON lines'),
  drop: REPLICA_FLAGS.drop,
  ranIn: flag(
    '--ran-in',
    'if an old archive asks for it: where the cluster kept its state',
    oneOf(['memory', 'disk']),
  ),
};

export interface WantedPoint extends Values<typeof POINT_FLAGS> {
  /** The value of `--service`. */
  readonly service?: string | undefined;
  /** Branches will refill the restored cluster. @default false */
  readonly refill?: boolean;
}

export interface RestorePoint extends Backup {
  /** The lines that describe a replay. Absent for a backup. */
  readonly report?: string;
}

/** The snapshot is readable until the transfer ends. Rejects with HearsayError INVALID. */
export async function loadRestorePoint(
  source: string,
  wanted: WantedPoint,
  surroundings: Pick<Surroundings, 'stdin' | 'scheduler'>,
  transfer: DiskTransfer,
): Promise<RestorePoint> {
  const { until, leftOut } = wanted;
  if (leftOut !== undefined) expectLeftOutFile(leftOut, until);
  if (source === '-' || !isFolder(source)) {
    if (until === undefined) return loadBackup(source, surroundings, transfer);
    const cause = `--until needs an archive, and ${inputName(source)} is not a folder`;
    throw invalid(`${cause}: name the folder that "hearsay archive" writes`);
  }
  const untilMs =
    until === undefined ? null : readPointInTime(until, '--until', surroundings.scheduler.wallMs());
  const archive = await openArchive(source, transfer);
  if (untilMs !== null) expectCovered(archive, untilMs);
  const load = (): Promise<Service> => serviceFor(archive, wanted.service);
  const edition = await oldEditionOf(archive.backup.header.service, archive.base.database);
  const old = edition === null ? null : await loadOldService(load, edition);
  return replayArchive(archive, old ?? { service: await load() }, untilMs, wanted, transfer);
}

function expectLeftOutFile(file: string, until: string | undefined): void {
  if (until === undefined) throw invalid('--left-out needs --until: otherwise nothing is left out');
  if (file === '-') throw invalid('--left-out needs the name of a file');
  if (!isFolder(dirname(file))) throw invalid(`there is no folder ${dirname(file)} for --left-out`);
  // `mktemp` makes an empty file.
  if (!existsSync(file) || (statSync(file).isFile() && statSync(file).size === 0)) return;
  throw invalid(`${file} already exists and was not changed: choose a new name`);
}

function expectCovered({ folder, earliestMs, index }: Archive, untilMs: number): void {
  const asked = `--until means ${describeTime(untilMs)}, but the archive in ${folder}`;
  if (untilMs < earliestMs) {
    const remedy = 'check the date and time zone, or use an older archive or backup';
    throw invalid(`${asked} begins at ${describeTime(earliestMs)}: ${remedy}`);
  }
  if (untilMs > index.completeMs) {
    const remedy = 'let "hearsay archive" catch up, or omit --until to restore all that it holds';
    throw invalid(`${asked} ends at ${describeTime(index.completeMs)}: ${remedy}`);
  }
}

async function serviceFor(archive: Archive, given: string | undefined): Promise<Service> {
  const { service: name } = archive.backup.header;
  const service = given === undefined ? services.get(name) : await loadService(given);
  if (service?.name === name) return service;
  const instead = service === undefined ? '' : `, not of ${service.name}`;
  const remedy = `give --service ${services.has(name) ? name : 'FILE'}`;
  throw invalid(
    `replaying ${archive.folder} needs the code of the service ${name}${instead}: ${remedy}`,
  );
}

async function replayArchive(
  archive: Archive,
  code: OldService | { readonly service: Service },
  untilMs: number | null,
  { leftOut: leftOutFile, refill = false, ranIn, drop }: WantedPoint,
  transfer: DiskTransfer,
): Promise<RestorePoint> {
  const report = new ReplayReport();
  const { service } = code;
  const openPages = (): Promise<StateDatabase> => openInPlace(archive, transfer);
  const old =
    'edition' in code ? await openOldArchive(code, archive.base.database, openPages, ranIn) : null;
  const database = old?.database ?? (await openPages());
  transfer.onEnd(() => database.close());
  transfer.onEnd(shieldProcess());
  const check = new ReplayedMigrations(service, database, drop);
  const replay = await Replay.open({
    ...{ service, database, state: archive.base.state, keepsSessions: refill },
    watchdog: threadWatchdog(),
    onDropped: (body, writes) => report.noteDropped(body, writes),
    onDifference: (body, how) => report.noteDifference(body, how),
  });
  const cut = new RestoreCut(untilMs ?? Number.POSITIVE_INFINITY);
  const leftOut = transfer.newSpool();
  const position = new TimestampBuilder(archive.base.state.valueTimestamp);
  for await (const { records } of batchesOf(archive, transfer, 'replaying')) {
    const choices = records.flatMap((record) => cut.choose(record));
    for (const { origin, seq } of refill ? records : []) position.advance(origin, seq);
    for (const choice of choices) report.note(choice);
    if (leftOutFile !== undefined) listLeftOut(choices, leftOut);
    const chosen = choices.filter(({ reason }) => reason === null);
    for (const { update } of chosen) check.note(update.body);
    await replay.execute(chosen);
  }
  check.expectNoLoss(servedVersionOf(archive, untilMs));
  const corrections = old?.finish();
  if (leftOutFile !== undefined)
    await writing(leftOutFile, () => writeFileAtomically(leftOutFile, [leftOut]));
  const { state, image } = replay.snapshot();
  transfer.onEnd(() => image.close());
  const snapshot = packSnapshot({ ...state, valueTimestamp: position.value() }, image);
  const { header, hash } = archive.backup;
  const { schemaHash } = service;
  const warnings = report.replayed === 0 ? [] : await mathWarnings(archive, service);
  const takenAt = isoTime(untilMs ?? archive.index.completeMs);
  return {
    header: { ...header, schemaHash, takenAt, bytes: snapshot.length },
    snapshot,
    hash: digestOf(`${hash} ${schemaHash} ${takenAt} ${report.replayed}`),
    report: [
      ...report.lines(),
      ...report.droppedLines(),
      ...buildWarnings(archive, service, report),
      ...warnings,
      ...(corrections === undefined ? [] : afterRestore(corrections)),
    ]
      .map(printable)
      .join('\n'),
  };
}

/** Returns the latest version that the archived cluster is known to have run at that time, or 0. */
const servedVersionOf = ({ index }: Archive, untilMs: number | null): number =>
  index.versions?.findLast(({ byMs }) => untilMs === null || byMs <= untilMs)?.version ?? 0;

/** A call of an update that the service records has first run under an earlier build, whatever build the backup names. */
function buildWarnings({ backup }: Archive, service: Service, { called }: ReplayReport): string[] {
  const { serviceBuild = service.codeDigest } = backup.header;
  const isOther = serviceBuild !== (service.codeDigest ?? serviceBuild);
  const doubtful = [...called].filter((operation) => isOther || isRecordedBy(service, operation));
  if (doubtful.length === 0) return [];
  return [
    `  warning: the calls of ${doubtful.join(', ')} were replayed with another build than the cluster had, so a changed apply ` +
      'has changed their effects; check those rows, or give --service the build of that time',
  ];
}

async function mathWarnings(
  { index: { arithmetics = [] } }: Archive,
  service: Service,
): Promise<string[]> {
  const own = new Arithmetic(service);
  const warnings = await Promise.all(
    arithmetics.map((other) => own.warningAbout(other, 'the archived cluster')),
  );
  return warnings.flatMap((warning) => (warning === null ? [] : [`  warning: ${warning}`]));
}

/** Opens the backup's state in place, so that the state need not fit into memory. */
function openInPlace({ base }: Archive, transfer: DiskTransfer): Promise<StateDatabase> {
  const store = new ScratchStore(base.database, transfer.folder);
  return openPagedDatabase(store, UNSAVED_LIMITS, transfer.newSpool, { isInterruptible: true });
}

function listLeftOut(choices: readonly Choice[], to: Spool): void {
  const lines = choices.flatMap(({ update: { body, result, error }, reason }) => {
    if (reason === null) return [];
    const { operation, user, stamp } = body;
    const args = withoutMark(body.args);
    const line = { id: numberOf(body), operation, args, user, timeMs: stamp.physicalMs };
    return [`${printableJson({ ...line, result, error, reason })}\n`];
  });
  if (lines.length > 0) to.append(Buffer.from(lines.join('')));
}

const invalid = (message: string): HearsayError => new HearsayError('INVALID', message);
