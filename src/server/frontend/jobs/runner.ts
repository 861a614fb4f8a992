/** Runs due jobs at a member's front end. It watches one query, and sleeps until the earliest due time (rule N25). */

import { HearsayError, mayRetryRequest } from '../../../base/errors.js';
import { restoredIdOf } from '../../../base/ids.js';
import {
  type Claim,
  type Due,
  type DueAnswer,
  JOBS_CLAIM,
  JOBS_DUE,
  type JobTarget,
  PLAN,
} from '../../../base/jobs.js';
import { isSameJson } from '../../../base/json/same-values.js';
import { failureText } from '../../../base/text/failure-text.js';
import type { TimerHandle } from '../../../platform/ports/scheduler.js';
import { ChangingAnswers } from '../../../platform/runtime/changing-answers.js';
import { Backoff } from '../../../platform/runtime/retry.js';
import { UNKNOWN_CLUSTER } from '../../../wire/messages/hello.js';
import { Attempt, type AttemptInit } from './attempt.js';
import { JobRequests, type JobRequestsInit } from './requests.js';

export interface JobRunnerInit extends JobRequestsInit, Omit<AttemptInit, 'requests'> {
  /** The name of this front end. */
  readonly name: string;
  readonly targets: ReadonlyMap<string, JobTarget>;
}

/** The watches of HTTP clients count from 1. */
const WATCH_ID = 0;
/** A front end leaves due jobs to the latest claimer for once to twice this time. */
const TAKEOVER_MS = 1000;
/** A clock may be set, or a machine may sleep. A wake-up sends no request. */
const LONGEST_SLEEP_MS = 10_000;
/** How long a stopping front end waits for its jobs, and then for their return to the queue. */
const GRACE_MS = 3000;
const RELEASE_MS = 2000;

const NOT_DUE: Due = { atMs: null, runner: '', lease: '' };

/** What the runner knows of the jobs of one name. */
class Queue {
  readonly name: string;
  /** Spaces the claims that change nothing, as with a build at the primary that lacks the name. */
  readonly backoff = new Backoff(250, 5000);
  due = NOT_DUE;
  changedAtMs = 0;
  notBeforeMs = 0;
  isClaiming = false;
  hasBacklog = false;
  /** An attempt has ended while further jobs were due, so the next claim need not wait for the watch. */
  hasRoom = false;

  constructor(name: string) {
    this.name = name;
  }
}

export class JobRunner {
  readonly #init: JobRunnerInit;
  readonly #requests: JobRequests;
  readonly #queues: readonly Queue[];
  readonly #takeoverMs: number;
  readonly #attempts = new Set<Attempt>();
  /** The claims and attempts under way. */
  readonly #work = new Set<Promise<void>>();
  readonly #watchBackoff = new Backoff(50, 2000);
  #answers: ChangingAnswers<{ readonly value: DueAnswer }> | null = null;
  #watchTimer: TimerHandle | null = null;
  #timer: TimerHandle | null = null;
  #phase: 'running' | 'draining' | 'stopped' = 'running';

  constructor(init: JobRunnerInit) {
    const { targets, code, random } = init;
    this.#init = init;
    this.#requests = new JobRequests(init);
    this.#takeoverMs = TAKEOVER_MS + random.below(TAKEOVER_MS);
    const runnable = [...targets].filter(
      ([, { kind, name }]) => kind === 'update' || Object.hasOwn(code, name),
    );
    this.#queues = [PLAN, ...runnable.map(([name]) => name)].map((name) => new Queue(name));
  }

