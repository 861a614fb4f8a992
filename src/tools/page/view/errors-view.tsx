/** Lists the errors of service code and the failed updates, with their files and lines. */

import { useState } from 'preact/hooks';
import { thrownText } from '../../../base/errors.js';
import { shortened } from '../../../base/text/phrases.js';
import {
  type ListedUpdate,
  listFailed,
  resolveFailed,
} from '../../../client/admin/failed-updates.js';
import type { ConsoleClient } from '../../../client/api.js';
import type { Cluster } from './cluster.js';
import { Problems } from './problems.js';
import { useReading } from './use-reading.js';

const UPDATES_SHOWN = 50;
const ARGUMENTS_LENGTH = 1000;

interface ErrorsProps {
  readonly cluster: Cluster;
  readonly client: ConsoleClient;
}

const timeOf = (ms: number): string =>
  new Date(ms).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });

export function ErrorsView({ cluster, client }: ErrorsProps) {
  const { all, refusal } = cluster.faults;
  return (
    <section class="errors" aria-label="Errors">
      {refusal === null ? (
        <>
          <h3>Errors of service code</h3>
          {all.length === 0 && <p class="hint">None since the processes started.</p>}
          <ul aria-label="Errors of service code">
            {all.map(({ operation, message, frames, count, atMs, processes }) => (
              <li>
                <b>{operation}</b>{' '}
                <small>
                  {count > 1 ? `${count} times, last ` : ''}
                  {timeOf(atMs)}, at {processes.join(', ')}
                </small>
                <code class="problem">{message}</code>
                <Frames frames={frames} />
              </li>
            ))}
          </ul>
          <FailedUpdates cluster={cluster} client={client} />
        </>
      ) : (
        <Problems texts={[refusal]} />
      )}
    </section>
  );
}

export const Frames = ({ frames }: { frames: readonly string[] }) => (
  <>
    {frames.map((frame) => (
      <samp>at {frame.replace(/^Object\.|file:\/\//g, '')}</samp>
    ))}
  </>
);

function FailedUpdates({ cluster, client }: ErrorsProps) {
  const [resolved, setResolved] = useState<{ count: number; problem?: string }>({ count: 0 });
  const [isBusy, setIsBusy] = useState(false);
  const { value, problem } = useReading(cluster, () => listFailed(client), [resolved.count]);
  const { updates = [], unreachable = [] } = value ?? {};
  const resolve = async (
    action: 'retry' | 'discard',
    { id, operation }: ListedUpdate,
  ): Promise<void> => {
    if (action === 'discard' && !confirm(`Discard this ${operation}? It will never take effect.`))
      return;
    setIsBusy(true);
    const outcome = await resolveFailed(
      client,
      action,
      [id],
      (ms) => new Promise((wake) => setTimeout(wake, ms)),
    ).then(
      (after) =>
        after.updates.some((each) => each.id === id)
          ? { problem: `${operation} has failed again.` }
          : {},
      (error: unknown) => ({ problem: thrownText(error) }),
    );
    setResolved({ count: resolved.count + 1, ...outcome });
    setIsBusy(false);
  };
  // A resolution is a forced update, which the front end of a branch does not accept.
  const canResolve = cluster.status?.branch === undefined;
  return (
    <>
      <h3>Failed updates</h3>
      <Problems
        texts={[
          problem,
          resolved.problem,
          ...unreachable.map((name) => `${name} cannot be asked.`),
        ]}
      />
      {value && (
        <p class="hint">
          {updates.length === 0
            ? 'None.'
            : 'The cluster keeps a causal update whose apply has failed. Correct the service, then retry the update.'}
          {updates.length > UPDATES_SHOWN &&
            ` These are the oldest ${UPDATES_SHOWN} of ${updates.length}; "hearsay failed" handles them all.`}
        </p>
      )}
      <ul aria-label="Failed updates">
        {updates.slice(0, UPDATES_SHOWN).map((update) => (
          <li key={update.id}>
            {canResolve && (
              <div class="buttons">
                <button
                  type="button"
                  disabled={isBusy}
                  onClick={() => void resolve('retry', update)}
                >
                  Retry
                </button>
                <button
                  type="button"
                  disabled={isBusy}
                  onClick={() => void resolve('discard', update)}
                >
                  Discard
                </button>
              </div>
            )}
            <b>{update.operation}</b>{' '}
            <small>
              {update.user === '' ? '' : `by ${update.user}, `}
              {timeOf(update.timeMs)}, at {update.replicas.join(', ')}
            </small>
            <code>{shortened(JSON.stringify(update.args), ARGUMENTS_LENGTH)}</code>
            <code class="problem">{update.error}</code>
            <Frames frames={cluster.faults.framesOf(update.operation, update.error)} />
          </li>
        ))}
      </ul>
    </>
  );
}
