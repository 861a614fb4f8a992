/** Draws the diagram on a canvas: only what is in view, in the colours of the page. */

import { captionsOf } from '../captions.js';
import type { Arrow, ArrowKind, Diagram, Dot } from '../diagram.js';
import { isSentUpdate, type Ways } from '../../../platform/observe/ways.js';

export interface View {
  /** The diagram position at the left edge. */
  readonly from: number;
  readonly zoom: number;
  readonly width: number;
  readonly height: number;
  /** The room for the names of the lanes. */
  readonly labelWidth: number;
}

/** The selection: one update with its dependencies, or one event. */
export interface Choice {
  readonly dot: Dot;
  readonly update: string | null;
  readonly past: ReadonlySet<string>;
}

/** The names of the processes whose lanes get a mark. */
export interface Swimlanes {
  /** Processes that take no requests. */
  readonly gone: readonly string[];
  /** Processes that send no gossip. */
  readonly silent: readonly string[];
  /** Processes on the far side of a partition. */
  readonly cutOff: readonly string[];
}

const FONT = '12px system-ui, sans-serif';
const SMALL = '10px system-ui, sans-serif';

export const LANE_TOP = 26;

/** Returns the room that the longest name needs. `hearsay serve` names its front end NAME-fe. */
export const labelWidthOf = ({ lanes }: Diagram): number =>
  Math.max(52, ...lanes.map((lane) => 12 + 7 * lane.length));

export interface Colours {
  readonly text: string;
  readonly faint: string;
  readonly line: string;
  readonly back: string;
  readonly warning: string;
  readonly arrows: Readonly<Record<ArrowKind, string>>;
  readonly updates: readonly string[];
}

export const laneHeight = (lanes: number, height: number): number =>
  Math.min(64, (height - LANE_TOP - 8) / Math.max(1, lanes));

export function laneY(index: number, lanes: number, height: number): number {
  const step = laneHeight(lanes, height);
  return LANE_TOP + step * (index + 0.5);
}

export const screenX = (x: number, { from, zoom, labelWidth }: View): number =>
  labelWidth + (x - from) * zoom;

export function viewOf(
  { clientWidth: width, clientHeight: height }: HTMLCanvasElement,
  diagram: Diagram,
  { from, zoom }: Pick<View, 'from' | 'zoom'>,
): View {
  return { from, zoom, width, height, labelWidth: labelWidthOf(diagram) };
}

/** Gives a canvas one pixel for each pixel of the screen. */
export function fitToScreen(context: CanvasRenderingContext2D): void {
  const { canvas } = context;
  const scale = devicePixelRatio;
  const [width, height] = [canvas.clientWidth * scale, canvas.clientHeight * scale];
  if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
  context.setTransform(scale, 0, 0, scale, 0, 0);
}

export function coloursOf(element: HTMLElement): Colours {
  const style = getComputedStyle(element);
  const colour = (name: string): string => style.getPropertyValue(`--${name}`).trim();
  return {
    text: colour('text'),
    faint: colour('faint'),
    line: colour('line'),
    back: colour('card'),
    warning: colour('warning'),
    arrows: {
      request: colour('request'),
      answer: colour('request'),
      gossip: colour('gossip'),
      fetch: colour('fetch'),
      order: colour('order'),
    },
    updates: Array.from({ length: 7 }, (_, index) => colour(`update-${index + 1}`)),
  };
}

/** A finger is less exact than a mouse. */
const NEAR = 22;

/** Finds the event nearest to a point on the canvas, or null if none is close. */
export function nearestDot(diagram: Diagram, view: View, x: number, y: number): Dot | null {
  let found: Dot | null = null;
  let least = NEAR;
  for (const dot of diagram.dots) {
    const [dotX, dotY] = pointOf(diagram, view, dot);
    const away = Math.hypot(dotX - x, dotY - y);
    // At equal distance, prefer an update to a message.
    const distance = away + (dot.event.id?.includes(':') === true ? 0 : 4);
    if (distance < least) [found, least] = [dot, distance];
  }
  return found;
}

export const pointOf = ({ lanes }: Diagram, view: View, dot: Dot): [x: number, y: number] => [
  screenX(dot.x, view),
  laneY(lanes.indexOf(dot.event.host), lanes.length, view.height),
];

/** What the page knows of the events. */
interface Story {
  readonly diagram: Diagram;
  readonly ways: Ways;
  readonly named: readonly Dot[];
}

