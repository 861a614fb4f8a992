import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { printable, printableJson } from '../../base/text/printable.js';
import { type SqlAnswer, type SqlCell, STATEMENT_MS } from '../../base/sql-query.js';
import { sqlTable } from '../lines/sql-table.js';
import { needsMoreTime, runSql } from '../../client/admin/sql.js';
import { argument, flag, toggle, usageError } from '../../platform/flags/options.js';
import { wholeNumber } from '../../platform/flags/values.js';
import { csvLine } from '../../imports/cells/text.js';
import { command, JSON_OUTPUT } from '../cli/command.js';
import { errorText, exitStatusOf } from '../cli/errors.js';
import { CLUSTER, type ClusterChoice, printAnswer } from '../cli/reach.js';
import { readText } from '../cli/read-lines.js';
import { isStdin } from '../cli/streams.js';
import type { Surroundings } from '../cli/surroundings.js';

/** A program that starts this command may leave its input open, and never write to it. */
const SILENT_INPUT_MS = 2000;

export const sqlCommand = command({
  about: 'runs one read-only SQL statement, or lists the tables',
  notes: [
    'Exit status: 0 done, 1 no administrator, 2 wrong statement or too many rows, 3 no answer.',
    'With --all, the command downloads the whole state to a temporary file, and runs the statement on this machine.',
  ],
  options: {
    statement: argument('STATEMENT', 'one SELECT, in quotes (default: piped input)'),
    json: JSON_OUTPUT,
    csv: toggle('--csv', 'print the result as CSV'),
    all: toggle('--all', 'print any number of rows as CSV, without a time limit'),
    allowStale: toggle(
      '--allow-stale',
      'with --all, print the rows even if too few replicas answer',
    ),
    queryMs: flag(
      '--timeout MS',
      "time that the statement may run (default: the service's queryMs)",
      wholeNumber(STATEMENT_MS.least, STATEMENT_MS.most),
    ),
    cluster: CLUSTER,
  },

  check({ json, csv, all, allowStale, queryMs }) {
    if (allowStale && !all) throw usageError('--allow-stale needs --all');
    if (json && csv) throw usageError('choose either --json or --csv');
    if (all && json) throw usageError('--all prints CSV: leave --json out');
    if (all && queryMs !== undefined)
      throw usageError('--all has no time limit: leave --timeout out');
  },

  async run({ statement: given, json, csv, all, allowStale, queryMs, cluster }, surroundings) {
    const { stdout, stderr } = surroundings;
    const statement = given ?? (await pipedStatement(cluster, surroundings));
    if (all) {
      if (statement === undefined) throw usageError('--all needs a statement');
      const { printAllRows } = await import('./sql-all-rows.js');
      return printAllRows(statement, { cluster, allowStale }, surroundings);
    }
    let isOutOfTime = false;
    const isTerminal = stdout.isTTY === true;
    let answer: SqlAnswer | undefined;
    const exitStatus = await printAnswer({ cluster, json }, surroundings, async (client) => {
      answer = await runSql(client, statement, { queryMs }).catch((error: unknown) => {
        isOutOfTime = needsMoreTime(error);
        throw error;
      });
      if (json) return printableJson(answer);
      if (csv) return csvOf(answer, isTerminal);
      // A terminal without a size reports 0 columns.
      return sqlTable(answer, (isTerminal && stdout.columns) || undefined);
    });
    if (isOutOfTime && !json)
      stderr.write(`--timeout allows up to ${STATEMENT_MS.most} ms, and --all has no time limit\n`);
    for (const warning of answer?.warnings ?? []) stderr.write(`warning: ${printable(warning)}\n`);
    if (answer?.truncated !== true) return exitStatus;
    // A script must not take a part of the rows for all of them.
    const error = truncation(answer.rows.length);
    stderr.write(`${errorText(error)}\n`);
    return exitStatusOf(error);
  },
});

/** Returns undefined if standard input is a terminal, is empty or silent, or carries a credential. */
async function pipedStatement(
  cluster: ClusterChoice,
  { stdin, stderr, environment, scheduler }: Surroundings,
): Promise<string | undefined> {
  const { token = environment['HEARSAY_TOKEN'], ca = environment['HEARSAY_TLS_CA'] } = cluster;
  if (stdin.isTTY === true || isStdin(token ?? '') || isStdin(ca ?? '')) return undefined;
  const hasInput = await new Promise<boolean>((resolve) => {
    const timer = scheduler.after(SILENT_INPUT_MS, () => resolve(false));
    const onInput = (): void => {
      timer.cancel();
      resolve(true);
    };
    stdin.once('readable', onInput).once('end', onInput).once('error', onInput);
  });
  if (hasInput) return (await readText(stdin)).trim() || undefined;
  stdin.destroy();
  const cause = `no statement came on standard input within ${SILENT_INPUT_MS / 1000} s`;
  stderr.write(`warning: ${cause}, so these are the tables; pass the statement as an argument\n`);
  return undefined;
}

function truncation(count: number): HearsayError {
  const bytes = `${LIMITS.sqlBytes / 1024} KiB`;
  const message =
    count === 0
      ? `the first row exceeds ${bytes}: select fewer columns, or use substr`
      : `only the first ${count} rows are shown, because an answer holds ${LIMITS.sqlRows} rows or ${bytes}: ` +
        'use --all, LIMIT and OFFSET, or "hearsay export"';
  return new HearsayError('TOO_LARGE', message);
}

/** A file gets the exact text, and a terminal gets escapes for control characters. */
function csvOf({ columns, rows }: SqlAnswer, isTerminal: boolean): string {
  const valueOf = (cell: SqlCell): string | number | bigint | Uint8Array | null => {
    if (typeof cell === 'string') return isTerminal ? printable(cell) : cell;
    if (cell === null || typeof cell === 'number') return cell;
    if ('blob' in cell) return Buffer.from(cell.blob, 'hex');
    return 'integer' in cell ? BigInt(cell.integer) : cell.real;
  };
  const text = [columns, ...rows].map((row) => csvLine(row.map(valueOf))).join('');
  // `printAnswer` adds the last line feed.
  return text.slice(0, -1);
}
