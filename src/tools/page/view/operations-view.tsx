/** Shows a form for each operation that the front end describes. */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isSame } from '../../../base/json/same-values.js';
import { placeOf } from '../../../base/text/phrases.js';
import { type ArgumentIssue, HearsayError } from '../../../browser.js';
import type { Arguments, Consistency } from '../../../wire/messages.js';
import type { Row } from '../cells.js';
import type { CurrentRow } from '../current-row.js';
import { inputOf as inputOfValue } from '../examples.js';
import { type Input, type Part, valueOf } from '../fields.js';
import { type ChosenRow, isAmong, updateFor, valueIn } from '../row-inputs.js';
import { type Call, failureOf, type Outcome, outcomeOf, type Result } from './calls.js';
import type { Cluster } from './cluster.js';
import { FieldView, unreadableIn } from './field-view.js';
import { hasFilms } from '../../films/films.js';
import { FilmField } from './film-field.js';
import { resultOf, ResultView } from './result-view.js';
import { missingText, RowNote } from './row-note.js';
import { partsOf } from './schemas.js';
import { useCurrentRow } from './use-current-row.js';
import { useFilm, useInputs } from './use-inputs.js';

const RESULTS_KEPT = 20;

const OUTDATED = 'may be outdated: type its value, or choose the row from a new result';

const isKey = ([name]: Part, { key }: CurrentRow): boolean => isAmong(name, key);

interface OperationsProps {
  readonly cluster: Cluster;
  /** The row that fills the form. */
  readonly row: ChosenRow | null;
  readonly onForgetRow: () => void;
  /** Passes a result to the wide panel, and with `opens` brings that panel forward. */
  readonly onAnswer: (result: Result, opens: boolean) => void;
}

