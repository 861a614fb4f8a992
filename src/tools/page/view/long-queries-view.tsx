/** Lists the queries that run in readers, and lets an administrator stop one. */

import { useState } from 'preact/hooks';
import { thrownText } from '../../../base/errors.js';
import type { ClusterStatus, ConsoleClient } from '../../../client/api.js';
import { longQueriesIn, longQueryText } from '../../../client/status/long-queries.js';
import { Problems } from './problems.js';

/** A briefer query would only make the page jump. */
const SHOWN_AFTER_MS = 1000;

export function LongQueriesView({
  client,
  status,
}: {
  client: ConsoleClient;
  status: ClusterStatus;
}) {
  const [failure, setFailure] = useState<{ id: string; text: string } | null>(null);
  const running = longQueriesIn(status).filter(({ runningMs }) => runningMs >= SHOWN_AFTER_MS);
  if (running.length === 0) return null;
  const stop = (id: string): void =>
    void client
      .stopQuery(id)
      .catch((error: unknown) => setFailure({ id, text: thrownText(error) }));
  return (
    <section class="long-queries" aria-label="Long queries">
      {running.map((query) => (
        <p key={query.id}>
          <span class="hint">Long query {longQueryText(query)}</span>
          <button type="button" aria-label={`Stop ${query.id}`} onClick={() => stop(query.id)}>
            Stop
          </button>
        </p>
      ))}
      <Problems texts={[running.some(({ id }) => id === failure?.id) ? failure?.text : null]} />
    </section>
  );
}
