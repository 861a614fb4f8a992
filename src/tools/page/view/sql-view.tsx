/** Shows the form for a read-only statement, and the statement's answer. */

import { useEffect, useMemo, useState } from 'preact/hooks';
import { STATEMENT_MS } from '../../../base/sql-query.js';
import { cellOfSql, type Row } from '../cells.js';
import { RowsView } from './rows-view.js';
import { Problems } from './problems.js';
import type { Statement } from './use-statement.js';

interface SqlProps {
  readonly statement: Statement;
  readonly sql: string;
  readonly onInput: (sql: string) => void;
  readonly onUse: (row: Row) => void;
}

export function SqlView({ statement, sql, onInput, onUse }: SqlProps) {
  const { outcome, running } = statement;
  const run = (event: Event, queryMs?: number): void => {
    event.preventDefault();
    void statement.run(sql, queryMs);
  };
  const { answer, problem, note = 'SQL only reads here. Ctrl+Enter runs it.' } = outcome;
  const rows = useMemo(
    () => answer?.rows.map((row) => row.map((cell) => cellOfSql(cell))) ?? [],
    [answer],
  );
  return (
    <>
      <form class="toolbar" onSubmit={run}>
        <textarea
          aria-label="statement"
          rows={3}
          spellcheck={false}
          value={sql}
          onInput={(event) => onInput(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) run(event);
          }}
        />
        <button type="submit" class="main" disabled={running !== null}>
          Run SQL
        </button>
        {running && (
          <button type="button" onClick={() => running.stopper.abort()}>
            Cancel
          </button>
        )}
        {outcome.mayGetMoreTime && (
          <button type="button" onClick={(event) => run(event, STATEMENT_MS.most)}>
            Allow {STATEMENT_MS.most / 60_000} minutes
          </button>
        )}
      </form>
      <Problems texts={[problem, ...(answer?.warnings ?? [])]} />
      {answer && <RowsView columns={answer.columns} rows={rows} onUse={onUse} />}
      <output class="hint">{running ? <Running sinceMs={running.beganMs} /> : note}</output>
    </>
  );
}

function Running({ sinceMs }: { sinceMs: number }) {
  const [seconds, setSeconds] = useState(0);
  useEffect(() => {
    const timer = setInterval(
      () => setSeconds(Math.round((performance.now() - sinceMs) / 1000)),
      1000,
    );
    return () => clearInterval(timer);
  }, [sinceMs]);
  return <>{seconds === 0 ? 'Running …' : `Running for ${seconds} s …`}</>;
}
