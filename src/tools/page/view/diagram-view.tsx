/**
 * Shows the diagram, which follows new events until the user drags or pauses it. A click on an update
 * highlights its dependencies and its route. The arrow keys step through events.
 */

import { useEffect, useRef, useState } from 'preact/hooks';
import { describeEvent, eventForScreen } from '../../../platform/observe/text.js';
import type { Step } from '../../../platform/observe/ways.js';
import type { Dot } from '../diagram.js';
import type { Cluster } from './cluster.js';
import {
  type Choice,
  coloursOf,
  draw,
  fitToScreen,
  labelWidthOf,
  LANE_TOP,
  type Swimlanes,
  nearestDot,
  screenX,
  viewOf,
} from './drawing.js';
import { Legend } from './legend.js';

const ZOOM_MAX = 6;
const ZOOM_MIN = 0.15;
/** Empty room at the right, where the next events come. */
const AHEAD = 60;
/** The room beside an event that the keys have selected. */
const MARGIN = 40;

/** The diagram fills its card, but leaves each lane room for its name and a note, and for its zone if it has one. */
const LANE_HEIGHT_MIN = 32;
const ZONED_LANE_HEIGHT_MIN = 46;

export function DiagramView({
  cluster,
  lanes,
  isHidden,
}: {
  cluster: Cluster;
  lanes: Swimlanes;
  isHidden: boolean;
}) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const [follows, setFollows] = useState(true);
  const [choice, setChoice] = useState<Choice | null>(null);
  /** The values that the drawing loop reads at each frame. */
  const now = useRef({ from: 0, zoom: 1, follows, choice, lanes });
  Object.assign(now.current, { follows, choice, lanes });

  useEffect(() => {
    const element = canvas.current;
    if (element === null) return;
    return startDrawing(element, cluster, now.current);
  }, [cluster]);

  const choose = (dot: Dot | null): void => {
    if (dot === null) return setChoice(null);
    const { id } = dot.event;
    const update = id !== undefined && cluster.ways.get(id) !== null ? id : null;
    const past = update === null ? new Set<string>() : cluster.ways.pastOf(update);
    setChoice({ dot, update, past });
    setFollows(false);
  };
  /** Selects an event, and scrolls to it unless it is well in view. */
  const reveal = (dot: Dot | null): void => {
    choose(dot);
    if (dot === null || canvas.current === null) return;
    const view = viewOf(canvas.current, cluster.diagram, now.current);
    const x = screenX(dot.x, view);
    const shown = Math.min(Math.max(x, view.labelWidth + MARGIN), view.width - MARGIN);
    now.current.from += (x - shown) / view.zoom;
  };
  /** A selection would fade all new events. */
  const togglePause = (): void => {
    if (!follows) setChoice(null);
    setFollows(!follows);
  };
  const zoomBy = (factor: number, at?: number): void => {
    const view = now.current;
    const width = canvas.current?.clientWidth ?? 0;
    const centre = at ?? (view.follows ? width : width / 2);
    const offset = centre - labelWidthOf(cluster.diagram);
    const x = view.from + offset / view.zoom;
    view.zoom = Math.min(ZOOM_MAX, Math.max(ZOOM_MIN, view.zoom * factor));
    view.from = x - offset / view.zoom;
  };
  const pointer = usePointer(now.current, {
    onDrag: () => setFollows(false),
    onClick: (x, y) => {
      const { diagram } = cluster;
      if (canvas.current !== null)
        choose(nearestDot(diagram, viewOf(canvas.current, diagram, now.current), x, y));
    },
    onPinch: zoomBy,
  });
  const onKey = (event: KeyboardEvent): void => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (event.key === ' ') togglePause();
    else if (event.key === 'Escape') setChoice(null);
    else if (event.key === '+') zoomBy(1.5);
    else if (event.key === '-') zoomBy(1 / 1.5);
    else if (step === undefined) return;
    else reveal(neighbour(cluster, choice?.dot ?? null, step));
    event.preventDefault();
  };

  const hosts = cluster.diagram.lanes;
  const hasZones = hosts.some((host) => cluster.diagram.zoneOf(host) !== '');
  const laneHeight = hasZones ? ZONED_LANE_HEIGHT_MIN : LANE_HEIGHT_MIN;
  return (
    <section class="gossip" aria-label="Events" hidden={isHidden}>
      <div class="buttons">
        <button type="button" data-repeats onClick={() => zoomBy(1 / 1.5)} title="Zoom out (-)">
          −
        </button>
        <button type="button" data-repeats onClick={() => zoomBy(1.5)} title="Zoom in (+)">
          +
        </button>
        <button type="button" class={follows ? '' : 'on'} onClick={togglePause}>
          {follows ? 'Pause' : 'Follow'}
        </button>
      </div>
      <canvas
        ref={canvas}
        style={{ minHeight: `${LANE_TOP + hosts.length * laneHeight}px` }}
        tabIndex={0}
        role="img"
        aria-label="Space-time diagram of all processes: arrow keys go from event to event"
        onKeyDown={onKey}
        onWheel={(event) => {
          if (event.ctrlKey) zoomBy(event.deltaY < 0 ? 1.2 : 1 / 1.2, event.offsetX);
          else if (event.deltaX !== 0) {
            now.current.from += event.deltaX / now.current.zoom;
            setFollows(false);
          } else return;
          event.preventDefault();
        }}
        {...pointer}
      />
      <Legend>
        <li class="accepted">accepted</li>
        <li class="executed">executed</li>
        <li class="lost">connection lost</li>
      </Legend>
      <footer>
        {cluster.isLogRefused ? (
          <p class="hint">To see the events, enter a token with the role admin.</p>
        ) : choice === null ? (
          <p class="hint">
            Time runs to the right. Clients talk to a front end (fe), which asks two replicas (rm),
            and a third if one is slow. Each update has its own colour. Click one of its dots to see
            how it reached every replica, and what it depends on.
          </p>
        ) : choice.update === null ? (
          <p class="hint">
            <b>{choice.dot.event.host}</b> {describeEvent(eventForScreen(choice.dot.event))}
          </p>
        ) : (
          <WayView cluster={cluster} id={choice.update} past={choice.past} />
        )}
      </footer>
    </section>
  );
}

