/**
 * Plays one seed: clients at work under faults, then everything is mended and must come to rest, then
 * the checkers look at what clients saw. All of it is decided by the seed.
 */

import { type Random, SeededRandom } from '../../src/base/random.js';
import type { Client } from '../../src/client/api.js';
import type { Exemption } from '../check/exemptions.js';
import { Nemesis } from '../faults/nemesis.js';
import { notingDifferences } from './audit/difference-features.js';
import { BurstAudit } from './audit/burst-audit.js';
import { killUnderLoad } from './scenarios/dead-replica.js';
import { CONVERGENCE_MS, converge, shrinks } from './checks/liveness.js';
import { leastReplicas } from './faults/fault.js';
import { FeedAudit, KEEP_HISTORY_MS } from './checks/feed-audit.js';
import { judge, type PlayReport } from './checks/judge.js';
import {
  awaitSmallLogs,
  LOG_BYTES_LIMIT,
  VALUE_BYTES_MAX,
  watchLogBytes,
} from './checks/log-bytes.js';
import { withLosses } from './checks/losses.js';
import { observeStock, Stockists } from './imports/stockists.js';
import { Ledger } from './offline/ledger.js';
import { OfflineClients } from './offline/offline-clients.js';
import { drawPlan, type Plan, runsBuiltInKv, runsShops, runsTransactions } from './plan.js';
import { SimulatedPlayer } from './clients/players.js';
import { RangeWatches } from './clients/range-watches.js';
import { HistoryRecorder } from './checks/recorder.js';
import type { ReplicaHost } from './hosts/replica-host.js';
import { SimulatedScene } from './scene.js';
import { loseSite } from './scenarios/site-loss.js';
import { distanceMs, zoneOf } from './sites.js';
import { RowHolders } from './rows/row-holders.js';
import { Shopkeepers } from './rows/shopkeepers.js';
import { Archivists } from './references/archivists.js';
import { Tenants } from './clients/tenants.js';
import { Cashiers } from './homes/cashiers.js';
import { HomeOracle } from './homes/home-oracle.js';
import { Inspector } from './tickets/inspector.js';
import { Clerks } from './transactions/clerks.js';
import { SerialOracle } from './transactions/serial-oracle.js';
import { LAST_STEPS, Watches, watchUser } from './clients/watches.js';
import { BURSTS } from './workloads/bursts.js';
import { userOf } from './workloads/movies.js';
import type { Play, Step } from './workloads/workload.js';
import type { SqlJs } from '../../src/engine/sqlite/sql-js.js';
import type { Outside } from '../../src/engine/contract/contract.js';
import type { Service } from '../../src/engine/service/define.js';
import { World, type WorldComponents } from './world.js';

/** What a service needs to be simulated. */
export interface SimulatedService {
  readonly service: Service;
  /** The same tables, with claims and a rule. */
  readonly serviceWithTenants: Service;
  /** What replicas begin with, as exported by the database. */
  readonly initialState: Uint8Array;
  /** What its lookups find. @default nothing */
  readonly outside?: Outside;
}

export interface PlayComponents extends WorldComponents {
  /** Each seed gets a new instance, because crashed tabs leave their databases open and would fill a shared one. */
  readonly loadDeviceSqlite: () => Promise<SqlJs>;
  readonly services: Readonly<Record<Plan['service'], SimulatedService>>;
  readonly builtInKv: SimulatedService;
}

export const simulatedServiceOf = (
  plan: Pick<Plan, 'service' | 'hasBuiltInKv'>,
  { services, builtInKv }: PlayComponents,
): SimulatedService => (runsBuiltInKv(plan) ? builtInKv : services[plan.service]);

export interface PlayOptions {
  /** Keep what all processes trace: the story. */
  readonly trace: boolean;
  /** Replicas and front ends have a cluster key. @default false */
  readonly hasKey?: boolean;
  /** Replaces parts of the seed's plan, to force a setup. Such a setup has homes only if it asks for them. */
  readonly plan?: Partial<Plan>;
}