export function draw(
  context: CanvasRenderingContext2D,
  { diagram, ways, named }: Story,
  view: View,
  choice: Choice | null,
  colours: Colours,
  known: Swimlanes,
): void {
  const { lanes } = diagram;
  const rows = new Map(lanes.map((lane, index) => [lane, laneY(index, lanes.length, view.height)]));
  const yOf = (dot: Dot): number => rows.get(dot.event.host) ?? 0;
  const xOf = (dot: Dot): number => screenX(dot.x, view);
  const isSeen = (x: number): boolean => x > view.labelWidth - 200 && x < view.width + 200;

  context.fillStyle = colours.back;
  context.fillRect(0, 0, view.width, view.height);
  context.font = FONT;
  context.textBaseline = 'middle';
  context.lineWidth = 1;
  drawPauses(context, diagram, view, colours);
  for (const [lane, y] of rows) {
    context.strokeStyle = known.cutOff.includes(lane) ? colours.warning : colours.line;
    context.setLineDash(known.silent.includes(lane) ? [3, 5] : []);
    line(context, view.labelWidth, y, view.width, y);
  }
  context.setLineDash([]);

  const chosen = choice === null ? null : arrowsOf(diagram, choice);
  for (const arrow of diagram.arrows) {
    const [from, to] = [xOf(arrow.from), xOf(arrow.to)];
    if (!isSeen(from) && !isSeen(to)) continue;
    const isLit = chosen === null || chosen.has(arrow);
    context.globalAlpha = isLit ? 0.75 : 0.12;
    context.lineWidth = chosen !== null && isLit ? 2 : 1;
    context.strokeStyle = context.fillStyle = colours.arrows[arrow.kind];
    arrowTo(context, from, yOf(arrow.from), to, yOf(arrow.to));
  }
  context.lineWidth = 1;
  const isChosen = (id: string): boolean =>
    choice === null || choice.update === id || choice.past.has(id);
  for (const dot of diagram.dots) {
    const x = xOf(dot);
    if (!isSeen(x)) continue;
    const { id = '', event, to = '' } = dot.event;
    context.globalAlpha = choice?.dot === dot || isChosen(id) ? 1 : 0.15;
    const lostY = event === 'disconnected' ? rows.get(to) : undefined;
    if (lostY !== undefined) drawLoss(context, x, yOf(dot), lostY, colours);
    drawDot(context, dot, x, yOf(dot), colourOf(ways, id, colours), colours);
  }
  const shown = named.filter((dot) => xOf(dot) > view.labelWidth && xOf(dot) < view.width);
  const widthOf = (text: string): number => context.measureText(text).width;
  context.fillStyle = colours.text;
  for (const { host, x, text, ids } of captionsOf(shown, xOf, widthOf)) {
    context.globalAlpha = ids.some(isChosen) ? 1 : 0.15;
    context.fillText(text, x - 3, (rows.get(host) ?? 0) - 13);
  }
  context.globalAlpha = 1;
  if (choice !== null) ring(context, xOf(choice.dot), yOf(choice.dot), colours.text);
  drawLabels(context, rows, view, colours, known);
  drawZones(context, diagram, view, colours);
}

/** Shades the lanes of each zone as one band, with the zone's name. */
function drawZones(
  context: CanvasRenderingContext2D,
  diagram: Diagram,
  { width, height }: View,
  { faint }: Colours,
): void {
  const zones = diagram.lanes.map((lane) => diagram.zoneOf(lane));
  const step = laneHeight(zones.length, height);
  context.font = SMALL;
  context.fillStyle = faint;
  for (const zone of new Set(zones)) {
    if (zone === '') continue;
    const top = LANE_TOP + step * zones.indexOf(zone);
    const bottom = LANE_TOP + step * (zones.lastIndexOf(zone) + 1);
    context.globalAlpha = 0.08;
    context.fillRect(0, top, width, bottom - top - 4);
    context.globalAlpha = 1;
    context.fillText(zone, 6, top + 8);
  }
}

/** Returns the arrows that delivered the selected update, or the arrows of the selected event. */
function arrowsOf(diagram: Diagram, { dot, update }: Choice): ReadonlySet<Arrow> {
  const found = new Set<Arrow>();
  if (update === null) {
    for (const arrow of diagram.arrows)
      if (arrow.from === dot || arrow.to === dot) found.add(arrow);
    return found;
  }
  for (const arrow of diagram.arrows) {
    if (arrow.from.event.id === update || arrow.to.event.id === update) found.add(arrow);
  }
  // The message that a replica got last before it executed the update is the one that brought it.
  for (const executed of diagram.dots) {
    if (executed.event.id !== update || !executed.event.event.startsWith('executed')) continue;
    let bringer: Arrow | null = null;
    for (const arrow of diagram.arrows) {
      const isTransfer =
        arrow.kind === 'gossip' || arrow.kind === 'fetch' || arrow.kind === 'order';
      if (!isTransfer || arrow.to.event.host !== executed.event.host) continue;
      if (arrow.to.x <= executed.x && (bringer === null || arrow.to.x >= bringer.to.x)) {
        bringer = arrow;
      }
    }
    const isOwn = executed.event.from?.startsWith(`${executed.event.host}.`) === true;
    if (bringer !== null && !isOwn) found.add(bringer);
  }
  return found;
}

function colourOf(ways: Ways, id: string, { updates, faint }: Colours): string {
  const way = ways.get(id);
  return way === null ? faint : (updates[way.number % updates.length] ?? faint);
}

