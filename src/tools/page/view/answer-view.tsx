/** Shows an answer in the wide panel: lists of rows as tables, and anything else as JSON. It can follow its query. */

import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { isPlainObject } from '../../../base/any-realm.js';
import { describeBytes } from '../../../base/bytes.js';
import { thrownText } from '../../../base/errors.js';
import { cellOfJson, type Row } from '../cells.js';
import { follow, type Outcome, type Result } from './calls.js';
import type { Cluster } from './cluster.js';
import { Problems } from './problems.js';
import { rowCount, RowsView } from './rows-view.js';

/** Objects with more keys between them are maps rather than rows. */
const COLUMNS_MAX = 100;

/** Longer JSON does not fit below the form. */
const SHORT_LENGTH = 300;

const columnsOf = (rows: readonly Row[]): string[] => [...new Set(rows.flatMap(Object.keys))];

const isRows = (value: unknown): value is Row[] =>
  Array.isArray(value) &&
  value.length > 0 &&
  value.every(isPlainObject) &&
  columnsOf(value).length <= COLUMNS_MAX;

const hasRows = (value: unknown): value is Row =>
  isPlainObject(value) && Object.values(value).some(isRows);

/** Describes an answer that needs the wide panel. Returns null for a short answer. */
export function summaryOf(value: unknown): string | null {
  if (isRows(value)) return rowCount(value.length);
  const { length } = JSON.stringify(value ?? null);
  return hasRows(value) || length > SHORT_LENGTH ? `${describeBytes(length)} of JSON` : null;
}

/** Returns null unless the value is a list of rows, or has such lists as fields. */
function tablesOf(value: unknown, onUse: (row: Row) => void): ComponentChildren {
  if (hasRows(value)) {
    return Object.entries(value).map(([name, part]) => (
      <div>
        {name}: {isRows(part) ? tablesOf(part, onUse) : JSON.stringify(part)}
      </div>
    ));
  }
  if (!isRows(value)) return null;
  const columns = columnsOf(value);
  const rows = value.map((row) =>
    columns.map((column) => cellOfJson(Object.hasOwn(row, column) ? row[column] : null)),
  );
  return <RowsView columns={columns} rows={rows} onUse={onUse} />;
}

interface AnswerProps {
  readonly cluster: Cluster;
  readonly result: Result;
  readonly onUse: (row: Row) => void;
}

export function AnswerView({ cluster, result, onUse }: AnswerProps) {
  const [isJson, setIsJson] = useState(false);
  const [isLive, setIsLive] = useState(false);
  const [{ value, note }, setLatest] = useState<Outcome>(result);
  const [problem, setProblem] = useState(result.error?.message);
  useEffect(() => {
    if (!isLive || cluster.client === null) return undefined;
    const stopper = new AbortController();
    setProblem(undefined);
    follow(cluster, result.call, stopper.signal, setLatest).catch((error: unknown) => {
      if (stopper.signal.aborted) return;
      setProblem(thrownText(error));
      setIsLive(false);
    });
    return () => stopper.abort();
  }, [isLive, cluster.client]);
  const [tables, json] = useMemo(
    () => [tablesOf(value, onUse), JSON.stringify(value, null, 2)] as const,
    [value],
  );
  return (
    <>
      <div class="buttons">
        <code>{result.asked}</code>
        {result.call.operation.kind === 'query' && (
          <label>
            <input type="checkbox" checked={isLive} onInput={() => setIsLive(!isLive)} /> Follow
            live
          </label>
        )}
        {tables !== null && (
          <button type="button" onClick={() => setIsJson(!isJson)}>
            {isJson ? 'Table' : 'JSON'}
          </button>
        )}
      </div>
      <Problems texts={[problem]} />
      <div class="value">{isJson ? json : (tables ?? json)}</div>
      <output class="hint">
        {Array.isArray(value) ? `${rowCount(value.length)}, ${note}` : note}
      </output>
    </>
  );
}