/** A run goes on until so much has succeeded and every fault has struck, but at most so much longer. */
const ACKNOWLEDGED_AT_LEAST = 12;
const ANSWERED_AT_LEAST = 12;
const ORDERED_AT_LEAST = 6;
const OVERTIME_MS = 120_000;

/** A run that goes on for what it has not shown yet does so with fewer requests. */
const OVERTIME_THINKING = 10;

/** Stories begin at 00:00:00.000, on a day in November 2023 (UTC). */
const MIDNIGHT_MS = 1_699_920_000_000;

/** For each request when nothing is wrong any more, ms. */
const FINAL_TIMEOUT_MS = 10_000;

/** Steps that must succeed while all but one replica run. */
const STEPS_WITHOUT_ONE = 6;

/** Never throws for what goes wrong in the cluster: that is in the report. */
export async function playSeed(
  seed: number,
  components: PlayComponents,
  options: PlayOptions,
): Promise<PlayReport> {
  const plan = { ...drawPlan(seed), ...(options.plan && { hasHomes: false, ...options.plan }) };
  return new Run(plan, components, await components.loadDeviceSqlite(), options).play();
}

class Run {
  readonly #plan: Plan;
  readonly #world: World;
  readonly #random: Random;
  readonly #recorder: HistoryRecorder;
  readonly #plays: readonly Play[];
  readonly #steps: readonly Step[];
  readonly #bursts: BurstAudit | null;
  readonly #feed: FeedAudit | null;
  readonly #ledger = new Ledger();
  #offline: OfflineClients | null = null;
  readonly #deviceSqlite: SqlJs;
  #rowHolders: RowHolders | null = null;
  #shopkeepers: Shopkeepers | null = null;
  #tenants: Tenants | null = null;
  #inspector: Inspector | null = null;
  readonly #clerks: Clerks | null;
  readonly #archivists: Archivists | null;
  readonly #stockists: Stockists | null;
  readonly #cashiers: Cashiers | null;
  #homeExemptions: readonly Exemption[] = [];
  #rangeWatches: RangeWatches | null = null;
  #offlineExemptions: readonly Exemption[] = [];
  readonly #problems: string[] = [];
  #players: readonly SimulatedPlayer[] = [];
  #scene: SimulatedScene | null = null;
  #strikes: ReadonlyMap<string, number> = new Map();
  #convergenceMs = 0;
  #endMs = 0;

