/** The workloads of a lone member, a member of three, and a branch. */

import type { Ledger } from './history.js';
import { KV, ownService, RECEIPTS, type SalesService } from './services.js';
import { type ProcessName, type Stage, SUBJECT } from './stage.js';
import { expectSales, type Phase, type Subject } from './subject.js';

type State = 'memory' | 'disk';

interface Setup {
  readonly state: State;
  readonly service: SalesService;
}

/** With this limit, a snapshot follows 50 updates, and an absent replica has a backlog after 100. */
const SMALL_LOG = ['--log-limit', '100'];
/** A founder with a given id does not wait for another cluster to call. */
const FOUNDS = ['--init', '--cluster-id', 'crashpoints00001'];
/** LevelDB moves its log into a table in the background once the log has 4 MiB. */
const LARGE_UPDATES = 72;

const flagsOf = (name: ProcessName, { state }: Setup): string[] =>
  name === SUBJECT ? [...SMALL_LOG, '--state', state] : SMALL_LOG;

function startFounder(stage: Stage, name: ProcessName, setup: Setup): void {
  stage.serve(name, setup.service, [
    ...FOUNDS,
    '--listen',
    stage.address(name),
    ...flagsOf(name, setup),
  ]);
}

const ready = (stage: Stage, name: ProcessName): Promise<void> =>
  stage.says(name, `${name}: is ready`);

async function sellBoth(stage: Stage, count: number): Promise<void> {
  await stage.sell(SUBJECT, count);
  await stage.sell(SUBJECT, 1, 'forced');
}

/** A phase of a cluster's only member. */
function alone(name: string, setup: Setup, work: Phase['work']): Phase {
  async function start(stage: Stage): Promise<void> {
    startFounder(stage, SUBJECT, setup);
    await ready(stage, SUBJECT);
  }
  return {
    name,
    async work(stage) {
      await start(stage);
      await work(stage);
    },
    async verify(stage, ledger) {
      await start(stage);
      await sellBoth(stage, 1);
      await expectSales(stage, ledger, () => stage.sales(SUBJECT, 'fresh'));
    },
  };
}

async function sellAndStop(stage: Stage): Promise<void> {
  await sellBoth(stage, 3);
  await stage.stop('SIGTERM');
}

export function loneMember(state: State): Subject {
  const setup = { state, service: KV };
  return {
    name: `lone-${state}`,
    weight: 9,
    phases: [
      alone('founding', setup, sellAndStop),
      alone('snapshots and a trim', setup, (stage) => sellBoth(stage, 160)),
      alone('restart after a kill', setup, sellAndStop),
      alone(
        'move of the state',
        { ...setup, state: state === 'disk' ? 'memory' : 'disk' },
        sellAndStop,
      ),
      alone('compaction', setup, async (stage) => {
        await stage.sell(SUBJECT, LARGE_UPDATES, 'large');
        await sellAndStop(stage);
      }),
    ],
  };
}

/** A lone member whose service gets a new version. */
export const migratingMember = (state: State): Subject => ({
  name: `migration-${state}`,
  weight: 1,
  phases: [
    alone('version 1', { state, service: ownService(1) }, (stage) => sellBoth(stage, 60)),
    alone('migration', { state, service: ownService(2) }, sellAndStop),
  ],
});

/** A lone member, whose forced tables migrate through the log (rule N7). */
export const recordingMember = (state: State): Subject => ({
  name: `forced-migration-${state}`,
  weight: 1,
  phases: [
    alone('version 3', { state, service: ownService(3) }, (stage) => sellBoth(stage, 60)),
    alone('migration', { state, service: ownService(4) }, sellAndStop),
  ],
});

/** A lone member that undoes a release, and then makes it again (rules N14, N15). After each crash, both builds must start. */
export function undoingMember(state: State): Subject {
  const run = (name: string, version: 6 | 7, work: Phase['work']): Phase =>
    alone(name, { state, service: ownService(version) }, work);
  const phase = (name: string, version: 6 | 7, work: Phase['work']): Phase => ({
    ...run(name, version, work),
    async verify(stage, ledger) {
      for (const each of [6, 7] as const) {
        await run(name, each, work).verify(stage, ledger);
        await stage.stop('SIGKILL');
      }
    },
  });
  return {
    name: `rollback-${state}`,
    weight: 1,
    phases: [
      run('version 6', 6, sellAndStop),
      phase('release', 7, (stage) => sellBoth(stage, 60)),
      phase('rollback', 6, sellAndStop),
      phase('second release', 7, sellAndStop),
    ],
  };
}

