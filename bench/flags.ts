/** The command line of `npm run bench`. */

import { helpText as helpOf } from '../src/platform/flags/help.js';
import {
  flag,
  type Given,
  readValues,
  toggle,
  usageError,
  type Values,
} from '../src/platform/flags/options.js';
import { splitWords } from '../src/platform/flags/split.js';
import {
  listOf,
  oneOf,
  onOrOff,
  seed,
  type ValueType,
  wholeNumber,
} from '../src/platform/flags/values.js';
import { AXIS_NAMES, type AxisName, MOST } from './growth/axes.js';
import {
  BESIDE_NAMES,
  BESIDE_RUNS,
  COMPARED,
  planRuns,
  type Run,
  SHAPES,
  WORKLOAD_NAMES,
  type WorkloadName,
} from './plan.js';

/** Where the results go as JSON, besides the table. */
export type JsonPlace =
  | { readonly kind: 'nowhere' }
  /** The table goes to standard error then. */
  | { readonly kind: 'stdout' }
  | { readonly kind: 'file'; readonly path: string };

export type BenchCommand =
  | { readonly kind: 'help' }
  | { readonly kind: 'micro' }
  | { readonly kind: 'cluster'; readonly options: BenchOptions };

export const SECONDS = 3;
const SECONDS_MAX = 600;
/** Each request of the single shape has a connection; the front end takes not many more. */
const IN_FLIGHT_MAX = 1000;
const DRIVERS_MAX = 8;
const TURNS_MAX = 1000;

const jsonPlace: ValueType<JsonPlace> = {
  parse: (path) => (path === '' ? { kind: 'stdout' } : { kind: 'file', path }),
};

const FLAGS = {
  seconds: flag(
    '--seconds N',
    'length of each measurement; CPU time with --compare and --beside',
    wholeNumber(1, SECONDS_MAX),
  ).default(SECONDS),
  inFlight: flag(
    '--in-flight N,…',
    'concurrent requests (default 1,16,64,256; 64 with --beside)',
    listOf(wholeNumber(1, IN_FLIGHT_MAX)),
  ),
  only: flag(
    '--only NAME,…',
    `workloads: ${WORKLOAD_NAMES.join(', ')} (default all; updates,causal,fresh with --beside); ` +
      'with --growth, what grows',
  ),
  shape: flag(
    '--sessions',
    'one session for each request, 4 pipelined sessions, or one session that does not await its calls',
    oneOf(SHAPES),
  ).default(null),
  gossipLog: flag('--gossip-log', 'write the event log in all processes', onOrOff).default('off'),
  serve: toggle('--serve', 'run three "hearsay serve" instead of three replicas and a front end'),
  http: toggle('--http', 'send requests over HTTP instead of through the library'),
  compare: flag(
    '--compare',
    'measure the cost of a feature on two clusters in turn; extras are event log, page and metrics',
    oneOf(COMPARED),
  ).default(null),
  beside: flag(
    '--beside NAME,…',
    `put the same load on a merged table or other stores in turn: ${BESIDE_NAMES.join(', ')}`,
    listOf(oneOf(BESIDE_NAMES)),
  ).default(null),
  growth: toggle(
    '--growth',
    `measure the cost of an update as these grow: ${AXIS_NAMES.join(', ')}`,
  ),
  most: flag('--most N', 'with --growth: stop growing at N', wholeNumber(1, MOST)).default(MOST),
  overload: toggle('--overload', "send updates at 0.5 to 4 times the cluster's capacity"),
  regions: toggle('--regions', 'measure latency in three distant regions, beside etcd'),
  plots: flag(
    '--plots DIR',
    'with --growth or --overload: folder for plots and their data',
  ).default(null),
  turns: flag(
    '--turns N',
    'measurements of each side of a comparison, by default 9, or 5 with --beside',
    wholeNumber(1, TURNS_MAX),
  ),
  drivers: flag('--drivers N', 'number of client processes', wholeNumber(1, DRIVERS_MAX)).default(
    1,
  ),
  seed: flag('--seed N', 'seed for the random keys', seed).default(1),
  data: flag(
    '--data DIR',
    'folder for the data during the run (default: a temporary folder)',
  ).default(null),
  profile: flag(
    '--profile DIR',
    'save a CPU profile of every process, and print a summary',
  ).default(null),
  json: flag('--json [FILE]', 'write the results as JSON to FILE or standard output', jsonPlace),
  micro: toggle('--micro', 'measure codec, digest, replica core and kv alone, in one thread'),
};