function drawDot(
  context: CanvasRenderingContext2D,
  dot: Dot,
  x: number,
  y: number,
  colour: string,
  { faint, warning, text, back }: Colours,
): void {
  const { event, id } = dot.event;
  const [subject = ''] = event.split(' ');
  context.strokeStyle = context.fillStyle = colour;
  context.lineWidth = 2;
  if (event.endsWith(' waits')) {
    context.strokeStyle = warning;
    circle(context, x, y, 5, back);
  } else if (subject === 'executed') {
    circle(context, x, y, 4.5, colour);
  } else if (subject === 'accepted' || (subject === 'ordered' && id !== undefined)) {
    circle(context, x, y, 4.5, back);
  } else if (subject === 'update' && !event.endsWith(' sent back')) {
    circle(context, x, y, isSentUpdate(dot.event) ? 4.5 : 3, colour);
  } else if (event === 'gossip off' || event === 'gossip on') {
    context.fillStyle = warning;
    context.fillText(event, x - 4, y - 10);
  } else if (MARKS.has(event)) {
    context.fillStyle = text;
    context.fillText(MARKS.get(event) ?? '', x - 4, y - 10);
  } else {
    circle(context, x, y, 1, faint);
  }
}

/** Draws a cross on the lane of a lost process, and a dotted line from the process that noticed the loss. */
function drawLoss(
  context: CanvasRenderingContext2D,
  x: number,
  y: number,
  lostY: number,
  { warning }: Colours,
): void {
  context.strokeStyle = warning;
  context.lineWidth = 1;
  context.setLineDash([2, 4]);
  line(context, x, y, x, lostY);
  context.setLineDash([]);
  context.lineWidth = 2;
  line(context, x - 5, lostY - 5, x + 5, lostY + 5);
  line(context, x - 5, lostY + 5, x + 5, lostY - 5);
}

const MARKS: ReadonlyMap<string, string> = new Map([
  ['started', 'starts'],
  ['is primary', 'primary'],
  ['ordered configure', 'new members'],
]);

function drawPauses(
  context: CanvasRenderingContext2D,
  { pauses }: Diagram,
  view: View,
  { faint }: Colours,
): void {
  context.fillStyle = faint;
  context.textAlign = 'center';
  for (const { x, ms } of pauses) {
    const at = screenX(x, view);
    if (at > view.labelWidth && at < view.width + 40)
      context.fillText(`${wordsOf(ms)} later`, at, 10);
  }
  context.textAlign = 'start';
}

export function wordsOf(ms: number): string {
  if (ms < 10_000) return `${(ms / 1000).toFixed(1)} s`;
  return ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`;
}

/** Draws the names of the lanes at the left, on top of the diagram. */
function drawLabels(
  context: CanvasRenderingContext2D,
  rows: ReadonlyMap<string, number>,
  { height, labelWidth }: View,
  { back, text, faint, warning }: Colours,
  { gone, silent, cutOff }: Swimlanes,
): void {
  context.fillStyle = back;
  context.fillRect(0, 0, labelWidth, height);
  for (const [lane, y] of rows) {
    const isGone = gone.includes(lane);
    context.fillStyle = isGone ? faint : text;
    context.fillText(lane, 6, y);
    if (isGone) {
      context.strokeStyle = faint;
      line(context, 6, y, 6 + context.measureText(lane).width, y);
    }
    // A lane has room for one note. Its dashes also show that it is muted.
    const note = cutOff.includes(lane) ? 'cut off' : silent.includes(lane) ? 'no gossip' : '';
    context.font = SMALL;
    context.fillStyle = warning;
    context.fillText(note, 6, y + 12);
    context.font = FONT;
  }
}

function line(
  context: CanvasRenderingContext2D,
  x1: number,
  y1: number,
  x2: number,
  y2: number,
): void {
  context.beginPath();
  context.moveTo(x1, y1);
  context.lineTo(x2, y2);
  context.stroke();
}

function arrowTo(
  context: CanvasRenderingContext2D,
  x1: number,
  y1: number,
  x2: number,
  y2: number,
): void {
  line(context, x1, y1, x2, y2);
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const side = (turn: number): [number, number] => [
    x2 - 7 * Math.cos(angle + turn),
    y2 - 7 * Math.sin(angle + turn),
  ];
  context.beginPath();
  context.moveTo(x2, y2);
  context.lineTo(...side(0.4));
  context.lineTo(...side(-0.4));
  context.fill();
}

function circle(
  context: CanvasRenderingContext2D,
  x: number,
  y: number,
  radius: number,
  fill: string,
): void {
  context.beginPath();
  context.arc(x, y, radius, 0, 2 * Math.PI);
  context.fillStyle = fill;
  context.fill();
  context.stroke();
}

export function ring(
  context: CanvasRenderingContext2D,
  x: number,
  y: number,
  colour: string,
): void {
  context.strokeStyle = colour;
  context.beginPath();
  context.arc(x, y, 9, 0, 2 * Math.PI);
  context.stroke();
}