interface FrameState {
  from: number;
  zoom: number;
  follows: boolean;
  choice: Choice | null;
  lanes: Swimlanes;
}

/** Redraws after each change, and scrolls smoothly to new events. */
function startDrawing(element: HTMLCanvasElement, cluster: Cluster, now: FrameState): () => void {
  const context = element.getContext('2d');
  if (context === null) return () => {};
  let colours = coloursOf(element);
  const theme = matchMedia('(prefers-color-scheme: dark)');
  const onTheme = (): void => {
    colours = coloursOf(element);
    drawn = '';
  };
  theme.addEventListener('change', onTheme);
  let drawn = '';
  let frame = requestAnimationFrame(function loop() {
    frame = requestAnimationFrame(loop);
    const { clientWidth: width, clientHeight: height } = element;
    if (width === 0) return;
    const { diagram } = cluster;
    const labelWidth = labelWidthOf(diagram);
    if (now.follows) {
      const goal = Math.max(0, diagram.width - (width - labelWidth - AHEAD) / now.zoom);
      const way = goal - now.from;
      now.from = Math.abs(way) < 0.5 || Math.abs(way) > 5000 ? goal : now.from + way * 0.15;
    }
    const state = [
      width,
      height,
      now.from,
      now.zoom,
      diagram.total,
      diagram.lanes,
      JSON.stringify(now.lanes),
    ].join();
    const key = `${state} ${now.choice?.dot.x} ${now.choice?.update}`;
    if (key === drawn) return;
    drawn = key;
    fitToScreen(context);
    draw(context, cluster, viewOf(element, diagram, now), now.choice, colours, now.lanes);
  });
  return () => {
    cancelAnimationFrame(frame);
    theme.removeEventListener('change', onTheme);
  };
}

