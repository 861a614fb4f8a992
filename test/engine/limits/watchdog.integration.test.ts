/** The watchdog in processes of its own: with a debugger, without file descriptors, and in other realms and threads. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { buildSync } from 'esbuild';
import { WebSocket } from 'ws';
import { until } from '../../tools/cli/hearsay-process.js';

const urlOf = (path: string): string => new URL(`../../../src/${path}`, import.meta.url).href;
const WATCHDOG = urlOf('engine/limits/thread-watchdog.js');

const PRELUDE = `
  import { closeSync, openSync } from 'node:fs';
  import { setTimeout as sleep } from 'node:timers/promises';
  let { threadWatchdog } = await import('${WATCHDOG}');
  (await import('${urlOf('engine/limits/process-state.js')}')).shieldProcess();
  const spin = (ms = Infinity) => { for (const end = performance.now() + ms; performance.now() < end; ); };
  const limited = (work, ms = 60) => threadWatchdog().supervise(() =>
    threadWatchdog().limit({ ms, bytes: 2 ** 25, countsStorage: false }, work));
  function takeAllFiles() {
    const files = [];
    try { for (;;) files.push(openSync('/dev/null')); } catch {}
    return () => files.forEach((file) => closeSync(file));
  }
  const until = async (holds) => { while (!holds()) await sleep(10); };`;

describe('the watchdog of a process', () => {
  const children: ChildProcess[] = [];
  afterEach(() => {
    for (const child of children.splice(0)) child.kill('SIGKILL');
  });

  function start(script: string, nodeOptions = '') {
    const words = [process.execPath, '--input-type=module', '-e', `${PRELUDE}\n${script}`];
    const env = { ...process.env, NODE_OPTIONS: nodeOptions };
    const child = spawn('sh', ['-c', 'ulimit -n 200; exec "$@"', '-', ...words], { env });
    children.push(child);
    const output = { stdout: '', stderr: '' };
    child.stdout.on('data', (text: Buffer) => (output.stdout += String(text)));
    child.stderr.on('data', (text: Buffer) => (output.stderr += String(text)));
    const ended = once(child, 'close').then(([status]) => {
      expect(status, output.stderr).to.equal(0);
      return output;
    });
    return { child, output, ended };
  }

  it('leaves stdout, stderr and Error usable after a stop in the middle of a write', async () => {
    const { stdout, stderr } = await start(`
      for (const [stream, print] of [[process.stdout, console.log], [process.stderr, console.error]]) {
        limited(() => {});
        const listeners = stream.listenerCount('error');
        const write = stream._write;
        stream._write = (...args) => { spin(300); write.apply(stream, args); };
        const excess = limited(() => { Error.stackTraceLimit = 0; print('slow'); spin(); });
        stream._write = write;
        print(excess, stream.listenerCount('error') - listeners, Error.stackTraceLimit);
      }`).ended;
    expect([stdout, stderr]).to.deep.equal(['slow\ntime 0 10\n', 'slow\ntime 0 10\n']);
  });

  it('finishes setting a timer before a stop', async () => {
    const { stdout } = await start(`
      const { createHook } = await import('node:async_hooks');
      const { promisify } = await import('node:util');
      limited(() => {});
      for (const set of [() => setTimeout(() => {}), () => setImmediate(() => {}), () => sleep(1)]) {
        // Node.js calls a hook in the middle of its own work.
        let isFinished = false;
        const init = (_, type) => { if (type !== 'PROMISE') { spin(150); isFinished = true; } };
        const hook = createHook({ init }).enable();
        const excess = limited(() => { set(); spin(); }, 20);
        hook.disable();
        console.log(excess, isFinished, await promisify(setTimeout)(1, 'fired'));
      }`).ended;
    expect(stdout).to.equal('time true fired\n'.repeat(3));
  });

  it('leaves the async context intact after a stop in bound functions', async () => {
    const { stdout } = await start(`
      const { AsyncLocalStorage, AsyncResource } = await import('node:async_hooks');
      const caller = new AsyncLocalStorage();
      const nested = (depth) => AsyncResource.bind(() => (depth === 0 ? spin() : nested(depth - 1)))();
      const bound = AsyncResource.bind(() => {}, 'sample', {});
      process.on('uncaughtExceptionMonitor', console.log);
      for (const work of [spin, () => nested(40), () => { for (;;) bound(); }])
        for (const schedule of [setImmediate, queueMicrotask, (next) => sleep(1).then(next)])
          await new Promise((resolve) => schedule(() =>
            resolve(console.log(limited(() => caller.run('ann', work), 20), caller.getStore()))));
      console.log(await caller.run('bob', () => sleep(1).then(() => caller.getStore())));`).ended;
    expect(stdout).to.equal(`${'time undefined\n'.repeat(9)}bob\n`);
  });

  it('runs what follows a batch outside of its async context, and not after a stop', async () => {
    const { stdout } = await start(`
      const { AsyncLocalStorage } = await import('node:async_hooks');
      const caller = new AsyncLocalStorage();
      const watchdog = threadWatchdog();
      const onEnded = () => console.log('ended', caller.getStore());
      console.log(watchdog.supervise(() => caller.enterWith('ann'), onEnded));
      console.log(watchdog.supervise(() => watchdog.limit({ operation: 'spin', ms: 20, bytes: 1e9 }, spin), onEnded));`)
      .ended;
    expect(stdout).to.equal('ended undefined\nnull\ntime\n');
  });

  for (const [handler, script] of [
    ['capture callback', 'process.setUncaughtExceptionCaptureCallback(onError); run();'],
    ['domain', `(await import('node:domain')).create().on('error', onError).run(run);`],
  ]) {
    it(`hides a stop from a ${handler}, which still gets the program's errors`, async () => {
      const { stdout } = await start(`
        const { AsyncResource } = await import('node:async_hooks');
        const onError = (error) => console.log(error.message);
        function run() {
          for (const work of [spin, AsyncResource.bind(spin)]) setImmediate(() => console.log(limited(work, 20)));
          setImmediate(() => { throw new Error('own'); });
        }
        ${script}`).ended;
      expect(stdout).to.equal('time\ntime\nown\n');
    });
  }

  it('stops service code that rejects promises or enters a context all the time', async () => {
    const { stdout } = await start(`
      const { AsyncResource } = await import('node:async_hooks');
      await import('${urlOf('engine/environment/process-guard.js')}');
      const { abandonCall, runAs } = await import('${urlOf('engine/environment/service-calls.js')}');
      limited(spin);
      for (const step of [() => Promise.reject(), AsyncResource.bind(() => {})])
        for (let count = 0; count < 8; count++) {
          console.log(limited(() => runAs({ onUncaught() {} }, () => { for (;;) step(); }), 10) !== null);
          abandonCall();
          await sleep(1);
        }`).ended;
    expect(stdout).to.equal('true\n'.repeat(16));
  });

  it('counts the delay of a coarse timer, but not a pause of the process', async () => {
    const inThread = (waitMs: number): string => `
      let waits = 0;
      performance.now = () => waits * ${waitMs};
      Atomics.wait = (_, __, ___, ms) => (ms === undefined ? process.exit(waits) : waits++);
      import('${urlOf('engine/limits/watchdog-main.js')}');`;
    const { stdout } = await start(`
      const { Worker } = await import('node:worker_threads');
      const { signals, KIBIBYTES, MS, SHIELDED, STATE } = await import('${urlOf('engine/environment/signals.js')}');
      const counts = [];
      for (const code of ${JSON.stringify([20, 31, 60_000].map(inThread))}) {
        Object.assign(signals, { [STATE]: SHIELDED, [MS]: 2000, [KIBIBYTES]: 2 ** 30 });
        const thread = new Worker(code, { eval: true, workerData: signals, execArgv: [], stdout: true, stderr: true });
        counts.push(await new Promise((resolve) => thread.on('exit', resolve)));
      }
      signals[STATE] = 0;
      console.log(counts.join());`).ended;
    expect(stdout).to.equal('100,65,56\n');
  });

  it('stops code that never ends while the console formats it', async () => {
    const script = `console.log(limited(() => console.log('%s', { toString: () => spin() })));`;
    expect((await start(script).ended).stdout).to.equal('time\n');
  });

  it('limits time and memory while no file descriptor is free', async () => {
    const { stdout } = await start(`
      limited(spin);
      takeAllFiles();
      const collect = () => { for (const all = []; ; ) all.push(Buffer.alloc(1e5, 1)); };
      console.log(limited(spin), limited(collect, 5000));`).ended;
    expect(stdout).to.equal('time memory\n');
  });

  describe('with a heap of 500 MiB', () => {
    const TOOLS = `
      const take = (mebibytes, length = 512) => {
        const all = [];
        while (8 * length * all.length < mebibytes * 2 ** 20) all.push(new Array(length).fill(1));
        return all;
      };
      const guarded = (work, mayFillHeap) => String(threadWatchdog().supervise(() => threadWatchdog().limit(
        { operation: 'test', ms: 60_000, bytes: 2 ** 40, mayFillHeap }, work)));`;
    /** Runs `script` after a first stop. */
    const outputOf = async (script: string, options = '') =>
      (
        await start(`${TOOLS} limited(spin); ${script}`, `--max-old-space-size=500 ${options}`)
          .ended
      ).stdout;

    for (const [filling, script, options] of [
      ['garbage', 'guarded(() => take(250))', ''],
      ['other data', 'globalThis.kept = take(250)', ''],
      ['a large young generation', '', '--max-semi-space-size=64'],
    ]) {
      it(`stops greedy code in a heap with ${filling}`, async () => {
        const greedy = 'console.log(guarded(() => take(Infinity)));';
        expect(await outputOf(`${script}; ${greedy}`, options)).to.equal('heap\n');
      });
    }

    it('stops greedy code whose objects leave a quarter of each page empty', async () => {
      expect(await outputOf('console.log(guarded(() => take(Infinity, 8192)));')).to.equal(
        'heap\n',
      );
    });

    it('does not stop code because of garbage', async () => {
      const script = `
        globalThis.kept = take(260);
        console.log(guarded(() => { for (let count = 0; count < 20; count++) take(40); }));`;
      expect(await outputOf(script, '--max-semi-space-size=1')).to.equal('null\n');
    });

    it('leaves the whole heap to code within its limits', async () => {
      const script = `console.log(guarded(() => { globalThis.kept = take(420); debugger; spin(1000); }));`;
      expect(await outputOf(script)).to.equal('null\n');
    });

    it('lets a replay fill the heap, and does not blame later code', async () => {
      const script = `console.log(
        guarded(() => { globalThis.kept = take(390); spin(300); }, true),
        guarded(() => { take(1); spin(300); }));`;
      expect(await outputOf(script)).to.equal('null null\n');
    });
  });

  it('reports a thread that cannot start, runs work meanwhile, and starts it later', async () => {
    const { stdout } = await start(`
      console.log('begun');
      console.error();
      const release = takeAllFiles();
      const watchdog = threadWatchdog();
      watchdog.follow((whyOff) => console.log(whyOff));
      await until(() => watchdog.whyOff !== null);
      console.log(limited(() => spin(200)) ?? 'finished');
      release();
      await until(() => watchdog.whyOff === null);
      console.log(limited(spin));`).ended;
    expect(stdout).to.match(
      /^begun\n(the watchdog's thread has failed \(.*EMFILE.*\)\n)+finished\nnull\ntime\n$/,
    );
  });

  it('ends its thread at an exit without being terminated, because the thread can miss that', async () => {
    const { stdout } = await start(`
      const { signals, IS_PARKED } = await import('${urlOf('engine/environment/signals.js')}');
      process.on('exit', () => { throw new Error('This listener cancels the exit.'); });
      const watchdog = threadWatchdog();
      await until(() => Atomics.load(signals, IS_PARKED) === 1);
      try { process.exit(); } catch { process.removeAllListeners('exit'); }
      await until(() => watchdog.whyOff !== null);
      console.log(watchdog.whyOff);
      await until(() => watchdog.whyOff === null);
      console.log(limited(spin));`).ended;
    expect(stdout).to.equal("the watchdog's thread has failed (it was ended)\ntime\n");
  });

  it('keeps its limits if a program emits `exit` without exiting', async () => {
    const { stdout } = await start(`
      limited(spin);
      process.emit('exit', 0);
      process.exitCode = 0;
      console.log(limited(() => spin(5000)));`).ended;
    expect(stdout).to.equal('time\n');
  });

  it('does not load what NODE_OPTIONS preloads into its thread', async () => {
    // `chdir` throws in a worker thread.
    const preload = `--import=data:text/javascript,process.chdir('.')`;
    expect((await start('console.log(limited(spin));', preload).ended).stdout).to.equal('time\n');
  });

  it('runs and stops code if a test runner has loaded it into another context', async () => {
    const { outputFiles } = buildSync({
      entryPoints: [fileURLToPath(WATCHDOG)],
      define: { 'import.meta.url': JSON.stringify(WATCHDOG) },
      ...{ bundle: true, write: false, platform: 'node', format: 'cjs' },
    });
    const { stdout } = await start(`
      const require = process.getBuiltinModule('module').createRequire('${WATCHDOG}');
      const context = { require, process, URL, setTimeout, module: {} };
      require('vm').runInNewContext(${JSON.stringify(outputFiles[0]?.text)}, context);
      ({ threadWatchdog } = context.module.exports);
      console.log(limited(spin));`).ended;
    expect(stdout).to.equal('time\n');
  });

  it('stops endless code under an open inspector, but not code at a breakpoint', async () => {
    const { child, output, ended } = start(
      `console.log('alone:', limited(() => { debugger; spin(); }));
       await new Promise((resolve) => process.stdin.once('data', resolve));
       console.log('paused:', limited(() => { debugger; spin(40); }, 400));
       console.log('resumed:', limited(() => { debugger; spin(); }, 400));
       console.log('attached:', limited(spin));`,
      '--inspect=127.0.0.1:0',
    );
    await until('the first stop', () => output.stdout.includes('alone') || null);
    const socket = new WebSocket(/ws:\S+/.exec(output.stderr)?.[0] ?? '');
    let id = 0;
    const send = (method: string) => socket.send(JSON.stringify({ id: ++id, method }));
    let pauses = 0;
    socket.on('open', () => send('Debugger.enable'));
    socket.on('message', (text: Buffer) => {
      const message = JSON.parse(String(text)) as { id?: number; method?: string };
      if (message.id === 1) child.stdin.end('attached');
      if (message.method !== 'Debugger.paused') return;
      // The first pause must outlast the limit.
      setTimeout(() => send('Debugger.resume'), ++pauses === 1 ? 1000 : 100);
    });
    await until('the last stop', () => output.stdout.includes('attached') || null);
    socket.close();
    expect((await ended).stdout).to.equal(
      'alone: time\npaused: null\nresumed: time\nattached: time\n',
    );
    expect(pauses).to.equal(2);
  });

  it('says in the log and in the status that a worker thread has no limits', async () => {
    const inThread = `
      import { connect, defineService, startCluster } from '${urlOf('library/index.js')}';
      import { statusTable } from '${urlOf('tools/lines/status-table.js')}';
      import { z } from '${import.meta.resolve('zod')}';
      const args = z.object({ id: z.string().default(() => crypto.randomUUID()) });
      const service = defineService({ name: 'notes', version: 1, queries: {},
        tables: { notes: { key: { id: z.string() } } },
        updates: { add: { about: 'Adds', ordering: 'causal', args, apply: (db, row) => db.put('notes', row) } } });
      const cluster = await startCluster({ service, replicas: 1 });
      const client = await connect(cluster.frontends, { user: 'ann' });
      await client.update('add', {});
      console.log(statusTable('notes', await client.status()));
      await client.close();
      await cluster.close();`;
    const { stdout, stderr } = await start(`
      const { Worker } = await import('node:worker_threads');
      new Worker(new URL('data:text/javascript,${encodeURIComponent(inThread).replaceAll("'", '%27')}'), { execArgv: [] });`)
      .ended;
    for (const name of ['rm-1', 'fe-1']) {
      expect(stderr).to.match(new RegExp(`^${name}: the limits .* are off.* worker thread`, 'm'));
      expect(stdout).to.match(new RegExp(`^LIMITS OFF: ${name} .* worker thread`, 'm'));
    }
  });
});
