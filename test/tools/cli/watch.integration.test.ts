/** `hearsay up --watch` on TypeScript in a folder without packages. The tests run in order, and share their clusters. */

import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { closePages, executablePath, sharedBrowser } from '../page/browser.js';
import type { PageClient } from '../../../src/client/api.js';
import { connect } from '../../../src/client/connect.js';
import { optionsOf } from './command-line.js';
import { HearsayProcess, PROGRAM, until } from './hearsay-process.js';
import { hasTmux, Tmux } from '../terminal/tmux.js';

interface Edit {
  readonly top?: string;
  readonly header?: string;
  readonly columns?: string;
  readonly tables?: string;
}

const sourceOf = ({
  top = '',
  header = 'version: 1',
  columns = '',
  tables = '',
}: Edit): string => `${top}
import { defineService } from 'hearsay';
import { z } from 'zod';
import { STEP } from './step.js';
const plain = { about: '', anonymous: true, args: z.object({}) };
export default defineService({
  name: 'tally', ${header},
  claims: z.object({ role: z.string().default('none') }), tables: { causal: { key: { k: z.int() }, counters: ['n'] }${tables} },
  schema: { forced: 'CREATE TABLE forced (k INTEGER PRIMARY KEY, n INTEGER${columns}) WITHOUT ROWID' },
  queries: {
    step: { ...plain, run: (): number => STEP },
    sums: { ...plain, run: (db) => db.all('SELECT n FROM causal UNION ALL SELECT sum(n) FROM forced').map(({ n }) => n) },
    fail: { ...plain, run() { throw new Error('no luck'); } },
    role: { ...plain, run: (_db, _args, { claims }) => claims.role },
  },
  updates: {
    add: { ...plain, ordering: 'causal', apply(db) { db.ensure('causal', { k: 1 }); db.add('causal', { k: 1 }, { n: STEP }); } },
    append: { ...plain, ordering: 'forced',
      apply: (db) => db.run('INSERT INTO forced (k, n) SELECT count(*), ? FROM forced', [STEP]) },
  },
});`;

const connectTo = async (up: HearsayProcess): Promise<PageClient> =>
  (await connect(up.urls('fe'), { user: 'ann', timeoutMs: 60_000 })) as PageClient;

