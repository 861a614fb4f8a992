/**
 * Measures what history and one consumer cost updates, and whether memory grows with the history.
 * Usage: `node dist/bench/changes-main.js [ROUNDS] [UPDATES]`. bench/README.md gives the method.
 */

import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { until } from '../lab/processes/until.js';
import { assert } from '../src/base/assert.js';
import type { Client } from '../src/client/api.js';
import { connect } from '../src/client/connect.js';
import { wholeNumber } from '../src/platform/flags/values.js';
import { type BenchCluster, startBenchCluster } from './cluster.js';
import { showSpread, spreadOf } from './compare-report.js';
import { forgetMost, memoryOf } from './memory.js';
import { markdownOf, rounded } from './table.js';

const MAIN = fileURLToPath(new URL('../src/program/main.js', import.meta.url));
const WRITERS = 64;
const KEYS = 1000;
const TURN_UPDATES = 40_000;
const NEWLINE = 10;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** A cluster with its writers, and with a consumer if it keeps history. */
class Side {
  readonly #cluster: BenchCluster;
  readonly #writers: readonly Client[];
  readonly #consumer: ReturnType<typeof spawn> | null = null;
  #written = 0;
  #consumed = 0;

  static async start(data: string, keepsHistory: boolean): Promise<Side> {
    const history = keepsHistory ? { keepHistoryMs: 24 * 3_600_000 } : {};
    const cluster = await startBenchCluster({ data, gossipLog: 'off', say: print, ...history });
    const writers = Array.from({ length: WRITERS }, () => connect(cluster.frontends));
    return new Side(cluster, await Promise.all(writers), keepsHistory);
  }

  private constructor(cluster: BenchCluster, writers: readonly Client[], hasConsumer: boolean) {
    this.#cluster = cluster;
    this.#writers = writers;
    if (!hasConsumer) return;
    const words = [MAIN, 'changes', '--follow', '--frontend', cluster.frontends.join()];
    this.#consumer = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#consumer.stdout?.on('data', (chunk: Buffer) => {
      for (let at = chunk.indexOf(NEWLINE); at >= 0; at = chunk.indexOf(NEWLINE, at + 1))
        this.#consumed++;
    });
  }

  /** Returns the updates a second. The time ends when the consumer has printed the last update. */
  async write(count: number): Promise<number> {
    const [beganMs, end] = [performance.now(), this.#written + count];
    await Promise.all(
      this.#writers.map(async (writer) => {
        while (this.#written < end)
          await writer.update('set', {
            key: `key-${this.#written++ % KEYS}`,
            value: this.#written,
          });
      }),
    );
    if (this.#consumer !== null) {
      await until('the consumer', async () => this.#consumed >= end);
      assert(this.#consumed === end, 'the consumer gets each update once');
    }
    return (count * 1000) / (performance.now() - beganMs);
  }

  /** Writes up to a total, and returns a row with the peak memory during the last `count` updates. */
  async memoryAt(total: number, count: number): Promise<string[]> {
    const replicas = this.#cluster.processes.filter(({ role }) => role === 'replica');
    await this.write(Math.max(0, total - count - this.#written));
    forgetMost(replicas);
    await this.write(count);
    const [member] = (await this.#writers[0]?.status())?.members ?? [];
    const history = member?.history ? `${rounded(member.history.bytes / 2 ** 20)} MiB` : 'off';
    const memory = memoryOf(replicas, 'most').map(rounded).join(', ');
    return [rounded(this.#written), history, `${memory} MiB`];
  }

  async close(): Promise<void> {
    this.#consumer?.kill();
    await Promise.all(this.#writers.map((writer) => writer.close()));
    await this.#cluster.stop();
  }
}

const rounds = wholeNumber(1, 1000).parse(process.argv[2] ?? '11', 'ROUNDS');
const updates = wholeNumber(0, 1_000_000).parse(process.argv[3] ?? '300000', 'UPDATES');
const folder = mkdtempSync(join(tmpdir(), 'hearsay-changes-'));
const sides: Side[] = [];
try {
  for (const name of ['off', 'on']) sides.push(await Side.start(join(folder, name), name === 'on'));
  const [off, on] = sides as [Side, Side];
  const rows = [['Updates', 'History', 'Peak memory of each replica']];
  // The memory phase also warms the processes up.
  for (const side of sides) {
    if (updates === 0) await side.write(2 * TURN_UPDATES);
    else
      for (const total of [updates, 10 * updates]) rows.push(await side.memoryAt(total, updates));
  }
  if (updates > 0) print(markdownOf(rows).join('\n'));
  const ratios: number[] = [];
  let before = await off.write(TURN_UPDATES);
  for (let round = 0; round < rounds; round++) {
    const rate = await on.write(TURN_UPDATES);
    const after = await off.write(TURN_UPDATES);
    const alone = (before + after) / 2;
    ratios.push(rate / alone);
    print(
      `updates a second: ${alone.toFixed(0)} without history, ${rate.toFixed(0)} with a consumer`,
    );
    before = after;
  }
  print(
    `with history and a consumer, relative to none (quartiles): ${showSpread(spreadOf(ratios), 2)}`,
  );
} finally {
  for (const side of sides) await side.close();
  rmSync(folder, { recursive: true, force: true });
}
