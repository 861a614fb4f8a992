/**
 * Implements `hearsay up --watch`: restarts a local cluster with each version of its service that passes a trial.
 *
 * Before a restart, every replica executes every logged update with the old code and saves a snapshot. So a changed
 * `apply` replays no update, and two versions never run side by side.
 */

import { readUserClaims } from '../../platform/access/user-claims.js';
import { HearsayError, thrownText } from '../../base/errors.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { pause } from '../../platform/runtime/retry.js';
import type { Service } from '../../engine/service/define.js';
import { settingsOf } from '../../engine/contract/index.js';
import type { LocalCluster } from '../cluster/local-cluster.js';
import type { ClusterPlan } from '../cluster/plan.js';
import { resetData } from '../cluster/reset.js';
import type { ProcessSupervisor } from '../cluster/supervisor.js';
import { type JobFlags, jobNamesOf } from '../jobs/open-jobs.js';
import { loadCompiled } from '../service-file/own-service.js';
import type { Compilation } from '../service-file/compile.js';
import { type CompiledService, librariesOf } from '../service-file/compiled.js';
import { examine } from '../service-file/examine.js';
import { FollowedJobs } from './followed-jobs.js';
import { REPLAYS_FIRST, RunningCode, unusableCode } from './running-code.js';
import { followSources } from './sources.js';
import { Standbys } from './standbys.js';
import { VersionTrial, type Version } from './try-version.js';

/** An editor may remove or empty a file for a moment while it saves. An error waits this long for the next change. */
const SAVING_MS = 250;

export interface ReloaderInit {
  /** The absolute path of the service file. */
  readonly file: string;
  readonly data: string;
  readonly importFrom: string | null;
  /** A front end reads this file at its start. */
  readonly userClaimsFile: string | undefined;
  /** The settings that the command line gives. */
  readonly settings: Readonly<Record<string, string>>;
  readonly jobs: JobFlags;
  /** False if the state is outside the data folder. */
  readonly canReset: boolean;
  readonly scheduler: Scheduler;
  readonly say: (line: string) => void;
  /** Plans a new cluster after a reset. */
  readonly planFor: (service: Service) => Promise<ClusterPlan>;
  readonly onRestarted: (service: string) => Promise<unknown>;
}

