/** Shows the answer of an operation: lists of rows as tables, and anything else as JSON. */

import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { isPlainObject } from '../../../base/any-realm.js';
import type { SqlCell } from '../../../base/sql-query.js';
import { valueText } from '../fields.js';
import { rowCount, RowsView } from './rows-view.js';

type Row = Readonly<Record<string, unknown>>;

/** Objects with more keys between them are maps rather than rows. */
const COLUMNS_MAX = 100;

const columnsOf = (rows: readonly Row[]): string[] => [...new Set(rows.flatMap(Object.keys))];

const isRows = (value: unknown): value is Row[] =>
  Array.isArray(value) &&
  value.length > 0 &&
  value.every(isPlainObject) &&
  columnsOf(value).length <= COLUMNS_MAX;

const cellOf = (value: unknown): SqlCell =>
  value === undefined || value === null
    ? null
    : typeof value === 'number'
      ? value
      : valueText(value);

function tableOf(rows: readonly Row[]): ComponentChildren {
  const columns = columnsOf(rows);
  return (
    <RowsView
      columns={columns}
      rows={rows.map((row) =>
        columns.map((column) => cellOf(Object.hasOwn(row, column) ? row[column] : null)),
      )}
    />
  );
}

/** Returns null unless the value is a list of rows, or has such lists as fields. */
function tablesOf(value: unknown): ComponentChildren {
  if (isRows(value)) return tableOf(value);
  if (!isPlainObject(value) || !Object.values(value).some(isRows)) return null;
  return Object.entries(value).map(([name, part]) => (
    <div>
      {name}: {isRows(part) ? tableOf(part) : JSON.stringify(part)}
    </div>
  ));
}

const openModal = (dialog: HTMLDialogElement | null): void => dialog?.showModal();

export function AnswerView({ asked, value }: { asked: string; value: unknown }) {
  const [isJson, setIsJson] = useState(false);
  const [isLarge, setIsLarge] = useState(false);
  const [tables, json] = useMemo(
    () => [tablesOf(value), JSON.stringify(value, null, 1)] as const,
    [value],
  );
  if (tables === null) return <output>{json}</output>;
  const content = (
    <>
      <output class={isJson ? '' : 'tabular'}>{isJson ? json : tables}</output>
      <div class="buttons">
        <button type="button" onClick={() => setIsJson(!isJson)}>
          {isJson ? 'Table' : 'JSON'}
        </button>
        <button type="button" onClick={() => setIsLarge(!isLarge)}>
          {isLarge ? 'Close' : 'Enlarge'}
        </button>
        <span class="hint">{Array.isArray(value) ? rowCount(value.length) : ''}</span>
      </div>
    </>
  );
  if (!isLarge) return content;
  return (
    <dialog class="card" aria-label={asked} ref={openModal} onClose={() => setIsLarge(false)}>
      <code>{asked}</code>
      {content}
    </dialog>
  );
}
