/** The state of the world after one step, as plain data. Later steps do not change a scene. */

import { assert } from '../../src/base/assert.js';
import { compareNames } from '../../src/base/ids.js';
import type { Inspection } from '../../src/base/inspection.js';
import { withColumns } from '../../src/client/status/inspection-notes.js';
import type { ForcedEntry } from '../../src/log/forced-log.js';
import { inspect } from '../../src/replica/inspection.js';
import type { Past } from '../../src/timestamp/past.js';
import type { Flight } from '../cores/network.js';
import type { Node } from '../cores/node.js';
import { type ClientName, linkIndexOf, LINKS, type LinkState, type ReplicaName } from './cast.js';
import { Cinema, type Listing } from './cinema.js';
import type { Outcome } from './client-host.js';
import type { Trip } from './trips.js';
import type { World } from './world.js';

export interface ClientScene extends Readonly<Past> {
  readonly name: ClientName;
  readonly frontend: string;
  readonly openCalls: number;
  readonly lastOutcome: Outcome | null;
}

/** A replica's forced log. */
export interface Order {
  /** The highest view that the replica has promised. */
  readonly view: number;
  /** The number of the last entry. */
  readonly last: number;
  readonly commit: number;
  /** The entries that no snapshot has replaced. */
  readonly entries: readonly ForcedEntry[];
}

export interface RunningReplica extends Listing {
  readonly inspection: Inspection;
  readonly isPrimary: boolean;
  readonly isCandidate: boolean;
  readonly order: Order;
  readonly tickets: number;
}

export interface Scene {
  readonly nowMs: number;
  /** The columns of all timestamps so far. */
  readonly origins: readonly string[];
  readonly clients: readonly ClientScene[];
  /** The replicas of the cast. Null while a replica is down. */
  readonly replicas: { readonly [Name in ReplicaName]?: RunningReplica | null };
  /** The replicas that have lost their disks. */
  readonly destroyed: readonly string[];
  /** In the order of `LINKS`. */
  readonly links: readonly LinkState[];
  readonly trips: readonly Trip[];
  readonly gossip: 'on' | 'off';
}

/** Looks into a replica again only if its core has `stepped` since the earlier scene. */
export function sceneOf(world: World, earlier?: Scene, stepped?: ReadonlySet<string>): Scene {
  const replicas = world.nodes.map((node) => {
    const name = node.place as ReplicaName;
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
    destroyed: world.nodes.filter(({ directory }) => directory === null).map(({ place }) => place),
    links: LINKS.map((link) => world.stateOf(link)),
    trips: world.trips,
    gossip: world.gossip,
  };
}

/** Gives an inspection the scene's columns. An origin that has left the timestamps keeps its final count. */
function widened(inspection: Inspection, origins: readonly string[], { state }: Node): Inspection {
  if (inspection.origins.length === origins.length) return inspection;
  return withColumns(inspection, origins, state?.membership.dropped);
}

function replicaOf({ state, service }: Node): RunningReplica | null {
  if (state === null) return null;
  assert(service instanceof Cinema, 'a replica runs another service');
  const { role, log } = state.forced;
  return {
    inspection: inspect(state),
    isPrimary: role === 'primary',
    isCandidate: role !== 'primary' && role !== 'backup',
    order: {
      view: log.view.n,
      last: log.op,
      commit: log.commit,
      entries: log.slice(log.base + 1, log.op),
    },
    show: service.show,
    ratings: service.ratings,
    tickets: service.stock,
  };
}

export const isHeld = ({ links }: Scene, flight: Flight): boolean =>
  links[linkIndexOf(flight)] === 'held';
