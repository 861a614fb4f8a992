/** Runs one attempt of a claimed job: renews its lease, passes on its requests, and records its end (rule N25). */

import { HearsayError } from '../../../base/errors.js';
import {
  type ClaimedJob,
  type Held,
  JOB_READ,
  JOB_STEP,
  type JobStep,
  type JobTarget,
  LEASE_LOST,
} from '../../../base/jobs.js';
import { LIMITS } from '../../../base/limits.js';
import { failureText, faultWords } from '../../../base/text/failure-text.js';
import type { JobCode, JobContext } from '../../../engine/service/index.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { ProblemLog } from '../../../platform/runtime/problem-log.js';
import type { JobRequests } from './requests.js';

export interface AttemptInit {
  readonly scheduler: Scheduler;
  readonly requests: JobRequests;
  readonly problems: Pick<ProblemLog, 'tell'>;
  readonly code: JobCode;
}

const RENEWAL_MS = LIMITS.jobLeaseMs / 3;

const STOPPING = new Error('the front end is stopping');

const isLost = (error: unknown): boolean =>
  error instanceof HearsayError && error.code === 'REFUSED' && error.message === LEASE_LOST;

export class Attempt {
  /** Never rejects. */
  readonly done: Promise<void>;
  readonly #init: AttemptInit;
  readonly #target: JobTarget;
  readonly #job: ClaimedJob;
  readonly #held: Held;
  readonly #abort = new AbortController();
  /** The job's requests run in order, so that its end cannot overtake a `finish` that it has not awaited. */
  #queue: Promise<unknown> = Promise.resolve();
  #renewal: TimerHandle | null = null;
  #isFinishing = false;
  #hasFinished = false;

  constructor(init: AttemptInit, target: JobTarget, job: ClaimedJob, lease: string) {
    this.#init = init;
    this.#target = target;
    this.#job = job;
    this.#held = { key: job.key, id: job.id, lease };
    this.done = this.#run().catch((error: unknown) => this.#onFailure(error));
  }

  /** Returns a running job to the queue, without counting this attempt. */
  interrupt(): void {
    this.#abort.abort(STOPPING);
  }

  async #run(): Promise<void> {
    const isUpdate = this.#target.kind === 'update';
    if (!isUpdate) await this.#runCode();
    if (!this.#hasFinished) await this.#step({ action: 'finish', runs: isUpdate });
  }

  async #runCode(): Promise<void> {
    const { scheduler, code } = this.#init;
    const { name, timeoutMs } = this.#target;
    const { signal } = this.#abort;
    const aborted = new Promise((_, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason as Error));
    });
    const timeout = scheduler.after(timeoutMs, () =>
      this.#abort.abort(new Error(`it ran longer than its timeoutMs of ${timeoutMs}`)),
    );
    this.#renewLater();
    const run = async (): Promise<void> => {
      await code[name]?.(this.#target.parse(this.#job.args), this.#context());
      await this.#queue;
    };
    try {
      await Promise.race([aborted, run()]);
    } finally {
      timeout.cancel();
      this.#renewal?.cancel();
    }
  }

  #context(): JobContext {
    const { idempotencyKey, attempt, user, atMs } = this.#job;
    const callOf = (name: string, args: unknown = {}) => ({ name, args: JSON.stringify(args) });
    return {
      idempotencyKey,
      attempt,
      user,
      atMs,
      signal: this.#abort.signal,
      query: (name, args) =>
        this.#inTurn(() =>
          this.#init.requests.query(JOB_READ, { ...this.#held, ...callOf(name, args) }),
        ),
      update: (name, args) =>
        this.#inTurn(() => this.#step({ action: 'renew', runs: true, ...callOf(name, args) })),
      finish: (name, args) =>
        this.#inTurn(async () => {
          this.#isFinishing = true;
          try {
            const result = await this.#step({
              action: 'finish',
              runs: true,
              ...callOf(name, args),
            });
            this.#hasFinished = true;
            return result;
          } finally {
            this.#isFinishing = false;
          }
        }),
    };
  }

  #inTurn(request: () => Promise<unknown>): Promise<unknown> {
    const result = this.#queue.then(() => {
      if (this.#hasFinished)
        throw new HearsayError('INVALID', 'the job has ended: make `finish` its last request');
      this.#abort.signal.throwIfAborted();
      return request();
    });
    this.#queue = result.catch((error: unknown) => this.#abortIfLost(error));
    return result;
  }

  #renewLater(): void {
    this.#renewal = this.#init.scheduler.after(RENEWAL_MS, () => {
      if (this.#hasFinished) return;
      this.#renewLater();
      this.#step({ action: 'renew', args: '' }).catch((error: unknown) => this.#abortIfLost(error));
    });
  }

  /** A renewal may meet the job's own end. */
  #abortIfLost(error: unknown): void {
    if (isLost(error) && !this.#isFinishing && !this.#hasFinished) this.#abort.abort(error);
  }

  async #onFailure(error: unknown): Promise<void> {
    const { id, attempt } = this.#job;
    const { name } = this.#target;
    if (isLost(error)) return;
    if (!this.#hasFinished) {
      const action = error === STOPPING ? 'release' : 'fail';
      try {
        await this.#step({ action, error: failureText(error) });
      } catch {
        // The job is cancelled, or its lease ends by itself.
        return;
      }
    }
    if (error === STOPPING) return;
    const words = error instanceof HearsayError ? error.message : faultWords(error);
    const when = this.#hasFinished ? 'after its `finish`' : `in attempt ${attempt}`;
    const line = `the job ${name} (${id}) failed ${when}: ${words}`;
    this.#init.problems.tell({ level: 'warn', place: name, words, line }, 'service');
  }

  #step(fields: Pick<JobStep, 'action'> & Partial<JobStep>): Promise<unknown> {
    const { args, user } = this.#job;
    const { name } = this.#target;
    const step: JobStep = { ...this.#held, runs: false, name, args, user, error: '', ...fields };
    const isPatient = step.runs || step.action !== 'renew';
    return this.#init.requests.update(JOB_STEP, step, { isPatient });
  }
}
