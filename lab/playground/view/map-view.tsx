/** Shows the processes, their links, and the messages on their way. */

import type { Action } from '../actions.js';
import { isReplica, linkIndexOf, PROCESSES, type ReplicaName } from '../cast.js';
import { mapLayoutOf, placeTrips, PROCESS_SIZE } from '../map-layout.js';
import type { Player } from '../player.js';
import { linksOf } from '../script.js';
import { arrowOf, labelOfTrip, type Trip } from '../trips.js';
import type { Select, Selection } from './props.js';

interface Props {
  readonly player: Player;
  readonly selection: Selection | null;
  readonly select: Select;
  readonly act: (action: Action) => void;
}

export function MapView({ player, selection, select, act }: Props) {
  const {
    situation,
    step: { scene, host },
  } = player;
  const layout = mapLayoutOf(situation.cast?.processes ?? PROCESSES);
  const trips = shownTrips(player);
  const links = linksOf(situation).map((link) => {
    const index = linkIndexOf({ from: link[0], to: link[1] });
    return {
      link,
      state: scene.links[index],
      isBusy: trips.some((trip) => linkIndexOf(trip) === index),
    };
  });
  const [hasLinks, hasMessages] = [player.has('cut'), player.has('messages')];
  const control = (isOn: boolean, label: string, chosen: Selection) =>
    isOn
      ? {
          role: 'button' as const,
          tabindex: 0,
          'aria-label': label,
          onClick: () => select(chosen),
          onKeyDown: (event: KeyboardEvent) => {
            if (event.key !== 'Enter' && event.key !== ' ') return;
            event.preventDefault();
            select(chosen);
          },
        }
      : { role: 'img' as const, 'aria-label': label };
  const { halfWidth, halfHeight } = PROCESS_SIZE;
  return (
    <section class="card map" aria-label="Network">
      <svg viewBox={`0 0 ${layout.width} ${layout.height}`}>
        {links.map(({ link, state, isBusy }) => {
          const [[x1, y1] = [], [x2, y2] = []] = link.map((end) => layout.points.get(end));
          const isChosen = selection !== null && 'link' in selection && selection.link === link;
          return (
            <g
              key={link}
              class={`link ${state} ${isChosen ? 'chosen' : ''} ${isBusy ? 'busy' : ''}`}
              {...control(hasLinks, `Link ${link.join(' to ')}, ${state}`, { link })}
            >
              <line class="reach" {...{ x1, y1, x2, y2 }} />
              <line {...{ x1, y1, x2, y2 }} />
            </g>
          );
        })}
        {[...layout.points].map(([name, [x, y]]) => {
          const isDown = scene.replicas[name as ReplicaName] === null;
          return (
            <g
              key={name}
              class={`process ${name === host ? 'active' : ''} ${isDown ? 'down' : ''}`}
              transform={`translate(${x} ${y})`}
            >
              <rect
                x={-halfWidth}
                y={-halfHeight}
                width={2 * halfWidth}
                height={2 * halfHeight}
                rx={name.includes('-') ? 5 : halfHeight}
              />
              <text>{name}</text>
              {player.has('diagram') ? null : (
                <text class="role" y={y > layout.height / 2 ? 23 : -23}>
                  {isReplica(name)
                    ? layout.points.has('rm-2')
                      ? 'replica'
                      : 'server'
                    : name.includes('-')
                      ? 'front end'
                      : 'client'}
                </text>
              )}
            </g>
          );
        })}
        {placeTrips(layout, scene, trips).map(({ trip, x, y, degrees, halfWidth: half }) => {
          const label = labelOfTrip(trip);
          return (
            <g
              key={`${situation.name} ${trip.id}`}
              class={`message ${arrowOf(trip.parcel)}`}
              style={{ transform: `translate(${x}px, ${y}px)` }}
              {...control(hasMessages, `Message ${label} from ${trip.from} to ${trip.to}`, {
                trip,
              })}
            >
              <rect x={1 - half} y={-9} width={2 * half - 2} height={18} rx={9} />
              <text x={-6}>{label}</text>
              <path
                d="M-5 -4 6 0 -5 4 -2 0Z"
                transform={`translate(${half - 11}) rotate(${degrees})`}
              />
            </g>
          );
        })}
      </svg>
      <p class="hint key">
        {(['cut', 'held'] as const).map((state) =>
          links.some((link) => link.state === state) ? (
            <span class={state}>{state} link</span>
          ) : null,
        )}
      </p>
      {player.has('gossip') ? (
        <label class="switch">
          <input
            type="checkbox"
            checked={scene.gossip === 'on'}
            onChange={() => act({ verb: 'gossip', value: scene.gossip === 'on' ? 'off' : 'on' })}
          />{' '}
          Gossip is {scene.gossip}
        </label>
      ) : scene.gossip === 'off' ? (
        <p class="switch">Gossip is off</p>
      ) : null}
      {hasLinks && <p class="hint">Click a link{hasMessages && ' or a message'}.</p>}
    </section>
  );
}

export const shownTrips = ({ step, showsHeartbeats }: Player): Trip[] =>
  step.scene.trips.filter(({ isRoutine }) => showsHeartbeats || !isRoutine);
