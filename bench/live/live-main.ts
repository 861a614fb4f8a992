/**
 * Measures what an edit costs while each user watches their own list, beside CouchDB's filtered changes feeds.
 * Usage: `node dist/bench/live/live-main.js [WATCHERS [EDITS_A_SECOND [TURNS]]]`. bench/README.md gives the method.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { assert } from '../../src/base/assert.js';
import { wholeNumber } from '../../src/platform/flags/values.js';
import { couchdb } from '../beside/couchdb.js';
import { folderWith, foldersOnPath } from '../beside/programs.js';
import { Servers } from '../beside/servers.js';
import { spreadOf } from '../compare-report.js';
import { type BenchProcess, cpuSecondsOf } from '../figures.js';
import { Latencies } from '../latencies.js';
import { startServeCluster } from '../serve-cluster.js';
import { markdownOf, rounded } from '../table.js';
import { type ListStore, openCouchdb, openHearsay, type Row } from './list-stores.js';

const ROWS = 20;
const TURN_MS = 2000;
const PATIENCE_MS = 120_000;
/** A turn includes the work that its last edit causes after the watcher has seen it. */
const REST_MS = 500;
const OPENED_AT_ONCE = 16;

const watchers = wholeNumber(10, 5000).parse(process.argv[2] ?? '100', 'WATCHERS');
const rate = wholeNumber(1, 1000).parse(process.argv[3] ?? '20', 'EDITS_A_SECOND');
const turns = wholeNumber(1, 1000).parse(process.argv[4] ?? '5', 'TURNS');

const rowOf = (list: number, id: number, edit: number): Row => ({
  ...{ list, id, edit },
  title: `item ${id} of list ${list}`.padEnd(40, '.'),
});

class Side {
  cpuMs: number[] = [];
  toScreen = new Latencies();
  toWriter = new Latencies();
  readonly #store: ListStore;
  readonly #processes: readonly BenchProcess[];
  /** When each edit was made that no watcher has shown yet. */
  readonly #unseen = new Map<number, number>();
  #edits = 0;

  constructor(store: ListStore, processes: readonly BenchProcess[]) {
    this.#store = store;
    this.#processes = processes;
  }

  /** Fills the lists, starts the watchers and warms up. */
  async open(): Promise<void> {
    await forEachList((list) =>
      this.#store.write(Array.from({ length: ROWS }, (_, id) => rowOf(list, id, 0))),
    );
    await forEachList((list) => this.#store.watch(list, (row) => this.#show(row)));
    await this.turn();
    await this.turn();
    [this.cpuMs, this.toScreen, this.toWriter] = [[], new Latencies(), new Latencies()];
  }

  /** Edits at a steady rate without waiting for answers, and ends when the watchers have shown every edit. */
  async turn(): Promise<void> {
    const [beganMs, cpuBefore] = [performance.now(), this.#cpuSeconds()];
    const edits: Promise<void>[] = [];
    while (edits.length < (rate * TURN_MS) / 1000) {
      edits.push(this.#edit());
      await sleep(Math.max(0, beganMs + (edits.length * 1000) / rate - performance.now()));
    }
    await Promise.all(edits);
    while (this.#unseen.size > 0) {
      assert(performance.now() < beganMs + PATIENCE_MS, 'the watchers show every edit');
      await sleep(10);
    }
    await sleep(REST_MS);
    this.cpuMs.push((1000 * (this.#cpuSeconds() - cpuBefore)) / edits.length);
  }

  async #edit(): Promise<void> {
    const [edit, beganMs] = [++this.#edits, performance.now()];
    this.#unseen.set(edit, beganMs);
    await this.#store.write([rowOf(edit % watchers, Math.floor(edit / watchers) % ROWS, edit)]);
    this.toWriter.add(performance.now() - beganMs);
  }

  #show({ edit }: Row): void {
    const madeAtMs = this.#unseen.get(edit);
    if (madeAtMs !== undefined) this.toScreen.add(performance.now() - madeAtMs);
    this.#unseen.delete(edit);
  }

  #cpuSeconds(): number {
    return cpuSecondsOf(this.#processes).reduce((sum, seconds) => sum + seconds, 0);
  }
}

async function forEachList(work: (list: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < watchers) await work(next++);
  };
  await Promise.all(Array.from({ length: OPENED_AT_ONCE }, worker));
}

function report(sides: readonly Side[]): string {
  const row = (title: string, msOf: (side: Side) => number): string[] => [
    title,
    ...sides.map((side) => `${rounded(msOf(side))} ms`),
  ];
  return markdownOf([
    [`${rounded(watchers)} watchers, ${rate} edits a second`, 'hearsay', couchdb.title],
    row("servers' CPU for an edit", ({ cpuMs }) => spreadOf(cpuMs).median),
    row('from the edit to its watcher, p50', ({ toScreen }) => toScreen.percentile(0.5)),
    row('the same, p99', ({ toScreen }) => toScreen.percentile(0.99)),
    row("the writer's wait, p50", ({ toWriter }) => toWriter.percentile(0.5)),
  ]).join('\n');
}

const programs = folderWith(couchdb.programs, [...foldersOnPath(), ...couchdb.folders()]);
assert(programs !== null, `CouchDB is not on PATH: ${couchdb.install}`);
const folder = mkdtempSync(join(tmpdir(), 'hearsay-live-'));
const servers = new Servers({ folder, signal: new AbortController().signal });
const service = fileURLToPath(new URL('lists-service.js', import.meta.url));
const cluster = await startServeCluster(folder, 3, 'off', service);
try {
  const program = (name: string): string => join(programs, name);
  const nodes = await couchdb.start({ folder, servers, program, password: crypto.randomUUID() });
  const sides = [
    new Side(await openHearsay(cluster.allFrontends), cluster.processes),
    new Side(openCouchdb(nodes), servers.processes),
  ];
  for (const side of sides) await side.open();
  for (let turn = 0; turn < turns; turn++) for (const side of sides) await side.turn();
  process.stdout.write(`${report(sides)}\n`);
} catch (error) {
  console.error(error);
  process.exitCode = 1;
}
await Promise.all([cluster.kill(), servers.stop(couchdb.endSignal)]);
rmSync(folder, { recursive: true, force: true });
// The watchers would keep reconnecting.
process.exit();
