/** Runs the user's read-only statement. The statement outlasts its view, so that the user can work on meanwhile. */

import { useEffect, useState } from 'preact/hooks';
import { ERROR_CODES, thrownText } from '../../../base/errors.js';
import type { SqlAnswer } from '../../../base/sql-query.js';
import { HearsayError, type PageClient } from '../../../browser.js';
import { needsMoreTime, runSql } from '../../../client/admin/sql.js';
import { rowCount } from './rows-view.js';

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

export interface Statement {
  readonly outcome: Outcome;
  readonly running: Run | null;
  /** Does nothing while a statement runs. */
  readonly run: (sql: string, queryMs?: number) => Promise<void>;
}

/** With more time for the statement, the request also waits longer for a slow or busy replica. */
const isOutOfTime = (error: unknown): boolean =>
  needsMoreTime(error) || (error instanceof HearsayError && ERROR_CODES[error.code].retriable);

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
    setOutcome(({ answer }) => (answer ? { answer } : {}));
    try {
      const answer = await runSql(client, sql, { queryMs, signal: stopper.signal });
      const count = `${answer.truncated ? 'only the first ' : ''}${rowCount(answer.rows.length)}`;
      setOutcome({ answer, note: `${count}, ${Math.round(performance.now() - beganMs)} ms` });
    } catch (error) {
      const mayGetMoreTime = queryMs === undefined && isOutOfTime(error);
      if (stopper.signal.aborted) setOutcome({ note: 'You cancelled the statement.' });
      else setOutcome({ problem: thrownText(error), mayGetMoreTime });
    }
    setRunning(null);
  };
  return { outcome, running, run };
}
