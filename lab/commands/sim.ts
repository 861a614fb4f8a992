import { flag, toggle, usageError } from '../../src/platform/flags/options.js';
import { oneOf, seed, wholeNumber } from '../../src/platform/flags/values.js';
import { command, JSON_OUTPUT } from '../../src/tools/cli/command.js';
import { EVENT_FORMATS } from '../../src/platform/observe/formatter.js';

/** More threads are no faster, and each thread holds a database for every simulated replica. */
const JOBS_MAX = 64;

export const simCommand = command({
  about: 'simulates clusters under faults in virtual time and checks the guarantees',
  notes: ['Exit status: 0 if all guarantees held, 1 if a seed failed.'],
  options: {
    from: flag('--seed N', 'the seed, which determines the whole run', seed).default(1),
    seeds: flag(
      '--seeds COUNT',
      'number of seeds to run, starting at --seed',
      wholeNumber(1, 10_000_000),
    ).default(1),
    only: flag(
      '--only KIND',
      'count and run only the seeds that have this',
      oneOf(['homes', 'branches', 'imports']),
    ).default(null),
    hasKey: toggle('--key', 'use a cluster key also in seeds without branches'),
    jobs: flag(
      '--jobs N',
      'number of threads, by default one for each processor',
      wholeNumber(1, JOBS_MAX),
    ).default(null),
    keepGoing: toggle('--keep-going', 'continue after a failed seed'),
    trace: toggle('--trace', 'print the events of one seed'),
    format: flag('--format', 'like --trace, in this format', oneOf(EVENT_FORMATS)),
    history: flag(
      '--history FILE',
      'write the client history of one seed, for "hearsay check"',
    ).default(null),
    json: JSON_OUTPUT,
  },

  check({ seeds }, given) {
    const forOneSeed = ['--trace', '--format', '--history'].find((name) => given.has(name));
    if (seeds === 1 || forOneSeed === undefined) return;
    throw usageError(`${forOneSeed} is for one seed, not for --seeds ${seeds}`);
  },

  async run(options, { stdout, stderr, scheduler }) {
    const { runSim } = await import('../sim/run-seeds.js');
    const trace = options.format ?? (options.trace ? 'text' : null);
    return runSim({ ...options, trace }, { stdout, stderr, nowMs: () => scheduler.monotonicMs() });
  },
});
