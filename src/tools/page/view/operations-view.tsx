/** Shows a form for each operation that the front end describes. */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isSame } from '../../../base/json/same-values.js';
import { placeOf, shortened } from '../../../base/text/phrases.js';
import { type ArgumentIssue, HearsayError } from '../../../browser.js';
import type { Consistency, OperationDescription } from '../../../wire/messages.js';
import { type Input, type Part, valueOf, valueText } from '../fields.js';
import { type ChosenRow, missingKey, updateFor } from '../row-inputs.js';
import { summaryOf } from './answer-view.js';
import { type Call, type Outcome, outcomeOf, type Result } from './calls.js';
import type { Cluster } from './cluster.js';
import { Frames } from './errors-view.js';
import { FieldView, unreadableIn } from './field-view.js';
import { hasFilms } from '../../films/films.js';
import { FilmField } from './film-field.js';
import { partsOf } from './schemas.js';
import { useCurrentRow } from './use-current-row.js';
import { useFilm, useInputs } from './use-inputs.js';

const RESULTS_KEPT = 20;
const ASKED_LENGTH = 200;

let lastId = 0;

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
  const current = useCurrentRow(cluster, row);
  const earlierRow = useRef<ChosenRow | null>(null);
  const inputs = useInputs(cluster, operation, row, current.values);
  const [issues, setIssues] = useState<readonly ArgumentIssue[]>([]);
  const [consistency, setConsistency] = useState<Consistency>('auto');
  const [chosenSite, setSite] = useState('');
  const [results, setResults] = useState<readonly Result[]>([]);
  const [running, setRunning] = useState<readonly Call[]>([]);
  useLeavingWarning(running.some((call) => call.operation.kind === 'update'));
  const [film, setFilm] = useFilm(client, row);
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
  const inputOf = (part: Part): Input => (isFilm(part[0]) ? film.movieId : inputs.read(part));
  const isInRow = (part: Part) => (row === null ? undefined : inputs.isInRow(part));
  const { branches = {}, held = {} } = cluster.disturbed ?? {};
  const sites = Object.keys(branches).filter((branch) => branch !== cluster.status?.branch?.name);
  const site = sites.includes(chosenSite) ? chosenSite : '';

  const edited = (key: string): void => setIssues(issues.filter(({ path }) => path[0] !== key));

  const ask = async (form: HTMLFormElement): Promise<void> => {
    if (operation === undefined) return;
    const beganMs = performance.now();
    const args: Record<string, unknown> = {};
    const call = { site, operation, args, consistency };
    let outcome: Outcome;
    try {
      expectReadable(form);
      for (const part of parts) {
        const value = valueOf(part[1], inputOf(part), [part[0]]);
        if (value !== undefined) args[part[0]] = value;
      }
      // A user who sees no answer yet presses again.
      if (running.some((other) => isSame(other, call))) return;
      setRunning((calls) => [...calls, call]);
      outcome = await outcomeOf(cluster, call);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      outcome = { error, note: error.definite ? error.code : `${error.code}: outcome unknown` };
    }
    setRunning((calls) => calls.filter((other) => other !== call));
    setIssues(outcome.error?.issues ?? []);
    const words = Object.entries(args).map(([key, value]) => `${key}=${valueText(value)}`);
    const asked = shortened([operation.name, ...words].join(' '), ASKED_LENGTH);
    const note = `${site === '' ? '' : `at ${site}, `}${outcome.note}, ${Math.round(performance.now() - beganMs)} ms`;
    const summary = summaryOf(outcome.value);
    const result = { ...outcome, id: ++lastId, call, asked, note, summary };
    setResults((before) => [result, ...before].slice(0, RESULTS_KEPT));
    // A short answer leaves the diagram in view, and an update leaves a followed query in view.
    if (operation.kind === 'query' || summary !== null) onAnswer(result, summary !== null);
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
          void ask(event.currentTarget);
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
        {row && (
          <div class="buttons chosen-row">
            <p class="hint" role="status">
              {rowNote(row, operation, client.user)}
              {current.isRemoved && <b class="problem"> That row no longer exists.</b>}
            </p>
            <button type="button" onClick={onForgetRow}>
              Forget the row
            </button>
          </div>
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
          />
        ))}
      </ol>
    </section>
  );
}

function rowNote(
  row: ChosenRow,
  operation: OperationDescription | undefined,
  user: string,
): string {
  const source = row.table === undefined ? 'the chosen row' : `a row of ${row.table.name}`;
  if (operation === undefined) return `No single update belongs to ${source}. Choose one above.`;
  const missing = operation.kind === 'update' ? missingKey(operation, row, user) : [];
  return missing.length === 0
    ? `Filled from ${source}.`
    : `${operation.name} does not take the key of ${source} (${missing.join(', ')}), and so may change another row.`;
}

/** Throws HearsayError INVALID for a field that shows something, but has no value. */
function expectReadable(form: HTMLFormElement): void {
  const issues = unreadableIn(form);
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

function ResultView({
  cluster,
  result,
  onOpen,
}: {
  cluster: Cluster;
  result: Result;
  onOpen: () => void;
}) {
  const { call, asked, value, summary, error, note } = result;
  const frames = error ? cluster.faults.framesOf(call.operation.name, error.message) : [];
  return (
    <li class={error ? 'wrong' : ''}>
      <code>{asked}</code>
      <output>
        {value === undefined
          ? (error?.message ?? 'done')
          : (summary ?? JSON.stringify(value, null, 1))}
      </output>
      <Frames frames={frames.slice(0, 1)} />
      <div class="buttons">
        <small>{note}</small>
        {value !== undefined && (
          <button type="button" onClick={onOpen}>
            Show
          </button>
        )}
      </div>
    </li>
  );
}
