/** The state of the world after one step, as plain data. Later steps do not change a scene. */

import { assert } from '../../src/base/assert.js';
import { compareNames, type Origin } from '../../src/base/ids.js';
import type { Counts, Excerpt, Inspection } from '../../src/base/inspection.js';
import { inspect } from '../../src/replica/inspection.js';
import type { Past } from '../../src/timestamp/past.js';
import type { Flight } from '../cores/network.js';
import type { Node } from '../cores/node.js';
import { type ClientName, LINKS, type LinkState, REPLICAS, type ReplicaName } from './cast.js';
import { Cinema, type Ratings } from './cinema.js';
import type { Outcome } from './client-host.js';
import type { Trip } from './trips.js';
import type { World } from './world.js';

export interface ClientScene extends Readonly<Past> {
  readonly name: ClientName;
  readonly frontend: string;
  readonly openCalls: number;
  readonly lastOutcome: Outcome | null;
}

export interface RunningReplica {
  readonly inspection: Inspection;
  readonly isPrimary: boolean;
  readonly ratings: Ratings;
  readonly tickets: number;
}

export interface Scene {
  readonly nowMs: number;
  /** The columns of all timestamps so far. */
  readonly origins: readonly string[];
  readonly clients: readonly ClientScene[];
  /** Null while a replica is down. */
  readonly replicas: Readonly<Record<ReplicaName, RunningReplica | null>>;
  /** In the order of `LINKS`. */
  readonly links: readonly LinkState[];
  readonly trips: readonly Trip[];
  readonly gossip: 'on' | 'off';
}

/** Looks into a replica again only if its core has `stepped` since the earlier scene. */
export function sceneOf(world: World, earlier?: Scene, stepped?: ReadonlySet<string>): Scene {
  const replicas = REPLICAS.map((name) => {
    const node = world.node(name);
    const known = node.state !== null && stepped?.has(name) === false && earlier?.replicas[name];
    return [name, known || replicaOf(node)] as const;
  });
  const seen = replicas.flatMap(([, replica]) => replica?.inspection.origins ?? []);
  const all = new Set([...(earlier?.origins ?? []), ...seen]);
  const origins =
    all.size === earlier?.origins.length ? earlier.origins : [...all].sort(compareNames);
  const aligned = replicas.map(([name, replica]) => [
    name,
    replica && { ...replica, inspection: widened(replica.inspection, origins, world.node(name)) },
  ]);
  return {
    nowMs: world.time.nowMs,
    origins,
    clients: world.clients.map(({ name, frontend, openCalls, lastOutcome, session }) => {
      const { prev, alternative } = session;
      return { name, frontend, openCalls, lastOutcome, prev, alternative };
    }),
    replicas: Object.fromEntries(aligned) as Scene['replicas'],
    links: LINKS.map((link) => world.stateOf(link)),
    trips: world.trips,
    gossip: world.gossip,
  };
}

/** Gives an inspection the scene's columns. An origin that has left the timestamps keeps its final count. */
function widened(inspection: Inspection, origins: readonly string[], { state }: Node): Inspection {
  if (inspection.origins.length === origins.length) return inspection;
  const wide = (counts: Counts, finals?: ReadonlyMap<Origin, number>): Counts =>
    origins.map(
      (origin) => counts[inspection.origins.indexOf(origin)] ?? finals?.get(origin as Origin) ?? 0,
    );
  const held = (counts: Counts): Counts => wide(counts, state?.membership.dropped);
  const rows = <Row extends { prev: Counts }>({ total, items }: Excerpt<Row>): Excerpt<Row> => ({
    total,
    items: items.map((row) => ({ ...row, prev: wide(row.prev) })),
  });
  return {
    ...inspection,
    origins,
    replicaTimestamp: held(inspection.replicaTimestamp),
    valueTimestamp: held(inspection.valueTimestamp),
    table: inspection.table.map((row) => ({ ...row, timestamp: held(row.timestamp) })),
    requests: rows(inspection.requests),
    early: rows(inspection.early),
    log: rows(inspection.log),
  };
}

function replicaOf({ state, service }: Node): RunningReplica | null {
  if (state === null) return null;
  assert(service instanceof Cinema, 'a replica runs another service');
  const isPrimary = state.forced.role === 'primary';
  return {
    inspection: inspect(state),
    isPrimary,
    ratings: service.ratings,
    tickets: service.stock,
  };
}

export const linkIndexOf = ({ from, to }: Pick<Flight, 'from' | 'to'>): number =>
  LINKS.findIndex((link) => link.some((end) => end === from) && link.some((end) => end === to));

export const isHeld = ({ links }: Scene, flight: Flight): boolean =>
  links[linkIndexOf(flight)] === 'held';
