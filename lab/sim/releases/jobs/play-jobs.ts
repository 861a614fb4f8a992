/** Plays one seed in which runners die or stall between a job's effect and its end, with cuts, wrong clocks, releases and a restore (rule N25). */

import { thrownText } from '../../../../src/base/errors.js';
import type { Random } from '../../../../src/base/random.js';
import { resumeJobs } from '../../../../src/client/admin/jobs.js';
import { JOBS_TABLE } from '../../../../src/base/jobs.js';
import type { JobCode } from '../../../../src/engine/service/job-code.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';
import type { Database } from '../../../../src/platform/ports/database.js';
import type { Scheduler } from '../../../../src/platform/ports/scheduler.js';
import { pause } from '../../../../src/platform/runtime/retry.js';
import { between } from '../../../faults/partitions.js';
import { converge } from '../../checks/liveness.js';
import { WORLD_COMPONENTS } from '../../components.js';
import type { FrontendHost } from '../../hosts/frontend-host.js';
import type { Host } from '../../hosts/host.js';
import type { ReplicaHost } from '../../hosts/replica-host.js';
import { backUp } from '../../scenarios/restore.js';
import { World } from '../../world.js';
import { whenRight } from '../conversions/wait-for.js';
import type { ReleasesReport } from '../play-releases.js';
import { clientAt, HASTY_MS } from '../site-client.js';
import { KINDS, ordersService, wrongEffectsIn } from './orders-service.js';

/** Outlasts a lease, so that another front end takes the job. */
const STALL_MS = 20_000;
const CLOCK_ERROR_MS = 3_600_000;

export async function playJobs(options: {
  readonly seed: number;
  readonly trace?: boolean;
}): Promise<ReleasesReport> {
  // Loading SQLite takes real time, for which virtual time does not wait.
  (await openSqlDatabase()).close();
  return new Play(options.seed, options.trace ?? false).run();
}

class Play {
  readonly #world: World;
  readonly #random: Random;
  readonly #violations: string[] = [];
  readonly #reached = new Set<string>();
  readonly #steps: string[] = [];
  /** The idempotency keys of each order's mails. */
  readonly #mails = new Map<string, Set<string>>();
  /** Gets the machine that has sent the next mail, before its job ends. */
  #onMail: ((host: Host) => void) | null = null;
  #isPaused = false;
  #orders = 0;

