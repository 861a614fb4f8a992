/** Follows the file of `--jobs` for `hearsay up --watch`, and tries each version before the front ends get it. */

import { resolve } from 'node:path';
import { thrownText } from '../../base/errors.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { type JobFlags, openJobs } from '../jobs/open-jobs.js';
import type { Compilation } from '../service-file/compile.js';
import { followSources } from './sources.js';

const codeOf = (compilation: Compilation | null): string | null =>
  compilation !== null && 'compiled' in compilation ? compilation.compiled.code : null;

export class FollowedJobs {
  readonly #flags: JobFlags;
  #latest: Compilation | null = null;
  #runningCode: string | null = null;

  constructor(flags: JobFlags) {
    this.#flags = flags;
  }

  /** Whether the front ends have started with the saved code. */
  get areRunning(): boolean {
    return codeOf(this.#latest) === this.#runningCode;
  }

  /** Resolves after the first compilation, and reports each later one. */
  async follow(scheduler: Scheduler, onChange: () => void): Promise<void> {
    const { jobsFile } = this.#flags;
    if (jobsFile === undefined) return;
    await new Promise<void>((done, fail) => {
      followSources(resolve(jobsFile), [], scheduler, (compilation) => {
        this.#latest = compilation;
        done();
        onChange();
      }).catch(fail);
    });
    this.onStart();
  }

  onStart(): void {
    this.#runningCode = codeOf(this.#latest);
  }

  /** Returns why a front end could not start with the saved code and these jobs, or null. */
  async problemWith(names: readonly string[]): Promise<string | null> {
    try {
      (await openJobs(this.#flags, names, async () => this.#latest as Compilation))[
        Symbol.dispose
      ]();
      return null;
    } catch (error) {
      return thrownText(error);
    }
  }
}
