/** `hearsay upgrade` on what release 0.8.0 left of edition 1: three members and a branch, each killed with calls that no other has. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, watch } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../../lab/processes/ports.js';
import { connect } from '../../../src/client/connect.js';
import { agreedIdentity, PATIENT } from '../../compat/answers.js';
import { Installation } from '../../compat/installation.js';
import { recorded } from '../../compat/releases.js';
import { HearsayProcess, until } from '../cli/hearsay-process.js';

interface Rows {
  readonly notes: readonly { readonly likes: number }[];
  readonly sales: readonly { readonly id: string; readonly barcode: string }[];
}

const WAS = JSON.parse(readFileSync(recorded('0.8.0/ledger/answers.json'), 'utf8')) as Record<
  'archived' | 'ofTwo' | 'ofThree',
  Rows
> & { readonly endedMs: number };
const MEMBERS = ['rm-1', 'rm-2', 'rm-3'];
const NAMES = [...MEMBERS, 'shop'];
const WEEK_MS = 7 * 86_400_000;

const corrected = (rows: Rows): Rows => ({
  ...rows,
  sales: rows.sales.map((sale) => ({ ...sale, barcode: sale.barcode.replace(/\.0$/, '') })),
});

describe('hearsay upgrade', function () {
  this.timeout(90_000);
  let installation: Installation;
  let [folder, data, old] = ['', '', ''];
  let ports: number[];
  let clockOffsetMs: number;

  before(() => {
    installation = new Installation();
    old = installation.serviceFile({ name: 'ledger' });
  });

  beforeEach(async () => {
    folder = mkdtempSync(installation.path('ledger-'));
    execFileSync('tar', ['-xzmf', recorded('0.8.0/ledger/killed.tar.gz'), '-C', folder]);
    data = join(folder, 'data');
    ports = await reservePorts(2 * NAMES.length);
    clockOffsetMs = WAS.endedMs + 60_000 - Date.now();
  });

  afterEach(() => HearsayProcess.endAll());
  after(() => installation.close());

  const peersOf = (name: string): string => `127.0.0.1:${ports[NAMES.indexOf(name)]}`;
  const doorOf = (name: string): string => `127.0.0.1:${ports.at(-1 - NAMES.indexOf(name))}`;
  const flagsOf = (name: string): string[] => [
    ...['--name', name, '--data', data, '--client-listen', doorOf(name)],
    ...['--join', MEMBERS.map(peersOf).join(), `--clock-offset=${clockOffsetMs}`],
    ...(name === 'shop' ? ['--branch'] : ['--listen', peersOf(name)]),
  ];
  const upgrade = (name: string, ...more: string[]): HearsayProcess =>
    installation.start('upgrade', '--service', old, ...flagsOf(name), ...more);

  async function outputOf({ ended }: HearsayProcess): Promise<string> {
    const { status, stdout, stderr } = await ended;
    expect(status, stderr).to.equal(0);
    return stdout;
  }

  /** Returns the next version of the service, with the corrections that a command has printed. */
  function nextAfter(output: string): string {
    const corrections = output.match(/UPDATE .*/g)?.join(' ');
    return installation.serviceFile({ name: 'ledger', version: 2, options: { corrections } });
  }

  const serve = (name: string, service: string, ...more: string[]): HearsayProcess =>
    installation.start('serve', '--service', service, ...flagsOf(name), ...more);

  async function clientAt(name: string) {
    return until(`${name} to serve`, () =>
      connect(`ws://${doorOf(name)}`, { ...PATIENT, user: 'ann' }).catch(() => null),
    );
  }

  async function rowsAt(name: string, consistency: 'fresh' | 'causal' = 'fresh'): Promise<Rows> {
    await using client = await clientAt(name);
    return (await client.query('all', {}, { consistency })).value as Rows;
  }

  /** Waits until both replicas show these sales, each counted once. */
  async function expectSales(names: readonly string[], ids: readonly string[]): Promise<void> {
    for (const name of names) {
      const { sales, notes } = await until(`the sales at ${name}`, async () => {
        const rows = await rowsAt(name).catch(() => null);
        return rows !== null && rows.sales.length >= ids.length ? rows : null;
      });
      expect(sales.map(({ id }) => id)).to.have.members(ids);
      expect(notes[0]?.likes).to.equal(ids.length);
    }
  }

  const idsIn = ({ sales }: Rows): string[] => sales.map(({ id }) => id);

  it('is named by a start on old data', async () => {
    const early = await serve('rm-1', nextAfter('')).ended;
    expect(early.stderr).to.contain('are of edition 1, and are unchanged');
    expect(early.stderr).to.contain('"hearsay upgrade"');
    expect(early.status).not.to.equal(0);
  });

  it('gives all members the state of the old release, and lets a branch return a week later', async () => {
    const [output = ''] = await Promise.all(MEMBERS.map((name) => outputOf(upgrade(name))));
    expect(output).to.contain('set `version: 2`').and.contain('WITHOUT ROWID');
    const next = nextAfter(output);
    clockOffsetMs += WEEK_MS;
    for (const name of MEMBERS) serve(name, next);
    for (const name of MEMBERS) expect(await rowsAt(name)).to.deep.equal(corrected(WAS.ofThree));
    await using client = await clientAt('rm-1');
    const { members } = await agreedIdentity(client);
    expect(members.join()).to.match(/upq6vigm.*24a26ral.*6aqy7spq/);

    expect(await outputOf(upgrade('shop'))).to.contain('rejoins at its next start');
    serve('shop', next);
    await expectSales(['rm-1', 'shop'], [...idsIn(WAS.ofThree), 'shop-1', 'shop-2', 'shop-3']);
  });

  it('goes on without a member, which later brings its own calls', async () => {
    const waiting = upgrade('rm-1');
    await until('the hint', () => /waits for .*rm-3.*--without/.exec(waiting.stderr));
    waiting.kill('SIGKILL');
    await waiting.ended;
    const two = MEMBERS.slice(0, 2);
    const [output = ''] = await Promise.all(
      two.map((name) => outputOf(upgrade(name, '--without', 'rm-3'))),
    );
    const next = nextAfter(output);
    for (const name of two) serve(name, next);
    expect(await rowsAt('rm-2', 'causal')).to.deep.equal(corrected(WAS.ofTwo));

    expect((await upgrade('rm-3').ended).stderr).to.contain('repeat this command with --alone');
    await outputOf(upgrade('rm-3', '--alone'));
    serve('rm-3', next);
    await expectSales(['rm-1', 'rm-3'], idsIn(WAS.ofThree));
  });

  it('continues after three kills, each while a member writes a snapshot', async () => {
    const snapshotsOf = (name: string): string =>
      readdirSync(join(data, name, 'journal/snapshots')).join();
    for (const victim of MEMBERS) {
      const before = snapshotsOf(victim);
      const running = MEMBERS.map((name) => upgrade(name));
      const watcher = watch(join(data, victim, 'journal/snapshots'), () => {
        if (snapshotsOf(victim) !== before) for (const each of running) each.kill('SIGKILL');
      });
      await Promise.all(running.map(({ ended }) => ended));
      watcher.close();
    }
    const outputs = await Promise.all(MEMBERS.map((name) => outputOf(upgrade(name))));
    const next = nextAfter(outputs[0] ?? '');
    for (const name of MEMBERS) serve(name, next);
    for (const name of MEMBERS) expect(await rowsAt(name)).to.deep.equal(corrected(WAS.ofThree));
  });

  it('converts the folder of "hearsay up" at once, and only once', async () => {
    rmSync(join(data, 'shop'), { recursive: true });
    const words = ['upgrade', '--service', old, '--data', data, `--clock-offset=${clockOffsetMs}`];
    const next = nextAfter(await installation.run(...words));
    for (const name of MEMBERS) serve(name, next);
    expect(await rowsAt('rm-3')).to.deep.equal(corrected(WAS.ofThree));
    await HearsayProcess.endAll();
    expect(await installation.run(...words)).to.contain('rm-1 needs no conversion');
  });

  for (const source of ['archive', 'backup.hearsay']) {
    it(`is part of the restore of ${source}`, async () => {
      renameSync(data, `${data}-lost`);
      const words = ['restore', join(folder, source), '--data', data, '--service', old];
      if (source === 'archive') {
        expect((await installation.start(...words).ended).stderr).to.contain('--ran-in memory');
        words.push('--ran-in', 'memory');
      }
      const { status, stdout, stderr } = await installation.start(...words).ended;
      expect(status, stderr).to.equal(0);
      const next = nextAfter(stdout + stderr);
      for (const name of MEMBERS) serve(name, next, ...(name === 'rm-1' ? ['--init'] : []));
      expect(await rowsAt('rm-1')).to.deep.equal(corrected(WAS.archived));
    });
  }

  it('is part of the export of an archive', async () => {
    const to = join(folder, 'tables');
    const source = ['--backup', join(folder, 'archive'), '--service', old, '--ran-in', 'memory'];
    await outputOf(installation.start('export', to, '--format', 'csv', ...source));
    expect(WAS.archived.sales).to.have.length.above(0);
    const sales = readFileSync(join(to, 'sales.csv'), 'utf8');
    for (const { id } of WAS.archived.sales) expect(sales).to.contain(id);
  });

  it('ends an archive', async () => {
    const words = ['archive', join(folder, 'archive'), '--frontend', `ws://${doorOf('rm-1')}`];
    expect((await installation.start(...words).ended).stderr).to.contain('name a new folder');
  });
});
