/** Real processes survive what their service leaves behind, and still end for every other error (rule A19). */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from '../../../src/index.js';
import { HearsayProcess } from '../../tools/cli/hearsay-process.js';

const LIBRARY = new URL('../../../src/library/index.js', import.meta.url).href;

/** Keeps the clock and chance before the service's file has imported hearsay. */
const PACKAGE = `const [{ random }, { now }, Kept] = [Math, Date, Date];
  export class Moment extends Date {}
  export const draw = () => [random(), now(), new Kept(), new Moment(), new Date(0).constructor === Kept];`;

const SERVICE = `import { draw } from './package.mjs';
  import { defineService } from '${LIBRARY}';
  import { z } from '${import.meta.resolve('zod')}';
  export const outbox = [];
  const sendMail = async (text) => { await null; throw text; };
  const plain = { about: 'A sample', anonymous: true, args: z.object({}) };
  export default defineService({
    name: 'desk', version: 1,
    tables: { notes: { key: { id: z.string() }, columns: { text: z.string() } } },
    seed: () => void sendMail('no mail from seed'),
    queries: { all: { ...plain, run: (db) => db.all('SELECT text FROM notes') } },
    updates: { open: {
      ...plain, ordering: 'causal', logs: 'call',
      lookup: { found: z.object({}), look: async () => (sendMail('no mail from look'), {}) },
      apply(db, _, { id }) {
        db.put('notes', { id, text: JSON.stringify(draw()) });
        sendMail('no mail from apply');
        setTimeout(() => db.remove('notes', { id }));
        outbox.push('no mail from the outbox');
      },
    } },
  });`;

const WITH_OUTBOX = `import { outbox } from './desk.mjs';
  export { default } from './desk.mjs';
  setInterval(() => { if (outbox.length > 0) throw outbox.pop(); }, 5).unref();`;

