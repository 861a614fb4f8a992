/** Lays out the space-time diagram: a dot for each step, an arrow for each message, and marks for timestamps and faults. */

import type { Counts } from '../../src/base/inspection.js';
import {
  type Link,
  linkIndexOf,
  type LinkState,
  type ProcessName,
  type ReplicaName,
} from './cast.js';
import { countsText, vectorOf } from './notation.js';
import type { Scene } from './scene.js';
import type { Step } from './timeline.js';
import { type ArrowKind, arrowOf, type Trip } from './trips.js';

/** Each client stands beside its front end, so most partitions separate two neighbouring lanes. */
const LANES: readonly ProcessName[] = ['Ann', 'fe-1', 'rm-1', 'rm-2', 'rm-3', 'fe-2', 'Bob'];

/** The room between two steps, in the unit of `Diagram.width`. A long run gets the least, and scrolls. */
const PITCH = { least: 5, most: 44 };
const CHARACTER_WIDTH = 6.2;
const PAUSE_MS = 500;
const STEPS_SHOWN = 250;

export interface Dot {
  /** The index of the step. */
  readonly index: number;
  readonly x: number;
  readonly lane: number;
  readonly mark: 'small' | 'change' | 'waits';
  /** A new timestamp, a client's request, or a change of the process. */
  readonly label: string;
}

export interface Arrow {
  readonly kind: ArrowKind;
  readonly fate: 'delivered' | 'lost' | 'travelling';
  readonly from: readonly [x: number, lane: number];
  /** A message that has not arrived ends between the lanes. */
  readonly to: readonly [x: number, lane: number];
}

/** A stretch of time in which a lane's replica is down, or no open link passes between a lane and the next. */
export interface Stretch {
  readonly state: 'down' | Exclude<LinkState, 'open'>;
  readonly lane: number;
  readonly from: number;
  readonly to: number;
}

/** A change of a link, or a note above all lanes. */
export interface Note {
  readonly x: number;
  readonly text: string;
  readonly link: { readonly state: LinkState; readonly lanes: readonly number[] } | null;
}

export interface Diagram {
  readonly lanes: readonly ProcessName[];
  readonly width: number;
  readonly dots: readonly Dot[];
  readonly arrows: readonly Arrow[];
  readonly stretches: readonly Stretch[];
  readonly notes: readonly Note[];
}

/** A step that takes room. */
interface Column {
  readonly index: number;
  readonly step: Step;
  readonly label: string;
  readonly note: string;
}

/** Fits the steps into `room` if it can. `links` are the links that exist. */
export function diagramOf(
  steps: readonly Step[],
  isShown: (step: Step) => boolean,
  links: readonly Link[],
  room: number,
): Diagram {
  const lanes = LANES.filter((name) => links.some((link) => link.includes(name)));
  const laneOf = (name: string | null): number => lanes.indexOf(name as ProcessName);
  const columns = columnsOf(steps, isShown);
  let pitch = PITCH.most;
  while (pitch > PITCH.least && placed(columns, pitch).width > room) pitch--;
  const { xs, width } = placed(columns, pitch);
  const xOf = (at: number): number => xs[at] ?? Math.max(width, room);
  return {
    lanes,
    width,
    dots: columns.flatMap(({ index, step, label }, at): Dot[] => {
      const mark =
        step.topic === 'waits' || step.topic === 'early'
          ? 'waits'
          : label === ''
            ? 'small'
            : 'change';
      return step.host === null
        ? []
        : [{ index, x: xOf(at), lane: laneOf(step.host), mark, label }];
    }),
    arrows: arrowsOf(columns, xOf, laneOf),
    stretches: stretchesOf(columns, xOf, lanes, links),
    notes: columns.flatMap(({ step: { action, scene }, note }, at): Note[] => {
      if (note === '') return [];
      if (action === null || !('link' in action)) return [{ x: xOf(at), text: note, link: null }];
      const link = { state: stateOf(scene, action.link), lanes: action.link.map(laneOf) };
      return [{ x: xOf(at), text: note, link }];
    }),
  };
}

const stateOf = ({ links }: Scene, [from, to]: Link): LinkState =>
  links[linkIndexOf({ from, to })] ?? 'cut';

/** No step sends the parcels that open and close a connection. */
const isDrawn = ({ parcel }: Trip): boolean =>
  parcel !== null && parcel.kind !== 'hello' && parcel.kind !== 'greeting';

function columnsOf(steps: readonly Step[], isShown: (step: Step) => boolean): Column[] {
  const delivered = new Set(steps.filter(isShown).map(({ received }) => received));
  // A hidden step still has a dot if a shown step receives its message.
  const kept = [...steps.entries()]
    .filter(
      ([, step]) => isShown(step) || step.sent.some((trip) => isDrawn(trip) && delivered.has(trip)),
    )
    .slice(-STEPS_SHOWN);
  return kept.map(([index, step], at) => ({
    index,
    step,
    label: labelOf(step, steps[index - 1]?.scene ?? step.scene),
    note: noteOf(step, step.scene.nowMs - (kept[at - 1]?.[1] ?? step).scene.nowMs),
  }));
}

