/** The faults of `npm run chaos`, under the names that `--faults` accepts. */

import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Random } from '../../src/base/random.js';
import {
  bothWays,
  cutOffPrimary,
  drawCutMs,
  flappingLink,
  isolatedReplica,
  oneWayCut,
  partialPartition,
  partition,
  pickLink,
  pickPair,
  ring,
  star,
} from '../faults/partitions.js';
import {
  clientMoves,
  clientVanishes,
  crashOfAll,
  killAndStart,
  lostDisk,
  pause,
  pauseOfPrimary,
  shutDownAndStart,
  startWithin,
} from '../faults/processes.js';
import { drawMs, type Fault, processNames, type Scene, without } from '../faults/scene.js';
import type { Conditions } from './conditions.js';
import type { ChaosScene } from './scene.js';

type ChaosFault = Fault<ChaosScene>;

const pickProcess = (scene: Scene): string => scene.random.pick(processNames(scene));

export const kill: Fault = {
  name: 'kill',
  replicasAtLeast: 1,
  strike: (scene) => killAndStart(scene, pickProcess(scene), 1600),
};

export const end: Fault = {
  name: 'end',
  replicasAtLeast: 1,
  strike: (scene) => shutDownAndStart(scene, pickProcess(scene), 800),
};

const HOUR_MS = 3_600_000;
const CLOCK_OFFSETS_MS = [5000, 90_000, HOUR_MS, 24 * HOUR_MS];

const clock: ChaosFault = {
  name: 'clock',
  replicasAtLeast: 1,
  strike(scene) {
    const { random } = scene;
    const name = pickProcess(scene);
    return scene.withProcesses([name], 2, async () => {
      const offsetMs = random.pick([1, -1]) * random.pick(CLOCK_OFFSETS_MS);
      scene.note(`${name} gets a clock that is off by ${offsetMs} ms`);
      await scene.shutDown(name);
      if (scene.replicaNames.includes(name)) scene.clockSkewMs += Math.abs(offsetMs);
      await scene.start(name, `--clock-offset=${offsetMs}`);
      await scene.pause(drawMs(random, 3000, 12_000));
      scene.note(`${name} gets a clock that is right`);
      await scene.kill(name);
      await scene.start(name);
      return true;
    });
  },
};

export const killPrimary: Fault = {
  name: 'kill-primary',
  replicasAtLeast: 1,
  async strike(scene) {
    const primary = await scene.findPrimary();
    if (primary === undefined) return false;
    return killAndStart(scene, primary, scene.random.pick([200, 1600, 4000]));
  },
};

/** The backups replace a primary that is silent for about this long. */
const REPLACED_AFTER_MS = 4000;

const drawSilenceMs = ({ random }: Scene): number =>
  random.chance(1, 4)
    ? drawMs(random, 500, REPLACED_AFTER_MS)
    : drawMs(random, REPLACED_AFTER_MS, 15_000);

const cutPrimary: ChaosFault = {
  name: 'cut-primary',
  replicasAtLeast: 2,
  strike(scene) {
    // A replaced primary is most dangerous while front ends still reach it.
    const peers = scene.random.chance(2, 3) ? scene.replicaNames : processNames(scene);
    return cutOffPrimary(scene, peers, drawSilenceMs);
  },
};

/** The backups notice a killed primary at once, and elect a new one within this time. */
const ELECTION_MS = 800;

const killInElection: ChaosFault = {
  name: 'kill-in-election',
  replicasAtLeast: 2,
  async strike(scene) {
    const { random } = scene;
    const primary = await scene.findPrimary();
    if (primary === undefined) return false;
    const voter = random.pick(without(scene.replicaNames, primary));
    return scene.withProcesses([primary, voter], 2, async () => {
      scene.note(`${primary}, the primary, is killed, and ${voter} soon after it`);
      await scene.kill(primary);
      await scene.pause(drawMs(random, 0, ELECTION_MS));
      await scene.kill(voter);
      const order = random.chance(1, 2) ? [primary, voter] : [voter, primary];
      for (const name of order) await startWithin(scene, name, 1200);
      return true;
    });
  },
};

