/**
 * The state with which all replicas of a cluster start. Replicas that started with different states could never
 * agree, so the state is built once and stored in `--data`. A record of its source files is stored too, to
 * recognize the same import.
 */

import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { wholeOf } from '../../base/byte-source.js';
import { digestOf } from '../../base/digest.js';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import type { RecordOptions, Source } from '../../platform/ports/source.js';
import type { Service } from '../../engine/service/define.js';
import { filesOfFolder, findImportFiles } from '../../imports/seed/find.js';
import { importSourceOf, sourceOf } from '../../imports/seed/source.js';
import { ImportSummary } from '../../imports/seed/summary.js';
import { importWithoutSeed, readingsAt } from '../../imports/seed/without-seed.js';
import type { Rename } from '../../imports/rows/names.js';
import type { Import } from '../shared/initial-hash.js';
import type { FoundFiles, Reading } from '../../imports/formats/files.js';
import {
  hasInitialState,
  type InitialState,
  readInitialState,
  writeInitialState,
} from '../storage/initial-state.js';
import { PACKAGE_ROOT } from '../../platform/package-root.js';
import { markCurrent } from '../../engine/releases/index.js';
import { inDatabase, initialHashOf, Seeding } from './seeding.js';

/** The folders of initial data that come with the program, by the service's name. */
const SHIPPED_DATA = new URL('db/', PACKAGE_ROOT);

/** The states that the build made from those folders, each laid out like a `--data`. */
const SHIPPED_STATES = new URL('dist/src/shipped/', PACKAGE_ROOT);

const SHIPPED_LABEL = 'the shipped data';

export interface InitialStateWanted {
  readonly service: Service;
  /** The `--data` that stores the state; null to store nothing. */
  readonly data: string | null;
  /**
   * The source to build it from: a folder, a zip, an SQLite file, or the `--data` of an earlier import. Null: the
   * state of `data`, else the shipped folder.
   */
  readonly importFrom: string | null;
  /** How to read the files, whatever `seed` says. No value is undefined. */
  readonly options?: RecordOptions;
  /** The entries of `--map`, for a service whose `seed` reads no file. */
  readonly renames?: readonly Rename[] | undefined;
  /** Reports progress from 0 to 1. Not called if there is nothing to build. */
  readonly onProgress: (done: number) => void;
  /** Reports what the import has read or skipped. */
  readonly onNotice?: (sentence: string) => void;
}

/**
 * Finds the initial state in `data`, or builds it and writes it there.
 * Throws HearsayError INVALID for malformed data, naming file and line, and when `data` holds another
 * state than the one in `importFrom`; FatalError when `data` cannot be used.
 */
export async function prepareInitialState(wanted: InitialStateWanted): Promise<InitialState> {
  const outcome = await findOrBuild(wanted);
  if ('failure' in outcome) throw outcome.failure;
  return outcome;
}

/**
 * Like `prepareInitialState`, for a replica whose cluster exists. That replica does not need the state, and the release
 * that seeded the cluster may have accepted the files. So a failure of `seed` is only reported.
 */
export async function readImport(wanted: InitialStateWanted): Promise<Import> {
  const outcome = await findOrBuild(wanted);
  if (!('failure' in outcome)) return importOf(outcome);
  wanted.onNotice?.(`cannot import ${wanted.importFrom}: ${thrownText(outcome.failure)}`);
  return { stateHash: null, filesHash: outcome.filesHash };
}

export const importOf = ({ stateHash, readings = [] }: InitialState): Import => ({
  stateHash,
  filesHash: filesHashOf(readings),
});

/** Names and missing files do not count, because a later release may look for others. */
function filesHashOf(readings: readonly Reading[]): string | null {
  const digests = new Set(readings.flatMap(({ digest }) => digest ?? []));
  return digests.size === 0 ? null : digestOf([...digests].sort().join());
}

interface SeedFailure {
  readonly failure: unknown;
  /** The digest of the files that `seed` had opened. */
  readonly filesHash: string | null;
}

async function findOrBuild(wanted: InitialStateWanted): Promise<InitialState | SeedFailure> {
  const seeding = new Seeding(wanted.service, wanted.data);
  try {
    return await keptOrBuilt(wanted, seeding);
  } finally {
    seeding.release();
  }
}