const REPLICA_ACTIONS = {
  kill: 'killed',
  destroy: 'destroyed',
  start: 'starts',
  snapshot: 'snapshot',
};

function labelOf({ action, host, scene, topic }: Step, before: Scene): string {
  if (action !== null && 'replica' in action) return REPLICA_ACTIONS[action.verb];
  if (action?.verb === 'rate') return `${action.stars}★`;
  if (action?.verb === 'schedule') return `${action.hour} pm`;
  if (action !== null && 'client' in action) return action.verb === 'take' ? 'buy' : action.verb;
  if (topic === 'waits') return 'waits';
  if (topic === 'early') return 'holds back';
  const [old, replica] = [before, scene].map(({ replicas }) => replicas[host as ReplicaName]);
  if (replica?.isPrimary === true && old?.isPrimary === false) return 'primary';
  if (replica && old && replica.order.commit > old.order.commit)
    return `commit ${replica.order.commit}`;
  const [earlier, now] = [before, scene].map((each) => countsText(timestampAt(each, host)));
  return now === earlier || before.origins !== scene.origins ? '' : (now ?? '');
}

/** Returns a client's timestamp, or a replica's value timestamp. */
function timestampAt(scene: Scene, host: string | null): Counts {
  const client = scene.clients.find(({ name }) => name === host);
  if (client !== undefined) return vectorOf(scene, '', client.prev).counts;
  return scene.replicas[host as ReplicaName]?.inspection.valueTimestamp ?? [];
}

function noteOf({ action, scene }: Step, passedMs: number): string {
  if (action !== null && 'link' in action) return stateOf(scene, action.link);
  if (action?.verb === 'gossip') return `gossip ${action.value}`;
  return passedMs < PAUSE_MS ? '' : `+${(passedMs / 1000).toFixed(1)} s`;
}

/** Spaces the columns evenly, but keeps the texts of one lane apart. */
function placed(columns: readonly Column[], pitch: number): { xs: number[]; width: number } {
  const freeFrom = new Map<string | null, number>();
  let x = -pitch;
  const xs = columns.map(({ step: { host }, label, note }) => {
    const texts = [
      [host, label],
      [null, note],
    ] as const;
    const shown = texts.filter(([, text]) => text !== '');
    const halfOf = (text: string): number => (text.length * CHARACTER_WIDTH) / 2 + 4;
    x = Math.max(x + pitch, ...shown.map(([row, text]) => (freeFrom.get(row) ?? 0) + halfOf(text)));
    for (const [row, text] of shown) freeFrom.set(row, x + halfOf(text));
    return x;
  });
  return { xs, width: Math.max(x + 2 * PITCH.least + pitch / 2, ...freeFrom.values()) };
}

function arrowsOf(
  columns: readonly Column[],
  xOf: (at: number) => number,
  laneOf: (name: string) => number,
): Arrow[] {
  const arrivals = new Map(columns.map(({ step }, at) => [step.received, at]));
  const arrow = (trip: Trip, at: number): Arrow[] => {
    const [kind, from] = [arrowOf(trip.parcel), [xOf(at), laneOf(trip.from)] as const];
    const arrival = arrivals.get(trip);
    if (arrival !== undefined)
      return [{ kind, fate: 'delivered', from, to: [xOf(arrival), laneOf(trip.to)] }];
    if (trip.isRoutine) return [];
    const lostAt = columns.findIndex(
      ({ step }, each) => each > at && !step.scene.trips.includes(trip),
    );
    const end = lostAt < 0 ? xOf(columns.length - 1) + 2 * PITCH.least : xOf(lostAt);
    const to = [end, from[1] + 0.6 * (laneOf(trip.to) - from[1])] as const;
    return [{ kind, fate: lostAt < 0 ? 'travelling' : 'lost', from, to }];
  };
  return columns.flatMap(({ step: { sent } }, at) =>
    sent.filter(isDrawn).flatMap((trip) => arrow(trip, at)),
  );
}

function stretchesOf(
  columns: readonly Column[],
  xOf: (at: number) => number,
  lanes: readonly ProcessName[],
  links: readonly Link[],
): Stretch[] {
  return lanes.flatMap((name, lane) => {
    const isAbove = (end: ProcessName): boolean => lanes.indexOf(end) <= lane;
    const crossing = links.filter(([one, other]) => isAbove(one) !== isAbove(other));
    const barrierAt = (scene: Scene): Stretch['state'] | null => {
      const states = crossing.map((link) => stateOf(scene, link));
      if (states.length === 0 || states.includes('open')) return null;
      return states.includes('held') ? 'held' : 'cut';
    };
    const deathAt = ({ replicas }: Scene) =>
      replicas[name as ReplicaName] === null ? 'down' : null;
    return [barrierAt, deathAt].flatMap((stateAt) => {
      const states = columns.map(({ step }) => stateAt(step.scene));
      return states.flatMap((state, at): Stretch[] => {
        if (state === null || state === states[at - 1]) return [];
        const end = states.findIndex((later, each) => each > at && later !== state);
        return [{ state, lane, from: xOf(at), to: xOf(end) }];
      });
    });
  });
}
