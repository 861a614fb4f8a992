/** The forms in which a device keeps a group's rows and their changes (rule A42). */

import { type RowList, rowsInList } from '../../base/rows/row-list.js';
import { ID_DIGITS } from '../../base/rows/row-set.js';
import type { SentRow } from '../../base/rows/rows-query.js';

/** Leads from the rows with one digest to the rows with another. It fits every schema. */
export interface Step {
  readonly from: string;
  readonly to: string;
  /** For each part a `RowList`, as JSON. */
  readonly put: string;
  /** Each has the index of a part, and then a row's key. */
  readonly removedKeys: readonly string[];
}

/** A step that a copy has computed. */
export interface NewStep extends Step {
  /** Some keys do not omit their scope's prefix. */
  readonly hasWholeKeys: boolean;
}

export interface Image {
  readonly digest: string;
  /** An SQLite file. */
  readonly bytes: Uint8Array;
  /** One line for each change of a key: the id or `REMOVED`, the index of the part, and the key. */
  readonly ids: string;
  /** An `ImageSchema` as JSON. */
  readonly schema: string;
}

/** Changes of the part with the index `at`. */
export interface PartChanges {
  readonly at: number;
  readonly rows: readonly SentRow[];
  readonly removedKeys: readonly string[];
}

const REMOVED = '-'.repeat(ID_DIGITS);

export const keyOfRow = ([, table, key]: SentRow): string => JSON.stringify([table, ...key]);

export const keyInGroup = (at: number, key: string): string => `${at}${key}`;

export const idLine = (at: number, key: string, id: string = REMOVED): string =>
  `\n${id}${keyInGroup(at, key)}`;

export const namesRemovedKeys = (lines: string): boolean => lines.includes(`\n${REMOVED}`);

/** Yields each line of an image's ids. The id is undefined for a removal. */
export function* idsIn(
  lines: string,
): Generator<[at: number, key: string, id: string | undefined]> {
  for (const [line] of lines.matchAll(/[^\n]+/g)) {
    const [id, start] = [line.slice(0, ID_DIGITS), line.indexOf('[')];
    const at = Number(line.slice(ID_DIGITS, start));
    yield [at, line.slice(start), id === REMOVED ? undefined : id];
  }
}

export const changesIn = ({ put, removedKeys }: Pick<Step, 'put' | 'removedKeys'>): PartChanges[] =>
  (JSON.parse(put) as RowList[]).map((list, at) => ({
    at,
    rows: rowsInList(list),
    removedKeys: removedKeys
      .filter((key) => Number.parseInt(key, 10) === at)
      .map((key) => key.slice(key.indexOf('['))),
  }));
