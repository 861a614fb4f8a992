/**
 * What happens in a run: clients at work while faults strike, then everything is mended and must come to
 * rest and agree, then all that was written is read once more, and what clients saw is judged.
 */

import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../../src/base/random.js';
import type { History } from '../check/history.js';
import { serviceByName } from '../../src/services/registry.js';
import { Nemesis } from '../faults/nemesis.js';
import { HistoryRecorder } from '../sim/checks/recorder.js';
import { LAST_STEPS, Watches, watchUser } from '../sim/clients/watches.js';
import { WORKLOADS } from '../sim/workloads/all.js';
import type { Play } from '../sim/workloads/workload.js';
import type { ChaosCluster } from './cluster.js';
import { ChaosConsumer } from './consumer.js';
import { FAULT_KINDS } from './faults.js';
import { type ChaosFigures, forcedFigures, requestFigures, spreadOf } from './figures.js';
import { namedFrontends } from './history.js';
import { judge, type Verdict } from './judge.js';
import { judgeMemory, type MemorySample, sampleMemory } from './memory.js';
import { untilAtRest } from './observer.js';
import type { ChaosOptions } from './options.js';
import { requestsPerSecond, thinkMs } from './pace.js';
import { ChaosPlayer } from './player.js';
import { clock, type ProgressLine } from './progress.js';
import { QuietRequests } from './quiet-requests.js';
import { ChaosScene } from './scene.js';
import { CHAOS_SERVICES } from './services.js';
import type { Story } from './story.js';
import { Recoveries } from './recoveries.js';

export interface CampaignInit {
  readonly options: ChaosOptions;
  readonly cluster: ChaosCluster;
  readonly story: Story;
  readonly progress: ProgressLine;
  /** Told in words what must not be. */
  readonly onProblem: (problem: string) => void;
  /** Ends it early. */
  readonly signal: AbortSignal;
}

export interface ChaosResult extends Verdict {
  readonly figures: ChaosFigures;
  readonly memoryLines: readonly string[];
  readonly history: History;
}

const FAULTS_AT_ONCE = 2;

/** The longest pause before a fault. */
const CALM_MS = 2000;

/** Deadlines of requests are drawn up to this, ms. */
const TIMEOUT_MS = 8000;

/** Slow readers of watches keep the history small enough for the checkers. */
const READER_MS = 1000;

/** Without faults all is quiet and equal within this long, ms. */
const REST_MS = 60_000;

/** A run goes on for so much longer until every kind of fault has struck, ms. */
const OVERTIME_MS = 90_000;

/** How often it is looked whether the run is over, ms. */
const LOOK_EVERY_MS = 100;

export class Campaign {
  readonly #init: CampaignInit;
  readonly #cluster: ChaosCluster;
  readonly #recorder: HistoryRecorder;
  readonly #plays: readonly Play[];
  readonly #players: readonly ChaosPlayer[];
  readonly #scene: ChaosScene;
  readonly #nemesis: Nemesis<ChaosScene>;
  readonly #recoveries: Recoveries;
  readonly #quiet: QuietRequests;
  readonly #consumer: ChaosConsumer | null;
  /** Faults and clients stop when it is over. */
  readonly #over = new AbortController();
  #work: Promise<unknown> = Promise.resolve();
  #beganMs = performance.now();
  #convergenceMs: number | null = null;
  #hashes: Readonly<Record<string, string>> = {};
  #lastView = 0;
  #endMs = 0;
  readonly #memory = new Map<string, readonly MemorySample[]>();

