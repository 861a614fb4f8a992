/** A start without the limits of the history (rule A30). */

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type ClusterOptions, connect, startCluster } from '../../../src/index.js';
import { withHistoryLimits } from '../../../src/server/storage/history-limits.js';
import { kv } from '../../../src/services/kv/kv.js';

const DAY_MS = 86_400_000;

describe('the stored history', () => {
  let data: string;

  beforeEach(() => {
    data = mkdtempSync(join(tmpdir(), 'hearsay-history-limits-'));
  });

  afterEach(() => rmSync(data, { recursive: true }));

  /** Starts the replica, adds one update, and returns the length of the feed or its error. */
  async function startOnce(options: Partial<ClusterOptions> = {}): Promise<number | string> {
    const cluster = await startCluster({ service: kv, dataDir: data, replicas: 1, ...options });
    const client = await connect(cluster.frontends);
    try {
      await client.update('add', { key: 'n', amount: 1 });
      let count = 0;
      for await (const _ of client.changes()) count++;
      return count;
    } catch (error) {
      return String(error);
    } finally {
      await client.close();
      await cluster.close();
    }
  }

  it('stays and grows, until a start turns it off', async () => {
    expect(await startOnce({ keepHistoryMs: DAY_MS })).to.equal(1);
    expect(await startOnce()).to.equal(2);
    expect(await startOnce({ keepHistoryMs: 0 })).to.include('no replica keeps history');
    expect(readdirSync(join(data, 'rm-1', 'history'))).to.deep.equal([]);
    expect(await startOnce()).to.include('no replica keeps history');
  });

  it('stays if its limits are missing or damaged', async () => {
    const file = join(data, 'rm-1.history.json');
    await startOnce({ keepHistoryMs: DAY_MS });
    writeFileSync(file, '{"keepHistoryMs":1}');
    expect(await startOnce()).to.equal(2);
    rmSync(file, { force: true });
    expect(await startOnce()).to.equal(3);
  });

  it("keeps its size and a branch's longer time, and takes a new limit", async () => {
    const open = (given = {}) =>
      withHistoryLimits({ data, name: 'br-1', branch: true, ...given }, (line) =>
        expect.fail(line),
      );
    const limits = { keepHistoryMs: 30 * DAY_MS, historyBytes: 2 ** 33 };
    await open(limits);
    expect(await open()).to.include(limits);
    await open({ keepHistoryMs: DAY_MS });
    expect(await open()).to.include({ ...limits, keepHistoryMs: DAY_MS });
  });
});
