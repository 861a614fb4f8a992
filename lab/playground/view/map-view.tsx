/** Shows the processes, their links, and the messages on their way. */

import type { Action } from '../actions.js';
import { LINKS, type ProcessName, type ReplicaName } from '../cast.js';
import { arrowOf, labelOfParcel, type Trip } from '../trips.js';
import type { Player } from '../player.js';
import { isHeld, linkIndexOf, type Scene } from '../scene.js';
import type { Select, Selection } from './details-view.js';

type Point = readonly [x: number, y: number];

const POINTS: Readonly<Record<ProcessName, Point>> = {
  Ann: [28, 55],
  Bob: [28, 145],
  'fe-1': [160, 55],
  'fe-2': [160, 145],
  'rm-1': [335, 16],
  'rm-2': [470, 100],
  'rm-3': [335, 184],
};

/** The map shows so many messages for each direction of a link. The link's details list all. */
const SHOWN_MAX = 2;

interface Props {
  readonly player: Player;
  readonly selection: Selection | null;
  readonly select: Select;
  readonly act: (action: Action) => void;
}

export function MapView({ player, selection, select, act }: Props) {
  const { scene, host } = player.step;
  const trips = shownTrips(player);
  const button = (label: string, chosen: Selection) => ({
    role: 'button' as const,
    tabindex: 0,
    'aria-label': label,
    onClick: () => select(chosen),
    onKeyDown: (event: KeyboardEvent) => {
      if (event.key !== 'Enter' && event.key !== ' ') return;
      event.preventDefault();
      select(chosen);
    },
  });
  return (
    <section class="card map" aria-label="Network">
      <svg viewBox="0 0 500 200">
        {LINKS.map((link, index) => {
          const [[x1, y1], [x2, y2]] = [POINTS[link[0]], POINTS[link[1]]];
          const state = scene.links[index];
          const isBusy = trips.some((trip) => linkIndexOf(trip) === index);
          const isChosen = selection !== null && 'link' in selection && selection.link === link;
          return (
            <g
              class={`link ${state} ${isChosen ? 'chosen' : ''} ${isBusy ? 'busy' : ''}`}
              {...button(`Link ${link.join(' to ')}, ${state}`, { link })}
            >
              <line class="reach" {...{ x1, y1, x2, y2 }} />
              <line {...{ x1, y1, x2, y2 }} />
            </g>
          );
        })}
        {Object.entries(POINTS).map(([name, [x, y]]) => {
          const isDown = scene.replicas[name as ReplicaName] === null;
          return (
            <g
              class={`process ${name === host ? 'active' : ''} ${isDown ? 'down' : ''}`}
              transform={`translate(${x} ${y})`}
            >
              <rect x={-25} y={-13} width={50} height={26} rx={name.includes('-') ? 5 : 13} />
              <text>{name}</text>
            </g>
          );
        })}
        {trips.map((trip) => {
          const { id, from, to, parcel } = trip;
          const rank = trips
            .filter((other) => other.from === from && other.to === to)
            .indexOf(trip);
          if (rank >= SHOWN_MAX) return null;
          const { x, y, degrees } = placeOf(scene, trip, rank, trips);
          const label = labelOfParcel(parcel);
          const half = 12 + 3.2 * label.length;
          return (
            <g
              key={id}
              class={`message ${arrowOf(parcel)}`}
              style={{ transform: `translate(${x}px, ${y}px)` }}
              {...button(`Message ${label} from ${from} to ${to}`, { trip })}
            >
              <rect x={-half} y={-9} width={2 * half} height={18} rx={9} />
              <text x={-6}>{label}</text>
              <path
                d="M-5 -4 6 0 -5 4 -2 0Z"
                transform={`translate(${half - 10}) rotate(${degrees})`}
              />
            </g>
          );
        })}
      </svg>
      <p class="hint key">
        {(['cut', 'held'] as const).map((state) =>
          scene.links.includes(state) ? <span class={state}>{state} link</span> : null,
        )}
      </p>
      <label class="switch">
        <input
          type="checkbox"
          checked={scene.gossip === 'on'}
          onChange={() => act({ verb: 'gossip', value: scene.gossip === 'on' ? 'off' : 'on' })}
        />{' '}
        Gossip is {scene.gossip}
      </label>
      <p class="hint">Click a link or a message.</p>
    </section>
  );
}

export const shownTrips = ({ step, showsHeartbeats }: Player): Trip[] =>
  step.scene.trips.filter(({ isRoutine }) => showsHeartbeats || !isRoutine);

/** Places a message by its share of the way. `rank` counts the messages ahead of it. */
function placeOf(scene: Scene, trip: Trip, rank: number, trips: readonly Trip[]) {
  const { from, to, sentMs, dueMs } = trip;
  const [[x1, y1], [x2, y2]] = [POINTS[from as ProcessName], POINTS[to as ProcessName]];
  const passed = isHeld(scene, trip) ? 0 : Math.min(1, (scene.nowMs - sentMs) / (dueMs - sentMs));
  // On a short link, a message stays clear of both processes.
  const start = Math.max(0.36, 58 / Math.hypot(x2 - x1, y2 - y1));
  const share = start + (1 - 2 * start) * passed;
  const angle = Math.atan2(y2 - y1, x2 - x1);
  // Messages that cross keep to their right, so that they do not hide each other.
  const aside = trips.some((other) => other.from === to && other.to === from) ? 10 : 0;
  const [dx, dy] = [-Math.sin(angle) * aside, Math.cos(angle) * aside];
  return {
    x: x1 + (x2 - x1) * share + dx,
    y: y1 + (y2 - y1) * share + dy + rank * (dy < 0 ? -19 : 19),
    degrees: (angle * 180) / Math.PI,
  };
}
