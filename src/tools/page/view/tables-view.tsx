/** Lists the service's tables, and browses the rows of one. The front end answers only administrators. */

import type { PageClient } from '../../../browser.js';
import { runSql } from '../../../client/admin/sql.js';
import {
  countOf,
  countText,
  type Filter,
  layoutsIn,
  type Link,
  linkFrom,
  selectionOf,
  type Sorting,
  type TableLayout,
} from '../table-statements.js';
import { cellOfSql, type Row } from '../cells.js';
import { readPage } from '../table-pages.js';
import type { Cluster } from './cluster.js';
import { EMPTY_FILTER, FiltersView } from './filters-view.js';
import { RowsView } from './rows-view.js';
import { SqlView } from './sql-view.js';
import { Problems } from './problems.js';
import { useReading } from './use-reading.js';
import { useStored } from './use-stored.js';

const PAGE_ROWS = 25;

/** What the user has chosen. It outlasts a visit to another tab. */
export interface Browsing {
  readonly filters: readonly Filter[];
  readonly sorting: Sorting | null;
  /** The offsets of the pages up to the wanted page. Pages of large rows are shorter. */
  readonly offsets: readonly number[];
  readonly refreshes: number;
}

export const ALL_ROWS: Browsing = {
  filters: [EMPTY_FILTER],
  sorting: null,
  offsets: [0],
  refreshes: 0,
};

interface TablesProps {
  readonly cluster: Cluster;
  readonly client: PageClient;
  readonly browsing: Browsing;
  readonly onChange: (change: Partial<Browsing>) => void;
  readonly onUse: (row: Row) => void;
}

export function TablesView(props: TablesProps) {
  const { cluster, client, browsing, onChange, onUse } = props;
  const { filters, sorting, refreshes } = browsing;
  const [chosen, setChosen] = useStored('table');
  const [mode, setMode] = useStored('table-mode');
  const [sql, setSql] = useStored('statement');
  const showsSql = mode === 'sql';
  const open = ({ table, filters }: Link): void => {
    setChosen(table);
    setMode('rows');
    onChange({ ...ALL_ROWS, filters, refreshes });
  };
  // A migration can change the list.
  const { value: tables, problem } = useReading(
    cluster,
    async () => layoutsIn(await runSql(client)),
    [refreshes],
  );
  const names = tables?.map(({ name }) => name) ?? [];
  const counts = useReading(cluster, () => countRows(client, names), [names, refreshes]).value;
  const table = tables?.find(({ name }) => name === chosen) ?? tables?.[0];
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
          onClick={() => setMode(showsSql ? 'rows' : 'sql')}
        >
          SQL
        </button>
      </nav>
      {showsSql ? (
        <SqlView
          client={client}
          sql={sql ?? `${selectionOf(table, filters, sorting)} LIMIT 100`}
          onInput={setSql}
          onUse={onUse}
        />
      ) : (
        <TableView key={table.name} {...props} table={table} onOpen={open} />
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

function TableView({
  cluster,
  client,
  table,
  browsing,
  onChange,
  onUse,
  onOpen,
}: TablesProps & { table: TableLayout; onOpen: (link: Link) => void }) {
  const { filters, sorting, offsets, refreshes } = browsing;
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
        onApply={(applied) => onChange({ filters: applied, offsets: [0] })}
      />
      <Problems texts={[problem, ...(answer?.warnings ?? [])]} />
      <RowsView
        key={offset}
        columns={columns}
        types={types}
        onUse={onUse}
        rows={rows}
        links={{ from: (row, column) => linkFrom(table, row, column), onOpen }}
        sorting={sorting}
        onSort={(chosen) => onChange({ sorting: chosen, offsets: [0] })}
      />
      <div class="buttons">
        <button
          type="button"
          disabled={offsets.length < 2}
          onClick={() => onChange({ offsets: offsets.slice(0, -1) })}
        >
          Previous
        </button>
        <button
          type="button"
          disabled={!hasMore || isLoading}
          onClick={() => onChange({ offsets: [...offsets, offset + Math.max(rows.length, 1)] })}
        >
          Next
        </button>
        <button type="button" onClick={() => onChange({ refreshes: refreshes + 1 })}>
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
