/** Runs a read-only statement that the user has typed. */

import { useEffect, useMemo, useState } from 'preact/hooks';
import { thrownText } from '../../../base/errors.js';
import { type SqlAnswer, STATEMENT_MS } from '../../../base/sql-query.js';
import type { PageClient } from '../../../browser.js';
import { needsMoreTime, runSql } from '../../../client/admin/sql.js';
import { cellOfSql, type Row } from '../cells.js';
import { rowCount, RowsView } from './rows-view.js';
import { Problems } from './problems.js';

interface Outcome {
  readonly answer?: SqlAnswer;
  readonly problem?: string;
  readonly note?: string;
  readonly mayGetMoreTime?: boolean;
}

interface Run {
  readonly stopper: AbortController;
  readonly beganMs: number;
}

export function SqlView({
  client,
  sql,
  onInput,
  onUse,
}: {
  client: PageClient;
  sql: string;
  onInput: (sql: string) => void;
  onUse: (row: Row) => void;
}) {
  const [outcome, setOutcome] = useState<Outcome>({});
  const [running, setRunning] = useState<Run | null>(null);
  // A statement that nobody can see must not keep a reader.
  useEffect(() => () => running?.stopper.abort(), [running]);
  const run = async (event: Event, queryMs?: number): Promise<void> => {
    event.preventDefault();
    if (running !== null) return;
    const [stopper, beganMs] = [new AbortController(), performance.now()];
    setRunning({ stopper, beganMs });
    setOutcome(({ answer }) => (answer ? { answer } : {}));
    try {
      const answer = await runSql(client, sql, { queryMs, signal: stopper.signal });
      const count = `${answer.truncated ? 'only the first ' : ''}${rowCount(answer.rows.length)}`;
      setOutcome({ answer, note: `${count}, ${Math.round(performance.now() - beganMs)} ms` });
    } catch (error) {
      const mayGetMoreTime = queryMs === undefined && needsMoreTime(error);
      if (stopper.signal.aborted) setOutcome({ note: 'You cancelled the statement.' });
      else setOutcome({ problem: thrownText(error), mayGetMoreTime });
    }
    setRunning(null);
  };
  const { answer, problem, note = 'SQL only reads here. Ctrl+Enter runs it.' } = outcome;
  const rows = useMemo(
    () => answer?.rows.map((row) => row.map((cell) => cellOfSql(cell))) ?? [],
    [answer],
  );
  return (
    <>
      <form class="toolbar" onSubmit={(event) => void run(event)}>
        <textarea
          aria-label="statement"
          rows={3}
          spellcheck={false}
          value={sql}
          onInput={(event) => onInput(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) void run(event);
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
          <button type="button" onClick={(event) => void run(event, STATEMENT_MS.most)}>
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
