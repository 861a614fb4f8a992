/** Runs the user's read-only statement. The statement outlasts its view, so that the user can work on meanwhile. */

import { useEffect, useState } from 'preact/hooks';
import { ERROR_CODES } from '../../../base/errors.js';
import type { SqlAnswer } from '../../../base/sql-query.js';
import { HearsayError, type PageClient } from '../../../browser.js';
import { needsMoreTime, runSql } from '../../../client/admin/sql.js';
import type { Row } from '../cells.js';
import { rowsIn } from '../current-row.js';
import { isOverdue, problemOf } from './problems.js';
import { rowCount } from './rows-view.js';

interface Outcome {
  readonly answer?: SqlAnswer;
  /** Repeats the statement of the answer. */
  readonly readResult?: (signal?: AbortSignal) => Promise<Row[]>;
  readonly problem?: string;
  readonly note?: string;
  readonly mayGetMoreTime?: boolean;
}

interface Run {
  readonly stopper: AbortController;
  readonly beganMs: number;
}

export interface Statement {
  readonly outcome: Outcome;
  readonly running: Run | null;
  /** Does nothing while a statement runs. */
  readonly run: (sql: string, queryMs?: number) => Promise<void>;
}

/** With more time for the statement, the request also waits longer for a slow or busy replica. */
const isOutOfTime = (error: unknown): boolean =>
  needsMoreTime(error) ||
  isOverdue(error) ||
  (error instanceof HearsayError && ERROR_CODES[error.code].retriable);

export function useStatement(client: PageClient | null): Statement {
  const [outcome, setOutcome] = useState<Outcome>({});
  const [running, setRunning] = useState<Run | null>(null);
  // Cancels a statement whose answer the page no longer shows, which frees its reader.
  useEffect(() => () => running?.stopper.abort(), [running]);
  useEffect(() => setOutcome({}), [client]);
  const run = async (sql: string, queryMs?: number): Promise<void> => {
    if (running !== null || client === null) return;
    const [stopper, beganMs] = [new AbortController(), performance.now()];
    setRunning({ stopper, beganMs });
    setOutcome(({ answer, readResult }) => (answer && readResult ? { answer, readResult } : {}));
    try {
      const answer = await runSql(client, sql, { queryMs, signal: stopper.signal });
      const count = `${answer.truncated ? 'only the first ' : ''}${rowCount(answer.rows.length)}`;
      const note = `${count}, ${Math.round(performance.now() - beganMs)} ms`;
      const readResult = (signal?: AbortSignal) =>
        runSql(client, sql, { queryMs, signal }).then(rowsIn);
      setOutcome({ answer, readResult, note });
    } catch (error) {
      const mayGetMoreTime = queryMs === undefined && isOutOfTime(error);
      if (stopper.signal.aborted) setOutcome({ note: 'You cancelled the statement.' });
      else setOutcome({ problem: problemOf(error), mayGetMoreTime });
    }
    setRunning(null);
  };
  return { outcome, running, run };
}
