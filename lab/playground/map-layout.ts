/** Places the processes on the map, and each message on its link so that it covers nothing else. */

import { CLIENTS, FRONTENDS, type ProcessName, REPLICAS } from './cast.js';
import { isHeld, type Scene } from './scene.js';
import { labelOfTrip, type Trip } from './trips.js';

export type Point = readonly [x: number, y: number];

export interface Box {
  readonly x: number;
  readonly y: number;
  readonly halfWidth: number;
  readonly halfHeight: number;
}

export interface MapLayout {
  readonly width: number;
  readonly height: number;
  readonly points: ReadonlyMap<string, Point>;
}

export interface PlacedTrip extends Box {
  readonly trip: Trip;
  /** The direction of travel. */
  readonly degrees: number;
}

export const PROCESS_SIZE = { halfWidth: 25, halfHeight: 13 };

const TRIANGLE: readonly Point[] = [
  [335, 16],
  [470, 100],
  [335, 184],
];

/** The map shows so many messages for each direction of a link. The link's details list all. */
const SHOWN_MAX = 2;

export function mapLayoutOf(processes: readonly ProcessName[]): MapLayout {
  const among = (names: readonly ProcessName[]) => names.filter((name) => processes.includes(name));
  const [clients, frontends, replicas] = [among(CLIENTS), among(FRONTENDS), among(REPLICAS)];
  const isTriangle = replicas.length === TRIANGLE.length;
  const [height, inset] = isTriangle ? [200, 55] : replicas.length === 2 ? [160, 32] : [70, 35];
  const column = (names: readonly string[], x: number) =>
    names.map((name, at): [string, Point] => [
      name,
      [x, names.length === 1 ? height / 2 : at === 0 ? inset : height - inset],
    ]);
  const points = new Map([
    ...column(clients, 28),
    ...column(frontends, isTriangle ? 160 : 180),
    ...(isTriangle
      ? replicas.map((name, at): [string, Point] => [name, TRIANGLE[at] ?? [0, 0]])
      : column(replicas, 332)),
  ]);
  return { width: isTriangle ? 500 : 380, height, points };
}

export const overlap = (one: Box, other: Box): boolean =>
  Math.abs(one.x - other.x) < one.halfWidth + other.halfWidth &&
  Math.abs(one.y - other.y) < one.halfHeight + other.halfHeight;

/** Older messages are placed first. A message without a free place is left out, and only its link lists it. */
export function placeTrips(
  { points }: MapLayout,
  scene: Scene,
  trips: readonly Trip[],
): PlacedTrip[] {
  const processes: Box[] = [...points.values()].map(([x, y]) => ({ x, y, ...PROCESS_SIZE }));
  const placed: PlacedTrip[] = [];
  for (const trip of trips) {
    const ahead = placed.filter((each) => each.trip.from === trip.from && each.trip.to === trip.to);
    const [from, to] = [points.get(trip.from), points.get(trip.to)];
    if (ahead.length >= SHOWN_MAX || from === undefined || to === undefined) continue;
    const taken = [...processes, ...placed];
    const free = placesFor(scene, trip, from, to).find(
      (box) => !taken.some((each) => overlap(each, box)),
    );
    if (free !== undefined) placed.push(free);
  }
  return placed;
}

const SHIFTS = [0, -0.08, 0.08, -0.16, 0.16, -0.24, 0.24, -0.32, 0.32];

/** Lists places from the best on: by the message's share of the way, then further along the link, then beside the link. */
function placesFor(scene: Scene, trip: Trip, [x1, y1]: Point, [x2, y2]: Point): PlacedTrip[] {
  const { sentMs, dueMs } = trip;
  const passed = isHeld(scene, trip) ? 0 : Math.min(1, (scene.nowMs - sentMs) / (dueMs - sentMs));
  const share = 0.38 + 0.24 * passed;
  const degrees = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
  const size = { halfWidth: 13 + 3.2 * labelOfTrip(trip).length, halfHeight: 10 };
  return [0, 11, -11, 21, -21].flatMap((aside) =>
    SHIFTS.map((shift) => ({
      ...{ trip, degrees, ...size },
      x: x1 + (x2 - x1) * (share + shift),
      y: y1 + (y2 - y1) * (share + shift) + aside,
    })),
  );
}
