/** Lists the service's tables, and pages through the rows of one. The front end answers only administrators. */

import { useEffect, useState } from 'preact/hooks';
import { thrownText } from '../../../base/errors.js';
import type { SqlAnswer, SqlCell } from '../../../base/sql-query.js';
import type { PageClient } from '../../../browser.js';
import { cellText, isNumeric, runSql } from '../../../client/admin/sql.js';
import type { Cluster } from './cluster.js';

const PAGE_ROWS = 25;

/** The pause between the end of one read and the check for the next, so that slow reads never pile up. */
const REFRESH_MS = 1000;

/** Longer text is cut, because a cell can hold half a megabyte. */
const CELL_LENGTH = 500;

interface Position {
  /** Null for the first table. */
  readonly table: string | null;
  /** The offsets of the pages up to the wanted page. Pages of large rows are shorter. */
  readonly offsets: readonly number[];
}

interface Shown extends Position {
  readonly tables: readonly string[];
  readonly answer: SqlAnswer | null;
  readonly trouble: string | null;
}

export function TablesView({ cluster, client }: { cluster: Cluster; client: PageClient }) {
  const [wanted, setWanted] = useState<Position>({ table: null, offsets: [0] });
  const [shown, setShown] = useState<Shown | null>(null);

  useEffect(() => {
    let isCurrent = true;
    let timer = 0;
    let shownRevision: string | null = null;
    const refresh = async (): Promise<void> => {
      const { revision } = cluster;
      if (revision !== shownRevision && !document.hidden) {
        const loaded = await load(client, wanted);
        if (!isCurrent) return;
        shownRevision = revision;
        setShown(loaded);
      }
      timer = window.setTimeout(() => void refresh(), REFRESH_MS);
    };
    void refresh();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [cluster, client, wanted]);

  if (shown === null) return <p class="hint">Loading …</p>;
  const { tables, table, offsets, answer, trouble } = shown;
  const offset = offsets.at(-1) ?? 0;
  const rows = answer?.rows.slice(0, PAGE_ROWS) ?? [];
  const hasMore = answer !== null && (answer.truncated || answer.rows.length > PAGE_ROWS);
  const turnTo = (turned: readonly number[]) => () => setWanted({ table, offsets: turned });
  return (
    <section class="tables" aria-label="Tables">
      <nav aria-label="tables">
        {tables.map((name) => (
          <button
            type="button"
            class={name === table ? 'on' : ''}
            onClick={() => setWanted({ table: name, offsets: [0] })}
          >
            {name}
          </button>
        ))}
      </nav>
      {[...(trouble === null ? [] : [trouble]), ...(answer?.warnings ?? [])].map((text) => (
        <p class="trouble" role="alert">
          {text}
        </p>
      ))}
      {answer === null ? null : <Rows columns={answer.columns} rows={rows} />}
      <div class="buttons">
        <button type="button" disabled={offsets.length < 2} onClick={turnTo(offsets.slice(0, -1))}>
          Previous
        </button>
        <button
          type="button"
          disabled={!hasMore}
          onClick={turnTo([...offsets, offset + Math.max(rows.length, 1)])}
        >
          Next
        </button>
        <button type="button" onClick={turnTo(offsets)}>
          Refresh
        </button>
        <output class="hint">{answer === null ? '' : rangeOf(offset, rows.length, hasMore)}</output>
      </div>
    </section>
  );
}

function Rows({ columns, rows }: Pick<SqlAnswer, 'columns' | 'rows'>) {
  return (
    <div class="rows" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((name) => (
              <th scope="col">{cellText(name)}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr>
              {row.map((cell) => (
                <td class={classOf(cell)}>{shortened(cellText(cell))}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function classOf(cell: SqlCell): string {
  if (cell === null) return 'null';
  return isNumeric(cell) ? 'number' : '';
}

const shortened = (text: string): string =>
  text.length > CELL_LENGTH ? `${text.slice(0, CELL_LENGTH)}…` : text;

function rangeOf(offset: number, count: number, hasMore: boolean): string {
  if (count > 0) return `rows ${offset + 1} to ${offset + count}`;
  return hasMore ? `row ${offset + 1} is too large to show` : 'no rows';
}

/** Reads the list of tables each time, because a migration can change it. */
async function load(client: PageClient, wanted: Position): Promise<Shown> {
  let shown: Shown = { ...wanted, tables: [], answer: null, trouble: null };
  try {
    const listed = (await runSql(client)).rows as readonly (readonly [string, string, string])[];
    const chosen = listed.find(([name]) => name === wanted.table) ?? listed[0];
    if (chosen === undefined) return { ...shown, trouble: 'this service has no tables' };
    const [table, key] = chosen;
    const offsets = table === wanted.table ? wanted.offsets : [0];
    shown = { ...shown, table, offsets, tables: listed.map(([name]) => name) };
    // A column may have the name of a keyword.
    const terms = key.match(/(?:"[^"]*")+|\w+/g)?.map((name) => name.replace(/^\w+$/, '"$&"'));
    const order = terms === undefined ? '' : `ORDER BY ${terms.join(', ')}`;
    const sql = `SELECT * FROM "${table}" ${order} LIMIT ${PAGE_ROWS + 1} OFFSET ${offsets.at(-1)}`;
    return { ...shown, answer: await runSql(client, sql) };
  } catch (error) {
    return { ...shown, trouble: thrownText(error) };
  }
}