async function keptOrBuilt(
  wanted: InitialStateWanted,
  seeding: Seeding,
): Promise<InitialState | SeedFailure> {
  const { service, data, importFrom } = wanted;
  const kept = data === null ? null : await readKept(service, data);
  if (kept !== null && importFrom === null) return kept;
  const begun =
    importFrom === null
      ? await shippedState(wanted, seeding)
      : await imported(wanted, seeding, importFrom, kept);
  if (begun === kept) return kept;
  if ('failure' in begun) {
    // These are not the files that `kept` was built from.
    if (kept?.readings !== undefined) throw begun.failure;
    return begun;
  }
  if (kept !== null && (await isOfEarlierVersion(service, kept, begun))) {
    wanted.onNotice?.(`${data} keeps the state that an earlier version built from this import`);
    const { readings } = begun;
    return stored(data, readings === undefined ? kept : { ...kept, readings });
  }
  if (kept !== null && kept.stateHash !== begun.stateHash) {
    throw new HearsayError(
      'INVALID',
      `${data} holds another initial state (${kept.stateHash}) than ${importFrom} gives ` +
        `(${begun.stateHash}): choose another --data for this import, or leave --import out`,
    );
  }
  // Write even an unchanged state, so that the next start recognizes these files.
  return stored(data, begun);
}

/** Returns the stored copy, because `state` may read from a temporary file, or from the file that it replaces. */
async function stored(data: string | null, state: InitialState): Promise<InitialState> {
  if (data === null) return state;
  await writeInitialState(data, state);
  return (await readInitialState(data)) ?? state;
}

/**
 * Whether an earlier version built the stored state from the same files. An earlier service had other tables. An
 * earlier hearsay recorded no readings and stored some values differently, such as ids with leading zeros. Then
 * only the row counts can be compared.
 */
async function isOfEarlierVersion(
  service: Service,
  kept: InitialState,
  begun: InitialState,
): Promise<boolean> {
  if (kept.stateHash === begun.stateHash) return false;
  if (kept.schemaHash !== begun.schemaHash)
    return (await hashNow(service, kept)) === begun.stateHash;
  if (kept.readings !== undefined || kept.restored !== undefined) return false;
  const [before, now] = [await rowCounts(kept), await rowCounts(begun)];
  return before.join() === now.join();
}

const rowCounts = (state: InitialState): Promise<readonly string[]> =>
  inDatabase((database) => {
    database.load(wholeOf(state.database));
    const tables = database.all<{ name: string }>(
      "SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name",
    );
    return tables.map(({ name }) => {
      const counted = database.get<{ rows: number }>(`SELECT count(*) AS rows FROM "${name}"`);
      return `${name} ${counted?.rows}`;
    });
  });

async function readKept(service: Service, data: string): Promise<InitialState | null> {
  const kept = await readInitialState(data);
  if (kept === null) return null;
  if (kept.service !== service.name) {
    throw new FatalError(
      `${data} was made for service ${kept.service}, not ${service.name}: choose another --data`,
    );
  }
  // A large state gets no trial migration. The replica reports a failure of the real one.
  if (kept.schemaHash === service.schemaHash || kept.verify !== undefined) return kept;
  try {
    await hashNow(service, kept);
    return kept;
  } catch (cause) {
    if (!(cause instanceof FatalError)) throw cause;
    throw new FatalError(`cannot use ${data}: ${cause.message}`, { cause });
  }
}

/** The hash that a stored state has under the current version of the service. */
const hashNow = (service: Service, state: InitialState): Promise<string> =>
  inDatabase((database) => {
    database.load(wholeOf(state.database));
    // An initial state holds no calls, so the rules of its time do not matter here.
    markCurrent(database);
    service.bringForward(database);
    return initialHashOf(service, database);
  });

