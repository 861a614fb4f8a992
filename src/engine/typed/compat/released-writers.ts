/**
 * In `apply` and `seed` of editions 1 and 2, a typed statement keeps the SQL, rows and errors of release 0.3.0. Logs and
 * imports must give the same state in every release, so a wrong result only gets a warning.
 */

import { JSONReferenceNode } from 'kysely';
import { thrownText } from '../../../base/errors.js';
import { differingArgument } from '../../../base/json/same-values.js';
import { orElse } from '../../../base/or-else.js';
import { decodeRow, isOpaqueText, mixturesIn, ONE_TYPE, parsed, type Row } from '../decode.js';
import { type Compiled, storedValuesOf } from '../dialect.js';
import {
  ANY_JSON,
  type Columns,
  type Encoding,
  encodingOfPart,
  hasKind,
  isEncoded,
  type TableColumns,
  UNKNOWN,
} from '../encodings.js';
import { renamingIn } from '../plugins.js';
import { resultColumnsOf, type Tracing } from '../result-columns.js';
import { type Decoder, encodedAmong, type Guarded, type Read, warn } from '../typed-rows.js';

export const AS_RELEASED: Decoder = {
  corrected(db, compiled) {
    const { comparedWithNumbers = [], comparesJsonText = false } = compiled;
    if (hasKind(comparedWithNumbers, 'text'))
      warn(db, compiled, ['the numbers after "in" match no text: pass them as text']);
    if (comparesJsonText)
      warn(db, compiled, ['a path with -> gives JSON text here, and not its value: use ->>']);
    return compiled;
  },
  rows: releasedRows,
};

const TRACING: Tracing = {
  suppliesValues: () => true,
  followsRecursion: false,
  choicesAmong: (args, name) => args.slice(name === 'iif' ? 1 : 0),
  encodingOfPart: releasedEncodingOfPart,
  encodingOfJson: (_whole, _part, isEmbedded) => (isEmbedded ? UNKNOWN : ANY_JSON),
  embeds: (value) => JSONReferenceNode.is(value),
};

/** Release 0.3.0 decoded only a declared part whose alternatives are all booleans, or all arrays and objects. */
function releasedEncodingOfPart(whole: Encoding, step: string): Encoding {
  const part = encodingOfPart(
    whole.filter(({ kind }) => kind === 'json'),
    step,
  );
  return part.every(({ kind }) => kind === part[0]?.kind) ? part : UNKNOWN;
}

/** Decodes a row as release 0.3.0 did, by the first encoded alternative of each column. Logged updates replay through this. */
function decodeRowAsReleased(row: Row, columns: Columns): void {
  for (const [name, encoding] of columns) {
    const [form, stored] = [encoding.find(isEncoded), row[name]];
    if (form === undefined || stored === null || stored === undefined) continue;
    if (form.kind === 'boolean') row[name] = Boolean(stored);
    else if (typeof stored === 'string') row[name] = parsed(name, stored);
    if (form.kind !== 'rows') continue;
    for (const inner of [row[name]].flat()) decodeRowAsReleased(inner as Row, form.columns);
  }
}

function releasedRows(db: Guarded, compiled: Compiled, tables: TableColumns, read: Read): Row[] {
  const { query, sql, parameters } = compiled;
  const released = encodedAmong(resultColumnsOf(query, { tables, tracing: TRACING }));
  const rows = read(sql, storedValuesOf(parameters));
  // The search for mistakes must never fail an update.
  const mistakes = orElse(() => {
    const columns = resultColumnsOf(query, { tables });
    const mistake =
      renamingIn(query, columns, tables) ??
      mixturesIn(columns)[0] ??
      wrongValueIn(rows, encodedAmong(columns), released);
    return mistake === undefined ? [] : [mistake];
  }, []);
  warn(db, compiled, mistakes);
  for (const row of rows) decodeRowAsReleased(row, released);
  return rows;
}

/** Comparing all rows would double the time of an update that reads many. */
const ROWS_COMPARED = 16;

function wrongValueIn(
  rows: readonly Row[],
  columns: Columns,
  released: Columns,
): string | undefined {
  for (const row of rows.slice(0, ROWS_COMPARED)) {
    const [right, given] = [{ ...row }, { ...row }];
    decodeRowAsReleased(given, released);
    const mistakes = new Set<string>();
    try {
      decodeRow(right, columns, mistakes);
    } catch (error) {
      return thrownText(error);
    }
    const opaque = [...mistakes].find(isOpaqueText);
    if (opaque !== undefined) return opaque;
    const name = differingArgument(right, given);
    if (name !== undefined) return `apply and seed decode the column ${name} wrongly: ${ONE_TYPE}`;
  }
  return undefined;
}