export function OperationsView({ cluster, row, onForgetRow, onAnswer }: OperationsProps) {
  const { client } = cluster;
  const operations = client?.operations ?? [];
  /** Null while the user must choose the update for a row. */
  const [name, setName] = useState<string | null>('');
  const operation =
    name === null ? undefined : (operations.find((each) => each.name === name) ?? operations[0]);
  const [current, readRow] = useCurrentRow(cluster, row);
  const earlierRow = useRef<ChosenRow | null>(null);
  const inputs = useInputs(cluster, operation, row, current?.values ?? null);
  const [issues, setIssues] = useState<readonly ArgumentIssue[]>([]);
  const [consistency, setConsistency] = useState<Consistency>('auto');
  const [chosenSite, setSite] = useState('');
  const [results, setResults] = useState<readonly Result[]>([]);
  const [running, setRunning] = useState<readonly Call[]>([]);
  useLeavingWarning(running.some((call) => call.operation.kind === 'update'));
  const [film, setFilm] = useFilm(client, operation, row);
  const card = useRef<HTMLElement>(null);
  // A long form would hide the rejected field, or else the answer.
  useLayoutEffect(() => {
    card.current
      ?.querySelector('.field:has(> .problem), .film .problem, .results li')
      ?.scrollIntoView({ block: 'nearest' });
  }, [results]);
  useLayoutEffect(() => {
    const earlier = earlierRow.current;
    earlierRow.current = row;
    if (row === null) return setName((now) => now ?? '');
    const form = { operations, user: client?.user ?? '', chosen: operation?.name, earlier };
    setName(updateFor(row, form));
    setIssues([]);
    card.current?.querySelector('header')?.scrollIntoView({ block: 'nearest' });
  }, [row]);
  if (client === null || operations.length === 0) return null;
  const isFilm = (key: string): boolean => key === 'movieId' && hasFilms(client);
  const parts = operation === undefined ? [] : partsOf(cluster.api, operation);
  const inputOf = (part: Part, values?: Row): Input =>
    isFilm(part[0]) ? film.movieId : inputs.read(part, values);
  const isInRow = (part: Part) => (row === null ? undefined : inputs.isInRow(part));
  const changedKey = parts
    .filter((part) => current !== null && isKey(part, current) && inputs.isInRow(part))
    .filter(
      (part) =>
        !isSame(inputOf(part), inputOfValue(part[1], valueIn(current?.values ?? {}, part[0]))),
    )
    .map(([key]) => key);
  const { branches = {}, held = {} } = cluster.disturbed ?? {};
  const sites = Object.keys(branches).filter((branch) => branch !== cluster.status?.branch?.name);
  const site = sites.includes(chosenSite) ? chosenSite : '';

  const edited = (key: string): void => setIssues(issues.filter(({ path }) => path[0] !== key));

  const report = (call: Call, outcome: Outcome, beganMs: number): void => {
    setIssues(outcome.error?.issues ?? []);
    const result = resultOf(call, client.user, outcome, performance.now() - beganMs);
    setResults((before) => [result, ...before].slice(0, RESULTS_KEPT));
    // A short answer leaves the diagram in view, and an update leaves a followed query in view.
    const isLong = result.summary !== null;
    if (call.operation.kind === 'query' || isLong) onAnswer(result, isLong);
  };

  /** Throws HearsayError INVALID for malformed JSON. */
  const argumentsFrom = (values = current?.values): Arguments =>
    Object.fromEntries(
      parts
        .map((part) => [part[0], valueOf(part[1], inputOf(part, values), [part[0]])] as const)
        .filter(([, value]) => value !== undefined),
    );

  /** Reads the row once more, because the form may not show its latest change yet. */
  const withCurrentRow = async (call: Call): Promise<Call> => {
    const now = await readRow();
    if (row === null || now === null) return call;
    if (now.isMissing && row.table === undefined) {
      const outdated = parts.filter((part) => inputs.followsRow(part) && !isKey(part, now));
      expectNoIssues(outdated.map(([key]) => ({ path: [key], message: OUTDATED })));
    } else if (now.isMissing && !current?.isMissing) {
      throw new HearsayError(
        'INVALID',
        `${missingText(row)} To send the form anyway, run it again.`,
      );
    }
    return { ...call, args: argumentsFrom(now.values) };
  };

  const run = async (shown: Call): Promise<void> => {
    // A user who sees no answer yet presses again.
    if (running.some((other) => isSame(other, shown))) return;
    const beganMs = performance.now();
    const editsRow = shown.operation.kind === 'update' && inputs.editsRow;
    let call = shown;
    let outcome: Outcome;
    setRunning((calls) => [...calls, shown]);
    try {
      if (editsRow) call = await withCurrentRow(shown);
      outcome = await outcomeOf(cluster, call);
    } catch (error) {
      outcome = failureOf(error);
    }
    // The page reads the row at its own site, which may still lack an edit at a branch.
    const isSavedInRow = outcome.error === undefined && changedKey.length === 0 && site === '';
    if (editsRow && isSavedInRow) {
      // If this read fails, the next run reads the row anyway.
      await readRow().catch(() => null);
      inputs.release(parts);
    }
    setRunning((calls) => calls.filter((other) => other !== shown));
    report(call, outcome, beganMs);
  };

  const submit = (form: HTMLFormElement): void => {
    if (operation === undefined) return;
    const call = { site, operation, args: {}, consistency };
    try {
      expectNoIssues(unreadableIn(form));
      void run({ ...call, args: argumentsFrom() });
    } catch (error) {
      report(call, failureOf(error), performance.now());
    }
  };
  return (
    <section class="card operations" aria-label="Try it" ref={card}>
      <header>
        <h2>Try it</h2>
        <p class="hint">{running.length > 0 ? 'waiting for the answer …' : ''}</p>
      </header>
      <form
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          submit(event.currentTarget);
        }}
      >
        {sites.length === 0 ? null : (
          <label>
            Site
            <select
              name="site"
              value={site}
              onChange={(event) => setSite(event.currentTarget.value)}
            >
              <option value="">{cluster.status?.branch?.name ?? 'the office'}</option>
              {sites.map((branch) => (
                <option value={branch}>{branch in held ? `${branch} (closed)` : branch}</option>
              ))}
            </select>
          </label>
        )}
        <label>
          Operation
          <select
            value={operation?.name ?? ''}
            onChange={(event) => {
              setName(event.currentTarget.value);
              setIssues([]);
            }}
          >
            {operation === undefined && <option value="">(choose an update)</option>}
            {(['query', 'update'] as const).map((kind) => (
              <optgroup label={kind === 'query' ? 'Queries' : 'Updates'}>
                {operations
                  .filter((each) => each.kind === kind)
                  .map((each) => (
                    <option value={each.name}>{each.name}</option>
                  ))}
              </optgroup>
            ))}
          </select>
        </label>
        <p class="hint">{operation?.about}</p>
        {row && current && (
          <RowNote
            {...{ row, current, operation, changedKey }}
            user={client.user}
            onForget={onForgetRow}
          />
        )}
        {parts.map((part, at) =>
          isFilm(part[0]) ? (
            <FilmField
              key="film"
              client={client}
              choice={film}
              isInRow={isInRow(part)}
              issue={issues.find(({ path }) => path[0] === part[0])?.message}
              onChange={(choice) => {
                setFilm(choice);
                edited(part[0]);
              }}
            />
          ) : (
            <FieldView
              key={`${operation?.name} ${part[0]}`}
              field={part[1]}
              path={[part[0]]}
              input={inputOf(part)}
              hint={operation?.arguments[at]?.type}
              isInRow={isInRow(part)}
              issues={issues}
              onInput={(input) => {
                inputs.write(part, input);
                edited(part[0]);
              }}
            />
          ),
        )}
        <div class="buttons">
          {operation?.kind === 'query' ? (
            <select
              aria-label="consistency"
              value={consistency}
              onChange={(event) => setConsistency(event.currentTarget.value as Consistency)}
            >
              <option value="auto">fresh if possible</option>
              <option value="fresh">fresh</option>
              <option value="causal">causal</option>
            </select>
          ) : null}
          <button type="submit" class="main" disabled={operation === undefined}>
            {operation?.kind === 'query' ? 'Run query' : 'Run update'}
          </button>
        </div>
      </form>
      {results.length > 0 ? null : (
        <p class="hint first">
          Answers appear here. A query only reads. Choose an update under Operation, and watch it
          spread to all replicas.
        </p>
      )}
      <ol class="results" aria-live="polite">
        {results.map((result) => (
          <ResultView
            key={result.id}
            cluster={cluster}
            result={result}
            onOpen={() => onAnswer(result, true)}
            onRepeat={(timeoutMs) => void run({ ...result.call, timeoutMs })}
          />
        ))}
      </ol>
    </section>
  );
}

/** Throws HearsayError INVALID if fields have issues. */
function expectNoIssues(issues: readonly ArgumentIssue[]): void {
  const message = issues.map((issue) => `${placeOf(issue.path)} ${issue.message}`).join('; ');
  if (issues.length > 0) throw new HearsayError('INVALID', message, { issues });
}

/** Lets the browser ask before a reload, which would leave the outcome of an update unknown. */
function useLeavingWarning(isUpdating: boolean): void {
  useEffect(() => {
    const warn = (event: Event): void => event.preventDefault();
    if (isUpdating) addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, [isUpdating]);
}
