/** Shows a form for each operation that the front end describes. */

import { useEffect, useRef, useState } from 'preact/hooks';
import { shortened } from '../../../base/text/phrases.js';
import { type ArgumentIssue, HearsayError, type PageClient } from '../../../browser.js';
import type { Arguments, Consistency, OperationDescription } from '../../../wire/messages.js';
import { exampleOf } from '../examples.js';
import { type Input, type Part, valueOf, valueText } from '../fields.js';
import { AnswerView } from './answer-view.js';
import type { Cluster } from './cluster.js';
import { Frames } from './errors-view.js';
import { FieldView } from './field-view.js';
import { choiceOf, type FilmChoice, FilmField, findFilms, hasFilms } from './film-field.js';
import { partsOf } from './schemas.js';

const RESULTS_KEPT = 20;
const ASKED_LENGTH = 200;

/** An update without a result has neither value nor error. */
interface Outcome {
  readonly value?: unknown;
  readonly error?: HearsayError;
  readonly note: string;
}

interface Result extends Outcome {
  readonly id: number;
  readonly operation: string;
  readonly asked: string;
}

/** Operations share the input of equal arguments, so that a query finds what an update has just written. */
function inputKeyOf([name, field]: Part, definitions: unknown): string {
  if ('choices' in field) return JSON.stringify([name, field.choices, field.isRequired]);
  if (!('parts' in field || 'item' in field))
    return JSON.stringify([name, field.kind, field.isNullable]);
  const inner = 'parts' in field ? field.parts() : field.item();
  return JSON.stringify([name, field.kind, inner, definitions]);
}

export function OperationsView({ cluster }: { cluster: Cluster }) {
  const { client } = cluster;
  const operations = client?.operations ?? [];
  const [name, setName] = useState('');
  const [inputs, setInputs] = useState<ReadonlyMap<string, Input>>(new Map());
  const [issues, setIssues] = useState<readonly ArgumentIssue[]>([]);
  const [consistency, setConsistency] = useState<Consistency>('auto');
  const [chosenSite, setSite] = useState('');
  const [results, setResults] = useState<readonly Result[]>([]);
  const [running, setRunning] = useState(0);
  const [film, setFilm] = useFilm(client);
  const card = useRef<HTMLElement>(null);
  // A long form would hide the rejected field, or else the answer.
  useEffect(() => {
    card.current
      ?.querySelector('.field:has(> .problem), .results li')
      ?.scrollIntoView({ block: 'nearest' });
  }, [results]);
  const operation = operations.find((each) => each.name === name) ?? operations[0];
  if (client === null || operation === undefined) return null;
  const isFilm = (key: string): boolean => key === 'movieId' && hasFilms(client);
  const parts = partsOf(cluster.api, operation);
  const keyOf = (part: Part): string => inputKeyOf(part, cluster.api?.components.schemas);
  const inputOf = (part: Part): Input => {
    if (isFilm(part[0])) return film.movieId;
    return inputs.has(keyOf(part)) ? inputs.get(keyOf(part)) : exampleOf(client.service, part);
  };
  const { branches = {}, held = {} } = cluster.disturbed ?? {};
  const sites = Object.keys(branches).filter((branch) => branch !== cluster.status?.branch?.name);
  const site = sites.includes(chosenSite) ? chosenSite : '';

  const ask = async (event: Event): Promise<void> => {
    event.preventDefault();
    const beganMs = performance.now();
    const args: Record<string, unknown> = {};
    let outcome: Outcome;
    setRunning((count) => count + 1);
    try {
      for (const part of parts) {
        const value = valueOf(part[1], inputOf(part), [part[0]]);
        if (value !== undefined) args[part[0]] = value;
      }
      outcome = await outcomeOf(cluster, site, operation, args, consistency);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      outcome = { error, note: error.definite ? error.code : `${error.code}: outcome unknown` };
    }
    setRunning((count) => count - 1);
    setIssues(outcome.error?.issues ?? []);
    const words = Object.entries(args).map(([key, value]) => `${key}=${valueText(value)}`);
    const asked = shortened([operation.name, ...words].join(' '), ASKED_LENGTH);
    const note = `${site === '' ? '' : `at ${site}, `}${outcome.note}, ${Math.round(performance.now() - beganMs)} ms`;
    const result = { ...outcome, operation: operation.name, asked, note };
    setResults((before) =>
      [{ ...result, id: (before[0]?.id ?? 0) + 1 }, ...before].slice(0, RESULTS_KEPT),
    );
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
                setInputs((now) => new Map(now).set(keyOf(part), input));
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
        {results.map(({ id, asked, value, error, note, ...call }) => (
          <li key={id} class={error ? 'wrong' : ''}>
            <code>{asked}</code>
            {value === undefined ? (
              <output>{error?.message ?? 'done'}</output>
            ) : (
              <AnswerView asked={asked} value={value} />
            )}
            {error && (
              <Frames frames={cluster.faults.framesOf(call.operation, error.message).slice(0, 1)} />
            )}
            <small>{note}</small>
          </li>
        ))}
      </ol>
    </section>
  );
}

/** Holds the chosen film, which is at first the first film of the service. */
function useFilm(client: PageClient | null): [FilmChoice, (choice: FilmChoice) => void] {
  const [first, setFirst] = useState<FilmChoice>({ movieId: '', title: '' });
  const [chosen, setChosen] = useState<FilmChoice | null>(null);
  useEffect(() => {
    if (client === null || !hasFilms(client)) return;
    void findFilms(client, 'search', { limit: 1 }).then((found) => {
      if (typeof found !== 'string' && found[0] !== undefined) setFirst(choiceOf(found[0]));
    });
  }, [client]);
  return [chosen ?? first, setChosen];
}

async function outcomeOf(
  cluster: Cluster,
  site: string,
  operation: OperationDescription,
  args: Arguments,
  consistency: Consistency,
): Promise<Outcome> {
  if (cluster.disturbed?.held[site] !== undefined)
    throw new HearsayError('UNAVAILABLE', `${site} is closed: open it first`, { definite: true });
  const client = site === '' ? cluster.client : await cluster.clientAt(site);
  if (client === null)
    throw new HearsayError('UNAVAILABLE', 'the page has no connection to a front end yet');
  if (operation.kind === 'query') {
    const { value, guarantee } = await client.query(operation.name, args, { consistency });
    return { value, note: guarantee };
  }
  const { result, copies } = await client.update(operation.name, args);
  return { value: result ?? undefined, note: `on ${copies} ${copies === 1 ? 'disk' : 'disks'}` };
}
