/** Shows a form for each operation that the front end describes. */

import { useState } from 'preact/hooks';
import { HearsayError } from '../../../browser.js';
import { readArguments } from '../../lines/arguments.js';
import type { Consistency, OperationDescription } from '../../../wire/messages.js';
import type { Cluster } from './cluster.js';

const RESULTS_KEPT = 20;

interface Result {
  readonly asked: string;
  readonly answer: string;
  readonly note: string;
  readonly isWrong: boolean;
}

export function OperationsView({ cluster }: { cluster: Cluster }) {
  const operations = cluster.client?.operations ?? [];
  const [name, setName] = useState('');
  const [texts, setTexts] = useState<Readonly<Record<string, string>>>({});
  const [consistency, setConsistency] = useState<Consistency>('auto');
  const [chosenSite, setSite] = useState('');
  const [results, setResults] = useState<readonly Result[]>([]);
  const operation = operations.find((each) => each.name === name) ?? operations[0];
  if (operation === undefined) return null;
  const { branches = {}, held = {} } = cluster.disturbed ?? {};
  const sites = Object.keys(branches).filter((branch) => branch !== cluster.status?.branch?.name);
  const site = sites.includes(chosenSite) ? chosenSite : '';

  const ask = async (event: Event): Promise<void> => {
    event.preventDefault();
    const pairs = operation.arguments.flatMap(({ name: key, required }) => {
      const text = texts[key] ?? '';
      return text === '' && !required ? [] : [[key, text] as const];
    });
    const asked = [operation.name, ...pairs.map(([key, text]) => `${key}=${text}`)].join(' ');
    const beganMs = performance.now();
    const result = await answerOf(cluster, site, operation, pairs, consistency);
    const note = `${site === '' ? '' : `at ${site}, `}${result.note}, ${Math.round(performance.now() - beganMs)} ms`;
    setResults((before) => [{ asked, ...result, note }, ...before].slice(0, RESULTS_KEPT));
  };
  return (
    <section class="card operations" aria-label="Try it">
      <header>
        <h2>Try it</h2>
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
        {operation.arguments.map(({ name: key, required, type, about }) => (
          <label key={`${operation.name} ${key}`}>
            {key}
            {required ? '' : ' (optional)'}
            <input
              name={key}
              value={texts[key] ?? ''}
              placeholder={type}
              title={about}
              autocomplete="off"
              onInput={(event) => setTexts({ ...texts, [key]: event.currentTarget.value })}
            />
          </label>
        ))}
        <div class="buttons">
          {operation.kind === 'query' ? (
            <select
              aria-label="consistency"
              value={consistency}
              onChange={(event) => setConsistency(event.currentTarget.value as Consistency)}
            >
              <option value="auto">as fresh as possible</option>
              <option value="fresh">fresh</option>
              <option value="causal">causal</option>
            </select>
          ) : null}
          <button type="submit" class="main">
            {operation.kind === 'query' ? 'Run query' : 'Run update'}
          </button>
        </div>
      </form>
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
    if (client === null) throw new HearsayError('UNAVAILABLE', 'there is no connection yet');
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
