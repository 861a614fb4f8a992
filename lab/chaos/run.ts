/** One run from its empty folder to its result: whatever happens, no process is left. */

import { join } from 'node:path';
import { LonePostgres } from '../../bench/beside/lone-postgres.js';
import { usageError } from '../../src/platform/flags/options.js';
import { Campaign, type ChaosResult } from './campaign.js';
import { ChaosCluster } from './cluster.js';
import { writeInitialData } from './initial-data.js';
import type { ChaosOptions } from './options.js';
import { OutsideServer } from './outside-server.js';
import type { ProgressLine } from './progress.js';
import { CHAOS_SERVICES } from './services.js';
import { Story } from './story.js';

export interface ChaosInit {
  readonly options: ChaosOptions;
  /** An empty folder for data, logs, the story and, when something was wrong, the history. */
  readonly folder: string;
  readonly progress: ProgressLine;
  /** Ends the run early. */
  readonly signal: AbortSignal;
}

/**
 * Never throws for what goes wrong in the cluster: that is in the result. Rejects with the signal's
 * reason when it was ended early.
 */
export async function runChaos(init: ChaosInit): Promise<ChaosResult> {
  const { replicas, states: kinds } = init.options;
  const postgres = kinds.includes('postgres') ? await startPostgres() : null;
  const flags = { memory: undefined, disk: 'disk', postgres: postgres?.url };
  const states = new Map<string, string>();
  for (let index = 0; index < replicas; index++) {
    const state = flags[kinds[index % kinds.length] ?? 'memory'];
    if (state !== undefined) states.set(`rm-${index + 1}`, state);
  }
  try {
    return await runCampaign(init, states);
  } finally {
    await postgres?.close();
  }
}

async function startPostgres(): Promise<LonePostgres> {
  const postgres = await LonePostgres.start();
  if (postgres === null) throw usageError('--states postgres needs PostgreSQL; install it');
  return postgres;
}

async function runCampaign(
  init: ChaosInit,
  states: ReadonlyMap<string, string>,
): Promise<ChaosResult> {
  const { options, folder, progress } = init;
  const { replicas, frontends, clients, service, secure: isSecure, serve: isServe } = options;
  const story = new Story(join(folder, 'story.log'));
  const problems: string[] = [];
  const failure = new AbortController();
  const onProblem = (problem: string): void => {
    problems.push(problem);
    story.note(`PROBLEM ${problem}`);
    failure.abort(new Error('something was wrong'));
  };
  // What comes after something was wrong proves nothing more.
  const signal = AbortSignal.any([init.signal, failure.signal]);
  const { initial, outside, file } = CHAOS_SERVICES[service];
  const importFrom = initial === null ? null : join(folder, 'initial');
  if (initial !== null && importFrom !== null) writeInitialData(importFrom, initial);
  const outsideServer = outside === null ? null : await OutsideServer.listen(outside);
  const cluster = await ChaosCluster.open({
    ...{ replicas, frontends, clients, isSecure, isServe, states, folder, importFrom },
    service: file ?? service,
    keepsHistory: options.changes,
    frontendWords: outsideServer?.words ?? [],
    watch: { note: (what) => story.note(what), onProblem },
  });
  const killNow = (): void => cluster.killNow();
  process.once('exit', killNow);
  const campaign = new Campaign({ options, cluster, story, progress, onProblem, signal });
  try {
    await campaign.play();
  } catch (error) {
    init.signal.throwIfAborted();
    if (!failure.signal.aborted) onProblem(`the run ended early: ${wordsOf(error)}`);
  } finally {
    progress.end();
    await campaign.stop();
    await cluster.close();
    await outsideServer?.close();
    process.removeListener('exit', killNow);
  }
  return campaign.result(problems);
}

const wordsOf = (error: unknown): string =>
  error instanceof Error ? (error.stack ?? error.message) : String(error);
