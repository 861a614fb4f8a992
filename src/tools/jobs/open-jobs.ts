/** Turns `--jobs FILE` into functions that run in a child process, outside the limits of service code. */

import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { HearsayError, thrownText } from '../../base/errors.js';
import type { Service } from '../../engine/service/define.js';
import type { JobCode } from '../../engine/service/index.js';
import type { Compilation } from '../service-file/compile.js';
import { compileOnce } from '../service-file/own-service.js';
import type { JobProcess } from './job-process.js';

export interface JobFlags {
  readonly jobsFile?: string | undefined;
  readonly hasJobsElsewhere: boolean;
}

export interface OpenJobs extends Disposable {
  readonly code: JobCode;
}

/** Returns the names of the jobs that need a function. */
export const jobNamesOf = ({ jobs }: Service): string[] => [
  ...new Set(jobs?.targets.values().flatMap(({ kind, name }) => (kind === 'job' ? [name] : []))),
];

/** Rejects with HearsayError INVALID if the file is broken, or if a job would wait for a function that no process has. */
export async function openJobs(
  { jobsFile, hasJobsElsewhere }: JobFlags,
  wanted: readonly string[],
  compile: (file: string) => Promise<Compilation> = compileOnce,
): Promise<OpenJobs> {
  const expectAll = (names: readonly string[], remedy: string): void => {
    const lacking = wanted.filter((name) => !names.includes(name));
    if (lacking.length === 0 || hasJobsElsewhere) return;
    throw new HearsayError(
      'INVALID',
      `the service declares the ${lacking.length === 1 ? 'job' : 'jobs'} ${lacking.join(', ')}, but has no code to run: ` +
        `${remedy}, or pass --jobs-elsewhere if another front end has that code`,
    );
  };
  if (jobsFile === undefined) {
    expectAll([], 'pass --jobs FILE');
    return { code: {}, [Symbol.dispose]() {} };
  }
  const file = resolve(jobsFile);
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true)
    throw new HearsayError(
      'INVALID',
      `there is no file ${file}: --jobs takes the path of a module that exports the functions of the jobs`,
    );
  const unloadable = (why: string): HearsayError =>
    new HearsayError('INVALID', `cannot load the jobs in ${file}: ${why}`);
  // A process that replaces a crashed one must run the same code, although a release may have changed the files.
  const compilation = await compile(file);
  if ('problem' in compilation) throw unloadable(compilation.problem);
  const { JobProcess } = await import('./job-process.js');
  let current: JobProcess = new JobProcess(compilation.compiled);
  const names = await current.loaded.catch((error: unknown) => {
    throw unloadable(thrownText(error));
  });
  using ending = new DisposableStack();
  ending.defer(() => current.end());
  expectAll(names, `add each function to the default export of ${file}`);
  const functionOf =
    (name: string): JobCode[string] =>
    (args, context) => {
      if (!current.isUsable) current = new JobProcess(compilation.compiled);
      return current.run(name, args, context);
    };
  const code = Object.fromEntries(names.map((name) => [name, functionOf(name)]));
  return Object.assign(ending.move(), { code });
}