  constructor(seed: number, trace: boolean) {
    this.#world = new World(
      {
        seed,
        trace,
        service: ordersService(1),
        replicas: seed % 4 === 0 ? 1 : 3,
        branches: 1,
        frontends: 1,
        serves: true,
        snapshotEvery: seed % 3 === 0 ? 20 : 1000,
        jobsOf: (host, scheduler) => this.#jobsAt(host, scheduler),
      },
      WORLD_COMPONENTS,
    );
    this.#random = this.#world.random.child('jobs');
  }

  async run(): Promise<ReleasesReport> {
    const world = this.#world;
    await world.start();
    try {
      for (const [name, step] of this.#plan()) {
        this.#steps.push(name);
        await world.until(step());
      }
      await world.until(this.#rest());
      await this.#awaitPlannedTimes();
      await world.until(this.#judge());
    } catch (error) {
      this.#violations.push(`STOPPED: ${thrownText(error)}`);
    }
    await world.close();
    return {
      plan: `members: ${world.replicas.length}, ${this.#steps.join(', ')}`,
      violations: [...new Set([...world.halted, ...this.#violations, ...world.brokenRules()])],
      refusals: [],
      outcomes: [...this.#reached].map((what) => `seeds with ${what}`),
      events: world.events,
      said: world.said,
    };
  }

  #plan(): [name: string, run: () => Promise<void>][] {
    const steps: [string, () => Promise<void>][] = [];
    const all: typeof steps = [
      ['kill', () => this.#strikeRunner((host) => this.#restart(host, 2000))],
      ['stall', () => this.#strikeRunner((host) => this.#cutOff(host, STALL_MS))],
      [
        'cut branch',
        () => this.#during(this.#cutOff(this.#random.pick(this.#world.branches), 6000)),
      ],
      ['wrong clock', () => this.#wrongClock()],
      ['rename', () => this.#release(3)],
      ['restore', () => this.#restore()],
    ];
    for (const step of all) steps.splice(this.#random.below(steps.length + 1), 0, step);
    return [['first job', () => this.#release(2)], ...steps];
  }

  #jobsAt(host: Host, scheduler: Scheduler): JobCode {
    const mail: JobCode[string] = async (args, { idempotencyKey, attempt, finish }) => {
      const { id } = args as { id: string };
      if (this.#isPaused) this.#violations.push(`PAUSED: ${id} runs before the resume`);
      if (attempt <= 2 && this.#random.chance(1, 8)) throw new Error('the provider is down');
      if (this.#mails.has(id)) this.#reached.add('a repeated mail');
      this.#mails.getOrInsertComputed(id, () => new Set()).add(idempotencyKey);
      this.#onMail?.(host);
      await pause(scheduler, 1 + this.#random.below(300));
      await finish('settle', { id }).catch((error: unknown) => {
        if (thrownText(error).includes('another front end'))
          this.#reached.add('a refused late finish');
        throw error;
      });
    };
    return { mail, letter: mail, ping: (_, { atMs, finish }) => finish('tick', { atMs }) };
  }

  /** An order may fail or stay in doubt. Its row says whether it counts. */
  async #order(): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const place = async (site: string): Promise<void> => {
      const host = clientAt(world, [site], HASTY_MS, `user-${site}`);
      for (let count = 0; count < 3; count++) {
        const isShared = random.chance(1, 3);
        const args = {
          key: isShared ? `shared ${random.below(3)}` : `own ${this.#orders++}`,
          kind: random.pick(isShared ? KINDS : ['mail', 'mail', 'settle']),
          afterMs: random.pick([0, 0, 500, 4000]),
        };
        await host.client
          .update(random.chance(1, 4) ? 'placeForced' : 'place', args)
          .catch(() => {});
        await world.pause(random.below(300));
      }
      host.vanish();
    };
    await Promise.all(
      [random.pick(world.replicas), ...world.branches].map(({ name }) => place(name)),
    );
  }

  async #during(fault: Promise<void>): Promise<void> {
    await Promise.all([fault, this.#order().then(() => this.#order())]);
  }

  async #strikeRunner(fault: (host: Host) => Promise<void>): Promise<void> {
    let struck: Promise<void> | undefined;
    this.#onMail = (host) => {
      this.#onMail = null;
      this.#reached.add(`a ${this.#steps.at(-1)} between effect and finish`);
      struck = this.#world.pause(0).then(() => fault(host));
    };
    for (let round = 0; round < 5 && this.#onMail !== null; round++) await this.#order();
    this.#onMail = null;
    await this.#during(struck ?? Promise.resolve());
  }

  async #restart(machine: Host, downMs: number): Promise<void> {
    const host = machine as ReplicaHost | FrontendHost;
    await host.crash();
    await this.#world.pause(this.#random.below(downMs));
    await host.start();
  }

  async #cutOff({ name }: Host, forMs: number): Promise<void> {
    const { network, sites, frontends } = this.#world;
    const others = [...sites, ...frontends].flatMap((each) =>
      each.name === name ? [] : each.name,
    );
    const links = between([name], others);
    for (const [from, to] of links) network.cut(from, to, { breakAfterMs: 0 });
    await this.#world.pause(forMs);
    for (const [from, to] of links) network.mend(from, to);
  }

  /** A single member has no other clock that could outvote its own. */
  async #wrongClock(): Promise<void> {
    const { replicas, branches, frontends } = this.#world;
    const host = this.#random.pick<Host>([
      ...(replicas.length > 1 ? replicas : []),
      ...branches,
      ...frontends,
    ]);
    const byMs = this.#random.pick([-CLOCK_ERROR_MS, -20_000, 20_000, CLOCK_ERROR_MS]);
    host.stepClock(byMs);
    await this.#during(this.#world.pause(3000));
    host.stepClock(-byMs);
  }

  async #release(build: 2 | 3): Promise<void> {
    const world = this.#world;
    world.service = ordersService(build);
    const hosts = [...world.replicas, ...world.branches];
    const order: Host[] = hosts.toSpliced(
      this.#random.below(hosts.length + 1),
      0,
      ...(world.frontends as never[]),
    );
    for (const host of order) {
      host.service = world.service;
      await Promise.all([this.#restart(host, 500), this.#order()]);
    }
  }

  async #restore(): Promise<void> {
    const world = this.#world;
    await this.#rest();
    await this.#order();
    const backup = await backUp(world, {
      refill: true,
      at: [this.#random.pick(world.replicas).name],
    });
    await this.#order();
    await Promise.all(world.replicas.map((member) => member.crash()));
    await world.pause(1000);
    this.#isPaused = true;
    world.restore(backup);
    await Promise.all(world.replicas.map((member) => member.start()));
    await world.joined();
    // Only the front end of a single member follows it into the new cluster by itself.
    if (world.replicas.length > 1)
      for (const host of world.frontends) await this.#restart(host, 500);
    await this.#during(world.pause(5000));
    await this.#rest();
    const operator = world.newClient(
      world.replicas.map(({ name }) => name),
      { timeoutMs: 60_000 },
    );
    const { clusterId, members } = await operator.client.status();
    if (members.some(({ jobs }) => jobs?.isPaused === true)) this.#reached.add('a paused cluster');
    this.#isPaused = false;
    await resumeJobs(operator.client, clusterId);
    operator.vanish();
  }

  /** A branch's clock that was ahead has moved the write times, and so the times of jobs. */
  async #awaitPlannedTimes(): Promise<void> {
    const world = this.#world;
    const planned = world.replicas[0]?.database?.get<{ lastMs: number | null }>(
      `SELECT max(dueMs) AS lastMs FROM ${JOBS_TABLE} WHERE cron = ''`,
    );
    const untilMs = Math.min(planned?.lastMs ?? 0, world.scheduler.wallMs() + CLOCK_ERROR_MS);
    if (untilMs - world.scheduler.wallMs() > CLOCK_ERROR_MS / 2)
      this.#reached.add('a job that a wrong clock delays');
    while (world.scheduler.wallMs() < untilMs) await world.until(world.pause(STALL_MS));
  }

  async #judge(): Promise<void> {
    const world = this.#world;
    const [first] = world.replicas as [ReplicaHost];
    const wrong = (): string[] =>
      wrongEffectsIn(first.database as Database, (id) => this.#mails.get(id) ?? new Set());
    await whenRight(world, wrong);
    // A second effect may come as late as the end of a lease.
    await world.pause(STALL_MS);
    await this.#rest();
    this.#violations.push(...wrong());
  }

  async #rest(): Promise<void> {
    const { problem } = await converge(this.#world, this.#world.replicas, { isWhole: true });
    if (problem !== null) throw new Error(problem);
  }
}
