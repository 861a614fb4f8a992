/** One run with branches: tills sell while faults strike, and then every site must equal the ledger. */

import { setMaxListeners } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { thrownText } from '../../../src/base/errors.js';
import { SeededRandom } from '../../../src/base/random.js';
import type { Client } from '../../../src/client/api.js';
import { connect } from '../../../src/client/connect.js';
import { Nemesis } from '../../faults/nemesis.js';
import { until } from '../../processes/until.js';
import type { Row } from '../../soak/ledger.js';
import { clientName } from '../cluster.js';
import { untilAtRest, untilMembers } from '../observer.js';
import { clock, ProgressLine } from '../progress.js';
import { Story } from '../story.js';
import { Books } from './books.js';
import { BranchCluster, PATIENCE_MS } from './cluster.js';
import { BRANCH_FAULTS, BranchScene } from './faults.js';
import { BRANCHES, type BranchNetwork, MEMBERS, SITES } from './network.js';
import type { TillRow } from './shop-service.js';
import { REQUEST_KINDS, Till, unlessDisturbed } from './till.js';

const CLIENTS = SITES.map((_, index) => clientName(index + 1));
const POLL_MS = 500;

interface BranchRunInit {
  readonly network: BranchNetwork;
  readonly seed: number;
  readonly minutes: number;
  readonly folder: string;
  readonly say: (line: string) => void;
}

/** Returns the problems, which are none if all guarantees held. */
export async function runBranches(init: BranchRunInit): Promise<string[]> {
  const { network, folder, say } = init;
  const story = new Story(join(folder, 'story.log'));
  const note = (what: string): void => story.note(what);
  const problems: string[] = [];
  const failure = new AbortController();
  const onProblem = (problem: string): void => {
    problems.push(problem);
    note(`PROBLEM ${problem}`);
    failure.abort();
  };
  const watch = { note, onProblem };
  const cluster = await BranchCluster.open({ network, folder, watch });
  const books = new Books();
  try {
    await startSites(cluster);
    const probes = await expectFirewalls(network);
    say('no site can dial a branch, and each branch can dial a member');
    const idle = await play({ ...init, ...watch, cluster, books, signal: failure.signal });
    failure.signal.throwIfAborted();
    const repairedMs = performance.now();
    await expectLedger(cluster, books, failure.signal);
    say(
      `all ${SITES.length} sites equal the ledger after ${clock(performance.now() - repairedMs)}`,
    );
    const dials = (await network.droppedDials()) - probes;
    if (dials !== 0) onProblem(`sites sent ${dials} packets to dial a branch`);
    if (idle.length > 0) onProblem(`this run proves too little; it had no ${idle.join(', no ')}`);
    await Promise.all(cluster.parts.map((part) => part.end()));
  } catch (error) {
    if (!failure.signal.aborted) onProblem(thrownText(error));
  } finally {
    await cluster.close();
  }
  return problems;
}

async function startSites(cluster: BranchCluster): Promise<void> {
  for (const part of cluster.parts) cluster.start(part);
  const problem = await untilMembers(cluster.entrance, new Set(MEMBERS), PATIENCE_MS);
  if (problem !== null) throw new Error(`the cluster does not form: ${problem}`);
  for (const part of cluster.parts) await part.ready(PATIENCE_MS);
}

/** Dials each branch from a member and from another branch. Returns the number of packets that the firewalls dropped. */
async function expectFirewalls(network: BranchNetwork): Promise<number> {
  const before = await network.droppedDials();
  const probe = async (branch: string, index: number): Promise<void> => {
    const member = MEMBERS[index % MEMBERS.length] as string;
    const [outward, ...inward] = await Promise.all([
      network.canDial(branch, member),
      network.canDial(member, branch),
      network.canDial(BRANCHES.at(index - 1) as string, branch),
    ]);
    if (!outward) throw new Error(`${branch} cannot dial ${member}`);
    if (inward.includes(true)) throw new Error(`another site can dial ${branch}`);
  };
  await Promise.all(BRANCHES.map(probe));
  return (await network.droppedDials()) - before;
}

interface PlayInit extends BranchRunInit {
  readonly cluster: BranchCluster;
  readonly books: Books;
  /** Aborts at the first problem. */
  readonly signal: AbortSignal;
  readonly note: (what: string) => void;
  readonly onProblem: (problem: string) => void;
}