/** Imports a state. Returns `kept` if that was built from the same files. */
async function imported(
  wanted: InitialStateWanted,
  seeding: Seeding,
  from: string,
  kept: InitialState | null,
): Promise<InitialState | SeedFailure> {
  const { service, options = {}, renames = [], onProgress, onNotice } = wanted;
  const made = hasInitialState(from) ? await readKept(service, from) : null;
  if (made !== null) return made.stateHash === kept?.stateHash ? kept : made;
  // With options, the same files may give another state.
  const mayKeep = Object.keys(options).length === 0 && renames.length === 0;
  if (!(await seeding.asksForFiles()))
    return withoutSeed(wanted, seeding, from, mayKeep ? kept : null);
  if (renames.length > 0)
    throw new HearsayError(
      'INVALID',
      `the seed of ${service.name} chooses the names: leave --map out`,
    );
  const files = await findImportFiles(from);
  if (mayKeep && kept?.readings !== undefined && files.answersLike(kept.readings)) return kept;
  onProgress(0);
  const notices = new Set<string>();
  const summary = new ImportSummary(files);
  const source = await importSourceOf(
    files,
    (sentence) => notices.add(sentence),
    summary,
    () => seeding.newSpool(),
    options,
  );
  let built: InitialState;
  try {
    built = await seeding.build(source, onProgress, source.notice);
  } catch (error) {
    for (const sentence of notices) onNotice?.(sentence);
    const failure =
      error instanceof FatalError ? await seeding.withFailedRow(error, source, files) : error;
    return { failure, filesHash: orElse(() => filesHashOf(files.readings()), null) };
  }
  onProgress(1);
  for (const sentence of [...summary.sentences(), ...notices]) onNotice?.(sentence);
  return { ...built, readings: files.readings() };
}

/** Fills the declared tables from the files of the same names. */
async function withoutSeed(
  {
    service,
    options: notation = {},
    renames = [],
    onProgress,
    onNotice = () => {},
  }: InitialStateWanted,
  seeding: Seeding,
  path: string,
  kept: InitialState | null,
): Promise<InitialState | SeedFailure> {
  if (service.recording.tables.size === 0)
    throw new HearsayError(
      'INVALID',
      `service ${service.name} begins empty: there is nothing to import`,
    );
  const readings = await readingsAt(path);
  if (kept !== null && filesHashOf(kept.readings ?? []) === filesHashOf(readings)) return kept;
  try {
    const built = await seeding.build(
      nothing(service.name),
      () => {},
      onNotice,
      (database, folder) =>
        importWithoutSeed(
          database,
          { path, service, notation, renames },
          folder,
          onProgress,
          onNotice,
        ),
    );
    return { ...built, readings };
  } catch (failure) {
    return { failure, filesHash: filesHashOf(readings) };
  }
}

/**
 * Builds the state from a service's shipped files, so that a first start need not.
 * @public called by scripts/build.mjs
 */
export async function keepShippedState(service: Service): Promise<void> {
  const files = shippedFiles(service.name);
  if (files === null) return;
  const built = await new Seeding(service, null).build(sourceOf(files));
  await writeInitialState(shippedStateFolder(service), { ...built, readings: files.readings() });
}

/** Returns the prebuilt state, unless the shipped files have changed since. */
async function shippedState(
  { service, onNotice }: InitialStateWanted,
  seeding: Seeding,
): Promise<InitialState> {
  const files = shippedFiles(service.name);
  const kept = files === null ? null : await readInitialState(shippedStateFolder(service));
  if (kept?.schemaHash === service.schemaHash && files?.answersLike(kept.readings ?? [])) {
    const { readings: _, ...state } = kept;
    return state;
  }
  return seeding.build(
    files === null ? nothing(service.name) : sourceOf(files),
    () => {},
    onNotice,
  );
}

const shippedStateFolder = ({ name }: Service): string =>
  fileURLToPath(new URL(name, SHIPPED_STATES));

/** Null for a service that begins empty. */
function shippedFiles(service: string): FoundFiles | null {
  const folder = fileURLToPath(new URL(service, SHIPPED_DATA));
  return existsSync(folder) ? filesOfFolder(folder, SHIPPED_LABEL) : null;
}

/** A service that begins empty asks for no file. */
function nothing(service: string): Source {
  const reject = (file: string): never => {
    throw new HearsayError(
      'INVALID',
      `service ${service} begins with ${file}, and no data came with it: name their folder with --import`,
    );
  };
  return { label: SHIPPED_LABEL, rows: reject, sqliteRows: reject };
}
