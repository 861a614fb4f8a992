/** Packs rows into updates, and splits a stored row that fits into none. */

import type { ImportEntry } from '../../base/import-update.js';
import { LIMITS } from '../../base/limits.js';
import { type Fields, JSON_TEXT, type MergedTable } from '../../engine/merged/index.js';

export interface Size {
  /** The length of the arguments as JSON. */
  readonly length: number;
  /** The most that the arguments and the recorded writes take together. */
  readonly bytes: number;
}

/** A row as an update takes it. `kind` is the field of its entry. */
export interface SentRow extends Size {
  readonly table: MergedTable;
  readonly kind: 'rows' | 'stored' | 'changes';
  readonly json: string;
}

/** For the names of the tables, the result and the rest of the decision. */
const MARGIN = 4096;
/** What a logged value takes at most, beside its name: a number, a short text, or the path to a long text in the arguments. */
const VALUE_BYTES = 100;
/** Even with six characters of JSON for each, so many fit into an update. */
const PIECE_LENGTH = 16 * 1024;

export const fitsOneUpdate = ({ length, bytes }: Size): boolean =>
  length <= LIMITS.argumentBytes - MARGIN && bytes <= LIMITS.recordedBytes - MARGIN;

export function sumOf(sizes: readonly Size[]): Size {
  let [length, bytes] = [0, 0];
  for (const size of sizes) {
    length += size.length;
    bytes += size.bytes;
  }
  return { length, bytes };
}

/** Returns what the writes of any row take. Counters need a second write, with the table and the key. */
export const fixedBytesOf = ({ description, key, counters }: MergedTable): number =>
  [
    description,
    ...description.columns,
    ...(counters.length > 0 ? [description, ...key] : []),
  ].reduce((sum, { identity }) => sum + identity.length + VALUE_BYTES, 0);

/** The writes are JSON within JSON, and repeat each text that is no argument. */
export const repeatedBytesOf = (text: string): number =>
  Buffer.byteLength(JSON.stringify(JSON.stringify(text)));

function sentRowOf(
  table: MergedTable,
  kind: SentRow['kind'],
  fields: Fields,
  moreBytes = 0,
): SentRow {
  const json = JSON.stringify(fields);
  return {
    table,
    kind,
    json,
    length: json.length,
    bytes: fixedBytesOf(table) + Buffer.byteLength(json) + moreBytes,
  };
}

/** A later update, which writes a long text or a piece of it. */
export interface Piece extends SentRow {
  readonly offset?: number;
}

/** Returns a row that lacks its longest texts, and the pieces that then write them. A caller must check that all fit. */
export function split(row: SentRow): {
  readonly first: SentRow;
  readonly pieces: readonly Piece[];
} {
  const pieces: Piece[] = [];
  if (row.kind === 'rows' || fitsOneUpdate(row)) return { first: row, pieces };
  const { table, kind } = row;
  const fields = JSON.parse(row.json) as Record<string, unknown>;
  const key = Object.fromEntries(table.key.map(({ name }) => [name, fields[name]]));
  const related = [...table.unique, ...table.references.map(({ columns }) => columns)].flat();
  const texts = table.columns
    .flatMap((column) =>
      typeof fields[column.name] === 'string' && !related.includes(column.name)
        ? { column, text: fields[column.name] as string }
        : [],
    )
    .sort((one, other) => other.text.length - one.text.length);
  let first = row;
  for (const { column, text } of texts) {
    if (fitsOneUpdate(first)) break;
    // An existing row keeps its value until the first piece.
    fields[column.name] = kind === 'changes' ? undefined : column.type === JSON_TEXT ? 'null' : '';
    first = sentRowOf(table, kind, fields);
    const whole = sentRowOf(table, 'changes', { ...key, [column.name]: text });
    if (fitsOneUpdate(whole)) pieces.push(whole);
    else
      for (let offset = 0, end; offset < text.length; offset = end) {
        end = offset + PIECE_LENGTH;
        if (!text.slice(offset, end).isWellFormed()) end++;
        const piece = sentRowOf(
          table,
          'changes',
          { ...key, [column.name]: text.slice(offset, end) },
          repeatedBytesOf(text.slice(0, end)),
        );
        pieces.push({ ...piece, offset });
      }
  }
  return { first, pieces };
}

/** Rows that must share an update, and how far the import has got after them. */
export interface Group {
  readonly rows: readonly SentRow[];
  /** The digest of the list that has these rows, and the number of its rows before and after them. Absent if a repeat sends the rows again. */
  readonly progress?: { readonly list: string; readonly before: number; readonly after: number };
}

export interface Batch {
  readonly rows: Piece[];
  readonly done: Record<string, number>;
  /** The batch only completes rows that an earlier batch has counted. */
  readonly isSequel?: true;
}

/** Keeps the order, and splits no group. Half a row in `done` says that the next group's long texts are incomplete. */
export function* batchesOf(groups: Iterable<Group>): Generator<Batch> {
  let batch: Batch = { rows: [], done: {} };
  let size = sumOf([]);
  for (const { rows, progress } of groups) {
    const parts = rows.map(split);
    const [firsts, pieces] = [
      parts.map(({ first }) => first),
      parts.flatMap((part) => part.pieces),
    ];
    // The digest and the table's name take room too.
    const own = sumOf(
      batch.rows.length > 0 && (!progress || progress.list in batch.done)
        ? firsts
        : [...firsts, LIST_SIZE],
    );
    size = sumOf([size, own]);
    if (batch.rows.length + rows.length > LIMITS.importRows || !fitsOneUpdate(size)) {
      if (!isEmpty(batch)) yield batch;
      [batch, size] = [{ rows: [], done: {} }, own];
    }
    batch.rows.push(...firsts);
    if (progress)
      batch.done[progress.list] = pieces.length === 0 ? progress.after : progress.before + 0.5;
    if (pieces.length === 0) continue;
    yield batch;
    for (const piece of pieces)
      yield {
        rows: [piece],
        done: progress && piece === pieces.at(-1) ? { [progress.list]: progress.after } : {},
        isSequel: true,
      };
    [batch, size] = [{ rows: [], done: {} }, sumOf([])];
  }
  if (!isEmpty(batch)) yield batch;
}

const isEmpty = ({ rows, done }: Batch): boolean => rows.length + Object.keys(done).length === 0;

const LIST_SIZE = { length: 200, bytes: 400 };

/** Returns one entry for each table and kind. */
export function entriesOf(
  { rows }: Batch,
  mayLackParents: (table: MergedTable) => boolean,
): ImportEntry[] {
  const entries = new Map<string, Record<string, unknown>>();
  for (const { table, kind, json, offset } of rows) {
    const id = `${kind} ${table.name}`;
    if (!entries.has(id))
      entries.set(id, {
        name: table.name,
        [kind]: [],
        ...(offset !== undefined && { offset }),
        ...(kind !== 'rows' && mayLackParents(table) && { mayLackParents: true }),
      });
    const list = entries.get(id)?.[kind] as unknown[];
    list.push(JSON.parse(json));
  }
  return [...entries.values()] as ImportEntry[];
}
