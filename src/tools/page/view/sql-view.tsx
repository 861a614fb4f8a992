/** Runs a read-only statement that the user has typed. */

import { useMemo, useState } from 'preact/hooks';
import { thrownText } from '../../../base/errors.js';
import type { SqlAnswer } from '../../../base/sql-query.js';
import type { PageClient } from '../../../browser.js';
import { runSql } from '../../../client/admin/sql.js';
import { cellOfSql, type Row } from '../cells.js';
import { rowCount, RowsView } from './rows-view.js';
import { Problems } from './problems.js';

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
  const [outcome, setOutcome] = useState<{ answer?: SqlAnswer; problem?: string; note?: string }>(
    {},
  );
  const [isRunning, setIsRunning] = useState(false);
  const run = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (isRunning) return;
    setIsRunning(true);
    const beganMs = performance.now();
    try {
      const answer = await runSql(client, sql);
      const count = `${answer.truncated ? 'only the first ' : ''}${rowCount(answer.rows.length)}`;
      setOutcome({ answer, note: `${count}, ${Math.round(performance.now() - beganMs)} ms` });
    } catch (error) {
      setOutcome({ problem: thrownText(error) });
    }
    setIsRunning(false);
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
        <button type="submit" class="main" disabled={isRunning}>
          Run SQL
        </button>
      </form>
      <Problems texts={[problem, ...(answer?.warnings ?? [])]} />
      {answer && <RowsView columns={answer.columns} rows={rows} onUse={onUse} />}
      <output class="hint">{isRunning ? 'Running …' : note}</output>
    </>
  );
}