/** A lone member, whose folder has the only copy of each file. */
export const memberWithFiles = (): Subject => ({
  name: 'files',
  weight: 2,
  phases: ['first uploads', 'uploads after a kill'].map((name) =>
    alone(name, { state: 'memory', service: RECEIPTS }, (stage) => stage.sell(SUBJECT, 6)),
  ),
});

/** All three members crash at the same moment. Peers that ran on would be ahead of the subject's recorded past. */
export function memberOfThree(state: State): Subject {
  const setup = { state, service: KV };
  async function start(stage: Stage): Promise<void> {
    const joiners = [SUBJECT, 'second'] as const;
    startFounder(stage, 'first', setup);
    for (const name of joiners) {
      const flags = ['--listen', stage.address(name), '--join', stage.address('first')];
      stage.serve(name, setup.service, [...flags, ...flagsOf(name, setup)]);
    }
    for (const name of joiners) await ready(stage, name);
  }
  async function verify(stage: Stage, ledger: Ledger): Promise<void> {
    await start(stage);
    await sellBoth(stage, 1);
    await expectSales(stage, ledger, () => stage.sales(SUBJECT, 'fresh'));
    await expectSales(stage, ledger, () => stage.sales(SUBJECT, 'causal'), true);
  }
  const phase = (name: string, work: Phase['work']): Phase => ({ name, work, verify });
  return {
    name: `three-${state}`,
    weight: 1,
    phases: [
      phase('joining', async (stage) => {
        await start(stage);
        await sellBoth(stage, 3);
        await stage.stop('SIGTERM');
      }),
      phase('backlog', async (stage) => {
        await start(stage);
        await stage.stop('SIGKILL', 'second');
        await sellBoth(stage, 160);
        await stage.says(SUBJECT, 'keeps updates on disk');
      }),
      phase('return of a member', async (stage) => {
        await start(stage);
        await sellBoth(stage, 3);
      }),
      phase('rejoin', async (stage) => {
        await start(stage);
        await stage.command('first', 'rebuild', SUBJECT, '--from', 'first');
        await sellBoth(stage, 3);
      }),
    ],
  };
}

export function branch(state: State): Subject {
  const setup = { state, service: KV };
  const startOffice = (stage: Stage): void => startFounder(stage, 'first', setup);
  const startBranch = (stage: Stage): void =>
    stage.serve(SUBJECT, setup.service, [
      '--branch',
      '--join',
      stage.address('first'),
      ...flagsOf(SUBJECT, setup),
    ]);
  const expectAtOffice = (stage: Stage, ledger: Ledger): Promise<void> =>
    expectSales(stage, ledger, () => stage.sales('first', 'fresh'), true);
  async function verify(stage: Stage, ledger: Ledger): Promise<void> {
    startBranch(stage);
    // A branch that has served once needs no link.
    if (ledger.acknowledged.size > 0)
      await expectSales(stage, ledger, () => stage.sales(SUBJECT, 'causal'));
    startOffice(stage);
    await stage.sell(SUBJECT, 1);
    await expectAtOffice(stage, ledger);
  }
  const phase = (name: string, work: Phase['work']): Phase => ({ name, work, verify });
  async function sellWithLink(stage: Stage): Promise<void> {
    await stage.sell(SUBJECT, 3);
    await stage.until('the office to have the sales', async () => {
      const sales = await stage.sales('first', 'fresh');
      return sales?.some(({ id }) => id === stage.acknowledged.at(-1)) === true;
    });
  }
  async function startBoth(stage: Stage): Promise<void> {
    startOffice(stage);
    startBranch(stage);
    await ready(stage, SUBJECT);
  }
  return {
    name: `branch-${state}`,
    weight: 2,
    phases: [
      phase('joining', async (stage) => {
        await startBoth(stage);
        await sellWithLink(stage);
      }),
      phase('unsent updates and a backlog', async (stage) => {
        startBranch(stage);
        await ready(stage, SUBJECT);
        await stage.sell(SUBJECT, 160);
        await stage.stop('SIGTERM');
      }),
      phase('return of the link', async (stage) => {
        await startBoth(stage);
        await sellWithLink(stage);
        await stage.stop('SIGTERM', 'first');
        await stage.sell(SUBJECT, 3);
      }),
      phase('rejoin', async (stage) => {
        startOffice(stage);
        await ready(stage, 'first');
        await stage.command('first', 'retire', SUBJECT);
        startBranch(stage);
        await stage.says(SUBJECT, 'taken over');
        await sellWithLink(stage);
      }),
    ],
  };
}