  constructor(init: CampaignInit) {
    const { options, cluster, story } = init;
    const { seed, service, clients, faults } = options;
    const random = new SeededRandom(seed);
    this.#init = init;
    this.#cluster = cluster;
    this.#recorder = new HistoryRecorder(service, () => performance.now());
    const workloads = WORKLOADS.filter((workload) => workload.service === service);
    this.#plays = workloads.map((workload) => workload.begin(random.child(workload.name)));
    // Everybody waits for this signal, many times over.
    setMaxListeners(0, this.#over.signal);
    const isOver = (): boolean => this.#over.signal.aborted;
    const pause = (ms: number): Promise<void> => this.#pause(ms);
    this.#players = Array.from({ length: clients }, (_, index) => {
      const number = index + 1;
      return new ChaosPlayer({
        ...{ cluster, number, isOver, pause },
        ...(options.watches ? { user: watchUser(service, number) } : {}),
        recorder: this.#recorder,
        random: random.child(`player-${number}`),
        steps: this.#plays.flatMap((play) => play.steps),
        timeoutMs: TIMEOUT_MS,
        thinkMs: thinkMs(options),
      });
    });
    this.#consumer = options.changes
      ? new ChaosConsumer(cluster.entrance, random.child('feed'))
      : null;
    this.#recoveries = new Recoveries(cluster.entrance);
    this.#scene = new ChaosScene({
      ...{ cluster, isOver, pause },
      random: random.child('nemesis'),
      players: this.#players,
      recoveries: this.#recoveries,
      note: (what) => story.note(what),
    });
    this.#recorder.clockSkewMs = () => this.#scene.clockSkewMs;
    this.#nemesis = new Nemesis(this.#scene, {
      faults: FAULT_KINDS.filter(({ name }) => faults.includes(name)),
      faultsAtOnce: FAULTS_AT_ONCE,
      calmMs: CALM_MS,
    });
    this.#quiet = new QuietRequests({
      service: CHAOS_SERVICES[service],
      plays: this.#plays,
      players: this.#players,
      recorder: this.#recorder,
      onProblem: init.onProblem,
    });
  }

  async play(): Promise<void> {
    for (const part of this.#cluster.parts) part.start();
    await this.#rest('after the start');
    await this.#quiet.readAtFirst();
    this.#recoveries.start();
    const watches = this.#startWatches();
    this.#beganMs = performance.now();
    this.#endMs = this.#beganMs + this.#init.options.minutes * 60_000;
    const load = this.#players.map((player) => player.play());
    const faults = this.#nemesis.strikeUntil(() => this.#over.signal.aborted);
    const work = [...load, faults, this.#keepTime(), this.#sampleMemory()];
    if (this.#consumer !== null) work.push(this.#consumer.follow(() => this.#over.signal.aborted));
    this.#work = Promise.allSettled(work);
    await Promise.all(work);
    this.#init.story.note('all is mended');
    this.#convergenceMs = await this.#rest('after all faults');
    await this.#finishWatches(watches);
    await this.#quiet.serveEverybody();
    await this.#rest('after everybody was served');
    await this.#quiet.readEverything();
    for (const problem of (await this.#consumer?.finish()) ?? []) this.#init.onProblem(problem);
    await this.#scene.diskLosses.forgetSurvivors(this.#cluster.entrance);
    await this.#recoveries.stop();
    await this.#cluster.end();
  }

  /** Resolves when nobody works any more: neither clients nor faults. */
  async stop(): Promise<void> {
    this.#over.abort();
    // After an early end nobody waits for what is under way.
    for (const player of this.#players) player.vanish();
    await this.#work;
    await this.#recoveries.stop();
  }

  result(problems: readonly string[]): ChaosResult {
    const { options } = this.#init;
    const recorded = this.#recorder.history({ finalHashes: this.#hashes });
    const history = namedFrontends(
      this.#scene.diskLosses.mark(recorded, this.#recorder),
      this.#cluster.frontendNames(),
    );
    const hasForced = CHAOS_SERVICES[options.service].forcedUpdate !== null;
    const isForced = (operation: string): boolean =>
      hasForced && serviceByName(options.service).orderingOf(operation) === 'forced';
    const figures: ChaosFigures = {
      seconds: (performance.now() - this.#beganMs) / 1000,
      ...requestFigures(this.#recorder.operations),
      forced: forcedFigures(history.operations, isForced),
      lastView: this.#lastView,
      strikes: new Map(options.faults.map((name) => [name, this.#nemesis.strikes.get(name) ?? 0])),
      restarts: this.#cluster.parts.reduce((sum, { restarts }) => sum + restarts, 0),
      recoveries: spreadOf(this.#recoveries.timesMs),
      convergenceMs: this.#convergenceMs,
    };
    const memory = judgeMemory(this.#memory);
    const verdict = judge({
      ...{ history, figures, problems: [...problems, ...memory.problems] },
      frontends: options.frontends,
      travelled: this.#recorder.progress.travelled,
      timeoutMs: TIMEOUT_MS,
      hasForced,
      requestsMeant: options.minutes * 60 * requestsPerSecond(options),
    });
    const notes = [...verdict.notes, ...(this.#consumer === null ? [] : [this.#consumer.summary])];
    return { ...verdict, notes, figures, memoryLines: memory.lines, history };
  }

  #startWatches(): Watches | null {
    const { watches, seed } = this.#init.options;
    if (!watches) return null;
    const random = new SeededRandom(seed).child('watches');
    return new Watches({ recorder: this.#recorder, random, pause: sleep, readerMs: READER_MS });
  }

  async #finishWatches(watches: Watches | null): Promise<void> {
    if (watches === null) return;
    const clients = this.#players.flatMap(({ client }) => client ?? []);
    const random = new SeededRandom(this.#init.options.seed).child('last steps');
    const steps = this.#plays.flatMap((play) => play.steps);
    const play = async (player: ChaosPlayer): Promise<void> => {
      for (let left = LAST_STEPS; left > 0; left--)
        await player.takeStep(random.pick(steps), 'same', TIMEOUT_MS);
    };
    const problems = await watches.finish(clients, async () => {
      await Promise.all(this.#players.map(play));
      await this.#rest('after the last updates');
    });
    for (const problem of problems) this.#init.onProblem(problem);
    if (watches.changes === 0) this.#init.onProblem('this run proves nothing: no watch changed');
  }

  /** Samples the second half of the run, which begins only when every kind of fault has struck. */
  async #sampleMemory(): Promise<void> {
    const { options, story } = this.#init;
    if (!options.flatMemory) return;
    const halfMs = options.minutes * 30_000;
    const isOver = (): boolean => this.#over.signal.aborted;
    this.#endMs += OVERTIME_MS;
    await this.#pause(halfMs);
    while (!isOver() && this.#nemesis.missing.length > 0) await this.#pause(LOOK_EVERY_MS);
    this.#endMs = performance.now() + halfMs;
    this.#scene.endRestarts();
    story.note('no process is restarted from here on');
    await Promise.all(
      this.#cluster.parts.map(async (part) => {
        this.#memory.set(part.name, await sampleMemory(part, isOver));
      }),
    );
  }

  /** Ends the run when its time has come, and tells how far it is. */
  async #keepTime(): Promise<void> {
    const { progress, signal } = this.#init;
    for (;;) {
      signal.throwIfAborted();
      const nowMs = performance.now();
      if (nowMs >= this.#endMs + (this.#nemesis.missing.length > 0 ? OVERTIME_MS : 0)) break;
      progress.offer(() => this.#progress(nowMs - this.#beganMs));
      await sleep(LOOK_EVERY_MS);
    }
    this.#over.abort();
  }

  #progress(tookMs: number): string {
    const { acknowledged, answered } = this.#recorder.progress;
    const requests = this.#recorder.operations.length;
    const strikes = [...this.#nemesis.strikes.values()].reduce((sum, count) => sum + count, 0);
    const away = this.#cluster.parts.flatMap(({ name, pid, isFrozen }) => {
      if (pid === null) return [`${name} down`];
      return isFrozen ? [`${name} frozen`] : [];
    });
    return (
      `${clock(tookMs)} of ${clock(this.#init.options.minutes * 60_000)}: ${requests} requests, ` +
      `${acknowledged} updates and ${answered} queries done, ${strikes} faults` +
      (away.length === 0 ? '' : `; ${away.join(', ')}`)
    );
  }

  /** Waits until all replicas agree; answers how long that took, ms. Rejects when they do not. */
  async #rest(when: string): Promise<number> {
    const { entrance } = this.#cluster;
    const { signal } = this.#init;
    const { problem, tookMs, hashes, lastView } = await untilAtRest(entrance, REST_MS, signal);
    this.#hashes = hashes;
    this.#lastView = lastView;
    if (problem === null) return tookMs;
    const message = `no rest ${when}, not in ${REST_MS} ms: ${problem}`;
    this.#init.onProblem(message);
    throw new Error(message);
  }

  async #pause(ms: number): Promise<void> {
    // It rejects when it is cut short, for no other reason.
    await sleep(ms, undefined, { signal: this.#over.signal }).catch(() => {});
  }
}
