/**
 * Measures `kv` beside a merged table and other replicated stores. Each side has three nodes and one client process.
 * All sides run at once, and take turns under the same load.
 */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { nanoid } from 'nanoid';
import { thrownText } from '../../src/base/errors.js';
import { startBenchCluster } from '../cluster.js';
import { Drivers } from '../drivers.js';
import type { BenchProcess } from '../figures.js';
import { type BenchInit, measureRun } from '../measure.js';
import type { BesideName, PeerName, Run } from '../plan.js';
import type { RunResult } from '../result.js';
import { type Side, takeTurns, untilUsed } from '../turns.js';
import { KEYS } from '../workloads.js';
import { PEERS, programsOf } from './peers.js';
import { Servers } from './servers.js';
import { STRETCHES_IN_A_TURN, warmUp } from './steady.js';

const NONE = async (): Promise<void> => {};

/** Load before each turn, which fills the queues. The side is warm already. */
const LEAD_IN_MS = 250;

const MERGED_SERVICE = fileURLToPath(new URL('../merged-service.js', import.meta.url));

export interface PeerComparison {
  readonly run: Run;
  /** The first seconds of a new cluster and a new client; measured once. */
  readonly isCold: boolean;
  /** False: a side still got faster when patience was over. */
  readonly isWarm: boolean;
  readonly ours: readonly RunResult[];
  readonly theirs: readonly RunResult[];
}

export type PeerResult =
  | {
      readonly kind: 'measured';
      readonly peer: BesideName;
      readonly version: string;
      readonly comparisons: readonly PeerComparison[];
    }
  | { readonly kind: 'missing'; readonly peer: PeerName; readonly install: string }
  | { readonly kind: 'failed'; readonly peer: BesideName; readonly message: string };

export interface BesideInit extends BenchInit {
  readonly peers: readonly BesideName[];
}

/** One result a peer, in their order; leaves no process behind, however it ends. */
export async function measureBeside(init: BesideInit): Promise<PeerResult[]> {
  const { options, peers, signal } = init;
  const inFlight = Math.max(...options.runs.map((run) => run.inFlight));
  const coldRun: Run = { workload: 'updates', shape: 'single', inFlight };
  const opened: TriedSide[] = [];
  const enter = async (side: TriedSide): Promise<Entrant> => {
    opened.push(side);
    return { side, cold: await side.measureCold(coldRun), isWarm: new Map(), turns: new Map() };
  };
  const open = async (peer: BesideName): Promise<Entrant | PeerResult> => {
    try {
      if (peer === 'merged') return await enter(await openOurs(peer, init));
      const program = programsOf(peer);
      if (program === null) return { kind: 'missing', peer, install: PEERS[peer].install };
      return await enter(await openTheirs(peer, program, init));
    } catch (error) {
      signal.throwIfAborted();
      const message = thrownText(error);
      init.say(`${peer} is left out: ${message}`);
      return { kind: 'failed', peer, message };
    }
  };
  try {
    const ours = await enter(await openOurs('kv', init));
    const others = new Map<BesideName, Entrant | PeerResult>();
    for (const peer of new Set(peers)) others.set(peer, await open(peer));
    const entrants = [...others.values()].filter((other) => 'side' in other);
    if (entrants.length > 0) await measureRuns([ours, ...entrants], init);
    return [...others].map(([peer, theirs]) => {
      if (!('side' in theirs)) return theirs;
      const comparisons = [
        { run: coldRun, isCold: true, isWarm: false, ours: [ours.cold], theirs: [theirs.cold] },
        ...options.runs.map((run) => comparisonOf(run, ours, theirs)),
      ];
      return { kind: 'measured', peer, version: theirs.side.version, comparisons };
    });
  } finally {
    await Promise.all(opened.map((side) => side.close()));
  }
}

/** As the exit status of the program: 0 measured, 1 measured with errors, 3 nothing could be measured. */
export function statusOf(results: readonly PeerResult[]): number {
  const measured = results.filter((result) => result.kind === 'measured');
  if (measured.length === 0) return 3;
  const runs = measured.flatMap(({ comparisons }) =>
    comparisons.flatMap(({ ours, theirs }) => [...ours, ...theirs]),
  );
  const isFlawed = results.some(({ kind }) => kind === 'failed');
  return isFlawed || runs.some(({ errors }) => errors > 0) ? 1 : 0;
}

/** A side with its results so far. */
interface Entrant {
  readonly side: TriedSide;
  readonly cold: RunResult;
  /** Whether the warm-up became steady, by `kindOf` the run. */
  readonly isWarm: Map<string, boolean>;
  readonly turns: Map<Run, readonly RunResult[]>;
}

