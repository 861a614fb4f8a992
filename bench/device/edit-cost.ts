/** Measures the servers' CPU time for an edit while 20 users follow a workspace, with rows or with watched queries. */

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../lab/processes/until.js';
import type { Client } from '../../src/client/api.js';
import { onDevice } from 'hearsay/device';
import { openStore, type Store } from 'hearsay/offline';
import { showSpread, spreadOf } from '../compare-report.js';
import { rounded } from '../table.js';
import { cpuMsOf, type Side } from './tab-turn.js';
import { service } from './tracker-service.js';

/** Each kind of device has its own workspace, so that both kinds can take turns at the same servers. */
export const WORKSPACES = { rows: 'held', watches: 'watched' } as const;

const DEVICES = 20;
const TURNS = 15;
/** V8's compiler takes a third of the servers' time during the first hundreds of edits. */
const WARM_UP_MS = 90_000;
const EDITS_A_TURN = 5;
/**
 * Both kinds get edits at one rate, so that they pay for equal background work. Watches pace their runs, so quicker
 * edits would share a run.
 */
const PERIOD_MS = 300;
const PATIENCE_MS = 600_000;

interface Follower {
  readonly store: Store;
  /** The votes of the edited issue, as the device shows them. */
  readonly votes: () => number | undefined;
}

async function follow({ urls }: Side, folder: string, ws: string, user: string): Promise<Follower> {
  const holdsRows = ws === WORKSPACES.rows;
  const store: Store = await openStore(urls, {
    storage: join(folder, ws),
    user,
    timeoutMs: 60_000,
    ...(holdsRows && { device: onDevice(service) }),
  });
  const detail = store.query('detail', { ws, id: 'i0' });
  const list = store.query('list', { ws, status: 'open', assignee: user });
  // Further local queries send nothing. They would only delay the edits, because all devices share this thread.
  const queries = holdsRows ? [detail] : [detail, list, store.query('counts', { ws })];
  for (const query of queries) query.subscribe(() => {});
  const votes = () => (detail.get().value as { votes: number } | undefined)?.votes;
  const isLoaded = async () => votes() !== undefined && !store.status.get().isLoading;
  await until('the first answer', isLoaded, 10, PATIENCE_MS);
  return { store, votes };
}

async function edit(writer: Client, ws: string, followers: readonly Follower[]): Promise<void> {
  const before = followers[0]?.votes();
  await writer.update('vote', { ws, id: 'i0' });
  const isShown = async (): Promise<boolean> => followers.every(({ votes }) => votes() !== before);
  await until('the edit', isShown, 10, PATIENCE_MS);
}

const mean = (numbers: readonly number[]): number =>
  numbers.reduce((sum, each) => sum + each, 0) / numbers.length;

const teamOf = (ws: string) => ({ ws, followers: [] as Follower[], costsMs: [] as number[] });

/** Returns a table of both costs, beside that of an edit that no device follows. */
export async function compareEditCosts(
  side: Side,
  writer: Client,
  folder: string,
): Promise<string[][]> {
  const teams = [teamOf(WORKSPACES.rows), teamOf(WORKSPACES.watches), teamOf('unread')] as const;
  for (const { ws, followers } of teams.slice(0, 2))
    for (let n = 0; n < DEVICES; n++) followers.push(await follow(side, folder, ws, `user${n}`));
  const warmAtMs = performance.now() + WARM_UP_MS;
  await Promise.all(
    teams.map(async ({ ws, followers }) => {
      while (performance.now() < warmAtMs) await edit(writer, ws, followers);
    }),
  );
  for (let turn = 0; turn < TURNS; turn++)
    for (const { ws, followers, costsMs } of teams) {
      const beforeMs = cpuMsOf(side.processes);
      for (let edits = 0; edits < EDITS_A_TURN; edits++)
        await Promise.all([edit(writer, ws, followers), sleep(PERIOD_MS)]);
      costsMs.push((cpuMsOf(side.processes) - beforeMs) / EDITS_A_TURN);
    }
  await Promise.all(teams.flatMap(({ followers }) => followers.map(({ store }) => store.close())));
  const [{ costsMs: rows }, { costsMs: watches }] = teams;
  const ratios = spreadOf(rows.map((ms, turn) => ms / (watches[turn] ?? Number.NaN)));
  const means = teams.map(({ costsMs }) => rounded(mean(costsMs)));
  const medians = teams.map(({ costsMs }) => rounded(spreadOf(costsMs).median));
  return [
    [
      `servers' CPU for an edit with ${DEVICES} devices`,
      'rows, ms',
      'watches, ms',
      'no device, ms',
      'rows to watches',
    ],
    ['median turn (quartiles)', ...medians, showSpread(ratios, 2)],
    ['mean', ...means, (mean(rows) / mean(watches)).toFixed(2)],
  ];
}
