/** What `hearsay status` and the other operators' commands make of branches. */

import { expect } from 'chai';
import { between } from '../../../lab/faults/partitions.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { BranchReport } from '../../../src/base/peer-lag.js';
import type { ClusterStatus } from '../../../src/client/api.js';
import { replicasOf } from '../../../src/client/status/member-notes.js';
import { mergeBranches } from '../../../src/server/frontend/branch-status.js';
import { donorOf } from '../../../src/tools/cli/backups.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { startWorld, type World } from '../world.js';

const MEMBERS = ['rm-1', 'rm-2', 'rm-3'];
const DAY_MS = 86_400_000;

describe('the status of a cluster with branches', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function begin(init: Partial<WorldInit> = {}): Promise<void> {
    world = await startWorld({ frontends: 1, branches: 2, ...init });
    await world.run(5000);
  }

  const statusAt = async (site: string): Promise<ClusterStatus> =>
    world.until((await world.client([site])).status());

  async function cut(side: readonly string[], others: readonly string[]): Promise<void> {
    for (const [from, to] of between(side, others))
      world.network.cut(from, to, { breakAfterMs: 0 });
    await world.run(15_000);
  }

  it('counts a closed branch, and reports no fault', async () => {
    await begin();
    await world.until(world.crash('br-2'));
    await world.run(15_000);
    const status = await statusAt('fe-1');
    const [open, closed] = status.branches ?? [];
    expect(open).to.include({ name: 'br-1', absentSinceMs: null, absentMs: 0 });
    expect(open?.relay).to.be.oneOf(MEMBERS);
    expect(closed).to.include({ name: 'br-2', relay: null });
    expect(closed?.absentMs).to.be.within(1000, 20_000);
    const table = statusTable('kv', status);
    expect(table).to.include('2 branches: 1 connected, 1 away;');
    expect(table).not.to.match(/UNREACHABLE|br-2|attention/);
    expect(statusTable('kv', status, true)).to.match(/^br-2 +away since /m);
  });

  it('names a missing link at a branch, and never advises a recovery there', async () => {
    await begin();
    await cut(['br-1'], ['rm-1', 'rm-2']);
    const partial = statusTable('kv', await statusAt('br-1'));
    expect(partial).to.include('the branch br-1 does not reach rm-1, rm-2');
    await cut(['br-1'], ['rm-3']);
    const client = await world.client(['br-1']);
    const { timestamp } = await world.until(client.update('add', { key: 'sold', amount: 1 }));
    const status = await statusAt('br-1');
    const table = statusTable('kv', status);
    expect(table).to.match(/, no link\n[^]*^br-1 +branch +ACTIVE/m);
    expect(table).to.include('br-1 is a branch without a link');
    expect(table).to.include('records that br-1 sends when the link returns: 1');
    expect(partial + table).not.to.include('recover');
    expect(donorOf(replicasOf(status), timestamp), 'the source of a backup').to.equal('br-1');
  });

  it('points to branches if voting members run but cannot reach each other', async () => {
    await begin({ branches: 0 });
    const healthy = await statusAt('fe-1');
    expect(healthy).not.to.have.any.keys('branch', 'branches');
    expect(statusTable('kv', healthy)).not.to.include('branch');
    await cut(['rm-2'], ['rm-3']);
    expect(statusTable('kv', await statusAt('fe-1'))).to.match(
      /^rm-2 has no connection to rm-3.*\n.*--branch/m,
    );
    await cut(['fe-1'], ['rm-2', 'rm-3']);
    const table = statusTable('kv', await statusAt('fe-1'));
    expect(table).to.match(
      /^rm-3 is connected to rm-1, but this front end cannot dial.*\n.*--branch/m,
    );
    expect(table).not.to.include('recover');
  });
});

describe('the status of fifty branches', () => {
  const NOW_MS = 100 * DAY_MS;
  const reportOf = (number: number, changes: Partial<BranchReport> = {}): BranchReport => ({
    ...{ name: `shop-${number}`, absentSinceMs: null, records: 0, oldestMs: null, catchUp: null },
    ...{ isRelayed: false, roundTripMs: 20, serviceVersion: 2, isOutdated: false, differs: false },
    ...changes,
  });

  function linesOf(changesOf: (number: number) => Partial<BranchReport> | undefined): string[] {
    const reports = Array.from({ length: 50 }, (_, index) =>
      reportOf(index + 1, changesOf(index + 1)),
    );
    const branches = mergeBranches([{ name: 'office', branches: reports }], NOW_MS);
    const cluster = { clusterId: 'c', epoch: 1, view: null, members: [], frontends: [] };
    return statusTable('kv', { ...cluster, branches }).split('\n');
  }

  const rowsIn = (lines: readonly string[]): string[] =>
    lines.flatMap((line) => /^shop-\d+/.exec(line) ?? []);

  it('has rows only for branches that need attention, the most urgent first', () => {
    const special: Record<number, Partial<BranchReport>> = {
      3: { absentSinceMs: NOW_MS - 30 * DAY_MS, records: 9000 },
      4: { absentSinceMs: NOW_MS - 3 * DAY_MS },
      7: { isOutdated: true, serviceVersion: 1 },
      40: { differs: true },
    };
    const lines = linesOf((number) => special[number]);
    expect(rowsIn(lines)).to.deep.equal(['shop-40', 'shop-7', 'shop-3']);
    expect(lines.join('\n'))
      .to.include('50 branches: 48 connected, 2 away, 3 need attention')
      .and.include('1 with version 1, 49 with version 2')
      .and.include('is away for 30 days');
  });

  it('stays short if all branches need attention', () => {
    expect(rowsIn(linesOf(() => ({ isOutdated: true })))).to.have.length(10);
  });

  it('takes the lag from the relay, or from the member that has lost the branch last', () => {
    const away = (days: number) => ({ absentSinceMs: NOW_MS - days * DAY_MS, records: days });
    const [open, closed] = mergeBranches(
      [
        {
          name: 'rm-1',
          branches: [reportOf(1, { isRelayed: true, records: 1 }), reportOf(2, away(9))],
        },
        {
          name: 'rm-2',
          branches: [reportOf(1, { records: 5, differs: true }), reportOf(2, away(2))],
        },
        { name: 'rm-3', branches: [reportOf(1, away(8)), reportOf(2, away(3))] },
        { name: 'rm-4' },
      ],
      NOW_MS,
    );
    expect(open).to.deep.include({ relay: 'rm-1', records: 1, differs: true, unreached: ['rm-3'] });
    expect(closed).to.deep.include({
      relay: null,
      records: 2,
      absentMs: 2 * DAY_MS,
      unreached: [],
    });
  });
});