describe('hearsay up --watch', () => {
  let folder: string;
  let up: HearsayProcess;
  let client: PageClient;

  /** Saves as many editors do: by renaming a new file over the old one. */
  function save(name: string, text: string): void {
    writeFileSync(join(folder, 'saving'), text);
    renameSync(join(folder, 'saving'), join(folder, name));
  }

  const saveStep = (step: number): void => save('step.ts', `export const STEP: number = ${step};`);

  /** Returns what the launcher prints from the action on, once that matches. */
  function printedAfter(action: () => unknown, pattern: RegExp): Promise<string> {
    const { length } = up.stderr;
    action();
    const printed = (): string => up.stderr.slice(length);
    return until(`${pattern}`, () => (pattern.test(printed()) ? printed() : null)).catch(() => {
      throw new Error(`${pattern} is not in: ${printed()}`);
    });
  }

  const edit = (change: Edit, pattern: RegExp): Promise<string> =>
    printedAfter(() => save('tally.ts', sourceOf(change)), pattern);

  const ask = async (query: string): Promise<unknown> =>
    (await client.query(query, {}, { consistency: 'fresh' })).value;

  const place = (): string[] => [
    '--service',
    join(folder, 'tally.ts'),
    '--data',
    join(folder, 'data'),
  ];

  async function start(...flags: string[]): Promise<void> {
    const claims = ['--user-claims', join(folder, 'users.json')];
    up = new HearsayProcess('up', ...place(), ...claims, ...flags);
    await up.untilSaid(/^ready$/m);
    client = await connectTo(up);
  }

  async function expectEqualReplicas(): Promise<void> {
    const hashes = await until('replicas at one position', async () => {
      const { members } = await client.status({ hash: true });
      const positions = new Set(members.map(({ statePosition }) => statePosition));
      const found = members.map(({ stateHash }) => stateHash);
      return positions.size === 1 && found.every((hash) => typeof hash === 'string') ? found : null;
    });
    expect(hashes).to.deep.equal([hashes[0], hashes[0], hashes[0]]);
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-watch-'));
    save('tally.ts', sourceOf({}));
    saveStep(1);
    save('users.json', '{}');
    await start('1', '3', '--watch');
  });

  after(async () => {
    await client.close();
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, force: true });
  });

  it('runs a changed apply only for new updates, also at a replica that was stopped', async () => {
    const steps = client.watchQuery('step', {})[Symbol.asyncIterator]();
    expect((await steps.next()).value).to.include({ value: 1 });
    await client.control('rm-3', 'stop');
    await up.untilSaid(/rm-3.* waits to be started again/);
    await client.update('add', {});
    await client.update('append', {});
    await printedAfter(() => saveStep(10), /^reloaded tally, version 1/m);
    expect((await steps.next()).value).to.include({ value: 10 });
    await steps.return?.();
    await client.update('add', {});
    await client.update('append', {});
    expect(await ask('sums')).to.deep.equal([11, 11]);
    await expectEqualReplicas();
  });

  it('prints an error of the service with its position', async () => {
    await printedAfter(
      () => ask('fail').catch(() => {}),
      /fail of the service failed.*tally\.ts:13:37\)$/m,
    );
  });

  it('keeps the last good version while the file is broken, also in a restarted replica', async () => {
    await edit({ top: 'const a: = 1;' }, /tally\.ts:1:10: Unexpected "="\n.*keeps running/);
    await edit(
      { top: "type A = 1; throw new Error('no');" },
      /tally\.ts:1:19: no\n.*keeps running/,
    );
    await edit({ header: 'version: 0' }, /tally\.ts:6:16: the version of tally is a whole number/);
    await edit({ top: 'for (;;);' }, /is still loading/);
    await edit({ top: 'process.exit(3);' }, /it exits with status 3/);
    await printedAfter(() => client.control('rm-2', 'kill'), /^rm-2 pid \d+ ws:/m);
    await expectEqualReplicas();
    expect(await ask('sums')).to.deep.equal([11, 11]);
  });

  // Each reload restarts every process, so the remaining tests use one replica.
  it('stops at Ctrl-C, and starts without data with --reset', async () => {
    await client.close();
    up.killGroup('SIGINT');
    expect((await up.ended).status).to.equal(0);
    expect(existsSync(join(folder, 'data/running.compiled.json'))).to.equal(false);
    save('tally.ts', sourceOf({}));
    await start('1', '1', '--watch', '--reset');
    expect(await ask('sums')).to.deep.equal([null]);
  });

  it('replays the log of a crashed run with the code of that run', async () => {
    await client.update('add', {});
    await client.update('append', {});
    await client.close();
    up.killGroup('SIGKILL');
    await up.ended;
    saveStep(100);
    await start('1', '1', '--watch');
    expect([await ask('step'), await ask('sums')]).to.deep.equal([100, [10, 10]]);
  });

  it('follows the file of --user-claims, and keeps running while that file is broken', async () => {
    await printedAfter(() => save('users.json', '{"ann":'), /--user-claims .*\n.*keeps running/);
    await printedAfter(() => saveStep(20), /--user-claims .*\n.*keeps running; save a fix$/m);
    await printedAfter(() => saveStep(100), /keeps running/);
    expect(await ask('role')).to.equal('none');
    await printedAfter(() => save('users.json', '{"ann":{"role":"chief"}}'), /^reloaded/m);
    expect(await ask('role')).to.equal('chief');
  });

  it('follows a new import whose file comes later, and warns of its SQL', async () => {
    await edit({ top: "import './lib/more.js';" }, /Could not resolve "\.\/lib\/more\.js"/);
    mkdirSync(join(folder, 'lib'));
    const more = "Object.freeze((db: any) => db.get('SELECT m FROM forced')).call;";
    await printedAfter(
      () => save('lib/more.ts', more),
      /more\.ts:1:28: no such column: m\nreloaded/,
    );
  });

  it('prints the migration for changed tables, and goes back if it fails on the rows', async () => {
    await client.update('append', {});
    const columns = ', m TEXT';
    const printed = await edit({ columns }, /type "reset"/);
    const [, version, migrations] = /requires `(.*?)` and `(.*)`/.exec(printed) ?? [];
    const failing = `${version}, ${migrations?.replace("' }", "; UPDATE forced SET k = 0' }")}`;
    await edit({ columns, header: failing }, /UNIQUE constraint failed[^]*keeps running/);
    expect(await ask('sums')).to.deep.equal([10, 110]);
    const browser = executablePath && (await sharedBrowser());
    try {
      const page = browser ? await browser.newPage() : null;
      await page?.goto(up.urls('fe')[0]?.replace('ws:', 'http:') ?? '');
      await page?.click('.tabs :text("Tables")');
      await page?.click('.tables nav button:text-is("forced")');
      await page?.waitForSelector('.tables nav button.on:text-is("forced")');
      await edit({ columns, header: `${version}, ${migrations}` }, /^reloaded tally, version 2/m);
      // The open page shows the new column by itself.
      await page?.waitForSelector('.tables th :text-is("m")');
    } finally {
      await closePages();
    }
    expect(await ask('sums')).to.deep.equal([10, 110]);
  });

  it('resets the data on request, at the same address', async () => {
    await edit({}, /these data are of version 2[^]*type "reset"/);
    await printedAfter(() => up.type('reset'), /^reset tally, version 1/m);
    await client.close();
    client = await connectTo(up);
    expect(await ask('sums')).to.deep.equal([null]);
    expect(existsSync(join(folder, 'data/before-reset/rm-1/hearsay.json'))).to.equal(true);
  });

  it('replays the log of a crashed run with the code of that run, also without --watch', async () => {
    await client.update('add', {});
    await client.update('append', {});
    await client.close();
    up.killGroup('SIGKILL');
    await up.ended;
    saveStep(7);
    await start('1', '1', '--no-client');
    expect([await ask('step'), await ask('sums')]).to.deep.equal([7, [100, 100]]);
    expect(existsSync(join(folder, 'data/running.compiled.json'))).to.equal(false);
  });

  it('keeps reloading as a background job, and reads lines in the foreground', async function () {
    if (!hasTmux()) this.skip();
    await HearsayProcess.endAll();
    const terminal = new Tmux(folder);
    const type = (line: string): void => terminal.press(line, 'Enter');
    const waitFor = (file: string): string =>
      `until [ -e '${folder}/${file}' ]; do sleep 0.1; done`;
    const expectReport = async (step: string, report: RegExp, command = 'true'): Promise<void> => {
      // The shell does not read while it waits, so the job finds the second line in the terminal.
      type(`clear; echo waits; ${waitFor(`typed-${step}`)}; ${command}; ${waitFor(step)}`);
      await terminal.see(/^waits/m);
      type('echo typed');
      await terminal.see(/^echo typed/m);
      save(`typed-${step}`, '');
      save('step.ts', `export const STEP = ${step};`);
      await terminal.see(report);
      save(step, '');
      await terminal.see(/^typed/m);
    };
    try {
      terminal.start(200, 40, 'bash --norc');
      type(`'${[process.execPath, PROGRAM, 'up', '1', '1', '--watch', ...place()].join("' '")}' &`);
      await terminal.see(/ready$/m);
      // A broken save also shows that the job runs, and restarts no process.
      await expectReport('8x', /keeps running/);
      for (const [step, report] of [
        ['9x', /keeps running/],
        ['10', /reloaded tally/],
      ] as const) {
        type('fg');
        type('what');
        await terminal.see(/type "reset"/);
        terminal.press('C-z');
        await terminal.see(/Stopped/);
        await expectReport(step, report, 'bg');
      }
      // The job writes into the folder until it exits.
      type('kill $!; wait $!; echo "status $?"');
      await terminal.see(/^status 0/m);
    } finally {
      terminal.close();
    }
  });

  it('migrates forced tables through the log, also after a refusal', async () => {
    await client.close();
    await HearsayProcess.endAll();
    save('tally.ts', sourceOf({}));
    saveStep(1);
    await start('1', '3', '--watch', '--reset');
    for (const update of ['add', 'append', 'append']) await client.update(update, {});
    const migrating = (change: string): Edit => ({
      columns: ', m TEXT',
      header: `version: 2, migrations: { 2: 'ALTER TABLE forced ADD COLUMN m TEXT; UPDATE forced SET ${change}' }`,
    });
    await edit(migrating('k = 0'), /UNIQUE constraint failed[^]*keeps running/);
    await client.update('append', {});
    expect(await ask('sums')).to.deep.equal([1, 3]);
    await edit(migrating('n = n * 100'), /^reloaded tally, version 2/m);
    await printedAfter(() => saveStep(10), /^reloaded/m);
    for (const update of ['add', 'append']) await client.update(update, {});
    expect(await ask('sums')).to.deep.equal([11, 310]);
    await expectEqualReplicas();
  });

  it('undoes a version that only adds, and reuses its number', async () => {
    const sql = 'ALTER TABLE forced ADD COLUMN m TEXT; UPDATE forced SET n = n * 100';
    const second = {
      columns: ', m TEXT',
      header: `version: 2, migrations: { 2: '${sql}' }`,
    };
    const adding = (table: string): Edit => ({
      ...second,
      header: `version: 3, migrations: { 2: '${sql}', 3: '' }`,
      tables: `, ${table}: { key: { k: z.int() } }`,
    });
    await edit(adding('cards'), /^reloaded tally, version 3/m);
    await client.update('add', {});
    await edit(second, /^reloaded tally, version 2/m);
    await edit(adding('gifts'), /^reloaded tally, version 3/m);
    await edit({}, /because migration 2 has SQL[^]*keeps running/);
    expect(await ask('sums')).to.deep.equal([21, 310]);
  });

  it('needs a service file and a data folder', async () => {
    const messageOf = (...words: string[]): Promise<unknown> =>
      optionsOf(['up', ...words]).catch(({ message }: Error) => message);
    expect(await messageOf('--watch')).to.contain('--watch needs the file of your own service');
    expect(await messageOf('--watch', '--ephemeral')).to.contain('keeps no data');
    expect(await messageOf('--reset', '--state', 'postgres://a/b')).to.contain('cannot empty');
  });
});
