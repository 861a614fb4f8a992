/**
 * `npm run bench`: how fast the service is, measured on processes as they are in use. Only this file
 * reads the command line and sets the exit status: 0 measured, 1 measured with errors, 2 wrong flags,
 * 3 could not measure, 130 interrupted.
 */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { HearsayError, thrownText } from '../src/base/errors.js';
import { END_SIGNALS } from '../src/tools/cli/surroundings.js';
import { type BenchOptions, helpText, readFlags } from './flags.js';
import { measureBeside, statusOf } from './beside/beside.js';
import { reportBeside } from './beside/beside-report.js';
import { compare } from './compare.js';
import { reportComparison } from './compare-report.js';
import { chartOf as growthChart } from './growth/growth-charts.js';
import { type Growth, type GrowthInit, measureGrowth } from './growth/growth.js';
import { describeMachine, type Machine } from './machine.js';
import { type BenchInit, measureCluster } from './measure.js';
import { runMicro } from './micro.js';
import { chartOf as overloadChart } from './overload/overload-charts.js';
import { measureOverload } from './overload/overload.js';
import type { Chart } from './plots/chart.js';
import { savePlots } from './plots/folder.js';
import { linesOf } from './plots/tables.js';
import { PROFILE_FOLDER } from './profile.js';
import { hasFailures, reportRegions } from './regions/regions-report.js';
import { measureRegions } from './regions/regions.js';
import { header, report, sourceOf } from './report.js';
import type { RunResult } from './result.js';
import {
  summarizeBeside,
  summarizeFeature,
  summarizeGrowth,
  summarizeOverload,
  summarizeRegions,
} from './summaries.js';
import { markdownOf, type Table } from './table.js';

const INTERRUPTED = 130;
/** Why a run ended that a signal ended. */
const INTERRUPTION = new Error('interrupted');

const say = (line: string): void => void process.stderr.write(`${line}\n`);

async function runCluster(options: BenchOptions): Promise<number> {
  const interruption = new AbortController();
  // Also a second time: it would leave behind whatever the first has not ended yet.
  for (const name of END_SIGNALS) process.on(name, () => interruption.abort(INTERRUPTION));
  // Whatever goes wrong where nobody waits for it, such as output that has no reader any more: servers
  // that know nothing of this process would outlive it.
  process.on('uncaughtException', (error) => interruption.abort(error));
  const parent = resolve(options.data ?? tmpdir());
  mkdirSync(parent, { recursive: true });
  const data = mkdtempSync(join(parent, 'hearsay-bench-'));
  try {
    return await measureAndReport(options, data, interruption.signal);
  } catch (error) {
    const { signal } = interruption;
    if (!signal.aborted) throw error;
    if (signal.reason !== INTERRUPTION) throw signal.reason as Error;
    say('interrupted');
    return INTERRUPTED;
  } finally {
    rmSync(data, { recursive: true, force: true });
  }
}

async function measureAndReport(
  given: BenchOptions,
  data: string,
  signal: AbortSignal,
): Promise<number> {
  const profile = given.profile === null ? null : resolve(given.profile);
  if (profile !== null) loadProfiler(profile);
  const options = { ...given, profile };
  const machine = await describeMachine(data);
  const print = options.json.kind === 'stdout' ? say : (line: string) => console.log(line);
  for (const line of header({ machine, options })) print(line);
  const init = { options, data, say, signal };
  const { told, tables, results, status } = await measure(init, machine);
  for (const line of ['', ...told, ...tables.flatMap((table) => ['', ...markdownOf(table)])])
    print(line);
  const document = JSON.stringify({ version: version(), machine, options, ...results }, null, 2);
  if (options.json.kind === 'stdout') console.log(document);
  if (options.json.kind === 'file') writeFileSync(options.json.path, `${document}\n`);
  return status;
}

interface Outcome {
  /** For people. */
  readonly told: readonly string[];
  /** For docs/operating/performance.md. */
  readonly tables: readonly Table[];
  /** For programs. */
  readonly results: Readonly<Record<string, unknown>>;
  readonly status: number;
}

async function measure(init: BenchInit, machine: Machine): Promise<Outcome> {
  const { options } = init;
  if (options.beside !== null) {
    const beside = await measureBeside({ ...init, peers: options.beside });
    return {
      told: reportBeside(beside),
      tables: summarizeBeside(beside),
      results: { beside },
      status: statusOf(beside),
    };
  }
  if (options.compare !== null) {
    const comparisons = await compare({ ...init, compared: options.compare });
    const runs = comparisons.flatMap(({ on, off }) => [...on, ...off]);
    const told = reportComparison(options.compare, comparisons);
    const tables = [summarizeFeature(options.compare, comparisons)];
    return { told, tables, results: { comparisons }, status: hasErrors(runs) ? 1 : 0 };
  }
  if (options.regions) {
    const regions = await measureRegions(init);
    return {
      told: reportRegions(regions),
      tables: [summarizeRegions(regions)],
      results: { regions },
      status: hasFailures(regions) ? 1 : 0,
    };
  }
  if (options.growth !== null) return grow({ ...init, axes: options.growth }, machine);
  if (options.overload) {
    const overload = await measureOverload(init);
    const runs = overload.points.map(({ run }) => run);
    const chart = overloadChart(overload, sourceOf({ machine, options, runs }));
    // Errors are what it is about.
    return {
      told: plot(chart, options),
      tables: [summarizeOverload(overload)],
      results: { overload },
      status: 0,
    };
  }
  const runs = await measureCluster(init);
  return {
    told: report({ machine, options, runs }),
    tables: [],
    results: { runs },
    status: hasErrors(runs) ? 1 : 0,
  };
}

async function grow(init: Omit<GrowthInit, 'onGrown'>, machine: Machine): Promise<Outcome> {
  const { options, axes } = init;
  const told: string[] = [];
  const onGrown = (growth: Growth): void => {
    const runs = growth.points.map(({ run }) => run);
    told.push(...plot(growthChart(growth, sourceOf({ machine, options, runs })), options));
  };
  const growth = await measureGrowth({ ...init, onGrown });
  const runs = growth.flatMap(({ points }) => points.map(({ run }) => run));
  const isFlawed = growth.length < axes.length || hasErrors(runs);
  return { told, tables: [summarizeGrowth(growth)], results: { growth }, status: isFlawed ? 1 : 0 };
}

/** Draws it where that is wanted, and tells its figures. */
function plot(chart: Chart, { plots }: BenchOptions): string[] {
  if (plots !== null) savePlots(plots, [chart]);
  return [...linesOf(chart), ''];
}

const hasErrors = (runs: readonly RunResult[]): boolean => runs.some(({ errors }) => errors > 0);

/** Every process that is started from now on can profile itself. */
function loadProfiler(folder: string): void {
  mkdirSync(folder, { recursive: true });
  const preload = new URL('profile-preload.js', import.meta.url).href;
  process.env[PROFILE_FOLDER] = folder;
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${preload}`.trim();
}

function version(): string {
  const text = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}

async function main(words: readonly string[]): Promise<number> {
  const command = readFlags(words);
  switch (command.kind) {
    case 'help':
      console.log(helpText());
      return 0;
    case 'micro':
      await runMicro((line) => console.log(line));
      return 0;
    case 'cluster':
      return runCluster(command.options);
  }
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  say(thrownText(error));
  process.exitCode = error instanceof HearsayError && error.code === 'INVALID' ? 2 : 3;
}
