/** Compares the corpus's answers and errors at replicas and on devices (rule A43). `FIREFOX=PROGRAM` replaces Chromium. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { chromium } from 'playwright-core';
import { TabSite } from '../../lab/device/tab-site.js';
import type { Browser } from '../../lab/soak/browser.js';
import { launchFirefox } from '../../lab/soak/firefox.js';
import { onDevice } from '../../src/device-node.js';
import { DeviceDatabase } from '../../src/device/device-database.js';
import { loadSqlJsModule } from '../../src/engine/sqlite/sql-js-module.js';
import {
  type Cluster,
  connect,
  defineService,
  refuse,
  rowsAsArrays,
  startCluster,
} from '../../src/index.js';
import { openStore } from '../../src/offline-node.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { callsOf } from '../engine/sql-bench.js';
import { ARGUMENTS, executablePath } from '../tools/page/browser.js';
import { type Call, CASE_CALLS, corpusOf, errorText, localOutcomes } from './sql-corpus.js';

const SCRIPT = `
  import * as hearsay from 'hearsay';
  import { onDevice } from 'hearsay/device';
  import { openStore } from 'hearsay/offline';
  import { corpusOf, localOutcomes } from './dist/test/device/sql-corpus.js';
  globalThis.tab = async (urls, calls) => {
    const store = await openStore(urls, { storage: 'corpus', user: 'ann', device: onDevice(corpusOf(hearsay)) });
    return JSON.stringify(await localOutcomes(store, calls));
  };`;

const CALLS_AT_ONCE = 16;

const { FIREFOX } = process.env;

const newService = () => corpusOf({ defineService, refuse, rowsAsArrays });

async function functionCalls(): Promise<Call[]> {
  const calls = new Map<string, Call>();
  const db = await openSqlDatabase();
  for (const call of callsOf(db)) calls.set(`${call.name} ${call.count}`, ['call', call]);
  db.close();
  return [...calls.values()];
}

async function launch(program: string, profile: string): Promise<Pick<Browser, 'newTab' | 'quit'>> {
  if (program === FIREFOX) return launchFirefox({ program, profile, onException() {} });
  const browser = await chromium.launch({ executablePath: program, args: ARGUMENTS });
  return { newTab: () => browser.newPage(), quit: () => browser.close() };
}

describe('the SQL corpus', () => {
  const write = process.stderr.write.bind(process.stderr);
  let root: string;
  let cluster: Cluster;
  let calls: Call[];
  let inMemory: string[];

  async function outcomesAt({ frontends }: Cluster): Promise<string[]> {
    await using client = await connect(frontends, { user: 'ann', timeoutMs: 60_000 });
    const outcomes: string[] = [];
    const ask = ([operation, args]: Call) =>
      client.query(operation, args).then(({ value }) => JSON.stringify(value), errorText);
    for (let at = 0; at < calls.length; at += CALLS_AT_ONCE)
      outcomes.push(...(await Promise.all(calls.slice(at, at + CALLS_AT_ONCE).map(ask))));
    return outcomes;
  }

  const indexOf = (name: string): number => calls.findIndex(([, args]) => args['name'] === name);

  function expectAsInMemory(outcomes: readonly string[]): void {
    const differences = calls.flatMap(([, args], at) =>
      outcomes[at] === inMemory[at]
        ? []
        : [`${JSON.stringify(args)} gives ${outcomes[at]}, not ${inMemory[at]}`],
    );
    expect(differences.length, differences.join('\n')).to.equal(0);
  }

  before(async () => {
    // The replicas log each of the corpus's mistakes.
    process.stderr.write = () => true;
    root = mkdtempSync(join(tmpdir(), 'hearsay-corpus-'));
    calls = [...CASE_CALLS, ...(await functionCalls())];
    cluster = await startCluster({ service: newService(), replicas: 1, frontends: 1 });
    inMemory = await outcomesAt(cluster);
  });

  after(async () => {
    await cluster?.close();
    process.stderr.write = write;
    rmSync(root, { recursive: true, force: true });
  });

  it('has answers and errors in memory', () => {
    const outcomeOf = (name: string) => inMemory[indexOf(name)];
    expect(inMemory[0]).to.equal('[{"price":19.99,"log":2}]');
    expect(outcomeOf('floor')).to.include('"1999.0"');
    expect(outcomeOf('zeroblob')).to.include("X'0000'");
    expect(outcomeOf('returns Map')).to.match(/^INVALID: .* is not JSON/);
  });

  it('has the same outcomes on disk', async () => {
    await using onDisk = await startCluster({
      service: newService(),
      replicas: 1,
      frontends: 1,
      state: 'disk',
      dataDir: join(root, 'data'),
    });
    expectAsInMemory(await outcomesAt(onDisk));
  });

  it('has the same outcomes on a device in Node', async () => {
    const options = { storage: join(root, 'device'), user: 'ann', device: onDevice(newService()) };
    await using store = await openStore(cluster.frontends, options);
    expectAsInMemory(await localOutcomes(store, calls));
  });

  it("finds SQLite's own functions after a device has stored an image", async () => {
    const db = new DeviceDatabase(await loadSqlJsModule(), null);
    db.export();
    expect(db.get("SELECT 'ba' || log(100) AS text")).to.deep.equal({ text: 'ba2.0' });
    db.close();
  });

  it('has the same outcomes in a browser, with the built package', async function () {
    const program = FIREFOX ?? executablePath;
    if (program === undefined) return this.skip();
    const site = await TabSite.start(SCRIPT);
    const browser = await launch(program, join(root, 'profile'));
    try {
      const page = await browser.newTab();
      await page.goto(site.origin);
      const text = await page.evaluate<string>(
        `tab(...${JSON.stringify([cluster.frontends, calls])})`,
      );
      expectAsInMemory(JSON.parse(text) as string[]);
    } finally {
      site.close();
      await browser.quit();
    }
  });
});
