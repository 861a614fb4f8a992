/** Finds the inputs of an import: a file, the files of a folder, and the tables of each SQLite file. */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { jsonIn } from '../../base/or-else.js';
import type { RecordOptions } from '../../platform/ports/source.js';
import { reasonOf } from '../../platform/files/remedies.js';
import { EXPORT_MARK, MARK_FILE, sha256Of } from '../formats/export-mark.js';
import { gunzipped, piecesOf, SQLITE_MAGIC, watchingFile } from '../formats/files.js';
import type { Input } from './input.js';
import { sqliteInputs } from './sqlite-inputs.js';
import { csvRows, jsonRows } from './text-rows.js';

const TEXT_FILE = /^(.+)\.(?:(csv|tsv)|jsonl|ndjson)(\.gz)?$/i;

const FORMATS = 'CSV (.csv, .tsv), JSON Lines (.jsonl, .ndjson) or SQLite';

/** Registers the closing of a file. */
export interface FoundInputs {
  readonly inputs: readonly Input[];
  /** The path is one text file, which `--table` can assign to any table. */
  readonly isTextFile: boolean;
  /** The entries of a folder that have another format. */
  readonly unread: readonly string[];
}

/** Throws HearsayError INVALID if `path` is neither a file of a known format nor a folder with such files. */
export async function findInputs(
  path: string,
  notation: RecordOptions,
  resources: DisposableStack,
): Promise<FoundInputs> {
  if (!reading(path, () => statSync(path)).isDirectory()) {
    const inputs = await inputsOfFile(path, notation, resources);
    if (inputs === null) throw new HearsayError('INVALID', `${path} must be a file of ${FORMATS}`);
    return { inputs, isTextFile: inputs[0]?.unit === 'line', unread: [] };
  }
  const [inputs, unread]: [Input[], string[]] = [[], []];
  for (const name of reading(path, () => readdirSync(path)).sort()) {
    if (name.startsWith('.') || name === MARK_FILE) continue;
    const found = await inputsOfFile(join(path, name), notation, resources);
    if (found === null) unread.push(name);
    else inputs.push(...found);
  }
  if (inputs.length === 0) throw new HearsayError('INVALID', `${path} has no file of ${FORMATS}`);
  return { inputs, isTextFile: false, unread };
}

/** Returns null for another format. */
async function inputsOfFile(
  path: string,
  notation: RecordOptions,
  resources: DisposableStack,
): Promise<Input[] | null> {
  const found = reading(path, () => statSync(path));
  if (!found.isFile()) return null;
  const [start = []] = reading(path, () => [...piecesOf(path, 0, SQLITE_MAGIC.length)]);
  if (String.fromCharCode(...start) === SQLITE_MAGIC)
    return sqliteInputs(path, notation.encoding, resources);
  const [, name, csv, gzip] = TEXT_FILE.exec(basename(path)) ?? [];
  if (name === undefined) return null;
  const { size } = found;
  const damaged = (reason: string): Error =>
    new HearsayError('INVALID', `${path} is damaged (${reason}): get it again`);
  const expectUnchanged = watchingFile(path);
  function* stored(onRead: (bytes: number) => void): Generator<Uint8Array> {
    let bytes = 0;
    for (const piece of piecesOf(path, 0, size)) {
      yield piece;
      onRead((bytes += piece.length));
    }
    expectUnchanged();
  }
  const rows: Input['rows'] = (target, onRead) => {
    const chunks = (): Iterable<Uint8Array> =>
      gzip === undefined ? stored(onRead) : gunzipped(stored(onRead), damaged);
    return (csv === undefined ? jsonRows : csvRows)({ path, chunks }, target, notation);
  };
  const exported = exportedAs(path, name, () =>
    gzip === undefined
      ? stored(() => {})
      : gunzipped(
          stored(() => {}),
          damaged,
        ),
  );
  return [
    {
      name,
      label: path,
      path,
      unit: 'line',
      isCsv: csv !== undefined,
      size,
      rows,
      ...(exported && { exported }),
    },
  ];
}

/** Looks for the mark of an export beside a text file. */
function exportedAs(
  path: string,
  name: string,
  content: () => Iterable<Uint8Array>,
): Input['exported'] {
  const markPath = join(dirname(path), MARK_FILE);
  if (!existsSync(markPath)) return undefined;
  const mark = EXPORT_MARK.safeParse(
    jsonIn(reading(markPath, () => readFileSync(markPath, 'utf8'))),
  ).data;
  return (mark?.digests ?? mark?.files)?.[`${name}.csv`] === sha256Of(content())
    ? { mark, source: mark }
    : { source: mark };
}

function reading<Result>(path: string, read: () => Result): Result {
  try {
    return read();
  } catch (cause) {
    throw new HearsayError('INVALID', `cannot read ${path}: ${reasonOf(cause)}`, { cause });
  }
}