export interface BenchOptions
  extends Required<Omit<Values<typeof FLAGS>, 'only' | 'growth' | 'micro'>> {
  readonly runs: readonly Run[];
  readonly workloads: readonly WorkloadName[];
  /** The axes to grow, one after another. Null without `--growth`. */
  readonly growth: readonly AxisName[] | null;
}

/** What is left out, for a comparison takes its time. */
const BY_DEFAULT = {
  alone: { inFlight: [1, 16, 64, 256], only: WORKLOAD_NAMES.join(','), turns: 9 },
  beside: { inFlight: [64], only: 'updates,causal,fresh', turns: 5 },
} as const;

/** Throws HearsayError INVALID, with a message for people. */
export function readFlags(words: readonly string[]): BenchCommand {
  const given = splitWords('bench', FLAGS, words);
  if (given.has('--help')) return { kind: 'help' };
  const { only, growth, micro, ...values } = readValues(FLAGS, given);
  if (micro && given.size > 1) throw usageError('--micro takes no other flags');
  if (micro) return { kind: 'micro' };
  checkMode(given);
  const { only: usualWorkloads, ...defaults } =
    BY_DEFAULT[values.beside === null ? 'alone' : 'beside'];
  const options: Omit<BenchOptions, 'runs'> = {
    ...defaults,
    json: { kind: 'nowhere' },
    ...values,
    workloads: growth ? ['updates'] : choose(only ?? usualWorkloads, WORKLOAD_NAMES),
    growth: growth ? choose(only ?? AXIS_NAMES.join(','), AXIS_NAMES) : null,
  };
  const isSelected = ['--only', '--in-flight', '--sessions'].some((name) => given.has(name));
  const runs = options.beside === null || isSelected ? planRuns(options) : BESIDE_RUNS;
  if (options.beside?.includes('merged') === true) {
    if (!options.serve) throw usageError('--beside merged needs --serve');
    if (options.workloads.includes('forced'))
      throw usageError('a merged table has no forced updates: remove forced from --only');
  }
  return { kind: 'cluster', options: { ...options, runs } };
}

const choose = <Name extends string>(list: string, names: readonly Name[]): readonly Name[] =>
  listOf(oneOf(names)).parse(list, '--only');

/** Measurements of their own kind, with the flags that mean nothing there. */
const MODES: Readonly<Record<string, readonly string[]>> = {
  compare: ['http', 'serve', 'profile', 'drivers', 'gossip-log', 'most', 'plots'],
  beside: ['profile', 'drivers', 'gossip-log', 'most', 'plots'],
  growth: ['http', 'serve', 'drivers', 'sessions', 'in-flight', 'turns'],
  regions: [
    'serve',
    'profile',
    'drivers',
    'gossip-log',
    'sessions',
    'in-flight',
    'turns',
    'only',
    'most',
    'plots',
    'seed',
  ],
  overload: ['http', 'drivers', 'sessions', 'in-flight', 'turns', 'only', 'most'],
};

function checkMode(given: Given): void {
  const [mode, other] = Object.keys(MODES).filter((name) => given.has(`--${name}`));
  if (other !== undefined) {
    throw usageError(`--${mode} and --${other} are two measurements: choose one of them`);
  }
  const unfit = (mode === undefined ? ['most', 'plots'] : (MODES[mode] ?? [])).find((name) =>
    given.has(`--${name}`),
  );
  if (unfit === undefined) return;
  throw mode === undefined
    ? usageError(`--${unfit} goes with --growth${unfit === 'plots' ? ' or --overload' : ''}`)
    : usageError(`--${mode} sets up its clusters by itself, and takes no --${unfit}`);
}

export const helpText = (): string =>
  helpOf('npm run bench --', FLAGS, [
    'Starts 3 replicas and a front end as separate processes with their data on disk, and measures ' +
      'them through the client library. Needs Linux, because it reads /proc.',
    'Without --only, --in-flight and --sessions, --beside measures the rows of docs/operating/performance.md.',
  ]);
