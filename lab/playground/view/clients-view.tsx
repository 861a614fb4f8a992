/** Shows each client's timestamp and latest result, with the buttons that make its requests. */

import { type Action, HOURS, STARS } from '../actions.js';
import type { ClientName } from '../cast.js';
import { FILM } from '../cinema.js';
import { outcomeText, vectorOf } from '../notation.js';
import type { Player } from '../player.js';
import type { ClientScene } from '../scene.js';
import { featureOf } from '../script.js';
import { VectorsView } from './vectors-view.js';

type Button = readonly [label: string, title: string, action: Action];

const rowsOf = (client: ClientName): Button[][] => [
  STARS.map((stars) => [`${stars}★`, `Rate ${FILM}`, { verb: 'rate', client, stars }]),
  [
    ['Read', 'Read the ratings', { verb: 'read', client }],
    ['Fresh read', 'Read what other clients have written, too', { verb: 'fresh', client }],
    ['Forget', 'Discard the timestamp', { verb: 'forget', client }],
  ],
  [
    ...HOURS.map(
      (hour): Button => [
        `${hour} pm`,
        'Set the hour of the show',
        { verb: 'schedule', client, hour },
      ],
    ),
    ['Buy ticket', 'Buy a ticket, with a forced update', { verb: 'take', client }],
  ],
];

/** So many buttons fit into one row. */
const ROW_MAX = 5;

function stateOf({ openCalls, lastOutcome }: ClientScene): string {
  if (openCalls > 0) return 'waits for a reply';
  if (lastOutcome === null) return '';
  return `${lastOutcome.kind === 'answered' ? 'read ' : ''}“${outcomeText(lastOutcome)}”`;
}

export function ClientsView({ player, act }: { player: Player; act: (action: Action) => void }) {
  const { scene, host } = player.step;
  return (
    <div class="clients">
      {scene.clients.map((client) => {
        const { name, frontend, prev } = client;
        const all = rowsOf(name).map((row) =>
          row.filter(([, , action]) => player.has(featureOf(action))),
        );
        const [stars = [], ...others] = all;
        const rows = others.flat().length > ROW_MAX ? all : [stars, others.flat()];
        return (
          <section
            key={name}
            class={`card client ${name === host ? 'active' : ''}`}
            aria-label={name}
          >
            <header>
              <h2>{name}</h2>
              <small>at {frontend}</small>
              <p class="outcome">{stateOf(client)}</p>
            </header>
            {player.has('timestamps') && (
              <VectorsView scene={scene} vectors={[vectorOf(scene, 'timestamp', prev)]} />
            )}
            {rows.map((row) =>
              row.length === 0 ? null : (
                <div class="buttons">
                  {row.map(([label, title, action]) => (
                    <button type="button" title={title} onClick={() => act(action)}>
                      {label}
                    </button>
                  ))}
                </div>
              ),
            )}
          </section>
        );
      })}
    </div>
  );
}