/** Runs of one kind execute the same code, so they share a warm-up. */
const kindOf = ({ workload, shape }: Run): string => `${workload} ${shape}`;

async function measureRuns(entrants: readonly Entrant[], init: BesideInit): Promise<void> {
  const { options, say } = init;
  const sides = entrants.map(({ side }) => side);
  for (const side of sides) await side.fill();
  // With one request at a time, code stays cold for minutes. So the busiest runs come first.
  for (const run of options.runs.toSorted((one, other) => other.inFlight - one.inFlight)) {
    say(`${run.workload}, ${run.shape}, ${run.inFlight} in flight`);
    for (const { side, isWarm } of entrants) {
      if (!isWarm.has(kindOf(run)))
        isWarm.set(kindOf(run), await warmUp(() => side.measureBriefly(run)));
    }
    const results = await takeTurns(run, sides, { turns: options.turns, say });
    for (const [index, { turns }] of entrants.entries()) turns.set(run, results[index] ?? []);
  }
}

const comparisonOf = (run: Run, ours: Entrant, theirs: Entrant): PeerComparison => ({
  run,
  isCold: false,
  isWarm: [ours, theirs].every(({ isWarm }) => isWarm.get(kindOf(run))),
  ours: ours.turns.get(run) ?? [],
  theirs: theirs.turns.get(run) ?? [],
});

interface TriedSide extends Side {
  readonly version: string;
  /** The first requests that a new cluster gets. */
  measureCold(run: Run): Promise<RunResult>;
  /** Writes all keys. */
  fill(): Promise<void>;
  /** A stretch of load to get warm. */
  measureBriefly(run: Run): Promise<RunResult>;
}

async function openOurs(name: 'kv' | 'merged', init: BesideInit): Promise<TriedSide> {
  const data = join(init.data, name);
  mkdirSync(data);
  const cluster = await startBenchCluster({
    data,
    gossipLog: 'off',
    serve: init.options.serve,
    service: name === 'merged' ? MERGED_SERVICE : name,
    say: init.say,
  });
  const { seed, http } = init.options;
  const drivers = new Drivers(1, { frontends: cluster.frontends, seed, http });
  return sideOf({ ...init, drivers, servers: cluster.processes, version: '' }, () =>
    cluster.stop(),
  );
}

async function openTheirs(
  peer: PeerName,
  program: (name: string) => string,
  init: BesideInit,
): Promise<TriedSide> {
  const { start, version: readVersion, endSignal, turnFactor = 1 } = PEERS[peer];
  const folder = join(init.data, peer);
  mkdirSync(folder);
  const servers = new Servers({ folder, signal: init.signal });
  const drivers = new Drivers(1, { frontends: [], seed: init.options.seed });
  try {
    const peerInit = { folder, servers, program, password: nanoid() };
    const told = await readVersion(peerInit);
    const version = /\d+(\.\d+)+/.exec(told)?.[0] ?? 'of an unknown version';
    init.say(`${peer} ${version} starts`);
    await drivers.use(peer, await start(peerInit));
    const options = { ...init.options, seconds: turnFactor * init.options.seconds };
    return sideOf({ ...init, options, drivers, servers: servers.processes, version }, () =>
      servers.stop(endSignal),
    );
  } catch (error) {
    await Promise.all([drivers.close(), servers.stop(endSignal)]);
    throw error;
  }
}

interface SideInit extends BesideInit {
  readonly drivers: Drivers;
  readonly servers: readonly BenchProcess[];
  readonly version: string;
}

function sideOf(init: SideInit, stop: () => Promise<void>): TriedSide {
  const { drivers, servers, options, signal, version } = init;
  const processes = [...drivers.processes, ...servers];
  // Of a machine that others use as well each gets what it needs to do its part.
  const lasting = (seconds: number) => ({
    ...{ drivers, processes, options, signal },
    enough: () => untilUsed(processes, seconds, signal),
  });
  return {
    version,
    measureCold: (run) => measureRun(run, { ...lasting(options.seconds), warmUp: NONE }),
    fill: () => drivers.fill(KEYS),
    measureBriefly: (run) =>
      measureRun(run, { ...lasting(options.seconds / STRETCHES_IN_A_TURN), warmUp: NONE }),
    measure: (run) =>
      measureRun(run, {
        ...lasting(options.seconds),
        warmUp: () => sleep(LEAD_IN_MS, undefined, { signal }),
      }),
    close: async () => {
      await drivers.close();
      await stop();
    },
  };
}
