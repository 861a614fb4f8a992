/** Shows a form for each operation that the front end describes. */

import { useEffect, useState } from 'preact/hooks';
import { type ArgumentDescription, HearsayError, type PageClient } from '../../../browser.js';
import { readArguments } from '../../lines/arguments.js';
import type { Consistency, OperationDescription } from '../../../wire/messages.js';
import { exampleOf } from '../examples.js';
import type { Cluster } from './cluster.js';
import { choiceOf, type FilmChoice, FilmField, findFilms, hasFilms } from './film-field.js';

const RESULTS_KEPT = 20;

interface Result {
  readonly asked: string;
  readonly answer: string;
  readonly note: string;
  readonly isWrong: boolean;
}

export function OperationsView({ cluster }: { cluster: Cluster }) {
  const { client } = cluster;
  const operations = client?.operations ?? [];
  const [name, setName] = useState('');
  const [texts, setTexts] = useState<ReadonlyMap<string, string>>(new Map());
  const [consistency, setConsistency] = useState<Consistency>('auto');
  const [chosenSite, setSite] = useState('');
  const [results, setResults] = useState<readonly Result[]>([]);
  const [running, setRunning] = useState(0);
  const [film, setFilm] = useFilm(client);
  const operation = operations.find((each) => each.name === name) ?? operations[0];
  if (client === null || operation === undefined) return null;
  const isFilm = (key: string): boolean => key === 'movieId' && hasFilms(client);
  const textOf = (argument: ArgumentDescription): string =>
    isFilm(argument.name)
      ? film.movieId
      : (texts.get(argument.name) ?? exampleOf(client.service, argument));
  const { branches = {}, held = {} } = cluster.disturbed ?? {};
  const sites = Object.keys(branches).filter((branch) => branch !== cluster.status?.branch?.name);
  const site = sites.includes(chosenSite) ? chosenSite : '';

  const ask = async (event: Event): Promise<void> => {
    event.preventDefault();
    const pairs = operation.arguments.flatMap((argument) => {
      const text = textOf(argument);
      return text === '' && !argument.required ? [] : [[argument.name, text] as const];
    });
    const asked = [operation.name, ...pairs.map(([key, text]) => `${key}=${text}`)].join(' ');
    const beganMs = performance.now();
    setRunning((count) => count + 1);
    const result = await answerOf(cluster, site, operation, pairs, consistency);
    setRunning((count) => count - 1);
    const note = `${site === '' ? '' : `at ${site}, `}${result.note}, ${Math.round(performance.now() - beganMs)} ms`;
    setResults((before) => [{ asked, ...result, note }, ...before].slice(0, RESULTS_KEPT));
  };
  return (
    <section class="card operations" aria-label="Try it">
      <header>
        <h2>Try it</h2>
        <p class="hint">{running > 0 ? 'waiting for the answer …' : ''}</p>
      </header>
      <form onSubmit={(event) => void ask(event)}>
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
          <select value={operation.name} onChange={(event) => setName(event.currentTarget.value)}>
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
        {operation.arguments.map((argument) =>
          isFilm(argument.name) ? (
            <FilmField key="film" client={client} choice={film} onChange={setFilm} />
          ) : (
            <label key={`${operation.name} ${argument.name}`}>
              {argument.name}
              {argument.required ? '' : ' (optional)'}
              {argument.about === '' ? '' : `: ${argument.about}`}
              <input
                name={argument.name}
                value={textOf(argument)}
                placeholder={argument.type}
                title={argument.type}
                autocomplete="off"
                onInput={(event) =>
                  setTexts(new Map(texts).set(argument.name, event.currentTarget.value))
                }
              />
            </label>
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
        {results.map(({ asked, answer, note, isWrong }) => (
          <li class={isWrong ? 'wrong' : ''}>
            <code>{asked}</code>
            <output>{answer}</output>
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

async function answerOf(
  cluster: Cluster,
  site: string,
  operation: OperationDescription,
  pairs: readonly (readonly [string, string])[],
  consistency: Consistency,
): Promise<Omit<Result, 'asked'>> {
  try {
    if (cluster.disturbed?.held[site] !== undefined)
      throw new HearsayError('UNAVAILABLE', `${site} is closed: open it first`, { definite: true });
    const client = site === '' ? cluster.client : await cluster.clientAt(site);
    if (client === null)
      throw new HearsayError('UNAVAILABLE', 'the page has no connection to a front end yet');
    const args = readArguments(operation, pairs);
    if (operation.kind === 'query') {
      const { value, guarantee } = await client.query(operation.name, args, { consistency });
      return { answer: JSON.stringify(value, null, 1), note: guarantee, isWrong: false };
    }
    const { result, copies } = await client.update(operation.name, args);
    const answer = result === null ? 'done' : JSON.stringify(result);
    return { answer, note: `on ${copies} ${copies === 1 ? 'disk' : 'disks'}`, isWrong: false };
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    const note = error.definite ? error.code : `${error.code}: outcome unknown`;
    return { answer: error.message, note, isWrong: true };
  }
}
