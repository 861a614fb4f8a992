/** Lists the service's tables, and browses the rows of one. The front end answers only administrators. */

import { useReducer } from 'preact/hooks';
import type { PageClient } from '../../../browser.js';
import { runSql } from '../../../client/admin/sql.js';
import {
  countOf,
  countText,
  layoutsIn,
  type Link,
  linkFrom,
  selectionOf,
  type TableLayout,
  whyNotComparable,
} from '../table-statements.js';
import { cellOfSql, type Row } from '../cells.js';
import { withTable } from '../current-row.js';
import type { ChosenRow } from '../row-inputs.js';
import { readPage } from '../table-pages.js';
import type { Cluster } from './cluster.js';
import { FiltersView } from './filters-view.js';
import { RowsView } from './rows-view.js';
import { SqlView } from './sql-view.js';
import { Problems } from './problems.js';
import { ALL_ROWS, type Navigation } from './use-place.js';
import { useReading } from './use-reading.js';
import type { Statement } from './use-statement.js';

const PAGE_ROWS = 25;

interface TablesProps extends Navigation {
  readonly cluster: Cluster;
  readonly client: PageClient;
  readonly statement: Statement;
  readonly onUse: (row: ChosenRow) => void;
}

export function TablesView({ cluster, client, place, go, statement, onUse }: TablesProps) {
  const { table: chosen, showsSql, filters, sorting } = place;
  const [refreshes, refresh] = useReducer((count: number) => count + 1, 0);
  const open = (link: Link): void => go({ ...ALL_ROWS, ...link, showsSql: false });
  // A migration can change the list.
  const { value: layouts, problem } = useReading(
    cluster,
    async () => layoutsIn(await runSql(client)),
    [refreshes],
  );
  const tables = layouts ?? [];
  const names = tables.map(({ name }) => name);
  const counts = useReading(cluster, () => countRows(client, names), [names, refreshes]).value;
  const table = tables.find(({ name }) => name === chosen) ?? tables[0];
  if (table === undefined) {
    return (
      <section class="tables" aria-label="Tables">
        {problem === null ? <p class="hint">Loading …</p> : <Problems texts={[problem]} />}
      </section>
    );
  }
  return (
    <section class="tables" aria-label="Tables">
      <nav aria-label="tables">
        {names.map((name) => (
          <button
            type="button"
            class={name === table.name && !showsSql ? 'on' : ''}
            onClick={() => open({ table: name, filters: ALL_ROWS.filters })}
          >
            {name}
            <small title="rows">{counts?.get(name)}</small>
          </button>
        ))}
        <button
          type="button"
          class={showsSql ? 'sql on' : 'sql'}
          onClick={() => go({ showsSql: !showsSql })}
        >
          SQL
        </button>
      </nav>
      {showsSql ? (
        <SqlView
          statement={statement}
          selection={`${selectionOf(table, filters, sorting)} LIMIT 100`}
          isFiltered={sorting !== null || filters.some(({ text }) => text !== '')}
          onUse={(row) => onUse(withTable(row, tables))}
        />
      ) : (
        <TableView
          key={table.name}
          {...{ cluster, client, place, go, table, refreshes }}
          onRefresh={() => refresh(null)}
          onUse={(values) => onUse({ values, table, tables })}
          onOpen={open}
        />
      )}
    </section>
  );
}

/** Counts one table at a time, so that other requests get their turn in between. */
async function countRows(
  client: PageClient,
  tables: readonly string[],
): Promise<Map<string, string>> {
  const counts = new Map<string, string>();
  // Requests of one turn are answered together, and the shown rows must not wait for a count.
  await runSql(client);
  for (const table of tables)
    counts.set(table, countText(Number((await runSql(client, countOf(table))).rows[0]?.[0])));
  return counts;
}

interface TableProps extends Pick<TablesProps, 'cluster' | 'client' | 'place' | 'go'> {
  readonly table: TableLayout;
  readonly refreshes: number;
  readonly onRefresh: () => void;
  readonly onUse: (row: Row) => void;
  readonly onOpen: (link: Link) => void;
}

function TableView(props: TableProps) {
  const { cluster, client, place, go, table, refreshes, onRefresh, onUse, onOpen } = props;
  const { filters, sorting, offsets } = place;
  const offset = offsets.at(-1) ?? 0;
  const wanted = { table, filters, sorting, offset, limit: PAGE_ROWS + 1 };
  const read = (signal: AbortSignal) => readPage((sql) => runSql(client, sql, { signal }), wanted);
  const { value: answer, problem, isLoading } = useReading(cluster, read, [wanted, refreshes]);
  // After a migration, the answer can have other columns than the layout.
  const columns = answer?.columns ?? table.columns;
  const types = columns.map((column) => table.types[table.columns.indexOf(column)] ?? '');
  const rows = (answer?.rows ?? [])
    .slice(0, PAGE_ROWS)
    .map((row) => row.map((cell, at) => cellOfSql(cell, types[at])));
  const hasMore = answer !== null && (answer.truncated || answer.rows.length > PAGE_ROWS);
  return (
    <>
      <FiltersView
        table={table}
        filters={filters}
        onApply={(applied) => go({ filters: applied, offsets: [0] })}
      />
      <Problems texts={filters.map((filter) => whyNotComparable(table, filter))} />
      <Problems texts={[problem, ...(answer?.warnings ?? [])]} />
      <RowsView
        key={offset}
        columns={columns}
        types={types}
        onUse={onUse}
        rows={rows}
        links={{ from: (row, column) => linkFrom(table, row, column), onOpen }}
        sorting={sorting}
        onSort={(chosen) => go({ sorting: chosen, offsets: [0] })}
      />
      <div class="buttons">
        <button
          type="button"
          data-repeats
          disabled={offsets.length < 2}
          onClick={() => go({ offsets: offsets.slice(0, -1) })}
        >
          Previous
        </button>
        <button
          type="button"
          data-repeats
          disabled={!hasMore || isLoading}
          onClick={() => go({ offsets: [...offsets, offset + Math.max(rows.length, 1)] })}
        >
          Next
        </button>
        <button type="button" onClick={onRefresh}>
          Refresh
        </button>
        <output class="hint">
          {isLoading ? 'Loading …' : answer && rangeOf(offset, rows.length, hasMore)}
        </output>
      </div>
    </>
  );
}

function rangeOf(offset: number, count: number, hasMore: boolean): string {
  if (count > 0) return `rows ${offset + 1} to ${offset + count}`;
  return hasMore ? `row ${offset + 1} is too large to show` : 'no rows';
}
