/** Lists the service's tables, and browses the rows of one. The front end answers only administrators. */

import { useLayoutEffect, useState } from 'preact/hooks';
import type { PageClient } from '../../../browser.js';
import { runSql } from '../../../client/admin/sql.js';
import {
  countOf,
  type Filter,
  layoutsIn,
  selectionOf,
  type Sorting,
  type TableLayout,
  TESTS,
} from '../table-statements.js';
import { readPage } from '../table-pages.js';
import type { Cluster } from './cluster.js';
import { RowsView } from './rows-view.js';
import { SqlView } from './sql-view.js';
import { Problems } from './problems.js';
import { useReading } from './use-reading.js';

const PAGE_ROWS = 25;

/** What the user has chosen. It outlasts a visit to another tab. */
export interface Browsing {
  /** Null for the first table. */
  readonly table: string | null;
  readonly filter: Filter;
  readonly sorting: Sorting | null;
  /** The offsets of the pages up to the wanted page. Pages of large rows are shorter. */
  readonly offsets: readonly number[];
  readonly showsSql: boolean;
  /** Null until the user types a statement. */
  readonly sql: string | null;
  readonly refreshes: number;
}

const ALL_ROWS = {
  filter: { column: null, test: 'contains', text: '' },
  sorting: null,
  offsets: [0],
  showsSql: false,
} as const;

export const FIRST_TABLE: Browsing = { ...ALL_ROWS, table: null, sql: null, refreshes: 0 };

interface TablesProps {
  readonly cluster: Cluster;
  readonly client: PageClient;
  readonly browsing: Browsing;
  readonly onChange: (change: Partial<Browsing>) => void;
}

export function TablesView(props: TablesProps) {
  const { cluster, client, browsing, onChange } = props;
  const { filter, sorting, showsSql, sql, refreshes } = browsing;
  // A migration can change the list.
  const { value: tables, problem } = useReading(
    cluster,
    async () => layoutsIn(await runSql(client)),
    [refreshes],
  );
  const names = tables?.map(({ name }) => name) ?? [];
  const counts = useReading(cluster, () => countRows(client, names), [names, refreshes]).value;
  const table = tables?.find(({ name }) => name === browsing.table) ?? tables?.[0];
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
            onClick={() => onChange({ ...ALL_ROWS, table: name })}
          >
            {name}
            <small title="rows">{counts?.get(name)?.toLocaleString('en')}</small>
          </button>
        ))}
        <button
          type="button"
          class={showsSql ? 'sql on' : 'sql'}
          onClick={() => onChange({ showsSql: !showsSql })}
        >
          SQL
        </button>
      </nav>
      {showsSql ? (
        <SqlView
          client={client}
          sql={sql ?? `${selectionOf(table, filter, sorting)} LIMIT 100`}
          onInput={(typed) => onChange({ sql: typed })}
        />
      ) : (
        <TableView key={table.name} {...props} table={table} />
      )}
    </section>
  );
}

/** Counts one table at a time, so that other requests get their turn in between. */
async function countRows(
  client: PageClient,
  tables: readonly string[],
): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  // Requests of one turn are answered together, and the shown rows must not wait for a count.
  await runSql(client);
  for (const table of tables)
    counts.set(table, Number((await runSql(client, countOf(table))).rows[0]?.[0]));
  return counts;
}

function TableView({
  cluster,
  client,
  table,
  browsing,
  onChange,
}: TablesProps & { table: TableLayout }) {
  const { filter, sorting, offsets, refreshes } = browsing;
  const offset = offsets.at(-1) ?? 0;
  const wanted = { table, filter, sorting, offset, limit: PAGE_ROWS + 1 };
  const read = (signal: AbortSignal) =>
    readPage((sql) => {
      signal.throwIfAborted();
      return runSql(client, sql);
    }, wanted);
  const { value: answer, problem, isLoading } = useReading(cluster, read, [wanted, refreshes]);
  const rows = answer?.rows.slice(0, PAGE_ROWS) ?? [];
  const hasMore = answer !== null && (answer.truncated || answer.rows.length > PAGE_ROWS);
  return (
    <>
      <FilterView
        columns={table.columns}
        filter={filter}
        onApply={(applied) => onChange({ filter: applied, offsets: [0] })}
      />
      <Problems texts={[problem, ...(answer?.warnings ?? [])]} />
      <RowsView
        key={offset}
        columns={answer?.columns ?? table.columns}
        rows={rows}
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

/** Applies only on request, because a filter may read the whole table. */
function FilterView({
  columns,
  filter,
  onApply,
}: {
  columns: readonly string[];
  filter: Filter;
  onApply: (filter: Filter) => void;
}) {
  const [typed, setTyped] = useState(filter);
  useLayoutEffect(() => setTyped(filter), [filter]);
  return (
    <form
      class="toolbar"
      onSubmit={(event) => {
        event.preventDefault();
        onApply(typed);
      }}
    >
      <select
        aria-label="filtered column"
        value={typed.column ?? ''}
        onInput={(event) => setTyped({ ...typed, column: event.currentTarget.value || null })}
      >
        <option value="">any column</option>
        {columns.map((column) => (
          <option value={column}>{column}</option>
        ))}
      </select>
      <select
        aria-label="comparison"
        value={typed.test}
        onInput={(event) =>
          setTyped({ ...typed, test: event.currentTarget.value as Filter['test'] })
        }
      >
        {TESTS.map((test) => (
          <option value={test}>{test}</option>
        ))}
      </select>
      <input
        type="search"
        aria-label="filter"
        placeholder={
          typed.test === '=' || typed.test === '≠' ? 'a value, or NULL' : 'text or a number'
        }
        value={typed.text}
        onInput={({ currentTarget: { value: text } }) =>
          (text === '' ? onApply : setTyped)({ ...typed, text })
        }
      />
      <button type="submit">Filter</button>
    </form>
  );
}

function rangeOf(offset: number, count: number, hasMore: boolean): string {
  if (count > 0) return `rows ${offset + 1} to ${offset + count}`;
  return hasMore ? `row ${offset + 1} is too large to show` : 'no rows';
}
