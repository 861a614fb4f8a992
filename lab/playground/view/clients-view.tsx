/** Shows each client's timestamp and latest result, with the buttons that make its requests. */

import { type Action, STARS } from '../actions.js';
import { FILM } from '../cinema.js';
import { outcomeText, vectorOf } from '../notation.js';
import type { Step } from '../timeline.js';
import { VectorsView } from './vectors-view.js';

const BUTTONS = [
  ['read', 'Read', 'Read the ratings'],
  ['take', 'Buy ticket', 'Buy a ticket, with a forced update'],
  ['forget', 'Forget', 'Discard the timestamp'],
] as const;

export function ClientsView({ step, act }: { step: Step; act: (action: Action) => void }) {
  const { scene, host } = step;
  return (
    <div class="clients">
      {scene.clients.map(({ name: client, frontend, prev, openCalls, lastOutcome }) => (
        <section class={`card client ${client === host ? 'active' : ''}`} aria-label={client}>
          <header>
            <h2>{client}</h2>
            <small>client of {frontend}</small>
          </header>
          <VectorsView scene={scene} vectors={[vectorOf(scene, 'timestamp', prev)]} />
          <p class="outcome">
            {openCalls > 0
              ? 'waits for a reply'
              : lastOutcome === null
                ? 'no request yet'
                : outcomeText(lastOutcome)}
          </p>
          <div class="buttons">
            {STARS.map((stars) => (
              <button
                type="button"
                title={`Rate ${FILM}`}
                onClick={() => act({ verb: 'rate', client, stars })}
              >
                {stars}★
              </button>
            ))}
          </div>
          <div class="buttons">
            {BUTTONS.map(([verb, label, title]) => (
              <button type="button" title={title} onClick={() => act({ verb, client })}>
                {label}
              </button>
            ))}
          </div>
        </section>
      ))}
    </div>
  );
}