  constructor(
    plan: Plan,
    components: PlayComponents,
    deviceSqlite: SqlJs,
    { trace, hasKey = false }: PlayOptions,
  ) {
    const { initialState, outside, ...variants } = simulatedServiceOf(plan, components);
    const hasRule = plan.hasTenants || (plan.hasRows && plan.service === 'boards');
    const plain = hasRule ? variants.serviceWithTenants : variants.service;
    this.#bursts = plan.hasBursts && plan.service === 'kv' ? new BurstAudit() : null;
    const oracle = runsTransactions(plan) ? new SerialOracle() : null;
    const judged = oracle?.observe(observeStock(plain, () => this.#world.features)) ?? plain;
    const observed = this.#bursts?.observe(judged) ?? judged;
    const homes = plan.hasHomes ? new HomeOracle() : null;
    const audited = homes?.observe(observed) ?? observed;
    const service = plan.devices > 0 ? this.#ledger.observe(audited) : audited;
    const { seed, members, replicas, frontends, network, snapshotEvery } = plan;
    const { gossipIntervalMs, logLimit, sites, minZones } = plan;
    const tuning = {
      gossipIntervalMs,
      readForMs: plan.readForMs,
      keepsBacklog: plan.keepsBacklog,
      ...(logLimit === null ? {} : { logLimit }),
      ...(plan.hasLargeValues ? { logBytesLimit: LOG_BYTES_LIMIT } : {}),
    };
    this.#plan = plan;
    this.#deviceSqlite = deviceSqlite;
    const storage = new SeededRandom(seed).child('storage');
    this.#world = new World(
      {
        ...{ seed, service, initialState, members, replicas, frontends, serves: plan.serves },
        branches: plan.branches,
        ...(plan.hasPages ? { usesPages: () => storage.chance(5, 6) } : {}),
        ...(plan.hasReaders ? { readers: replicas >= 3 ? 'dying' : 'random' } : {}),
        ...(plan.hasConsumer ? { keepHistoryMs: KEEP_HISTORY_MS } : {}),
        ...(plan.holdsLogs ? { holdsLogFromBytes: 0 } : {}),
        frontendTurnMs: plan.frontendTurnMs,
        ...{ network, snapshotEvery, tuning, trace, wallStartMs: MIDNIGHT_MS },
        hasKey: hasKey || plan.branches > 0,
        ...(outside === undefined ? {} : { outside }),
        ...(sites === null ? {} : { zoneOf: (host) => zoneOf(sites, host), minZones }),
      },
      components,
    );
    if (runsBuiltInKv(plan)) this.#world.features.add('built-in kv');
    if (sites !== null) this.#world.network.distanceMs = (from, to) => distanceMs(sites, from, to);
    if (sites !== null) this.#world.features.add('sites');
    if (minZones === 2) this.#world.features.add('--min-zones');
    if (plan.service === 'boards') this.#world.features.add('merged tables');
    this.#random = new SeededRandom(seed).child('play');
    this.#feed = plan.hasConsumer ? new FeedAudit(this.#world, this.#random.child('feed')) : null;
    this.#clerks = oracle && new Clerks(this.#world, oracle, this.#random.child('clerks'));
    this.#archivists =
      oracle && plan.hasFolders ? new Archivists(this.#world, this.#random.child('folders')) : null;
    this.#stockists =
      oracle && plan.hasStock ? new Stockists(this.#world, this.#random.child('stock')) : null;
    this.#recorder = new HistoryRecorder(
      plan.service,
      () => this.#world.scheduler.monotonicMs(),
      trace ? (what, session) => this.#world.note(what, session) : null,
    );
    this.#cashiers = homes && new Cashiers(this.#world, homes, this.#random.child('cashiers'));
    this.#recorder.clockSkewMs = () => this.#world.clockSkewMs;
    const plays = plan.workloads.map((workload) => workload.begin(this.#random));
    // These steps must succeed in a healthy cluster. A burst may contain an invalid update.
    this.#steps = plays.flatMap((play) => play.steps);
    this.#plays = this.#bursts === null ? plays : [...plays, BURSTS];
  }

  async play(): Promise<PlayReport> {
    const world = this.#world;
    try {
      await world.start();
      this.#takePlayers();
      // What there is at the beginning: the checkers know no initial state.
      await this.#readEverything();
      const watches = this.#startWatches();
      await this.#sufferFaults(await world.client(world.officeFrontends));
      await world.until(this.#heal());
      await this.#finishShops();
      await this.#finishHomes();
      await this.#finishWatches(watches);
      await this.#finishRangeWatches();
      await this.#finishTenants();
      await this.#finishTickets();
      await this.#finishTransactions();
      await this.#finishFolders();
      await this.#finishStock();
      await this.#finishFeed();
      if (this.#problems.length === 0) await this.#rowHolders?.leave();
      await this.#finishOffline();
      await this.#finishRows();
      this.#recorder.markFinal();
      await this.#serveEverybody();
      this.#players[0]?.beginAnew();
      await this.#readEverything();
      await this.#readOwn();
      await this.#loseSite();
    } catch (error) {
      this.#problems.push(`the run ended early: ${wordsOf(error)}`);
    }
    this.#checkBursts();
    const report = judge({
      plan: this.#plan,
      world,
      recorder: this.#recorder,
      strikes: this.#strikes,
      lostDisks: this.#scene?.lostDisks ?? new Set(),
      convergenceMs: this.#convergenceMs,
      problems: this.#problems,
      offline: this.#ledger.counts,
      offlineExemptions: [...this.#offlineExemptions, ...this.#homeExemptions],
    });
    await world.close();
    return report;
  }

  #checkBursts(): void {
    if (this.#bursts === null) return;
    this.#world.features.add('bursts');
    const recorded = this.#recorder.history({ finalHashes: {} });
    const history = withLosses(recorded, this.#world, this.#scene?.lostDisks ?? new Set());
    this.#problems.push(...this.#bursts.problems(history));
  }

  #takePlayers(): void {
    const world = this.#world;
    const recorder = this.#recorder;
    const { clients, replicas, timeoutMs, thinkMs } = this.#plan;
    const isOver = (): boolean => this.#isOver();
    const isCareful = replicas > 1;
    const steps = this.#plays.flatMap((play) => play.steps);
    this.#players = Array.from({ length: clients }, (_, index) => {
      const number = index + 1;
      const random = this.#random.child(`player-${number}`);
      return new SimulatedPlayer({
        ...{ world, recorder, random, number, steps, timeoutMs },
        // What is left to be shown is mostly a fault that has not struck yet: clients need not hurry.
        thinkMs: () => (this.#isOvertime() ? thinkMs * OVERTIME_THINKING : thinkMs),
        user: this.#plan.hasWatches ? watchUser(this.#plan.service, number) : userOf(number),
        paddingMax: this.#plan.hasLargeValues ? VALUE_BYTES_MAX : 0,
        // Both choices give up some availability, which the first player and a dead replica's test rely on.
        choosesCopies: this.#plan.sites !== null && number > 1 && !this.#plan.healsInTwoSteps,
        wrap: this.#plan.hasWatches ? notingDifferences(world.features) : undefined,
        ...{ isCareful, isOver },
      });
    });
  }

  #startWatches(): Watches | null {
    if (!this.#plan.hasWatches) return null;
    const pause = (ms: number): Promise<void> => this.#world.pause(ms);
    const random = this.#random.child('watches');
    return new Watches({ recorder: this.#recorder, random, pause, readerMs: this.#plan.thinkMs });
  }

  async #finishWatches(watches: Watches | null): Promise<void> {
    if (watches === null || this.#problems.length > 0) return;
    const players = this.#players.filter(({ host }) => host.isUp);
    const play = async (player: SimulatedPlayer): Promise<void> => {
      for (let left = LAST_STEPS; left > 0; left--)
        await player.takeStep(this.#random.pick(this.#steps), FINAL_TIMEOUT_MS);
    };
    const clients = players.map(({ host }) => host.client);
    const finishing = watches.finish(clients, async () => {
      await Promise.all(players.map(play));
      if (this.#scene !== null) await this.#healAll(this.#scene);
    });
    this.#problems.push(...(await this.#world.until(finishing)));
    if (watches.changes > 0) this.#world.features.add('watches');
  }

  async #playRangeWatches(): Promise<void> {
    if (!this.#plan.hasWatches) return;
    this.#rangeWatches = new RangeWatches(this.#world, this.#random.child('ranges'));
    await this.#rangeWatches.play(() => this.#isOvertime());
  }

  async #finishRangeWatches(): Promise<void> {
    if (this.#rangeWatches === null || this.#problems.length > 0) return;
    this.#problems.push(...(await this.#world.until(this.#rangeWatches.finish())));
    // No read waits for the last mark to reach the other branches, whose states are compared too.
    if (this.#scene !== null && this.#plan.branches > 0)
      await this.#world.until(this.#healAll(this.#scene));
  }

  async #playTenants(): Promise<void> {
    if (!this.#plan.hasTenants) return;
    this.#tenants = new Tenants(this.#world, this.#random.child('tenants'));
    await this.#tenants.play(() => this.#isOvertime());
  }

  async #finishTenants(): Promise<void> {
    if (this.#tenants === null || this.#problems.length > 0) return;
    this.#problems.push(...(await this.#world.until(this.#tenants.finish())));
  }

  async #playTickets(): Promise<void> {
    if (!this.#plan.hasTickets) return;
    this.#inspector = new Inspector(this.#world, this.#random.child('tickets'));
    await this.#inspector.play(() => this.#isOvertime());
  }

  async #finishTickets(): Promise<void> {
    if (this.#inspector === null || this.#problems.length > 0) return;
    await this.#world.until(this.#awaitLateBreaks());
    this.#problems.push(...(await this.#world.until(this.#inspector.finish())));
    await this.#world.until(this.#reachesRest());
  }

  async #finishTransactions(): Promise<void> {
    if (this.#clerks === null || this.#problems.length > 0) return;
    await this.#world.until(this.#awaitLateBreaks());
    await this.#world.until(this.#clerks.playAtRest());
    if (await this.#world.until(this.#reachesRest())) this.#problems.push(...this.#clerks.finish());
  }

  async #finishFolders(): Promise<void> {
    if (this.#archivists === null || this.#problems.length > 0) return;
    await this.#world.until(this.#awaitLateBreaks());
    await this.#world.until(this.#archivists.playAtRest());
    if (await this.#world.until(this.#reachesRest()))
      this.#problems.push(...(await this.#world.until(this.#archivists.finish())));
  }

  async #finishStock(): Promise<void> {
    if (this.#stockists === null || this.#problems.length > 0) return;
    await this.#world.until(this.#awaitLateBreaks());
    await this.#world.until(this.#stockists.playAtRest());
    if (await this.#world.until(this.#reachesRest()))
      this.#problems.push(...this.#stockists.finish());
  }

  async #finishFeed(): Promise<void> {
    if (this.#feed === null || this.#scene === null || this.#problems.length > 0) return;
    this.#problems.push(...(await this.#world.until(this.#feed.finish(this.#scene.lostDisks))));
  }

  async #playOffline(): Promise<void> {
    if (this.#plan.devices === 0) return;
    const random = this.#random.child('offline');
    this.#offline = new OfflineClients(this.#world, this.#ledger, this.#plan, random);
    await this.#offline.play(
      () => this.#isOvertime(),
      () => this.#isOver(),
    );
  }

  async #finishOffline(): Promise<void> {
    if (this.#offline === null || this.#scene === null || this.#problems.length > 0) return;
    const { problems, exemptions } = await this.#offline.finish(this.#scene.lostDisks);
    this.#problems.push(...problems);
    this.#offlineExemptions = exemptions;
    // The devices' last updates may still be on their way to other replicas, whose states are compared.
    if (problems.length === 0) await this.#world.until(this.#reachesRest());
  }

  async #playRows(): Promise<void> {
    if (!this.#plan.hasRows || this.#world.service.scopes === undefined) return;
    this.#rowHolders = new RowHolders(this.#world, this.#deviceSqlite, this.#random.child('rows'));
    await this.#rowHolders.play(() => this.#isOver());
  }

  async #finishRows(): Promise<void> {
    if (this.#rowHolders === null || this.#scene === null || this.#problems.length > 0) return;
    const { problems, exemptions } = await this.#rowHolders.finish(this.#scene.lostDisks);
    this.#problems.push(...problems);
    this.#offlineExemptions = [...this.#offlineExemptions, ...exemptions];
  }

  async #playShops(): Promise<void> {
    if (!runsShops(this.#plan)) return;
    this.#shopkeepers = new Shopkeepers(
      this.#world,
      this.#deviceSqlite,
      this.#random.child('shops'),
    );
    await this.#shopkeepers.play(() => this.#isOver());
  }

  async #finishShops(): Promise<void> {
    if (this.#shopkeepers === null || this.#scene === null || this.#problems.length > 0) return;
    this.#problems.push(...(await this.#world.until(this.#shopkeepers.drain())));
    if (await this.#world.until(this.#reachesRest()))
      this.#problems.push(...this.#shopkeepers.judge(this.#scene.lostDisks));
  }

  async #playHomes(): Promise<void> {
    await this.#cashiers?.play(
      () => this.#isOvertime(),
      () => this.#isOver(),
    );
  }

  async #finishHomes(): Promise<void> {
    if (this.#cashiers === null || this.#scene === null || this.#problems.length > 0) return;
    await this.#world.until(this.#awaitLateBreaks());
    await this.#world.until(this.#cashiers.playAtRest());
    if (!(await this.#world.until(this.#reachesRest()))) return;
    const { problems, exemptions } = this.#cashiers.finish(this.#scene);
    this.#problems.push(...problems);
    this.#homeExemptions = exemptions;
  }

  /** Clients play and faults strike. */
  async #sufferFaults(operator: Client): Promise<void> {
    const world = this.#world;
    this.#endMs = world.scheduler.monotonicMs() + this.#plan.loadMs;
    const { members, faults } = this.#plan;
    const scene = new SimulatedScene({
      world,
      members,
      leastReplicas: Math.max(...faults.map(leastReplicas)),
      random: this.#random.child('nemesis'),
      players: this.#players,
      operator,
      note: (what) => world.note(what),
    });
    this.#scene = scene;
    world.expectsHalt = (host) => scene.onHalt(host);
    const load = [
      ...this.#players.map((player) => player.play()),
      this.#playOffline(),
      this.#playRows(),
      this.#playShops(),
      this.#playHomes(),
      this.#playTenants(),
      this.#playTickets(),
      this.#playRangeWatches(),
    ];
    if (this.#clerks !== null) load.push(this.#clerks.play(() => this.#isOvertime()));
    if (this.#archivists !== null) load.push(this.#archivists.play(() => this.#isOvertime()));
    if (this.#stockists !== null) load.push(this.#stockists.play(() => this.#isOvertime()));
    if (this.#feed !== null) load.push(this.#feed.follow(() => this.#isOver()));
    await world.until(Promise.all([...load, this.#strike(scene), this.#watchLogs()]));
  }

  async #strike(scene: SimulatedScene): Promise<void> {
    const nemesis = new Nemesis(scene, this.#plan);
    this.#strikes = nemesis.strikes;
    await nemesis.strikeUntil(() => this.#isOvertime());
    // Other faults may have blocked the missing kinds, so each now gets a healthy cluster.
    while (!this.#isOver()) {
      await scene.rest();
      for (const name of scene.stuckStatuses.splice(0)) await scene.setStatus(name, 'auto');
      await nemesis.strikeOneOf(nemesis.missing);
    }
  }

  async #watchLogs(): Promise<void> {
    if (!this.#plan.hasLargeValues) return;
    const excess = await watchLogBytes(this.#world, () => this.#isOver());
    if (excess !== null) this.#problems.push(`under faults: ${excess}`);
  }

  #isOvertime(): boolean {
    return this.#world.scheduler.monotonicMs() >= this.#endMs;
  }

  #isOver(): boolean {
    const nowMs = this.#world.scheduler.monotonicMs();
    const { faults, frontends, workloads } = this.#plan;
    const { acknowledged, ordered, answered, travelled } = this.#recorder.progress;
    if (nowMs >= this.#endMs + OVERTIME_MS) return true;
    if (nowMs < this.#endMs || acknowledged < ACKNOWLEDGED_AT_LEAST) return false;
    if (answered < ANSWERED_AT_LEAST) return false;
    if (workloads.some(({ isForced }) => isForced) && ordered < ORDERED_AT_LEAST) return false;
    if (frontends > 1 && travelled === 0) return false;
    return this.#strikes.size === faults.length;
  }

  /** Ends all faults. Some plans then kill one replica, and require progress of the rest. */
  async #heal(): Promise<void> {
    const scene = this.#scene;
    if (scene === null) return;
    await this.#healAll(scene);
    if (this.#problems.length > 0) return;
    if (this.#plan.healsInTwoSteps && this.#world.replicas.length >= 3) {
      // The death must be the only fault. A late break of an earlier cut would isolate the victim first (rule A16).
      await this.#awaitLateBreaks();
      const victim = this.#random.pick(this.#world.replicas);
      this.#problems.push(
        ...(await killUnderLoad(this.#world, victim, this.#players, this.#steps, this.#random)),
      );
      await this.#healAllButOne(scene, victim);
      await this.#healAll(scene);
    }
    const { problem, tookMs } = await shrinks(this.#world);
    if (problem !== null) this.#problems.push(`nothing shrinks in ${tookMs} ms: ${problem}`);
    const excess = this.#plan.hasLargeValues ? await awaitSmallLogs(this.#world) : null;
    if (excess !== null) this.#problems.push(`at rest: ${excess}`);
  }

  /** Waits until no mended cut can still break a connection. Only then is each `auto` read sure to be fresh. */
  async #awaitLateBreaks(): Promise<void> {
    const { network } = this.#world;
    if (this.#scene === null || !network.hasPendingBreaks) return;
    await this.#scene.waitFor(() => !network.hasPendingBreaks, CONVERGENCE_MS);
    await this.#healAll(this.#scene);
  }

  async #healAllButOne(scene: SimulatedScene, last: ReplicaHost): Promise<void> {
    const world = this.#world;
    world.note(`all is mended, but ${last.name} stays away`);
    await scene.mendAll(last);
    if (last.isUp) await last.crash();
    const rest = world.replicas.filter((host) => host !== last);
    const { problem } = await converge(world, rest, { isWhole: true });
    if (problem !== null) this.#problems.push(`without ${last.name}: ${problem}`);
    await this.#workWithoutOne(last.name);
  }

  async #healAll(scene: SimulatedScene): Promise<void> {
    const world = this.#world;
    world.note('all is mended');
    await scene.mendAll(null);
    if (!(await this.#reachesRest())) return;
    for (const check of scene.checksAtRest) this.#problems.push(...(await check(world)));
    // A check may send an update, and no read waits until that update has reached the branches.
    if (this.#plan.branches > 0 && scene.checksAtRest.size > 0) await this.#reachesRest();
  }

  async #reachesRest(): Promise<boolean> {
    const world = this.#world;
    const { problem, tookMs } = await converge(world, world.replicas, { isWhole: true });
    this.#convergenceMs = Math.max(this.#convergenceMs, tookMs);
    if (problem !== null) this.#problems.push(`no rest after ${tookMs} ms: ${problem}`);
    return problem === null;
  }

  /** Every request must be served while one replica is away. */
  async #workWithoutOne(away: string): Promise<void> {
    const [player] = this.#players;
    if (player === undefined) return;
    player.beginAnew();
    for (let left = STEPS_WITHOUT_ONE; left > 0; left--) {
      const step = this.#random.pick(this.#steps);
      if (!(await this.#mustSucceed(player, step, `without ${away}`))) return;
    }
  }

  /** Requires an answer for every session that is still open. */
  async #serveEverybody(): Promise<void> {
    const [play] = this.#plays;
    for (const player of this.#players) {
      if (play === undefined || !player.host.isUp) continue;
      const serving = this.#mustSucceed(
        player,
        play.readAll,
        'a session was not served at the end',
      );
      if (!(await this.#world.until(serving))) return;
    }
  }

  async #readEverything(): Promise<void> {
    const [player] = this.#players;
    for (const { readAll } of this.#plays) {
      if (player === undefined) continue;
      const reading = this.#mustSucceed(player, readAll, 'while nothing was wrong');
      if (!(await this.#world.until(reading))) return;
    }
  }

  /** What only the users themselves see, each in a new session. */
  async #readOwn(): Promise<void> {
    for (const { readOwn } of this.#plays) {
      if (readOwn === undefined) continue;
      for (const player of this.#players) {
        player.beginAnew();
        const reading = this.#mustSucceed(player, readOwn, 'in the end');
        if (!(await this.#world.until(reading))) return;
      }
    }
  }

  /** Comes last, because the recorded sessions may lose updates with the site. */
  async #loseSite(): Promise<void> {
    if (this.#plan.sites === null || this.#problems.length > 0) return;
    const losing = loseSite(this.#world, this.#plan, this.#random.child('site loss'));
    this.#problems.push(...(await this.#world.until(losing)));
  }

  /** Takes a step; a request that fails is a problem. Returns false if there was one. */
  async #mustSucceed(player: SimulatedPlayer, step: Step, when: string): Promise<boolean> {
    const before = this.#recorder.operations.length;
    await player.takeStep(step, FINAL_TIMEOUT_MS);
    for (const operation of this.#recorder.operations.slice(before)) {
      const { session, outcome } = operation;
      if (outcome.kind === 'answered' || outcome.kind === 'updated') continue;
      // A service's refusal of an update is an answer.
      if (operation.kind === 'update' && outcome.code === 'REFUSED') continue;
      const what = `${operation.operation} of ${session} failed: ${outcome.message}`;
      this.#problems.push(`${when}: ${what}`);
      return false;
    }
    return true;
  }
}

const wordsOf = (error: unknown): string =>
  error instanceof Error ? (error.stack ?? error.message) : String(error);