function neighbour({ diagram: { dots } }: Cluster, dot: Dot | null, step: number): Dot | null {
  const at = dot === null ? dots.length - 1 : dots.indexOf(dot) + step;
  return dots[Math.min(Math.max(at, 0), dots.length - 1)] ?? null;
}

interface PointerListeners {
  readonly onDrag: () => void;
  readonly onClick: (x: number, y: number) => void;
  readonly onPinch: (factor: number, x: number) => void;
}

/** Handles gestures: one pointer drags, two pointers zoom, and a pointer that did not move clicks. */
function usePointer(now: FrameState, { onDrag, onClick, onPinch }: PointerListeners) {
  const fingers = useRef(new Map<number, { x: number; y: number }>());
  const moved = useRef(0);
  const end = (event: PointerEvent): void => {
    const wasAlone = fingers.current.size === 1;
    if (fingers.current.delete(event.pointerId) && wasAlone && moved.current < 5) {
      onClick(event.offsetX, event.offsetY);
    }
  };
  return {
    onPointerDown: (event: PointerEvent): void => {
      if (fingers.current.size === 0) moved.current = 0;
      fingers.current.set(event.pointerId, { x: event.offsetX, y: event.offsetY });
      (event.target as Element).setPointerCapture(event.pointerId);
    },
    onPointerMove: (event: PointerEvent): void => {
      const finger = fingers.current.get(event.pointerId);
      if (finger === undefined) return;
      const dx = event.offsetX - finger.x;
      const other = [...fingers.current].find(([id]) => id !== event.pointerId)?.[1];
      if (other !== undefined) {
        const before = Math.abs(finger.x - other.x);
        const after = Math.abs(event.offsetX - other.x);
        if (before > 10 && after > 10) onPinch(after / before, (event.offsetX + other.x) / 2);
      } else if (moved.current + Math.abs(dx) >= 5) {
        now.from -= dx / now.zoom;
        onDrag();
      }
      moved.current += Math.abs(dx);
      Object.assign(finger, { x: event.offsetX, y: event.offsetY });
    },
    onPointerUp: end,
    onPointerCancel: (event: PointerEvent): void => void fingers.current.delete(event.pointerId),
  };
}

function WayView({
  cluster,
  id,
  past,
}: {
  cluster: Cluster;
  id: string;
  past: ReadonlySet<string>;
}) {
  const way = cluster.ways.get(id);
  if (way === null) return <p class="hint">The page has dropped the events of this old update.</p>;
  const after = (atMs: number): string => `${Math.max(0, Math.round(atMs - way.beganMs))} ms`;
  const steps = (all: readonly Step[]) =>
    all
      .toSorted((one, other) => one.atMs - other.atMs)
      .map(({ host, atMs }) => (
        <li>
          {host} <small>{after(atMs)}</small>
        </li>
      ));
  const { members = [], branches = [] } = cluster.status ?? {};
  const replicas = members.length + branches.length;
  const last = way.executed.reduce((latest, { atMs }) => Math.max(latest, atMs), 0);
  const isEverywhere = replicas > 0 && way.executed.length >= replicas;
  return (
    <div class="way">
      <p>
        <b class={`update-${(way.number % 7) + 1}`}>{way.operation}</b>{' '}
        {way.sent.length === 0 ? '' : `through ${way.sent.map(({ host }) => host).join(' and ')} `}
        {way.doneMs === null ? 'has no known answer' : `was done after ${after(way.doneMs)}`}
        {isEverywhere ? `, and every replica had executed it after ${after(last)}.` : '.'}
      </p>
      <dl>
        <div>
          <dt>accepted by</dt>
          <dd>
            <ul>{steps(way.taken)}</ul>
          </dd>
        </div>
        <div>
          <dt>executed at</dt>
          <dd>
            <ul>{steps(way.executed)}</ul>
          </dd>
        </div>
        <div>
          <dt>depends on</dt>
          <dd>
            {past.size === 0
              ? 'no update in the diagram'
              : `${past.size} ${past.size === 1 ? 'update' : 'updates'}, highlighted above; all other updates are concurrent or later`}
          </dd>
        </div>
      </dl>
    </div>
  );
}
