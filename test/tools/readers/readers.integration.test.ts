/** Long queries in real reader processes under `hearsay serve` (rule A49), and the commands around them. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { HearsayError } from '../../../src/base/errors.js';
import type { ConsoleClient } from '../../../src/client/api.js';
import { longQueriesIn } from '../../../src/client/status/long-queries.js';
import { connect } from '../../../src/index.js';
import { optionsForReader } from '../../../src/tools/readers/reader-processes.js';
import { HearsayProcess, isAlive, until } from '../cli/hearsay-process.js';
import { runCommand } from '../cli/run-command.js';

const NUMBERS = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)';

const source = (build: string) => `
import { existsSync, writeFileSync } from 'node:fs';
import { defineService, refuse } from 'hearsay';
import { z } from 'zod';
const query = (run) => ({ about: 'A query', args: z.object({ gate: z.string().optional() }), limits: { queryMs: 600_000, queryBytes: 2 ** 26 }, run });
const count = (db) => db.get('SELECT count(*) AS n FROM sales').n;
export default defineService({
  name: 'shop', version: 1,
  tables: { sales: { key: { id: z.int() }, columns: { note: z.string() } } },
  seed: (db) => db.run("${NUMBERS} INSERT INTO sales (id, note) SELECT i, printf('=%100d', i) FROM n LIMIT 12000"),
  authorize: (db, { user }) => (user === 'eve' ? refuse('not for eve') : undefined),
  queries: {
    // Reads its pages only after the test has opened the gate.
    report: query((db, { gate }) => {
      writeFileSync(gate + '.pid', String(process.pid));
      for (const endMs = Date.now() + 250; Date.now() < endMs || !existsSync(gate); ) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
      return { sales: count(db), build: '${build}', variables: [process.env.PGPASSWORD ?? null, process.env.SHOP_NAME ?? null] };
    }),
    buggy: query((db) => db.get('SELECT 1').missing.field),
    wide: query(() => 'x'.repeat(2 ** 21)),
    greedy: query(() => { for (const all = []; ; ) all.push(new Array(10000).fill(all.length)); }),
  },
  updates: {
    sell: { about: 'Sells', ordering: 'causal', args: z.object({ id: z.int() }), apply: (db, { id }) => db.put('sales', { id, note: '' }) },
  },
});`;

for (const state of ['memory', 'disk']) {
  describe(`readers of a state in ${state}`, () => {
    let folder: string;
    let server: HearsayProcess;
    let door: string;
    let ann: ConsoleClient;
    let gates = 0;

    before(async () => {
      folder = mkdtempSync(join(tmpdir(), 'hearsay-readers-'));
      const file = join(folder, 'shop.mjs');
      writeFileSync(file, source('first'));
      const before = process.env;
      process.env = { ...before, PGPASSWORD: 'secret', SHOP_NAME: 'corner' };
      server = new HearsayProcess(
        ...[
          'serve',
          '--name',
          'a',
          '--init',
          '--service',
          file,
          '--data',
          folder,
          '--state',
          state,
        ],
        ...['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'],
      );
      process.env = before;
      [, door = ''] = await server.untilSaid(/-fe: is ready at ws:..(\S+)/);
      ann = await clientOf('ann');
      writeFileSync(file, source('second'));
    });

    after(async () => {
      await ann.close();
      await HearsayProcess.endAll();
      rmSync(folder, { recursive: true });
    });

    const clientOf = async (user: string) =>
      (await connect([door], { user, timeoutMs: 120_000 })) as ConsoleClient;
    const command = (...words: string[]) => runCommand(...words, '--frontend', door);
    const outcomeOf = (request: Promise<{ value: unknown }>) =>
      request.then(
        ({ value }) => value,
        (error: HearsayError) => `${error.code}: ${error.message}`,
      );

    /** Resolves once a reader runs the report. */
    async function beginReport(client = ann, options = {}) {
      const gate = join(folder, `gate-${++gates}`);
      const outcome = outcomeOf(client.query('report', { gate }, options));
      const pidBesides = (known: number) =>
        until('a reader runs the report', async () => {
          const pid = Number(await readFile(`${gate}.pid`, 'utf8').catch(() => ''));
          return [0, known].includes(pid) ? null : pid;
        });
      const pid = await pidBesides(0);
      return { pid, outcome, nextPid: () => pidBesides(pid), open: () => writeFileSync(gate, '') };
    }

    const untilEnded = (pid: number) =>
      until('the reader has ended', async () => !isAlive(pid) || null);

    it("run the replica's build on the state of the query's turn, without the replica's secrets", async () => {
      const { pid, outcome, open } = await beginReport();
      for (let id = -1; id > -50; id--) await ann.update('sell', { id });
      // A download commits the sales to the file.
      expect((await command('sql', '--all', 'SELECT count(*) FROM sales')).stdout).to.include(
        '12049',
      );
      open();
      expect(await outcome).to.deep.equal({
        sales: 12_000,
        build: 'first',
        variables: [null, 'corner'],
      });
      expect(pid).not.to.equal(server.pid);
    });

    if (state === 'disk') return;

    it('give the errors of the thread', async () => {
      const eve = await clientOf('eve');
      expect(await outcomeOf(eve.query('report'))).to.match(/^UNAUTHORIZED/);
      await eve.close();
      expect(await outcomeOf(ann.query('buggy'))).to.match(/Cannot read properties of undefined/);
      const [fault] = await ann.faultsAt('a');
      expect(fault?.frames[0]).to.match(/shop.mjs:\d+/);
      expect(await outcomeOf(ann.query('wide'))).to.match(
        /^TOO_LARGE: a message of 2049 KiB is above/,
      );
      expect(await outcomeOf(ann.query('greedy'))).to.match(
        /^TOO_LARGE: greedy took more than 64 MiB/,
      );
    });

    it('end when the caller aborts', async () => {
      const stopper = new AbortController();
      const { pid } = await beginReport(ann, { signal: stopper.signal });
      stopper.abort();
      await untilEnded(pid);
    });

    it('are replaced after a kill, but not for ever', async () => {
      const { pid, outcome, nextPid, open } = await beginReport();
      process.kill(pid, 'SIGKILL');
      await nextPid();
      open();
      expect(await outcome).to.include({ sales: 12_049 });
      const carl = await clientOf('carl');
      const doomed = await beginReport(carl);
      process.kill(doomed.pid, 'SIGKILL');
      process.kill(await doomed.nextPid(), 'SIGKILL');
      expect(await doomed.outcome).to.match(/^TOO_LARGE: report has ended two readers at a/);
      await carl.close();
    });

    it('show in status and metrics, and an administrator stops one', async () => {
      const bob = await clientOf('bob');
      const { pid, outcome } = await beginReport(bob);
      const id = longQueriesIn(await ann.status())[0]?.id ?? '';
      expect((await command('status')).stdout).to.include(`long queries: ${id} (report, for `);
      const [, replica] = await server.untilSaid(/^a: is ready at ws:..(\S+)/m);
      const metrics = await (await fetch(`http://${replica}/metrics`)).text();
      expect(metrics).to.match(/^hearsay_long_queries_running\S* 1$/m);
      expect((await command('stop-query', id)).stdout).to.match(
        /^stopped a:\d+ .* its user is bob/,
      );
      expect(await outcome).to.equal('TOO_LARGE: report was stopped by an administrator');
      await Promise.all([untilEnded(pid), bob.close()]);
      expect(await command('stop-query', 'a')).to.include({ status: 2 });
    });

    it('give a statement the time of --timeout', async () => {
      const { status, stderr } = await command(
        'sql',
        '--timeout',
        '2100',
        `${NUMBERS} SELECT count(*) FROM n`,
      );
      expect(status).to.equal(2);
      expect(stderr)
        .to.include('the statement ran longer than 2100 ms')
        .and.include('--timeout allows');
    });

    it('are not needed for all rows as CSV', async () => {
      const { status, stdout } = await command(
        'sql',
        '--all',
        'SELECT id, id, note FROM sales WHERE id > 0',
      );
      const lines = stdout.split('\r\n');
      expect([status, lines.length, lines[0]]).to.deep.equal([0, 12_002, 'id,id,note']);
      expect(lines[1]).to.match(/^1,1,"=""= +1"""$/);
      expect((await command('sql', '--all', 'DELETE FROM sales')).stderr).to.include('read-only');
      const failed = await command('sql', '--all', 'SELECT json(note) FROM sales WHERE id = 9');
      expect(failed.stderr).to.include('malformed JSON; the output is incomplete');
      expect(failed.status).to.equal(2);
    });

    it('end with a killed replica', async () => {
      const { pid } = await beginReport();
      server.kill('SIGKILL');
      await untilEnded(pid);
    });
  });
}

