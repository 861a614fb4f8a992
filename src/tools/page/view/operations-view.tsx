/** Shows a form for each operation that the front end describes. */

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { shortened } from '../../../base/text/phrases.js';
import { type ArgumentIssue, HearsayError } from '../../../browser.js';
import type { Consistency } from '../../../wire/messages.js';
import type { Row } from '../cells.js';
import { type Input, type Part, valueOf, valueText } from '../fields.js';
import { filledArguments, updateFor } from '../row-inputs.js';
import { summaryOf } from './answer-view.js';
import { type Outcome, outcomeOf, type Result } from './calls.js';
import type { Cluster } from './cluster.js';
import { Frames } from './errors-view.js';
import { FieldView } from './field-view.js';
import { hasFilms } from '../../films/films.js';
import { FilmField } from './film-field.js';
import { partsOf } from './schemas.js';
import { useFilm, useInputs } from './use-inputs.js';

const RESULTS_KEPT = 20;
const ASKED_LENGTH = 200;

let lastId = 0;

interface OperationsProps {
  readonly cluster: Cluster;
  /** The row that fills the form. */
  readonly row: Row | null;
  /** Passes a result to the wide panel, and with `opens` brings that panel forward. */
  readonly onAnswer: (result: Result, opens: boolean) => void;
}

export function OperationsView({ cluster, row, onAnswer }: OperationsProps) {
  const { client } = cluster;
  const operations = client?.operations ?? [];
  const [name, setName] = useState('');
  const operation = operations.find((each) => each.name === name) ?? operations[0];
  const [readInput, writeInput] = useInputs(cluster, operation, row);
  const [issues, setIssues] = useState<readonly ArgumentIssue[]>([]);
  const [consistency, setConsistency] = useState<Consistency>('auto');
  const [chosenSite, setSite] = useState('');
  const [results, setResults] = useState<readonly Result[]>([]);
  const [running, setRunning] = useState(0);
  const [film, setFilm] = useFilm(client, row);
  const card = useRef<HTMLElement>(null);
  // A long form would hide the rejected field, or else the answer.
  useLayoutEffect(() => {
    card.current
      ?.querySelector('.field:has(> .problem), .results li')
      ?.scrollIntoView({ block: 'nearest' });
  }, [results]);
  useLayoutEffect(() => {
    if (row === null) return;
    setName(updateFor(row, operations, operation?.name ?? ''));
    setIssues([]);
    card.current?.querySelector('header')?.scrollIntoView({ block: 'nearest' });
  }, [row]);
  if (client === null || operation === undefined) return null;
  const isFilm = (key: string): boolean => key === 'movieId' && hasFilms(client);
  const parts = partsOf(cluster.api, operation);
  const inputOf = (part: Part): Input => (isFilm(part[0]) ? film.movieId : readInput(part));
  const { branches = {}, held = {} } = cluster.disturbed ?? {};
  const sites = Object.keys(branches).filter((branch) => branch !== cluster.status?.branch?.name);
  const site = sites.includes(chosenSite) ? chosenSite : '';

  const ask = async (event: Event): Promise<void> => {
    event.preventDefault();
    const beganMs = performance.now();
    const args: Record<string, unknown> = {};
    const call = { site, operation, args, consistency };
    let outcome: Outcome;
    setRunning((count) => count + 1);
    try {
      for (const part of parts) {
        const value = valueOf(part[1], inputOf(part), [part[0]]);
        if (value !== undefined) args[part[0]] = value;
      }
      outcome = await outcomeOf(cluster, call);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      outcome = { error, note: error.definite ? error.code : `${error.code}: outcome unknown` };
    }
    setRunning((count) => count - 1);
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
        <p class="hint">{running > 0 ? 'waiting for the answer …' : ''}</p>
      </header>
      <form noValidate onSubmit={(event) => void ask(event)}>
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
            value={operation.name}
            onChange={(event) => {
              setName(event.currentTarget.value);
              setIssues([]);
            }}
          >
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
        <p class="hint">{operation.about}</p>
        {row && parts.length > 0 && (
          <p class="hint" role="status">
            From the row: {filledArguments(operation, row).join(', ') || 'no column fits'}.
          </p>
        )}
        {parts.map((part, at) =>
          isFilm(part[0]) ? (
            <FilmField key="film" client={client} choice={film} onChange={setFilm} />
          ) : (
            <FieldView
              key={`${operation.name} ${part[0]}`}
              field={part[1]}
              path={[part[0]]}
              input={inputOf(part)}
              hint={operation.arguments[at]?.type}
              issues={issues}
              onInput={(input) => {
                writeInput(part, input);
                setIssues(issues.filter(({ path }) => path[0] !== part[0]));
              }}
            />
          ),
        )}
        <div class="buttons">
          {operation.kind === 'query' ? (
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
          <button type="submit" class="main">
            {operation.kind === 'query' ? 'Run query' : 'Run update'}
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
