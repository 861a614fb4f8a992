/**
 * A client process of the benchmark: does what its parent asks, through the client library, and ends
 * when the parent is gone. All that a user's program would do is in here, and nothing else.
 */

import { thrownText } from '../src/base/errors.js';
import { LIMITS } from '../src/base/limits.js';
import { SeededRandom } from '../src/base/random.js';
import type { ClientOptions } from '../src/client/api.js';
import { connect } from '../src/client/connect.js';
import { RealScheduler } from '../src/platform/runtime/system.js';
import { loadPeerClient } from './beside/peer-clients.js';
import type { PeerSession } from './beside/peer.js';
import type { DriverAnswer, DriverInit, DriverRequest } from './driver-messages.js';
import { openHttpSession } from './http-client.js';
import { startInside } from './inside.js';
import { Load } from './load.js';
import { OpenLoad } from './overload/open-load.js';
import type { Shape } from './plan.js';
import { set, WORKLOADS } from './workloads.js';

const init = JSON.parse(process.argv[2] ?? '{}') as DriverInit;
const scheduler = new RealScheduler();
const random = new SeededRandom(init.seed).child(init.name);

/** Keys written at a time by each of several sessions: while one waits for its last, others keep the cluster busy. */
const FILL_GROUP = 250;
const FILL_SESSIONS = 4;
/** A cold cluster on a busy machine can need more than the default. */
const FILL_TIMEOUT_MS = 60_000;

/** Connections made at a time: a front end turns newcomers away when too many come at once. */
const CONNECT_GROUP = LIMITS.newcomers / 2;

/** Opens the sessions of a run; there may be fewer than are wanted. */
type Open = (sessions: number, shape: Shape, timeoutMs?: number) => Promise<PeerSession[]>;

let open = openAt(init.frontends);
let clients: readonly PeerSession[] = [];
let load: Load | OpenLoad | null = null;

async function answer(request: DriverRequest): Promise<DriverAnswer> {
  switch (request.kind) {
    case 'host': {
      const { url, options } = await startInside(request.cluster);
      open = openAt([url], options);
      return { kind: 'done' };
    }
    case 'use': {
      const { connect, mostSessions } = await loadPeerClient(request.peer);
      const { nodes } = request;
      const replicaFor = (index: number): number =>
        nodes.replicas[index % nodes.replicas.length] ?? nodes.primary;
      open = (sessions, shape) =>
        Promise.all(
          Array.from(
            { length: Math.min(sessions, shape === 'single' ? mostSessions : 1) },
            (_, index) => connect(nodes, replicaFor(index), shape),
          ),
        );
      return { kind: 'done' };
    }
    case 'fill':
      await fill(request.from, request.to);
      return { kind: 'done' };
    case 'begin': {
      const { run, sessions } = request;
      const { shape, inFlight, workload, keys, openLoop } = run;
      clients = await open(sessions, shape, openLoop?.timeoutMs);
      const common = { request: WORKLOADS[workload], clients, keys };
      load =
        openLoop === undefined
          ? new Load({ ...common, inFlight }, scheduler, random)
          : new OpenLoad({ ...common, ...openLoop }, scheduler, random);
      return { kind: 'done' };
    }
    case 'measure':
      load?.measure();
      return { kind: 'done' };
    case 'stop': {
      if (load === null) return { kind: 'failed', message: 'asked to stop before it began' };
      const measured = await load.stop();
      load = null;
      await Promise.all(clients.map((client) => client.close()));
      return { kind: 'measured', measured };
    }
  }
}

async function fill(from: number, to: number): Promise<void> {
  const sessions = await open(FILL_SESSIONS, 'pipelined', FILL_TIMEOUT_MS);
  let next = from;
  const takeGroup = (): number => {
    next += FILL_GROUP;
    return next - FILL_GROUP;
  };
  const writeGroups = async (client: PeerSession): Promise<void> => {
    for (let first = takeGroup(); first < to; first = takeGroup()) {
      const length = Math.min(FILL_GROUP, to - first);
      await Promise.all(Array.from({ length }, (_, index) => set(client, first + index)));
    }
  };
  await Promise.all(sessions.map(writeGroups));
  await Promise.all(sessions.map((client) => client.close()));
}

/** Clients of ours, at these front ends. */
function openAt(frontends: readonly string[], more: Pick<ClientOptions, 'ca'> = {}): Open {
  return async (sessions, shape, timeoutMs) => {
    const options = {
      ...{ ...more, user: 'bench', pipeline: shape === 'pipelined' },
      ...(timeoutMs === undefined ? {} : { timeoutMs }),
    };
    const opened: PeerSession[] = [];
    while (opened.length < sessions) {
      const group = Math.min(CONNECT_GROUP, sessions - opened.length);
      const connecting = Array.from({ length: group }, (_, index) => {
        // A client stays where it gets in: each begins at another one.
        const first = (opened.length + index) % frontends.length;
        if (init.http === true)
          return Promise.resolve(openHttpSession(frontends[first] ?? '', shape));
        const [before, after] = [frontends.slice(0, first), frontends.slice(first)];
        return connect([...after, ...before], options);
      });
      opened.push(...(await Promise.all(connecting)));
    }
    return opened;
  };
}

process.on('message', (message) => {
  answer(message as DriverRequest)
    .catch((error: unknown): DriverAnswer => {
      return { kind: 'failed', message: thrownText(error) };
    })
    .then((said) => process.send?.(said))
    .catch(() => process.exit(1));
});
process.on('disconnect', () => process.exit(0));