export class Reloader {
  readonly standbys = new Standbys();
  readonly #init: ReloaderInit;
  readonly #code: RunningCode;
  readonly #jobs: FollowedJobs;
  /** Set once the first start has succeeded. */
  #cluster: LocalCluster<ProcessSupervisor> | null = null;
  #latest: Compilation | null = null;
  /** The last version that has started. */
  #running!: Version;
  /** The users' claims at the last start, as JSON. */
  #userClaims = '';
  #isUp = true;
  /** Null after a reset, until the new cluster is planned. */
  #plan: ClusterPlan | null = null;
  /** Whether the logs hold no update that some replica has yet to execute. */
  #isSettled = true;
  /** The newest version, if only the data keep it from running. A reset starts it. */
  #misfit: CompiledService | null = null;
  #hasReportedProblem = false;
  #nextTrial: VersionTrial | null = null;
  /** Aborts when a newer version is saved. */
  #newest = new AbortController();
  /** Reloads and resets run one at a time. */
  #work: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(init: ReloaderInit) {
    this.#init = init;
    this.#code = new RunningCode(init.data);
    this.#jobs = new FollowedJobs(init.jobs);
  }

  /** The value of the processes' `--service`. */
  get serviceFile(): string {
    return this.#code.file;
  }

  /** Starts to watch, and returns the service for the first start. Rejects if the service is broken. */
  async open(): Promise<Service> {
    const { file, userClaimsFile, scheduler, say } = this.#init;
    const others = userClaimsFile === undefined ? [] : [userClaimsFile];
    this.#userClaims = this.#readUserClaims();
    await this.#jobs.follow(scheduler, () => {
      if (this.#latest !== null) this.#onCompiled(this.#latest);
    });
    const first = await new Promise<Compilation>((resolve, reject) => {
      followSources(file, others, scheduler, (compilation) => {
        resolve(compilation);
        this.#onCompiled(compilation);
      }).catch(reject);
    });
    if ('problem' in first) throw new HearsayError('INVALID', first.problem);
    try {
      const interrupted = await this.#code.read();
      this.#isSettled = interrupted === null;
      if (interrupted !== null && interrupted.code !== first.compiled.code) {
        say(REPLAYS_FIRST);
        return await this.#begin(interrupted);
      }
    } catch (error) {
      say(unusableCode(error));
    }
    return this.#begin(first.compiled);
  }

  async #begin(compiled: CompiledService): Promise<Service> {
    const service = await loadCompiled(compiled);
    const { name, version, settings } = service;
    const jobNames = jobNamesOf(service);
    this.#running = {
      name,
      version,
      settings,
      compiled,
      jobNames,
      ...(await examine(service, compiled)),
    };
    for (const warning of this.#running.warnings) this.#init.say(`warning: ${warning}`);
    await this.#code.write(compiled);
    return service;
  }

  /** Takes over the started cluster. Resolves once it runs what has been saved since `open`. */
  follow(cluster: LocalCluster<ProcessSupervisor>, plan: ClusterPlan): Promise<void> {
    this.#plan = plan;
    this.#cluster = cluster;
    if (this.#latest !== null) this.#onCompiled(this.#latest);
    return this.#work;
  }

  /** Handles a line that the user has typed. */
  readonly onLine = (line: string): void => {
    const { canReset, say } = this.#init;
    const word = line.trim();
    if (word === '' || !canReset) return;
    if (word !== 'reset') return say('type "reset" to start without data, or Ctrl-C to stop');
    this.#enqueue((cluster) => this.#reset(cluster));
  };

  /** Stops the cluster so that the next start may run other code. `hasFailed`: the first start did not succeed. */
  async close(hasFailed: boolean): Promise<void> {
    this.#isClosed = true;
    this.#newest.abort();
    if (!this.#isUp && this.#cluster?.runner.notReady.length) {
      // Some processes of the interrupted start may have taken updates.
      this.#isSettled = false;
      void this.#cluster.stop();
    }
    await this.#work;
    if (this.#cluster !== null) await this.#stop(this.#cluster);
    if (hasFailed || this.#isSettled) await this.#code.remove();
  }

  #onCompiled(compilation: Compilation): void {
    this.#latest = compilation;
    this.#newest.abort();
    this.#newest = new AbortController();
    const { signal } = this.#newest;
    this.#enqueue(async (cluster) => {
      if (!signal.aborted) await this.#reload(cluster, compilation, signal);
    });
  }

  #enqueue(step: (cluster: LocalCluster<ProcessSupervisor>) => Promise<void>): void {
    const cluster = this.#cluster;
    if (cluster === null) return;
    this.#work = this.#work
      .then(() => (this.#isClosed ? undefined : step(cluster)))
      .catch((error: unknown) => this.#report(thrownText(error)))
      .then(() => this.#prepare(cluster));
  }

  /** Does in advance the slow part of the next reload. */
  #prepare({ processes }: LocalCluster<ProcessSupervisor>): void {
    if (this.#isClosed) return;
    const libraries = librariesOf(this.#running.compiled);
    this.#nextTrial ??= new VersionTrial(libraries);
    this.standbys.prepare(processes, libraries);
  }

  async #reload(
    cluster: LocalCluster<ProcessSupervisor>,
    compilation: Compilation,
    signal: AbortSignal,
  ): Promise<void> {
    const { scheduler, say } = this.#init;
    const beganMs = scheduler.monotonicMs();
    this.#misfit = null;
    if ('problem' in compilation) return this.#reportLater(compilation.problem, signal);
    const { compiled } = compilation;
    const earlier = this.#running;
    let userClaims: string;
    try {
      userClaims = this.#readUserClaims();
    } catch (error) {
      return this.#reportLater(thrownText(error), signal);
    }
    const isRunning = isSame(compiled, earlier.compiled) && this.#jobs.areRunning;
    if (this.#isUp && isRunning && userClaims === this.#userClaims) {
      if (this.#hasReportedProblem) say(`${earlier.name} already runs the saved code`);
      this.#hasReportedProblem = false;
      return;
    }
    const version = await this.#try(compiled, this.#plan !== null, signal);
    if (version === null) return;
    if (!(await this.#stop(cluster))) {
      await this.#start(cluster, earlier);
      throw new Error('not every replica has executed every update: save again');
    }
    try {
      await this.#start(cluster, version);
    } catch (error) {
      // A migration may fail on the real rows only. It then leaves the data unchanged.
      await this.#start(cluster, earlier);
      // If the earlier version fails too, as on a port in use, a reset would not help.
      this.#misfit = compiled;
      throw error;
    }
    this.#userClaims = userClaims;
    if (this.#isClosed) return;
    const seconds = ((scheduler.monotonicMs() - beganMs) / 1000).toFixed(1);
    say(`reloaded ${version.name}, version ${version.version}, in ${seconds} s`);
  }

  async #reset(cluster: LocalCluster<ProcessSupervisor>): Promise<void> {
    const { data, say } = this.#init;
    const compiled = this.#misfit ?? this.#running.compiled;
    const userClaims = this.#readUserClaims();
    const version = await this.#try(compiled, false, this.#newest.signal);
    if (version === null) return say('the data were not reset');
    if (await this.#stop(cluster)) await this.#code.remove();
    await resetData(data, say);
    this.#plan = null;
    this.#isSettled = true;
    this.#misfit = null;
    await this.#start(cluster, version);
    this.#userClaims = userClaims;
    say(`reset ${version.name}, version ${version.version}`);
  }

  /** Throws HearsayError INVALID if no front end could start with the file. */
  #readUserClaims(): string {
    const { userClaimsFile: file } = this.#init;
    return file === undefined ? '' : JSON.stringify([...readUserClaims(file)]);
  }

  /** Returns null, after any report, if the version cannot run or a newer one has been saved. */
  async #try(
    compiled: CompiledService,
    keepsData: boolean,
    signal: AbortSignal,
  ): Promise<Version | null> {
    const { data, importFrom, settings, say } = this.#init;
    const earlier = keepsData ? { data, tables: this.#running.tables } : null;
    const trial = this.#nextTrial ?? new VersionTrial(librariesOf(compiled));
    this.#nextTrial = null;
    const verdict = await trial.run({ compiled, earlier, importFrom }, signal, () =>
      say(`${compiled.file} is still loading …`),
    );
    if (verdict === null) return null;
    if (verdict.kind !== 'passed') {
      if (verdict.kind === 'misfit') this.#misfit = compiled;
      await this.#reportLater(verdict.problem, signal);
      return null;
    }
    // Throws if the command line gives a setting that this version lacks.
    settingsOf(verdict.version, settings);
    const problem = await this.#jobs.problemWith(verdict.version.jobNames);
    if (problem !== null) {
      await this.#reportLater(problem, signal);
      return null;
    }
    for (const warning of verdict.version.warnings) say(`warning: ${warning}`);
    return verdict.version;
  }

  /** Returns whether other code may start on the data. */
  async #stop(cluster: LocalCluster<ProcessSupervisor>): Promise<boolean> {
    if (!this.#isUp || this.#plan === null) return this.#isSettled;
    const { runner } = cluster;
    this.#isSettled = await runner.stopSettled();
    this.#isUp = false;
    // A retired replica stays out, and an added one stays in.
    const replicas = cluster.processes
      .filter(({ role, name }) => role === 'replica' && runner.names.includes(name))
      .map(({ name }) => name);
    this.#plan = { ...this.#plan, replicas };
    return this.#isSettled;
  }

  async #start(cluster: LocalCluster<ProcessSupervisor>, version: Version): Promise<void> {
    const { settings, planFor, onRestarted } = this.#init;
    if (this.#isClosed) return;
    await this.#code.write(version.compiled);
    this.#plan ??= await planFor(await loadCompiled(version.compiled));
    this.#jobs.onStart();
    await cluster.restart({ settings: settingsOf(version, settings) }, this.#plan);
    this.#running = version;
    this.#isUp = true;
    this.#hasReportedProblem = false;
    await onRestarted(version.name);
  }

  async #reportLater(problem: string, signal: AbortSignal): Promise<void> {
    await pause(this.#init.scheduler, SAVING_MS);
    if (!signal.aborted) this.#report(problem);
  }

  #report(problem: string): void {
    const { canReset, say } = this.#init;
    if (this.#isClosed) return;
    this.#hasReportedProblem = true;
    for (const line of `error: ${problem}`.split('\n')) say(line);
    const state = this.#isUp ? 'the last good version keeps running' : 'the cluster is down';
    const offersReset = canReset && this.#misfit !== null;
    say(`${state}; save a fix${offersReset ? ', or type "reset" to start without data' : ''}`);
  }
}

const isSame = (one: CompiledService, other: CompiledService): boolean =>
  one.code === other.code && one.map === other.map && one.sources === other.sources;
