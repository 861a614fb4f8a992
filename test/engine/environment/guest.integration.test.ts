/** A program that embeds hearsay keeps its built-in functions, its errors and its life. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';

const libraryUrl = (name: string): string =>
  new URL(`../../../src/library/${name}.js`, import.meta.url).href;

const PRELUDE = `
  const { connect, defineService, startCluster } = await import('${libraryUrl('index')}');
  const { z } = await import('${import.meta.resolve('zod')}');
  const plain = { about: 'A sample', anonymous: true, args: z.object({}) };
  const serviceWith = (update, run = () => 'answer') => defineService({
    name: 'desk', version: 1, tables: { notes: { key: { id: z.string() } } },
    queries: { read: { ...plain, run } },
    updates: { open: { ...plain, ordering: 'causal', apply() {}, ...update } },
  });`;

function run(program: string, status = 0): { lines: string[]; stderr: string } {
  const words = ['--input-type=module', '--eval', program];
  const ended = spawnSync(process.execPath, words, { encoding: 'utf8', timeout: 100_000 });
  expect(ended.status, ended.stderr).to.equal(status);
  return { lines: ended.stdout.split('\n').slice(0, -1), stderr: ended.stderr };
}

/** Defines `printChanges`, which prints the built-in functions that have changed since `mark`. */
const CHANGES = `
  import * as timers from 'node:timers';
  import * as timerPromises from 'node:timers/promises';
  function functions() {
    const found = new Map();
    function visit(owner, path, depth) {
      for (const [name, { value, get }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
        if (typeof (get ?? value) === 'function') found.set(path + name, get ?? value);
        if (depth > 0 && Object(value) === value && name !== 'constructor') visit(value, path + name + '.', depth - 1);
      }
    }
    const names = Object.getOwnPropertyNames(globalThis).filter((name) => /^(?:[A-Z]|set|clear|queue|console)/.test(name));
    visit(Object.fromEntries(names.map((name) => [name, globalThis[name]])), '', 3);
    const { emit, exit, stdout, stderr } = process;
    const listeners = process.listeners('newListener').toReversed();
    visit({ timers, timerPromises, emit, exit, stdout: stdout.write, stderr: stderr.write, listeners }, '', 1);
    return found;
  }
  let marked = functions();
  const mark = () => { marked = functions(); };
  function printChanges() {
    const now = functions();
    console.log([...marked.keys()].filter((path) => now.get(path) !== marked.get(path) && !path.startsWith('Temporal.Now')).sort().join(' '));
  }`;

