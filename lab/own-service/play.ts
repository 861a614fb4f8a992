/**
 * Plays one seed of somebody's own service: the production code of replicas, front ends and clients under
 * faults, with a witness between them and the service.
 */

import { isName } from '../../src/base/ids.js';
import { JOB_EARLY } from '../../src/base/jobs.js';
import { type Random, SeededRandom } from '../../src/base/random.js';
import type { Source } from '../../src/platform/ports/source.js';
import {
  type DoneUpdate,
  failedBeginning,
  firstUpdateOf,
  type UpdateSource,
  WorkloadNotes,
} from '../../src/tools/kit/earlier-updates.js';
import type { Service } from '../../src/engine/service/define.js';
import type { Promises } from '../../src/tools/kit/convergence/promises.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { JobRequests } from '../../src/server/frontend/jobs/requests.js';
import { scheduledUpdatesOf } from '../../src/tools/kit/scheduled-updates.js';
import { Nemesis } from '../faults/nemesis.js';
import { MILD_BRANCH_FAULTS } from '../sim/faults/branches.js';
import { clockFaults } from '../sim/faults/clocks.js';
import type { FaultKind } from '../sim/faults/fault.js';
import { networkFaults } from '../sim/faults/network.js';
import { processFaults } from '../sim/faults/processes.js';
import { viewFaults } from '../sim/faults/views.js';
import { converge } from '../sim/checks/liveness.js';
import { SimulatedScene } from '../sim/scene.js';
import { World } from '../sim/world.js';
import { type Counts, Person } from './people.js';
import { inSimulatedTime } from './simulated-time.js';
import { type Happening, storyOf } from './story.js';
import { type Finding, Witness } from './witness.js';

export interface ServiceWorkload extends UpdateSource {
  readonly promises?: Promises;
  readonly source?: Source;
}

export interface Played extends Readonly<Counts> {
  readonly faults: number;
}

/** The service has a mistake; the message is a story that shows it. */
export class SimulationError extends Error {
  override readonly name = 'SimulationError';
}

/** These show nothing of a service: what clients do is seen in what they ask for. */
const LEFT_OUT = ['status by hand', 'client vanishes', 'pause of a client'];

const FAULTS: readonly FaultKind[] = [
  ...networkFaults,
  ...processFaults,
  ...viewFaults,
  ...clockFaults,
].filter(({ name }) => !LEFT_OUT.includes(name));

const REPLICAS = [2, 3, 3, 3, 4, 5];
const PEOPLE = [2, 3, 4];
const PLAY_MS = 3000;
const THINK_MS = 300;
const CALM_MS = 400;
const BRANCHES_MOST = 2;
/** The number of updates that are drawn to learn the names of the homes. */
const SAMPLES = 50;
/** The names of the other simulated machines. */
const TAKEN = /^(rm|fe|client)-\d/;

/** Throws SimulationError where the service has a mistake, HearsayError INVALID where it cannot be tried. */
export async function playService(
  service: Service,
  workload: ServiceWorkload,
  seed: number,
  notes = new WorkloadNotes(service),
): Promise<Played> {
  const run = new Run(service, workload, seed, notes);
  try {
    const finding = await run.play();
    if (finding === null) return run.played;
    throw new SimulationError(await storyOf({ service, workload, seed, finding, ...run.memory }));
  } finally {
    await run.close();
  }
}

class Run {
  readonly #workload: ServiceWorkload;
  readonly #service: Service;
  readonly #seed: number;
  readonly #notes: WorkloadNotes;
  readonly #random: Random;
  readonly #witness: Witness;
  readonly #counts: Counts = { updates: 0, denied: 0, queries: 0, refusal: null };
  readonly #happenings: Happening[] = [];
  #world: World | null = null;
  #beganMs = 0;
  #faults = 0;

