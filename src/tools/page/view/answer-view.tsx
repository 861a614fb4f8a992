/** Shows an answer in the wide panel: lists of rows as tables, and anything else as JSON. It can follow its query. */

import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { isPlainObject } from '../../../base/any-realm.js';
import { describeBytes } from '../../../base/bytes.js';
import { cellOfJson, type Row } from '../cells.js';
import type { ChosenRow } from '../row-inputs.js';
import { follow, type Outcome, outcomeOf, type Result } from './calls.js';
import type { Cluster } from './cluster.js';
import { problemOf, Problems } from './problems.js';
import { rowCount, RowsView } from './rows-view.js';

/** Objects with more keys between them are maps rather than rows. */
const COLUMNS_MAX = 100;

/** Longer JSON does not fit below the form. */
const SHORT_LENGTH = 300;

const columnsOf = (rows: readonly Row[]): string[] => [...new Set(rows.flatMap(Object.keys))];

const valueAt = (row: Row, column: string): unknown =>
  Object.hasOwn(row, column) ? row[column] : null;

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

/** Returns the rows of an answer, or of one of its fields. Each row has all the given columns, and no others. */
function rowsAt(answer: unknown, field: string | null, columns: readonly string[]): Row[] {
  const part = field !== null && hasRows(answer) ? answer[field] : answer;
  return (isRows(part) ? part : []).map((row) =>
    Object.fromEntries(columns.map((column) => [column, valueAt(row, column)])),
  );
}

/** Returns null unless the value is a list of rows, or has such lists as fields. */
function tablesOf(
  value: unknown,
  onUse: (row: Row, field: string | null) => void,
): ComponentChildren {
  if (hasRows(value)) {
    return Object.entries(value).map(([name, part]) => (
      <div>
        {name}: {isRows(part) ? tablesOf(part, (row) => onUse(row, name)) : JSON.stringify(part)}
      </div>
    ));
  }
  if (!isRows(value)) return null;
  const columns = columnsOf(value);
  const rows = value.map((row) => columns.map((column) => cellOfJson(valueAt(row, column))));
  return <RowsView columns={columns} rows={rows} onUse={(row) => onUse(row, null)} />;
}

/** Names the user of a call, because answers stay after a change of the user. */
export const Asker = ({ user }: { user: string }) =>
  user === '' ? null : <span class="hint asker">as user {user}</span>;

interface AnswerProps {
  readonly cluster: Cluster;
  readonly result: Result;
  readonly onUse: (row: ChosenRow) => void;
}

export function AnswerView({ cluster, result, onUse }: AnswerProps) {
  const [isJson, setIsJson] = useState(false);
  const [isLive, setIsLive] = useState(false);
  const [{ value, note, user }, setLatest] = useState<Outcome & { user: string }>(result);
  const [problem, setProblem] = useState(result.error && problemOf(result.error));
  useEffect(() => {
    const { client } = cluster;
    if (!isLive || client === null) return undefined;
    const stopper = new AbortController();
    const onAnswer = (outcome: Outcome): void => setLatest({ ...outcome, user: client.user });
    setProblem(undefined);
    follow(cluster, result.call, stopper.signal, onAnswer).catch((error: unknown) => {
      if (stopper.signal.aborted) return;
      setProblem(problemOf(error));
      setIsLive(false);
    });
    return () => stopper.abort();
  }, [isLive, cluster.client]);
  const use = (values: Row, field: string | null): void => {
    const readResult = async () =>
      rowsAt((await outcomeOf(cluster, result.call)).value, field, Object.keys(values));
    // Repeating an update would change data.
    onUse(result.call.operation.kind === 'query' ? { values, readResult } : { values });
  };
  const [tables, json] = useMemo(
    () => [tablesOf(value, use), JSON.stringify(value, null, 2)] as const,
    [value],
  );
  return (
    <>
      <div class="buttons">
        <code>{result.asked}</code>
        <Asker user={user} />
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
