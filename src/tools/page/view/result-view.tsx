/** Shows the result of one call below the form. */

import { STATEMENT_MS } from '../../../base/sql-query.js';
import { shortened } from '../../../base/text/phrases.js';
import { valueText } from '../fields.js';
import { Asker, summaryOf } from './answer-view.js';
import type { Call, Outcome, Result } from './calls.js';
import type { Cluster } from './cluster.js';
import { Frames } from './errors-view.js';
import { ALLOW_MORE_TIME, isOverdue, problemOf } from './problems.js';

const ASKED_LENGTH = 200;

let lastId = 0;

export function resultOf(call: Call, user: string, outcome: Outcome, tookMs: number): Result {
  const { site, operation, args } = call;
  const words = Object.entries(args).map(([key, value]) => `${key}=${valueText(value)}`);
  const asked = shortened([operation.name, ...words].join(' '), ASKED_LENGTH);
  const note = `${site === '' ? '' : `at ${site}, `}${outcome.note}, ${Math.round(tookMs)} ms`;
  return { ...outcome, id: ++lastId, call, user, asked, note, summary: summaryOf(outcome.value) };
}

interface ResultProps {
  readonly cluster: Cluster;
  readonly result: Result;
  readonly onOpen: () => void;
  readonly onRepeat: (timeoutMs: number) => void;
}

export function ResultView({ cluster, result, onOpen, onRepeat }: ResultProps) {
  const { call, user, asked, value, summary, error, note } = result;
  const frames = error ? cluster.faults.framesOf(call.operation.name, error.message) : [];
  const mayGetMoreTime =
    call.operation.kind === 'query' && call.timeoutMs === undefined && isOverdue(error);
  const status = error === undefined ? 'done' : problemOf(error);
  return (
    <li class={error ? 'wrong' : ''}>
      <code>{asked}</code>
      <output>{value === undefined ? status : (summary ?? JSON.stringify(value, null, 1))}</output>
      <Frames frames={frames.slice(0, 1)} />
      <div class="buttons">
        <small>{note}</small>
        <Asker user={user} />
        {value !== undefined && (
          <button type="button" onClick={onOpen}>
            Show
          </button>
        )}
        {mayGetMoreTime && (
          <button type="button" onClick={() => onRepeat(STATEMENT_MS.most)}>
            {ALLOW_MORE_TIME}
          </button>
        )}
      </div>
    </li>
  );
}