  constructor(service: Service, workload: ServiceWorkload, seed: number, notes: WorkloadNotes) {
    this.#notes = notes;
    this.#service = service;
    this.#workload = workload;
    this.#seed = seed;
    this.#random = new SeededRandom(seed).child('own-service');
    this.#witness = new Witness({
      service: inSimulatedTime(service, () => this.#world?.scheduler.wallMs() ?? 0),
      promises: workload.promises ?? {},
      nowMs: () => this.#nowMs(),
    });
  }

  get played(): Played {
    return { ...this.#counts, faults: this.#faults };
  }

  /** What is remembered of it, for a story. */
  get memory(): { updates: Witness['updates']; happenings: readonly Happening[] } {
    return { updates: this.#witness.updates, happenings: this.#happenings };
  }

  /** Answers the first mistake of the service, or null. */
  async play(): Promise<Finding | null> {
    const random = this.#random;
    const world = new World(
      {
        ...{ seed: this.#seed, service: this.#witness.service, replicas: random.pick(REPLICAS) },
        ...{ frontends: 2, initialState: await this.#initialState() },
        snapshotEvery: random.pick([10, 50_000]),
      },
      {
        openDatabase: async (machine) => {
          const database = await openSqlDatabase();
          if (machine !== undefined) this.#witness.introduce(database, machine);
          return database;
        },
        settled: () => new Promise((resolve) => setImmediate(resolve)),
      },
    );
    this.#world = world;
    await world.start();
    this.#beganMs = world.scheduler.monotonicMs();
    const quiet = this.#sufferFaults(world).then(() => null);
    return world.until(Promise.race([this.#witness.found, quiet]));
  }

  async close(): Promise<void> {
    await this.#world?.close();
  }

  async #sufferFaults(world: World): Promise<void> {
    const random = this.#random;
    const isOver = (): boolean => this.#nowMs() >= PLAY_MS;
    const seen = new Map<string, unknown[]>();
    const done = new Map<string, DoneUpdate[]>();
    const people = Array.from({ length: random.pick(PEOPLE) }, (_, index) => {
      const number = index + 1;
      return new Person({
        ...{ world, service: this.#service, workload: this.#workload, number, seen },
        ...{ random: random.child(`client-${number}`), thinkMs: THINK_MS, isOver },
        ...{ counts: this.#counts, done, notes: this.#notes },
      });
    });
    await this.#begin(world, people[0] as Person);
    await this.#openBranches(world, people[0] as Person);
    const faults = FAULTS.filter(({ replicasAtLeast }) => world.replicas.length >= replicasAtLeast)
      .filter(() => random.chance(1, 3))
      .flatMap((kind) => (world.branches.length > 0 ? [kind, ...MILD_BRANCH_FAULTS] : kind))
      .map((kind) => this.#remembered(kind));
    const scene = new SimulatedScene({
      world,
      members: 'founded',
      players: people,
      random: random.child('nemesis'),
      operator: world.newClient().client,
      note: (words) => this.#happenings.push({ words, fromMs: this.#nowMs(), toMs: null }),
    });
    const nemesis = new Nemesis(scene, { faults, faultsAtOnce: 1, calmMs: CALM_MS });
    await Promise.all([
      nemesis.strikeUntil(isOver),
      this.#hurryUpdates(world, isOver),
      ...people.map((person) => person.play()),
    ]);
    await scene.mendAll(null);
    const whole = { isWhole: true };
    const { problem } = await converge(world, world.replicas, whole);
    const [wrong] = [
      ...world.halted,
      ...world.brokenRules(),
      ...(problem === null ? [] : [problem]),
    ];
    const { database } = world.replicas[0] ?? {};
    if (wrong === undefined) return database ? this.#notes.onFinalState(database) : undefined;
    throw new Error(
      `seed ${this.#seed} shows a mistake of hearsay, not of ${this.#service.name}: ${wrong}`,
    );
  }

  /** Sends the fixed updates before any fault. Each reaches every replica, because the next update may have another user. */
  async #begin(world: World, person: Person): Promise<void> {
    for (const given of this.#workload.begin ?? []) {
      const update = firstUpdateOf(given, person.done);
      const reason = await person.write(update);
      if (reason !== null) throw failedBeginning(update.operation, reason);
      await converge(world, world.replicas, { isWhole: true });
      this.#beganMs = world.scheduler.monotonicMs();
    }
  }

  /** The front ends run the scheduled updates that are due. This runs the others early. */
  async #hurryUpdates(world: World, isOver: () => boolean): Promise<void> {
    const names = scheduledUpdatesOf(this.#service);
    if (names.length === 0) return;
    const random = this.#random.child('scheduled');
    while (!isOver()) {
      await world.pause(random.below(THINK_MS));
      const frontend = random.pick(world.frontends).driver?.here;
      if (frontend === undefined) continue;
      const requests = new JobRequests({ frontend, scheduler: world.scheduler, random });
      // The witness reports a mistake of the update, and a fault may fail any request.
      void requests.update(JOB_EARLY, { name: random.pick(names) }).catch(() => {});
    }
  }

  /** Starts a branch for the first homes that the workload draws. The office runs the others. */
  async #openBranches(world: World, person: Person): Promise<void> {
    const { homes } = this.#service.recording;
    if (homes.declared.updates.length === 0) return;
    const random = this.#random.child('homes');
    const drawn = Array.from({ length: SAMPLES }, () => {
      const { operation, args } = this.#workload.makeUpdate(random, person.done);
      return homes.homeOf(operation, args) ?? '';
    });
    const names = [...new Set(drawn)].filter((name) => isName(name) && !TAKEN.test(name));
    for (const name of names.slice(0, BRANCHES_MOST)) await world.addBranch(name).start();
    await world.joined();
    await converge(world, world.replicas, { isWhole: true });
    this.#beganMs = world.scheduler.monotonicMs();
  }

  /** The same fault; when it is over is remembered with what it said. */
  #remembered(kind: FaultKind): FaultKind {
    return {
      ...kind,
      strike: async (scene) => {
        const before = this.#happenings.length;
        const hasStruck = await kind.strike(scene);
        for (const happening of this.#happenings.slice(before)) happening.toMs = this.#nowMs();
        if (hasStruck) this.#faults++;
        return hasStruck;
      },
    };
  }

  async #initialState(): Promise<Uint8Array> {
    const database = await openSqlDatabase();
    this.#witness.service.createTables(database);
    const { source } = this.#workload;
    if (source !== undefined) await this.#service.seed(database, source, () => {});
    const state = database.export();
    database.close();
    return state;
  }

  /** Since clients began. */
  #nowMs(): number {
    return (this.#world?.scheduler.monotonicMs() ?? 0) - this.#beganMs;
  }
}