describe('a replica whose readers cannot load the service', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-readers-'));

  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true });
  });

  for (const [end, cause] of [
    ["throw new Error('the port is taken')", 'the port is taken'],
    ['process.exit(7)', 'exit status 7'],
    ['await new Promise(() => setImmediate(() => process.exit(0)))', 'exit status 0'],
  ] as const)
    it(`warns, and runs long queries on its thread, after ${end}`, async () => {
      const data = mkdtempSync(join(folder, 'data-'));
      const [file, gate] = [join(data, 'shop.mjs'), join(data, 'gate')];
      const onlyOnce = `if (existsSync(${JSON.stringify(gate)})) ${end};
        writeFileSync(${JSON.stringify(gate)}, '');`;
      writeFileSync(file, `${source('first')}${onlyOnce}`);
      const server = new HearsayProcess(
        ...['serve', '--name', 'a', '--init', '--service', file, '--data', data],
        ...['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'],
      );
      const [, door = ''] = await server.untilSaid(/-fe: is ready at ws:..(\S+)/);
      const ann = await connect([door], { user: 'ann', timeoutMs: 120_000 });
      const { value } = await ann.query('report', { gate });
      await ann.close();
      expect(value).to.include({ sales: 12_000 });
      expect(Number(await readFile(`${gate}.pid`, 'utf8'))).to.equal(server.pid);
      await server.untilSaid(new RegExp(`long queries block this replica, .*${cause}`));
      await HearsayProcess.endAll();
    });
});

describe("a reader's options of Node.js", () => {
  const kept = (line: string): string => optionsForReader(line.split(' ')).join(' ');

  it('lack an omitted option together with its value, in each spelling', () => {
    for (const omitted of [
      '--env-file .env',
      '--env-file=.env',
      '--env_file .env --env-file-if-exists .env.local',
      '--inspect --inspect-port 9230',
      '--input-type module -e start()',
    ])
      expect(kept(`${omitted} --no-warnings ${omitted}`), omitted).to.equal('--no-warnings');
  });

  it('have the other options with their values', () => {
    const line = '--import tsx -r ./trace.cjs --max-old-space-size=4096 --preserve-symlinks';
    expect(kept(`--inspect ${line}`)).to.equal(line);
  });
});
