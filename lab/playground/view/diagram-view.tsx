/** Draws the steps so far as a space-time diagram. A click on a dot returns to its step. */

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { type Arrow, diagramOf } from '../diagram.js';
import type { Player } from '../player.js';
import { linksOf } from '../script.js';

/** The diagram is laid out for this size of type, and grows with the page's type on a large screen. */
const BASE_FONT_PX = 15;
const NAMES_WIDTH = 44;
const TOP = 16;
const LANE_HEIGHT_MAX = 70;

const ARROWS = {
  request: 'request or reply',
  gossip: 'gossip',
  fetch: 'fetch',
  order: 'order',
  routine: 'heartbeat or upkeep',
};

export function DiagramView({ player, goTo }: { player: Player; goTo: (index: number) => void }) {
  const { timeline, index, step, showsHeartbeats, situation } = player;
  const frame = useRef<HTMLDivElement>(null);
  const [{ room, height, scale }, resize] = useState({ room: 0, height: 0, scale: 1 });
  const { lanes, width, dots, arrows, stretches, notes } = useMemo(() => {
    const isShown = (each: typeof step): boolean => each === step || player.isShown(each);
    return diagramOf(timeline.steps.slice(0, index + 1), isShown, linksOf(situation), room);
  }, [step, showsHeartbeats, room]);

  useLayoutEffect(() => {
    const element = frame.current;
    if (element === null) return;
    const measure = (): void => {
      const scale = Number.parseFloat(getComputedStyle(element).fontSize) / BASE_FONT_PX;
      resize({
        scale,
        room: element.clientWidth / scale - NAMES_WIDTH - 1,
        height: element.clientHeight / scale,
      });
    };
    measure();
    const sizes = new ResizeObserver(measure);
    sizes.observe(element);
    return () => sizes.disconnect();
  }, []);
  useLayoutEffect(() => frame.current?.scrollTo(frame.current.scrollWidth, 0), [step, room]);

  const laneHeight = Math.min(LANE_HEIGHT_MAX, (height - TOP) / lanes.length);
  const yOf = (lane: number): number => TOP + laneHeight * (lane + 0.7);
  const sized = (units: number) => ({
    viewBox: `0 0 ${units} ${height}`,
    width: units * scale,
    height: height * scale,
  });
  const full = Math.max(width, room, 0);
  return (
    <section class="card diagram" aria-label="Steps so far">
      <div class="frame" ref={frame} role="img" aria-label="Space-time diagram of the steps so far">
        <svg class="names" {...sized(NAMES_WIDTH)}>
          {lanes.map((name, lane) => (
            <text y={yOf(lane) + 4}>{name}</text>
          ))}
        </svg>
        <svg {...sized(full)}>
          {lanes.map((_, lane) => (
            <line class="lane" x2={full} y1={yOf(lane)} y2={yOf(lane)} />
          ))}
          {stretches.map(({ state, lane, from, to }) => {
            const y = yOf(state === 'down' ? lane : lane + 0.35);
            return <line class={`stretch ${state}`} x1={from} x2={to} y1={y} y2={y} />;
          })}
          {notes.map(({ x, text, link }) => (
            <g class={`note ${link?.state ?? ''}`}>
              <text x={x} y={10}>
                {text}
              </text>
              {link !== null && (
                <path d={`M${link.lanes.map((lane) => `${x} ${yOf(lane)}h3h-6h3`).join('L')}`} />
              )}
            </g>
          ))}
          {arrows.map((arrow) => (
            <ArrowView arrow={arrow} yOf={yOf} />
          ))}
          {dots.map((dot) => (
            <g
              class={`dot ${dot.mark} ${dot.index === index ? 'current' : ''}`}
              transform={`translate(${dot.x} ${yOf(dot.lane)})`}
              onClick={() => goTo(dot.index)}
            >
              <circle class="reach" r={8} />
              <circle r={dot.mark === 'small' ? 1.8 : 3.8} />
              <text y={-9}>{dot.label}</text>
            </g>
          ))}
        </svg>
      </div>
      <ul class="legend">
        {Object.entries(ARROWS).map(([kind, words]) =>
          arrows.some((arrow) => arrow.kind === kind) ? <li class={kind}>{words}</li> : null,
        )}
        {arrows.some(({ fate }) => fate === 'lost') && <li class="lost">lost</li>}
        {dots.some(({ label }) => label.startsWith('[')) && (
          <li class="plain">[…] new timestamp</li>
        )}
        {dots.length === 0 && <li class="plain">Each step adds a dot. Time runs to the right.</li>}
      </ul>
    </section>
  );
}

function ArrowView({
  arrow: { kind, fate, from, to },
  yOf,
}: {
  arrow: Arrow;
  yOf: (lane: number) => number;
}) {
  const [x1, y1, x2, y2] = [from[0], yOf(from[1]), to[0], yOf(to[1])];
  const degrees = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
  return (
    <g class={`arrow ${kind} ${fate}`}>
      <line {...{ x1, y1, x2, y2 }} />
      {fate === 'lost' ? (
        <path class="cross" d="M-4 -4 4 4M-4 4 4 -4" transform={`translate(${x2} ${y2})`} />
      ) : (
        <path d="M-2 0 -9 -2.6 -9 2.6Z" transform={`translate(${x2} ${y2}) rotate(${degrees})`} />
      )}
    </g>
  );
}