/** Resolves when all faults are repaired and all updates are acknowledged. Returns the kinds that never occurred. */
async function play(init: PlayInit): Promise<string[]> {
  const { books, minutes, say, onProblem } = init;
  const random = new SeededRandom(init.seed);
  const [playMs, beganMs] = [minutes * 60_000, performance.now()];
  const [over, late] = [new AbortController(), new AbortController()];
  setMaxListeners(0, over.signal);
  const isOver = (): boolean => over.signal.aborted;
  const pause = (ms: number): Promise<void> =>
    sleep(ms, undefined, { signal: over.signal }).catch(() => {});
  const shared = { ...init, isOver, pause, signal: AbortSignal.any([init.signal, late.signal]) };
  const tills = CLIENTS.map((name) => new Till({ ...shared, name, random: random.child(name) }));
  const scene = new BranchScene({ ...shared, tills, random: random.child('nemesis') });
  const nemesis = new Nemesis(scene, { faults: BRANCH_FAULTS, faultsAtOnce: 3, calmMs: 8000 });
  const work = [...tills.map((till) => till.play()), nemesis.strikeUntil(isOver)].map((task) =>
    task.catch((error: unknown) => {
      if (!init.signal.aborted) onProblem(thrownText(error));
    }),
  );
  const progress = new ProgressLine(process.stdout, () => performance.now());
  const sum = (counts: ReadonlyMap<string, number>): number =>
    [...counts.values()].reduce((total, count) => total + count, 0);
  while (!init.signal.aborted && performance.now() - beganMs < playMs) {
    const time = `${clock(performance.now() - beganMs)} of ${clock(playMs)}`;
    const updates = tills.reduce((total, till) => total + till.updates, 0);
    progress.offer(() => `${time}: ${updates} updates, ${sum(nemesis.strikes)} faults`);
    await sleep(POLL_MS);
  }
  over.abort();
  progress.end();
  init.note('the faults end');
  const timer = setTimeout(
    () => late.abort(new Error('no site acknowledges an update, although all faults are repaired')),
    PATIENCE_MS,
  );
  await Promise.all(work);
  clearTimeout(timer);
  say(`acknowledged updates: ${tills.reduce((total, till) => total + till.updates, 0)}`);
  const kinds = Object.values(REQUEST_KINDS);
  for (const kind of kinds) say(`  ${kind}: ${books.counts.get(kind) ?? 0}`);
  const strikes = BRANCH_FAULTS.map(({ name }) => `${name} ${nemesis.strikes.get(name) ?? 0}`);
  say(`${sum(nemesis.strikes)} faults: ${strikes.join(', ')}`);
  const missing = nemesis.missing.map(({ name }) => `fault ${name}`);
  return [...kinds.filter((kind) => !books.counts.has(kind)), ...missing];
}

/** Waits until the rows of every site equal the ledger, and all sites have one state hash. */
async function expectLedger(cluster: BranchCluster, books: Books, signal: AbortSignal) {
  const { problem, hashes } = await untilAtRest(cluster.entrance, PATIENCE_MS, signal);
  if (problem !== null) throw new Error(`the members do not converge: ${problem}`);
  const hashBySite = new Map(Object.entries(hashes));
  let differences: string[] = [];
  const isEqual = async (): Promise<boolean> => {
    differences = [];
    for (const site of SITES) {
      const found = await unlessDisturbed(inspect(cluster, site));
      const lines = found === null ? ['no answer'] : books.ledger.differencesFrom(found.rows);
      differences.push(...lines.slice(0, 3).map((line) => `${site}: ${line}`));
      hashBySite.set(site, found?.hash ?? `unknown at ${site}`);
    }
    if (new Set(hashBySite.values()).size > 1)
      differences.push(`the states differ: ${[...hashBySite].join('; ')}`);
    return differences.length === 0;
  };
  await until('equal sites', isEqual, POLL_MS, PATIENCE_MS).catch((error: unknown) => {
    throw new Error([thrownText(error), ...differences].join('\n'));
  });
}

/** Reads the rows and the state hash of one site. */
async function inspect(cluster: BranchCluster, site: string) {
  const options = { ...cluster.entrance.options, consistency: 'causal' } as const;
  const client = await connect(cluster.urlOf(site), options);
  try {
    const rows = await rowsAt(client);
    const { branch, members } = await client.status({ hash: true });
    return { rows, hash: [branch, ...members].find((each) => each?.name === site)?.stateHash };
  } finally {
    await client.close();
  }
}

async function rowsAt(client: Client): Promise<Row[]> {
  const rows: Row[] = [];
  for (const { till, updates } of (await client.query('tills')).value as TillRow[]) {
    const { value } = await client.query('sales', { till });
    rows.push({ name: till, fields: { updates } });
    for (const { sale, runs } of value as { sale: string; runs: number }[])
      rows.push({ name: sale, fields: { runs } });
  }
  return rows;
}
