/** Shows the inside of the chosen replicas. The front end answers only administrators. */

import { useEffect, useState } from 'preact/hooks';
import { thrownText } from '../../../base/errors.js';
import type { Inspection } from '../../../base/inspection.js';
import type { ClusterStatus, PageClient } from '../../../browser.js';
import { inspectableIn } from '../../../client/status/inspection-notes.js';
import { InspectionView } from './inspection-view.js';

/** The pause between an answer and the next request, so that requests never pile up. */
const REFRESH_MS = 500;

const REPLICAS_AT_FIRST = 4;

export function InsideView({ client, status }: { client: PageClient; status: ClusterStatus }) {
  const names = inspectableIn(status);
  const [choice, setChoice] = useState<readonly string[] | null>(null);
  const chosen = choice ?? names.slice(0, REPLICAS_AT_FIRST);
  const toggle = (name: string): void =>
    setChoice(chosen.includes(name) ? chosen.filter((each) => each !== name) : [...chosen, name]);
  return (
    <section class="inside" aria-label="Inside the replicas">
      <header>
        <nav aria-label="replicas to look inside">
          {names.map((name) => (
            <button
              key={name}
              type="button"
              class={chosen.includes(name) ? 'on' : ''}
              aria-pressed={chosen.includes(name)}
              onClick={() => toggle(name)}
            >
              {name}
            </button>
          ))}
        </nav>
        <p class="hint">
          Each column counts the records of one replica. The replica timestamp covers what is on
          disk, and the value timestamp what is executed.
        </p>
      </header>
      <div class="inspections">
        {names
          .filter((name) => chosen.includes(name))
          .map((name) => (
            <Inspector key={name} client={client} name={name} />
          ))}
      </div>
    </section>
  );
}

function Inspector({ client, name }: { client: PageClient; name: string }) {
  const [shown, setShown] = useState<Inspection | string | null>(null);

  useEffect(() => {
    let isCurrent = true;
    let timer = 0;
    const refresh = async (): Promise<void> => {
      if (!document.hidden) {
        const answer = await client.inspect(name).catch(thrownText);
        if (!isCurrent) return;
        setShown(answer);
      }
      timer = window.setTimeout(() => void refresh(), REFRESH_MS);
    };
    void refresh();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [client, name]);

  if (shown === null) return <p class="hint">Asking {name} …</p>;
  return typeof shown === 'string' ? (
    <p class="problem" role="alert">
      {shown}
    </p>
  ) : (
    <div style={{ '--origins': shown.origins.length }}>
      <InspectionView inspection={shown} />
    </div>
  );
}