  start(): void {
    void this.#watch()
      .catch((error: unknown) => this.#report(error))
      .then(() => {
        if (this.#phase !== 'running') return;
        const pauseMs = this.#watchBackoff.nextDoubling();
        this.#watchTimer = this.#init.scheduler.after(pauseMs, () => this.start());
      });
  }

  /** The watch has the dependencies and the id of the earlier cluster. */
  onClusterLeft(): void {
    void this.#answers?.return();
    this.#onAnswer(null);
  }

  /** Claims no further job, gives the running jobs a moment, and returns the rest to the queue. */
  async drain(): Promise<void> {
    if (this.#phase !== 'running') return;
    this.#end('draining');
    await this.#idleWithin(GRACE_MS);
    this.stop();
    await this.#idleWithin(RELEASE_MS);
  }

  stop(): void {
    this.#end('stopped');
    for (const attempt of this.#attempts) attempt.interrupt();
  }

  /** For a test that moves the clock: returns the earliest due time, once this runner has no work under way. */
  async nextDueMs(): Promise<number> {
    while (this.#work.size > 0) await Promise.all(this.#work);
    const answer = (await this.#requests.query(JOBS_DUE, this.#question())) as DueAnswer;
    this.#onAnswer(answer);
    return Math.min(...(answer ?? []).map(({ atMs }) => atMs ?? Infinity));
  }

  #end(phase: 'draining' | 'stopped'): void {
    this.#phase = phase;
    this.#timer?.cancel();
    this.#watchTimer?.cancel();
    void this.#answers?.return();
  }

  async #idleWithin(ms: number): Promise<void> {
    const late = Promise.withResolvers<boolean>();
    const timer = this.#init.scheduler.after(ms, () => late.resolve(true));
    while (this.#work.size > 0)
      if ((await Promise.race([late.promise, Promise.all(this.#work)])) === true) break;
    timer.cancel();
  }

  async #watch(): Promise<void> {
    const { frontend, scheduler, problems } = this.#init;
    this.#answers = new ChangingAnswers({
      scheduler,
      follow: (onMove) => frontend.follow(onMove, WATCH_ID),
      ask: async (waitedMs) => {
        const asked = this.#requests.watch(JOBS_DUE, this.#question(), { id: WATCH_ID, waitedMs });
        return { value: (await asked) as DueAnswer };
      },
    });
    for await (const { value } of this.#answers) {
      this.#watchBackoff.reset();
      this.#onAnswer(value);
      if (value !== null) continue;
      const words =
        'this cluster comes from a backup, so it runs no jobs until "hearsay jobs resume"';
      problems.tell({ level: 'warn', place: JOBS_DUE, words, line: words });
    }
  }

  #question(): { names: string[]; restoredId: string } {
    return { names: this.#queues.map(({ name }) => name), restoredId: this.#restoredId() };
  }

  /** Throws while the cluster is unknown, because it may turn out to be a restored one. */
  #restoredId(): string {
    const { clusterId } = this.#init.frontend;
    if (clusterId !== UNKNOWN_CLUSTER) return restoredIdOf(clusterId);
    throw new HearsayError('UNAVAILABLE', 'this front end knows no cluster yet');
  }

  #onAnswer(answer: DueAnswer): void {
    for (const [at, queue] of this.#queues.entries()) {
      const due = answer?.[at] ?? NOT_DUE;
      if (isSameJson(due, queue.due)) continue;
      queue.due = due;
      queue.changedAtMs = this.#init.scheduler.monotonicMs();
      queue.notBeforeMs = 0;
      queue.backoff.reset();
    }
    this.#look();
  }

  #look(): void {
    this.#timer?.cancel();
    if (this.#phase !== 'running') return;
    let sleepMs = Infinity;
    for (const queue of this.#queues) {
      const waitMs = this.#waitMsOf(queue);
      if (waitMs <= 0) this.#track(this.#claim(queue));
      else sleepMs = Math.min(sleepMs, waitMs);
    }
    if (sleepMs === Infinity) return;
    this.#timer = this.#init.scheduler.after(Math.min(sleepMs, LONGEST_SLEEP_MS), () =>
      this.#look(),
    );
  }

  #waitMsOf({ due, isClaiming, hasRoom, changedAtMs, notBeforeMs }: Queue): number {
    if (isClaiming || due.atMs === null) return Infinity;
    const { frontend, scheduler, name } = this.#init;
    const isOwn = due.runner === '' || due.runner === name;
    if (isOwn && hasRoom) return 0;
    // A claim's write time is never before the latest write time.
    const { clockMs, latest } = frontend.stamps;
    const dueInMs = due.atMs - Math.max(clockMs, latest.physicalMs);
    const nowMs = scheduler.monotonicMs();
    const turnInMs = isOwn ? dueInMs : Math.max(dueInMs, changedAtMs - nowMs) + this.#takeoverMs;
    return Math.max(turnInMs, notBeforeMs - nowMs);
  }

  async #claim(queue: Queue): Promise<void> {
    const { scheduler, name: runner } = this.#init;
    queue.isClaiming = true;
    queue.hasRoom = false;
    // A claim that takes a job changes the watched answer, which ends this pause.
    queue.notBeforeMs = scheduler.monotonicMs() + queue.backoff.nextDoubling();
    try {
      const args = { name: queue.name, runner, restoredId: this.#restoredId() };
      const claim = (await this.#requests.update(JOBS_CLAIM, args)) as Claim;
      // A restored cluster may have replaced the cluster for which the claim was meant.
      if (this.#restoredId() === args.restoredId) this.#begin(queue, claim);
    } catch (error) {
      this.#report(error);
    }
    queue.isClaiming = false;
  }

  #begin(queue: Queue, { lease, jobs, hasBacklog }: Claim): void {
    queue.hasBacklog = hasBacklog;
    const target = this.#init.targets.get(queue.name);
    if (target === undefined || this.#phase === 'stopped') return;
    const init = { ...this.#init, requests: this.#requests };
    for (const job of jobs) {
      const attempt = new Attempt(init, target, job, lease);
      this.#attempts.add(attempt);
      this.#track(
        attempt.done.then(() => {
          this.#attempts.delete(attempt);
          queue.hasRoom = queue.hasBacklog;
        }),
      );
    }
  }

  #track(work: Promise<void>): void {
    const tracked = work.then(() => {
      this.#work.delete(tracked);
      // The attempts that end in one turn then share one claim.
      this.#init.scheduler.soon(() => this.#look());
    });
    this.#work.add(tracked);
  }

  #report(error: unknown): void {
    if (error instanceof HearsayError && mayRetryRequest(error.code)) return;
    const words = failureText(error);
    const line = `jobs wait, which is normal until every replica runs a build with jobs: ${words}`;
    this.#init.problems.tell({ level: 'warn', place: JOBS_CLAIM, words, line });
  }
}