describe('a program that embeds hearsay', () => {
  it('gets its built-in functions back after the last cluster and after a test', () => {
    const { lines } = run(`${CHANGES} ${PRELUDE}
      printChanges();
      const { checkConvergence } = await import('${libraryUrl('testing')}');
      Math.random = () => 0.5;
      mark();
      const service = serviceWith({});
      const [first, second] = [await startCluster({ service, replicas: 1 }), await startCluster({ service, replicas: 1 })];
      await first.close();
      await first.close();
      const client = await connect(second.frontends);
      await client.update('open', {});
      printChanges();
      await client.close();
      await second.close();
      printChanges();
      await checkConvergence(service, { histories: 1, makeUpdate: () => ({ operation: 'open', args: {} }) });
      printChanges();
      const third = await startCluster({ service, replicas: 1 });
      process.exit = function spy() {};
      await third.close();
      printChanges();`);
    const [imported, running, ...afterwards] = lines;
    expect(imported?.split(' ')).to.deep.equal([
      'Date.now',
      'Intl.DateTimeFormat',
      ...['constructor', 'format', 'formatToParts'].map(
        (name) => `Intl.DateTimeFormat.prototype.${name}`,
      ),
      'Math.random',
    ]);
    expect(running?.split(' ')).to.include.members([
      'setTimeout',
      'timers.setTimeout',
      'stdout',
      'emit',
      'exit',
    ]);
    expect(afterwards).to.deep.equal(['', '', 'exit']);
  });

  it('survives work of the service that fails after the cluster has closed', () => {
    const { lines, stderr } = run(`${PRELUDE}
      const { emit } = process;
      let fail;
      const service = serviceWith({ apply: () => void new Promise((_, reject) => { fail = reject; }) });
      const cluster = await startCluster({ service, replicas: 1 });
      const client = await connect(cluster.frontends);
      await client.update('open', {});
      await client.close();
      await cluster.close();
      fail('late');
      while (process.emit !== emit) await new Promise(setImmediate);
      console.log('restored');`);
    expect(lines).to.deep.equal(['restored']);
    expect(stderr).to.contain('background work of the service failed: late');
  });

  it('gets its errors, and can exit, on a connection or timer that a lookup has opened', () => {
    const { lines, stderr } = run(
      `${PRELUDE}
      import { once } from 'node:events';
      import net from 'node:net';
      const echo = net.createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1');
      await once(echo, 'listening');
      let socket, timer;
      const queue = [];
      const ask = (callback) => (socket ??= net.connect(echo.address().port, '127.0.0.1')).once('data', callback).write('?');
      const enqueue = (callback) => { queue.push(callback); timer ??= setInterval(() => queue.shift()?.(), 1); };
      const look = async () => (await new Promise(ask), await new Promise(enqueue), {});
      const cluster = await startCluster({ service: serviceWith({ lookup: { found: z.object({}), look } }), replicas: 1 });
      await (await connect(cluster.frontends)).update('open', {});
      await new Promise((resolve) => ask(() => { resolve(); throw 'unheard'; }));
      for (const [event, start] of [
        ['uncaughtException', () => ask(() => { throw new Error('socket'); })],
        ['uncaughtException', () => enqueue(() => { throw new Error('queue'); })],
        ['uncaughtException', () => ask(async () => { throw new Error('raised'); })],
        ['unhandledRejection', () => ask(async () => { await null; throw new Error('rejected'); })],
      ]) {
        start();
        console.log((await once(process, event))[0].message);
      }
      ask(() => process.exit(7));`,
      7,
    );
    expect(lines).to.deep.equal(['socket', 'queue', 'raised', 'rejected']);
    expect(stderr).to.contain('background work of this program or of the service failed: unheard');
  });

  it('survives the stop of a bound function in a replay', () => {
    const dataDir = mkdtempSync(join(tmpdir(), 'hearsay-guest-'));
    try {
      const { lines } = run(`${PRELUDE}
        import { AsyncResource } from 'node:async_hooks';
        let [runs, endlessRun] = [0, 0];
        const apply = AsyncResource.bind(() => { if (++runs === endlessRun) for (;;); });
        const service = serviceWith({ apply, logs: 'call', limits: { applyMs: 1000 } });
        const cluster = await startCluster({ service, replicas: 1, dataDir: ${JSON.stringify(dataDir)} });
        const client = await connect(cluster.frontends, { timeoutMs: 60_000 });
        await client.update('open', {});
        await cluster.kill('rm-1');
        endlessRun = runs + 1;
        const { emit } = process;
        await cluster.start('rm-1');
        console.log((await client.query('read', {})).value, runs >= endlessRun, process.emit === emit);
        process.exit();`);
      expect(lines).to.deep.equal(['answer true true']);
    } finally {
      rmSync(dataDir, { recursive: true, force: true });
    }
  });

  it('is warned if the kit cannot vary the time zone or a formatter', () => {
    const inThread = `${PRELUDE}
      const early = new Intl.NumberFormat();
      const { checkConvergence } = await import('${libraryUrl('testing')}');
      const service = serviceWith({ apply: () => void early.format(1) });
      await checkConvergence(service, { histories: 2, updates: 2, makeUpdate: () => ({ operation: 'open', args: {} }) });`;
    const { stderr } = run(`import { Worker } from 'node:worker_threads';
      new Worker(new URL("data:text/javascript,${encodeURIComponent(inThread)}"), { execArgv: [] });`);
    expect(stderr.match(/cannot (?:change the time zone|vary the locale)/g)).to.have.members([
      'cannot change the time zone',
      'cannot vary the locale',
    ]);
  });
});