/** A little free space makes the failing write a torn one. */
const FREE_BYTES_MAX = 4096;

/** Returns the size of the file to which a replica's journal appends. */
function journalBytes(dataDirectory: string): number {
  const folder = join(dataDirectory, 'journal', 'groups');
  // A new replica has no journal yet, and a running one deletes files.
  const files = existsSync(folder) ? readdirSync(folder) : [];
  const sizes = files
    .filter((name) => name.endsWith('.log'))
    .map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0);
  return Math.max(0, ...sizes);
}

/** Only Linux can change the limits of a running process. */
const hasPrlimit = spawnSync('prlimit', ['--version']).status === 0;

/** Limits the size of a replica's files, so a write fails as on a full disk. */
const fullDisk: ChaosFault = {
  name: 'full-disk',
  replicasAtLeast: 1,
  strike(scene) {
    const { cluster, random } = scene;
    const replica = random.pick(cluster.replicas);
    return scene.withProcesses([replica.name], 1, async () => {
      const bytes = journalBytes(cluster.dataDirectoryOf(replica)) + random.below(FREE_BYTES_MAX);
      scene.note(`the disk of ${replica.name} is full at ${bytes} bytes a file`);
      const hasNoticed = await replica.starve((pid) => {
        execFileSync('prlimit', ['--pid', String(pid), `--fsize=${bytes}:`]);
      });
      await startWithin(scene, replica.name, 1200);
      return hasNoticed;
    });
  },
};

const slowLink = (name: string, draw: (random: Random) => Partial<Conditions>): ChaosFault => ({
  name,
  replicasAtLeast: 1,
  async strike(scene) {
    const [one, other] = pickPair(scene);
    scene.note(`the link between ${one} and ${other} is slow`);
    await scene.impose(bothWays(one, other), draw(scene.random), drawMs(scene.random, 1000, 8000));
    return true;
  },
});

/** Most links carry a frame within this time. */
const TEAR_WAIT_MS = 2000;

const torn: ChaosFault = {
  name: 'torn',
  replicasAtLeast: 1,
  async strike(scene) {
    const [from, to] = pickLink(scene);
    const disarm = scene.cluster.links.tearNext(from, to, scene.random.below(1000) / 1000);
    scene.note(`the next write from ${from} to ${to} is torn`);
    await scene.pause(TEAR_WAIT_MS);
    return disarm();
  },
};

const clientCut: ChaosFault = {
  name: 'client-cut',
  replicasAtLeast: 1,
  async strike(scene) {
    const { random } = scene;
    const both = bothWays(random.pick(scene.players).name, random.pick(scene.cluster.entryNames));
    const links = random.chance(1, 3) ? both : [random.pick(both)];
    scene.note(`nothing gets from ${links.map(([from, to]) => `${from} to ${to}`).join(', ')}`);
    await scene.cut(links, drawCutMs(scene));
    return true;
  },
};

export const FAULT_KINDS: readonly ChaosFault[] = [
  kill,
  { ...crashOfAll, name: 'kill-all' },
  { ...pause, name: 'freeze' },
  end,
  clock,
  killPrimary,
  { ...pauseOfPrimary, name: 'freeze-primary' },
  cutPrimary,
  killInElection,
  ...(hasPrlimit ? [fullDisk] : []),
  { ...lostDisk, name: 'lost-disk', replicasAtLeast: 3 },
  partition,
  { ...partialPartition, name: 'bridge' },
  ring,
  star,
  { ...oneWayCut, name: 'one-way' },
  { ...flappingLink, name: 'flapping', replicasAtLeast: 1 },
  { ...isolatedReplica, name: 'isolation' },
  slowLink('delay', (random) => ({ delayMs: random.pick([5, 50, 400]) })),
  slowLink('throttle', (random) => ({ bytesPerSecond: random.pick([2000, 20_000]) })),
  torn,
  clientCut,
  { ...clientMoves, name: 'move' },
  { ...clientVanishes, name: 'vanish' },
];
