/** Draws rows as a table, for tables, statements and answers. */

import { useState } from 'preact/hooks';
import type { SqlAnswer, SqlCell } from '../../../base/sql-query.js';
import { shortened } from '../../../base/text/phrases.js';
import { cellText, isNumeric } from '../../../client/admin/sql.js';
import type { Sorting } from '../table-statements.js';

/** Longer text is cut, because a cell can hold half a megabyte. */
const CELL_LENGTH = 500;

/** Drawing thousands of rows at once would block the page. */
const ROWS_AT_ONCE = 100;

interface RowsProps extends Pick<SqlAnswer, 'columns' | 'rows'> {
  readonly sorting?: Sorting | null;
  readonly onSort?: (sorting: Sorting) => void;
}

export function RowsView({ columns, rows, sorting, onSort }: RowsProps) {
  const [limit, setLimit] = useState(ROWS_AT_ONCE);
  const directionOf = (column: string) =>
    column !== sorting?.column ? undefined : sorting.isDescending ? 'descending' : 'ascending';
  return (
    <div class="rows" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <th scope="col" aria-sort={directionOf(column)}>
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
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, limit).map((row) => (
            <tr>
              {row.map((cell) => (
                <td class={classOf(cell)}>{shortened(cellText(cell), CELL_LENGTH)}</td>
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

function classOf(cell: SqlCell): string {
  if (cell === null) return 'null';
  return isNumeric(cell) ? 'number' : '';
}

export const rowCount = (count: number): string =>
  `${count.toLocaleString('en')} ${count === 1 ? 'row' : 'rows'}`;
