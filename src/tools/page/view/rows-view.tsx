/** Draws rows as a table, for tables, statements and answers. */

import { useState } from 'preact/hooks';
import { shortened } from '../../../base/text/phrases.js';
import { cellText } from '../../../client/admin/sql.js';
import { type Cell, kindsAt, type Row } from '../cells.js';
import type { Link, Sorting } from '../table-statements.js';

/** Longer text is cut, because a cell can hold half a megabyte. */
const CELL_LENGTH = 500;

/** Drawing thousands of rows at once would block the page. */
const ROWS_AT_ONCE = 100;

const USE = 'Fill the form from this row';

interface RowsProps {
  readonly columns: readonly string[];
  /** The declared types. Without them, a heading names the kinds of the shown values. */
  readonly types?: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
  readonly onUse: (row: Row) => void;
  readonly links?: {
    readonly from: (row: Row, column: string) => Link | undefined;
    readonly onOpen: (link: Link) => void;
  };
  readonly sorting?: Sorting | null;
  readonly onSort?: (sorting: Sorting) => void;
}

export function RowsView({ columns, types, rows, onUse, links, sorting, onSort }: RowsProps) {
  const [limit, setLimit] = useState(ROWS_AT_ONCE);
  const directionOf = (column: string) =>
    column !== sorting?.column ? undefined : sorting.isDescending ? 'descending' : 'ascending';
  const shown = rows.slice(0, limit);
  const kinds = columns.map((_, at) => kindsAt(shown, at));
  const sideAt = (at: number): string => (kinds[at] === 'number' ? 'right' : '');
  const valuesOf = (row: readonly Cell[]): Row =>
    Object.fromEntries(columns.map((column, at) => [column, row[at]?.value]));
  const linked = (text: string, link: Link | undefined) =>
    link === undefined ? (
      text
    ) : (
      <button
        type="button"
        class="link"
        title={`Show this row of ${link.table}`}
        onClick={() => links?.onOpen(link)}
      >
        {text}
      </button>
    );
  return (
    <div class="rows" tabIndex={0}>
      <table>
        <thead>
          <tr>
            <td class="use" />
            {columns.map((column, at) => (
              <th scope="col" class={sideAt(at)} aria-sort={directionOf(column)}>
                {onSort === undefined ? (
                  cellText(column)
                ) : (
                  <button
                    type="button"
                    title="Sort by this column"
                    onClick={() =>
                      onSort({ column, isDescending: directionOf(column) === 'ascending' })
                    }
                  >
                    {cellText(column)}
                  </button>
                )}
                <small>{types?.[at] || kinds[at]}</small>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {shown.map((row) => (
            <tr>
              <td class="use">
                <button
                  type="button"
                  title={USE}
                  aria-label={USE}
                  onClick={() => onUse(valuesOf(row))}
                />
              </td>
              {row.map(({ kind, text }, at) => (
                <td class={sideAt(at)} data-kind={kind}>
                  {linked(
                    shortened(text, CELL_LENGTH),
                    links?.from(valuesOf(row), String(columns[at])),
                  )}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > limit && (
        <button type="button" onClick={() => setLimit(2 * limit)}>
          Show more than {limit} rows
        </button>
      )}
    </div>
  );
}

export const rowCount = (count: number): string =>
  `${count.toLocaleString('en')} ${count === 1 ? 'row' : 'rows'}`;
