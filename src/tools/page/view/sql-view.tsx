/** Shows the form for a read-only statement, and the statement's answer. */

import { useEffect, useMemo, useState } from 'preact/hooks';
import { STATEMENT_MS } from '../../../base/sql-query.js';
import { cellOfSql } from '../cells.js';
import type { ChosenRow } from '../row-inputs.js';
import { RowsView } from './rows-view.js';
import { ALLOW_MORE_TIME, Problems } from './problems.js';
import type { Statement } from './use-statement.js';
import { useStored } from './use-stored.js';

interface SqlProps {
  readonly statement: Statement;
  /** The statement of the open table, with its filter and sorting. */
  readonly selection: string;
  readonly isFiltered: boolean;
  readonly onUse: (row: ChosenRow) => void;
}

/** What the user has typed, and the selection at that time. */
interface Draft {
  readonly sql: string;
  readonly selection: string;
}

export function SqlView({ statement, selection, isFiltered, onUse }: SqlProps) {
  const { outcome, running } = statement;
  const [draft, setDraft] = useStored<Draft>('sql draft');
  // A look at another table's columns leaves the draft in place. A new filter sets it aside.
  const isDraftAside = draft !== null && isFiltered && draft.selection !== selection;
  const sql = draft === null || isDraftAside ? selection : draft.sql;
  const run = (event: Event, queryMs?: number): void => {
    event.preventDefault();
    void statement.run(sql, queryMs);
  };
  const {
    answer,
    readResult,
    problem,
    note = 'SQL only reads here. Ctrl+Enter runs it.',
  } = outcome;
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
          onInput={(event) => setDraft({ sql: event.currentTarget.value, selection })}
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
            {ALLOW_MORE_TIME}
          </button>
        )}
        {isDraftAside && (
          <button type="button" onClick={() => setDraft({ ...draft, selection })}>
            My earlier statement
          </button>
        )}
      </form>
      <Problems texts={[problem, ...(answer?.warnings ?? [])]} />
      {answer && readResult && (
        <RowsView
          columns={answer.columns}
          rows={rows}
          onUse={(values) => onUse({ values, readResult })}
        />
      )}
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