describe('a process whose service leaves work behind', () => {
  let folder: string;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-leftovers-'));
    writeFileSync(join(folder, 'package.mjs'), PACKAGE);
    writeFileSync(join(folder, 'desk.mjs'), SERVICE);
    writeFileSync(join(folder, 'with-outbox.mjs'), WITH_OUTBOX);
  });

  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, force: true });
  });

  it('logs each failure, and starts again with the same rows', async () => {
    const rows: unknown[] = [];
    for (const isFirst of [true, false]) {
      const server = new HearsayProcess(
        ...['serve', '--name', 'rm-1', '--init', '--data', join(folder, 'data')],
        ...['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'],
        ...['--service', join(folder, 'with-outbox.mjs')],
      );
      const [, url = ''] = await server.untilSaid(/-fe: is ready at (\S+)/);
      const client = await connect([url]);
      if (isFirst) {
        await client.update('open', {});
        await server.untilSaid(/no mail from seed \(started by seed\)/);
        await server.untilSaid(/no mail from look \(started by the lookup of open\)/);
      }
      await server.untilSaid(/no mail from apply \(started by apply of open\)/);
      await server.untilSaid(/after it had returned.*\(started by apply of open\)/);
      await server.untilSaid(/no mail from the outbox \(started by the service file\)/);
      rows.push((await client.query('all', {})).value);
      await client.close();
      server.kill('SIGKILL');
      await server.ended;
    }
    expect(rows[0]).to.have.lengthOf(1);
    expect(JSON.stringify(rows[0])).to.contain('true]');
    expect(rows[1]).to.deep.equal(rows[0]);
  });

  function runProgram(text: string): { status: number | null; stdout: string; stderr: string } {
    const file = join(folder, 'program.mjs');
    writeFileSync(file, `import { connect, kv, startCluster } from '${LIBRARY}';\n${text}`);
    return spawnSync(process.execPath, [file], { encoding: 'utf8', timeout: 60_000 });
  }

  /** The service's interval keeps the hook on while the program fails. */
  const hosting = (first: string, last: string): string => `
    import desk from './desk.mjs';
    ${first}
    const service = { ...desk, query: (...call) => (setInterval(() => {}, 1), desk.query(...call)) };
    const cluster = await startCluster({ service, replicas: 1 });
    const client = await connect(cluster.frontends);
    await client.update('open', {});
    console.log((await client.query('all', {})).value.length);
    ${last}`;

  it('ends with the default of Node.js for an error of the program that hosts the cluster', () => {
    const { status, stdout, stderr } = runProgram(
      hosting('', "setTimeout(() => { throw new Error('of the host'); });"),
    );
    expect([status, stdout], stderr).to.deep.equal([1, '1\n']);
    expect(stderr).to.match(/no mail from apply.*Error: of the host/s);
  });

  it("shows the program's listeners its own errors, and no others", () => {
    const { status, stdout, stderr } = runProgram(
      hosting(
        `for (const event of ['unhandledRejection', 'uncaughtExceptionMonitor'])
           process.on(event, (error) => console.log(event, error));
         process.on('uncaughtException', () => process.exit(7));`,
        "Promise.reject('rejected'); setTimeout(() => queueMicrotask(() => { throw 'thrown'; }));",
      ),
    );
    expect([status, stdout], stderr).to.deep.equal([
      7,
      '1\nunhandledRejection rejected\nuncaughtExceptionMonitor thrown\n',
    ]);
  });

  it('ends for a rejection of the program that follows a microtask of the service', () => {
    const { status, stderr } = runProgram(`
      let fail;
      new Promise((_, reject) => { fail = () => reject(new Error('of the host')); });
      const leave = () => setTimeout(() => queueMicrotask(fail));
      const service = { ...kv, query: (...call) => (leave(), kv.query(...call)) };
      const cluster = await startCluster({ service, replicas: 1 });
      await (await connect(cluster.frontends, { user: 'ann' })).query('get', { key: 'a' });
      setTimeout(() => process.exit(), 5);`);
    expect(stderr).to.contain('Error: of the host').and.not.to.contain('background work');
    expect(status).to.equal(1);
  });

  it("keeps the program's spies, and survives if a package restores process.emit", () => {
    const { status, stdout, stderr } = runProgram(`
      const { emit } = process;
      const spied = [[process, 'exit'], [process, 'emit'], [process.stdout, 'write']];
      for (const [owner, name] of spied) owner[name] = Object.assign(owner[name].bind(owner), { isSpy: true });
      let fail;
      const leave = () => void new Promise((resolve) => { fail = resolve; }).then(() => { throw 'late'; });
      const service = { ...kv, query: (...call) => (leave(), kv.query(...call)) };
      const cluster = await startCluster({ service, replicas: 1 });
      console.log(spied.map(([owner, name]) => owner[name].isSpy).join());
      await (await connect(cluster.frontends, { user: 'ann' })).query('get', { key: 'a' });
      process.emit = emit;
      fail();
      setImmediate(() => process.exit());`);
    expect([status, stdout], stderr).to.deep.equal([0, 'true,true,true\n']);
    expect(stderr).to.contain('background work of the service failed: late');
  });

  it('tracks promises only while work of the service is unfinished', () => {
    const { stdout, stderr } = runProgram(`
      import { executionAsyncId } from 'node:async_hooks';
      import { setImmediate as nextTurn } from 'node:timers/promises';
      async function printTracking() {
        await nextTurn();
        await nextTurn();
        const id = executionAsyncId();
        await null;
        console.log(executionAsyncId() !== id);
      }
      let finish;
      const leave = () => new Promise((resolve) => { finish = resolve; });
      const service = { ...kv, query: (...call) => (leave(), kv.query(...call)) };
      const cluster = await startCluster({ service, replicas: 1 });
      const client = await connect(cluster.frontends, { user: 'ann' });
      await client.update('put', { key: 'a', value: 'b' });
      await printTracking();
      await client.query('get', { key: 'a' });
      await printTracking();
      finish();
      await printTracking();
      process.exit();`);
    expect(stdout, stderr).to.equal('false\ntrue\nfalse\n');
  });

  it('stops tracking promises once a service file has imported hearsay', () => {
    const loader = new URL('../../../src/engine/execution/leftover-log.js', import.meta.url);
    const program = `
      import { executionAsyncId } from 'node:async_hooks';
      import { setImmediate as nextTurn } from 'node:timers/promises';
      import { asServiceFile } from '${loader.href}';
      await asServiceFile(() => import('./desk.mjs'));
      for (let isTracking = true; isTracking; ) {
        await nextTurn();
        const id = executionAsyncId();
        await null;
        isTracking = executionAsyncId() !== id;
      }`;
    const words = ['--input-type=module', '--eval', program];
    const options = { cwd: folder, encoding: 'utf8', timeout: 30_000 } as const;
    const { status, stderr } = spawnSync(process.execPath, words, options);
    expect(status, stderr).to.equal(0);
  });
});
